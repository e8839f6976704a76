/* SPDX-License-Identifier: Apache-2.0 */
/* The whole state as bytes, back again, and its digest. */
#include "store/apply/apply.h"
#include "store/apply/state_check.h"
#include "store/level.h"

#include "base/base.h"
#include "base/digest.h"

void store_snapshot(struct store *store, struct buf *out)
{
    check(!store->applying);
    sql_make_writable(&store->sql);
    meta_save(&store->sql, &store->meta);
    /* Members of earlier releases must be able to read it while they may be among us. */
    int level = store_level(store);
    sql_trim_schema(&store->sql, level);
    sqlite3_int64 len = 0;
    /* No copy of theirs: the pages as they are in the vfs. */
    const unsigned char *image =
        sqlite3_serialize(store->sql.db, "main", &len, SQLITE_SERIALIZE_NOCOPY);
    check(image && len > 0);
    buf_append(out, image, (size_t)len);
    sql_fill_schema(&store->sql, level);
}

/* --- a copy to try changes on ----------------------------------------------------------------- */

static void copy_table(struct store *from, struct store *to, const char *name)
{
    char text[256];
    sqlite3_stmt *get = NULL, *put = NULL;
    snprintf(text, sizeof(text), "SELECT * FROM %s", name);
    sql_cached(&from->sql, &get, text);
    int columns = sqlite3_column_count(get);
    snprintf(text, sizeof(text), "INSERT OR REPLACE INTO %s VALUES(?%.*s)", name, 2 * (columns - 1),
             ",?,?,?,?,?,?,?,?,?,?");
    sql_cached(&to->sql, &put, text);
    while (sql_step(get)) {
        for (int i = 0; i < columns; i++)
            check(sqlite3_bind_value(put, i + 1, sqlite3_column_value(get, i)) == SQLITE_OK);
        sql_run(put);
    }
    sqlite3_finalize(get);
    sqlite3_finalize(put);
}

static void copy_contents(struct store *from, struct store *to)
{
    struct apply apply = {.store = from};
    struct content *contents;
    size_t n;
    contents_between(&apply, "", "~", &contents, &n);
    for (size_t i = 0; i < n; i++) {
        /* A head has no labels, by which a stack adopts what a Docker client has made for it. */
        if (!*str_or_empty(contents[i].stack)) {
            const int64_t id = contents[i].id;
            record_release(&content_type, &contents[i]);
            check(store_get(from, TABLE_CONTENT, id, &contents[i]) == 0);
        }
        bytes_set(&contents[i].data, NULL, 0);
        row_put(to, TABLE_CONTENT, &contents[i]);
    }
    record_free_list(&content_type, contents, n);
}

struct store *store_copy(struct store *store)
{
    struct store *copy = store_new();
    sqlite3_stmt *tables = NULL;
    sql_run(sql(&copy->sql, SQL_BEGIN));
    sql_cached(&store->sql, &tables, "SELECT name FROM sqlite_schema WHERE type = 'table'");
    while (sql_step(tables)) {
        const char *name = (const char *)sqlite3_column_text(tables, 0);
        if (str_equal(name, "content"))
            copy_contents(store, copy);
        else if (!str_equal(name, "secret_key") && !str_equal(name, "request") &&
                 !str_equal(name, "event") && !str_equal(name, "audit_entry") &&
                 !str_equal(name, "deploy_record"))
            copy_table(store, copy, name);
    }
    sqlite3_finalize(tables);
    copy->meta = store->meta;
    meta_save(&copy->sql, &copy->meta);
    sql_run(sql(&copy->sql, SQL_COMMIT));
    reference_index_make(copy);
    return copy;
}

/* --- and back ----------------------------------------------------------------------------------
 */

static int64_t largest_id(struct sql *sql_, enum table table)
{
    sqlite3_stmt *stmt = NULL;
    char text[64];
    snprintf(text, sizeof(text), "SELECT max(id) FROM %s", table_info(table)->name);
    sql_cached(sql_, &stmt, text);
    check(sql_step(stmt)); /* NULL, for no row, reads as 0 */
    int64_t id = sqlite3_column_int64(stmt, 0);
    sqlite3_finalize(stmt);
    return id;
}

/* An id must not be given out twice. */
static int counters_verify(struct sql *sql_, const struct store_meta *meta, struct err *err)
{
    for (int table = 0; table < TABLE_MAX; table++) {
        int64_t last = table == TABLE_NODE          ? meta->last_node_id
                       : table == TABLE_EVENT       ? meta->last_event_id
                       : table == TABLE_CLUSTER     ? 1
                       : table == TABLE_AUDIT_ENTRY ? INT64_MAX / 2 /* it has no counter */
                                                    : meta->last_id;
        if (largest_id(sql_, (enum table)table) > last)
            return err_set(err, ERR_CORRUPT, "snapshot: a %s has an ID that was never allocated",
                           table_info((enum table)table)->name);
    }
    return 0;
}

