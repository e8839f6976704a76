/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dropped_hosts - finds the settings that still have a host name which a deploy takes from their
 * stack, such as the URL that an app redirects to.
 *
 * Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_DROPPED_HOSTS_H
#define WHERRY_NODE_PLAN_DROPPED_HOSTS_H

#include "node/plan/stack_comparison.h"

/* Add a warning for each service and each such name. It names the settings without their values. */
void dropped_hosts_find(const struct stack_comparison *c);

#endif
