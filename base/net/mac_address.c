/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/mac_address.h"

#include "base/base.h"

#include <ctype.h>

/* Each 'x' of @form stands for a digit. */
static bool parse_as(const char *text, const char *form, uint8_t mac[MAC_ADDRESS_BYTES])
{
    size_t n = 0;
    for (; *form; form++, text++) {
        const int c = tolower((unsigned char)*text);
        if (*form == 'x' ? !isxdigit(c) : c != *form)
            return false;
        if (*form != 'x')
            continue;
        const int digit = isdigit(c) ? c - '0' : c - 'a' + 10;
        mac[n / 2] = (uint8_t)(mac[n / 2] << 4 | digit);
        n++;
    }
    return *text == '\0';
}

bool mac_address_parse(const char *text, uint8_t ret[MAC_ADDRESS_BYTES])
{
    static const char *const forms[] = {"xx:xx:xx:xx:xx:xx", "xx-xx-xx-xx-xx-xx", "xxxx.xxxx.xxxx"};
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        uint8_t mac[MAC_ADDRESS_BYTES] = {0};
        if (parse_as(str_or_empty(text), forms[i], mac) && !(mac[0] & 1) &&
            mac_address_is_set(mac)) {
            memcpy(ret, mac, sizeof(mac));
            return true;
        }
    }
    return false;
}

const char *mac_address_text(const uint8_t mac[MAC_ADDRESS_BYTES], char out[MAC_ADDRESS_TEXT])
{
    snprintf(out, MAC_ADDRESS_TEXT, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3],
             mac[4], mac[5]);
    return out;
}

bool mac_address_is_set(const uint8_t mac[MAC_ADDRESS_BYTES])
{
    static const uint8_t none[MAC_ADDRESS_BYTES];
    return memcmp(mac, none, sizeof(none)) != 0;
}
