/* SPDX-License-Identifier: Apache-2.0 */
/*
 * store - the replicated state of the cluster on this member.
 *
 * The state is an SQLite database in memory (vfs "memdb"); the raft log and snapshots are the only
 * durable copy. store_apply() is the one thing that changes it, and it is deterministic: the same
 * batches in the same order give the same rows, results and digest on every member. A refused
 * change leaves no trace, and the others of its batch are applied. Running out of memory in apply
 * aborts.
 *
 *     store_new → (store_restore | store_apply)* , reads in between → store_free
 *
 * One thread: the loop's (but see async_apply.h). Reads copy, except for store_borrow(); what they
 * return is the caller's.
 */
#ifndef WHERRY_STORE_STORE_H
#define WHERRY_STORE_STORE_H

#include "store/change.h"

struct store;

/* The kinds of rows. */
enum table {
    TABLE_CLUSTER,
    TABLE_STACK,
    TABLE_SERVICE,
    TABLE_REVISION,
    TABLE_TASK,
    TABLE_NODE,
    TABLE_NETWORK,
    TABLE_VOLUME,
    TABLE_TOKEN,
    TABLE_EVENT,
    TABLE_REGISTRY,
    TABLE_JOB_RUN,
    TABLE_CONTENT,
    TABLE_DNS_RECORD,
    TABLE_ISSUER,
    TABLE_CERTIFICATE,
    TABLE_NOTIFIER,
    TABLE_PUSHED,
    TABLE_HOST_PATH,
    TABLE_SLOT_DATA,
    TABLE_DISK_REPORT,
    TABLE_STORAGE_MARK,
    TABLE_STACK_QUOTA,
    TABLE_EGRESS_POLICY,
    TABLE_OFFSITE_TARGET,
    TABLE_OFFSITE_JOB,
    TABLE_OFFSITE_RESTORE,
    TABLE_GIT_SOURCE,
    TABLE_GIT_STACK,
    TABLE_KEPT_NAME,
    TABLE_DEPLOY_RECORD,
    TABLE_AUDIT_ENTRY,
    TABLE_MAX
};

/* A set of tables is a uint64_t with one bit for each. */
#define TABLE_BIT(table) (UINT64_C(1) << (table))
#define ALL_TABLES       (TABLE_BIT(TABLE_MAX) - 1)
_Static_assert(TABLE_MAX < 64, "a set of tables must fit in 64 bits");

/* Searched columns besides id and name. */
enum column {
    BY_NONE,       /* all rows */
    BY_STACK_ID,   /* services, networks, volumes, records of deploys */
    BY_SERVICE_ID, /* tasks, revisions, runs of jobs */
    BY_NODE_ID,    /* tasks */
};

/* An empty state, index 0. */
struct store *store_new(void);

/* Free it. NULL is fine. */
void store_free(struct store *store);

/* Free what only makes it faster: prepared statements, decoded rows and second copies of pages. */
void store_rest(struct store *store);

/* Apply the batch of the entry at @index, which must be greater than store_index(). @ret_results
 * gets one result per change (the caller frees the array). Fails, without having changed anything,
 * only for a batch that is damaged or of an unknown kind: the member must stop then. A change whose
 * request id was already applied gets the result it had then; one that began before the oldest
 * request still known is refused with ERR_UNKNOWN, for it may have been applied. */
int store_apply(struct store *store, int64_t index, const void *batch, size_t len,
                struct change_result **ret_results, size_t *ret_n, struct err *err);

/* Note that the entry at @index (a barrier or configuration change) was passed. */
void store_advance(struct store *store, int64_t index);

/* Index of the last entry applied. */
int64_t store_index(const struct store *store);

/* The state's own time: max of all batches' now_ms. */
int64_t store_time_ms(const struct store *store);

/* The last number that a member was given: later ones joined after this state. */
int64_t store_last_node_id(const struct store *store);

/* The highest ID that a task, service or other such row has been given. A row with a higher one was
 * created after this state. */
int64_t store_last_id(const struct store *store);

/* Get row @id of @table into @ret_row (uninitialized memory of the table's record type).
 * ERR_NOTFOUND. */
