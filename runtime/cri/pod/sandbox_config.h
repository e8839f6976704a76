/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_config - check and read a PodSandboxConfig. Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_CONFIG_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_CONFIG_H

#include "runtime/cri/common/message.h"

#define CRI_MODE(VALUE) CRI_ENUM(NAMESPACE_MODE, VALUE)

/* Create the missing sub-messages of @config: its metadata, and all that lead to its namespace
 * options. The other functions need that. */
void sandbox_config_complete(struct arena *arena, CRI(PodSandboxConfig) *config);

/* ERR_INVALID for what is malformed, ERR_UNSUPPORTED for what wherry-cri cannot do. */
int sandbox_config_check(const CRI(PodSandboxConfig) *config, struct err *err);

/* ERR_UNSUPPORTED for what runtime class @handler cannot do with a kernel of its own. Only a
 * virtual machine (@vm) takes sysctls. */
int sandbox_config_check_isolated(const CRI(PodSandboxConfig) *config, const char *handler, bool vm,
                                  struct err *err);

/* Return the namespace options of @config. The result points into @config. */
const CRI(NamespaceOption) *sandbox_config_namespaces(const CRI(PodSandboxConfig) *config);

/* Append the pod's /etc/resolv.conf; nothing if it is to have the host's. */
void sandbox_config_resolv_conf(const CRI(PodSandboxConfig) *config, struct buf *out);

/* The file below /proc/sys for a sysctl's @name in either spelling of sysctl.d(5), for the caller
 * to free. NULL if it is malformed, or belongs to neither the network nor the IPC namespace. */
char *sandbox_config_sysctl_file(const char *name);

/*
 * Check the namespace @options or the @selinux options of a pod or a container; NULL passes.
 * ERR_INVALID for a mode that is not allowed, ERR_UNSUPPORTED for user namespaces and for SELinux
 * labels that ask for confinement.
 */
int config_check_namespaces(const CRI(NamespaceOption) *options, struct err *err);
int config_check_selinux(const CRI(SELinuxOption) *selinux, struct err *err);

/* True if @path has a component "..". */
bool config_path_ascends(const char *path);

#endif
