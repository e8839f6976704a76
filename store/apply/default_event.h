/* SPDX-License-Identifier: Apache-2.0 */
/*
 * default_event - add a generic entry to the cluster's event log for a change to the cluster's
 * state that has no event of its own.
 *
 * This applies if the change has an "author" (the user who made it), and its "handler" (the
 * function that applies it) wrote rows to the store but no event. This way every change that a user
 * makes is recorded, including kinds of change that are added in the future.
 */
#ifndef WHERRY_STORE_APPLY_DEFAULT_EVENT_H
#define WHERRY_STORE_APPLY_DEFAULT_EVENT_H

struct apply;
struct change;

/*
 * Write a generic event for @change, unless the change has no author, wrote no rows, has its own
 * event, or is only bookkeeping. Call this after the change's handler has succeeded.
 */
void default_event_add(struct apply *apply, const struct change *change);

#endif
