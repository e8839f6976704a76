/* SPDX-License-Identifier: Apache-2.0 */
/*
 * variables - translate a Kubernetes container's environment, command and arguments.
 *
 * "$(NAME)" is replaced here wherever the manifests have the value. A reference to a secret, or to
 * the pod's own name or address, is replaced later by the node that starts the container
 * (x-wherry.expand), so that no secret gets into the service's spec.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_VARIABLES_H
#define WHERRY_CLI_KUBE_WORKLOAD_VARIABLES_H

#include "cli/kube/workload/workload.h"

/* Read env, envFrom, command and args of @c into c->variables. Call it for all containers of a pod
 * before any function below. */
void variables_read(struct kube_container *c);

/* Write the environment, secrets, entrypoint and command of @c into its Compose service. */
void variables_write(struct kube_container *c);

/* Return @text with its "$(NAME)" references replaced, or NULL if one of the values is known only
 * to the node. Errors point to the YAML node @at. */
const char *variables_expand(struct kube_container *c, const struct yaml *at, const char *text);

/* Return @text, a word of a probe's command, with its references replaced. As in Kubernetes, only
 * the literal values in env are used. */
const char *variables_expand_for_probe(struct kube_container *c, const struct yaml *at,
                                       const char *text);

#endif
