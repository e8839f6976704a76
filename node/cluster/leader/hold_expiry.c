/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/leader/hold_expiry.h"

#include "base/base.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/daemon.h"

enum {
    POLL_MS = 1000, /* the clock may jump */
};

struct hold_expiry {
    struct controller *controller;
};

static void on_ended(void *self, const struct change_result *result)
{
    struct hold_expiry *e = self;
    if (result->err.code != 0)
        controller_back_off(e->controller);
}

static void find_first(void *arg, const void *row)
{
    struct change_node_hold *first = arg;
    const struct node *node = row;
    if (node->hold_until_ms != 0 && (!first->node_id || node->hold_until_ms < first->expired_ms))
        *first = (struct change_node_hold){.node_id = node->id, .expired_ms = node->hold_until_ms};
}

static void step(void *self)
{
    struct hold_expiry *e = self;
    struct daemon *d = controller_daemon(e->controller);
    struct change_node_hold first = {0};
    store_each(d->store, TABLE_NODE, find_first, &first);
    if (first.node_id == 0)
        return;
    if (daemon_now_ms(d) >= first.expired_ms)
        controller_propose(e->controller, CHANGE_NODE_HOLD, &first, on_ended, e);
    controller_tick(e->controller, POLL_MS);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL | CONTROLLER_LEADER_ONLY,
    .tables = TABLE_BIT(TABLE_NODE),
    .retry_ms = POLL_MS,
    .step = step,
    .release = free,
};

void hold_expiry_start(struct daemon *d)
{
    struct hold_expiry *e = mem_alloc(1, sizeof(*e));
    e->controller = controller_new(d, &ops, e);
}
