/* SPDX-License-Identifier: Apache-2.0 */
/*
 * staging - collect the source files of one Dockerfile COPY in a staging directory.
 *
 * Afterwards, copying the wildcard STAGING_SOURCES below that directory has the effect of the COPY.
 * The source tree is untrusted, so its links are resolved inside it. Nothing else may write to
 * either tree meanwhile. Blocking.
 */
#ifndef WHERRY_BASE_DOCKERFILE_STAGING_H
#define WHERRY_BASE_DOCKERFILE_STAGING_H

#include "base/dockerfile/dockerignore.h"

#include <stdint.h>

struct err;

#define STAGING_SOURCES "/*/*"

struct staging {
    int top;          /* the directory of the source tree */
    const char *path; /* the staging directory */
    /* The rules for the files of the source tree that are left out. */
    const struct dockerignore *excluded;
    const char *mode; /* a valid mode for chmod_mode_apply(), or NULL */
    bool parents;     /* COPY --parents: keep each source's path, or its part after "/./" */
    /* True if the source tree is a stage or an image, whose files are copied with their owners and
     * extended attributes. The files of a build context are hard-linked instead, unless their mode
     * changes. */
    bool of_stage;
    /* Called before each file or directory, with the bytes it will take. An error stops the work.
     * May be NULL. */
    int (*on_file)(void *arg, int64_t bytes, struct err *err);
    void *arg;
    size_t count; /* how many files and directories the sources have matched so far */
};

/* Put the files that match @source below staging->path. @source is one source argument of the COPY.
 * Fails with ERR_NOTFOUND if @source has no wildcard and does not exist, and with ERR_TOOBIG if it
 * matches too many files. */
int staging_add(struct staging *staging, const char *source, struct err *err);

/* True when @pattern matches a file below the directory @top. */
bool staging_matches(int top, const char *pattern);

#endif
