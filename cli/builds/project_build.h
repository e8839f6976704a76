/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project_build - decide which images of a project have to be built, and build them.
 *
 *     build: alone          built unless a node has an image of the same recipe
 *     build: and image:     as with Docker Compose, an image of that name that the stack runs, or
 *                           that a node or its registry has, is used. Once the cluster has built
 *                           it, it is treated like the first kind
 *
 * An image that starts from another one of the project is built after it.
 */
#ifndef WHERRY_CLI_BUILDS_PROJECT_BUILD_H
#define WHERRY_CLI_BUILDS_PROJECT_BUILD_H

#include "cli/common/cli.h"
#include "cli/compose/compose.h"

struct build_options {
    bool build;    /* also images that could be pulled */
    bool no_build; /* use the last build, whatever has changed */
    bool pull;
    bool no_cache;
    bool dry_run; /* only report what would be built */
    const char *node;
    const char *commit;    /* of a deploy from git, whose user expects the commit's code to run */
    struct arg_texts args; /* NAME=VALUE */
    char *const *services; /* only these, and what they start from; none: all */
    size_t services_n;
};

/* The options that deploy and plan share, for a struct with a member "builds". */
#define BUILD_OPTIONS(type)                                                                        \
    ARG_OPTION(type, ARG_FLAG, builds.build, 0, "build", NULL,                                     \
               "build from source even if the image in image: exists"),                            \
        ARG_OPTION(type, ARG_FLAG, builds.no_build, 0, "no-build", NULL,                           \
                   "do not build; use the most recently built images"),                            \
        ARG_OPTION(type, ARG_TEXTS, builds.args, 0, "build-arg", "NAME=VALUE",                     \
                   "set a build argument (repeatable)")

/* Build what @project needs, and bind its services to the images. @report, if not NULL, gets an
 * item for each image that is built ("build") or that needs no build ("reuse"). A project without a
 * build: costs no call. */
int project_build(struct cli *cli, struct compose_project *project,
                  const struct build_options *options, struct plan_reply *report, struct err *err);

/* Move the items of @report to the front of @plan. */
void project_build_report(struct plan_reply *report, struct plan_reply *plan);

#endif
