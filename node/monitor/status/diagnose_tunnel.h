/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_tunnel - findings about WireGuard tunnels that receive nothing, or that are relayed
 * through a third node. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_TUNNEL_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_TUNNEL_H

struct health_reply;
struct routing_tunnel;

/* Add to @to the findings about @tunnel, which leads from node @self to a node that is up. Returns
 * true if the tunnel does not work, which also explains why pings through it are lost. */
bool diagnose_tunnel(const char *self, const struct routing_tunnel *tunnel,
                     struct health_reply *to);

#endif
