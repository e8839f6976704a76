/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route_report - reports problems with routes (the web addresses of services) before a deploy, and
 * in 'wherry status'.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_ROUTE_REPORT_H
#define WHERRY_NODE_NETWORK_INGRESS_ROUTE_REPORT_H

struct caller;
struct daemon;
struct deploy_request;
struct err;
struct health_reply;
struct store;

/* Check the htpasswd files and maintenance pages that the routes of @request use. Returns 0, or a
 * negative code with @err set if one is unusable. Pure. */
int route_report_check(const struct deploy_request *request, struct err *err);

/* If no route can be served because a service publishes port 80 or 443, return a message that names
 * the service. The caller frees the message. Otherwise return NULL. */
char *route_report_blocked(struct store *store);

/* Append to @to the problems of this node's HAProxy, and of the routes that @caller may see. Loop
 * thread. */
void route_report_health(struct daemon *d, const struct caller *caller, struct health_reply *to);

#endif
