/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the rows of configs and secrets without their data, and deletes those that are no longer
 * used.
 *
 * A row may have half a megabyte, and every node applies every change on its event loop. So only
 * the fields before the data are read.
 */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/record/scan.h"
#include "store/deploy/deploy_history.h"
#include "store/network/route.h"
#include "store/secret/age_key.h"
#include "store/secret/secret_lookup.h"

/* --- heads --------------------------------------------------------------------------------- */

enum {
    HEAD_BYTES = 512, /* of a record: more than what comes before its data takes */
};

/* Decode the fields before "data" of the record that begins with @len bytes at @head, which are
 * changed. False: they are not all there. */
static bool decode_head(unsigned char *head, size_t len, struct content *ret)
{
    static const char last[] = "\xa4"
                               "data"; /* msgpack: a string of four bytes */
    const size_t last_len = sizeof(last) - 1;
    size_t at = 1;
    unsigned char fields = 0;
    if (len == 0 || head[0] >> 4 != 8) /* a map of less than 16 fields */
        return false;
    while (len - at < last_len || memcmp(head + at, last, last_len) != 0) {
        size_t key = scan_value(head + at, len - at);
        size_t value = key ? scan_value(head + at + key, len - at - key) : 0;
        if (value == 0)
            return false;
        at += key + value;
        fields++;
    }
    head[0] = (unsigned char)(0x80 | fields);
    return record_decode(&content_type, head, at, true, ret, NULL) == 0;
}

static void read_head(struct apply *apply, int64_t id, sqlite3_blob **blob, struct content *ret)
{
    unsigned char head[HEAD_BYTES];
    int rc =
        *blob ? sqlite3_blob_reopen(*blob, id)
              : sqlite3_blob_open(apply->store->sql.db, "main", "content", "record", id, 0, blob);
    check(rc == SQLITE_OK);
    int len = sqlite3_blob_bytes(*blob);
    len = len < HEAD_BYTES ? len : HEAD_BYTES;
    check(sqlite3_blob_read(*blob, head, len, 0) == SQLITE_OK);
    if (!decode_head(head, (size_t)len, ret))
        check(store_get(apply->store, TABLE_CONTENT, id, ret) == 0);
}

void contents_heads(struct apply *apply, sqlite3_stmt *stmt, struct content **ret, size_t *ret_n)
{
    sqlite3_blob *blob = NULL;
    struct content *contents = NULL;
    size_t n = 0;
    size_t cap = 0;
    while (sql_step(stmt)) {
        if (n == cap) {
            cap = cap ? 2 * cap : 8;
            contents = mem_resize(contents, cap, sizeof(*contents));
        }
        read_head(apply, sqlite3_column_int64(stmt, 0), &blob, &contents[n++]);
    }
    sqlite3_blob_close(blob);
    *ret = contents;
    *ret_n = n;
}

void contents_between(struct apply *apply, const char *first, const char *last,
                      struct content **ret, size_t *ret_n)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_CONTENT_BETWEEN);
    sql_text(stmt, 1, first);
    sql_text(stmt, 2, last);
    contents_heads(apply, stmt, ret, ret_n);
}

void contents_versions(struct apply *apply, enum content_kind kind, const char *base,
                       struct content **ret, size_t *ret_n)
{
    cleanup_free char *name = content_row_name(kind, base);
    cleanup_free char *first = str_printf("%s@", name);
    cleanup_free char *last = str_printf("%s@:", name); /* ':' follows the digits */
    contents_between(apply, first, last, ret, ret_n);   /* by id, and so by version */
}

/* --- what nobody has ----------------------------------------------------------------------- */

static bool refers(const struct content_ref *refs, size_t n, const char *source)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(refs[i].source, source))
            return true;
    return false;
}

bool spec_has_content(const struct spec *spec, enum content_kind kind, const char *source)
{
    cleanup_free char ***sources = route_contents(spec, kind);
    for (size_t i = 0; sources[i]; i++)
        if (str_equal(*sources[i], source))
            return true;
    return kind == CONTENT_CONFIG ? refers(spec->configs, spec->configs_n, source)
                                  : refers(spec->secrets, spec->secrets_n, source);
}

/* Is service @id of stack @stack_id? 0: of any. */
static bool is_of_stack(struct store *store, int64_t id, int64_t stack_id)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_SERVICE_STACK);
    sql_int(stmt, 1, id);
    bool found = sql_step(stmt);
    bool fits = found && (stack_id == 0 || sqlite3_column_int64(stmt, 0) == stack_id);
    if (found)
        sql_reset(stmt);
    return fits;
}

/* Has a service of the stack this version, or a revision of one? */
static bool is_used(struct store *store, const struct content *content, int64_t stack_id)
{
    cleanup_free char *source = content_source(content);
    cleanup_free char *name = content_row_name(content->kind, source);
    struct service *services;
    struct revision *revisions;
    size_t n;
    bool used = false;
    rows_mentioning(store, TABLE_SERVICE, MENTION_CONTENT, name, &services, &n);
    for (size_t i = 0; i < n && !used; i++)
        used = spec_has_content(&services[i].spec, content->kind, source) &&
               is_of_stack(store, services[i].id, stack_id);
    record_free_list(&service_type, services, n);
    if (used)
        return true;
    rows_mentioning(store, TABLE_REVISION, MENTION_CONTENT, name, &revisions, &n);
    for (size_t i = 0; i < n && !used; i++)
        used = spec_has_content(&revisions[i].spec, content->kind, source) &&
               is_of_stack(store, revisions[i].service_id, stack_id);
    record_free_list(&revision_type, revisions, n);
    return used;
}

