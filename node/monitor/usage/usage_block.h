/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_block - what nodes, services and sites have used in a span of time, in equal steps.
 *
 * The same struct is an hour in memory, a file on disk, and a node's answer to a query. Every value
 * is a sum, so blocks of other steps and of other nodes can simply be added. Averages are worked
 * out last. A value has 16 bits: it is exact up to 2,047, and within 0.05 % above.
 *
 * Steps count from the Unix epoch, so those of different nodes line up. Pure; any thread.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_BLOCK_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_BLOCK_H

#include "cluster/api/api_usage.h"

enum {
    USAGE_FORMAT = 1,
    USAGE_SAMPLE_MS = 10000, /* the shortest step; every other is a multiple of it */
    USAGE_MINUTE_MS = 60000,
    USAGE_HOUR_MS = 60 * USAGE_MINUTE_MS,
    USAGE_DAY_MS = 24 * USAGE_HOUR_MS,
    USAGE_STEPS_MAX = 400,
    USAGE_SERIES_MAX = 1024, /* of one block; further ones are dropped */
    USAGE_MARKS_MAX = 256,   /* likewise, but see usage_block_add_mark() */
};

/* The values of one node, service or site. */
struct usage_series {
    enum usage_kind kind;
    char *name;
    char *service;       /* as in struct usage_line */
    struct bytes values; /* for each step, those that its kind has, in little-endian order */
} RECORD(usage_series);

struct usage_block {
    int64_t format;
    int64_t start_ms;
    int64_t step_ms;
    int64_t steps;
    struct usage_series *series; /* by kind, name and service */
    size_t series_n;
    struct usage_mark *marks; /* in no order */
    size_t marks_n;
} RECORD(usage_block);

/* What to take of a block. */
struct usage_choice {
    int64_t since_ms, until_ms; /* 0 for both: all of its time */
    /* If set, this is asked about the service of each series, which is "" for a node, and about the
     * name of each mark. */
    bool (*wants)(const void *arg, const char *name);
    const void *arg;
};

/* Return an empty block of @steps steps of @step_ms, from @start_ms on. The caller releases it with
 * record_release(). */
struct usage_block usage_block_new(int64_t start_ms, int64_t step_ms, int64_t steps);

/* Return the time at which the last step of @block ends. */
int64_t usage_block_end_ms(const struct usage_block *block);

/* Decode the @len bytes at @data, which may be damaged, into @ret. Fails with ERR_UNSUPPORTED for
 * another format, and with another code if they are no valid block. */
int usage_block_decode(const void *data, size_t len, struct usage_block *ret, struct err *err);

/* Record @point for the series @key, whose values are not read. The point describes the steps after
 * the one that contains @after_ms, up to the one that contains point->at_ms, or else only that
 * step. Its totals are divided among them. Steps outside @block are skipped, and so are the
 * averages of a step that has some already. @timed is the number of requests that point->latency_us
 * is the average of. The steps of @block must be USAGE_SAMPLE_MS long. */
void usage_block_add_sample(struct usage_block *block, const struct usage_series *key,
                            int64_t after_ms, const struct usage_point *point, int64_t timed);

/* Add a copy of @mark, unless its time is outside @block or it is there already. In a full block
 * it replaces the newest mark of the name that has the most, so one service cannot crowd out the
 * others. */
void usage_block_add_mark(struct usage_block *block, const struct usage_mark *mark);

/* Add to @block what @choice selects of @other, as far as their times overlap. Steps that are
 * longer than those of @block are divided. */
void usage_block_add(struct usage_block *block, const struct usage_block *other,
                     const struct usage_choice *choice);

/* Fill @ret with the step @step of @series, which belongs to @block. Time after @now_ms does not
 * count for the averages. Returns false if nothing was recorded in that step. */
bool usage_block_point(const struct usage_block *block, const struct usage_series *series,
                       int64_t step, int64_t now_ms, struct usage_point *ret);

#endif
