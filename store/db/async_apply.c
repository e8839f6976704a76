/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/async_apply.h"

#include "store/db/internal.h"

#include "base/base.h"

struct async_apply {
    struct store *store;
    struct store writer; /* has the store's database meanwhile */
    int64_t index;
    const void *batch;
    size_t len;
    struct written written;
    struct err err;
    int code;
};

struct async_apply *async_apply_begin(struct store *store, int64_t index, const void *batch,
                                      size_t len)
{
    check(!store->applying && !store->aside);
    struct async_apply *aside = mem_alloc(1, sizeof(*aside));
    row_cache_commit(store); /* the writer must not share a list of writes with the readers */
    aside->store = store;
    aside->writer = *store;
    aside->index = index;
    aside->batch = batch;
    aside->len = len;
    sql_open_view(&store->sql, &aside->writer.sql);
    store->aside = true;
    return aside;
}

void async_apply_work(struct async_apply *aside)
{
    aside->code = batch_write(&aside->writer, aside->index, aside->batch, aside->len,
                              &aside->written, &aside->err);
}

int async_apply_end(struct async_apply *aside, struct change_result **ret_results, size_t *ret_n,
                    struct err *err)
{
    cleanup_free struct async_apply *done = aside;
    struct store *store = done->store;
    sql_close_view(&store->sql, &done->writer.sql);
    /* Somebody may have begun to watch. */
    memcpy(done->writer.watchers, store->watchers, sizeof(store->watchers));
    done->writer.watchers_n = store->watchers_n;
    *store = done->writer;
    if (done->code < 0) {
        *err = done->err;
        return done->code;
    }
    batch_commit(store, &done->written, ret_results, ret_n);
    return 0;
}
