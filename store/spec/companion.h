/* SPDX-License-Identifier: Apache-2.0 */
/*
 * companion - tell whether one service joins the namespaces of another. Pure functions.
 */
#ifndef WHERRY_STORE_SPEC_COMPANION_H
#define WHERRY_STORE_SPEC_COMPANION_H

#include <stddef.h>

struct service;
struct task;

/* Return true if the tasks of @companion run beside those of @host (spec_beside()). */
bool companion_is_with(const struct service *companion, const struct service *host);

/* Return true if the addresses of @task are in use: it has not ended, or its program has exited
 * for good while one of the @n tasks in @all goes on in its network. */
bool companion_network_lasts(const struct task *task, const struct task *all, size_t n);

#endif
