/* SPDX-License-Identifier: Apache-2.0 */
/*
 * variables - a container's environment, command and arguments.
 *
 * "$(NAME)" is replaced here wherever the manifests have the value. A reference to a secret, or to
 * the task's own name or address, is left to the task's node (x-wherry.expand), so that no secret
 * gets into the service's spec.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_VARIABLES_H
#define WHERRY_CLI_KUBE_WORKLOAD_VARIABLES_H

#include "cli/kube/workload/workload.h"

/* Read env, envFrom, command and args of @c into c->variables. Call it for all containers of a pod
 * before any function below. */
void variables_read(struct kube_container *c);

/* Write the environment, secrets, entrypoint and command of @c into its Compose service. */
void variables_write(struct kube_container *c);

/* @text, which stands at @at, with its references replaced. NULL if only the node knows a value. */
const char *variables_expand(struct kube_container *c, const struct yaml *at, const char *text);

/* The same for a probe's command, where Kubernetes knows only the values written in env. */
const char *variables_expand_for_probe(struct kube_container *c, const struct yaml *at,
                                       const char *text);

#endif
