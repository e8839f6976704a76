/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_advice - turns the measurements of a network check between two nodes into a verdict
 * and advice for the operator. Pure.
 */
#ifndef WHERRY_NODE_API_NETWORK_LINK_ADVICE_H
#define WHERRY_NODE_API_NETWORK_LINK_ADVICE_H

struct network_check;

/* Set the result ("ok", "weak" or "broken") and the advice of @check from its measurements, which
 * must be filled in already. @wireguard_port is the UDP port that an encrypted path needs. */
void link_advice_write(struct network_check *check, int wireguard_port);

#endif
