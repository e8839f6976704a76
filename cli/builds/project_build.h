/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project_build - decide which images of a project have to be built, and build them.
 *
 * The rule depends on the keys that the service has in the Compose file:
 *
 *     build: alone          the image is built unless a node has one built from the same inputs
 *     build: and image:     as in Docker Compose, an existing image of that name is used if the
 *                           stack runs it, or if a node or the registry has it. Once the cluster
 *                           has built the image, the rule for "build: alone" applies
 *
 * If one image of the project is the base of another, the base is built first.
 */
#ifndef WHERRY_CLI_BUILDS_PROJECT_BUILD_H
#define WHERRY_CLI_BUILDS_PROJECT_BUILD_H

#include "cli/common/cli.h"
#include "cli/compose/compose.h"

struct build_options {
    bool build;    /* build even the images that could be pulled */
    bool no_build; /* use the last build, whatever has changed */
    bool pull;     /* ask registries for the base images, even if a node has them */
    bool no_cache; /* do not use the build cache */
    bool dry_run;  /* only report what would be built */
    /* The node to build on. If NULL, the cluster chooses one. */
    const char *node;
    /* The commit of a deploy from Git. If set, a warning is printed when an existing image is used
     * instead of building this commit. */
    const char *commit;
    struct arg_texts args; /* NAME=VALUE */
    char *const *services; /* build only these services and their base images; if empty, all */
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

/* Build the images that @project needs, and set its services to use them. @report, if not NULL,
 * gets an item for each image that is built ("build") or that needs no build ("reuse"). If the
 * project has no "build:" section, no request is sent to the cluster. */
int project_build(struct cli *cli, struct compose_project *project,
                  const struct build_options *options, struct plan_reply *report, struct err *err);

/* Move the items of @report to the front of @plan. */
void project_build_report(struct plan_reply *report, struct plan_reply *plan);

#endif
