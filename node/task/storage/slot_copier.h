/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_copier - copy the volumes of a slot from another node, or from another generation on
 * this one.
 *
 *     slot_copier_new() → slot_copier_catch_up() ... → (its task stops) → slot_copier_finish()
 *
 * The files are gathered in DATA_DIR/volumes/.moves, and become volumes only once all of them are
 * complete. Blocking, unless said otherwise; one thread at a time.
 *
 * A "slot" is the place of one replica in a service, and keeps its volumes from task to task. The
 * slot gets a new "generation" of its volumes when it moves to another node, or when a user asks
 * for empty ones (store/storage/slot_data.h).
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_COPIER_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_COPIER_H

#include "node/storage/transfer/transfer.h"
#include "node/task/storage/slot_mounts.h"

#define SLOT_COPIES_DIR ".moves"

enum {
    /* The time between passes, which keeps the source from forgetting the transfer. */
    SLOT_CATCH_UP_MS = 60000,
};

struct slot_copier;

struct slot_source {
    struct runtime *runtime;
    struct exchanges *exchanges;
    int64_t node_id; /* the node to copy from; 0 means this node */
    int level;       /* the cluster's feature level; below TRANSFER_LEVEL, nodes send archives */
    struct transfer_watch watch; /* gets the progress, and can cancel the copy */
};

/* Return true if volumes can be copied from @source while a task writes to them. Pure. */
bool slot_source_is_live(const struct slot_source *source);

/* Prepare to copy the volumes that @from lists, on the node @source, to the volumes of @owner. This
 * does not block. */
struct slot_copier *slot_copier_new(const struct slot_source *source, const struct slot_copy *from,
                                    const struct slot_owner *owner);

/* Copy the volumes while the old task still runs, as transfer_catch_up() does: in repeated passes,
 * until another pass would hardly reduce what is left. slot_source_is_live() must be true. A
 * failure deletes what was copied, and then the copier can only be freed. */
int slot_copier_catch_up(struct slot_copier *copier, struct err *err);

/* Copy the rest, or everything if the source has forgotten the earlier passes, and replace the
 * owner's volumes, which nothing may have open. If a volume is missing at the source, err->reason
 * is REASON_NO_SUCH_VOLUME or REASON_STORAGE_MISSING. */
int slot_copier_finish(struct slot_copier *copier, struct err *err);

/* Free @copier without blocking. With @tells_source, the source node is told that the copy is over;
 * set it unless the daemon is stopping. Returns the directory in which files may be left, which the
 * caller deletes and frees. */
char *slot_copier_free(struct slot_copier *copier, bool tells_source);

#endif
