/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/format/image_tag.h"

#include "base/base.h"
#include "runtime/image/format/image_name.h"

#include <ctype.h>

#define DIGITS "0123456789"

enum {
    NUMBERS_MAX = 16,
    DIGITS_MAX = 14,
    HASH_MIN = 7,  /* characters of a commit hash */
    STAMP_MIN = 6, /* digits of a date or a timestamp */
};

struct number {
    int64_t value;
    enum image_step step; /* that a change of it is */
    bool begins_group;
    bool counts_builds; /* it may begin again with each version */
};

struct version {
    char form[2 * IMAGE_TAG_MAX + 2]; /* the tag with '#' for a number and '*' for a hash */
    size_t form_len;
    struct number numbers[NUMBERS_MAX];
    size_t n;
    bool prerelease; /* of "-rc1", which is not in the form; its number is next */
    int64_t prerelease_number;
    char prerelease_word[sizeof("alpha")];
};

static bool is_among(const char *word, size_t len, const char *words)
{
    cleanup_free char *spaced = str_printf(" %.*s ", (int)len, word);
    return strcasestr(words, spaced) != NULL;
}

static size_t word_length(const char *at)
{
    size_t len = 0;
    while (isalnum((unsigned char)at[len]))
        len++;
    return len;
}

static size_t architecture_length(const char *at)
{
    size_t len = str_starts(at, "x86_64") ? strlen("x86_64") : word_length(at);
    return is_among(at, len,
                    " amd64 arm64 arm64v8 arm32v5 arm32v6 arm32v7 armv6 armv7 aarch64 x86_64 x64 "
                    "x86 i386 ppc64le s390x riscv64 mips64le ")
               ? len
               : 0;
}

/* "3f2a91c" or "g3f2a91c". Digits alone are a hash only where they are said to be. */
static size_t hash_length(const char *tag, const char *at)
{
    size_t len = word_length(at), skip = *at == 'g';
    bool announced = at - tag >= 4 && (str_starts(at - 4, "sha-") || str_starts(at - 4, "git-"));
    return len >= HASH_MIN + skip && strspn(at + skip, DIGITS "abcdef") == len - skip &&
                   (announced || strspn(at, DIGITS) < len)
               ? len
               : 0;
}

static bool has_shape(const char *at, const char *shape)
{
    for (; *shape; at++, shape++)
        if (*shape == '0' ? !isdigit((unsigned char)*at) : *at != *shape)
            return false;
    return true;
}

/* Read "1.27.3" or a date. Returns its end, or NULL when it is too long. */
static const char *read_group(const char *at, struct version *v)
{
    size_t date = has_shape(at, "0000-00-00T00-00-00") ? 6 : has_shape(at, "0000-00-00") ? 3 : 0;
    for (size_t i = 0;; i++) {
        size_t digits = strspn(at, DIGITS);
        if (digits > DIGITS_MAX || v->n == NUMBERS_MAX)
            return NULL;
        v->numbers[v->n++] =
            (struct number){.value = strtoll(at, NULL, 10),
                            .step = i < IMAGE_STEP_PATCH ? (enum image_step)i : IMAGE_STEP_PATCH,
                            .begins_group = i == 0};
        v->form[v->form_len++] = '#';
        at += digits;
        if (date ? i + 1 == date : *at != '.' || !isdigit((unsigned char)at[1]))
            return at;
        v->form[v->form_len++] = *at++;
    }
}

/* The group at @at, from number @first on, follows another one: the word before it tells what it
 * is. */
static void classify_group(const char *tag, const char *at, size_t first, struct version *v)
{
    const char *end = at - !isalpha((unsigned char)at[-1]), *word = end;
    while (word > tag && isalpha((unsigned char)word[-1]))
        word--;
    size_t len = (size_t)(end - word);
    bool single = first + 1 == v->n;
    bool build =
        strspn(at, DIGITS) >= STAMP_MIN || has_shape(at, "0000-00-00") ||
        (single && (len == 0 || is_among(word, len, " b build ce ee ls p patch r rev u ")));
    for (size_t i = first; i < v->n; i++) {
        v->numbers[i].counts_builds = build;
        if (build || (i > first && is_among(word, len, " alpine ")))
            v->numbers[i].step = IMAGE_STEP_PATCH;
    }
}

