/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_retention - which snapshots a retention policy no longer covers. Pure.
 *
 * restic's own policies differ between its versions, and cannot leave out a path.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H

#include "runtime/restic/restic.h"

/* For how many hours, days, weeks and months to keep the newest snapshot of each. Periods without a
 * snapshot do not count. */
struct restic_retention {
    int64_t hourly, daily, weekly, monthly;
};

/* Return the IDs of the snapshots of @cluster that the policy @keep no longer covers. The policy
 * applies to each path separately. The @n @snapshots must be sorted oldest first. The caller frees
 * the array; the IDs in it are borrowed.
 *
 * A path's newest snapshot, the snapshots of the 24 hours before it, and all snapshots below
 * /images are always kept. Periods are in UTC. Snapshots dated after @now_ms are kept, and do not
 * count towards the policy. Do not pass failed snapshots, or they will be kept in place of good
 * ones. */
const char **restic_retention_expired(const struct restic_snapshot *snapshots, size_t n,
                                      const char *cluster, const struct restic_retention *keep,
                                      int64_t now_ms, size_t *ret_n);

#endif
