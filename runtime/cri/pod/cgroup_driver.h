/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cgroup_driver - decide who creates the cgroups of pods: systemd, or we ourselves ("cgroupfs").
 *
 * Each pod gets the driver that the name of its cgroup asks for, so both kinds can run side by
 * side. The node's driver is only what the kubelet is told when it asks. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_CGROUP_DRIVER_H
#define WHERRY_RUNTIME_CRI_POD_CGROUP_DRIVER_H

struct arena;
struct cri;
struct cri_container;
struct cri_sandbox;
struct err;
struct runtime;

/* Return ERR_UNSUPPORTED unless this node can use the systemd driver. */
int cgroup_driver_check_systemd(const struct runtime *rt, struct err *err);

/* Return true if the kubelet is to use the systemd driver. Without --cgroup-driver, that is so if
 * the node can use it and no pod of the other driver is running, which the kubelet would restart.
 */
bool cgroup_driver_is_systemd(const struct cri *cri);

/* Return the name of the cgroup of @container inside that of its pod, allocated in @arena. */
char *cgroup_driver_container_name(struct arena *arena, const struct cri_container *container);

/* The same for the guest of @sandbox (sandbox_guest.h). */
char *cgroup_driver_guest_name(struct arena *arena, const struct cri_sandbox *sandbox);

#endif
