/* SPDX-License-Identifier: Apache-2.0 */
/*
 * random_word - find words in a text that a password generator may have drawn. Pure.
 *
 * A word is a run of letters, digits and "+/_-", which covers hexadecimal, base64 and UUIDs. A
 * bcrypt hash is one word, and so is a PEM block.
 */
#ifndef WHERRY_BASE_TEXT_RANDOM_WORD_H
#define WHERRY_BASE_TEXT_RANDOM_WORD_H

#include <stdbool.h>
#include <stddef.h>

enum {
    RANDOM_WORD_MIN = 10,      /* bytes of the shortest passwords that common Helm charts draw */
    RANDOM_BITS_POSSIBLE = -6, /* a score that almost every drawn word reaches */
    RANDOM_BITS_PAIR = 6,      /* a sum that almost every two drawn words reach */
    RANDOM_BITS_LIKELY = 18,   /* a score that few written words reach */
};

/* Returns how much likelier it is that the @len bytes at @text were drawn than that a person wrote
 * them, as a logarithm to base 2. The scores of independent texts add up. */
int random_word_bits(const char *text, size_t len);

/* Finds the first word from offset *@at on that may be drawn, and is no number and no part of a
 * host name or of a URL's path. Moves *@at there and returns its length, or 0 if there is none. */
size_t random_word_next(const char *text, size_t len, size_t *at);

/* True if the words @a and @b look like two draws of one generator. */
bool random_word_is_redrawn(const char *a, size_t a_len, const char *b, size_t b_len);

#endif
