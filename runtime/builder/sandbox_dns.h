/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_dns - the name server of a build: a relay to the name servers of this node.
 *
 * slirp4netns asks only the first of them, and only by IPv4. This asks the next one when a server
 * is silent or fails, as containers' name server does. It knows no names of the cluster. One
 * thread.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_DNS_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_DNS_H

struct err;
struct sandbox_dns;
struct sandbox_egress;

/* Listen on SANDBOX_RESOLVER, by UDP and TCP, in the connected network namespace at @netns. @egress
 * is the build's rule, which must outlive the server, or NULL. */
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
