/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shorten - messages that have to fit: they begin with what was to be done and end with the cause,
 * so the middle goes.
 */
#ifndef WHERRY_BASE_TEXT_SHORTEN_H
#define WHERRY_BASE_TEXT_SHORTEN_H

#include <stddef.h>

/* Copy @s into @dst of @size bytes, 16 at least, with " ... " for what does not fit. Characters of
 * UTF-8 stay whole, and so do words that are not very long. @s is no part of @dst. */
void str_shorten(char *dst, size_t size, const char *s);

#endif
