/* SPDX-License-Identifier: Apache-2.0 */
/*
 * staging - select files of a build context for one COPY, in a directory of their own.
 *
 * The context is untrusted, so its links are resolved inside it. Files are hard links, unless their
 * mode changes. Call these before anything runs in the sandbox. Blocking.
 */
#ifndef WHERRY_RUNTIME_BUILDER_STAGING_H
#define WHERRY_RUNTIME_BUILDER_STAGING_H

#include "base/dockerfile/dockerignore.h"
#include "runtime/builder/build.h"

struct staging {
    struct build *build;
    int context;           /* its top directory */
    const char *path;      /* where the files go */
    const char *directory; /* the same, as buildah sees it */
    const struct dockerignore *excluded;
    const char *mode;    /* a valid mode for dockerfile_chmod(), or NULL */
    bool parents;        /* keep each source's path, from a "/./" in it on */
    size_t *files;       /* counts those of the whole build */
    struct buf *sources; /* gets what buildah is to copy: JSON strings, each followed by a comma */
    size_t count;        /* private */
};

/* Stage what @source names. ERR_NOTFOUND if it has no wildcard and does not exist. */
int staging_add(struct staging *staging, const char *source, struct err *err);

/* True when @pattern matches a file below the directory @context. */
bool staging_matches(int context, const char *pattern);

#endif
