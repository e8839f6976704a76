/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sealed keys of secrets. From level 9 they have a table of their own, so that a new cluster
 * key does not rewrite every secret's data. A key is in that table or in its secret's record, never
 * in both; one stored at level 8 moves with the next cluster key.
 */
#include "store/apply/apply.h"

#include "base/base.h"
#include "store/level.h"

enum {
    LEVEL_APART = 9,
    SEALED_MAX = 256, /* bytes */
};

/* True if the statement changed a row. */
static bool write_key(struct store *store, sqlite3_stmt *stmt, int64_t id, const struct sealed *key)
{
    sql_int(stmt, 1, id);
    sql_int(stmt, 2, key->generation);
    sql_blob(stmt, 3, key->data.data, key->data.len);
    sql_run(stmt);
    return sqlite3_changes(store->sql.db) > 0;
}

void secret_key_drop(struct store *store, int64_t id)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_SECRET_KEY_DROP);
    sql_int(stmt, 1, id);
    sql_run(stmt);
}

void secret_key_put(struct store *store, struct content *borrowed)
{
    secret_key_drop(store, borrowed->id);
    if (borrowed->kind != CONTENT_SECRET || borrowed->key.data.len == 0 ||
        store_level(store) < LEVEL_APART)
        return;
    write_key(store, sql(&store->sql, SQL_SECRET_KEY_ADD), borrowed->id, &borrowed->key);
    borrowed->key = (struct sealed){0};
}

void secret_key_fill(struct store *store, struct content *content)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_SECRET_KEY_GET);
    sql_int(stmt, 1, content->id);
    if (!sql_step(stmt))
        return;
    const void *data = sqlite3_column_blob(stmt, 1);
    content->key.generation = sqlite3_column_int64(stmt, 0);
    bytes_set(&content->key.data, data, (size_t)sqlite3_column_bytes(stmt, 1));
    sql_reset(stmt);
}

/* --- another cluster key ------------------------------------------------------------------- */

/* The key of secret @id. They come in order, so the search begins at *@next and moves that on. */
static const struct sealed *key_of(const struct content_key *keys, size_t n, size_t *next,
                                   int64_t id)
{
    for (size_t i = 0; i < n; i++) {
        size_t k = (*next + i) % n;
        if (keys[k].content_id == id) {
            *next = k + 1;
            return &keys[k].key;
        }
    }
    return NULL;
}

/* A NULL @key is right only for a secret that a restore has emptied. */
static int reseal(struct apply *apply, int64_t id, const struct sealed *key, struct err *err)
{
    struct store *store = apply->store;
    cleanup_of(content) struct content content = {0};
    if (key && write_key(store, sql(&store->sql, SQL_SECRET_KEY_SET), id, key)) {
        apply->changed |= TABLE_BIT(TABLE_CONTENT);
        return 0;
    }
    check(store_get(store, TABLE_CONTENT, id, &content) == 0);
    if (content.key.data.len == 0)
        return 0;
    if (!key)
        return err_set(err, ERR_CONFLICT, "secret %s was modified concurrently; try again",
                       content.base);
    struct content resealed = content; /* borrows all of it */
    resealed.key = *key;
    apply_put(apply, TABLE_CONTENT, &resealed);
    return 0;
}

int contents_reseal(struct apply *apply, const struct content_key *keys, size_t n,
                    int64_t generation, struct err *err)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_CONTENT_BETWEEN);
    cleanup_buf struct buf ids = BUF_INIT;
    size_t next = 0;
    int64_t id;
    int rv = 0;
    sql_text(stmt, 1, "secret ");
    sql_text(stmt, 2, "secret ~");
    while (sql_step(stmt)) {
        id = sqlite3_column_int64(stmt, 0);
        buf_append(&ids, &id, sizeof(id));
    }
    for (size_t at = 0; at < ids.len && rv == 0; at += sizeof(id)) {
        memcpy(&id, ids.data + at, sizeof(id));
        const struct sealed *key = key_of(keys, n, &next, id);
        bool fits = key && key->generation == generation && key->data.len > 0 &&
                    key->data.len <= SEALED_MAX;
        rv = reseal(apply, id, fits ? key : NULL, err);
    }
    return rv;
}
