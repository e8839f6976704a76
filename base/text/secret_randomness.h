/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_randomness - distinguish a Helm chart's randomly generated ("drawn") values from its
 * settings. Pure.
 *
 * A chart puts both into its Secrets. A setting must follow values.yaml, while a drawn password
 * must stay, because a database remembers it. The command line sees one value, and marks it if it
 * may be drawn. The daemon also sees the stored one, and decides.
 *
 * A key whose name has a word such as "password" or "token" needs less evidence. Values are passed
 * without their last line ending.
 */
#ifndef WHERRY_BASE_TEXT_SECRET_RANDOMNESS_H
#define WHERRY_BASE_TEXT_SECRET_RANDOMNESS_H

#include <stdbool.h>
#include <stddef.h>

struct secret_text {
    const char *data;
    size_t len;
};

enum drawn_verdict {
    DRAWN_NOT,   /* it is a setting, and the new value applies */
    DRAWN_WHOLE, /* the stored value stays */
    DRAWN_WORDS, /* the new text applies, except for its drawn words (random_word.h) */
};

/* Returns the @len bytes at @data, which a zero byte must follow, without the line endings at their
 * end. */
struct secret_text drawn_secret_trim(const char *data, size_t len);

/* False if @value, of the key named @key, is certainly a setting. */
bool drawn_secret_is_possible(const char *key, struct secret_text value);

/* Decides what becomes of the key named @key if a deploy brings @given in place of @stored. */
enum drawn_verdict drawn_secret_judge(const char *key, struct secret_text given,
                                      struct secret_text stored);

/* True if @value has several lines or is a URL, but is neither a PEM file nor binary. */
bool drawn_secret_is_document(struct secret_text value);

/* True if @value is a switch, a log level, a number, a schedule or a host name, of the key named
 * @key. */
bool drawn_secret_is_setting(const char *key, struct secret_text value);

#endif
