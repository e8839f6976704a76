/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_quota - the reply of quota.list. The requests that set and remove quotas are defined in
 * store/quota/stack_quota.h.
 *
 * The methods, as request -> reply:
 *
 *     quota.set     change_quota_set -> empty
 *     quota.list    empty -> quota_list_reply
 *     quota.remove  change_quota_remove -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_QUOTA_H
#define WHERRY_CLUSTER_API_API_QUOTA_H

#include "store/quota/stack_quota.h"

struct quota_node_info {
    char *node;
    struct quota_grant grant; /* this node's share of the quota */
} RECORD(quota_node_info);

struct quota_info {
    enum quota_kind kind;
    char *name;
    char **stacks
        FIELD(.scope = SCOPE_STACK); /* the stacks that the quota covers and the caller may see */
    size_t stacks_n;
    struct quota_amounts limits;
    struct quota_amounts declared; /* what the services claim (store/quota/quota_demand.h) */
    char *excess;                  /* how @declared exceeds @limits, as text; "": it does not */
    struct quota_node_info *nodes;
    size_t nodes_n;
    int64_t disk_used_bytes; /* as the nodes report it; 0 if there is no disk limit */
    char **disk_watched_on;  /* the nodes whose kernels cannot enforce the disk limit */
    size_t disk_watched_on_n;
    char **previews FIELD(.scope = SCOPE_STACK); /* the git preview stacks of @stacks, which count
                                                    against the quota too */
    size_t previews_n;
    bool is_user; /* @name is that of a user, not of a token */
} RECORD(quota_info);

struct quota_list_reply {
    struct quota_info *quotas;
    size_t quotas_n;
    /* For each stack of a limited token: the shares that no quota names. */
    struct quota_info *default_shares;
    size_t default_shares_n;
} RECORD(quota_list_reply);

#endif
