/* SPDX-License-Identifier: Apache-2.0 */
/*
 * floating_address - assign a floating IP address, which can move between nodes, to the interface
 * whose subnet contains it. The address is assigned for a few seconds at a time, and the kernel
 * removes it unless it is renewed.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_NET_FLOATING_ADDRESS_H
#define WHERRY_RUNTIME_NET_FLOATING_ADDRESS_H

#include <netinet/in.h>
#include <stdint.h>

struct err;

/* Check that this machine can take @address and that no other host answers at it. Takes up to a
 * second. */
int floating_address_check(const struct in6_addr *address, struct err *err);

/* Assign @address to this machine for @seconds from now. With @announce, tell the neighbours that
 * it is here (RFC 5227, section 2.3; RFC 4861, section 7.2.6). Fails while the link has no carrier.
 */
int floating_address_hold(const struct in6_addr *address, uint32_t seconds, bool announce,
                          struct err *err);

/* Remove @address if it is assigned here. An error does not mean that the removal failed: it says
 * why this machine could not take the address at present. */
int floating_address_drop(const struct in6_addr *address, struct err *err);

#endif
