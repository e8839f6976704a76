/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_check - check a repository, and note what is damaged. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_CHECK_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_CHECK_H

#include "runtime/restic/restic.h"

struct restic_damage {
    char **packs; /* that exist, but are altered or cut short */
    size_t packs_n;
    char **bad_blobs; /* in those, as far as restic names them */
    size_t bad_blobs_n;
    char **snapshots; /* the start of the IDs of those that cannot be decrypted */
    size_t snapshots_n;
    char **missing_blobs; /* that files need, but no index has; with repeats */
    size_t missing_blobs_n;
    bool lacks_trees;
} RECORD(restic_damage);

/* As restic_check(); with @parts 0 it reads no data. It adds to @damage, also when it fails. */
int restic_check_for(const struct restic *r, int64_t part, int64_t parts,
                     struct restic_damage *damage, struct err *err);

#endif
