/* SPDX-License-Identifier: Apache-2.0 */
/*
 * issuing - the leader's loop that keeps a valid certificate in the state for every https host.
 *
 * It compares the routes with the stored certificates (wanted_certs.h), takes the next action for
 * each host, such as signing or ordering one, stores the result and looks again. A failure is only
 * recorded, and the old certificate is still served. There are threads only while a CA is spoken
 * to, and no timer without sites. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ISSUING_H
#define WHERRY_NODE_NETWORK_ACME_ISSUING_H

struct daemon;
struct issuing;

/* Create the loop, which does nothing until it is woken. The daemon stops and frees it. */
struct issuing *issuing_new(struct daemon *d);

/* Look again soon: routes, certificates or the leader changed. */
void issuing_wake(struct issuing *issuing);

#endif