int store_get(struct store *store, enum table table, int64_t id, void *ret_row);

/* Get the row named @name (nodes, stacks, networks, volumes by name; services by "stack.name").
 * ERR_NOTFOUND. */
int store_find(struct store *store, enum table table, const char *name, void *ret_row);

/* The same for service @name of @stack. NULL is "". */
int store_find_service(struct store *store, const char *stack, const char *name,
                       struct service *ret_service);

/* All rows whose @column is @value, by id; free with record_free_list(store_table_type(table)…).
 * *@ret_rows is NULL when there are none. */
void store_list(struct store *store, enum table table, enum column column, int64_t value,
                void *ret_rows, size_t *ret_n);

/* Return all rows of @table, by id. For services, revisions, tasks and networks this decodes only
 * the rows that have changed since the last call. The rows stay as they are, whatever happens to
 * the store, until store_return(). Any thread may read them. Not for configs and secrets. */
const void *store_borrow(struct store *store, enum table table, size_t *ret_n);

/* Give back what store_borrow() returned, on the thread that uses its store. NULL is fine. */
void store_return(const void *rows);

/* Call @cb with each row of @table, by id. The row is borrowed for the call, and @cb must not read
 * the same table as a whole. Not for configs and secrets. */
void store_each(struct store *store, enum table table, void (*cb)(void *arg, const void *row),
                void *arg);

/* Events with id > @after, at most @max, by id; what tasks said as they ended only as far as this
 * process has applied it. *@ret_lost is true when older ones were dropped. */
void store_events(struct store *store, int64_t after, size_t max, struct event **ret_events,
                  size_t *ret_n, bool *ret_lost);

/* Number of rows in @table. */
int64_t store_count(struct store *store, enum table table);

/* The spec that @task runs: its service's, or the revision kept for it. ERR_NOTFOUND. */
int store_task_spec(struct store *store, const struct task *task, struct spec *ret_spec);

/* The newest version of a config or secret. ERR_NOTFOUND. */
int store_newest_content(struct store *store, enum content_kind kind, const char *base,
                         struct content *ret_content);

/* Bytes that all configs and secrets take together. */
int64_t store_contents_bytes(struct store *store);

/* The result of an earlier change with this request id. False when it is not (or no longer) known.
 */
bool store_request(struct store *store, const unsigned char id[REQUEST_ID_BYTES],
                   struct change_result *ret_result);

/* The record type of a table's rows. */
const struct record_type *store_table_type(enum table table);

/* Call @cb after every batch that changed something, with a set of TABLE_BIT(), and with all
 * bits after a restore. One watcher at most @max 8; never removed. It must not apply. */
typedef void (*store_watch_cb)(void *arg, uint64_t tables);
void store_watch(struct store *store, store_watch_cb cb, void *arg);

/* Copy the whole state as bytes (a memcpy: milliseconds for 100,000 rows). */
void store_snapshot(struct store *store, struct buf *out);

/* Another store with the same state to try changes on, but for what is in configs and secrets. It
 * has no request ids, events, audit trail or records of deploys. */
struct store *store_copy(struct store *store);

/* Replace the whole state by what store_snapshot() gave, here or on another member. ERR_CORRUPT
 * leaves the old state: for what is no sound database, has other tables, or rows that do not decode
 * or disagree with their columns. That a value is the one once written only the caller's hash of
 * the bytes can tell. */
int store_restore(struct store *store, const void *data, size_t len, struct err *err);

/* As store_restore() for bytes that a member's own hash proves to be what its store_snapshot()
 * gave: tables, numbers and level are checked, the rows are not. A tenth of the time. */
int store_restore_trusted(struct store *store, const void *data, size_t len, struct err *err);

/* SHA-256 over the rows in order: equal on members at the same index. Like release 0.8.0 it leaves
 * out configs, secrets and DNS records. A table that a later release added counts while it has
 * rows. */
void store_digest(struct store *store, unsigned char out[32]);

/* Return true if @address, which is in @network, may ever have belonged to a task, a service or the
 * gateway. */
bool store_address_was_leased(struct store *store, const struct network *network,
                              const struct in6_addr *address);

#endif
