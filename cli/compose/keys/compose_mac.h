/* SPDX-License-Identifier: Apache-2.0 */
/* compose_mac - read mac_address, both of a service and of its networks. */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_MAC_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_MAC_H

struct reader;

/* Put the MAC addresses into the specs, once all networks are read. One that cannot be honored gets
 * a warning, never an error: released versions accept any value. */
void compose_settle_macs(struct reader *r);

#endif
