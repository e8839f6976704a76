/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_stack_usage - the reply of stack.usage: what each stack uses on all nodes together.
 *
 * The request is a name_request with a stack's name, or "" for all stacks. The called node calls
 * the same method on the other nodes, and each of them returns only its own usage.
 */
#ifndef WHERRY_CLUSTER_API_API_STACK_USAGE_H
#define WHERRY_CLUSTER_API_API_STACK_USAGE_H

#include "store/quota/stack_quota.h"

/* Advice for a node whose file system has no project quotas. */
#define DISK_QUOTA_HOW_TO                                                                          \
    "for exact limits, mount its data directory's file system with prjquota (ext4 needs 'tune2fs " \
    "-O project,quota' first)"

struct stack_usage {
    char *name;
    int64_t tasks;        /* the number of tasks that are placed on a node and meant to run */
    int64_t cpu_milli;    /* thousandths of a core, measured during the call */
    int64_t memory_bytes; /* without inactive file cache */
    int64_t swap_bytes;
    int64_t disk_bytes;
    int64_t disk_files;
    bool disk_incomplete;     /* a node is still counting its files */
    int64_t received_bytes;   /* received by the stack's current tasks since they were created */
    int64_t sent_bytes;       /* sent by the stack's current tasks since they were created */
    int64_t traffic_since_ms; /* when the oldest current task was created; 0: there are no tasks */
    struct quota_amounts quota;
    char *token; /* the token whose quota the stack shares; "": none */
} RECORD(stack_usage);

struct usage_node {
    char *name;
    char *error;         /* why its figures are missing; "": they are included */
    bool project_quotas; /* its kernel can enforce disk quotas */
} RECORD(usage_node);

struct stack_usage_reply {
    struct stack_usage *stacks; /* sorted by name */
    size_t stacks_n;
    struct stack_usage *tokens; /* sums for the token quotas whose stacks are all listed */
    size_t tokens_n;
    struct usage_node *nodes; /* all nodes except witnesses, which only vote and run no tasks */
    size_t nodes_n;
} RECORD(stack_usage_reply);

#endif