/* The other rows of a state whose level is not known here may have fields that are not either. */
static int level_verify(struct sql *sql_, struct err *err)
{
    int rv = 0;
    sqlite3_stmt *stmt = NULL;
    sql_cached(sql_, &stmt, "SELECT record FROM cluster ORDER BY id LIMIT 1");
    if (sql_step(stmt)) {
        struct cluster cluster;
        const void *record = sqlite3_column_blob(stmt, 0);
        size_t len = (size_t)sqlite3_column_bytes(stmt, 0);
        rv = record_decode(&cluster_type, record, len, false, &cluster, err);
        if (rv == 0) {
            rv = level_check_state(cluster.level, err);
            record_release(&cluster_type, &cluster);
        }
    }
    sqlite3_finalize(stmt);
    return rv < 0 ? err_wrap(err, "snapshot") : 0;
}

static int restore(struct store *store, const void *data, size_t len, bool trusted, struct err *err)
{
    check(!store->applying && !store->aside);
    struct sql sql;
    struct store_meta meta;
    int rv = sql_open_image(&sql, data, len, trusted, err);
    if (rv < 0)
        return rv;
    rv = level_verify(&sql, err);
    if (rv == 0 && !trusted)
        rv = rows_verify(&sql, err);
    if (rv == 0)
        rv = meta_load(&sql, &meta, err);
    if (rv == 0)
        rv = counters_verify(&sql, &meta, err);
    if (rv < 0) {
        sql_close(&sql);
        return rv;
    }
    sql_close(&store->sql);
    store->sql = sql;
    store->meta = meta;
    row_cache_clear(store);
    reference_index_make(store);
    if (trusted)
        state_check_assert(store, "a snapshot");
    store_notify(store, ALL_TABLES);
    return 0;
}

int store_restore(struct store *store, const void *data, size_t len, struct err *err)
{
    return restore(store, data, len, false, err);
}

int store_restore_trusted(struct store *store, const void *data, size_t len, struct err *err)
{
    return restore(store, data, len, true, err);
}

/* A column as its type, length and bytes, so that no two rows run into each other. */
static void digest_column(struct digest *digest, sqlite3_stmt *stmt, int i)
{
    unsigned char type = (unsigned char)sqlite3_column_type(stmt, i);
    digest_update(digest, &type, 1);
    if (type == SQLITE_INTEGER) {
        int64_t value = sqlite3_column_int64(stmt, i);
        digest_update(digest, &value, sizeof(value));
        return;
    }
    const void *data = sqlite3_column_blob(stmt, i);
    int64_t len = sqlite3_column_bytes(stmt, i);
    digest_update(digest, &len, sizeof(len));
    if (len > 0)
        digest_update(digest, data, (size_t)len);
}

static void digest_query(struct store *store, struct digest *digest, const char *query)
{
    sqlite3_stmt *stmt = NULL;
    digest_update(digest, query, strlen(query));
    sql_cached(&store->sql, &stmt, query);
    while (sql_step(stmt))
        for (int column = 0; column < sqlite3_column_count(stmt); column++)
            digest_column(digest, stmt, column);
    sqlite3_finalize(stmt);
}

void store_digest(struct store *store, unsigned char out[32])
{
    static const char *const queries[] = {
        "SELECT * FROM meta ORDER BY key",    "SELECT * FROM cluster ORDER BY id",
        "SELECT * FROM stack ORDER BY id",    "SELECT * FROM service ORDER BY id",
        "SELECT * FROM revision ORDER BY id", "SELECT * FROM task ORDER BY id",
        "SELECT * FROM node ORDER BY id",     "SELECT * FROM network ORDER BY id",
        "SELECT * FROM volume ORDER BY id",   "SELECT * FROM token ORDER BY id",
        "SELECT * FROM event ORDER BY id",    "SELECT * FROM request ORDER BY seq",
        "SELECT * FROM port ORDER BY number", "SELECT * FROM lease ORDER BY pool, number",
    };
    check(!store->applying);
    sql_make_writable(&store->sql);
    meta_save(&store->sql, &store->meta);
    struct digest *digest = digest_new();
    for (size_t i = 0; i < ARRAY_SIZE(queries); i++)
        digest_query(store, digest, queries[i]);
    /* Not there in earlier releases: a state without any is the same as theirs. */
    for (enum table t = TABLE_REGISTRY; t < TABLE_MAX; t++) {
        /* Release 0.8.0 leaves these two out, and our digests are compared with its own. */
        if (t == TABLE_CONTENT || t == TABLE_DNS_RECORD || store_count(store, t) == 0)
            continue;
        cleanup_free char *query = str_printf("SELECT * FROM %s ORDER BY id", table_info(t)->name);
        digest_query(store, digest, query);
    }
    digest_final(digest, out);
}
