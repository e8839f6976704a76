/* SPDX-License-Identifier: Apache-2.0 */
/*
 * issuing - the leader's loop that keeps a valid certificate in the state for every https host.
 *
 * It compares routes with rows (wanted_certs.h), does one chore for each host, stores the result
 * and looks again. A failure only adds a problem to the row: what is served stays. There are
 * threads only while a CA is spoken to, and no timer without sites. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ISSUING_H
#define WHERRY_NODE_NETWORK_ACME_ISSUING_H

struct daemon;
struct issuing;

/* Start the loop. */
struct issuing *issuing_new(struct daemon *d);

/* Look again soon: routes, certificates or the leader changed. */
void issuing_wake(struct issuing *issuing);

#endif
