/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/drawn_secret.h"

#include "base/base.h"
#include "base/text/random_word.h"
#include "base/text/utf8.h"

#include <ctype.h>

enum {
    PASSWORD_MIN = 8, /* bytes of a drawn value whose key is named like a credential */
    CHANGED_MIN = 5,  /* bytes in which two draws differ */
    SAME_START = 3,   /* bytes that two lines share if they come from one template */
};

enum key_kind {
    KEY_PLAIN,
    KEY_OF_CREDENTIAL, /* such as SECRET_KEY_BASE, but also TOKEN_TTL */
    KEY_CREDENTIAL,    /* its last word says so */
};

static bool is_listed(const char *word, size_t len, const char *const *list, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strlen(list[i]) == len && strncasecmp(word, list[i], len) == 0)
            return true;
    return false;
}

/* The length of the word of a name such as "dbPassword" or "JWTSecret" that starts at @name. */
static size_t name_word_length(const char *name)
{
    const unsigned char *c = (const unsigned char *)name;
    size_t n = 0;
    while (isalpha(c[n]) && !(n > 0 && isupper(c[n]) && (islower(c[n - 1]) || islower(c[n + 1]))))
        n++;
    return n;
}

static enum key_kind kind_of(const char *key)
{
    static const char *const words[] = {
        "password", "passwords",   "passwd", "pass",      "passphrase", "pgpassword", "pwd",
        "pw",       "secret",      "token",  "key",       "keys",       "apikey",     "secretkey",
        "salt",     "credentials", "pepper", "accesskey", "cookie",     "seed"};
    enum key_kind kind = KEY_PLAIN;
    for (size_t n; *key; key += n > 0 ? n : 1) {
        n = name_word_length(key);
        if (is_listed(key, n, words, ARRAY_SIZE(words)))
            kind = KEY_CREDENTIAL;
        else if (n > 0 && kind == KEY_CREDENTIAL)
            kind = KEY_OF_CREDENTIAL;
    }
    return kind;
}

bool drawn_secret_key_is_credential(const char *key)
{
    const enum key_kind kind = kind_of(key);
    return kind == KEY_CREDENTIAL ||
           (kind == KEY_OF_CREDENTIAL && (str_ends(key, "_FILE") || str_ends(key, "_BASE")));
}

/* --- one value ------------------------------------------------------------------------------- */

struct secret_text drawn_secret_trim(const char *data, size_t len)
{
    while (len > 0 && (data[len - 1] == '\n' || data[len - 1] == '\r'))
        len--;
    return (struct secret_text){data, len};
}

static size_t count_of(struct secret_text value, const char *set)
{
    size_t n = 0;
    for (size_t i = 0; i < value.len; i++)
        n += value.data[i] && strchr(set, value.data[i]);
    return n;
}

/* Nothing in a key or certificate shows whether the chart made it. */
static bool is_opaque(struct secret_text value)
{
    size_t invalid = 0; /* a text in Latin-1 has a few */
    for (size_t i = 0, n; i<value.len; i += n> 0 ? n : 1) {
        const unsigned char *c = (const unsigned char *)value.data + i;
        if (iscntrl(*c) && !isspace(*c))
            return true;
        n = utf8_len(c);
        invalid += n == 0;
    }
    return 8 * invalid > value.len || str_starts(value.data, "-----BEGIN ");
}

static bool has_url(struct secret_text value)
{
    const char *mark = memmem(value.data, value.len, "://", 3);
    return mark && mark - value.data >= 2 && isalnum((unsigned char)mark[-1]) &&
           isalnum((unsigned char)mark[-2]);
}

bool drawn_secret_is_document(struct secret_text value)
{
    return (count_of(value, "\n") > 0 || has_url(value)) && !is_opaque(value);
}

