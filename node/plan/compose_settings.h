/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_settings - describes a spec in the words of a Compose file, for plans and histories.
 *
 * Defaults and what the cluster has filled in are left out. The result is for people: it is not a
 * file that could be deployed. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_PLAN_COMPOSE_SETTINGS_H
#define WHERRY_NODE_PLAN_COMPOSE_SETTINGS_H

#include "cluster/api/api.h"

/* Return the Compose key that sets the field @name of struct spec or of its options, such as
 * "healthcheck" for "health". Returns "" if no key sets it, and NULL for an unknown field. */
const char *compose_settings_key(const char *name);

/* Append the settings of @spec, a service of @stack, to the list at @list and @n. */
void compose_settings_list(const char *stack, const struct spec *spec,
                           struct service_setting **list, size_t *n);

/* Append to plan->settings what the service @name of @stack loses and gains on the way from @from
 * to @to. @from is NULL for a new service. Passwords are masked, long values are shortened, and
 * nothing more is added once the list is very long. */
void compose_settings_diff(const char *stack, const char *name, const struct spec *from,
                           const struct spec *to, struct plan_reply *plan);

#endif
