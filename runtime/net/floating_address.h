/* SPDX-License-Identifier: Apache-2.0 */
/*
 * floating_address - an address that this machine has for a few seconds at a time, on the link
 * whose range it lies in. The kernel takes it away when nobody renews it.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_NET_FLOATING_ADDRESS_H
#define WHERRY_RUNTIME_NET_FLOATING_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

struct err;

/* Could this machine take @address, and does nobody else answer at it? Takes up to a second. */
int floating_address_check(const struct in6_addr *address, struct err *err);

/* Have @address for @seconds from now. With @announce, tell the neighbours that it is here (RFC
 * 5227, section 2.3; RFC 4861, section 7.2.6). Fails while the link has no carrier. */
int floating_address_hold(const struct in6_addr *address, uint32_t seconds, bool announce,
                          struct err *err);

/* Give it up, if it is here. An error says why it could not be held now. */
int floating_address_drop(const struct in6_addr *address, struct err *err);

#endif
