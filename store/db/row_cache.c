/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/row_cache.h"

#include "base/base.h"
#include "store/db/internal.h"

/* One state of a table. Its rows are shallow copies of those in the other lists that have them. */
struct row_list {
    size_t holders; /* the borrowers, and the cache while this is its newest list */
    enum table table;
    size_t n;
    size_t **sharers; /* for each row, the number of lists that have it */
    alignas(max_align_t) char rows[];
};

struct row_cache {
    struct cached_table {
        struct row_list *list; /* NULL: nobody has borrowed the table */
        int64_t *written;      /* the IDs of the rows that may differ from @list */
        size_t written_n;
    } tables[TABLE_MAX];
};

static const uint64_t CACHED_TABLES = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_REVISION) |
                                      TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NETWORK);

static bool checks_lists;

/* --- lists ------------------------------------------------------------------------------------ */

static struct row_list *list_new(enum table table, size_t capacity)
{
    struct row_list *list = mem_alloc(1, sizeof(*list) + capacity * store_table_type(table)->size);
    *list = (struct row_list){
        .holders = 1, .table = table, .sharers = mem_alloc(capacity, sizeof(size_t *))};
    return list;
}

static void *list_row(struct row_list *list, size_t i)
{
    return list->rows + i * store_table_type(list->table)->size;
}

static int64_t list_id(struct row_list *list, size_t i)
{
    int64_t id;
    memcpy(&id, (char *)list_row(list, i) + table_info(list->table)->id, sizeof(id));
    return id;
}

/* Count the row that has just been decoded behind the last one. */
static void list_adopt(struct row_list *list)
{
    list->sharers[list->n++] = mem_copy(&(size_t){1}, sizeof(size_t));
}

static void list_share(struct row_list *list, struct row_list *from, size_t i)
{
    memcpy(list_row(list, list->n), list_row(from, i), store_table_type(list->table)->size);
    list->sharers[list->n++] = from->sharers[i];
    ++*from->sharers[i];
}

static void list_drop(struct row_list *list)
{
    if (!list || --list->holders > 0)
        return;
    for (size_t i = 0; i < list->n; i++)
        if (--*list->sharers[i] == 0) {
            record_release(store_table_type(list->table), list_row(list, i));
            free(list->sharers[i]);
        }
    free((void *)list->sharers);
    free(list);
}

static struct row_list *list_read(struct store *store, enum table table)
{
    struct row_list *list = list_new(table, (size_t)store_count(store, table));
    sqlite3_stmt *stmt = rows_query(store, table);
    while (sql_step(stmt)) {
        row_decode(table, stmt, list_row(list, list->n));
        list_adopt(list);
    }
    return list;
}

static int compare_ids(const void *left, const void *right)
{
    const int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

/* Returns a list like @old, in which the rows with the @n @ids are as the store has them now. */
static struct row_list *list_update(struct store *store, struct row_list *old, int64_t *ids,
                                    size_t n)
{
    struct row_list *list = list_new(old->table, old->n + n);
    size_t at = 0;
    qsort(ids, n, sizeof(*ids), compare_ids);
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && ids[i] == ids[i - 1])
            continue;
        for (; at < old->n && list_id(old, at) <= ids[i]; at++)
            if (list_id(old, at) != ids[i])
                list_share(list, old, at);
        if (store_get(store, list->table, ids[i], list_row(list, list->n)) == 0)
            list_adopt(list);
    }
    for (; at < old->n; at++)
        list_share(list, old, at);
    return list;
}

static void list_check(struct store *store, struct row_list *list)
{
    struct row_list *whole = list_read(store, list->table);
    check(list->n == whole->n);
    for (size_t i = 0; i < list->n; i++)
        check(record_equal(store_table_type(list->table), list_row(list, i), list_row(whole, i)));
    list_drop(whole);
}

/* --- the cache -------------------------------------------------------------------------------- */

static void forget_table(struct cached_table *cached)
{
    list_drop(cached->list);
    free(cached->written);
    *cached = (struct cached_table){0};
}

void row_cache_enable_check(bool on)
{
    checks_lists = on;
}

struct row_cache *row_cache_new(void)
{
    return mem_alloc(1, sizeof(struct row_cache));
}

void row_cache_free(struct store *store)
{
    row_cache_clear(store);
    free(store->writes.items);
    free(store->cache);
}

bool row_cache_serves(const struct store *store, enum table table)
{
    return (CACHED_TABLES & TABLE_BIT(table)) && sqlite3_get_autocommit(store->sql.db);
}

void row_cache_note(struct store *store, enum table table, int64_t id)
{
    if (CACHED_TABLES & TABLE_BIT(table))
        ARRAY_ADD(store->writes.items, store->writes.n) = (struct row_cache_write){table, id};
}

void row_cache_commit(struct store *store)
{
    for (size_t i = 0; i < store->writes.n; i++) {
        struct cached_table *cached = &store->cache->tables[store->writes.items[i].table];
        /* Nobody may borrow it for a long time, and then reading all rows is no more work. */
        if (cached->list && cached->written_n > 2 * cached->list->n)
            forget_table(cached);
        if (cached->list)
            LIST_ADD(cached->written) = store->writes.items[i].id;
    }
    free(store->writes.items);
    store->writes = (struct row_cache_writes){0};
}

void row_cache_clear(struct store *store)
{
    for (size_t i = 0; i < TABLE_MAX; i++)
        forget_table(&store->cache->tables[i]);
}

static struct row_list *current_list(struct store *store, enum table table)
{
    struct cached_table *cached = &store->cache->tables[table];
    row_cache_commit(store); /* for rows that were written outside a batch */
    if (!cached->list) {
        cached->list = list_read(store, table);
    } else if (cached->written_n > 0) {
        struct row_list *list =
            list_update(store, cached->list, cached->written, cached->written_n);
        forget_table(cached);
        cached->list = list;
    }
    if (checks_lists)
        list_check(store, cached->list);
    cached->list->holders++;
    return cached->list;
}

const void *store_borrow(struct store *store, enum table table, size_t *ret_n)
{
    check(table != TABLE_CONTENT);
    const struct row_list *list =
        row_cache_serves(store, table) ? current_list(store, table) : list_read(store, table);
    *ret_n = list->n;
    return list->rows;
}

void store_return(const void *rows)
{
    if (rows)
        list_drop((void *)((uintptr_t)rows - offsetof(struct row_list, rows)));
}
