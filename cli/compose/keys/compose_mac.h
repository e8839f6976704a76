/* SPDX-License-Identifier: Apache-2.0 */
/* compose_mac - read mac_address, both of a service and of its networks. */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_MAC_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_MAC_H

struct reader;

/* Store the MAC addresses in the services' specs. Call this after all networks are read. An address
 * that cannot be honored causes a warning, never an error, because earlier releases accept any
 * value. */
void compose_mac_settle(struct reader *r);

#endif
