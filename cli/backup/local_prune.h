/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_prune - delete the expired backups of an append-only target, with this machine's restic.
 *
 * The credentials that can delete never reach a node. The cluster says which backups have expired,
 * but it may be compromised, so some backups are kept regardless.
 */
#ifndef WHERRY_CLI_BACKUP_LOCAL_PRUNE_H
#define WHERRY_CLI_BACKUP_LOCAL_PRUNE_H

#include "cluster/api/api_offsite.h"

struct json_t;

/* Everything is borrowed. */
struct local_prune {
    const struct offsite_access *access;
    const char *ca; /* certificates to trust, in PEM; may be NULL */
    int64_t keep_within_ms;
};

/* Return the target in @list that has this repository; borrowed. NULL with an error if none has, or
 * if that one is not append-only. */
const struct offsite_target_info *local_prune_find_target(const struct local_prune *prune,
                                                          const struct offsite_list_reply *list,
                                                          struct err *err);

/* Return the IDs to delete among @snapshots, which is the output of `restic snapshots --json`. They
 * are expired at @target and older than @before_ms. The last one before that time of each volume
 * stays, and so does each image that a remaining state needs. Free only the array. Pure. */
const char **local_prune_choose(const struct json_t *snapshots,
                                const struct offsite_target_info *target, int64_t before_ms,
                                size_t *ret_n);

/* Delete those backups of @target and their data. Returns how many they were, or an error. */
int local_prune_run(const struct local_prune *prune, const struct offsite_target_info *target,
                    struct err *err);

#endif
