/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index from a name to the rows that refer to it. A change reads only those rows, so its cost
 * does not grow with the size of the state.
 *
 * The index is a table of the connection (SQLite's "temp"), not of the state: it is in no snapshot
 * and no digest, a rollback undoes it like the rows, and a restore rebuilds it. It holds hashes, so
 * a lookup may return extra rows but never misses one.
 */
#include "store/apply/apply.h"
#include "store/apply/network/address.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "store/apply/network/auth_users.h"
#include "store/network/route.h"
#include "store/owner.h"

enum {
    SIX_BITS = 61, /* of an address of IPv6 that are in its word */
};

/* --- words --------------------------------------------------------------------------------- */

/* FNV-1a of 64 bits; negative, to be apart from addresses. */
static int64_t word_of(enum table table, enum mention mention, const char *name)
{
    uint64_t hash = 0xcbf29ce484222325;
    const unsigned char kind[] = {(unsigned char)table, (unsigned char)mention};
    for (size_t i = 0; i < sizeof(kind); i++)
        hash = (hash ^ kind[i]) * 0x100000001b3;
    for (const char *c = name; *c; c++)
        hash = (hash ^ (unsigned char)*c) * 0x100000001b3;
    return (int64_t)(hash | (uint64_t)1 << 63);
}

/* In the order of addresses; those of IPv6 come after all of IPv4. */
static int64_t word_of_address(const struct in6_addr *address)
{
    uint64_t word = 0;
    if (netip_is4(address))
        return ntohl(netip_to4(address).s_addr);
    for (size_t i = 0; i < 8; i++)
        word = word << 8 | address->s6_addr[i];
    return (int64_t)(word >> (64 - SIX_BITS) | (uint64_t)1 << 62);
}

/* The words of a row are gathered in a buffer, as an array of int64_t. */
static void put_word(struct buf *words, int64_t word)
{
    buf_append(words, &word, sizeof(word));
}

static void put(struct buf *words, enum table table, enum mention mention, const char *name)
{
    if (*str_or_empty(name))
        put_word(words, word_of(table, mention, name));
}

/* --- rows ---------------------------------------------------------------------------------- */

static void put_contents(struct buf *words, enum table table, enum content_kind kind,
                         const struct content_ref *refs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *name = content_row_name(kind, refs[i].source);
        put(words, table, MENTION_CONTENT, name);
    }
}

static void put_spec(struct buf *words, enum table table, const char *stack,
                     const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME)
            put(words, table, MENTION_VOLUME, spec->mounts[i].source);
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name = attachment_network(stack, &spec->networks[i]);
        put(words, table, MENTION_NETWORK, name);
    }
    put_contents(words, table, CONTENT_CONFIG, spec->configs, spec->configs_n);
    put_contents(words, table, CONTENT_SECRET, spec->secrets, spec->secrets_n);
    if (spec->routes_n == 0)
        return;
    for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
        cleanup_free char ***sources = route_contents(spec, kind);
        for (size_t i = 0; sources[i]; i++)
            put_contents(words, table, kind, &(struct content_ref){.source = *sources[i]}, 1);
    }
}

static void put_service(struct buf *words, const struct service *service)
{
    char number[32];
    put_spec(words, TABLE_SERVICE, service->stack, &service->spec);
    if (service->spec.routes_n > 0)
        put(words, TABLE_SERVICE, MENTION_HOST, MENTION_ANY_HOST);
    for (size_t i = 0; i < service->spec.routes_n; i++)
        put(words, TABLE_SERVICE, MENTION_HOST, service->spec.routes[i].host);
    for (size_t i = 0; i < service->spec.routes_n; i++) {
        cleanup_free char *auth = auth_users_word(&service->spec.routes[i], service->stack);
        if (auth)
            put(words, TABLE_SERVICE, MENTION_HOST, auth);
    }
    for (size_t i = 0; i < service->addresses_n; i++) {
        snprintf(number, sizeof(number), "%" PRId64, service->addresses[i].network_id);
        put(words, TABLE_SERVICE, MENTION_NETWORK_ID, number);
    }
    for (size_t i = 0; i < service->reserved_n; i++)
        put(words, TABLE_SERVICE, MENTION_ADDRESS, service->reserved[i].address6);
}

static void put_revision(struct buf *words, struct store *store, const struct revision *revision)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_SERVICE_NAME);
    sql_int(stmt, 1, revision->service_id);
    if (!sql_step(stmt))
        return;
    cleanup_free char *stack = str_copy((const char *)sqlite3_column_text(stmt, 0));
    sql_reset(stmt);
    stack[strcspn(stack, ".")] = '\0'; /* "app.web" */
    put_spec(words, TABLE_REVISION, stack, &revision->spec);
}

