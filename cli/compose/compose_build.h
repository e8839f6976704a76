/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_build - read the build: section of a service (Compose Build Specification).
 *
 * The build context and the Dockerfile are not opened here, because whether the image has to be
 * built is decided later.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_BUILD_H
#define WHERRY_CLI_COMPOSE_COMPOSE_BUILD_H

#include "base/dockerfile/recipe.h"

struct reader;

struct compose_build {
    int64_t service; /* the index of the service in the project */
    bool named;      /* the service also has image:, so the image may exist already */
    bool always;     /* always build the image (pull_policy: build) */
    char *context;   /* an absolute path, or the URL of a Git repository */
    /* The Dockerfile's path, relative to the context. NULL means the default name, or that @order
     * holds the Dockerfile's text. */
    char *dockerfile;
    struct pair *contexts; /* additional contexts: each name with its path or URL */
    size_t contexts_n;
    struct pair *secret_files; /* build secrets: each id with the path of its file */
    size_t secret_files_n;
    /* Each SSH id with the path of a key or of an agent's socket. "" means $SSH_AUTH_SOCK. */
    struct pair *ssh;
    size_t ssh_n;
    struct build_order order; /* the build request, still without the content of these files */
    /* If @named is set, the section's first error and its warnings are saved here. They are
     * reported only if the image gets built. */
    char *mistake;
    char **warnings;
    size_t warnings_n;
} RECORD(compose_build);

/* Read the build: section of every service. A service that has build: but no image: gets the image
 * name "PROJECT-SERVICE". Call this after the file's top level has been read. */
void compose_build_settle(struct reader *r);

#endif
