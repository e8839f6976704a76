/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_specs - the specs that tasks run, for those who pass connections on to them.
 *
 * A service's newest spec says who may connect. A task's own spec says at which port it answers,
 * until the task is replaced. An earlier revision is read once, and only if a task that has it is
 * asked about. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_TASK_SPECS_H
#define WHERRY_NODE_TASK_NETWORK_TASK_SPECS_H

#include "store/model.h"

struct store;

/* The earlier revisions that have been read. It begins zeroed. */
struct task_specs {
    struct revision **items;
    size_t n;
};

/* Return the spec of @task if that is not @revision, the newest of its service. Otherwise, and if
 * it is no longer kept, return NULL. The result belongs to @specs. */
const struct spec *task_specs_earlier(struct task_specs *specs, struct store *store,
                                      int64_t revision, const struct task *task);

/* Return the *@ret_n ports that @spec gives to the @name of its service, which may be of a later
 * revision, or with NULL to the service's address. The result is borrowed from either. Pure. */
const struct service_port *task_specs_service_ports(const struct spec *spec,
                                                    const struct service_name *name, size_t *ret_n);

/* Free what @specs has read. */
void task_specs_release(struct task_specs *specs);

#endif
