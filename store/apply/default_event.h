/* SPDX-License-Identifier: Apache-2.0 */
/*
 * default_event - record a generic event for a change that has an author, if its handler wrote rows
 * but no event. So whatever somebody changes is recorded, also by a kind of change that is added
 * later.
 */
#ifndef WHERRY_STORE_APPLY_DEFAULT_EVENT_H
#define WHERRY_STORE_APPLY_DEFAULT_EVENT_H

struct apply;
struct change;

/*
 * Call this after the handler of @change has succeeded. It writes an event for @change, unless that
 * has no author, wrote no rows, has its own event, or is only bookkeeping.
 */
void default_event_add(struct apply *apply, const struct change *change);

#endif
