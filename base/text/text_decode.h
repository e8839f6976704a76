/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_decode - convert a text file, as an editor saved it, to plain UTF-8. Pure.
 */
#ifndef WHERRY_BASE_TEXT_TEXT_DECODE_H
#define WHERRY_BASE_TEXT_TEXT_DECODE_H

#include <stdbool.h>
#include <stddef.h>

struct buf;

/* Return true if the first two of the @len bytes at @text are those of UTF-16. */
bool text_is_utf16(const char *text, size_t len);

/* Append @len bytes to @out: UTF-16 as UTF-8, without a byte order mark, with CR LF and a lone CR
 * as LF. Invalid bytes stay invalid, so that the parser can report their position. */
void text_decode(const char *text, size_t len, struct buf *out);

#endif
