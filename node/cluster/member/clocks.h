/* SPDX-License-Identifier: Apache-2.0 */
/*
 * clocks - the members compare their clocks, so that a wrong one does no harm.
 *
 * Every member asks those it is connected with for their time: when they connect, every ten
 * seconds, and when its own clock jumps. An answer that took long counts for nothing. What comes of
 * it (clock_judge.h):
 *  - times that a member gives, in changes and tokens, are by the clock that is right
 *    (daemon_now_ms());
 *  - a member whose clock is wrong, as a majority sees it, gives leadership up and does not stand
 *    for it while there is another who leads;
 *  - it is shown: in the status, in 'wherry node ls' and in the log.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_CLOCKS_H
#define WHERRY_NODE_CLUSTER_MEMBER_CLOCKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct clocks;
struct daemon;
struct err;

/* Begin: everything happens on the loop of the daemon. */
struct clocks *clocks_new(struct daemon *d);

/* The connection to member @id came up, or went down. */
void clocks_on_peer(struct clocks *c, int64_t id, bool up);

/* A BUS_CLOCK from member @from. */
void clocks_on_message(struct clocks *c, int64_t from, const void *data, size_t len);

/* How far the clock of member @id, which may be ourselves, is from the right time; 0 when it is
 * near, or not known. */
int64_t clocks_offset_ms(const struct clocks *c, int64_t id);

/* True when our own clock has not been set since the boot (clock_is_unset()). A clock that is only
 * behind the state counts as set once it was stepped, is synchronized, or has run for an hour. @c
 * is NULL outside a cluster. */
bool clocks_is_unset(const struct clocks *c);

/* Return the time for a batch of changes. It is before the state's time only if our clock counts as
 * set, because a wait that began by a clock that is behind would end early. */
int64_t clocks_batch_ms(const struct clocks *c);

/* Call this before signing anything: ERR_UNAVAILABLE if clocks_is_unset(). */
int clocks_check(const struct clocks *c, struct err *err);

/* Call @on_change whenever daemon_now_ms() jumps or clocks_is_unset() changes. */
void clocks_watch(struct clocks *c, void (*on_change)(struct daemon *d));

/* True when there was time to compare our clock with the others', or there are none. */
bool clocks_are_compared(const struct clocks *c);

/* Append how a clock that is @offset_ms from the right time is: "3 days ahead", "40 s behind". */
void clocks_put_offset(int64_t offset_ms, struct buf *out);

/* Append a line for each clock that is wrong. */
void clocks_warn(const struct clocks *c, struct buf *out);

#endif
