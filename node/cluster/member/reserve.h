/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reserve - the disk space that the daemon sets aside, in the files DATA/reserve and
 * DATA/spare.
 *
 * Both files only occupy space, which the daemon frees when the disk is full. DATA/reserve is
 * small, and lets the daemon keep running. DATA/spare is larger, and gives the node enough room to
 * accept changes again.
 *
 * Space that is freed goes to whoever asks first, and that is usually the task that has filled the
 * disk. So the reserve is freed in small steps, and space for the Raft log is freed inside the
 * allocation call that has just failed with ENOSPC, which is then retried. libraft has no hook for
 * this, and does not survive the failure, so this module overrides posix_fallocate() for the whole
 * binary. space.h decides when the reserve is filled or freed for any other purpose.
 *
 * There is one reserve in a process. Blocking; any thread, after reserve_open().
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_RESERVE_H
#define WHERRY_NODE_CLUSTER_MEMBER_RESERVE_H

#include <stdint.h>

enum {
    RESERVE_BYTES = 16 << 20,     /* the size of DATA/reserve, which is freed before DATA/spare */
    RESERVE_LOG_BYTES = 8 << 20,  /* this much of the two files is freed only for the Raft log */
    RESERVE_STEP_BYTES = 1 << 20, /* how much is freed at a time */
};

/* Use the files in @data_dir. Call this before the process opens the Raft log. */
void reserve_open(const char *data_dir);

/* Return the total size of the two files. */
int64_t reserve_bytes(void);

/* Grow DATA/reserve to RESERVE_BYTES, or as far as the disk allows. */
void reserve_fill(void);

/* Grow DATA/spare to @bytes. A failure is only logged. */
void reserve_fill_spare(int64_t bytes);

/* Free RESERVE_STEP_BYTES so that small writes can succeed, and return true. Returns false, and
 * frees nothing, if less than RESERVE_LOG_BYTES would remain. */
bool reserve_release_step(void);

/* Free DATA/spare, except for the part that must stay reserved for the Raft log. Returns false if
 * nothing was freed. */
bool reserve_release_spare(void);

#endif
