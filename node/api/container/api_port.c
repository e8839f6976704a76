/* SPDX-License-Identifier: Apache-2.0 */
/* port.*: TCP connections into containers, answered by the node of the container as exec.start is;
 * who may run a command there may connect. */
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/session/enter.h"
#include "node/frontend/session/tunnel.h"

void api_port_connect(struct api_call *c, const void *request)
{
    const struct port_connect_request *r = request;
    char id[40];
    if (enter_find(c, r->task_id, r->container, r->node, false, r, id))
        tunnel_connect(c->daemon->session->tunnels, c, &(struct tunnel_target){.container = id}, r);
}

void api_port_read(struct api_call *c, const void *request)
{
    const struct port_read_request *r = request;
    if (!call_goes_on(c, r->node_id, r, r->wait_ms < WAIT_MAX_MS ? r->wait_ms : WAIT_MAX_MS))
        tunnel_read(c->daemon->session->tunnels, c, r);
}

void api_port_write(struct api_call *c, const void *request)
{
    const struct port_write_request *r = request;
    if (!call_goes_on(c, r->node_id, r, 0))
        tunnel_write(c->daemon->session->tunnels, c, r);
}

void api_port_end(struct api_call *c, const void *request)
{
    const struct port_request *r = request;
    if (!call_goes_on(c, r->node_id, r, 0))
        tunnel_end(c->daemon->session->tunnels, c, r);
}
