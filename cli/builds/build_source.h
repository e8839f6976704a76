/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_source - read and upload the local files that an image is built from.
 *
 *     struct build_source source = {.build = build};
 *     build_source_open(&source, platform, err);     reads the Dockerfile
 *     build_source_scan(&source, err);               puts the contexts' digests into build->order
 *     build_source_send(cli, &source, label, err);   only if it has to be built
 *     build_source_release(&source);
 *
 * build->order is the build request for a node. Its recipe holds everything that decides what is in
 * the image (base/dockerfile/recipe.h).
 */
#ifndef WHERRY_CLI_BUILDS_BUILD_SOURCE_H
#define WHERRY_CLI_BUILDS_BUILD_SOURCE_H

#include "base/dockerfile/dockerfile.h"
#include "cli/common/files_scan.h"
#include "cli/compose/compose_build.h"

struct cli;

struct build_source {
    struct compose_build *build;
    struct dockerfile file;
    char *folder;    /* the directory of the build context */
    char *path;      /* the Dockerfile's path; NULL if its text is inline in the Compose file */
    char *checkouts; /* a temporary folder for Git repositories, or NULL */
    /* The number of repositories that were cloned into @checkouts. */
    size_t checkouts_n;
    struct files_scan *scans; /* the main build context, then the additional contexts */
    size_t scans_n;
    const char *agent; /* the socket of the SSH agent that the build may use, or NULL */
};

/* Return true if the Dockerfile of @build exists, as far as this machine can tell. */
bool build_source_exists(const struct compose_build *build);

/* Find the context, and parse the Dockerfile as it will be built on a node of @platform. */
int build_source_open(struct build_source *source, const char *platform, struct err *err);

/* Scan the build contexts, and store their digests in build->order.recipe. May be called again. */
int build_source_scan(struct build_source *source, struct err *err);

/* Add the secrets and SSH keys to build->order, and upload the parts of the contexts that the
 * cluster lacks. */
int build_source_send(struct cli *cli, struct build_source *source, const char *label,
                      struct err *err);

/* Free what @source owns, and remove its temporary Git checkouts. */
void build_source_release(struct build_source *source);

#endif
