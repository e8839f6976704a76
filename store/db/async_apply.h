/* SPDX-License-Identifier: Apache-2.0 */
/*
 * async_apply - run store_apply() for a slow batch on another thread.
 *
 *     loop: async_apply_begin ──► any thread: async_apply_work ──► loop: async_apply_end
 *
 * Until async_apply_end(), readers of the store see the state from before the batch, and so do
 * snapshots and copies. Meanwhile the store must not be changed in any other way: no apply, advance
 * or restore. The state is not copied: the work is an open transaction, and readers see the
 * database's pages, which change only at the commit.
 */
#ifndef WHERRY_STORE_DB_ASYNC_APPLY_H
#define WHERRY_STORE_DB_ASYNC_APPLY_H

#include "store/store.h"

struct async_apply;

/*
 * Prepare to apply @batch, the @len bytes of encoded changes in the Raft log entry @index. @batch
 * must stay valid until async_apply_end(), which frees the result. Only one batch may be in
 * progress at a time.
 */
struct async_apply *async_apply_begin(struct store *store, int64_t index, const void *batch,
                                      size_t len);

/* Apply the batch in the open transaction. Call it once; the store may be read meanwhile. */
void async_apply_work(struct async_apply *aside);

/*
 * Commit the transaction, call the store's watchers and free @aside. Call this after
 * async_apply_work(). Results and failures are those of store_apply().
 */
int async_apply_end(struct async_apply *aside, struct change_result **ret_results, size_t *ret_n,
                    struct err *err);

#endif
