/* SPDX-License-Identifier: Apache-2.0 */
/*
 * setting_changes - compares the variables and secrets that containers get before and after a
 * deploy.
 *
 * Changing a value is what deploys are for. So a finding needs a value that is lost: a password or
 * a secret that is empty, gone or replaced by a random one, or any value whose source has vanished.
 * No message has a value. Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_SETTING_CHANGES_H
#define WHERRY_NODE_PLAN_SETTING_CHANGES_H

#include "node/plan/stack_comparison.h"

/* Note in @facts whether @content is an empty secret. A copy of the state does not know that. */
void setting_changes_note_secret(const struct content *content, struct plan_facts *facts);

/* Do that for each version in @store that a service gets or loses by @request. */
void setting_changes_note_stored(struct store *store, const struct deploy_request *request,
                                 struct plan_facts *facts);

/* Add a finding for the values that services lose by a deploy of the Compose files that @files
 * describes. Both states must have the versions of secrets that the deploy adds. */
void setting_changes_find(const struct stack_comparison *c, const struct deploy_files *files);

#endif
