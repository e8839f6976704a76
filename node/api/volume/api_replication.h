/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_replication - what the methods about volumes need to know of replicated ones. Loop thread.
 */
#ifndef WHERRY_NODE_API_VOLUME_API_REPLICATION_H
#define WHERRY_NODE_API_VOLUME_API_REPLICATION_H

#include "node/api/api.h"

/* Describe the copies of @volume in @ret, which stays zeroed for an ordinary volume. */
void api_describe_copies(struct store *store, const struct volume *volume, struct copies_info *ret);

/* If the volume @name is replicated, fail @c with ERR_UNSUPPORTED and return true. @action
 * completes the message "it cannot ...". Otherwise return false, and leave @c unanswered. */
bool api_refuse_replicated(struct api_call *c, const char *name, const char *action);

/* True after @c was refused, because volume @name is replicated and not mounted on this node. */
bool api_refuse_unmounted(struct api_call *c, const char *name);

/* True when @request is about a replicated volume as a whole; @c is then answered. */
bool api_remove_replicated(struct api_call *c, const struct volume_remove_request *request);

/* True when @change moves a replicated volume that has no current copy, or gives it a copy on a
 * third node. @c is then answered, in the latter case once that node has said whether it has room.
 */
bool api_move_replicated(struct api_call *c, const struct change_volume_home *change);

#endif
