/* SPDX-License-Identifier: Apache-2.0 */
/*
 * edit_distance - how similar two words are, for suggestions after a typo. Pure.
 */
#ifndef WHERRY_CLI_TEXT_EDIT_DISTANCE_H
#define WHERRY_CLI_TEXT_EDIT_DISTANCE_H

#include <stddef.h>

/* Return how many letters must be changed, added, removed (Levenshtein 1966) or transposed with
 * their neighbor to turn @a into @b. Returns SIZE_MAX if either word is longer than 64 bytes. */
size_t edit_distance(const char *a, const char *b);

#endif
