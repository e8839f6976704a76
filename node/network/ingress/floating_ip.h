/* SPDX-License-Identifier: Apache-2.0 */
/*
 * floating_ip - manages the floating IP addresses, which one of the nodes that serve the sites
 * holds at a time.
 *
 * It works like VRRP (RFC 9568). The holder sends a heartbeat to the other nodes five times a
 * second, and after a second of silence the next node takes over. That needs no leader, so two
 * nodes are enough. If two nodes hold the addresses, both serve until they hear each other. Then
 * the node that has been in contact with a majority for longer keeps the addresses.
 *
 * We do not use keepalived, because the connections between nodes are already authenticated and
 * pass their firewalls. VRRP does neither, and if it is blocked, two nodes silently hold the
 * address.
 *
 * If no floating address is configured, no timer and no thread runs. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_FLOATING_IP_H
#define WHERRY_NODE_NETWORK_INGRESS_FLOATING_IP_H

#include <stddef.h>
#include <stdint.h>

struct daemon;
struct floating_ip;
struct health_reply;

/* Start managing the floating addresses. Do not call this on a witness (a node that only votes).
 * The functions below accept a NULL @floating. */
void floating_ip_start(struct daemon *d);

/* Handle a BUS_FLOATING message, in which node @from claims the addresses. */
void floating_ip_on_message(struct floating_ip *floating, int64_t from, const void *data,
                            size_t len);

/* Return the id of the node that holds the addresses, as far as this node knows, or 0 if none does.
 */
int64_t floating_ip_holder(const struct floating_ip *floating);

/* If this node cannot hold the addresses, add a finding to @to that says why. */
void floating_ip_diagnose(const struct floating_ip *floating, struct health_reply *to);

#endif