/* Data that was written with a generated password outlives services and stacks, so the newest
 * generated version does too. */
static bool is_kept(struct apply *apply, const struct content *content)
{
    cleanup_of(content) struct content newest = {0};
    return content->generate > 0 &&
           secret_lookup_generated(apply->store, content->base, &newest) == 0 &&
           newest.id == content->id;
}

bool deploy_record_has_content(const struct deploy_record *record, enum content_kind kind,
                               const char *source)
{
    for (size_t i = 0; i < record->services_n; i++)
        if (!record->services[i].removed &&
            spec_has_content(&record->services[i].spec, kind, source))
            return true;
    return false;
}

/* The record of a deploy may have the only spec of a service that was pruned since. */
static bool is_recorded(const struct deploy_history *history, const struct content *content)
{
    cleanup_free char *source = content_source(content);
    for (size_t i = 0; i < history->n; i++)
        if (deploy_record_has_content(&history->records[i], content->kind, source))
            return true;
    return false;
}

void contents_drop_unused(struct apply *apply, const struct content *contents, size_t n,
                          int64_t stack_id)
{
    cleanup_history struct deploy_history history = {0};
    for (size_t i = 0; i < n; i++) {
        if (is_used(apply->store, &contents[i], stack_id) || is_kept(apply, &contents[i]))
            continue;
        if (history.n == 0 && stack_id > 0)
            store_list(apply->store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack_id, &history.records,
                       &history.n);
        if (!is_recorded(&history, &contents[i]))
            apply_delete(apply, TABLE_CONTENT, contents[i].id);
    }
}

void contents_collect(struct apply *apply, const char *stack_name)
{
    struct content *contents;
    size_t n;
    size_t kept = 0;
    cleanup_of(stack) struct stack stack = {.id = -1}; /* no service's */
    contents_of_stack(apply, stack_name, &contents, &n);
    for (size_t i = 0; i < n; i++) {
        if (str_equal(contents[i].stack, stack_name)) {
            struct content found = contents[i];
            contents[i] = contents[kept];
            contents[kept++] = found;
        }
    }
    if (kept > 0 && store_find(apply->store, TABLE_STACK, stack_name, &stack) < 0)
        stack.id = -1;
    contents_drop_unused(apply, contents, kept, stack.id);
    record_free_list(&content_type, contents, n);
}

void contents_collect_later(struct apply *apply, const char *stack_name)
{
    struct store *store = apply->store;
    if (store->collect && str_equal(store->collect, stack_name))
        return;
    contents_collect_now(apply);
    store->collect = str_copy(stack_name);
}

void contents_collect_now(struct apply *apply)
{
    cleanup_free char *stack_name = steal(&apply->store->collect);
    if (stack_name)
        contents_collect(apply, stack_name);
}

/* --- for readers ----------------------------------------------------------------------------- */

int store_newest_content(struct store *store, enum content_kind kind, const char *base,
                         struct content *ret_content)
{
    struct apply apply = {.store = store};
    struct content *versions;
    size_t n;
    contents_versions(&apply, kind, base, &versions, &n);
    int rv =
        n > 0 ? store_get(store, TABLE_CONTENT, versions[n - 1].id, ret_content) : ERR_NOTFOUND;
    record_free_list(&content_type, versions, n);
    return rv;
}

int secret_lookup_generated(struct store *store, const char *base, struct content *ret)
{
    struct apply apply = {.store = store};
    struct content *versions;
    size_t n;
    int rv = ERR_NOTFOUND;
    contents_versions(&apply, CONTENT_SECRET, base, &versions, &n);
    for (size_t i = n; i-- > 0 && rv < 0;)
        if (versions[i].generate > 0)
            rv = store_get(store, TABLE_CONTENT, versions[i].id, ret);
    record_free_list(&content_type, versions, n);
    return rv;
}

void secret_lookup_age_keys(struct store *store, struct content **ret, size_t *ret_n)
{
    struct apply apply = {.store = store};
    contents_between(&apply, "secret " AGE_KEY_PREFIX, "secret " AGE_KEY_PREFIX "~", ret, ret_n);
    for (size_t i = 0; i < *ret_n; i++) {
        const int64_t id = (*ret)[i].id;
        record_release(&content_type, &(*ret)[i]);
        check(store_get(store, TABLE_CONTENT, id, &(*ret)[i]) == 0);
    }
}

int64_t store_contents_bytes(struct store *store)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_CONTENT_BYTES);
    check(sql_step(stmt));
    int64_t bytes = sqlite3_column_int64(stmt, 0);
    sql_reset(stmt);
    return bytes;
}
