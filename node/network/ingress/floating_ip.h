/* SPDX-License-Identifier: Apache-2.0 */
/*
 * floating_ip - manages the floating IP addresses, which one of the nodes that serve the sites
 * holds at a time.
 *
 * It works like VRRP (RFC 9568). The holder tells the others five times a second, and after a
 * second of silence the next one takes over. That needs no leader, so two nodes are enough. Of two
 * holders, the one that has been with a majority for longer stays; meanwhile both serve.
 *
 * We do not use keepalived, because the connections between nodes are already authenticated and
 * pass their firewalls. VRRP does neither, and if it is blocked, two nodes silently hold the
 * address.
 *
 * Without such addresses there is no timer and no thread. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_FLOATING_IP_H
#define WHERRY_NODE_NETWORK_INGRESS_FLOATING_IP_H

#include <stddef.h>
#include <stdint.h>

struct daemon;
struct floating_ip;
struct health_reply;

/* Begin, on a node that is not a witness. Below, @floating may be NULL. */
void floating_ip_start(struct daemon *d);

/* A BUS_FLOATING came from node @from. */
void floating_ip_on_message(struct floating_ip *floating, int64_t from, const void *data,
                            size_t len);

/* The node that holds them, as far as this one knows; 0: none. */
int64_t floating_ip_holder(const struct floating_ip *floating);

/* Add to @to why this node cannot hold them. */
void floating_ip_diagnose(const struct floating_ip *floating, struct health_reply *to);

#endif
