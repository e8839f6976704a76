/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/health_log.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cluster/api/api_container.h"

enum {
    RESULTS_MAX = 5, /* as in Docker */
    OUTPUT_MAX = 512,
};

struct health_log {
    struct health_entry {
        int64_t started_ms, ended_ms;
        int exit_code;
        char output[OUTPUT_MAX];
    } entries[RESULTS_MAX]; /* a ring */
    size_t count;
};

void health_log_add(struct health_log **log, int64_t started_ms, int exit_code, const char *output)
{
    size_t len = strlen(output);
    if (!*log)
        *log = mem_alloc(1, sizeof(**log));
    struct health_entry *e = &(*log)->entries[(*log)->count++ % RESULTS_MAX];
    e->started_ms = started_ms;
    e->ended_ms = clock_wall_ms();
    e->exit_code = exit_code;
    str_fill(e->output, sizeof(e->output),
             len < OUTPUT_MAX ? output : output + len - (OUTPUT_MAX - 1));
}

void health_log_read(const struct health_log *log, struct health_result **ret, size_t *ret_n)
{
    size_t n = !log ? 0 : log->count < RESULTS_MAX ? log->count : RESULTS_MAX;
    struct health_result *results = mem_alloc(n, sizeof(*results));
    for (size_t i = 0; i < n; i++) {
        const struct health_entry *e = &log->entries[(log->count - n + i) % RESULTS_MAX];
        results[i] =
            (struct health_result){e->started_ms, e->ended_ms, e->exit_code, str_copy(e->output)};
    }
    *ret = results;
    *ret_n = n;
}
