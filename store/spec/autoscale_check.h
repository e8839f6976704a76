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

/* Validate spec->autoscale. Fails with ERR_INVALID if the settings are malformed, or cannot work
 * with the rest of @spec. Empty settings are valid. The message does not name the service. */
int autoscale_check(const struct spec *spec, struct err *err);

/* Return a static text for @problem that can follow a service's name in a message, such as "needs
 * more tasks than its quota allows". */
const char *autoscale_problem_text(enum autoscale_problem problem);

#endif
