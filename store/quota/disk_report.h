/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_report - how much of one node's disk the stacks with a disk quota use.
 *
 * A node updates its row only when a figure has changed noticeably, so an idle cluster writes
 * nothing. The row stays while the node is down, as the data does. disk_balance.h adds the
 * rows up.
 */
#ifndef WHERRY_STORE_QUOTA_DISK_REPORT_H
#define WHERRY_STORE_QUOTA_DISK_REPORT_H

#include "base/record/record.h"

enum {
    DISK_REPORT_STACKS_MAX = 10000,
};

struct disk_use {
    char *stack;
    int64_t bytes; /* the disk space that the stack uses on this node */
    int64_t files; /* the number of its files there */
    int64_t stops; /* how often the node stopped tasks since the stack exceeded its quota */
    /* Some of the stack's data here is only monitored, because the kernel does not limit it. */
    bool watched;
} RECORD(disk_use);

struct disk_report {
    int64_t id;          /* the node's ID */
    bool project_quotas; /* the node's file system supports project quotas */
    struct disk_use *stacks;
    size_t stacks_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(disk_report);

/* A node replaces its row. */
struct change_disk_report {
    struct disk_report report;
} RECORD(change_disk_report);

#endif
