/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transfer_source - the side of a transfer (transfer.h) that has the volume. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_SOURCE_H
#define WHERRY_NODE_STORAGE_TRANSFER_TRANSFER_SOURCE_H

#include "base/record/record.h"

#define TRANSFER_METHOD "volume.read"

struct call;
struct daemon;
struct reply;

enum {
    TRANSFER_WINDOW = 5, /* pieces that are asked for at once */
};

struct transfer_request {
    int64_t id; /* random */
    char *volume;
    int64_t piece; /* counted from 0, through all passes */
    int64_t pass;  /* counted from 1 */
    bool is_last;  /* pass */
    int64_t operation_id;
    bool is_old_data;
    bool closes; /* the transfer is over */
} RECORD(transfer_request);

struct transfer_piece {
    struct bytes items;
    bool ends_pass;      /* further pieces of this pass are empty */
    int64_t total_bytes; /* of the volume when the transfer began */
} RECORD(transfer_piece);

/* Takes the answer to a call, which is large if @bulk is set. */
typedef void (*transfer_reply_cb)(void *arg, const struct reply *reply, bool bulk);

/* Returns true once the operation @id keeps all tasks off its volume on this node. */
typedef bool (*transfer_held_cb)(struct daemon *d, int64_t id);

/* Answer @call of the node @from, now or later. Returns false if it is for another method. */
bool transfer_on_call(struct daemon *d, int64_t from, const struct call *call,
                      transfer_held_cb is_held, transfer_reply_cb cb, void *arg);

#endif
