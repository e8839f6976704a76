/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_build - the verbs that build images.
 *
 * A caller asks build.find which images exist already. For each of the others it sends the context
 * as a file set, calls build.start, and then build.read until the build is done. A build that
 * nobody reads for BUILD_SILENT_MS is canceled.
 */
#ifndef WHERRY_CLUSTER_API_API_BUILD_H
#define WHERRY_CLUSTER_API_API_BUILD_H

#include "base/dockerfile/recipe.h"

enum {
    BUILD_SILENT_MS = 60000,
    BUILD_FIND_MS = 180000, /* a registry may be silent for long */
    BUILD_WAIT_MS = 500,    /* build.read waits so long for news */
};

struct build_wish {
    char *image;
    char *service;    /* one that runs it */
    char **platforms; /* as in its recipe */
    size_t platforms_n;
    bool may_pull;    /* the file names the image: one that we did not build will do */
    bool no_registry; /* … but only if a member has it */
    char *deployed;   /* between members: the image that the service runs */
} RECORD(build_wish);

struct build_find_request {
    char *stack;
    struct build_wish *wishes;
    size_t wishes_n;
    char *node; /* the only member that may build; "": any */
    bool own;   /* between members: answer for yourself alone */
} RECORD(build_find_request);

struct build_found {
    struct build_result *results; /* that a member still has */
    size_t results_n;
    bool foreign;      /* with may_pull: we never built it, but it can be had */
    char *node;        /* the member that should build it; "": none can */
    char *platform;    /* … and its platform */
    char *problem;     /* why none can */
    int64_t rank;      /* between members: how well this one suits */
    bool has_deployed; /* between members */
} RECORD(build_found);

struct build_find_reply {
    struct build_found *found; /* one for each wish */
    size_t found_n;
} RECORD(build_find_reply);

struct build_start_request {
    char *node;
    struct build_order order;
} RECORD(build_start_request);

struct build_start_reply {
    char *id;
} RECORD(build_start_reply);

struct build_read_request {
    char *node;
    char *id;
    int64_t offset; /* of the last reply */
    bool cancel;
    int64_t agent_number; /* of the request that this answers */
    struct bytes agent_answer FIELD(.secret = true);
} RECORD(build_read_request);

struct build_read_reply {
    char *lines;
    int64_t offset;
    int64_t agent_number;
    struct bytes agent_request; /* for the caller's SSH agent */
    bool done;
    int64_t code; /* wire number, 0: it was built */
    char *message;
    struct build_result result;
    char *reason; /* with a code: as in struct err */
    char *object;
} RECORD(build_read_reply);

#endif
