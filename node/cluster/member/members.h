/* SPDX-License-Identifier: Apache-2.0 */
/*
 * members - who belongs to the cluster, and raft's configuration.
 *
 * The table of nodes in the store says who is a member. Every member keeps its bus to them (keys
 * pinned, addresses dialled). The leader makes raft's configuration follow it, one change at a
 * time, as shape.h says.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_MEMBERS_H
#define WHERRY_NODE_CLUSTER_MEMBER_MEMBERS_H

#include "base/record/record.h"
#include "node/cluster/member/shape.h"

struct change;
struct daemon;
struct err;
struct members;
struct node;

/* Begin: everything happens on the loop of the daemon. */
struct members *members_new(struct daemon *d);

/* We were told on good authority that we are no member any more. */
void members_on_expelled(struct members *m);

/* True for a leader that was removed, and is on the bus only to hand on: what else it says counts
 * no more. */
bool members_is_locked_out(const struct members *m, int64_t id);

/* What this member says of itself became another: its row is to follow. */
void members_describe(struct members *m);

/* May @change be proposed, as far as it takes away a member or its log? On the leader. ERR_BUSY
 * while raft's configuration has not followed the one before: two at once could leave it with a
 * majority of members that are no more. ERR_BUSY too until a member whose vote is needed has given
 * it up, which this call sets off. One that is let through is waited for. */
int members_check_going(struct members *m, const struct change *change, struct err *err);

/* Have the others a majority of the voters without member @id, up and in touch with us?
 * ERR_UNAVAILABLE says how many there are. */
int members_can_spare(struct daemon *d, int64_t id, struct err *err);

/* Member @from asks us, as the leader, whether it may give up its log (verb "member.repair"). If so
 * no other may go until it has a new one, or has not asked for it in time. ERR_NOTLEADER, ERR_BUSY
 * as above, ERR_UNAVAILABLE. */
int members_let_go(struct members *m, int64_t from, struct err *err);

/* We are about to ask whether we may give up our own log. Until members_end_own_turn() we let
 * nobody else go. ERR_BUSY if we have let another one go, which the next leader would not know. */
int members_begin_own_turn(struct members *m, struct err *err);

/* We keep our log after all. */
void members_end_own_turn(struct members *m);

/* The table of nodes changed, or we start: give the bus its peers. */
void members_on_change(struct members *m);

/* How every member stands, for shape.h: the rows, and raft's configuration as far as we know it. */
struct standings {
    struct standing *all;
    size_t n;
    struct node *nodes; /* the rows: places in @all are borrowed from them */
    size_t nodes_n;
};
void standings_read(struct daemon *d, struct standings *ret);
void standings_release(struct standings *s);

#endif
