/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One raft entry becomes one transaction:
 *
 *     decode all → BEGIN → for each change: known request? its old result
 *                            perhaps known once? refused
 *                            else handler → refused? undo what it wrote
 *                            → remember the request
 *                → forget old events and requests → COMMIT → watchers
 *
 * A savepoint for each change copies every page that the change touches, and few changes are
 * refused after they wrote. So a batch is tried without savepoints first. If a change must be
 * undone, the whole batch is rolled back and applied again with them.
 */
#include "store/apply/apply.h"
#include "store/apply/default_event.h"
#include "store/apply/quota/apply_quota.h"
#include "store/apply/state_check.h"
#include "store/level.h"

#include "base/base.h"
#include "base/reason.h"

#include <stdarg.h>

enum {
    LARGE_CHANGE_BYTES = 16 << 10, /* to try it twice would cost more than a savepoint */
};

/* --- what handlers use --------------------------------------------------------------------- */

int64_t apply_clock_ms(const struct apply *apply)
{
    return apply->now_ms - apply->ahead_ms;
}

int64_t apply_next_id(struct apply *apply)
{
    return ++apply->store->meta.last_id;
}

/* The time keeps two restores of one backup apart. */
void apply_skip_ids(struct apply *apply)
{
    const int64_t gap = 1000000;
    apply->store->meta.last_id += gap + apply->now_ms % (8 * gap);
}

static int64_t *index_at(void *row, size_t offset)
{
    return (int64_t *)(void *)((char *)row + offset);
}

void apply_put(struct apply *apply, enum table table, void *row)
{
    const struct table_info *info = table_info(table);
    bool is_new = *index_at(row, info->created_index) == 0;
    if (is_new)
        *index_at(row, info->created_index) = apply->index;
    *index_at(row, info->modified_index) = apply->index;
    if (is_new)
        row_add(apply->store, table, row);
    else
        row_put(apply->store, table, row);
    apply->changed |= TABLE_BIT(table);
    if (table == TABLE_CLUSTER)
        apply->store->level = 0;
}

int apply_get(struct apply *apply, enum table table, int64_t id, void *ret_row, struct err *err)
{
    const char *what = table == TABLE_NODE      ? "node"
                       : table == TABLE_JOB_RUN ? "run"
                                                : table_info(table)->name;
    if (store_get(apply->store, table, id, ret_row) == 0)
        return 0;
    int reason = table == TABLE_NODE      ? REASON_NO_SUCH_NODE
                 : table == TABLE_SERVICE ? REASON_NO_SUCH_SERVICE
                 : table == TABLE_TASK    ? REASON_NO_SUCH_TASK
                                          : REASON_NONE;
    return err_set_reason(err, ERR_NOTFOUND, reason, NULL, "%s %" PRId64 " does not exist", what,
                          id);
}

void apply_delete(struct apply *apply, enum table table, int64_t id)
{
    row_delete(apply->store, table, id);
    apply->changed |= TABLE_BIT(table);
}

void apply_event_as(struct apply *apply, enum event_severity severity, const char *kind,
                    const char *object, const char *fmt, ...)
{
    char text[256];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    struct event event = {.id = ++apply->store->meta.last_event_id,
                          .at_ms = apply->now_ms,
                          .kind = (char *)(uintptr_t)kind,
                          .object = (char *)(uintptr_t)object,
                          .text = text,
                          .author = apply->author};
    if (severity != EVENT_INFO && store_level(apply->store) >= 10)
        event.severity = severity;
    apply_put(apply, TABLE_EVENT, &event);
    audit_trail_add(apply, &event);
}

/* --- one change ---------------------------------------------------------------------------- */

/* A batch that is being applied. */
struct pass {
    struct store *store;
    int64_t ahead_ms; /* as in struct apply */
    bool savepoints;
    bool spoiled;     /* without them a change was refused after it wrote */
    uint64_t changed; /* the tables */
};

static bool has_cluster(struct store *store)
{
    store_level(store); /* it is kept only if there is one */
    return store->level != 0;
}

static int call_handler(struct apply *apply, const struct change *change, struct err *err)
{
    if (change->kind != CHANGE_CLUSTER_INIT && !has_cluster(apply->store))
        return err_set(err, ERR_UNAVAILABLE,
                       "no cluster exists yet; run 'wherry cluster init' to create one");
    switch (change->kind) {
#define X(name, number, noun)                                                                      \
    case CHANGE_##name:                                                                            \
        return apply_##noun(apply, change->body, err);
        CHANGE_KINDS(X)
#undef X
    }
    check(!"no handler for this kind of change");
    return ERR_INTERNAL;
}

static int dispatch(struct apply *apply, const struct change *change, struct err *err)
{
    struct quota_gate gate;
    struct state_check *checks = state_check_begin(apply->store);
    quota_gate_open(apply, change, &gate);
    const int rv = quota_gate_close(apply, &gate, call_handler(apply, change, err), err);
    if (checks)
        state_check_end(checks, rv < 0 ? NULL : change_name((int)change->kind));
    return rv;
}

