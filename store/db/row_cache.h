/* SPDX-License-Identifier: Apache-2.0 */
/*
 * row_cache - the decoded rows of the large tables that controllers read whole after each change.
 *
 * A table is decoded when it is first borrowed (store_borrow()). From then on, only the rows that
 * have been written are decoded again. A list that was lent never changes: the next borrower gets
 * a new one, which shares the unchanged rows with it.
 *
 * Inside store/ only. Reads within a transaction bypass the cache, so the thread of async_apply.h
 * never touches it.
 */
#ifndef WHERRY_STORE_DB_ROW_CACHE_H
#define WHERRY_STORE_DB_ROW_CACHE_H

#include "store/store.h"

struct row_cache;

/* The rows that have been written since the cache last looked. */
struct row_cache_writes {
    struct row_cache_write {
        enum table table;
        int64_t id;
    } * items;
    size_t n;
};

/* For tests: make this process compare each list with the whole table, and abort if they differ. */
void row_cache_enable_check(bool on);

/* Return an empty cache. */
struct row_cache *row_cache_new(void);

/* Free the cache of @store. Lists that are lent stay valid. */
void row_cache_free(struct store *store);

/* Return true if store_borrow() would take the rows of @table from the cache now. */
bool row_cache_serves(const struct store *store, enum table table);

/* Note that row @id of @table is being written or deleted. */
void row_cache_note(struct store *store, enum table table, int64_t id);

/* Pass the noted writes on to the cache. Call it after a commit. */
void row_cache_commit(struct store *store);

/* Forget all rows, to save memory or because the whole state was replaced. */
void row_cache_clear(struct store *store);

#endif
