/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_sender - sends a volume of this node to another node that is copying it (transfer.h).
 * The volume is read in passes, and each pass is sent in numbered pieces. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_TRANSFER_VOLUME_SENDER_H
#define WHERRY_NODE_STORAGE_TRANSFER_VOLUME_SENDER_H

#include "base/record/record.h"

#define TRANSFER_METHOD "volume.read"

struct call;
struct daemon;
struct reply;

enum {
    TRANSFER_WINDOW = 5, /* the most pieces that are requested at once */
};

struct transfer_request {
    int64_t id; /* a random number that identifies the transfer */
    char *volume;
    int64_t piece;        /* counted from 0, through all passes */
    int64_t pass;         /* counted from 1 */
    bool is_last;         /* this is the last pass */
    int64_t operation_id; /* the move that must first stop the volume's tasks, or 0 */
    bool is_old_data;     /* the volume is a leftover copy; see transfer_expect_old_data() */
    int64_t live_move;    /* unless 0, @volume is a container; see transfer_expect_checkpoint() */
    int64_t part;
    bool closes; /* the transfer is over */
} RECORD(transfer_request);

struct transfer_piece {
    struct bytes items;  /* encoded files and directories (base/tree/tree_reader.h) */
    bool ends_pass;      /* further pieces of this pass are empty */
    int64_t total_bytes; /* the volume's size when the transfer began */
} RECORD(transfer_piece);

/* Receives the @reply to send back to the caller. @bulk is set if the reply is large. */
typedef void (*transfer_reply_cb)(void *arg, const struct reply *reply, bool bulk);

/* Returns true once the operation @id keeps all tasks off its volume on this node. */
typedef bool (*transfer_held_cb)(struct daemon *d, int64_t id);

/* Answer @call from the node @from by calling @cb, now or later. Returns false if @call is not for
 * TRANSFER_METHOD. */
bool volume_sender_on_call(struct daemon *d, int64_t from, const struct call *call,
                           transfer_held_cb is_held, transfer_reply_cb cb, void *arg);

#endif
