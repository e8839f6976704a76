/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_dns - the name server of a build: a relay to the name servers of this node.
 *
 * The relay in slirp4netns asks only the node's first name server, and only over IPv4. This relay
 * asks the next server when one is silent or fails, as the name server for containers does. It does
 * not resolve the names of the cluster's services. Use it from one thread.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_DNS_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_DNS_H

struct err;
struct sandbox_dns;
struct sandbox_egress;

/* Listen on SANDBOX_RESOLVER, by UDP and TCP, in the network namespace at @netns, which
 * sandbox_net_connect() has set up. @egress is the build's limit on outgoing connections, which
 * must outlive the server, or NULL. */
int sandbox_dns_new(const char *netns, struct sandbox_egress *egress, struct sandbox_dns **ret,
                    struct err *err);

/* Return a descriptor to poll, which is readable when sandbox_dns_serve() has work. Returns -1 if
 * @dns is NULL. */
int sandbox_dns_fd(const struct sandbox_dns *dns);

/* Relay the waiting queries and answers, without blocking. Call it when the descriptor is readable,
 * and also several times a second. @dns may be NULL. */
void sandbox_dns_serve(struct sandbox_dns *dns);

/* Stop the server and free @dns, which may be NULL. */
void sandbox_dns_free(struct sandbox_dns *dns);

#endif
