/* SPDX-License-Identifier: Apache-2.0 */
/*
 * live_checkpoint - the checkpoint with which a running container moves to another node.
 *
 *     old node   live_checkpoint_write() → live_checkpoint_open() for each part
 *                → container_remove(), or live_checkpoint_discard() if the move has failed
 *     new node   container_create() → live_checkpoint_receive() for each part → container_restore()
 *
 * The old container is "held" from the checkpoint on: it stays frozen, it cannot be resumed, and a
 * stop signal kills it. So it can go on unharmed after any failure, but never beside its copy.
 * container_state.held_for says for which move, also after a reboot.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_LIVE_CHECKPOINT_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_LIVE_CHECKPOINT_H

#include <stdint.h>

struct err;
struct runtime;

/* The directories that travel. The numbers are sent between nodes. */
enum checkpoint_part {
    CHECKPOINT_LAYER,   /* the writable layer */
    CHECKPOINT_SCRATCH, /* the scratch directories on disk */
    CHECKPOINT_MEMORY,  /* CRIU's images */
    CHECKPOINT_PARTS,
};

/* Freeze the container @id and write its checkpoint for the move @move, which is not 0. After
 * ERR_BUSY, which says that the call of an earlier daemon is still at work, try again. After any
 * other failure the container goes on. */
int live_checkpoint_write(struct runtime *rt, const char *id, int64_t move, struct err *err);

/* Let the container @id go on if it is held, and delete its checkpoint. */
int live_checkpoint_discard(struct runtime *rt, const char *id, struct err *err);

/* Open the directory @part of the container @id, and return its descriptor. Fails unless the
 * container is held for @move, and its checkpoint is complete. */
int live_checkpoint_open(struct runtime *rt, const char *id, int64_t move,
                         enum checkpoint_part part, struct err *err);

/* Empty the directory @part of the container @id, which has never run, so that a copy can fill it.
 * The caller frees *@ret_path. */
int live_checkpoint_receive(struct runtime *rt, const char *id, enum checkpoint_part part,
                            char **ret_path, struct err *err);

/* --- for the other files of runtime/ ---------------------------------------------------------- */

/* Return the directory that checkpoint.h uses for a move of the container @id. The caller frees
 * it. */
char *live_checkpoint_dir(const struct runtime *rt, const char *id);

/* Return the move for which the container @id is or was last held, or 0 once that is discarded. */
int64_t live_checkpoint_move(const struct runtime *rt, const char *id);

/* Return true if the container @id must not be thawed. */
bool live_checkpoint_holds(const struct runtime *rt, const char *id);

#endif
