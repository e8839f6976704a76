/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/controller_propose.h"

#include "base/base.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/common/daemon.h"

struct held_proposal {
    struct controller *controller;
    propose_cb cb;
    void *arg;
};

static void on_held_result(void *arg, const struct change_result *result)
{
    cleanup_free struct held_proposal *p = arg;
    p->cb(p->arg, result);
    controller_drop(p->controller);
}

static struct held_proposal *hold_for(struct controller *c, propose_cb cb, void *arg)
{
    const struct held_proposal p = {.controller = c, .cb = cb, .arg = arg};
    controller_hold(c);
    return mem_copy(&p, sizeof(p));
}

void controller_propose(struct controller *c, enum change_kind kind, const void *body,
                        propose_cb cb, void *arg)
{
    propose_change(controller_daemon(c)->member->propose, kind, body, NULL, PROPOSE_TIMEOUT_MS,
                   on_held_result, hold_for(c, cb, arg));
}

void controller_propose_by(struct controller *c, const char *author, enum change_kind kind,
                           const void *body, propose_cb cb, void *arg)
{
    propose_change_by(controller_daemon(c)->member->propose, author, kind, body, PROPOSE_TIMEOUT_MS,
                      on_held_result, hold_for(c, cb, arg));
}
