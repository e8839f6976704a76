/* SPDX-License-Identifier: Apache-2.0 */
/*
 * systemd - convert between systemd's names of units and the paths of their cgroups.
 *
 * With the kubelet's systemd driver, a pod's cgroup is a slice and each container is a scope in it.
 * The OCI runtime asks systemd for the scope, and systemd removes the scope once it is empty. Pure.
 */
#ifndef WHERRY_RUNTIME_COMMON_SYSTEMD_H
#define WHERRY_RUNTIME_COMMON_SYSTEMD_H

#define SYSTEMD_SCOPE ".scope"
/* If a bundle sets this to "", crun uses the scope itself as runc does, and no cgroup inside it. */
#define SYSTEMD_SUBGROUP_ANNOTATION "run.oci.systemd.subgroup"

/* Return true if the cgroup @path is named like a slice, or like a scope. */
bool systemd_is_slice(const char *path);
bool systemd_is_scope(const char *path);

/* Return the cgroup of the slice that @path ends with, as a new string: "/a.slice/a-b.slice" for
 * "a-b.slice". Returns NULL if that is not a valid name of a slice below the root. */
char *systemd_slice_cgroup(const char *path);

/* Return "SLICE:PREFIX:NAME" for the cgroup "/.../SLICE/PREFIX-NAME.scope", as a new string. OCI
 * runtimes expect this form with --systemd-cgroup. Returns NULL for a path of any other form. */
char *systemd_scope_for_oci(const char *path);

#endif
