/* SPDX-License-Identifier: Apache-2.0 */
/*
 * downward - translate the downward API, which tells a container about its pod.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H
#define WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H

#include "cli/kube/workload/workload.h"

/* Return the value that the fieldRef or resourceFieldRef in @source asks for. The value may contain
 * "$(NAME)", which the node replaces when it starts the container (template.h). The caller
 * does not free the value. If there is no value, reports the reason with kube_error() and returns
 * NULL. */
const char *downward_template(struct kube_container *c, const struct yaml *source);

#endif
