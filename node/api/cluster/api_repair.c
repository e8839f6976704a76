/* SPDX-License-Identifier: Apache-2.0 */
/* The API method that repairs this node's Raft log. */
#include "node/api/api.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/join/repair.h"
#include "node/common/daemon.h"

static void on_repair(void *arg, const struct err *err)
{
    struct api_call *c = arg;
    struct daemon *d = c->daemon;
    if (err->code != 0) {
        api_fail(c, err);
        return;
    }
    api_reply(c, &(struct empty){0});
    if (d->join->again)
        daemon_stop(d, 0, NULL);
}

void api_node_repair(struct api_call *c, const void *request)
{
    (void)request;
    repair_manually(c->daemon, on_repair, c);
}
