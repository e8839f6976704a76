/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/report.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

enum {
    GATHER_MS = 10,
    RETRY_MS = 1000,
    BATCH_MAX = 512, /* observations in one change */
};

struct report {
    struct daemon *daemon;
    struct controller *controller;
    struct task_observation *waiting;
    size_t waiting_n;
    struct change_task_report sent; /* under way */
};

static void put(struct report *r, const struct task_observation *o)
{
    size_t i = 0;
    while (i < r->waiting_n && r->waiting[i].task_id != o->task_id)
        i++;
    if (i == r->waiting_n) {
        r->waiting = mem_resize(r->waiting, ++r->waiting_n, sizeof(*o));
    } else if (r->waiting[i].sequence >= o->sequence) {
        return;
    } else {
        record_release(&task_observation_type, &r->waiting[i]);
    }
    record_copy(&task_observation_type, o, &r->waiting[i]);
}

static void on_written(void *arg, const struct change_result *result)
{
    struct report *r = arg;
    if (result->err.code != 0 && !controller_is_stopped(r->controller)) {
        log_debug("node", "cannot record a task report: %s", result->err.msg);
        for (size_t i = 0; i < r->sent.observations_n; i++)
            put(r, &r->sent.observations[i]);
        controller_back_off(r->controller);
    }
    record_release(&change_task_report_type, &r->sent);
    if (r->waiting_n > 0)
        controller_wake(r->controller);
}

static void step(void *self)
{
    struct report *r = self;
    if (r->waiting_n == 0)
        return;
    size_t n = r->waiting_n < BATCH_MAX ? r->waiting_n : BATCH_MAX;
    r->sent.node_id = r->daemon->id;
    r->sent.observations = mem_alloc(n, sizeof(*r->waiting));
    r->sent.observations_n = n;
    for (size_t i = 0; i < n; i++)
        r->sent.observations[i] = r->waiting[i];
    r->waiting_n -= n;
    for (size_t i = 0; i < r->waiting_n; i++)
        r->waiting[i] = r->waiting[i + n];
    controller_propose(r->controller, CHANGE_TASK_REPORT, &r->sent, on_written, r);
}

static void release(void *self)
{
    struct report *r = self;
    record_free_list(&task_observation_type, r->waiting, r->waiting_n);
    record_release(&change_task_report_type, &r->sent);
    free(r);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .gather_ms = GATHER_MS,
    .retry_ms = RETRY_MS,
    .step = step,
    .release = release,
};

struct report *report_new(struct daemon *d)
{
    struct report *r = mem_alloc(1, sizeof(*r));
    r->daemon = d;
    r->controller = controller_new(d, &ops, r);
    return r;
}

void report_task(struct report *r, const struct task_observation *observation)
{
    for (size_t i = 0; i < r->sent.observations_n; i++)
        if (r->sent.observations[i].task_id == observation->task_id &&
            r->sent.observations[i].sequence >= observation->sequence)
            return;
    put(r, observation);
    if (r->sent.observations_n == 0)
        controller_wake(r->controller);
}
