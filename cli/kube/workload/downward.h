/* SPDX-License-Identifier: Apache-2.0 */
/*
 * downward - translate the downward API, which tells a container about its pod.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H
#define WHERRY_CLI_KUBE_WORKLOAD_DOWNWARD_H

#include "cli/kube/workload/workload.h"

/* The value that the fieldRef or resourceFieldRef in @source asks for, as a template
 * (variable_template.h). NULL if it has none, which is reported. */
const char *downward_template(struct kube_container *c, const struct yaml *source);

#endif
