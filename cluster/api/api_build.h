/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_build - the API methods that build images.
 *
 * A caller asks build.find which images exist already. For each missing image it uploads the build
 * context as a file set (base/fs/fileset.h), calls build.start, and then build.read until the build
 * is done. A build that nobody reads for BUILD_SILENT_MS is canceled. Fields marked "between nodes"
 * are used only when one node asks another.
 *
 * The methods, as request -> reply:
 *
 *     build.find   build_find_request -> build_find_reply
 *     build.start  build_start_request -> build_start_reply
 *     build.read   build_read_request -> build_read_reply
 */
#ifndef WHERRY_CLUSTER_API_API_BUILD_H
#define WHERRY_CLUSTER_API_API_BUILD_H

#include "base/dockerfile/recipe.h"

enum {
    BUILD_SILENT_MS = 60000,
    BUILD_FIND_MS = 180000, /* the timeout of build.find, which may wait for a slow registry */
    BUILD_WAIT_MS = 500,    /* build.read waits this long for output */
};

/* A "wish": an image that the caller needs. */
struct build_wish {
    char *image;
    char *service;    /* a service that runs the image */
    char **platforms; /* the platforms that its build settings ask for */
    size_t platforms_n;
    /* The Compose file names the image, so an image that the cluster did not build is acceptable.
     */
    bool may_pull;
    bool no_registry; /* with @may_pull: look only on the nodes, and ask no registry */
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
    struct build_result *results; /* earlier builds whose images a node still has */
    size_t results_n;
    bool foreign;      /* with may_pull: the image is available, but the cluster never built it */
    char *node;        /* the node that should build the image; "": no node can */
    char *platform;    /* the platform that @node would build for */
    char *problem;     /* why no node can build the image */
    int64_t rank;      /* between nodes: how suitable @node is; the highest rank wins */
    bool has_deployed; /* between nodes: the node has the image build_wish.deployed */
} RECORD(build_found);

struct build_find_reply {
    struct build_found *found; /* one for each wish */
    size_t found_n;
} RECORD(build_find_reply);

struct build_start_request {
    char *node;
    struct build_order order; /* what to build, and how (base/dockerfile/recipe.h) */
} RECORD(build_start_request);

struct build_start_reply {
    char *id;
} RECORD(build_start_reply);

struct build_read_request {
    char *node;
    char *id;             /* as build.start returned it */
    int64_t offset;       /* as the last reply returned it */
    bool cancel;          /* stop the build */
    int64_t agent_number; /* identifies the SSH agent request that @agent_answer answers */
    struct bytes agent_answer FIELD(.secret = true);
} RECORD(build_read_request);

struct build_read_reply {
    char *lines;                /* the build's output since the request's offset */
    int64_t offset;             /* to send in the next request */
    int64_t agent_number;       /* identifies @agent_request; 0: there is none */
    struct bytes agent_request; /* a request from the build to the caller's SSH agent */
    bool done;
    int64_t code; /* the error code, as numbered in the protocol; 0: the build succeeded */
    char *message;
    struct build_result result;
    char *reason; /* if the build failed, @reason and @object are as in struct err */
    char *object;
} RECORD(build_read_reply);

#endif
