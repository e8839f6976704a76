/* SPDX-License-Identifier: Apache-2.0 */
/*
 * builder - build an image from a Dockerfile with buildah, in a sandbox (build_sandbox.h).
 *
 * Base images come through this machine's image store, so buildah sees no registry and no login.
 * The result is loaded like any untrusted archive. The "order" (struct build_order) says what to
 * build, and the "host" (struct build_host) is the code that runs the build. Up to
 * BUILDER_LANES builds run at a time, but only one for each stack, and further ones block.
 * Blocking; any thread.
 *
 * Files below data_dir/builds:
 *     work/                the sandbox of the build in the first lane; work-1/ and so on likewise
 *     caches/STACK/        buildah's layers; a build cannot see or spoil those of another stack
 *     results/HEX          the last result for a stack and an image's name
 */
#ifndef WHERRY_RUNTIME_BUILDER_BUILDER_H
#define WHERRY_RUNTIME_BUILDER_BUILDER_H

#include "base/dockerfile/recipe.h"
#include "base/net/netip.h"

struct egress_rule;
struct runtime;

enum {
    BUILD_AGENT_MAX = 256 << 10, /* the most bytes in a message to or from an SSH agent */
    BUILDER_LANES = 4,           /* each has its own directories, network namespace and cgroup */
};

/* What a build needs from whoever runs it. The callbacks are called on the build's thread. */
struct build_host {
    const char *name;                    /* the name that the built image gets */
    const struct network_prefix *closed; /* addresses that the build must not reach */
    size_t closed_n;
    /* The subnet of the network that the build joins (build.network), or NULL. The build may reach
     * it even if it is in @closed. */
    const struct network_prefix *joined;
    const struct egress_rule *egress; /* further limits on outgoing connections, or NULL */
    /* The addresses of the cluster's nodes, which the entry "internet" of @egress does not cover.
     */
    const struct network_prefix *nodes;
    size_t nodes_n;
    int64_t now_ms;                               /* the time to record as the time of the build */
    void (*on_line)(void *arg, const char *line); /* gets each line of the build's output */
    bool (*is_wanted)(void *arg);                 /* returns false to cancel the build */
    /* Fail if the build may not start from @image. If this is NULL, all images are allowed. */
    int (*check_image)(void *arg, const char *image, struct err *err);
    /* Send @message to the caller's SSH agent, and replace it with the answer. Returns false if
     * there is no answer. */
    bool (*ask_agent)(void *arg, struct buf *message);
    void *arg;
};

/* Return the name of a program that builds need and this machine lacks, or NULL. The string is
 * static. */
const char *builder_lacks(void);

/* Return the default limits of a build. */
struct build_limits builder_defaults(void);

/* Return this machine's platform if it is one of the @n @platforms, or if @n is 0. Otherwise return
 * NULL. The caller frees the result. */
char *builder_platform(char *const *platforms, size_t n);

/* Build the image that @order describes, and add it durably to this machine's image store.
 * order->stack must be a valid stack name. The error of a failed step begins with the Dockerfile's
 * name and line. */
int builder_run(struct runtime *rt, const struct build_order *order, const struct build_host *host,
                struct build_result *ret, struct err *err);

/* --- build_cache.c --- */

/* Read the result of the last build of @image by @stack on this machine into @ret. Returns false if
 * there was no such build. */
bool builder_last(const struct runtime *rt, const char *stack, const char *image,
                  struct build_result *ret);

/* Return how many bytes of disk space builds may still use. The result is 0 or less if none is
 * left. */
int64_t builder_room(const struct runtime *rt);

/* Remove the leftovers of a build whose daemon was killed. Running builds are not disturbed. */
void builder_sweep(struct runtime *rt);

/* Delete all cached layers, and return their size in bytes. With @dry_run, only return the size.
 * The caches that builds are using are left out. */
int64_t builder_prune(struct runtime *rt, bool dry_run);

#endif
