/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cgroup_warmup - speed up a container's start by preparing the kernel for a cgroup move.
 *
 * When no process has been moved between cgroups for a while, the next move waits 10 to 20 ms for
 * an RCU grace period, which is up to a third of a container's start. Moves that follow soon after
 * do not wait. So while the container is being created, a background thread absorbs that wait by
 * moving this process into the cgroup that it is already in.
 */
#ifndef WHERRY_RUNTIME_COMMON_CGROUP_WARMUP_H
#define WHERRY_RUNTIME_COMMON_CGROUP_WARMUP_H

struct cgroup_mount;
struct runtime;

/* Start that background thread. Call this when a container is likely to start within about 30 ms.
 * Returns at once and cannot fail. Any thread. */
void cgroup_warmup_run(const struct runtime *rt);

/* Return the path of cgroup.procs for this process's cgroup in the hierarchy @mount. @groups is the
 * text of /proc/self/cgroup. Returns NULL if that cgroup.procs does not list this process, which
 * can happen when the mount shows another part of the hierarchy. The caller frees the path. */
char *cgroup_warmup_own_procs(const struct cgroup_mount *mount, const char *groups);

#endif
