/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_facts - computes variables such as $(task.address), which a task can use in its command
 * and environment if its spec turns on their expansion (spec.expand). The code calls these
 * variables "facts".
 *
 * The runtime substitutes these values, together with the values of the task's secrets
 * (runtime/container/container_variables.h). Pure; any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_FACTS_H
#define WHERRY_NODE_TASK_AGENT_TASK_FACTS_H

#include "store/model.h"

/* The variables, as pairs of a name ("task.address") and a value. */
struct task_facts {
    struct pair *list;
    size_t list_n;
} RECORD(task_facts);

/* A task and where it runs. All fields are borrowed. */
struct task_place {
    const struct task *task;
    /* The task that owns the network namespace: @task itself, unless it has joined another task's.
     */
    const struct task *owner;
    const struct spec *owner_spec;
    const char *node_name;
    const char *node_address;
};

/* Fill @ret_facts with the variables task.name, task.slot, task.index, task.id, task.address,
 * node.name, node.address, service.name and stack.name. The caller releases it with
 * record_release(). */
void task_facts_of(const struct task_place *place, struct task_facts *ret_facts);

#endif
