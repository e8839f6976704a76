/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_filter.h"

#include "base/base.h"
#include "base/text/regex.h"

#include <ctype.h>
#include <sys/param.h>
#include <time.h>

enum {
    ID_PREFIX_MIN = 6,
    PATTERNS_SIZE_MAX = 2 * REGEX_SIZE_MAX, /* of one key: each row is searched on the loop */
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

int docker_filter_parse(const char *text, json_t **ret_filters, struct err *err)
{
    json_auto_t *all = *text && !str_equal(text, "null")
                           ? json_loads(text, JSON_REJECT_DUPLICATES, NULL)
                           : json_object();
    if (!json_is_object(all))
        return err_set(err, ERR_INVALID, "invalid filter: expected a JSON object");
    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at))
        if (json_object_iter_set_new(all, at, values_of(json_object_iter_value(at))) < 0)
            return err_set(err, ERR_INVALID, "invalid filter '%.60s': expected a list of strings",
                           json_object_iter_key(at));
    *ret_filters = steal(&all);
    return 0;
}

static int check_patterns(const json_t *values, struct err *err)
{
    size_t size = 0;
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *pattern = json_string_value(json_array_get(values, i));
        struct regex *regex;
        if (regex_compile(pattern, &regex, err) < 0)
            return ERR_INVALID;
        size += MAX(regex_size(regex), strlen(pattern) + 1);
        regex_free(regex);
        if (size > PATTERNS_SIZE_MAX)
            return err_set(err, ERR_INVALID, "the regular expressions are too large");
    }
    return 0;
}

bool docker_filter_port_range(const char *text, int *ret_first, int *ret_last,
                              const char **ret_protocol)
{
    char *end;
    long first = strtol(text, &end, 10), last = first;
    if (*end == '-' && isdigit((unsigned char)end[1]))
        last = strtol(end + 1, &end, 10);
    if (!isdigit((unsigned char)*text) || last < first || last > UINT16_MAX ||
        (*end && !str_equal(end, "/tcp") && !str_equal(end, "/udp") && !str_equal(end, "/sctp")))
        return false;
    *ret_first = (int)first;
    *ret_last = (int)last;
    *ret_protocol = *end ? end + 1 : "tcp";
    return true;
}

static int check_value(const char *form, const char *value, struct err *err)
{
    const char *choices = str_equal(form, "BOOL") ? "true|false|1|0" : form, *protocol;
    cleanup_free char *all = str_printf("|%s|", choices);
    cleanup_free char *one = str_printf("|%s|", value);
    int first, last;
    bool valid = !strchr(value, '|') && strstr(all, one);
    if (str_equal(form, "NUMBER"))
        valid = *value && !value[strspn(value, "0123456789")];
    else if (str_equal(form, "PORTS"))
        valid = docker_filter_port_range(value, &first, &last, &protocol);
    else if (str_equal(form, "ONE") || !*form)
        valid = *value || !*form;
    return valid ? 0 : err_set(err, ERR_INVALID, "invalid value '%.60s'", value);
}

static int check_values(const char *form, const json_t *values, struct err *err)
{
    if (str_equal(form, "REGEX"))
        return check_patterns(values, err);
    if ((str_equal(form, "ONE") || str_equal(form, "BOOL")) && json_array_size(values) != 1)
        return err_set(err, ERR_INVALID, "expected one value");
    for (size_t i = 0; i < json_array_size(values); i++)
        if (check_value(form, json_string_value(json_array_get(values, i)), err) < 0)
            return ERR_INVALID;
    return 0;
}

int docker_filter_check(const json_t *filters, const char *known, struct err *err)
{
    json_t *all = docker_json_get(filters, "");
    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at)) {
        const char *key = json_object_iter_key(at);
        cleanup_free char *words = str_copy(known);
        char *rest = words, *form = NULL;
        bool found = false;
        while (!found && rest) {
            form = strsep(&rest, " ");
            found = str_equal(strsep(&form, "="), key);
        }
        if (!found)
            return err_set(err, ERR_INVALID, "invalid filter '%.60s'", key);
        if (check_values(str_or_empty(form), json_object_iter_value(at), err) < 0) {
            err_wrap(err, "invalid filter '%.60s'", key);
            return ERR_INVALID;
        }
    }
    return 0;
}

static bool pattern_matches(const char *pattern, const char *text)
{
    struct regex *regex = NULL;
    bool matches = regex_compile(pattern, &regex, NULL) == 0 && regex_search(regex, text);
    regex_free(regex);
    return matches;
}

bool docker_filter(const json_t *filters, const char *key, enum docker_match how, const char *text)
{
    const json_t *values = json_object_get(filters, key);
    text = str_or_empty(text);
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *value = json_string_value(json_array_get(values, i));
        if (str_equal(text, value) || (how == DOCKER_PREFIX && str_starts(text, value)) ||
            (how == DOCKER_ID && strlen(value) >= ID_PREFIX_MIN && str_starts(text, value)) ||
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
        if (unit == at || unit != at + strspn(at, "0123456789.") || !strchr("hms", *unit))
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
        return err_set(err, ERR_INVALID,
                       "invalid filter 'until': expected a duration such as 24h, or a date such as "
                       "2026-01-31");
    *ret_ms = text ? (int64_t)(seconds * 1000) : INT64_MAX;
    return 0;
}
