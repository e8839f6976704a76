/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_build - the build: section of a service (Compose Build Specification).
 *
 * No file that it names is opened here: whether the image has to be built is decided later.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_BUILD_H
#define WHERRY_CLI_COMPOSE_COMPOSE_BUILD_H

#include "base/dockerfile/build_recipe.h"

struct reader;

struct compose_build {
    int64_t service;       /* its index in the project */
    bool named;            /* by image:, so it may exist already */
    bool always;           /* pull_policy: build */
    char *context;         /* an absolute path, or the URL of a Git repository */
    char *dockerfile;      /* relative to the context; NULL: the default, or inline in @order */
    struct pair *contexts; /* additional ones, like the context */
    size_t contexts_n;
    struct pair *secret_files; /* ids and paths */
    size_t secret_files_n;
    struct pair *ssh; /* ids, and paths of keys or of an agent's socket; "": $SSH_AUTH_SOCK */
    size_t ssh_n;
    struct build_order order; /* without what the files above add */
    /* Errors and warnings about a @named image are reported only if it gets built. */
    char *mistake;
    char **warnings;
    size_t warnings_n;
} RECORD(compose_build);

/* Read the build: of every service, and name the images that have no name. The top level must have
 * been read. */
void compose_settle_builds(struct reader *r);

#endif
