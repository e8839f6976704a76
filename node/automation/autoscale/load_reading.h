/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load_reading - the counters that a node reads for the leader's autoscaler.
 *
 * They only grow, and the leader turns them into rates, so a node keeps nothing between questions.
 * They come from cgroup files and from HAProxy: no task is contacted, and none is woken.
 * Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_READING_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_LOAD_READING_H

#include "base/record/record.h"

#define LOAD_METHOD "member.load" /* between nodes only */

struct daemon;

struct load_counter {
    int64_t task_id;
    int64_t value; /* nanoseconds of CPU, or requests; -1: it could not be read */
    int64_t run;   /* of the container that used the CPU; 0: it is not running */
    int64_t open;  /* requests that are under way now */
} RECORD(load_counter);

enum load_ingress {
    LOAD_INGRESS_FAILED, /* it did not answer */
    LOAD_INGRESS_ABSENT, /* it does not run on this node */
    LOAD_INGRESS_READ,
} WORDS(load_ingress);

/* The question has only the task ids, each list in rising order. The answer has the rest too. */
struct load_reading {
    struct load_counter *cpu; /* of tasks on this node */
    size_t cpu_n;
    struct load_counter *requests; /* that this node's ingress sent to tasks anywhere */
    size_t requests_n;
    enum load_ingress ingress;
    int64_t time_ns; /* on the node's monotonic clock; 0: there is no answer */
} RECORD(load_reading);

/* @reading is borrowed. */
typedef void (*load_reading_cb)(void *arg, const struct load_reading *reading);

/* Answer @question (copied) on a worker thread. @cb comes later, exactly once. Not on a witness,
 * and not once the daemon is stopping. */
void load_reading_take(struct daemon *d, const struct load_reading *question, load_reading_cb cb,
                       void *arg);

/* Put both lists of @reading into rising order. */
void load_reading_sort(struct load_reading *reading);

/* The counter of @task_id in a sorted list, or NULL. Borrowed. */
struct load_counter *load_counter_find(struct load_counter *list, size_t n, int64_t task_id);

#endif