/* "-rc1" or "-beta.2", directly after the first group. Returns its end. */
static const char *read_prerelease(const char *at, struct version *v)
{
    const char *word = at + (*at == '-' || *at == '.');
    size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyz");
    const char *number = word + len + (word[len] == '.');
    size_t digits = strspn(number, DIGITS);
    if (!is_among(word, len, " alpha beta rc ") || digits == 0 || digits > DIGITS_MAX)
        return at;
    v->prerelease = true;
    v->prerelease_number = strtoll(number, NULL, 10);
    memcpy(v->prerelease_word, word, len);
    return number + digits;
}

static bool parse(const char *tag, struct version *v)
{
    *v = (struct version){0};
    if (strlen(tag) > IMAGE_TAG_MAX)
        return false;
    for (const char *at = tag; *at;) {
        bool begins_word = at == tag || !isalnum((unsigned char)at[-1]);
        size_t hash = begins_word ? hash_length(tag, at) : 0;
        size_t text = begins_word ? architecture_length(at) : 0, first = v->n;
        if (hash > 0) {
            v->form[v->form_len++] = '*';
            at += hash;
        } else if (text > 0 || !isdigit((unsigned char)*at)) {
            for (const char *end = at + (text > 0 ? text : 1); at < end; at++)
                v->form[v->form_len++] = *at;
        } else {
            const char *end = read_group(at, v);
            if (!end)
                return false;
            if (first > 0)
                classify_group(tag, at, first, v);
            at = first == 0 ? read_prerelease(end, v) : end;
            if (v->n == 1 && isalpha((unsigned char)*at)) /* "3f2a" is a commit */
                return false;
        }
    }
    return v->n > 0;
}

bool image_tag_is_version(const char *tag)
{
    struct version v;
    return parse(tag, &v);
}

bool image_tag_is_channel(const char *tag)
{
    for (const char *at = tag; *at; at += word_length(at) + (at[word_length(at)] != '\0')) {
        at += architecture_length(at);
        if (strcspn(at, DIGITS) < word_length(at) || hash_length(tag, at) > 0)
            return false;
    }
    return true;
}

static int compare_numbers(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/* Versions come before prereleases, and those before build numbers. */
static int compare_versions(const struct version *a, const struct version *b)
{
    int order = 0;
    for (size_t i = 0; i < a->n && order == 0; i++)
        if (!a->numbers[i].counts_builds)
            order = compare_numbers(a->numbers[i].value, b->numbers[i].value);
    if (order == 0)
        order = compare_numbers(b->prerelease, a->prerelease);
    if (order == 0)
        order = strcmp(a->prerelease_word, b->prerelease_word);
    if (order == 0)
        order = compare_numbers(a->prerelease_number, b->prerelease_number);
    for (size_t i = 0; i < a->n && order == 0; i++)
        order = compare_numbers(a->numbers[i].value, b->numbers[i].value);
    return order;
}

enum image_step image_tag_step(const char *current, const char *tag)
{
    struct version a, b;
    if (!parse(current, &a) || !parse(tag, &b) || !str_equal(a.form, b.form) ||
        (b.prerelease && !a.prerelease) || compare_versions(&a, &b) >= 0)
        return IMAGE_STEP_NONE;
    if (b.numbers[0].value > 100 + 10 * a.numbers[0].value) /* a date beside versions */
        return IMAGE_STEP_NONE;
    enum image_step step = IMAGE_STEP_PATCH;
    bool decided = false; /* an earlier number of this group differs */
    for (size_t i = 0; i < a.n; i++) {
        const struct number *from = &a.numbers[i], *to = &b.numbers[i];
        decided &= !from->begins_group;
        if (decided || from->counts_builds || from->value == to->value)
            continue;
        if (to->value < from->value)
            return IMAGE_STEP_NONE;
        decided = true;
        step = from->step < step ? from->step : step;
    }
    return step;
}

int image_tag_compare(const char *a, const char *b)
{
    struct version x, y;
    if (!parse(a, &x) || !parse(b, &y))
        return 0;
    return compare_versions(&x, &y);
}
