/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_decode - convert a text file, as an editor saved it, to plain UTF-8. Pure.
 */
#ifndef WHERRY_BASE_TEXT_TEXT_DECODE_H
#define WHERRY_BASE_TEXT_TEXT_DECODE_H

#include <stddef.h>

struct buf;

/* Return true if the @len bytes at @text look like UTF-16, judging by the first two bytes. */
bool text_is_utf16(const char *text, size_t len);

/* Append the @len bytes at @text to @out. UTF-16 is converted to UTF-8, a byte order mark is
 * removed, and CR LF and a lone CR become LF. Invalid bytes stay invalid, so that the parser can
 * report their position. */
void text_decode(const char *text, size_t len, struct buf *out);

#endif
