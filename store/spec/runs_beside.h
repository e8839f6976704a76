/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runs_beside - tell whether one service joins the namespaces of another. A pure function.
 */
#ifndef WHERRY_STORE_SPEC_RUNS_BESIDE_H
#define WHERRY_STORE_SPEC_RUNS_BESIDE_H

#include <stdbool.h>

struct service;

/* Return true if the tasks of @companion run beside those of @host (spec_beside()). */
bool companion_is_with(const struct service *companion, const struct service *host);

#endif
