/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_loss_survival - whether a stack survives the loss of any one node, for its plan.
 *
 * It survives if it loses no data, and each of its services runs again without a user's help.
 * node_loss_risks.h finds what follows from its mounts and constraints. If that is nothing, each of
 * its nodes is lost in turn on a copy of the state, and the real scheduler deals with that
 * (foresee.h).
 *
 * Any thread that owns both states.
 */
#ifndef WHERRY_NODE_PLAN_NODE_LOSS_SURVIVAL_H
#define WHERRY_NODE_PLAN_NODE_LOSS_SURVIVAL_H

#include "node/plan/plan_facts.h"
#include "node/plan/storage_plan.h"

/* Append the verdict about @stack to @reply (PLAN_SURVIVES and the like), and perhaps advice.
 * @rests says whether scheduling has settled in states->after; if not, the verdict is
 * PLAN_UNCHECKED. That state is changed. Blocks. */
void survival_plan(const struct plan_states *states, bool rests, const char *stack,
                   const struct plan_facts *facts, struct plan_reply *reply);

#endif
