/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_reserve - the disk space that the daemon sets aside, in the files DATA/reserve and
 * DATA/spare.
 *
 * Space that is freed goes to whoever asks first, and that is usually the task that has filled the
 * disk. So it is handed out a step at a time, and the Raft log gets its steps inside the very call
 * that has failed for lack of them. libraft has no hook there, and does not survive the failure, so
 * this file defines the binary's posix_fallocate(). space.h decides about everything else.
 *
 * There is one reserve in a process. Blocking; any thread, after reserve_open().
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_DISK_RESERVE_H
#define WHERRY_NODE_CLUSTER_MEMBER_DISK_RESERVE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    RESERVE_BYTES = 16 << 20,    /* of DATA/reserve, which is used before DATA/spare */
    RESERVE_LOG_BYTES = 8 << 20, /* the last of both files, which only the log gets */
    RESERVE_STEP_BYTES = 1 << 20,
};

/* Use the files in @data_dir. Call this before the process has a log. */
void reserve_open(const char *data_dir);

/* Return how much the two files hold. */
int64_t reserve_bytes(void);

/* Grow DATA/reserve to RESERVE_BYTES, or as far as the disk allows. */
void reserve_fill(void);

/* Grow DATA/spare to @bytes. A failure is only logged. */
void reserve_fill_spare(int64_t bytes);

/* Free one step for small writes, and return true, unless that would leave the log too little. */
bool reserve_release_step(void);

/* Free DATA/spare, except for what the log must keep. Returns false if nothing was freed. */
bool reserve_release_spare(void);

#endif
