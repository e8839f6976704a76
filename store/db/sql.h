/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sql - SQLite as the store uses it: one database in memory, statements prepared once.
 *
 * Inside store/ only. The database is private to its handle, so that many stores live in one
 * process. What the store asks of it can fail only for want of memory or by a defect, and then
 * aborts; bytes from outside are checked before they become a handle (snapshot.c).
 *
 *     sqlite3_stmt *s = sql(h, SQL_META_PUT);
 *     sql_int(s, 1, key);
 *     sql_run(s);
 *
 *     s = sql(h, SQL_META_ALL);
 *     while (sql_step(s))
 *         … sqlite3_column_int64(s, 0) …      a query left before its end needs sql_reset(s)
 */
#ifndef WHERRY_STORE_DB_SQL_H
#define WHERRY_STORE_DB_SQL_H

#include "store/store.h"

#include <sqlite3.h>

enum {
    SCHEMA_VERSION = 1,
    APPLICATION_ID = 0x57485259, /* "WHRY" */
};

/* Statements besides those of rows.c. */
#define SQL_STATEMENTS(X)                                                                          \
    X(BEGIN, "BEGIN")                                                                              \
    X(COMMIT, "COMMIT")                                                                            \
    X(ROLLBACK_ALL, "ROLLBACK")                                                                    \
    X(SAVEPOINT, "SAVEPOINT change")                                                               \
    X(RELEASE, "RELEASE change")                                                                   \
    X(ROLLBACK, "ROLLBACK TO change")                                                              \
    X(META_PUT, "INSERT OR REPLACE INTO meta(key, value) VALUES(?1, ?2)")                          \
    X(META_ALL, "SELECT key, value FROM meta ORDER BY key")                                        \
    X(REQUEST_GET, "SELECT code, message, made, at, seq FROM request WHERE request = ?1")          \
    X(REQUEST_PUT, "INSERT INTO request(seq, request, code, message, made, at) "                   \
                   "VALUES(?1, ?2, ?3, ?4, ?5, ?6)")                                               \
    X(REQUEST_FROM, "SELECT seq, at FROM request WHERE seq >= ?1 ORDER BY seq LIMIT 1")            \
    X(REQUEST_DROP, "DELETE FROM request WHERE seq <= ?1")                                         \
    X(EVENT_DROP, "DELETE FROM event WHERE id <= ?1")                                              \
    X(EVENT_AFTER, "SELECT record FROM event WHERE id > ?1 ORDER BY id LIMIT ?2")                  \
    X(EVENT_OLDEST, "SELECT min(id) FROM event")                                                   \
    X(AUDIT_NEWEST, "SELECT max(id) FROM audit_entry")                                             \
    X(AUDIT_AFTER, "SELECT record FROM audit_entry WHERE id > ?1 ORDER BY id LIMIT ?2")            \
    X(AUDIT_DROP, "DELETE FROM audit_entry WHERE id IN (SELECT id FROM audit_entry ORDER BY "      \
                  "row_number() OVER (PARTITION BY account ORDER BY id DESC) DESC, id LIMIT ?1)")  \
    X(TASK_IN_SLOT, "SELECT record FROM task WHERE service_id = ?1 AND slot = ?2 ORDER BY id")     \
    X(TASK_OF_REVISION, "SELECT 1 FROM task WHERE service_id = ?1 AND revision = ?2 LIMIT 1")      \
    X(TASK_OF_SERVICE, "SELECT 1 FROM task WHERE service_id = ?1 LIMIT 1")                         \
    X(SERVICE_OF_STACK, "SELECT 1 FROM service WHERE stack_id = ?1 LIMIT 1")                       \
    X(REVISION_FIND, "SELECT record FROM revision WHERE service_id = ?1 AND revision = ?2")        \
    X(CONTENT_BETWEEN, "SELECT id FROM content WHERE name >= ?1 AND name <= ?2 ORDER BY id")       \
    X(SECRET_KEY_GET, "SELECT generation, sealed FROM secret_key WHERE id = ?1")                   \
    X(SECRET_KEY_ADD, "INSERT INTO secret_key VALUES(?1, ?2, ?3)")                                 \
    X(SECRET_KEY_SET, "UPDATE secret_key SET generation = ?2, sealed = ?3 WHERE id = ?1")          \
    X(SECRET_KEY_DROP, "DELETE FROM secret_key WHERE id = ?1")                                     \
    X(PUSHED_PREFIX,                                                                               \
      "SELECT record FROM pushed WHERE name BETWEEN ?1 AND ?1 || '~' ORDER BY name")               \
    X(MENTION_PUT, "INSERT OR IGNORE INTO temp.mention(word, id) VALUES(?1, ?2)")                  \
    X(MENTION_DROP, "DELETE FROM temp.mention WHERE id = ?1")                                      \
    X(MENTION_DROP_ONE, "DELETE FROM temp.mention WHERE word = ?1 AND id = ?2")                    \
    X(MENTION_OF_ROW, "SELECT word FROM temp.mention WHERE id = ?1")                               \
    X(MENTION_ALL, "SELECT id FROM temp.mention WHERE word = ?1 ORDER BY id")                      \
    X(CERTIFICATE_WITHOUT, "SELECT min(+id) FROM certificate c WHERE NOT EXISTS "                  \
                           "(SELECT 1 FROM temp.mention m WHERE word = ?1 AND m.id = c.id)")       \
    X(MENTION_BETWEEN, "SELECT id FROM temp.mention WHERE word BETWEEN ?1 AND ?2")                 \
    X(MENTION_TASKS, "SELECT record FROM task WHERE service_id IN "                                \
                     "(SELECT id FROM temp.mention WHERE word = ?1 UNION SELECT service_id "       \
                     "FROM temp.mention m JOIN revision r ON r.id = m.id WHERE m.word = ?2) "      \
                     "ORDER BY id")                                                                \
    X(SERVICE_STACK, "SELECT stack_id FROM service WHERE id = ?1")                                 \
    X(SERVICE_NAME, "SELECT name FROM service WHERE id = ?1")                                      \
    X(CONTENT_BYTES, "SELECT total(length(record)) FROM content")                                  \
    X(PORT_GET,                                                                                    \
      "SELECT service_id FROM port WHERE number = ?1 OR number BETWEEN ?2 AND ?3 ORDER BY number") \
    X(PORT_PUT, "INSERT INTO port(number, service_id) VALUES(?1, ?2)")                             \
    X(PORT_DROP, "DELETE FROM port WHERE service_id = ?1")                                         \
    X(LEASE_PUT, "INSERT OR REPLACE INTO lease(pool, number, owner, freed) "                       \
                 "VALUES(?1, ?2, ?3, 0)")                                                          \
    X(LEASE_OWNER, "SELECT owner FROM lease WHERE pool = ?1 AND number = ?2")                      \
    X(LEASE_IN, "SELECT max(number) FROM lease WHERE pool = ?1 AND number >= ?2 AND "              \
                "number < ?3")                                                                     \
    X(LEASE_RESTED_IN, "SELECT number FROM lease WHERE pool = ?1 AND owner = 0 AND "               \
                       "number >= ?2 AND number < ?3 AND NOT EXISTS (SELECT 1 FROM lease c "       \
                       "WHERE c.pool = -?1 AND c.number = lease.number AND c.owner != 0) "         \
                       "ORDER BY freed, number LIMIT 1")                                           \
    X(LEASE_FREE, "UPDATE lease SET owner = 0, freed = ?3 WHERE pool = ?1 AND number = ?2 "        \
                  "AND owner = ?4")                                                                \
    X(LEASE_DROP, "DELETE FROM lease WHERE pool = ?1")

