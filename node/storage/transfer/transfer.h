/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transfer - copy a volume from another node, in passes (base/tree/tree_reader.h).
 *
 * The node that gets the volume asks for numbered pieces over the bus, a few at a time. The source
 * keeps the last ones, so a transfer survives a lost connection, but not a restart of either
 * daemon.
 *
 *     transfer_new() → transfer_catch_up() ... → (the writers stop) → transfer_finish()
 *
 * Blocking; one thread at a time.
 */
#ifndef WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_H
#define WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_H

#include <stdbool.h>
#include <stdint.h>

struct err;
struct exchanges;
struct runtime;
struct transfer;

enum {
    TRANSFER_LEVEL = 11, /* the feature level from which all nodes answer */
};

/* What is told how far a transfer is, several times a second. It cancels by returning false. */
struct transfer_watch {
    bool (*on_progress)(void *arg, int64_t percent);
    void *arg;
};

/* Prepare to copy @volume of the node @node_id into the empty directory @path. */
int transfer_new(struct runtime *rt, struct exchanges *exchanges, int64_t node_id,
                 const char *volume, const char *path, struct transfer **ret, struct err *err);

/* Say that the volume is old data, which may be the image of a replicated volume. */
void transfer_expect_old_data(struct transfer *transfer);

/* Copy while tasks write, until another pass would not leave much less for the last one. Fails at
 * once if there is no room, the volume has lost its data, or a standalone container uses it. After
 * any failure, the transfer can only be freed. */
int transfer_catch_up(struct transfer *transfer, const struct transfer_watch *watch,
                      struct err *err);

/* Copy the rest, durably. Fails if a container runs on the volume. With the @operation_id of a move
 * (store/offsite/offsite.h), the source first waits until that has stopped its tasks. */
int transfer_finish(struct transfer *transfer, int64_t operation_id,
                    const struct transfer_watch *watch, struct err *err);

/* Free @transfer, which may be NULL, without blocking. Pass @tells_source unless the daemon is
 * stopping. */
void transfer_free(struct transfer *transfer, bool tells_source);

#endif
