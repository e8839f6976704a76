/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_build - the API methods that build images.
 *
 * A caller asks build.find which images exist already. For each of the others it sends the context
 * as a file set, calls build.start, and then build.read until the build is done. A build that
 * nobody reads for BUILD_SILENT_MS is canceled.
 *
 * The methods, as request -> reply:
 *
 *     build.find   build_find_request -> build_find_reply
 *     build.start  build_start_request -> build_start_reply
 *     build.read   build_read_request -> build_read_reply
 */
#ifndef WHERRY_CLUSTER_API_API_BUILD_H
#define WHERRY_CLUSTER_API_API_BUILD_H

#include "base/dockerfile/build_recipe.h"

enum {
    BUILD_SILENT_MS = 60000,
    BUILD_FIND_MS = 180000, /* a registry may be silent for long */
    BUILD_WAIT_MS = 500,    /* build.read waits this long for output */
};

/* An image that the caller needs. */
struct build_wish {
    char *image;
    char *service;    /* one that runs it */
    char **platforms; /* as in its recipe */
    size_t platforms_n;
    bool may_pull;    /* the file names the image: one that we did not build will do */
    bool no_registry; /* … but only if a node has it */
    char *deployed;   /* between nodes: the image that the service runs */
} RECORD(build_wish);

struct build_find_request {
    char *stack;
    struct build_wish *wishes;
    size_t wishes_n;
    char *node; /* the only node that may build; "": any */
    bool own;   /* between nodes: do not ask the other nodes */
} RECORD(build_find_request);

struct build_found {
    struct build_result *results; /* that a node still has */
    size_t results_n;
    bool foreign;      /* with may_pull: we never built it, but it is available */
    char *node;        /* the node that should build it; "": none can */
    char *platform;    /* … and its platform */
    char *problem;     /* why none can */
    int64_t rank;      /* between nodes: how suitable the node is */
    bool has_deployed; /* between nodes */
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
    char *id;             /* as build.start returned it */
    int64_t offset;       /* as the last reply returned it */
    bool cancel;          /* stop the build */
    int64_t agent_number; /* of the request that this answers */
    struct bytes agent_answer FIELD(.secret = true);
} RECORD(build_read_request);

struct build_read_reply {
    char *lines;                /* the build's output since the request's offset */
    int64_t offset;             /* to send in the next request */
    int64_t agent_number;       /* identifies @agent_request; 0: there is none */
    struct bytes agent_request; /* for the caller's SSH agent */
    bool done;
    int64_t code; /* wire number, 0: it was built */
    char *message;
    struct build_result result;
    char *reason; /* with a code: as in struct err */
    char *object;
} RECORD(build_read_reply);

#endif
