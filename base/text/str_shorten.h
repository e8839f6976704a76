/* SPDX-License-Identifier: Apache-2.0 */
/*
 * str_shorten - shorten a message by cutting out its middle. The start names the operation and
 * the end names the cause, so both are kept.
 */
#ifndef WHERRY_BASE_TEXT_STR_SHORTEN_H
#define WHERRY_BASE_TEXT_STR_SHORTEN_H

#include <stddef.h>

/* Copy @s into @dst, whose @size is at least 16 bytes, and replace what does not fit with " ... ".
 * UTF-8 characters are never split, and words only if they are very long. @s must not overlap
 * @dst. */
void str_shorten(char *dst, size_t size, const char *s);

#endif
