/* SPDX-License-Identifier: Apache-2.0 */
/*
 * access_changes - compares who can reach the services of a stack, and what they can reach, before
 * and after a deploy.
 *
 * Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_ACCESS_CHANGES_H
#define WHERRY_NODE_PLAN_ACCESS_CHANGES_H

#include "node/plan/stack_comparison.h"

/* Add a finding for each restriction that the deploy lifts or lets clients bypass: a site's sign-in
 * or its allowed addresses, the address of a port, an internal network, or egress rules. */
void access_changes_find(const struct stack_comparison *c);

#endif
