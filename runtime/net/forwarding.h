/* SPDX-License-Identifier: Apache-2.0 */
/*
 * forwarding - turn IP forwarding on for containers, without making the machine a router.
 *
 * The kernel takes any value but 0 as "on". Wherry writes CLAIM_FORWARDING, and other programs
 * write 1, so the setting itself says whether anybody else wants forwarding. While nobody does, the
 * ruleset drops what passes between the machine's other links.
 *
 * These functions act on the calling thread's network namespace, for IPv6 if @six is true.
 */
#ifndef WHERRY_RUNTIME_NET_FORWARDING_H
#define WHERRY_RUNTIME_NET_FORWARDING_H

struct err;
struct netdevs;

struct forwarding {
    bool is_on;
    bool is_shared; /* somebody else has turned it on, for the machine or for a link */
};

/* Return the current setting. @devs are all links. */
struct forwarding forwarding_read(bool six, const struct netdevs *devs);

/* Turn forwarding on, unless @now says that it is. */
int forwarding_enable(bool six, struct forwarding now, struct err *err);

/* Turn forwarding off if @now says that only Wherry has turned it on. */
int forwarding_restore(bool six, struct forwarding now, struct err *err);

/* If a new namespace has inherited Wherry's value, change it to 1, which programs test for. */
int forwarding_normalize(struct err *err);

#endif
