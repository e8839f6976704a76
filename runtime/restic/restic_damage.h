/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_damage - collect the damage that 'restic check' reports, and find the affected snapshots.
 *
 * restic stores file contents as "blobs" and directories as "trees", and bundles both into "pack"
 * files. The damage is parsed from restic's error messages, so use it only to inform the user.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_DAMAGE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_DAMAGE_H

#include "runtime/restic/restic.h"

/* The IDs of the damaged objects. The lists may contain duplicates. */
struct restic_damage {
    char **packs; /* packs that are missing, altered or truncated */
    size_t packs_n;
    char **snapshots; /* ID prefixes of the snapshots that cannot be decrypted */
    size_t snapshots_n;
    char **blobs; /* blobs that no index lists, or that are in one of @packs */
    size_t blobs_n;
    char **trees; /* trees that are in one of @packs */
    size_t trees_n;
    bool lacks_trees; /* some trees are not listed in any index */
    bool is_cut;      /* the lists are incomplete, because there was too much damage */
} RECORD(restic_damage);

/* Parse one @line of the error output of 'restic check', and add any damage to @damage. Pure. */
void restic_damage_note(struct restic_damage *damage, const char *line);

/* Fill @ret with the snapshots that need the objects in @damage. Also adds the blobs of the damaged
 * packs to @damage. Does not change the repository. If the search fails, @ret has the snapshots
 * found so far. */
void restic_damage_trace(const struct restic *r, struct restic_damage *damage,
                         struct restic_affected *ret);

#endif