static void apply_new(struct pass *pass, const struct change *change,
                      struct change_result *ret_result)
{
    struct store *store = pass->store;
    struct apply apply = {.store = store,
                          .index = store->meta.index,
                          .now_ms = store->meta.time_ms,
                          .ahead_ms = pass->ahead_ms,
                          .author = change->author};
    struct store_meta before = store->meta;
    int written = sqlite3_total_changes(store->sql.db);
    struct err err = {0};
    *ret_result = (struct change_result){.index = apply.index};
    if (pass->savepoints)
        sql_run(sql(&store->sql, SQL_SAVEPOINT));
    if (dispatch(&apply, change, &err) < 0) {
        check(err.code != 0);
        if (pass->savepoints)
            sql_run(sql(&store->sql, SQL_ROLLBACK));
        else
            pass->spoiled = sqlite3_total_changes(store->sql.db) != written;
        store->meta = before;
        store->level = 0;
        ret_result->err = err;
    } else {
        default_event_add(&apply, change);
        ret_result->id = apply.made;
        pass->changed |= apply.changed;
    }
    if (pass->savepoints)
        sql_run(sql(&store->sql, SQL_RELEASE));
}

static void apply_change(struct pass *pass, const struct change *change,
                         struct change_result *ret_result)
{
    struct store *store = pass->store;
    if (change->has_request_id && store_request(store, change->request_id, ret_result))
        return;
    if (change->has_request_id && request_may_be_forgotten(store, change->begin)) {
        *ret_result = (struct change_result){.index = store->meta.index};
        err_set(&ret_result->err, ERR_UNKNOWN,
                "outcome unknown: the request is too old to tell whether it was applied; check "
                "before you retry it");
        return;
    }
    apply_new(pass, change, ret_result);
    if (change->has_request_id)
        request_put(store, change->request_id, ret_result);
}

/* --- a batch ------------------------------------------------------------------------------- */

/* Leaves the transaction open. False: the pass was spoiled, and the state is as before. */
static bool apply_all(struct pass *pass, const struct change *changes, size_t n,
                      struct change_result *ret_results)
{
    struct store *store = pass->store;
    const struct store_meta before = store->meta;
    struct apply between = {.store = store};
    sql_run(sql(&store->sql, SQL_BEGIN));
    for (size_t i = 0; i < n && !pass->spoiled; i++) {
        if (changes[i].kind != CHANGE_SERVICE_REMOVE)
            contents_collect_now(&between); /* it may see them, or need their names */
        apply_change(pass, &changes[i], &ret_results[i]);
    }
    if (pass->spoiled) {
        sql_run(sql(&store->sql, SQL_ROLLBACK_ALL));
        store->meta = before;
        store->level = 0;
        free(steal(&store->collect));
        return false;
    }
    contents_collect_now(&between);
    store_forget_old(store, &before);
    pass->changed |= between.changed;
    return true;
}

static void free_changes(struct change *changes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        change_release(&changes[i]);
    free(changes);
}

/* A log that begins with a state we cannot have must stop us before the first change is refused. */
static int check_begin(struct store *store, const struct change *changes, size_t n, struct err *err)
{
    for (size_t i = 0; i < n && !has_cluster(store); i++) {
        const struct change_cluster_init *init = changes[i].body;
        if (changes[i].kind == CHANGE_CLUSTER_INIT &&
            level_check_state(init->cluster.level, err) < 0)
            return err_wrap(err, "batch");
    }
    return 0;
}

static int64_t state_ahead_ms(struct store *store, int64_t clock_ms)
{
    enum {
        CLOCK_WAITS_LEVEL = 12,
        CLOCKS_DIFFER_MS = 30000,
    };
    const bool is_ahead = clock_ms > 0 && store->meta.time_ms - clock_ms > CLOCKS_DIFFER_MS;
    return is_ahead && has_cluster(store) && store_level(store) >= CLOCK_WAITS_LEVEL
               ? store->meta.time_ms - clock_ms
               : 0;
}

int batch_write(struct store *store, int64_t index, const void *batch, size_t len,
                struct written *ret_written, struct err *err)
{
    check(index > store->meta.index && !store->applying && !store->aside);
    int64_t now_ms;
    struct change *changes;
    size_t n;
    int rv = batch_decode(batch, len, &now_ms, &changes, &n, err);
    if (rv < 0)
        return rv;
    rv = check_begin(store, changes, n, err);
    if (rv < 0) {
        free_changes(changes, n);
        return rv;
    }
    struct change_result *results = mem_alloc(n, sizeof(*results));
    const int64_t before_ms = store->meta.time_ms;
    store->meta.index = index;
    if (now_ms > store->meta.time_ms)
        store->meta.time_ms = now_ms;
    const int64_t ahead_ms = state_ahead_ms(store, now_ms);
    struct pass pass = {
        .store = store, .ahead_ms = ahead_ms, .savepoints = n == 1 && len >= LARGE_CHANGE_BYTES};
    if (!apply_all(&pass, changes, n, results)) {
        pass = (struct pass){.store = store, .ahead_ms = ahead_ms, .savepoints = true};
        check(apply_all(&pass, changes, n, results));
    }
    requests_age(store, before_ms);
    free_changes(changes, n);
    *ret_written = (struct written){.results = results, .n = n, .tables = pass.changed};
    return 0;
}

void batch_commit(struct store *store, const struct written *written,
                  struct change_result **ret_results, size_t *ret_n)
{
    sql_run(sql(&store->sql, SQL_COMMIT));
    row_cache_commit(store);
    *ret_results = written->results;
    *ret_n = written->n;
    store_notify(store, written->tables);
}

int store_apply(struct store *store, int64_t index, const void *batch, size_t len,
                struct change_result **ret_results, size_t *ret_n, struct err *err)
{
    struct written written;
    int rv = batch_write(store, index, batch, len, &written, err);
    if (rv == 0)
        batch_commit(store, &written, ret_results, ret_n);
    return rv;
}
