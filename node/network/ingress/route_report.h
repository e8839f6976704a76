/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route_report - what users are told about routes: before a deploy, and in 'wherry status'.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_ROUTE_REPORT_H
#define WHERRY_NODE_NETWORK_INGRESS_ROUTE_REPORT_H

struct caller;
struct daemon;
struct deploy_request;
struct err;
struct health_reply;
struct store;

/* Refuse files of users and maintenance pages that come with @request and cannot be used. Pure. */
int route_report_check(const struct deploy_request *request, struct err *err);

/* Why no node serves any route, or NULL. Free it. */
char *route_report_blocked(struct store *store);

/* Add what is wrong with this node's ingress and with the routes @caller sees. Loop thread. */
void route_report_health(struct daemon *d, const struct caller *caller, struct health_reply *to);

#endif
