/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_call - helpers for the API methods that read from an off-site backup. Loop thread.
 */
#ifndef WHERRY_NODE_API_BACKUP_RESTORE_CALL_H
#define WHERRY_NODE_API_BACKUP_RESTORE_CALL_H

#include "node/backup/restore/backup_search.h"

struct api_call;

/* If this node is a witness (a node that only votes, and cannot read backups), pass the call @c
 * with its @request on to another node and return true. If it returns false, the caller still has
 * to answer @c. */
bool restore_call_is_forwarded(struct api_call *c, const void *request);

/* Return @path without leading slashes and "." components, for use as a path in a volume. The
 * caller frees the result. */
char *restore_call_clean_path(const char *path);

/* Fill *@ret with the API's description of the restore @row. The caller frees it with
 * record_release(). */
void restore_call_describe(struct store *store, const struct data_operation *row,
                           struct restore_info *ret);

#endif
