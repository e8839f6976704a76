/* SPDX-License-Identifier: Apache-2.0 */
/* mac_address - Ethernet addresses as text. Pure. */
#ifndef WHERRY_BASE_NET_MAC_ADDRESS_H
#define WHERRY_BASE_NET_MAC_ADDRESS_H

#include <stdint.h>

enum {
    MAC_ADDRESS_BYTES = 6,
    MAC_ADDRESS_TEXT = 18,
};

/* Parse "02:42:ac:11:00:02", also with '-' or as "0242.ac11.0002". Returns false and leaves @ret
 * untouched if @text is NULL, malformed, or an address that no interface can have (multicast or all
 * zeros). */
bool mac_address_parse(const char *text, uint8_t ret[MAC_ADDRESS_BYTES]);

/* Write @mac in lower case with colons. Returns @out. */
const char *mac_address_text(const uint8_t mac[MAC_ADDRESS_BYTES], char out[MAC_ADDRESS_TEXT]);

/* True unless @mac is all zeros. */
bool mac_address_is_set(const uint8_t mac[MAC_ADDRESS_BYTES]);

#endif
