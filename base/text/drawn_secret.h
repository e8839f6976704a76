/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drawn_secret - distinguish a Helm chart's randomly generated ("drawn") values from its
 * settings. Pure.
 *
 * A chart puts both into its Secrets. A setting must follow values.yaml, while a generated password
 * must keep its first value, because a database remembers it. The client sees only the new value,
 * and flags it if it may be generated. The daemon compares the new value with the stored value, and
 * decides.
 *
 * A value counts as generated more readily if its key's name has a word such as "password" or
 * "token". Values are passed without their last line ending.
 */
#ifndef WHERRY_BASE_TEXT_DRAWN_SECRET_H
#define WHERRY_BASE_TEXT_DRAWN_SECRET_H

#include <stddef.h>

/* The value of one key of a Secret. @data is borrowed. */
struct secret_text {
    const char *data;
    size_t len;
};

enum drawn_verdict {
    DRAWN_NOT,   /* the value is a setting: use the new value */
    DRAWN_WHOLE, /* the whole value is generated: keep the stored value */
    DRAWN_WORDS, /* use the new text, but keep the stored random words (random_word.h) */
};

/* Returns the @len bytes at @data without their trailing line endings. A zero byte must follow the
 * @len bytes. */
struct secret_text drawn_secret_trim(const char *data, size_t len);

/* Returns true if @value, the value of @key, may be generated, and false if it is certainly a
 * setting. */
bool drawn_secret_is_possible(const char *key, struct secret_text value);

/* Decides which value @key gets when a deploy brings the value @given and the cluster has @stored.
 */
enum drawn_verdict drawn_secret_judge(const char *key, struct secret_text given,
                                      struct secret_text stored);

/* True if the name @key says that its value is a password, a token or the like. */
bool drawn_secret_key_is_credential(const char *key);

/* True if @value has several lines or is a URL, but is neither a PEM file nor binary. */
bool drawn_secret_is_document(struct secret_text value);

/* True if @value, the value of @key, looks like a boolean, a log level, a number, a schedule or a
 * host name. */
bool drawn_secret_is_setting(const char *key, struct secret_text value);

#endif
