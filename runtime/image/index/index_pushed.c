/* SPDX-License-Identifier: Apache-2.0 */
/* index_pushed - the image index's rows for images that were pushed to the cluster
 * (image_adopt.h). */
#include "runtime/image/index/index.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image/index/index_db.h"

int index_record_holding(struct index *index, const struct index_holding *h, int64_t now_ms,
                         struct err *err)
{
    LOCK_INDEX(index);
    int rv = index_run(index, "BEGIN IMMEDIATE", err);
    if (rv < 0)
        return rv;
    rv = INDEX_RUN(index, err,
                   "INSERT INTO manifest(digest, config, size_bytes, created_ms, used_ms)"
                   " VALUES(?1,'',?2,?3,?3) ON CONFLICT(digest) DO UPDATE SET used_ms=?3",
                   "sii", h->digest, h->size_bytes, now_ms);
    for (size_t i = 0; i < h->blobs_n && rv == 0; i++)
        rv = INDEX_RUN(index, err,
                       "INSERT OR IGNORE INTO blob SELECT ?1, ?2"
                       " UNION SELECT ?1, manifest FROM blob WHERE digest=?3",
                       "sss", h->blobs[i].digest, h->digest, h->subject);
    if (rv == 0)
        rv = INDEX_RUN(index, err,
                       "INSERT OR REPLACE INTO name(name, digest, created_ms, loaded)"
                       " VALUES(?,?,?,1)",
                       "ssi", h->name, h->digest, now_ms);
    return index_finish(index, rv, err);
}

int index_follow(struct index *index, const char *name, const char *bound, struct err *err)
{
    LOCK_INDEX(index);
    int rv = INDEX_RUN(index, err,
                       "INSERT OR REPLACE INTO name(name, digest, created_ms, loaded)"
                       " SELECT ?1, digest, created_ms, loaded FROM name WHERE name=?2",
                       "ss", name, bound);
    if (rv < 0 || sqlite3_changes(index->db) > 0)
        return rv;
    return INDEX_RUN(index, err,
                     "DELETE FROM name WHERE name=?"
                     " AND NOT (name LIKE '%@%' AND name IN (SELECT ref FROM keep))",
                     "s", name);
}
