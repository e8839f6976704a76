/* SPDX-License-Identifier: Apache-2.0 */
/*
 * members - keeps the bus and Raft's configuration in line with the cluster's list of nodes.
 *
 * The table of nodes in the store says which nodes belong to the cluster. Every node pins their
 * keys on its bus and dials their addresses. The leader updates Raft's configuration to match, one
 * change at a time, as shape.h decides.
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

/* Start tracking the nodes. All functions run on the loop thread. */
struct members *members_new(struct daemon *d);

/* Call this when a trusted source says that this node was removed from the cluster. */
void members_on_expelled(struct members *m);

/* True for a leader that was removed, and stays on the bus only to hand over the leadership. Its
 * other messages are ignored. */
bool members_is_locked_out(const struct members *m, int64_t id);

/* Call this when this node's description has changed, so that its row is updated. */
void members_describe(struct members *m);

/* On the leader, check whether @change may be proposed if it removes a node or replaces its log.
 * Fails with ERR_BUSY until Raft's configuration reflects the previous such change, because two at
 * once could leave a majority of voters that no longer exist. Also fails with ERR_BUSY until a node
 * whose vote is needed has given it up; this call starts that. Once a change has passed, the next
 * one waits for it. */
int members_check_going(struct members *m, const struct change *change, struct err *err);

/* Check that a majority of the voters is up and connected to us without node @id. Otherwise fail
 * with ERR_UNAVAILABLE, and say how many are. */
int members_can_spare(struct daemon *d, int64_t id, struct err *err);

/* On the leader, decide whether node @from may discard its log (API method "member.repair"). If it
 * may, no other node may leave or discard its log until @from has a new one, or has failed to ask
 * for one in time. Fails with ERR_NOTLEADER, ERR_BUSY as above, or ERR_UNAVAILABLE. */
int members_let_go(struct members *m, int64_t from, struct err *err);

/* Call this before asking to discard our own log. Until members_end_own_turn(), we approve no other
 * node's request. Fails with ERR_BUSY if we have just approved one, because the next leader would
 * not know about it. */
int members_begin_own_turn(struct members *m, struct err *err);

/* Undo members_begin_own_turn(): this node keeps its log. */
void members_end_own_turn(struct members *m);

/* Update the peers of the bus. Call it at the start, and when the table of nodes has changed. */
void members_on_change(struct members *m);

/* The status of every node, for shape.h: the rows, and raft's configuration as far as we know
 * it. */
struct standings {
    struct standing *all;
    size_t n;
    struct node *nodes; /* the rows: places in @all are borrowed from them */
    size_t nodes_n;
};
void standings_read(struct daemon *d, struct standings *ret);
void standings_release(struct standings *s);

#endif
