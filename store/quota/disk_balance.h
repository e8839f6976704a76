/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_balance - compute how much of each disk quota is left.
 *
 * A quota is not split between the nodes. Each node may use what the others have not reported, so
 * no write within the quota is refused, and no node alone can exceed it. Nodes that write at the
 * same moment can exceed it together, until their next reports.
 *
 * Only disk_balance_read() reads the store. The rest is pure.
 */
#ifndef WHERRY_STORE_QUOTA_DISK_BALANCE_H
#define WHERRY_STORE_QUOTA_DISK_BALANCE_H

#include "store/quota/disk_report.h"

struct buf;
struct store;

enum {
    /* After so many stops on one node, no task of the stack starts there until space is freed. */
    DISK_STOPS_MAX = 5,
};

struct disk_limit {
    char *title;   /* quota_title() */
    char **stacks; /* that it covers, previews too */
    size_t stacks_n;
    char **previews; /* those of them that do not count against the others */
    size_t previews_n;
    int64_t bytes;
    int64_t files;
} RECORD(disk_limit);

/* Free it with record_release(), or cleanup_of(disk_balance). */
struct disk_balance {
    struct disk_limit *limits;
    size_t limits_n;
    struct disk_report *reports;
    size_t reports_n;
} RECORD(disk_balance);

enum disk_level {
    DISK_BELOW,
    DISK_FULL, /* within the margin of a limit */
    DISK_OVER,
};

struct disk_amount {
    int64_t bytes;
    int64_t files;
};

/* What one stack has left of all its quotas. */
struct disk_room {
    const struct disk_limit *limit; /* the tightest, borrowed; NULL: it has no disk quota */
    enum disk_level level;
    struct disk_amount left;   /* negative when over */
    struct disk_amount margin; /* changes below this are noise: 1 % of a quota */
};

/* Read the quotas that limit disk space, and the nodes' reports. */
void disk_balance_read(struct store *store, struct disk_balance *ret_balance);

/* How many files a quota of @bytes allows: one for each 16 KiB, as ext4 has, and at least 10,000.
 */
int64_t disk_files_allowed(int64_t bytes);

/* The report of @node_id, or NULL. Borrowed. */
struct disk_report *disk_balance_report(const struct disk_balance *balance, int64_t node_id);

/* What @report, which may be NULL, says of @stack, or NULL. Borrowed. */
struct disk_use *disk_report_find(const struct disk_report *report, const char *stack);

/* True when @stack counts against @limit. */
bool disk_limit_covers(const struct disk_limit *limit, const char *stack);

/* What the stacks of @limit use on all nodes. */
struct disk_amount disk_balance_used(const struct disk_balance *balance,
                                     const struct disk_limit *limit);

/* Return what @stack has left. */
struct disk_room disk_balance_room(const struct disk_balance *balance, const char *stack);

/* Append "stack shop uses 1.2 GiB of its disk quota of 1 GiB", or the same about files if they are
 * scarcer. */
void disk_balance_describe(const struct disk_balance *balance, const struct disk_limit *limit,
                           struct buf *out);

#endif
