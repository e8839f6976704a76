/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_retention - which snapshots a retention policy no longer covers. Pure.
 *
 * restic's own policies differ between its versions, and cannot leave out a path.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_RETENTION_H

#include "runtime/restic/restic.h"

/* The IDs that restic_forget_old() forgets among the @n @snapshots, which are oldest first. They
 * are borrowed; the caller frees the array. Snapshots from after @now_ms stay, and displace none.
 */
const char **restic_retention_expired(const struct restic_snapshot *snapshots, size_t n,
                                      const char *cluster, const struct restic_retention *keep,
                                      int64_t now_ms, size_t *ret_n);

#endif
