/* SPDX-License-Identifier: Apache-2.0 */
/*
 * layer_data - find the data in a container's writable layer, and keep it as old data.
 *
 * base/container/written_files.h says what is data. The layer is untrusted and may be changing, so
 * no link is followed, no file is opened, and the work is bounded. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_LAYER_DATA_H
#define WHERRY_RUNTIME_VOLUME_LAYER_DATA_H

#include "base/container/written_files.h"

struct runtime;

enum {
    LAYER_DATA_ENTRIES_MAX = 100000,
    LAYER_DATA_COPY_MAX_BYTES = 256 << 20,
};

/* Fill the zeroed *@ret with the data in the directory @upper, which is mounted above @layers
 * (lowest first, NULL-terminated). Whatever lies beyond @entries_max entries counts as data, and
 * the size of a large tree is an underestimate. Returns the number of entries that were read. */
int64_t layer_data_find_in(const char *upper, char *const *layers, int64_t entries_max,
                           struct written_files *ret);

/* Do the same for container @id. One that does not exist has no data. */
int64_t layer_data_find(struct runtime *rt, const char *id, struct written_files *ret);

/* One directory that is to be kept. */
struct layer_data_order {
    const char *id;        /* of a container that does not run, and is about to be removed */
    const char *directory; /* from layer_data_find(); WRITTEN_ELSEWHERE must come last */
    const char *name;      /* of the old data, which does not exist yet */
    const char *reason;    /* for its note (old_data.h) */
    int64_t budget_bytes;  /* that a copy may take */
};

/* Durably turn a directory of a container into old data. It gets the image's files too, so that it
 * can become a volume at the same place, if there is room for a copy. Otherwise the written files
 * are only renamed. This needs no room unless volumes are on another disk. */
int layer_data_keep(struct runtime *rt, const struct layer_data_order *order, struct err *err);

/* Rename what is left of the layer of container @id to a new directory in DATA_DIR, whose path the
 * caller frees. This is for when layer_data_keep() has failed. */
int layer_data_set_aside(struct runtime *rt, const char *id, char **ret_path, struct err *err);

/* What this node has kept. */
struct layer_data_sum {
    int64_t directories, bytes;
    int64_t set_aside; /* the number of layers that are LAYER_DATA_ASIDE and a suffix */
};

#define LAYER_DATA_ASIDE "kept-files-"

/* Add up what the two functions above have kept, and nobody has deleted. */
struct layer_data_sum layer_data_sum(struct runtime *rt);

#endif
