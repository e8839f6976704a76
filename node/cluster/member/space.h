/* SPDX-License-Identifier: Apache-2.0 */
/*
 * space - the room that the log needs on its file system, watched before it is used up.
 *
 * libraft does not survive a full disk. So below SPACE_MIN_BYTES and two snapshots a member takes
 * no more entries: a follower drops them (it stays in touch and reads go on), a leader hands
 * leadership to a voter that has room, or, where there is none, refuses changes with the reason. It
 * goes on by itself once there is room again. Nothing of this is in the log: members say it in
 * their heartbeats.
 *
 * The task that has filled the disk takes whatever is freed, so what is set aside (reserve.h)
 * is released only like this:
 *
 *  - The log gets what it needs, when it needs it. So the daemon starts on a full disk.
 *  - One step is freed for other small writes when the disk runs out, at a start, and at a stop.
 *  - After tasks were halted (api_stop_on_full_disk.c), the node takes changes for a short while
 *    although its disk is full. So a stop works, whichever service it is for.
 *  - If nothing uses up the free space for two seconds, the spare file is released, which is enough
 *    to take changes again.
 *  - A move of a volume off this node and a prune of backups are how a user gets room, so the node
 *    takes changes while they last. This is called "relief".
 *  - The records of volumes (identity_record.h) get a step when they need it.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_SPACE_H
#define WHERRY_NODE_CLUSTER_MEMBER_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct buf;
struct change;
struct daemon;
struct err;
struct space;

enum {
    SPACE_MIN_BYTES = 32 << 20, /* dozens of the log's files, a MiB each */
    SPACE_MORE_BYTES = 8 << 20, /* it goes on with so much more */
};

/* Call this before the daemon writes to its data directory, which must exist. */
void space_open(const struct daemon *d);

/* Call this after the log was closed. On a full disk, it sets aside the space that this freed. */
void space_reclaim(const struct daemon *d);

/* Begin to watch. */
void space_start(struct daemon *d);

/* Tasks were halted for a stop. Take changes for a short while, even if the disk is full. */
void space_allow_stop(struct daemon *d);

/* Take changes for the next 30 s, even if the disk is full or becomes so, unless the reserve is
 * nearly used up. Call this again for as long as the work that needs it goes on. */
void space_allow_relief(struct daemon *d);

/* Return true while space_allow_stop() has yet to decide whether it releases the spare file. */
bool space_is_releasing(const struct daemon *d);

/* Fail with ERR_NOSPACE if this node's disk is full. The message names it, and the amounts. */
int space_check_own(const struct daemon *d, struct err *err);

/* If the disk of @node_id is full, as far as this node knows, return a text such as "0 MiB free, at
 * least 40 MiB needed", which the caller frees. Otherwise return NULL. */
char *space_describe_lack(const struct daemon *d, int64_t node_id);

/* Return true while this node takes no entries for its log, because its disk is full. */
bool space_refuses_changes(const struct daemon *d);

/* May we, who lead, take @change? 0; ERR_BUSY: leadership is being handed on, try again;
 * ERR_NOSPACE: no, and *err names the node, what is free and what is needed. A change that begins
 * this node's relief is taken on a full disk, and a move to a full node never. */
int space_check(struct daemon *d, const struct change *change, struct err *err);

/* With how many free bytes this member takes changes. */
int64_t space_needed_bytes(const struct daemon *d);

/* What heartbeats say: bytes that are free as df says it, without what is kept for root (0 also:
 * not known), and whether the log, which may use that, has too little. */
int64_t space_free_bytes(const struct daemon *d);
bool space_is_short(const struct daemon *d);

/* Append the sentence about this member and those about others, a line each. */
void space_explain(struct daemon *d, struct buf *out);

#endif
