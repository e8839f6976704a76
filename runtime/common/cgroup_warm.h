/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cgroup_warm - have the kernel ready for moving a process into a control group.
 *
 * The first move after a pause waits 10 to 20 ms for a grace period of RCU; those that follow it
 * closely do not. That is up to a third of a container's start. So while the container is being
 * made, a thread moves this process into the group that it is in already, which changes nothing,
 * and does the waiting.
 */
#ifndef WHERRY_RUNTIME_COMMON_CGROUP_WARM_H
#define WHERRY_RUNTIME_COMMON_CGROUP_WARM_H

struct cgroup_mount;
struct runtime;

/* A container is likely to start within some 30 ms. Returns at once and cannot fail. Any thread. */
void cgroup_warm(const struct runtime *rt);

/* The file cgroup.procs of the group that this process is in, in the hierarchy @mount, by
 * @groups, the text of /proc/self/cgroup. NULL unless that file lists the process: a mount may show
 * another part of the hierarchy. The caller frees it. */
char *cgroup_own_procs(const struct cgroup_mount *mount, const char *groups);

#endif
