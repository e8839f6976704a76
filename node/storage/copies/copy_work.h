/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_work - the blocking part of a step (copy_step.h). It runs on a worker
 * thread, and uses only the data in its struct copy_work.
 *
 * A "step" is one action on this node's copy of a replicated volume, such as attaching or mounting
 * it.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_COPY_WORK_H
#define WHERRY_NODE_STORAGE_COPIES_COPY_WORK_H

#include "base/err.h"
#include "node/storage/copies/copy_step.h"
#include "runtime/drbd/conversion.h"
#include "runtime/drbd/drbd.h"
#include "store/replication/copy_size.h"

struct copy_work {
    struct runtime *runtime;
    struct drbd_copy drbd; /* identifies the copy and its DRBD device */
    enum copy_step step;
    struct replication row; /* the volume's record in the cluster's state, without its strings */
    struct copy_facts facts;
    struct drbd_peer peer;
    struct copy_bounds bounds; /* the least and the greatest size of the copy */
    /* The conversion to or from an ordinary volume, which a step on the file system may create or
     * free. */
    struct conversion *conversion;
    /* Results. */
    struct err err;
    int64_t needed_bytes;       /* the size that MEASURE or SURVEY asks for */
    struct drbd_copy_info info; /* whether the copy's image file exists, and its size */
    struct drbd_stamp stamp;    /* the counter on the disk that detects a return to a snapshot */
    bool mounted;
    bool has_target; /* the directory or mount that receives a conversion's files exists */
    int percent;     /* the progress of COPY_AHEAD */
};

/* Perform @work->step, and then inspect the copy to fill in the results. COPY_STEP_NONE only
 * inspects. The step is skipped if @work->err is already set. */
void copy_work_run(struct copy_work *work);

#endif
