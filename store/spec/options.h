/* SPDX-License-Identifier: Apache-2.0 */
/*
 * options - what a service and a volume may be given, beyond what a container's own options may say
 * (base/container/container_options.h).
 *
 * Apply decides by it: another release changes the answer of a function here only together with a
 * state level (level.h). Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_OPTIONS_H
#define WHERRY_STORE_SPEC_OPTIONS_H

#include "store/model.h"

struct err;

/* Check @spec's container_options, alone and together with the rest of @spec. ERR_INVALID with the
 * field's name as Compose has it: "cap_add: \"FLY\" is not a capability of Linux, …". */
int options_validate(const struct spec *spec, struct err *err);

/* The Compose key that keeps @spec from running in the virtual machine it asks for, or NULL. */
const char *options_refused_in_vm(const struct spec *spec);

/* Check the options of a volume: type, device and o, as Docker's driver "local" has them, and size.
 * ERR_INVALID. */
int volume_options_check(const struct pair *options, size_t n, struct err *err);

/* The size that the options of a volume limit it to, in bytes; 0: none, or not one. */
int64_t volume_size(const struct pair *options, size_t n);

#endif
