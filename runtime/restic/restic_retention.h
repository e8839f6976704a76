/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_retention - which snapshots a retention policy no longer covers. Pure.
 *
 * restic's own policies differ between its versions, and cannot leave out a path.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H

#include "runtime/restic/restic.h"

struct restic_retention {
    int64_t hourly, daily, weekly, monthly;
};

/* The IDs of the snapshots of @cluster that @keep does not cover, for each path, among the @n
 * @snapshots, which are oldest first. They are borrowed; the caller frees the array.
 *
 * The newest one, all of the 24 hours before it, and those below /images stay. Periods are in UTC.
 * Snapshots from after @now_ms stay, and displace none. Leave out failed snapshots, or they take
 * the place of good ones. */
const char **restic_retention_expired(const struct restic_snapshot *snapshots, size_t n,
                                      const char *cluster, const struct restic_retention *keep,
                                      int64_t now_ms, size_t *ret_n);

#endif
