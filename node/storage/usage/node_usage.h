/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_usage - what each stack uses on this node, read when somebody asks.
 *
 * It reads the kernel's counters from outside, so it does not wake a sleeping task. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_NODE_USAGE_H
#define WHERRY_NODE_STORAGE_USAGE_NODE_USAGE_H

#include "cluster/api/api_usage.h"

struct daemon;

enum {
    NODE_USAGE_DISK_MS = 2000, /* the wait for disk scans; after it, the last figures are used */
};

/* @usage is borrowed, and NULL if the daemon is stopping. */
typedef void (*node_usage_cb)(void *arg, const struct stack_usage_reply *usage);

/* Measure @stack (copied), or all if it is "", and call @cb later. @d must not be a witness. */
void node_usage_read(struct daemon *d, const char *stack, node_usage_cb cb, void *arg);

/* The row of @name in @reply, which is added if necessary. Borrowed until the next call. */
struct stack_usage *stack_usage_of(struct stack_usage_reply *reply, const char *name);

/* Add the figures of @part to @sum. */
void stack_usage_add(struct stack_usage *sum, const struct stack_usage *part);

#endif
