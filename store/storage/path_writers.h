/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_writers - the tasks of a node that may be writing to host paths.
 *
 * Call these functions from the store's thread.
 */
#ifndef WHERRY_STORE_STORAGE_PATH_WRITERS_H
#define WHERRY_STORE_STORAGE_PATH_WRITERS_H

#include "store/store.h"

struct path_writer {
    char *path;
    char *service; /* "app.web" */
    bool ending;   /* the task is being stopped */
};

struct path_writers {
    struct path_writer *list;
    size_t n;
};

/* Return an entry for each unfinished task of node @node_id and each host path that ties the task
 * to that node because it may write there (host_path.h). */
struct path_writers path_writers_of(struct store *store, int64_t node_id);

/* Return true if any entry of @writers is for @path, which must be normalized by host_path_clean().
 */
bool path_writers_have(const struct path_writers *writers, const char *path);

/* Free the list and zero it. */
void path_writers_release(struct path_writers *writers);
#define cleanup_path_writers __attribute__((cleanup(path_writers_release)))

#endif
