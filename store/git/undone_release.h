/* SPDX-License-Identifier: Apache-2.0 */
/*
 * undone_release - find the release that a rollback has undone since git last deployed the stack.
 *
 * A release is a revision that a deploy or an automatic update has made. Restarts and rollbacks
 * make revisions too, which only repeat a release. Only reads the store.
 */
#ifndef WHERRY_STORE_GIT_UNDONE_RELEASE_H
#define WHERRY_STORE_GIT_UNDONE_RELEASE_H

#include "store/git/git_source.h"

struct store;

struct undone_release {
    struct spec spec;     /* of the newest release, which no longer runs */
    char *running_commit; /* of the release that runs instead; "": it is not from git */
    int64_t running_ms;   /* when that was deployed */
    int64_t undone_ms;    /* and when the newest release was */
} RECORD(undone_release);

/* Return true and fill @ret if @service, of the stack of @row, was rolled back since that was last
 * deployed. Release @ret with record_release(). */
bool undone_release_find(struct store *store, const struct git_stack *row,
                         const struct service *service, struct undone_release *ret);

/* The same for the first service of that stack which was rolled back. The running commit is the
 * latest that any of its services has from before the undone release. */
bool undone_release_find_any(struct store *store, const struct git_stack *row,
                             struct undone_release *ret);

#endif