bool drawn_secret_is_setting(const char *key, struct secret_text value)
{
    static const char *const words[] = {"true", "false",   "yes",      "no",    "on",    "off",
                                        "none", "enabled", "disabled", "null",  "trace", "debug",
                                        "info", "warn",    "warning",  "error", "fatal"};
    if (is_listed(value.data, value.len, words, ARRAY_SIZE(words)))
        return true;
    /* Some charts draw passwords of digits, or tokens of two parts with a dot between them. */
    if (kind_of(key) == KEY_CREDENTIAL && value.len >= PASSWORD_MIN)
        return false;
    return count_of(value, "0123456789+-.:,*/? ") == value.len ||
           (count_of(value, "abcdefghijklmnopqrstuvwxyz0123456789-_.:,@/") == value.len &&
            count_of(value, ".") > 0);
}

static bool has_random_word(struct secret_text value)
{
    size_t at = 0;
    return random_word_next(value.data, value.len, &at) > 0;
}

/* The score of @value, or that of its most random word. */
static int bits_of(struct secret_text value)
{
    int most = random_word_bits(value.data, value.len);
    for (size_t at = 0, n; (n = random_word_next(value.data, value.len, &at)); at += n) {
        const int bits = random_word_bits(value.data + at, n);
        most = bits > most ? bits : most;
    }
    return most;
}

bool drawn_secret_is_possible(const char *key, struct secret_text value)
{
    if (is_opaque(value))
        return true;
    if (drawn_secret_is_setting(key, value))
        return false;
    if (drawn_secret_is_document(value))
        return has_random_word(value);
    return kind_of(key) != KEY_PLAIN ||
           (value.len >= RANDOM_WORD_MIN && bits_of(value) >= RANDOM_BITS_POSSIBLE);
}

/* --- two values ------------------------------------------------------------------------------ */

/* Such as "Host=db;Password=…", where a setting and a password may both change. */
static bool is_line_of_template(struct secret_text given, struct secret_text stored)
{
    return given.len >= SAME_START && stored.len >= SAME_START &&
           memcmp(given.data, stored.data, SAME_START) == 0 && has_random_word(given) &&
           has_random_word(stored) &&
           count_of((struct secret_text){given.data, given.len - 2}, " :;=") > 0; /* no padding */
}

/* What both start or end with was not drawn. */
static void cut_common_ends(struct secret_text *a, struct secret_text *b)
{
    while (a->len > 0 && b->len > 0 && *a->data == *b->data) {
        *a = (struct secret_text){a->data + 1, a->len - 1};
        *b = (struct secret_text){b->data + 1, b->len - 1};
    }
    while (a->len > 0 && b->len > 0 && a->data[a->len - 1] == b->data[b->len - 1]) {
        a->len--;
        b->len--;
    }
}

static bool is_drawn(enum key_kind kind, struct secret_text given, struct secret_text stored)
{
    const bool named = kind != KEY_PLAIN;
    const bool same_length =
        given.len == stored.len && given.len >= (named ? PASSWORD_MIN : RANDOM_WORD_MIN);
    cut_common_ends(&given, &stored);
    size_t changed = 0;
    for (size_t i = 0; i < given.len && same_length; i++)
        changed += given.data[i] != stored.data[i];
    const int given_bits = bits_of(given), stored_bits = bits_of(stored);
    if (same_length)
        return changed >= CHANGED_MIN && 2 * changed > given.len &&
               given_bits + stored_bits >= (named ? 0 : RANDOM_BITS_PAIR);
    /* The chart draws another length now, or one of the two passwords was set by hand. */
    const int likely = (given.len >= PASSWORD_MIN && given_bits >= RANDOM_BITS_LIKELY) +
                       (stored.len >= PASSWORD_MIN && stored_bits >= RANDOM_BITS_LIKELY);
    return likely >= (named ? 1 : 2);
}

enum drawn_verdict drawn_secret_judge(const char *key, struct secret_text given,
                                      struct secret_text stored)
{
    if (!drawn_secret_is_possible(key, given) || drawn_secret_is_setting(key, stored))
        return DRAWN_NOT;
    if (is_opaque(given))
        return DRAWN_WHOLE;
    if (drawn_secret_is_document(given) || is_line_of_template(given, stored))
        return DRAWN_WORDS;
    return is_drawn(kind_of(key), given, stored) ? DRAWN_WHOLE : DRAWN_NOT;
}
