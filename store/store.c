/* SPDX-License-Identifier: Apache-2.0 */
/* The store's life, its numbers, its queries beyond single tables, and who watches it. */
#include "store/db/internal.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/level.h"

struct store *store_new(void)
{
    struct store *store = mem_alloc(1, sizeof(*store));
    store->cache = row_cache_new();
    sql_open(&store->sql);
    reference_index_make(store);
    meta_save(&store->sql, &store->meta);
    return store;
}

void store_free(struct store *store)
{
    if (!store)
        return;
    check(!store->aside);
    row_cache_free(store);
    sql_close(&store->sql);
    free(store);
}

void store_rest(struct store *store)
{
    row_cache_clear(store);
    sql_rest(&store->sql);
}

void store_advance(struct store *store, int64_t index)
{
    check(index > store->meta.index && !store->applying && !store->aside);
    store->meta.index = index;
}

int64_t store_index(const struct store *store)
{
    return store->meta.index;
}

int64_t store_last_id(const struct store *store)
{
    return store->meta.last_id;
}

int64_t store_last_node_id(const struct store *store)
{
    return store->meta.last_node_id;
}

int64_t store_time_ms(const struct store *store)
{
    return store->meta.time_ms;
}

/* --- the meta table ------------------------------------------------------------------------ */

/* The places of the numbers in the table are their keys: never change the order. */
static int64_t *meta_at(struct store_meta *meta, size_t key)
{
    int64_t *const numbers[] = {&meta->index,        &meta->time_ms,       &meta->last_id,
                                &meta->last_node_id, &meta->last_event_id, &meta->last_request};
    return key < ARRAY_SIZE(numbers) ? numbers[key] : NULL;
}

void meta_save(struct sql *sql_, const struct store_meta *meta)
{
    struct store_meta copy = *meta;
    for (size_t key = 0; meta_at(&copy, key); key++) {
        sqlite3_stmt *stmt = sql(sql_, SQL_META_PUT);
        sql_int(stmt, 1, (int64_t)key);
        sql_int(stmt, 2, *meta_at(&copy, key));
        sql_run(stmt);
    }
}

int meta_load(struct sql *sql_, struct store_meta *ret_meta, struct err *err)
{
    struct store_meta meta = {0};
    size_t n = 0;
    sqlite3_stmt *stmt = sql(sql_, SQL_META_ALL);
    while (sql_step(stmt)) {
        int64_t *number = meta_at(&meta, n);
        if (!number || sqlite3_column_int64(stmt, 0) != (int64_t)n ||
            sqlite3_column_int64(stmt, 1) < 0) {
            sql_reset(stmt);
            return err_set(err, ERR_CORRUPT, "snapshot: corrupt metadata");
        }
        *number = sqlite3_column_int64(stmt, 1);
        n++;
    }
    if (meta_at(&meta, n))
        return err_set(err, ERR_CORRUPT, "snapshot: incomplete metadata");
    *ret_meta = meta;
    return 0;
}

/* --- queries ------------------------------------------------------------------------------- */

static void add_last_words(const struct store *store, struct event *event)
{
    const struct last_words *words = &store->last_words[event->id % LAST_WORDS_MAX];
    if (words->event_id != event->id)
        return;
    cleanup_free char *text = event->text;
    event->text = str_printf("%s: %s", text, words->text);
}

void store_events(struct store *store, int64_t after, size_t max, struct event **ret_events,
                  size_t *ret_n, bool *ret_lost)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_EVENT_OLDEST);
    check(sql_step(stmt));
    int64_t oldest = sqlite3_column_int64(stmt, 0); /* 0 when there is none */
    sql_reset(stmt);
    if (max > EVENTS_KEPT)
        max = EVENTS_KEPT;
    struct event *events = mem_alloc(max, sizeof(*events));
    size_t n = 0;
    stmt = sql(&store->sql, SQL_EVENT_AFTER);
    sql_int(stmt, 1, after);
    sql_int(stmt, 2, (int64_t)max);
    while (sql_step(stmt)) {
        row_decode(TABLE_EVENT, stmt, &events[n]);
        add_last_words(store, &events[n++]);
    }
    *ret_events = events;
    *ret_n = n;
    *ret_lost = oldest > 1 && after < oldest - 1;
}

int store_task_spec(struct store *store, const struct task *task, struct spec *ret_spec)
{
    cleanup_of(service) struct service service = {0};
    int rv = store_get(store, TABLE_SERVICE, task->service_id, &service);
    if (rv < 0)
        return rv;
    if (service.revision == task->revision) {
        *ret_spec = service.spec;
        service.spec = (struct spec){0};
        return 0;
    }
    sqlite3_stmt *stmt = sql(&store->sql, SQL_REVISION_FIND);
    sql_int(stmt, 1, task->service_id);
    sql_int(stmt, 2, task->revision);
    if (!sql_step(stmt))
        return ERR_NOTFOUND;
    cleanup_of(revision) struct revision revision = {0};
    row_decode(TABLE_REVISION, stmt, &revision);
    sql_reset(stmt);
    *ret_spec = revision.spec;
    revision.spec = (struct spec){0};
    return 0;
}

/* --- requests ------------------------------------------------------------------------------ */

static void drop_up_to(struct store *store, enum sql_statement statement, int64_t last)
{
    if (last <= 0)
        return;
    sqlite3_stmt *stmt = sql(&store->sql, statement);
    sql_int(stmt, 1, last);
    sql_run(stmt);
}

