/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_text - describe the state of a replicated volume for users and scripts.
 *
 * "current", "catching up" and "behind" describe the second copy. "converting" means that the
 * number of copies is changing, and "switching" that the second copy is becoming the primary.
 * "undecided" means that a user has to choose the copy to use. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_TEXT_H
#define WHERRY_STORE_REPLICATION_REPLICATION_TEXT_H

#include "store/replication/replication.h"

struct buf;

#define COPIES_CURRENT     "current"
#define COPIES_CATCHING_UP "catching up"
#define COPIES_BEHIND      "behind"
#define COPIES_NO_SECOND   "no second copy"
#define COPIES_CREATING    "creating"
#define COPIES_CONVERTING  "converting"
#define COPIES_UNCONVERTED "conversion failed"
#define COPIES_SWITCHING   "switching"
#define COPIES_REMOVING    "removing"
#define COPIES_UNDECIDED   "undecided"

/* Return the COPIES_* text for the state of @r, or "" for an ordinary volume. */
const char *replication_text_state(const struct replication *r);

/* Append @ms as "2026-01-31 14:02:00 UTC". */
void replication_text_put_time(int64_t ms, struct buf *out);

/* Append to @out how far the second copy lags, for a copy that is not current. Examples are "behind
 * since 2026-01-31 14:02:00 UTC, and catching up (61%)" and "not complete yet". */
void replication_text_put_lag(const struct replication *r, struct buf *out);

#endif
