/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_balance - compute how much of each disk quota is left.
 *
 * A quota is not split between the nodes. Each node may use all of the quota that the other nodes
 * have not reported as used, so no write within the quota is refused, and no node alone can exceed
 * it. Nodes that write at the same moment can exceed it together, until their next reports.
 *
 * Only disk_balance_read() reads the store. The other functions are pure.
 */
#ifndef WHERRY_STORE_QUOTA_DISK_BALANCE_H
#define WHERRY_STORE_QUOTA_DISK_BALANCE_H

#include "store/quota/disk_report.h"

struct buf;
struct store;

enum {
    /* After a node has stopped a stack's tasks this many times for exceeding the quota, no task of
     * the stack starts on that node until space is freed. */
    DISK_STOPS_MAX = 5,
};

/* One disk quota: its stacks may together use @bytes of space in at most @files files. */
struct disk_limit {
    char *title;   /* the quota's name, from quota_scope_title() */
    char **stacks; /* the stacks that the quota covers, including git previews */
    size_t stacks_n;
    /* The previews among @stacks. Their usage does not count against the other stacks. */
    char **previews;
    size_t previews_n;
    int64_t bytes;
    int64_t files;
} RECORD(disk_limit);

/* All disk quotas, and the nodes' usage reports. Free it with record_release() or
 * cleanup_of(disk_balance). */
struct disk_balance {
    struct disk_limit *limits;
    size_t limits_n;
    struct disk_report *reports;
    size_t reports_n;
} RECORD(disk_balance);

/* How a stack's usage compares with its quota. */
enum disk_level {
    DISK_BELOW, /* there is room */
    DISK_FULL,  /* less than disk_room.margin is left */
    DISK_OVER,  /* the quota is exceeded */
};

struct disk_amount {
    int64_t bytes;
    int64_t files;
};

/* What one stack has left of all its quotas. */
struct disk_room {
    const struct disk_limit *limit; /* the tightest quota, borrowed; NULL: the stack has none */
    enum disk_level level;
    struct disk_amount left;   /* negative if the quota is exceeded */
    struct disk_amount margin; /* 1 % of the quota; smaller changes are ignored as noise */
};

/* Read the quotas that limit disk space, and the nodes' reports. */
void disk_balance_read(struct store *store, struct disk_balance *ret_balance);

/* Return how many files a quota of @bytes allows: one for each 16 KiB, as on ext4, and at least
 * 10,000. */
int64_t disk_files_allowed(int64_t bytes);

/* Return the report of the node @node_id, or NULL. The result is borrowed. */
struct disk_report *disk_balance_report(const struct disk_balance *balance, int64_t node_id);

/* Return the entry for @stack in @report, or NULL. @report may be NULL. The result is borrowed. */
struct disk_use *disk_report_find(const struct disk_report *report, const char *stack);

/* True when @stack counts against @limit. */
bool disk_limit_covers(const struct disk_limit *limit, const char *stack);

/* Return the total that the stacks of @limit use on all nodes. */
struct disk_amount disk_balance_used(const struct disk_balance *balance,
                                     const struct disk_limit *limit);

/* Return how much space and how many files @stack has left under its quotas. */
struct disk_room disk_balance_room(const struct disk_balance *balance, const char *stack);

/* Append "stack shop uses 1.2 GiB of its disk quota of 1 GiB" to @out. If the number of files is
 * closer to its limit, describe that instead. */
void disk_balance_describe(const struct disk_balance *balance, const struct disk_limit *limit,
                           struct buf *out);

#endif
