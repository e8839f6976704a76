/* SPDX-License-Identifier: Apache-2.0 */
/*
 * index_db - what the index's files share: its handle and short forms of SQLite's calls.
 */
#ifndef WHERRY_RUNTIME_IMAGE_INDEX_INDEX_DB_H
#define WHERRY_RUNTIME_IMAGE_INDEX_INDEX_DB_H

#include "base/cleanup.h"
#include "runtime/image/index/index.h"

#include <pthread.h>
#include <sqlite3.h>

struct err;

/* The queries that each start of a container runs several times. They take longer to compile than
 * to run. */
enum index_query {
    QUERY_NAME,
    QUERY_MANIFEST,
    QUERY_CONFIG,
    QUERY_LAYERS,
    QUERIES,
};

struct index {
    sqlite3 *db;
    sqlite3_stmt *queries[QUERIES]; /* NULL until first used */
    char *path;
    pthread_mutex_t lock;
    struct index_content content;
};

/* Bring the file to this program's version. ERR_UNSUPPORTED for a newer one. */
int index_set_up(struct index *index, struct err *err);

/* The first column of all rows of @st, NULL-terminated; free with image_strings_free(). */
int index_strings(struct index *index, sqlite3_stmt *st, char ***ret, struct err *err);

/* SQL: is manifest m one that services need, by its digest or by one of its names? */
#define INDEX_KEPT                                                                                 \
    "(m.digest IN (SELECT ref FROM keep) OR EXISTS"                                                \
    " (SELECT 1 FROM name kn JOIN keep ON keep.ref=kn.name WHERE kn.digest=m.digest))"

/* Fill @err from the last SQLite error. Returns its code. */
int index_fail(struct index *index, struct err *err);

/* Run statements without parameters or rows. */
int index_run(struct index *index, const char *sql, struct err *err);

/* Prepare @sql and bind what follows @types: 's' is a const char *, 'i' an int64_t. */
int index_prepare(struct index *index, sqlite3_stmt **ret_st, struct err *err, const char *sql,
                  const char *types, ...);

/* Like index_prepare() with the one parameter @text, but compile @sql only at the first use of
 * @query. The statement stays the index's: declare it with cleanup_query, after LOCK_INDEX(). */
int index_query(struct index *index, enum index_query query, sqlite3_stmt **ret_st, struct err *err,
                const char *sql, const char *text);

/* 1: a row; 0: no more; negative: error. */
int index_step(struct index *index, sqlite3_stmt *st, struct err *err);

/* Commit when @rv is 0, else roll back. Returns what became of it. */
int index_finish(struct index *index, int rv, struct err *err);

/* A text column, "" for NULL. Borrowed until the next step. */
const char *index_text(sqlite3_stmt *st, int i);

/* For the attributes below. */
void index_unlock(struct index **index);
void index_finalize(sqlite3_stmt **st);
void index_reset(sqlite3_stmt **st);

/* Hold the index until the end of the scope. */
#define LOCK_INDEX(index)                                                                          \
    check(pthread_mutex_lock(&(index)->lock) == 0);                                                \
    __attribute__((cleanup(index_unlock), unused)) struct index *locked_ = (index)

#define cleanup_stmt  __attribute__((cleanup(index_finalize)))
#define cleanup_query __attribute__((cleanup(index_reset)))

/* Run a statement that gives no rows. */
#define INDEX_RUN(index, err, sql, types, ...)                                                     \
    __extension__({                                                                                \
        cleanup_stmt sqlite3_stmt *st_ = NULL;                                                     \
        int rv_ = index_prepare(index, &st_, err, sql, types, __VA_ARGS__);                        \
        rv_ < 0 ? rv_ : index_step(index, st_, err);                                               \
    })

#endif
