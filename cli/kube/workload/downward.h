/* SPDX-License-Identifier: Apache-2.0 */
/*
 * downward - translate the downward API, which tells a container about its pod.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H
#define WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H

#include "cli/kube/workload/workload.h"

/* Return the value that the fieldRef or resourceFieldRef in @source asks for. It may contain
 * "$(NAME)" for the task's node to replace (variable_template.h), and the caller does not free it.
 * Returns NULL, and reports why, if there is no value. */
const char *downward_template(struct kube_container *c, const struct yaml *source);

#endif
