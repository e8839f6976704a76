/* SPDX-License-Identifier: Apache-2.0 */
/*
 * chore - the leader's work on one certificate, as far as it needs no CA. Loop thread.
 */
#ifndef WHERRY_NODE_ACME_CHORE_H
#define WHERRY_NODE_ACME_CHORE_H

#include "node/acme/order.h"
#include "node/acme/wants.h"

struct daemon;

/* Copy all that a chore for @host needs into @order. The site key must open now (sites_open). */
void chore_prepare(struct daemon *d, const char *host, struct order *order);

/* Do a chore other than CHORE_ORDER and CHORE_ASK to order->row. */
int chore_do(struct daemon *d, enum chore chore, const struct want *want, struct order *order,
             struct err *err);

/* Note in the row that @chore failed, unless that is likely to be over in a moment. */
void chore_note_problem(struct order *order, enum chore chore, const struct err *err);

/* Wipe and free what @order owns. */
void chore_release(struct order *order);

#endif
