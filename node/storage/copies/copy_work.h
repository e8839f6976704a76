/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_work - the blocking part of a step (copy_steps.h). It runs as a job, and owns its data.
 *
 * A "step" is one action on this node's copy of a replicated volume, such as attaching or mounting
 * it.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_COPY_WORK_H
#define WHERRY_NODE_STORAGE_COPIES_COPY_WORK_H

#include "base/err.h"
#include "node/storage/copies/copy_steps.h"
#include "runtime/drbd/conversion.h"
#include "runtime/drbd/drbd.h"
#include "store/replication/replication_size.h"

struct copy_work {
    struct runtime *runtime;
    struct drbd_copy drbd;
    enum copy_step step;
    struct replication row; /* without its strings */
    struct copy_facts facts;
    struct drbd_peer peer;
    struct copy_bounds bounds;
    struct conversion *conversion; /* of a step on the file system, which may create or free it */
    /* Results. */
    struct err err;
    int64_t needed_bytes; /* of MEASURE and SURVEY */
    struct drbd_copy_info info;
    struct drbd_stamp stamp;
    bool mounted;
    bool has_target;
    int percent; /* of COPY_AHEAD */
};

/* Do @work->step, and look at the copy afterwards. COPY_STEP_NONE only looks. Nothing is done
 * if @work->err is set already. */
void copy_work_run(struct copy_work *work);

#endif