static void put_ranges(struct buf *words, const struct network *network)
{
    struct prefix range;
    struct network_prefix range6;
    if (prefix_parse(str_or_empty(network->prefix), &range))
        put_word(words, range.first);
    if (netprefix_parse(str_or_empty(network->prefix6), &range6))
        put_word(words, word_of_address(&range6.address));
}

static void put_volume(struct buf *words, const struct volume *volume)
{
    char number[32];
    snprintf(number, sizeof(number), "%" PRId64, volume->home_node_id);
    put(words, TABLE_VOLUME, MENTION_HOME_ID, number);
    put(words, TABLE_VOLUME, MENTION_HOME, volume->home_name);
}

static int64_t word_of_site_key(int64_t generation)
{
    char number[32];
    snprintf(number, sizeof(number), "%" PRId64, generation);
    return word_of(TABLE_CERTIFICATE, MENTION_SITE_KEY, number);
}

static void put_certificate(struct buf *words, const struct certificate *c)
{
    put_word(words, word_of_site_key(c->key.generation));
    if (c->next_key.data.len > 0 || *str_or_empty(c->problem) || c->failures || c->retry_ms)
        put(words, TABLE_CERTIFICATE, MENTION_UNSETTLED, MENTION_ANY_HOST);
}

static bool has_mentions(enum table table)
{
    return table == TABLE_SERVICE || table == TABLE_REVISION || table == TABLE_NETWORK ||
           table == TABLE_VOLUME || table == TABLE_CONTENT || table == TABLE_DNS_RECORD ||
           table == TABLE_CERTIFICATE || table == TABLE_KEPT_NAME;
}

void reference_index_drop(struct store *store, enum table table, int64_t id)
{
    if (!has_mentions(table))
        return;
    sqlite3_stmt *stmt = sql(&store->sql, SQL_MENTION_DROP);
    sql_int(stmt, 1, id);
    sql_run(stmt);
}

static void put_row(struct buf *words, struct store *store, enum table table, const void *row)
{
    const struct content *content = row;
    const struct dns_record *record = row;
    if (table == TABLE_SERVICE) {
        put_service(words, row);
    } else if (table == TABLE_REVISION) {
        put_revision(words, store, row);
    } else if (table == TABLE_VOLUME) {
        put_volume(words, row);
    } else if (table == TABLE_CERTIFICATE) {
        put_certificate(words, row);
    } else if (table == TABLE_NETWORK) {
        put_ranges(words, row);
    } else if (table == TABLE_CONTENT) {
        put(words, table, MENTION_STACK, content->stack);
    } else if (table == TABLE_KEPT_NAME) {
        put(words, table, MENTION_STACK, ((const struct kept_name *)row)->stack);
    } else if (table == TABLE_DNS_RECORD) {
        put(words, table, MENTION_NAME, record->name);
    }
}

static void run_for_word(struct store *store, enum sql_statement statement, int64_t word,
                         int64_t id)
{
    sqlite3_stmt *stmt = sql(&store->sql, statement);
    sql_int(stmt, 1, word);
    sql_int(stmt, 2, id);
    sql_run(stmt);
}

