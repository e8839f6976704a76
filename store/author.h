/* SPDX-License-Identifier: Apache-2.0 */
/*
 * author - identify who made a change to the cluster's state. The author is sent along with
 * the change's body (change.h), and is copied into the events and revisions that the change writes.
 *
 * The node that receives an API call fills in the author, from the token or from the caller's Unix
 * credentials. The author is plain text, so it outlives the token and the user. Pure functions; any
 * thread.
 */
#ifndef WHERRY_STORE_AUTHOR_H
#define WHERRY_STORE_AUTHOR_H

#include "base/record/record.h"

enum {
    AUTHOR_LEVEL = 10,       /* below this feature level, changes have no author */
    AUTHOR_NAME_SIZE = 160,  /* with the terminating NUL */
    AUTHOR_COMMIT_SIZE = 65, /* with the terminating NUL */
};

#define AUTHOR_AUTO_UPDATE   "automatic update"
#define AUTHOR_AUTO_ROLLBACK "automatic rollback"

/* This joins a person and the token of their login, as in "token ann via ui-494f714a". */
#define AUTHOR_VIA " via "

/* A token whose name begins with this is a login of whoever has created it. */
#define LOGIN_TOKEN_PREFIX "ui-"

/* Who made a change. It is empty for the cluster's routine work, such as placing tasks. */
struct author {
    char *name;   /* "token ci", "user alice on n1", or an AUTHOR_AUTO_* name */
    char *commit; /* the git commit that the caller says it deploys, or none */
} RECORD(author);

/* True for a full git hash: 40 (SHA-1) or 64 (SHA-256) lower-case hexadecimal digits. */
bool author_commit_is_valid(const char *commit);

/* True when @author names nobody and no commit. */
bool author_is_empty(const struct author *author);

/* Return the author's @name without the login that it may end with, as a new string. */
char *author_person(const char *name);

/* Replace @author by copies of @name and @commit, which may be NULL or point into @author. The name
 * is cut to fit AUTHOR_NAME_SIZE, and bytes that are not printable ASCII become '?'. An invalid
 * commit is left out. */
void author_set(struct author *author, const char *name, const char *commit);

#endif