void store_forget_old(struct store *store, const struct store_meta *before)
{
    if (store->meta.last_event_id != before->last_event_id)
        drop_up_to(store, SQL_EVENT_DROP, store->meta.last_event_id - EVENTS_KEPT);
    if (store->meta.last_request != before->last_request)
        drop_up_to(store, SQL_REQUEST_DROP, store->meta.last_request - REQUESTS_KEPT);
}

/* Every snapshot has the columns of table request, so they are fixed. From this feature level on,
 * the reason and object of a refusal follow its message, each after an ASCII unit separator. */
enum {
    LEVEL_REASONS = 10,
    SEPARATOR = 0x1f,
};

static char *refusal_encode(struct store *store, const struct err *err)
{
    if (err->code == 0 || store_level(store) < LEVEL_REASONS)
        return str_copy(err->msg);
    return str_printf("%s%c%s%c%s", err->msg, SEPARATOR, reason_name(reason_of_err(err)), SEPARATOR,
                      strchr(err->object, SEPARATOR) ? "" : err->object);
}

static void refusal_decode(int code, const char *text, struct err *err)
{
    cleanup_free char *message = str_copy(str_or_empty(text));
    char *object = strrchr(message, SEPARATOR);
    if (object)
        *object++ = '\0';
    char *reason = strrchr(message, SEPARATOR);
    if (reason)
        *reason++ = '\0';
    err_from_peer(err, -(int64_t)code, message, reason, object);
}

bool store_request(struct store *store, const unsigned char id[REQUEST_ID_BYTES],
                   struct change_result *ret_result)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_REQUEST_GET);
    sql_blob(stmt, 1, id, REQUEST_ID_BYTES);
    if (!sql_step(stmt))
        return false;
    /* Earlier changes of this batch pushed it out. Release 0.8.0 has dropped it by now. */
    int64_t last_forgotten = store->meta.last_request - REQUESTS_KEPT;
    if (sqlite3_column_int64(stmt, 4) <= last_forgotten) {
        sql_reset(stmt);
        drop_up_to(store, SQL_REQUEST_DROP, last_forgotten);
        return false;
    }
    *ret_result = (struct change_result){.id = sqlite3_column_int64(stmt, 2),
                                         .index = sqlite3_column_int64(stmt, 3)};
    int code = sqlite3_column_int(stmt, 0);
    if (code != 0)
        refusal_decode(code, (const char *)sqlite3_column_text(stmt, 1), &ret_result->err);
    sql_reset(stmt);
    return true;
}

enum {
    REQUESTS_AGE_LEVEL = 12,
    REQUESTS_HALF_LIFE_MS = 5 * 60 * 1000,
};

/* Returns how many requests are known, and the index at which the oldest was applied. */
static int64_t requests_known(struct store *store, int64_t *ret_oldest_index)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_REQUEST_FROM);
    sql_int(stmt, 1, store->meta.last_request - REQUESTS_KEPT + 1);
    *ret_oldest_index = 0;
    if (!sql_step(stmt))
        return 0;
    const int64_t known = store->meta.last_request - sqlite3_column_int64(stmt, 0) + 1;
    *ret_oldest_index = sqlite3_column_int64(stmt, 1);
    sql_reset(stmt);
    return known;
}

bool request_may_be_forgotten(struct store *store, int64_t begin)
{
    const int64_t least =
        store_level(store) >= REQUESTS_AGE_LEVEL ? REQUESTS_KEPT_MIN : REQUESTS_KEPT;
    if (begin == 0 || store->meta.last_request <= least)
        return false;
    /* It was applied after @begin, if at all; what was forgotten, at this index at the latest. */
    int64_t oldest_index;
    const int64_t known = requests_known(store, &oldest_index);
    return known >= least && known < store->meta.last_request && begin < oldest_index;
}

void requests_age(struct store *store, int64_t before_ms)
{
    if (store->meta.time_ms / REQUESTS_HALF_LIFE_MS == before_ms / REQUESTS_HALF_LIFE_MS ||
        store->meta.last_request <= REQUESTS_KEPT_MIN || store_level(store) < REQUESTS_AGE_LEVEL)
        return;
    int64_t oldest_index;
    const int64_t half = requests_known(store, &oldest_index) / 2;
    drop_up_to(store, SQL_REQUEST_DROP,
               store->meta.last_request - (half > REQUESTS_KEPT_MIN ? half : REQUESTS_KEPT_MIN));
}

void request_put(struct store *store, const unsigned char id[REQUEST_ID_BYTES],
                 const struct change_result *result)
{
    cleanup_free char *message = refusal_encode(store, &result->err);
    int64_t seq = ++store->meta.last_request;
    sqlite3_stmt *stmt = sql(&store->sql, SQL_REQUEST_PUT);
    sql_int(stmt, 1, seq);
    sql_blob(stmt, 2, id, REQUEST_ID_BYTES);
    sql_int(stmt, 3, result->err.code);
    sql_text(stmt, 4, str_or_empty(message));
    sql_int(stmt, 5, result->id);
    sql_int(stmt, 6, result->index);
    sql_run(stmt);
}

/* --- watchers ------------------------------------------------------------------------------ */

void store_watch(struct store *store, store_watch_cb cb, void *arg)
{
    check(store->watchers_n < WATCHERS_MAX);
    store->watchers[store->watchers_n++] = (struct watcher){.cb = cb, .arg = arg};
}

void store_notify(struct store *store, uint64_t tables)
{
    if (tables == 0)
        return;
    if (tables & TABLE_BIT(TABLE_CLUSTER))
        store->level = 0;
    store->applying = true;
    for (size_t i = 0; i < store->watchers_n; i++)
        store->watchers[i].cb(store->watchers[i].arg, tables);
    store->applying = false;
}
