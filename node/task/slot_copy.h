/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_copy - fetch a volume from another node, or copy it on this one.
 *
 * Blocking; a job's thread.
 */
#ifndef WHERRY_NODE_TASK_SLOT_COPY_H
#define WHERRY_NODE_TASK_SLOT_COPY_H

#include "runtime/image/image.h"

struct err;
struct exchanges;

struct slot_source {
    struct runtime *runtime;
    struct exchanges *exchanges;
    int64_t node_id;            /* 0: this node */
    image_progress_cb progress; /* false cancels the copy */
    void *arg;
    int level; /* of the cluster; older nodes send archives */
};

/* Copy volume @from of @source to volume @to of this node, whose content is replaced. Nothing may
 * have @to open. ERR_NOTFOUND with REASON_NO_SUCH_VOLUME when @from does not exist. */
int slot_copy_volume(const struct slot_source *source, const char *from, const char *to,
                     struct err *err);

#endif
