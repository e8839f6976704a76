/* SPDX-License-Identifier: Apache-2.0 */
/*
 * renewal_loop - the leader's loop that keeps a valid certificate in the state for every https
 * host.
 *
 * The code calls this loop "issuing". It compares the routes (the web addresses of services) with
 * the stored certificates (wanted_certs.h), takes the next action for each host, such as signing or
 * ordering one, stores the result and looks again. A failure is only recorded, and the old
 * certificate is still served. The loop uses background threads only while it talks to a CA, and
 * sets no timer if there are no https hosts. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_RENEWAL_LOOP_H
#define WHERRY_NODE_NETWORK_ACME_RENEWAL_LOOP_H

struct daemon;
struct issuing;

/* Create the loop, which does nothing until it is woken. The daemon stops and frees it. */
struct issuing *renewal_loop_new(struct daemon *d);

/* Make the loop check all certificates again soon. Call this when the routes, the certificates or
 * the leader have changed. */
void renewal_loop_wake(struct issuing *issuing);

#endif
