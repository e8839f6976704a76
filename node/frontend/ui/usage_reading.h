/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_reading - the kernel's counters of this machine and its tasks at one moment.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_USAGE_READING_H
#define WHERRY_NODE_FRONTEND_UI_USAGE_READING_H

#include "cluster/api/api_ui.h"

struct daemon;

struct counters {
    int64_t time_ns; /* 0: they could not be read */
    int64_t run;
    int64_t cpu_ns, memory_bytes, rx_bytes, tx_bytes;
};

struct reading {
    int64_t at_ms;
    int64_t index; /* of the state that @tasks is from */
    struct counters machine;
    int64_t disk_bytes, disk_total_bytes;
    struct reading_task {
        int64_t id;
        char *stack;
        char *service; /* "shop.web" */
        bool own_network;
        struct counters counters;
    } * tasks;
    size_t tasks_n;
};

/* List the tasks that run here. They are copied from @before if the state has not changed since, so
 * that an idle node keeps SQLite out of memory. Loop thread. */
void usage_reading_init(struct reading *reading, const struct reading *before, struct daemon *d);

/* Fill in the counters. Blocking. */
void usage_reading_take(struct reading *reading, const struct daemon *d);

/* Free what it owns and zero it. */
void usage_reading_release(struct reading *reading);

/* Add the use between two readings to @sum. Rates are left out unless @before, which may be NULL,
 * is of the same run. */
void counters_sum(const struct counters *before, const struct counters *now,
                  struct usage_point *sum);

#endif
