/* SPDX-License-Identifier: Apache-2.0 */
/*
 * internal - what the files of store/ share: the store itself, and rows by table.
 */
#ifndef WHERRY_STORE_DB_INTERNAL_H
#define WHERRY_STORE_DB_INTERNAL_H

#include "store/db/row_cache.h"
#include "store/db/sql.h"
#include "store/model_internal.h"
#include "store/store.h"

struct network_prefix;

enum {
    REPLICAS_MAX = 10000, /* of a service */
    SERVICES_MAX = 1000,  /* of a stack */
    WATCHERS_MAX = 8,
    REQUESTS_KEPT = 65536,
    REQUESTS_KEPT_MIN = 4096,
};

/* Numbers of the state that are no rows; table meta holds them by position. Kept in memory and
 * written for a snapshot or a digest. */
struct store_meta {
    int64_t index;
    int64_t time_ms;
    int64_t last_id; /* given out: of anything but nodes and events */
    int64_t last_node_id;
    int64_t last_event_id;
    int64_t last_request; /* number of the newest row of table request */
};

struct watcher {
    store_watch_cb cb;
    void *arg;
};

enum {
    LAST_WORDS_MAX = 64,
};

/* What a task said as it ended. Level 8 has no place for it: its event says "ended" on all members,
 * and this is beside the state, for those who ask this process. */
struct last_words {
    int64_t event_id;
    char text[160];
};

struct store {
    struct sql sql;
    struct store_meta meta;
    struct watcher watchers[WATCHERS_MAX];
    size_t watchers_n;
    bool applying; /* watchers must not apply */
    int level;     /* the active one, 0: to be read from the cluster's row */
    char *collect; /* see contents_collect_later() */
    struct last_words last_words[LAST_WORDS_MAX]; /* a ring, by the event's id */
    struct row_cache *cache;
    struct row_cache_writes writes;
    bool aside; /* a batch is being applied aside, and @sql is a view of the state before it */
};

/* A batch whose transaction is not committed yet. */
struct written {
    struct change_result *results;
    size_t n;
    uint64_t tables; /* that it changed */
};

/* The two halves of store_apply(). After a failure no transaction is open. */
int batch_write(struct store *store, int64_t index, const void *batch, size_t len,
                struct written *ret_written, struct err *err);
void batch_commit(struct store *store, const struct written *written,
                  struct change_result **ret_results, size_t *ret_n);

/* How a table of rows maps to its record. Columns end at a NULL name. */
struct table_info {
    const char *name;
    const struct record_type *type;
    size_t id, created_index, modified_index; /* offsets */
    bool named;
    struct {
        const char *name;
        size_t offset;
    } columns[5];
};

const struct table_info *table_info(enum table table);

/* Insert or replace @row. It must have its id; a name that another row has is a defect. */
void row_put(struct store *store, enum table table, const void *row);

/* The same, but what the row names (reference_index.c) is known to be as before. */
void row_put_only(struct store *store, enum table table, const void *row);

/* Insert a row that is not there yet. */
void row_add(struct store *store, enum table table, const void *row);

/* Delete row @id. It need not be there. */
void row_delete(struct store *store, enum table table, int64_t id);

/* The statement that gives all rows of @table in column 0, by id. Borrowed. */
sqlite3_stmt *rows_query(struct store *store, enum table table);

/* All rows that @stmt gives in column 0, as store_list() has them. */
void rows_take(enum table table, sqlite3_stmt *stmt, void *ret_rows, size_t *ret_n);

/* Decode column 0 of the row @stmt stands on into @ret_row. */
void row_decode(enum table table, sqlite3_stmt *stmt, void *ret_row);

/* Check that every row of @sql decodes and has the id and columns that its record says. */
int rows_verify(struct sql *sql, struct err *err);

/* --- secret_keys.c: for rows.c, whose callers see a secret with its key ---------------------- */

/* Store the key apart if the level allows, and then clear it in @borrowed without freeing it. */
void secret_key_put(struct store *store, struct content *borrowed);

/* Give a decoded row its key, if that is stored apart. */
void secret_key_fill(struct store *store, struct content *content);

/* Delete the key of secret @id. It need not be there. */
void secret_key_drop(struct store *store, int64_t id);

/* --- reference_index.c: which rows name a thing
 * ---------------------------------------------------- */

/* What a row may name; a thing of the state by the name of its row. */
enum mention {
    MENTION_VOLUME,     /* services, revisions */
    MENTION_NETWORK,    /* the same */
    MENTION_CONTENT,    /* the same */
    MENTION_NETWORK_ID, /* services that have an address in it, by its id */
    MENTION_ADDRESS,    /* services: of IPv6, kept for them */
    MENTION_HOME,       /* volumes: a member that may come back */
    MENTION_HOME_ID,    /* volumes: the member that has it, by its id */
    MENTION_STACK,      /* configs, secrets and kept names */
    MENTION_NAME,       /* DNS records */
    MENTION_HOST,       /* services: the host of a route, and MENTION_ANY_HOST */
    MENTION_UNSETTLED,  /* certificates with an order or a problem, as MENTION_ANY_HOST */
    MENTION_SITE_KEY,   /* certificates: the generation that seals their key */
};

#define MENTION_ANY_HOST "*"

/* The rows of @table that name @name, and perhaps others, by id. */
void rows_mentioning(struct store *store, enum table table, enum mention mention, const char *name,
                     void *ret_rows, size_t *ret_n);

/* The tasks of services that name it, or did in a revision that is kept, by id. */
void tasks_mentioning(struct store *store, enum mention mention, const char *name,
                      struct task **ret, size_t *ret_n);

/* Networks whose range, of IPv4 or IPv6, may meet @range, by id. */
void networks_near(struct store *store, const struct network_prefix *range, struct network **ret,
                   size_t *ret_n);

/* The first certificate whose key is sealed by another site key than @generation. False: none. */
bool certificate_not_sealed_by(struct store *store, int64_t generation, struct certificate *ret);

/* As rows_mentioning(), by the word that stands for the name. */
void rows_of_word(struct store *store, enum table table, int64_t word, void *ret_rows,
                  size_t *ret_n);

/* Note what a new row says: it has no mentions yet. */
void reference_index_add(struct store *store, enum table table, const void *row);

/* Note what a row says that was written, or deleted; after a restore, what all of them say. */
void reference_index_put(struct store *store, enum table table, int64_t id, const void *row);
void reference_index_drop(struct store *store, enum table table, int64_t id);
void reference_index_make(struct store *store);

/* Read and write the meta table. */
int meta_load(struct sql *sql, struct store_meta *ret_meta, struct err *err);
void meta_save(struct sql *sql, const struct store_meta *meta);

/* True when a request that began at @begin may have been applied and forgotten since. */
bool request_may_be_forgotten(struct store *store, int64_t begin);

/* Remember @result under request @id. */
void request_put(struct store *store, const unsigned char id[REQUEST_ID_BYTES],
                 const struct change_result *result);

/* Forget events beyond EVENTS_KEPT and requests beyond REQUESTS_KEPT, if there are more than at
 * @before. It ends each transaction: one statement for all its changes. */
void store_forget_old(struct store *store, const struct store_meta *before);

/* Forget the older half of the requests every five minutes, but keep REQUESTS_KEPT_MIN. Retries
 * come within seconds, so only a burst needs the memory for more. @before_ms is the state's time
 * before the batch. */
void requests_age(struct store *store, int64_t before_ms);

/* Call the watchers with @tables, if any. */
void store_notify(struct store *store, uint64_t tables);

#endif
