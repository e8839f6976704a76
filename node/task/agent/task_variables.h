/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_variables - what a task with spec.expand can learn about itself, such as $(task.address).
 *
 * The runtime puts the values in, with those of its secrets (runtime/container/expand_variables.h).
 * Pure; any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_VARIABLES_H
#define WHERRY_NODE_TASK_AGENT_TASK_VARIABLES_H

#include "store/model.h"

struct task_facts {
    struct pair *list;
    size_t list_n;
} RECORD(task_facts);

/* All borrowed. */
struct task_place {
    const struct task *task;
    const struct task *owner; /* whose network it is in: @task, unless that is a companion */
    const struct spec *owner_spec;
    const char *node_name;
    const char *node_address;
};

/* Fill @ret_facts, which owns what it holds. */
void task_facts_of(const struct task_place *place, struct task_facts *ret_facts);

#endif
