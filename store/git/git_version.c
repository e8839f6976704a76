/* SPDX-License-Identifier: Apache-2.0 */
#include "store/git/git_version.h"

#include "base/base.h"
#include "store/git/git_source.h"

#include <ctype.h>
#include <fnmatch.h>

#define DIGITS     "0123456789"
#define SEPARATORS "-_./@"
#define WILDCARDS  "*?["

enum {
    YEAR_DIGITS = 4,
};

/* The parts point into the tag, and each ends where the next begins. */
struct version {
    const char *tag;
    size_t name_len; /* 0 unless a wildcard has matched words in front of the number */
    const char *number, *suffix, *metadata, *end;
    bool is_prerelease;
};

static bool is_digit(char c)
{
    return isdigit((unsigned char)c);
}

static bool is_letter(char c)
{
    return isalpha((unsigned char)c);
}

static bool begins_word(const char *tag, const char *at)
{
    return at == tag || !isalnum((unsigned char)at[-1]);
}

static bool follows_v(const char *tag, const char *at)
{
    return at > tag && tolower((unsigned char)at[-1]) == 'v' && begins_word(tag, at - 1);
}

/* The "3" of "s3-proxy" is not a number, but the "12" of "r12" is one for the pattern "r*". */
static const char *find_number(const char *tag, const char *wildcard)
{
    for (const char *at = tag; *(at += strcspn(at, DIGITS)); at += strspn(at, DIGITS))
        if (begins_word(tag, at) || follows_v(tag, at) ||
            (at <= wildcard && at + strspn(at, DIGITS ".") >= wildcard))
            return at;
    return NULL;
}

static bool names_prerelease(const struct version *v)
{
    static const char *const words[] = {"alpha",   "beta",   "rc",   "pre",      "preview",
                                        "dev",     "next",   "test", "snapshot", "prerelease",
                                        "nightly", "canary", "wip"};
    for (const char *at = v->suffix; at < v->metadata; at++) {
        size_t len = 0;
        while (is_letter(at[len]))
            len++;
        for (size_t i = 0; i < ARRAY_SIZE(words); i++)
            if (len == strlen(words[i]) && strncasecmp(at, words[i], len) == 0)
                return true;
        at += len;
    }
    return false;
}

/* Dates and counters are followed by a time or a commit more often than by a pre-release. */
static void read_number(struct version *v)
{
    const char *at = v->number + strspn(v->number, DIGITS);
    const bool is_calendar = at - v->number >= YEAR_DIGITS;
    const bool is_semantic = !is_calendar && *at == '.' && is_digit(at[1]);
    while (*at && strchr(is_semantic ? "._" : "._-", *at) && is_digit(at[1]))
        at += 1 + strspn(at + 1, DIGITS);
    v->suffix = at;
    v->metadata = at + strcspn(at, "+");
    v->end = at + strlen(at);
    if (is_semantic) /* "1.0a1" and "1.0b2" are Python's spellings */
        v->is_prerelease = *at == '-' || ((*at == 'a' || *at == 'b') && is_digit(at[1]));
    else if (!is_calendar)
        v->is_prerelease = is_letter(*at) || (*at == '-' && follows_v(v->tag, v->number));
    v->is_prerelease |= names_prerelease(v);
}

static bool parse(const char *pattern, const char *tag, struct version *ret)
{
    const char *wildcard = tag + strnlen(tag, strcspn(pattern, WILDCARDS));
    *ret = (struct version){.tag = tag, .number = find_number(tag, wildcard)};
    if (!ret->number)
        return false;
    const char *name_end = ret->number - follows_v(tag, ret->number);
    while (name_end > wildcard && strchr(SEPARATORS, name_end[-1]))
        name_end--;
    if (name_end > wildcard) {
        /* "v*" does not mean "vendor-2026". */
        if (!begins_word(tag, wildcard) && is_letter(*wildcard))
            return false;
        ret->name_len = (size_t)(name_end - tag);
    }
    read_number(ret);
    return true;
}

