/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_check - whether pod_options are valid, and whether a node can honor them. Pure.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_POD_CHECK_H
#define WHERRY_RUNTIME_BUNDLE_POD_CHECK_H

struct container_spec;
struct err;
struct machine;

/* ERR_INVALID with the field's name for what is wrong in spec->pod. */
int pod_check(const struct container_spec *spec, struct err *err);

/* ERR_UNSUPPORTED with the field's name for what spec->pod needs and @machine lacks. */
int pod_check_machine(const struct machine *machine, const struct container_spec *spec,
                      struct err *err);

#endif
