/* SPDX-License-Identifier: Apache-2.0 */
/*
 * builder - build an image from a Dockerfile with buildah, in a sandbox (sandbox.h).
 *
 * Base images come through this machine's image store, so buildah sees no registry and no login.
 * The result is loaded like any untrusted archive. One build runs at a time. Blocking; any thread.
 *
 * Files below data_dir/builds:
 *     work/                the sandbox of the build that runs
 *     caches/STACK/        buildah's layers; a build cannot see or spoil those of another stack
 *     results/HEX          the last result for a stack and an image's name
 */
#ifndef WHERRY_RUNTIME_BUILDER_BUILDER_H
#define WHERRY_RUNTIME_BUILDER_BUILDER_H

#include "base/dockerfile/build_recipe.h"
#include "base/net/netip.h"

struct egress_rule;
struct runtime;

enum {
    BUILD_AGENT_MAX = 256 << 10, /* bytes of a message to or from an SSH agent */
};

/* What a build needs from whoever runs it. The callbacks come on the build's thread. */
struct build_host {
    const char *name;                    /* under which the image is listed */
    const struct network_prefix *closed; /* addresses that the build must not reach */
    size_t closed_n;
    const struct network_prefix *joined; /* those that it reaches all the same; NULL: none */
    const struct egress_rule *egress;    /* narrows that further, if it restricts anything */
    const struct network_prefix *nodes;  /* that the rule's "internet" excludes */
    size_t nodes_n;
    int64_t now_ms;
    void (*on_line)(void *arg, const char *line);
    bool (*is_wanted)(void *arg);
    /* Fail if the build may not start from @image. NULL allows all. */
    int (*check_image)(void *arg, const char *image, struct err *err);
    /* Replace @message, for the caller's SSH agent, by its answer. False: there is none. */
    bool (*ask_agent)(void *arg, struct buf *message);
    void *arg;
};

/* A program that builds need and this machine lacks, or NULL. Static. */
const char *builder_lacks(void);

/* The limits of a build that names none. */
struct build_limits builder_defaults(void);

/* This machine's platform if it is one of the @n @platforms, or if there are none; else NULL. The
 * caller frees it. */
char *builder_platform(char *const *platforms, size_t n);

/* Build @order, whose stack is a valid name, and list the image durably. The error of a failed step
 * begins with the Dockerfile's name and line. */
int builder_run(struct runtime *rt, const struct build_order *order, const struct build_host *host,
                struct build_result *ret, struct err *err);

/* --- build_cache.c --- */

/* What @stack built last under the name @image on this machine. False: nothing. */
bool builder_last(const struct runtime *rt, const char *stack, const char *image,
                  struct build_result *ret);

/* Bytes of the disk that builds may still take; 0 or less: none. */
int64_t builder_room(const struct runtime *rt);

/* Remove what a daemon that was killed during a build left. Does nothing while a build runs. */
void builder_sweep(struct runtime *rt);

/* Delete all cached layers, unless @dry_run or a build runs, and return their size in bytes. */
int64_t builder_prune(struct runtime *rt, bool dry_run);

#endif