enum sql_statement {
#define X(name, text) SQL_##name,
    SQL_STATEMENTS(X)
#undef X
    SQL_MAX
};

/* What a row's own statements do. */
enum row_statement {
    ROW_GET,
    ROW_FIND,
    ROW_PUT,
    ROW_UPDATE,
    ROW_DELETE,
    ROW_COUNT,
    ROW_LIST,
    ROW_LIST_STACK,
    ROW_LIST_SERVICE,
    ROW_LIST_NODE,
    ROW_LIST_MENTION,
    ROW_MAX
};

struct sql {
    sqlite3 *db;
    bool borrows; /* its pages are those of another, see sql_open_view() */
    sqlite3_stmt *statements[SQL_MAX];
    sqlite3_stmt *rows[TABLE_MAX][ROW_MAX];
};

/* Open an empty database with the schema. */
void sql_open(struct sql *sql);

/* Open the database in @len bytes at @image, which are copied. The schema and, unless @trusted, the
 * pages are checked, the rows are not. ERR_CORRUPT; then there is nothing to close. */
int sql_open_image(struct sql *sql, const void *image, size_t len, bool trusted, struct err *err);

/* Open a second, read-only handle on the pages of @of, which are not copied. Another thread may
 * write to @of until sql_close_view(), but not commit: from now on @of keeps all that a transaction
 * writes in its cache. */
void sql_open_view(struct sql *view, struct sql *of);

/* Close @view, once the other thread is done with @of. Then @of may commit. */
void sql_close_view(struct sql *view, struct sql *of);

/* Before @sql is written to: a view gets a copy of the pages. */
void sql_make_writable(struct sql *sql);

/* Drop the tables and indexes that releases of @level do not have, which must be empty, and make
 * them again. */
void sql_trim_schema(struct sql *sql, int level);
void sql_fill_schema(struct sql *sql, int level);

/* Forget prepared statements and cached pages. No query may be under way. */
void sql_rest(struct sql *sql);

/* Close. Fine when zeroed. */
void sql_close(struct sql *sql);

/* The statement, prepared and ready to be bound. Borrowed. */
sqlite3_stmt *sql(struct sql *sql, enum sql_statement statement);

/* Prepare @text once and keep it in *@stmt; then as sql(). */
sqlite3_stmt *sql_cached(struct sql *sql, sqlite3_stmt **stmt, const char *text);

/* Bind parameter @i. Text and blobs are borrowed until the statement is reset. */
void sql_int(sqlite3_stmt *stmt, int i, int64_t value);
void sql_text(sqlite3_stmt *stmt, int i, const char *value);
void sql_blob(sqlite3_stmt *stmt, int i, const void *data, size_t len);

/* True when there is a row; false at the end, when the statement is reset. */
bool sql_step(sqlite3_stmt *stmt);

/* Leave a query before its end. */
void sql_reset(sqlite3_stmt *stmt);

/* Execute a statement that returns nothing. */
void sql_run(sqlite3_stmt *stmt);

#endif