static int by_id(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Sort the numbers in @numbers. */
static const int64_t *sorted(struct buf *numbers, size_t *ret_n)
{
    *ret_n = numbers->len / sizeof(int64_t);
    if (*ret_n > 1)
        qsort(numbers->data, *ret_n, sizeof(int64_t), by_id);
    return (const int64_t *)(void *)numbers->data;
}

/* Run @statement for each of @words that is not among @others, which are sorted. */
static void run_for_extra(struct store *store, enum sql_statement statement, int64_t id,
                          const int64_t *words, size_t n, const int64_t *others, size_t others_n)
{
    for (size_t i = 0; i < n; i++)
        if (others_n == 0 || !bsearch(&words[i], others, others_n, sizeof(*others), by_id))
            run_for_word(store, statement, words[i], id);
}

/* Write only the difference to the words that the row @had: mostly there is none. */
static void write_words(struct store *store, enum table table, const void *row, struct buf *had)
{
    cleanup_buf struct buf has = BUF_INIT;
    int64_t id = *(const int64_t *)(const void *)((const char *)row + table_info(table)->id);
    size_t old_n, new_n;
    put_row(&has, store, table, row);
    const int64_t *old = sorted(had, &old_n), *new = sorted(&has, &new_n);
    run_for_extra(store, SQL_MENTION_DROP_ONE, id, old, old_n, new, new_n);
    run_for_extra(store, SQL_MENTION_PUT, id, new, new_n, old, old_n);
}

void reference_index_add(struct store *store, enum table table, const void *row)
{
    if (has_mentions(table))
        write_words(store, table, row, &(struct buf)BUF_INIT);
}

void reference_index_put(struct store *store, enum table table, int64_t id, const void *row)
{
    const struct content *content = row;
    if (!has_mentions(table))
        return;
    if (table == TABLE_CONTENT && content->created_index != content->modified_index)
        return; /* its stack stays */
    cleanup_buf struct buf had = BUF_INIT;
    sqlite3_stmt *stmt = sql(&store->sql, SQL_MENTION_OF_ROW);
    sql_int(stmt, 1, id);
    while (sql_step(stmt))
        put_word(&had, sqlite3_column_int64(stmt, 0));
    write_words(store, table, row, &had);
}

static void add_rows(struct store *store, enum table table)
{
    const struct table_info *info = table_info(table);
    cleanup_free void *row = mem_alloc(1, info->type->size);
    sqlite3_stmt *stmt = NULL;
    char text[64];
    snprintf(text, sizeof(text), "SELECT record FROM %s ORDER BY id", info->name);
    sql_cached(&store->sql, &stmt, text);
    while (sql_step(stmt)) {
        row_decode(table, stmt, row);
        reference_index_add(store, table, row);
        record_release(info->type, row);
    }
    sqlite3_finalize(stmt);
}

static void run(struct store *store, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    sql_run(sql_cached(&store->sql, &stmt, text));
    sqlite3_finalize(stmt);
}

void reference_index_make(struct store *store)
{
    struct apply apply = {.store = store};
    struct content *contents;
    size_t n;
    run(store, "DROP TABLE IF EXISTS temp.mention");
    run(store, "CREATE TEMP TABLE mention(word INTEGER, id INTEGER, PRIMARY KEY(word, id)) "
               "WITHOUT ROWID");
    sql_run(sql(&store->sql, SQL_BEGIN));
    for (int table = 0; table < TABLE_MAX; table++)
        if (has_mentions((enum table)table) && table != TABLE_CONTENT)
            add_rows(store, (enum table)table);
    contents_between(&apply, "", "~", &contents, &n);
    for (size_t i = 0; i < n; i++)
        reference_index_add(store, TABLE_CONTENT, &contents[i]);
    record_free_list(&content_type, contents, n);
    run(store, "CREATE INDEX temp.mention_row ON mention(id)");
    sql_run(sql(&store->sql, SQL_COMMIT));
}

/* --- what is asked ------------------------------------------------------------------------- */

void rows_mentioning(struct store *store, enum table table, enum mention mention, const char *name,
                     void *ret_rows, size_t *ret_n)
{
    rows_of_word(store, table, word_of(table, mention, name), ret_rows, ret_n);
}

void contents_of_stack(struct apply *apply, const char *stack, struct content **ret, size_t *ret_n)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_MENTION_ALL);
    sql_int(stmt, 1, word_of(TABLE_CONTENT, MENTION_STACK, stack));
    contents_heads(apply, stmt, ret, ret_n);
}

void tasks_mentioning(struct store *store, enum mention mention, const char *name,
                      struct task **ret, size_t *ret_n)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_MENTION_TASKS);
    sql_int(stmt, 1, word_of(TABLE_SERVICE, mention, name));
    sql_int(stmt, 2, word_of(TABLE_REVISION, mention, name));
    rows_take(TABLE_TASK, stmt, ret, ret_n);
}

bool certificate_not_sealed_by(struct store *store, int64_t generation, struct certificate *ret)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_CERTIFICATE_WITHOUT);
    sql_int(stmt, 1, word_of_site_key(generation));
    check(sql_step(stmt));
    int64_t id = sqlite3_column_int64(stmt, 0); /* 0 when there is none */
    sql_reset(stmt);
    return store_get(store, TABLE_CERTIFICATE, id, ret) == 0;
}

static void take_ids(struct store *store, const struct in6_addr *first, const struct in6_addr *last,
                     struct buf *ids)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_MENTION_BETWEEN);
    sql_int(stmt, 1, word_of_address(first));
    sql_int(stmt, 2, word_of_address(last));
    while (sql_step(stmt)) {
        int64_t id = sqlite3_column_int64(stmt, 0);
        buf_append(ids, &id, sizeof(id));
    }
}

void networks_near(struct store *store, const struct network_prefix *range, struct network **ret,
                   size_t *ret_n)
{
    cleanup_buf struct buf found = BUF_INIT;
    unsigned all = range->length - netprefix_bits(range); /* the length of the range of all */
    struct in6_addr last = netprefix_last(range);
    take_ids(store, &range->address, &last, &found); /* within it */
    for (unsigned length = all; length < range->length; length++) {
        struct network_prefix around = netprefix_around(&range->address, (uint8_t)length);
        take_ids(store, &around.address, &around.address, &found);
    }
    size_t n;
    const int64_t *ids = sorted(&found, &n);
    struct network *networks = mem_alloc(n, sizeof(*networks));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++)
        if (i == 0 || ids[i] != ids[i - 1])
            check(store_get(store, TABLE_NETWORK, ids[i], &networks[(*ret_n)++]) == 0);
    *ret = networks;
}
