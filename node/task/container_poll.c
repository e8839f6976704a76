/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/container_poll.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/health/port_check.h"
#include "node/task/health/task_sockets.h"

/* One job. */
struct round {
    struct runtime *runtime;
    struct container_look *list;
    size_t n;
};

struct container_poll {
    struct daemon *daemon;
    struct controller *controller;
    struct round *waiting; /* for container_poll_run(); NULL: none does */
    bool gathering;
};

static const struct controller_ops ops = {
    .release = free,
};

struct container_poll *container_poll_new(struct daemon *d)
{
    struct container_poll *looks = mem_alloc(1, sizeof(*looks));
    looks->daemon = d;
    looks->controller = controller_new(d, &ops, looks);
    return looks;
}

static void work(void *arg)
{
    struct round *round = arg;
    for (size_t i = 0; i < round->n; i++) {
        struct container_look *look = &round->list[i];
        int rv = container_state(round->runtime, look->id, &look->state, &look->err);
        /* What a killed shim left behind must not run on unseen. */
        if (rv == 0 && look->state.status == CONTAINER_SHIM_LOST)
            container_kill(round->runtime, look->id, &look->err);
        if (rv == 0 && look->state.status == CONTAINER_RUNNING && look->ports)
            port_check_run(look->ports, round->runtime, look->id);
        if (rv == 0 && look->state.status == CONTAINER_RUNNING && look->sockets)
            task_sockets_read(look->sockets, round->runtime, look->id);
    }
}

static void done(void *arg)
{
    struct round *round = arg;
    for (size_t i = 0; i < round->n; i++)
        round->list[i].done(&round->list[i]);
    for (size_t i = 0; i < round->n; i++) {
        port_check_free(round->list[i].ports);
        task_sockets_free(round->list[i].sockets);
    }
    free(round->list);
    free(round);
}

void container_poll_gather(struct container_poll *looks)
{
    looks->gathering = true;
}

void container_poll_run(struct container_poll *looks)
{
    struct round *round = steal(&looks->waiting);
    looks->gathering = false;
    if (!round)
        return;
    controller_job(looks->controller, POOL_POLLS, work, done, round);
}

void container_poll_add(struct container_poll *looks, const struct container_look *look)
{
    if (!looks->waiting) {
        looks->waiting = mem_alloc(1, sizeof(struct round));
        *looks->waiting = (struct round){.runtime = looks->daemon->runtime};
    }
    struct round *round = looks->waiting;
    ARRAY_ADD(round->list, round->n) = *look;
    if (!looks->gathering)
        container_poll_run(looks);
}
