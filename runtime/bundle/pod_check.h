/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_check - validates the Kubernetes-specific settings of a container (pod_options.h).
 * Pure.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_POD_CHECK_H
#define WHERRY_RUNTIME_BUNDLE_POD_CHECK_H

struct container_spec;
struct err;
struct machine;

/* Return 0 if spec->pod is valid, or else ERR_INVALID with a message that names the field. */
int pod_check(const struct container_spec *spec, struct err *err);

/* Return 0 if @machine supports all that spec->pod asks for, or else ERR_UNSUPPORTED with a message
 * that names the field. */
int pod_check_machine(const struct machine *machine, const struct container_spec *spec,
                      struct err *err);

#endif
