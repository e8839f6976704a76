/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tunnel - the TCP connections into containers of this member that a caller holds by port.* calls
 * (cluster/api/api_port.h).
 *
 *     DIALING ──(job: container_dial)──► CONNECTING ──► OPEN ──► forgotten by port.write
 *          └──────────────┴── port.connect is answered with why not, and it is gone
 *
 * A connection is read from only while a call asks for it, and then into the reply; what waits
 * stays in the kernel's buffers, which hold up whoever sends it. So a connection costs memory for
 * what was sent to its caller last, until the next call says that it came. Nothing polls.
 *
 * Loop thread; jobs for the namespaces.
 */
#ifndef WHERRY_NODE_FRONTEND_SESSION_TUNNEL_H
#define WHERRY_NODE_FRONTEND_SESSION_TUNNEL_H

#include "cluster/api/api_port.h"

struct api_call;
struct daemon;
struct tunnel;
struct tunnels;

enum {
    TUNNEL_IDLE_MS = 60000,
    TUNNEL_CONNECT_MS = 10000,
    TUNNEL_CONNECTIONS_MAX = 512,      /* on this member */
    TUNNEL_CONNECTIONS_EACH_MAX = 256, /* of one token */
};

/* Begin: everything happens on the loop of the daemon. */
void tunnels_start(struct daemon *d);

/* Where a connection goes; one of the two is set. */
struct tunnel_target {
    const char *container; /* the request names the port */
    const char *address;   /* of this node: "127.0.0.1:7480", "[::1]:7480" */
};

/* Connect to @target on behalf of @c, which is answered. A request for port 0 connects nothing. */
void tunnel_connect(struct tunnels *all, struct api_call *c, const struct tunnel_target *target,
                    const struct port_connect_request *r);

/* Answer @c, now or later. */
void tunnel_read(struct tunnels *all, struct api_call *c, const struct port_read_request *r);
void tunnel_write(struct tunnels *all, struct api_call *c, const struct port_write_request *r);
void tunnel_end(struct tunnels *all, struct api_call *c, const struct port_request *r);

#endif
