/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load_meter - turns the counters of all nodes into samples of one service's load.
 *
 *     load_meter_set_tasks()    whenever the state has changed
 *     load_meter_ask()          for each node, to build its question
 *     load_meter_sample()       with their answers
 *
 * If a counter is missing from one answer, the meter keeps its last value, so the next sample
 * covers the gap. Each request that stays open counts as at least one request per second, so that
 * long downloads count as load. Pure functions; a zeroed meter is empty.
 *
 * A "question" lists the tasks whose CPU and request counters a node is to read (load_reading.h). A
 * "sample" is the service's load between two rounds of answers.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_METER_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_METER_H

#include "node/automation/autoscale/load_reading.h"
#include "scheduler/autoscale.h"

/* A node that is up and runs containers. @reading first holds the question for the node, and later
 * the node's answer. */
struct load_node {
    int64_t id;
    char name[64];
    struct load_reading reading;
};

/* What the meter remembers about one task. */
struct meter_task {
    int64_t id, node_id, slot, run; /* copied from struct task */
    bool healthy;
    int64_t healthy_ms;               /* when the task became healthy */
    int64_t cpu_run, cpu_ns, time_ns; /* the last CPU reading; time_ns is 0 if there is none yet */
};

/* The last request counters of one node's ingress (its HTTP proxy). */
struct meter_ingress {
    int64_t node_id;
    int64_t time_ns;
    struct load_counter *requests;
    size_t requests_n;
};

struct load_meter {
    bool started; /* load_meter_set_tasks() has been called */
    /* The caller sets this if the service's idle containers are stopped and later started again,
     * while their tasks count as healthy. */
    bool stops_to_sleep;
    struct meter_task *tasks;
    size_t tasks_n;
    struct meter_ingress *ingresses;
    size_t ingresses_n;
    char missing[128]; /* why the last sample was SAMPLE_MISSING */
};

/* Tell @meter that the service now has these @n @tasks. @now_ms is on the same clock as the
 * samples. @wall_ms is the wall-clock time, which only the first call uses, to work out how long
 * the tasks have been healthy. */
void load_meter_set_tasks(struct load_meter *meter, const struct task *tasks, size_t n,
                          int64_t now_ms, int64_t wall_ms);

/* Add the counters that @settings need to the question of @node. */
void load_meter_ask(const struct load_meter *meter, const struct autoscale *settings,
                    struct load_node *node);

/* Return the service's load since the last call, computed from the answers of all @n @nodes. */
struct autoscale_sample load_meter_sample(struct load_meter *meter,
                                          const struct autoscale *settings,
                                          const struct load_node *nodes, size_t n, int64_t now_ms);

/* Free what @meter owns and zero it. */
void load_meter_release(struct load_meter *meter);

#endif
