/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_prune - delete the expired backups of an append-only target, with this machine's
 * restic.
 *
 * The credentials that can delete never reach a node. The cluster says which backups have expired,
 * but it may be compromised, so some backups are kept regardless.
 */
#ifndef WHERRY_CLI_BACKUP_LOCAL_PRUNE_H
#define WHERRY_CLI_BACKUP_LOCAL_PRUNE_H

#include "cluster/api/api_offsite.h"

struct json_t;

/* The repository to prune, and how to prune it. All pointers are borrowed. */
struct local_prune {
    const struct offsite_access *access;
    const char *ca;         /* certificates to trust, in PEM; may be NULL */
    int64_t keep_within_ms; /* backups younger than this are kept, whatever the cluster says */
};

/* Return the target in @list that uses the repository of @prune. The result is borrowed. Returns
 * NULL and sets @err if no target uses the repository, or if the target is not append-only. */
const struct offsite_target_info *local_prune_find_target(const struct local_prune *prune,
                                                          const struct offsite_list_reply *list,
                                                          struct err *err);

/* Return the IDs to delete among @snapshots, which is the output of `restic snapshots --json`. A
 * snapshot is chosen if @target lists it as expired and it is older than @before_ms. Each volume's
 * newest snapshot before that time is kept. So is each image that a remaining backup of the
 * cluster's state needs. The caller frees the array, but not the IDs. Pure. */
const char **local_prune_choose(const struct json_t *snapshots,
                                const struct offsite_target_info *target, int64_t before_ms,
                                size_t *ret_n);

/* Delete the backups of @target that local_prune_choose() selects, and their data. Returns the
 * number of deleted backups, or an error. */
int local_prune_run(const struct local_prune *prune, const struct offsite_target_info *target,
                    struct err *err);

#endif
