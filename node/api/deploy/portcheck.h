/* SPDX-License-Identifier: Apache-2.0 */
/*
 * portcheck - are the ports that a deploy publishes free on the members?
 *
 * A port with `mode: host` must be free on every node that its service's constraints allow, and any
 * other on all nodes. The cluster's own ports are never free, and neither are 80 and 443 for a
 * token that is limited to stacks. What the stack publishes already is not looked at, so it can
 * always be deployed again. Members that do not answer soon are left out; a member does not take a
 * port from a process of its own anyway (netstate.h). Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_PORTCHECK_H
#define WHERRY_NODE_API_DEPLOY_PORTCHECK_H

struct api_call;
struct caller;
struct daemon;
struct deploy_request;
struct err;
struct network_ports_reply;

/* Pick the numbers that @request lacks (port_allocation.h) and ask all members; @request must last
 * until
 * @cb. That comes exactly once: ERR_CONFLICT names who holds which port where; @warning, borrowed
 * or NULL, names an address that no member has. */
void portcheck(struct daemon *d, const struct caller *caller, struct deploy_request *request,
               void (*cb)(void *arg, const struct err *err, const char *warning), void *arg);

#endif
