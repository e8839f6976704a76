/* SPDX-License-Identifier: Apache-2.0 */
/*
 * autoscale_check - validate a service's autoscaling settings, for both the Compose reader and the
 * store.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_AUTOSCALE_CHECK_H
#define WHERRY_STORE_SPEC_AUTOSCALE_CHECK_H

#include "store/model.h"

struct err;

/* Refuse (ERR_INVALID) spec->autoscale if it is malformed, or cannot work with the rest of @spec.
 * The message names no service. An empty one is fine. */
int autoscale_check(const struct spec *spec, struct err *err);

/* What @problem means for a service, as the start of a message. Static. */
const char *autoscale_problem_text(enum autoscale_problem problem);

#endif
