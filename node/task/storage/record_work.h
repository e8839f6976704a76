/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record_work - compare this node's records of storage with its marks in the cluster's
 * state.
 *
 * A record (runtime/volume/identity_record.h) takes precedence over a mark
 * (store/storage/storage_mark.h). A mark without a record comes from an earlier machine of this
 * name, and becomes a record. Loop thread.
 *
 * Both say that a volume or host path has held data, so that no container starts on an empty one by
 * mistake. A "record" is a file on this node's disk. A "mark" is its copy in the cluster's state,
 * under the node's name.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_RECORD_WORK_H
#define WHERRY_NODE_TASK_STORAGE_RECORD_WORK_H

#include "runtime/volume/identity_record.h"
#include "store/storage/storage_mark.h"

struct daemon;

/* The changes to make to the records on disk. */
struct record_work {
    char **expect; /* keys of marks that need a record, for storage_identity_expect() */
    size_t expect_n;
    char **purge; /* keys of records to delete, for storage_identity_purge() */
    size_t purge_n;
};

/* Compare all @n @records with the marks in the cluster's state. Add the marks to set or clear to
 * @change, and the records to create or delete to @work. This node's copy of the state must be
 * current. */
void record_work_sync(struct daemon *d, const struct identity_record *records, size_t n,
                      struct change_storage_mark *change, struct record_work *work);

/* Create and delete the records that @work lists, and empty @work. Blocking; any thread. */
void record_work_run(const struct runtime *rt, struct record_work *work);

/* Empty @work without doing it. */
void record_work_release(struct record_work *work);

#endif
