/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_damage - collect the damage that 'restic check' reports, and find the affected snapshots.
 *
 * It comes from the text of restic's errors, so it is good for a report and for nothing else.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_DAMAGE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_DAMAGE_H

#include "runtime/restic/restic.h"

/* The lists may have repeats. */
struct restic_damage {
    char **packs; /* that are missing, altered or cut short */
    size_t packs_n;
    char **snapshots; /* the start of the IDs of those that cannot be decrypted */
    size_t snapshots_n;
    char **blobs; /* of files, which are in no index or in one of @packs */
    size_t blobs_n;
    char **trees; /* in one of @packs */
    size_t trees_n;
    bool lacks_trees; /* some are in no index */
    bool is_cut;      /* there was more than the lists can take */
} RECORD(restic_damage);

/* Add what the @line of a check's errors says to @damage. Pure. */
void restic_damage_note(struct restic_damage *damage, const char *line);

/* Find the snapshots that need what @damage lists, and add the blobs of its packs to it. This only
 * reads. If the search fails, @ret has those that were found until then. */
void restic_damage_trace(const struct restic *r, struct restic_damage *damage,
                         struct restic_affected *ret);

#endif
