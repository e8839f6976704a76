/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_advice - what the measurements of a network check mean for the operator. Pure.
 */
#ifndef WHERRY_NODE_API_NETWORK_LINK_ADVICE_H
#define WHERRY_NODE_API_NETWORK_LINK_ADVICE_H

struct network_check;

/* Set the result and the advice of @check, which has everything else. @wireguard_port is the UDP
 * port that an encrypted path needs. */
void link_advise(struct network_check *check, int wireguard_port);

#endif
