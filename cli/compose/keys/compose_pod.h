/* SPDX-License-Identifier: Apache-2.0 */
/* compose_pod - read x-wherry.pod, which gives a service what a kubelet adds to a container. */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_POD_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_POD_H

#include "cli/compose/compose_reader.h"

/* Read the mapping @value into @object, the struct compose_draft of the service being read.
 * compose_lifecycle_settle() validates the result. */
void compose_pod_read(struct reader *r, const struct yaml *value, void *object);

#endif
