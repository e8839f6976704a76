/* SPDX-License-Identifier: Apache-2.0 */
/*
 * undone_release - find the release that a rollback has undone since git last deployed the stack.
 *
 * A revision is one version of a service's spec. A release is a revision that a deploy or an
 * automatic update has made. Restarts and rollbacks make revisions too, which only repeat a
 * release. Only reads the store.
 */
#ifndef WHERRY_STORE_GIT_UNDONE_RELEASE_H
#define WHERRY_STORE_GIT_UNDONE_RELEASE_H

#include "store/git/git_source.h"

struct store;

struct undone_release {
    struct spec spec;     /* the spec of the newest release, which no longer runs */
    char *running_commit; /* the commit of the release that runs instead; "": not from git */
    int64_t running_ms;   /* when the running release was deployed */
    int64_t undone_ms;    /* when the undone release was deployed */
} RECORD(undone_release);

/* Return true and fill @ret if @service was rolled back since git last deployed its stack. @row is
 * the git row of that stack. Release @ret with record_release(). */
bool undone_release_find(struct store *store, const struct git_stack *row,
                         const struct service *service, struct undone_release *ret);

/* Like undone_release_find(), for the first service in the stack of @row that was rolled back.
 * @ret->running_commit is the latest commit from before the undone release that any service of the
 * stack runs. */
bool undone_release_find_any(struct store *store, const struct git_stack *row,
                             struct undone_release *ret);

#endif
