/* SPDX-License-Identifier: Apache-2.0 */
#include "node/docker/common/filters.h"

#include "base/base.h"

#include <time.h>

enum {
    MATCHED_MAX = 512, /* bytes of a name that a pattern sees */
};

/* NULL: @given has neither form. */
static json_t *values_of(json_t *given)
{
    if (json_is_array(given)) {
        for (size_t i = 0; i < json_array_size(given); i++)
            if (!json_string_value(json_array_get(given, i)))
                return NULL;
        return json_incref(given);
    }
    json_t *list = json_is_object(given) || json_is_null(given) ? json_array() : NULL;
    for (void *at = json_object_iter(given); at; at = json_object_iter_next(given, at))
        json_array_append_new(list, json_string(json_object_iter_key(at)));
    return list;
}

int docker_filters_parse(const char *text, json_t **ret_filters, struct err *err)
{
    json_auto_t *all =
        *text && !str_equal(text, "null") ? json_loads(text, 0, NULL) : json_object();
    if (!json_is_object(all))
        return err_set(err, ERR_INVALID, "invalid filter: expected a JSON object");
    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at))
        if (json_object_iter_set_new(all, at, values_of(json_object_iter_value(at))) < 0)
            return err_set(err, ERR_INVALID, "invalid filter '%.60s': expected a list of strings",
                           json_object_iter_key(at));
    *ret_filters = steal(&all);
    return 0;
}

int docker_filters_check(const json_t *filters, const char *known, struct err *err)
{
    json_t *all = docker_get(filters, "");
    cleanup_free char *words = str_printf(" %s ", known);
    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at)) {
        const char *key = json_object_iter_key(at);
        cleanup_free char *word = str_printf(" %s ", key);
        if (strchr(key, ' ') || !strstr(words, word))
            return err_set(err, ERR_INVALID, "invalid filter '%.60s'", key);
    }
    return 0;
}

/* Not regcomp(): a viewer's pattern could keep it, and so the loop, busy for hours. @ends has the
 * places in @text up to which the pattern so far can match. */
static bool branch_matches(const char *p, const char *text)
{
    size_t n = strnlen(text, MATCHED_MAX);
    bool ends[MATCHED_MAX + 1];
    memset(ends, *p != '^', sizeof(ends));
    ends[0] = true;
    for (p += *p == '^'; *p; p++) {
        if (str_equal(p, "$"))
            return ends[n];
        bool any = *p == '.', before = false;
        p += *p == '\\' && p[1];
        char wanted = *p;
        bool optional = p[1] == '*' || p[1] == '?', repeats = p[1] == '*' || p[1] == '+';
        p += optional || repeats;
        for (size_t i = 0; i <= n; i++) {
            bool was = ends[i];
            ends[i] = (optional && was) || (before && (any || text[i - 1] == wanted));
            before = was || (repeats && ends[i]);
        }
    }
    return memchr(ends, true, n + 1);
}

static bool pattern_matches(const char *pattern, const char *text)
{
    cleanup_free char *copy = str_copy(pattern);
    for (char *rest = copy; rest;)
        if (branch_matches(strsep(&rest, "|"), text))
            return true;
    return false;
}

bool docker_filter(const json_t *filters, const char *key, enum docker_match how, const char *text)
{
    const json_t *values = json_object_get(filters, key);
    text = str_or_empty(text);
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *value = json_string_value(json_array_get(values, i));
        if (str_equal(text, value) || (how == DOCKER_PREFIX && str_starts(text, value)) ||
            (how == DOCKER_PATTERN && pattern_matches(value, text)))
            return true;
    }
    return json_array_size(values) == 0;
}

static bool has_all(const json_t *wanted, const json_t *labels)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        const char *text = json_string_value(json_array_get(wanted, i));
        size_t len = strcspn(text, "=");
        const char *value = json_string_value(json_object_getn(labels, text, len));
        if (!value || (text[len] && !str_equal(value, text + len + 1)))
            return false;
    }
    return true;
}

bool docker_filter_labels(const json_t *filters, const json_t *labels)
{
    const json_t *unwanted = json_object_get(filters, "label!");
    return has_all(json_object_get(filters, "label"), labels) &&
           (json_array_size(unwanted) == 0 || !has_all(unwanted, labels));
}

/* Seconds since 1970; negative: @text is not a time. */
static double parse_moment(const char *text, double now)
{
    static const char *const forms[] = {"%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d"};
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        struct tm tm = {0};
        const char *rest = strptime(text, forms[i], &tm);
        long offset = tm.tm_gmtoff;
        if (rest && !*rest)
            return (double)(timegm(&tm) - offset);
    }
    for (const char *at = text;;) {
        char *unit;
        double number = strtod(at, &unit);
        if (unit == at || !strchr("hms", *unit))
            return -1;
        if (!*unit)
            return at == text ? number : -1;
        now -= number * (*unit == 'h' ? 3600 : *unit == 'm' ? 60 : 1);
        at = unit + 1;
        if (!*at)
            return now;
    }
}

int docker_filter_until(const json_t *filters, int64_t now_ms, int64_t *ret_ms, struct err *err)
{
    const char *text = json_string_value(json_array_get(json_object_get(filters, "until"), 0));
    double seconds = text ? parse_moment(text, (double)now_ms / 1000) : 0;
    if (!(seconds >= 0 && seconds < 1e12))
        return err_set(err, ERR_INVALID, "invalid filter 'until': expected 24h or 2026-01-31");
    *ret_ms = text ? (int64_t)(seconds * 1000) : INT64_MAX;
    return 0;
}
