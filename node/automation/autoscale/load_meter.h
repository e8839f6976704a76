/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load_meter - turns the counters of all nodes into samples of one service's load.
 *
 *     load_meter_set_tasks()    whenever the state has changed
 *     load_meter_ask()          for each node, to build its question
 *     load_meter_sample()       with their answers
 *
 * A counter that is missing once keeps its last value, so the next sample covers the gap.
 * The rate of requests is at least the number of those that stay open, so long downloads are load.
 * Pure functions; a zeroed meter is empty.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_METER_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_METER_H

#include "node/automation/autoscale/load_reading.h"
#include "scheduler/autoscale.h"

/* A node that is up and runs containers, with the question for it and then its answer. */
struct load_node {
    int64_t id;
    char name[64];
    struct load_reading reading;
};

struct meter_task {
    int64_t id, node_id, slot, run;
    bool healthy;
    int64_t healthy_ms;               /* since when */
    int64_t cpu_run, cpu_ns, time_ns; /* its last reading; time_ns 0: none yet */
};

/* The last reading of one node's ingress. */
struct meter_ingress {
    int64_t node_id;
    int64_t time_ns;
    struct load_counter *requests;
    size_t requests_n;
};

struct load_meter {
    bool started;
    bool stops_to_sleep; /* set by the caller: its containers stop and start while they are healthy
                          */
    struct meter_task *tasks;
    size_t tasks_n;
    struct meter_ingress *ingresses;
    size_t ingresses_n;
    char missing[128]; /* why the last sample was SAMPLE_MISSING */
};

/* The service has these @n @tasks now. @now_ms is on the samples' clock. @wall_ms only dates the
 * tasks that are healthy at the first call. */
void load_meter_set_tasks(struct load_meter *meter, const struct task *tasks, size_t n,
                          int64_t now_ms, int64_t wall_ms);

/* Add the counters that @settings need to the question of @node. */
void load_meter_ask(const struct load_meter *meter, const struct autoscale *settings,
                    struct load_node *node);

/* The load since the last call, from the answers of all @n @nodes. */
struct autoscale_sample load_meter_sample(struct load_meter *meter,
                                          const struct autoscale *settings,
                                          const struct load_node *nodes, size_t n, int64_t now_ms);

/* Free what @meter owns and zero it. */
void load_meter_release(struct load_meter *meter);

#endif
