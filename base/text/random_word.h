/* SPDX-License-Identifier: Apache-2.0 */
/*
 * random_word - find words in a text that look randomly generated, such as passwords. Pure.
 *
 * A word is a run of letters, digits and "+/_-", which covers hexadecimal, base64 and UUIDs. A
 * bcrypt hash is one word, and so is a PEM block.
 */
#ifndef WHERRY_BASE_TEXT_RANDOM_WORD_H
#define WHERRY_BASE_TEXT_RANDOM_WORD_H

#include <stddef.h>

enum {
    RANDOM_WORD_MIN = 10,      /* bytes of the shortest passwords that common Helm charts make */
    RANDOM_BITS_POSSIBLE = -6, /* almost every random word has at least this score */
    RANDOM_BITS_PAIR = 6,      /* two random words almost always reach this score together */
    RANDOM_BITS_LIKELY = 18,   /* few words that a person wrote reach this score */
};

/* Returns a randomness score for the @len bytes at @text: the base-2 logarithm of how much likelier
 * they are to be randomly generated than written by a person. The scores of independent texts add
 * up. */
int random_word_bits(const char *text, size_t len);

/* Finds the first word at or after offset *@at that may be random. Numbers, and parts of host names
 * and of URL paths, are skipped. Sets *@at to the word's offset and returns its length, or returns
 * 0 if there is no such word. */
size_t random_word_next(const char *text, size_t len, size_t *at);

/* True if the words @a and @b look like two outputs of the same random generator. */
bool random_word_is_redrawn(const char *a, size_t a_len, const char *b, size_t b_len);

#endif