/* "v2026-backup" is no more a release than "v2-old". Applying a change depends on the order of
 * tags, but not on their kind, so this is not part of read_number(). */
static bool is_year_with_word(const struct version *v)
{
    if (!follows_v(v->tag, v->number) || v->suffix - v->number != YEAR_DIGITS || *v->suffix != '-')
        return false;
    const char *end = v->suffix + 1;
    while (is_letter(*end))
        end++;
    return end > v->suffix + 1 && !is_digit(*end);
}

enum git_tag_kind git_version_kind(const char *pattern, const char *tag)
{
    struct version v;
    if (!strpbrk(pattern, WILDCARDS))
        return GIT_TAG_RELEASE;
    if (!parse(pattern, tag, &v))
        return GIT_TAG_OTHER;
    if (!(v.is_prerelease || is_year_with_word(&v)) || strstr(pattern, "*[-"))
        return GIT_TAG_RELEASE;
    cleanup_free char *release = str_printf("%.*s%s", (int)(v.suffix - tag), tag, v.metadata);
    return fnmatch(pattern, release, 0) == 0 ? GIT_TAG_PRERELEASE : GIT_TAG_RELEASE;
}

/* Compare the numbers, of any length, at *@a and *@b, and step over them. */
static int compare_numbers(const char **a, const char **b)
{
    const char *x = *a + strspn(*a, "0"), *y = *b + strspn(*b, "0");
    const size_t x_len = strspn(x, DIGITS), y_len = strspn(y, DIGITS);
    *a = x + x_len;
    *b = y + y_len;
    return x_len != y_len ? (x_len < y_len ? -1 : 1) : memcmp(x, y, x_len);
}

/* Separators only divide, so "-rc.2" comes before "rc10". */
static int compare_parts(const char *a, const char *a_end, const char *b, const char *b_end)
{
    for (int order = 0;;) {
        while (a < a_end && strchr(SEPARATORS, *a))
            a++;
        while (b < b_end && strchr(SEPARATORS, *b))
            b++;
        if (a >= a_end || b >= b_end)
            return (a < a_end) - (b < b_end);
        if (is_digit(*a) && is_digit(*b))
            order = compare_numbers(&a, &b);
        else
            order = tolower((unsigned char)*a++) - tolower((unsigned char)*b++);
        if (order != 0)
            return order;
    }
}

/* "2.0" is the release of "2.0.0-rc1". */
static const char *without_zeros(const struct version *v)
{
    const char *end = v->suffix;
    for (const char *at = end; at > v->number && strchr("0" SEPARATORS, at[-1]); at--)
        end = at[-1] == '0' ? end : at - 1;
    return end;
}

int git_version_compare(const char *pattern, const char *a, const char *b)
{
    struct version x, y;
    if (!parse(pattern, a, &x) || !parse(pattern, b, &y))
        return git_tag_compare(a, b);
    return (x.name_len == 0) - (y.name_len == 0)
               ?: compare_parts(a, a + x.name_len, b, b + y.name_len)
               ?: compare_parts(x.number, without_zeros(&x), y.number, without_zeros(&y))
               ?: y.is_prerelease - x.is_prerelease
               ?: compare_parts(x.suffix, x.metadata, y.suffix, y.metadata)
               ?: compare_parts(x.metadata, x.end, y.metadata, y.end)
               ?: git_tag_compare(a, b);
}

/* Under "*", a stray "1.0" ranks above "release-5.0", but nothing says that it is newer. */
bool git_version_is_downgrade(const char *pattern, const char *current, const char *tag)
{
    struct version from, to;
    return git_version_compare(pattern, tag, current) < 0 ||
           (parse(pattern, current, &from) && parse(pattern, tag, &to) && from.name_len > 0 &&
            to.name_len == 0 && git_tag_compare(tag, current) < 0);
}
