/* SPDX-License-Identifier: Apache-2.0 */
/*
 * read_usage_counters - reads the kernel's CPU, memory, network and disk counters for this machine
 * and its tasks.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_READ_USAGE_COUNTERS_H
#define WHERRY_NODE_FRONTEND_UI_READ_USAGE_COUNTERS_H

#include "cluster/api/api_ui.h"

struct daemon;

/* The counters of one container, or of the machine. */
struct counters {
    int64_t time_ns; /* when they were read; 0: they could not be read */
    int64_t run;     /* the container's run number, which changes at a restart */
    int64_t cpu_ns, memory_bytes, rx_bytes, tx_bytes; /* all but memory are running totals */
};

/* The counters of this machine and of all its tasks at one moment. */
struct reading {
    int64_t at_ms; /* the cluster's time of this reading */
    int64_t index; /* the version of the cluster's state that @tasks is from */
    struct counters machine;
    int64_t disk_bytes, disk_total_bytes; /* used and total, on the data directory's disk */
    struct reading_task {
        int64_t id;
        char *stack;
        char *service;    /* "shop.web" */
        bool own_network; /* false: it shares another task's network, and counts no traffic */
        struct counters counters;
    } * tasks;
    size_t tasks_n;
};

/* Initialize @reading with the tasks that run here. @before is the previous reading, or a zeroed
 * struct. If the cluster's state has not changed since @before, the task list is copied from
 * @before, so that an idle node does not have to load SQLite's pages into memory. Loop thread. */
void usage_reading_init(struct reading *reading, const struct reading *before, struct daemon *d);

/* Fill in the counters. Blocking. */
void usage_reading_take(struct reading *reading, const struct daemon *d);

/* Free what @reading owns and zero it. */
void usage_reading_release(struct reading *reading);

/* Add the memory of @now to @sum, and the CPU and network use per second since @before. Those rates
 * are left out if @before is NULL or the container has restarted since. */
void counters_sum(const struct counters *before, const struct counters *now,
                  struct usage_point *sum);

#endif
