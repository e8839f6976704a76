/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_autoscale - warns in `wherry status` about a service whose number of replicas cannot
 * follow its load. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_AUTOSCALE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_AUTOSCALE_H

struct health_reply;
struct service;

/* Add a warning to @to if the autoscaler has recorded a problem with the service @s, which is
 * called @name. */
void diagnose_autoscale(const struct service *s, const char *name, struct health_reply *to);

#endif
