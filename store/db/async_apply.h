/* SPDX-License-Identifier: Apache-2.0 */
/*
 * async_apply - run store_apply() for a slow batch on another thread.
 *
 *     loop: async_apply_begin ──► any thread: async_apply_work ──► loop: async_apply_end
 *
 * Until the end the store reads as it did before the batch, snapshots and copies included. Nothing
 * may be applied, advanced or restored meanwhile. The state is not copied: the work is an open
 * transaction, and readers see the database's pages, which change only at the commit.
 */
#ifndef WHERRY_STORE_DB_ASYNC_APPLY_H
#define WHERRY_STORE_DB_ASYNC_APPLY_H

#include "store/store.h"

struct async_apply;

/* Begin with the batch of the entry at @index. @batch is borrowed until the end. */
struct async_apply *async_apply_begin(struct store *store, int64_t index, const void *batch,
                                      size_t len);

/* Do the work, once. Touches nothing that readers of the store do. */
void async_apply_work(struct async_apply *aside);

/* After the work: make it the state, call the watchers and free @aside. Results and failures are
 * those of store_apply(). */
int async_apply_end(struct async_apply *aside, struct change_result **ret_results, size_t *ret_n,
                    struct err *err);

#endif
