/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_reading - the counters of this node, its tasks and its ingress at one moment, and the
 * samples that follow from two such readings.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_READING_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_READING_H

#include "node/monitor/usage/usage_block.h"
#include "node/network/ingress/traffic_log.h"

struct daemon;

/* The counters of one container, or of the node. */
struct usage_counters {
    int64_t time_ns; /* when they were read; 0: they could not be read */
    int64_t run;     /* the container's run number, which changes at a restart */
    int64_t cpu_ns, memory_bytes, rx_bytes, tx_bytes; /* all but memory are running totals */
};

struct usage_task {
    int64_t id;
    char *service;    /* "shop.web" */
    int64_t starts;   /* so far, as the state has it */
    bool is_running;  /* likewise */
    bool own_network; /* false: it shares another task's network, and counts no traffic */
    struct usage_counters counters;
};

struct usage_route {
    char *address; /* as in struct traffic_site */
    char *name;    /* "shop.example.com/api" */
    char *service;
};

struct usage_reading {
    int64_t at_ms; /* the cluster's time of this reading */
    int64_t index; /* the version of the cluster's state that @tasks and @routes are from */
    struct usage_counters node;
    int64_t load_milli;
    int64_t disk_bytes, disk_total_bytes; /* used and total, on the data directory's disk */
    struct usage_task *tasks;             /* by service */
    size_t tasks_n;
    bool has_ingress;
    struct usage_route *routes; /* by address */
    size_t routes_n;
    struct traffic_counts traffic;
};

/* Initialize @reading with the tasks that are here, and the routes. @before is the previous
 * reading, or a zeroed struct. If the cluster's state has not changed since, they are copied from
 * there, so that an idle node does not have to load SQLite's pages into memory. Loop thread. */
void usage_reading_init(struct usage_reading *reading, const struct usage_reading *before,
                        struct daemon *d);

/* Fill in the counters of @reading, which follows @before. Blocks. */
void usage_reading_take(struct usage_reading *reading, const struct usage_reading *before,
                        const struct daemon *d);

/* Free what @reading owns and zero it. */
void usage_reading_release(struct usage_reading *reading);

/* Gets one sample, as usage_block_add_sample() takes it. */
typedef void (*usage_sample_cb)(void *arg, const struct usage_series *key,
                                const struct usage_point *point, int64_t timed);

/* Call @cb with what was used between @before and @now: for the node, which is called @node, for
 * each service that ran or restarted, and for each site that had requests. A container that has
 * restarted in between counts only with its memory. Pure. */
void usage_reading_compare(const struct usage_reading *before, const struct usage_reading *now,
                           char *node, usage_sample_cb cb, void *arg);

#endif
