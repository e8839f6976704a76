/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transfer - copy a volume from another node, in passes (base/tree/tree_reader.h).
 *
 * The receiving node requests numbered pieces, a few at a time, over the connection between the
 * nodes. The source node keeps the most recent pieces, so a transfer survives a lost connection,
 * but not a restart of either daemon. Each pass after the first copies only what has changed.
 *
 *     transfer_new() → transfer_catch_up() ... → (the writers stop) → transfer_finish()
 *
 * Blocking; one thread at a time.
 */
#ifndef WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_H
#define WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_H

#include <stdint.h>

struct err;
struct exchanges;
struct runtime;
struct transfer;

enum {
    TRANSFER_LEVEL = 11, /* the lowest feature level (cluster version) that supports transfers */
};

/* A callback that gets the progress several times a second. It returns false to cancel. */
struct transfer_watch {
    bool (*on_progress)(void *arg, int64_t percent);
    void *arg;
};

/* Prepare to copy @volume of the node @node_id into the empty directory @path. */
int transfer_new(struct runtime *rt, struct exchanges *exchanges, int64_t node_id,
                 const char *volume, const char *path, struct transfer **ret, struct err *err);

/* Declare that the source volume is a leftover copy that its node has kept. Such a copy may be the
 * disk image of a replicated volume instead of a directory. */
void transfer_expect_old_data(struct transfer *transfer);

/* Declare that the source is not a volume, but the container of that name, which is held for
 * @live_move. @part says which of its directories is copied (live_checkpoint.h). */
void transfer_expect_checkpoint(struct transfer *transfer, int64_t live_move, int part);

/* Copy the volume while tasks still write to it. Passes are repeated until another one would hardly
 * reduce what is left for transfer_finish(). Fails at once if there is no room, the volume has lost
 * its data, or a standalone container uses it. After any failure, the transfer can only be freed.
 */
int transfer_catch_up(struct transfer *transfer, const struct transfer_watch *watch,
                      struct err *err);

/* Copy the rest, durably. Fails if a container runs on the volume. If @operation_id names a move of
 * the volume (store/offsite/offsite.h), the source first waits until that move has stopped the
 * volume's tasks. */
int transfer_finish(struct transfer *transfer, int64_t operation_id,
                    const struct transfer_watch *watch, struct err *err);

/* Free @transfer, which may be NULL, without blocking. If @tells_source is set, the source node is
 * told that the transfer is over. Set it unless the daemon is stopping. */
void transfer_free(struct transfer *transfer, bool tells_source);

#endif
