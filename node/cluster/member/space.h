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
 * The task that has filled the disk takes whatever is freed, so what is set aside (disk_reserve.h)
 * is released only like this:
 *
 *  - The log gets what it needs, when it needs it. So the daemon starts on a full disk.
 *  - One step is freed for other small writes when the disk runs out, at a start, and at a stop.
 *  - After tasks were halted (api_stop_on_full_disk.c), the node takes changes for a short while
 *    although its disk is full. So a stop works, whichever service it is for.
 *  - If nothing uses up the free space for two seconds, the spare file is released, which is enough
 *    to take changes again.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_SPACE_H
#define WHERRY_NODE_CLUSTER_MEMBER_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct buf;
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

/* Return true while this node takes no entries for its log, because its disk is full. */
bool space_refuses_changes(const struct daemon *d);

/* May we, who lead, take changes? 0; ERR_BUSY: leadership is being handed on, try again;
 * ERR_NOSPACE: no, and *err names machine, folder, what is free and what is needed. */
int space_check(const struct daemon *d, struct err *err);

/* With how many free bytes this member takes changes. */
int64_t space_needed_bytes(const struct daemon *d);

/* What heartbeats say: bytes that are free as df says it, without what is kept for root (0 also:
 * not known), and whether the log, which may use that, has too little. */
int64_t space_free_bytes(const struct daemon *d);
bool space_is_short(const struct daemon *d);

/* Append the sentence about this member and those about others, a line each. */
void space_explain(struct daemon *d, struct buf *out);

#endif
