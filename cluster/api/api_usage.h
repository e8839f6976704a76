/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_usage - the reply of stack.usage: what each stack uses on all nodes together.
 *
 * Its request is a name_request with a stack, or "" for all. The node that is called asks the
 * others with the same method, and they answer for themselves.
 */
#ifndef WHERRY_CLUSTER_API_API_USAGE_H
#define WHERRY_CLUSTER_API_API_USAGE_H

#include "store/quota/stack_quota.h"

/* Advice for a node without project quotas. */
#define DISK_QUOTA_HOW_TO                                                                          \
    "for exact limits, mount its data directory's file system with prjquota (ext4 needs 'tune2fs " \
    "-O project,quota' first)"

struct stack_usage {
    char *name;
    int64_t tasks;        /* that are placed on a node and meant to run */
    int64_t cpu_milli;    /* during the call */
    int64_t memory_bytes; /* without inactive file cache */
    int64_t swap_bytes;
    int64_t disk_bytes;
    int64_t disk_files;
    bool disk_incomplete;     /* a node is still counting its files */
    int64_t received_bytes;   /* by its current tasks, each since it was created */
    int64_t sent_bytes;       /* likewise */
    int64_t traffic_since_ms; /* when the oldest of them was; 0: it has none */
    struct quota_amounts quota;
    char *token; /* whose quota it shares; "": none */
} RECORD(stack_usage);

struct usage_node {
    char *name;
    char *error;         /* why its figures are missing; "": they are included */
    bool project_quotas; /* its kernel can enforce disk quotas */
} RECORD(usage_node);

struct stack_usage_reply {
    struct stack_usage *stacks; /* by name */
    size_t stacks_n;
    struct stack_usage *tokens; /* sums for the token quotas whose stacks are all listed */
    size_t tokens_n;
    struct usage_node *nodes; /* except witnesses */
    size_t nodes_n;
} RECORD(stack_usage_reply);

#endif
