/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_replication - helpers with which the API's volume methods handle replicated volumes, which
 * have a copy on each of two nodes. Loop thread.
 */
#ifndef WHERRY_NODE_API_VOLUME_API_REPLICATION_H
#define WHERRY_NODE_API_VOLUME_API_REPLICATION_H

#include "node/api/api.h"

/* Describe the copies of @volume in @ret, which stays zeroed for an ordinary volume. */
void api_replication_describe(struct store *store, const struct volume *volume,
                              struct copies_info *ret);

/* If the volume @name is replicated, fail @c with ERR_UNSUPPORTED and return true. @action says
 * what the volume cannot do, such as "have snapshots", and goes into the error message. Otherwise
 * return false, and leave @c unanswered. */
bool api_replication_refuse(struct api_call *c, const char *name, const char *action);

/* If the volume @name is replicated and is not mounted on this node, fail @c with ERR_UNAVAILABLE
 * and return true. Otherwise return false, and leave @c unanswered. */
bool api_replication_refuse_unmounted(struct api_call *c, const char *name);

/* Handle the removal of a replicated volume: propose to remove both copies, or fail @c if @request
 * names only one of them. Returns true if this function answers @c, and false if the caller should
 * handle @request as an ordinary removal. */
bool api_replication_remove(struct api_call *c, const struct volume_remove_request *request);

/* Handle two special moves of a replicated volume. If the volume has no up-to-date copy to move
 * from, fail @c. If @change moves it to a node that has neither copy, check that the node has room,
 * and then propose @change. Returns true in these cases, in which this function answers @c.
 * Otherwise returns false. */
bool api_replication_move(struct api_call *c, const struct change_volume_home *change);

#endif
