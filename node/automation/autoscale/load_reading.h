/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load_reading - the counters that a node reads for the leader's autoscaler.
 *
 * The counters only grow, and the leader turns them into rates, so a node keeps nothing between
 * questions. They come from cgroup files and from HAProxy: no task is contacted, and none is woken.
 * Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_READING_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_READING_H

#include "base/record/record.h"

#define LOAD_METHOD "member.load" /* the API method for this, which only nodes may call */

struct daemon;

struct load_counter {
    int64_t task_id;
    int64_t value; /* nanoseconds of CPU, or requests; -1: it could not be read */
    int64_t run;   /* the number of the container run that used the CPU; 0: not running */
    int64_t open;  /* requests that are under way now */
} RECORD(load_counter);

/* Whether the counters of the node's ingress (HAProxy) could be read. */
enum load_ingress {
    LOAD_INGRESS_FAILED, /* the ingress did not answer */
    LOAD_INGRESS_ABSENT, /* the ingress does not run on this node */
    LOAD_INGRESS_READ,
} WORDS(load_ingress);

/* Both the leader's question and a node's answer. In a question, only the task ids are set, in
 * ascending order in each list. The answer fills in the other fields. */
struct load_reading {
    struct load_counter *cpu; /* the CPU time of tasks on this node */
    size_t cpu_n;
    /* The requests that this node's ingress sent to tasks on any node. */
    struct load_counter *requests;
    size_t requests_n;
    enum load_ingress ingress;
    int64_t time_ns; /* on the node's monotonic clock; 0: there is no answer */
} RECORD(load_reading);

/* Receives the answer in @reading, which is borrowed. */
typedef void (*load_reading_cb)(void *arg, const struct load_reading *reading);

/* Read the counters that @question (copied) asks for, on a worker thread. @cb is called later,
 * exactly once. Do not call this on a witness (a node that only votes), or once the daemon is
 * stopping. */
void load_reading_take(struct daemon *d, const struct load_reading *question, load_reading_cb cb,
                       void *arg);

/* Sort both lists of @reading by ascending task id. */
void load_reading_sort(struct load_reading *reading);

/* Return the counter of @task_id in the sorted @list, or NULL. The result points into @list. */
struct load_counter *load_counter_find(struct load_counter *list, size_t n, int64_t task_id);

#endif
