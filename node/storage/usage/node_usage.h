/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_usage - measures on request the CPU, memory, disk and network usage of each stack on this
 * node.
 *
 * It reads the kernel's counters from outside the containers, so it does not wake a task that was
 * put to sleep while idle. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_NODE_USAGE_H
#define WHERRY_NODE_STORAGE_USAGE_NODE_USAGE_H

#include "cluster/api/api_stack_usage.h"

struct daemon;

enum {
    /* How long to wait for disk scans before the previous figures are used. */
    NODE_USAGE_DISK_MS = 2000,
};

/* @usage is borrowed, and NULL if the daemon is stopping. */
typedef void (*node_usage_cb)(void *arg, const struct stack_usage_reply *usage);

/* Measure @stack, or all stacks if it is "", and call @cb later with the result. @stack is copied.
 * @d must not be a witness (a node that only votes, and runs no containers). */
void node_usage_read(struct daemon *d, const char *stack, node_usage_cb cb, void *arg);

/* Return the entry of the stack @name in @reply, and add it if it is missing. The pointer is valid
 * until the next call. */
struct stack_usage *stack_usage_of(struct stack_usage_reply *reply, const char *name);

/* Add the figures of @part to @sum. */
void stack_usage_add(struct stack_usage *sum, const struct stack_usage *part);

#endif
