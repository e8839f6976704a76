/* SPDX-License-Identifier: Apache-2.0 */
/*
 * repair - a member whose log is damaged or gone gets a new one from the others.
 *
 *   damaged ──► waiting ──(a member answers with a raft id)──► set aside ──► started, empty
 *                  ▲ │
 *                  └─┘ nobody answers, or they have no leader: asked again, said now and then
 *
 * The member keeps its node id, its name and its containers; raft sees a new member that catches up
 * (store/change.h, NODE_RENEW). It asks the others as any stranger may, proving its key. Nothing is
 * deleted and no folder touched before one of them has answered. A member without others is never
 * repaired by itself: what it has is all there is.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_REPAIR_H
#define WHERRY_NODE_CLUSTER_JOIN_REPAIR_H

#include "base/record/record.h"

struct admission;
struct bus_stranger;
struct daemon;
struct err;

/* daemon_start_member() failed with @err. Where that was a damaged log (d->join->log_damaged) and
 * others are known: begin to wait for them and return 0. Else the code of @err, which says what to
 * do. */
int repair_begin(struct daemon *d, struct err *err);

/* Which log to start: *@ret_raft_id, and whether it must be there. Finishes what a crash cut short.
 * With d->join->log_damaged set: ERR_CORRUPT, an operator asked for a new one. */
int repair_log(struct daemon *d, int64_t *ret_raft_id, bool *ret_expected, struct err *err);

/* The log was started. */
int repair_log_started(struct daemon *d, int64_t raft_id, struct err *err);

/* Why this member is not at work, and what it waits for; NULL when it is. Borrowed. */
const char *repair_text(const struct daemon *d);

/* The other side: a member asks for a new raft id. */
void repair_answer(struct daemon *d, struct bus_stranger *stranger, const struct admission *a,
                   const struct bytes *public_key);

/* A member that waits for a new log asks at once. False: this one does not. */
bool repair_again(struct daemon *d);

/* --- discard_raft_log_on_request.c
 * ------------------------------------------------------------------------------
 */

/* Have the log replaced although it is not damaged (`wherry node repair`). The leader is asked
 * before anything stops, and lets one member go at a time: two at once would leave raft without a
 * majority. @cb comes once, now or later. Without an error and with d->join->again set the log is
 * given up, and the daemon has to stop and start itself anew. */
typedef void (*repair_cb)(void *arg, const struct err *err);
void repair_manually(struct daemon *d, repair_cb cb, void *arg);

#endif
