/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_chart.h"

#include "base/base.h"
#include "node/monitor/usage/usage_archive.h"

#include <sys/param.h>

enum {
    STEPS_DEFAULT = 120,
    STEPS_ASKED_MAX = 360,
};

static int64_t choose_step_ms(int64_t since_ms, int64_t until_ms, int64_t steps, int64_t now_ms)
{
    /* Each is a multiple of the stored steps that it may be made of. */
    static const int64_t seconds[] = {10,   30,   60,   120,   240,   600,  1200,
                                      1800, 3600, 7200, 10800, 21600, 43200};
    const int64_t hours_ago = now_ms / USAGE_HOUR_MS - since_ms / USAGE_HOUR_MS;
    const int64_t least_ms = hours_ago > USAGE_HOURS_KEPT ? USAGE_DAY_STEP_MS
                             : hours_ago > 1              ? USAGE_HOUR_STEP_MS
                                                          : USAGE_SAMPLE_MS;
    for (size_t i = 0; i < ARRAY_SIZE(seconds); i++)
        if (seconds[i] * 1000 >= least_ms && seconds[i] * 1000 * steps >= until_ms - since_ms)
            return seconds[i] * 1000;
    return USAGE_DAY_MS;
}

int usage_chart_init(const struct usage_history_request *request, int64_t now_ms,
                     struct usage_block *ret, struct err *err)
{
    if (request->since_ms < 0 || request->until_ms < 0)
        return err_set(err, ERR_INVALID, "invalid time: it must not be before 1970");
    if (request->steps < 0 || request->steps > STEPS_ASKED_MAX)
        return err_set(err, ERR_INVALID, "invalid number of steps: expected 1 to %d",
                       STEPS_ASKED_MAX);
    const int64_t oldest_ms = MAX(now_ms - (int64_t)(USAGE_DAYS_KEPT + 1) * USAGE_DAY_MS, 0);
    const int64_t until_ms = MIN(request->until_ms ?: now_ms, now_ms);
    const int64_t since_ms = MAX(request->since_ms ?: until_ms - USAGE_HOUR_MS, oldest_ms);
    if (until_ms <= oldest_ms)
        return err_set(err, ERR_INVALID, "that is too long ago: usage is kept for %d days",
                       USAGE_DAYS_KEPT);
    if (since_ms > until_ms)
        return err_set(err, ERR_INVALID, "invalid time range: it begins %s",
                       since_ms > now_ms ? "in the future" : "after its end");
    const int64_t step_ms =
        choose_step_ms(since_ms, until_ms, request->steps ?: STEPS_DEFAULT, now_ms);
    const int64_t first = since_ms / step_ms;
    *ret = usage_block_new(first * step_ms, step_ms, MAX((until_ms - 1) / step_ms - first, 0) + 1);
    return 0;
}

/* --- lines ------------------------------------------------------------------------------------ */

static const size_t ranked_fields[] = {
    offsetof(struct usage_point, cpu_micro), offsetof(struct usage_point, memory_bytes),
    offsetof(struct usage_point, restarts),  offsetof(struct usage_point, requests),
    offsetof(struct usage_point, errors),    offsetof(struct usage_point, latency_us),
};

/* By its peaks, because a short burst is what people look for. */
struct rank {
    int64_t peaks[ARRAY_SIZE(ranked_fields)];
    bool is_chosen;
};

static struct rank rank_series(const struct usage_block *block, const struct usage_series *series,
                               int64_t now_ms)
{
    struct rank rank = {.is_chosen = series->kind == USAGE_NODE};
    struct usage_point point;
    for (int64_t step = 0; step < block->steps && !rank.is_chosen; step++) {
        if (!usage_block_point(block, series, step, now_ms, &point))
            continue;
        for (size_t i = 0; i < ARRAY_SIZE(ranked_fields); i++)
            rank.peaks[i] =
                MAX(rank.peaks[i], *(int64_t *)(void *)((char *)&point + ranked_fields[i]));
    }
    return rank;
}

static void choose_busiest(struct rank *ranks, size_t n, size_t field)
{
    for (int round = 0; round < USAGE_CHART_BUSIEST; round++) {
        struct rank *best = NULL;
        for (struct rank *rank = ranks; rank < ranks + n; rank++)
            if (rank->peaks[field] > (best ? best->peaks[field] : 0))
                best = rank;
        if (!best)
            return;
        best->is_chosen = true;
        best->peaks[field] = 0;
    }
}

static struct usage_line describe_series(const struct usage_block *block,
                                         const struct usage_series *series, int64_t now_ms)
{
    struct usage_line line = {series->kind, str_copy(series->name), str_copy(series->service),
                              mem_alloc((size_t)block->steps, sizeof(*line.points)), 0};
    for (int64_t step = 0; step < block->steps; step++)
        line.points_n +=
            usage_block_point(block, series, step, now_ms, &line.points[line.points_n]);
    return line;
}

static int compare_marks(const void *left, const void *right)
{
    const struct usage_mark *a = left, *b = right;
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms)
               ?: strcmp(str_or_empty(a->name), str_or_empty(b->name));
}

void usage_chart_describe(const struct usage_block *block, int64_t now_ms,
                          struct usage_history_reply *reply)
{
    cleanup_free struct rank *ranks = mem_alloc(block->series_n, sizeof(*ranks));
    reply->since_ms = block->start_ms;
    reply->until_ms = usage_block_end_ms(block);
    reply->step_ms = block->step_ms;
    for (size_t i = 0; i < block->series_n; i++)
        ranks[i] = rank_series(block, &block->series[i], now_ms);
    for (size_t field = 0; field < ARRAY_SIZE(ranked_fields) && block->series_n > 0; field++)
        choose_busiest(ranks, block->series_n, field);
    for (size_t i = 0; i < block->series_n; i++) {
        if (!ranks[i].is_chosen && block->series_n > (size_t)2 * USAGE_CHART_BUSIEST) {
            reply->lines_omitted++;
            continue;
        }
        const struct usage_line line = describe_series(block, &block->series[i], now_ms);
        LIST_ADD(reply->lines) = line;
    }
    for (size_t i = 0; i < block->marks_n; i++)
        record_copy(&usage_mark_type, &block->marks[i], &LIST_ADD(reply->marks));
    if (reply->marks_n > 0)
        qsort(reply->marks, reply->marks_n, sizeof(*reply->marks), compare_marks);
}
