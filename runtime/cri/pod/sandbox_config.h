/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_config - check and read a PodSandboxConfig. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_CONFIG_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_CONFIG_H

#include "runtime/cri/common/cri_message.h"

#define CRI_MODE(VALUE) CRI_ENUM(NAMESPACE_MODE, VALUE)

#define SYSCTL_DOMAINNAME "kernel/domainname"

/* Create the missing sub-messages of @config: its metadata, and every message on the way to its
 * namespace options. Call this before the other functions that take a config. */
void sandbox_config_complete(struct arena *arena, CRI(PodSandboxConfig) *config);

/* Validate @config. Returns ERR_INVALID if a setting is malformed, and ERR_UNSUPPORTED if
 * wherry-cri does not support a setting. */
int sandbox_config_check(const CRI(PodSandboxConfig) *config, struct err *err);

/* Validate @config for the runtime class @handler, whose pods have their own kernel (gVisor
 * or a virtual machine). Returns ERR_UNSUPPORTED if a setting cannot work there. Sysctls are
 * accepted only if @vm is true, which means a virtual machine. */
int sandbox_config_check_isolated(const CRI(PodSandboxConfig) *config, const char *handler, bool vm,
                                  struct err *err);

/* Return the namespace options of @config. The result points into @config. */
const CRI(NamespaceOption) *sandbox_config_namespaces(const CRI(PodSandboxConfig) *config);

/* Append the content of the pod's /etc/resolv.conf to @out. Appends nothing if the pod is to use
 * the host's file. */
void sandbox_config_resolv_conf(const CRI(PodSandboxConfig) *config, struct buf *out);

/* Return the file below /proc/sys for the sysctl @name, which may use dots or slashes
 * (sysctl.d(5)). The caller frees the path. Returns NULL if @name is malformed, or belongs to none
 * of the pod's namespaces. */
char *sandbox_config_sysctl_file(const char *name);

/* Check the namespace @options or the @selinux options of a pod or a container. NULL is accepted.
 * Returns ERR_INVALID for a namespace mode or an ID mapping that is not allowed, and
 * ERR_UNSUPPORTED for SELinux labels that ask for confinement on a node that has SELinux. */
int config_check_namespaces(const CRI(NamespaceOption) *options, struct err *err);
int config_check_selinux(const CRI(SELinuxOption) *selinux, struct err *err);

/* Return the ID mapping of the user namespace in @options, or NULL if they ask for none or are
 * NULL. */
const CRI(IDMapping) *config_id_mapping(const CRI(NamespaceOption) *options);

/* Return true if the @n mappings in @list consist of just @wanted, which may be NULL. */
bool config_maps_as(const CRI(IDMapping) *wanted, CRI(IDMapping) *const *list, size_t n);

/* True if @path has a component "..". */
bool config_path_ascends(const char *path);

#endif
