/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_rules - when a member writes a backup by itself, under which name, and which ones go.
 *
 * The name of such a file says what is in it, so that a listing sorts and nothing has to be opened:
 *
 *     f1aae353-20261218T031204Z-4711-n2.backup     cluster, time (UTC), index of the state, member
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_BACKUP_RULES_H
#define WHERRY_NODE_BACKUP_STATE_BACKUP_RULES_H

#include "base/time/cron.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    BACKUP_NAME_BYTES = 160,
    BACKUP_CLUSTER_DIGITS = 8,     /* of the cluster's uuid */
    BACKUP_JITTER_MS = 10 * 60000, /* members write within so long of each other, at most */
    BACKUP_PAUSE_MS = 60 * 60000,  /* between two, unless the schedule has them closer */
    BACKUP_RETRY_MIN_MS = 5000,    /* after the first failure; doubled after each */
    BACKUP_RETRY_MAX_MS = 60 * 60000,
};

/* One file. */
struct backup_file {
    char cluster[BACKUP_CLUSTER_DIGITS + 1];
    int64_t at_ms; /* whole seconds */
    int64_t index;
    char node[64];
    int64_t size;
};

/* What the schedule is counted from. */
struct backup_times {
    int64_t last_ms;    /* when there was a backup of all there was; 0: never */
    int64_t start_ms;   /* when this process began to look */
    int64_t settled_ms; /* uptime at @last_ms, when that was in this process; 0: it was before */
};

/* When the next backup is due, by a clock that shows @now_ms on a machine that is up for @boot_ms;
 * not after @now_ms: now. INT64_MAX: never.
 *
 * All times that were missed count as one. Members take their turns: each waits for a part of
 * BACKUP_JITTER_MS that its id gives, also after a start at which a time had been missed. A clock
 * that was put back begins anew, which moves @times; one that jumps to and fro makes no more
 * than one backup in BACKUP_PAUSE_MS. */
int64_t backup_due_ms(struct backup_times *times, const struct cron *cron, const struct zone *zone,
                      int64_t node_id, int64_t now_ms, int64_t boot_ms);

/* How long to wait after the @failures-th failure in a row. */
int64_t backup_retry_ms(int64_t failures);

/* The name of @file, to @out. */
void backup_name_format(const struct backup_file *file, char out[BACKUP_NAME_BYTES]);

/* What @name says; false: it is no such name. The size is not touched. */
bool backup_name_parse(const char *name, struct backup_file *ret);

/* Sort @files, the newest state first, and say how many of them stay: at most @keep, with at most
 * @max_bytes together, and always the first. */
size_t backup_files_kept(struct backup_file *files, size_t n, int64_t keep, int64_t max_bytes);

#endif
