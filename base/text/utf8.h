/* SPDX-License-Identifier: Apache-2.0 */
/*
 * utf8 - check text (RFC 3629). Pure.
 */
#ifndef WHERRY_BASE_TEXT_UTF8_H
#define WHERRY_BASE_TEXT_UTF8_H

#include <stddef.h>

/* The length of the UTF-8 sequence at @s, which is in a C string; 0 if it is invalid. */
static inline size_t utf8_len(const unsigned char *s)
{
    unsigned min;
    size_t n;
    unsigned cp;
    if (s[0] < 0x80)
        return 1;
    if (s[0] >= 0xc2 && s[0] < 0xe0) {
        n = 2, min = 0x80, cp = s[0] & 0x1fU;
    } else if (s[0] >= 0xe0 && s[0] < 0xf0) {
        n = 3, min = 0x800, cp = s[0] & 0x0fU;
    } else if (s[0] >= 0xf0 && s[0] < 0xf5) {
        n = 4, min = 0x10000, cp = s[0] & 0x07U;
    } else {
        return 0;
    }
    for (size_t i = 1; i < n; i++) {
        if ((s[i] & 0xc0) != 0x80)
            return 0;
        cp = cp << 6 | (s[i] & 0x3fU);
    }
    return cp < min || cp > 0x10ffff || (cp >= 0xd800 && cp < 0xe000) ? 0 : n;
}

#endif
