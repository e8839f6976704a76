/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_archive - keeps the usage history of this node in the directory "usage" of its data.
 *
 * A file "hour-N" is the Nth hour since the epoch in steps of two minutes. Once a day has ended,
 * its hours are also combined into "day-N", in steps of half an hour. A fixed number of each is
 * kept. They are dropped by that count and not by their age, so a wrong clock cannot erase them at
 * once. Blocks; any thread.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_ARCHIVE_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_ARCHIVE_H

#include "node/monitor/usage/usage_block.h"

enum {
    USAGE_HOURS_KEPT = 48,
    USAGE_DAYS_KEPT = 30,
    USAGE_HOUR_STEP_MS = 2 * USAGE_MINUTE_MS,
    USAGE_DAY_STEP_MS = 30 * USAGE_MINUTE_MS,
    /* A query reaches over at most this many hours. */
    USAGE_QUERY_HOURS = (USAGE_DAYS_KEPT + 3) * 24,
};

/* Store the @n blocks @hours, each of which is one hour in steps of USAGE_HOUR_STEP_MS, in
 * @data_dir. Then combine the days that have ended by @now_ms, and drop the files that are one too
 * many. */
int usage_archive_write(const char *data_dir, const struct usage_block *hours, size_t n,
                        int64_t now_ms, struct err *err);

/* Add to @block what @choice selects of the files in @data_dir; the times of @choice are not read.
 * @taken has an element for each hour, from the one in which @block starts. An hour whose element
 * is true is skipped, and those that were read are set. A damaged file is logged and left out. */
void usage_archive_read(const char *data_dir, const struct usage_choice *choice,
                        bool taken[USAGE_QUERY_HOURS], struct usage_block *block);

#endif
