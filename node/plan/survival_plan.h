/* SPDX-License-Identifier: Apache-2.0 */
/*
 * survival_plan - the part of a deploy's plan (its preview) that says whether the stack
 * survives the loss of any one node.
 *
 * A stack survives if it loses no data, and each of its services runs again without a user's help.
 * risks.h finds the risks that follow from the stack's mounts and constraints. If there
 * are none, the loss of each of the stack's nodes is simulated with the real scheduler, on a copy
 * of the cluster's state (foresee.h).
 *
 * Any thread that owns both states.
 */
#ifndef WHERRY_NODE_PLAN_SURVIVAL_PLAN_H
#define WHERRY_NODE_PLAN_SURVIVAL_PLAN_H

#include "node/plan/plan_facts.h"
#include "node/plan/storage_changes.h"

/* Append to @reply the verdict about @stack (PLAN_SURVIVES, PLAN_AT_RISK or PLAN_UNCHECKED), and
 * any advice. @rests says whether scheduling has settled in states->after; if not, the verdict is
 * PLAN_UNCHECKED. Modifies states->after. Blocks. */
void survival_plan(const struct plan_states *states, bool rests, const char *stack,
                   const struct plan_facts *facts, struct plan_reply *reply);

#endif
