/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mem_lock - keeps all of the process's memory out of swap.
 *
 * Keys are copied by OpenSSL, SQLite and the encoders, so locking a few buffers would not do. Pages
 * are locked as they are first used, and children inherit nothing. Call these functions from one
 * thread only.
 */
#ifndef WHERRY_BASE_OS_MEM_LOCK_H
#define WHERRY_BASE_OS_MEM_LOCK_H

struct err;

/* Lock all present and future memory, or unlock it if @lock is false. Locking fails unless the
 * process may lock an unlimited amount. */
int mem_lock(bool lock, struct err *err);

/* Return unused heap memory to the kernel. Unlike mem_trim(), this also works while memory is
 * locked. */
void mem_lock_trim(void);

#endif
