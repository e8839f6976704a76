/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/swarm_json.h"

#include "base/base.h"
#include "base/text/base64.h"
#include "base/text/json_path.h"

#include <ctype.h>

void swarm_json_refuse(struct err *err, const char *fmt, ...)
{
    if (!err || err->code)
        return;
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    err_set(err, ERR_INVALID, "%s", text.data);
}

json_t *swarm_json_at(const json_t *json, const char *path, struct err *err)
{
    return json_path_get(json, path, JSON_PATH_ANY_CASE, err);
}

static json_t *typed(const json_t *json, const char *path, json_type type, struct err *err)
{
    json_t *value = json_path_expect(json, path, JSON_PATH_ANY_CASE, type, err);
    if (json_array_size(value) + json_object_size(value) <= SWARM_LIST_MAX)
        return value;
    swarm_json_refuse(err, "%s has too many items (limit %d)", *path ? path : "the value",
                      SWARM_LIST_MAX);
    return NULL;
}

const char *swarm_json_text(const json_t *json, const char *path, struct err *err)
{
    return str_or_empty(json_string_value(typed(json, path, JSON_STRING, err)));
}

int64_t swarm_json_number(const json_t *json, const char *path, struct err *err)
{
    return json_integer_value(typed(json, path, JSON_INTEGER, err));
}

bool swarm_json_flag(const json_t *json, const char *path, struct err *err)
{
    json_t *value = typed(json, path, JSON_TRUE, err);
    return json_is_true(value);
}

json_t *swarm_json_list(const json_t *json, const char *path, struct err *err)
{
    return typed(json, path, JSON_ARRAY, err);
}

json_t *swarm_json_map(const json_t *json, const char *path, struct err *err)
{
    return typed(json, path, JSON_OBJECT, err);
}

void swarm_json_expect_strings(const json_t *json, const char *path, struct err *err)
{
    json_t *all = docker_json_get(json, path), *item;
    const char *key;
    bool valid = true;
    for (size_t i = 0; (item = json_array_get(all, i)); i++)
        valid &= json_is_string(item) || json_is_null(item);
    json_object_foreach (all, key, item) {
        valid &= json_is_string(item) || json_is_null(item);
    }
    if (!valid)
        swarm_json_refuse(err, "invalid JSON: the items of %s must be strings", path);
}

int swarm_json_choice(json_t *json, const char *path, const char *const *words, struct err *err)
{
    const char *text = swarm_json_text(json, path, err);
    cleanup_buf struct buf all = BUF_INIT;
    for (int i = 0; words[i]; i++) {
        if (!*text || strcasecmp(text, words[i]) == 0)
            return i;
        buf_printf(&all, "%s%s", i == 0 ? "" : words[i + 1] ? ", " : " or ", words[i]);
    }
    swarm_json_refuse(err, "'%.40s' is not supported; use %s", text, str_or_empty(all.data));
    return 0;
}

int64_t swarm_json_ms(const json_t *json, const char *path, struct err *err)
{
    int64_t ns = swarm_json_number(json, path, err);
    if (ns < 0)
        swarm_json_refuse(err, "%s must not be negative", *path ? path : "the value");
    return ns / 1000000 + (ns % 1000000 > 0);
}

void swarm_json_strings(json_t *json, const char *path, char ***list, size_t *n, struct err *err)
{
    json_t *array = swarm_json_list(json, path, err);
    for (size_t i = 0; i < *n; i++)
        free((*list)[i]);
    *n = json_array_size(array);
    *list = mem_resize(*list, *n, sizeof(**list));
    for (size_t i = 0; i < *n; i++)
        (*list)[i] = str_copy(swarm_json_text(json_array_get(array, i), "", err));
}

static int by_key(const void *a, const void *b)
{
    return strcmp(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

void swarm_json_pairs(json_t *json, const char *path, struct pair **list, size_t *n,
                      struct err *err)
{
    json_t *map = typed(json, path, JSON_OBJECT, err), *value;
    const char *key;
    record_free_list(&pair_type, *list, *n);
    *list = mem_alloc(json_object_size(map), sizeof(**list));
    *n = 0;
    json_object_foreach (map, key, value) {
        if (!*key)
            swarm_json_refuse(err, "a key must not be empty");
        (*list)[(*n)++] = (struct pair){str_copy(key), str_copy(swarm_json_text(value, "", err))};
    }
    qsort(*list, *n, sizeof(**list), by_key);
}

char *swarm_json_size(const char *text)
{
    static const char units[] = "bkmgt";
    char *end;
    double bytes = strtod(text, &end);
    const char *unit = *end ? strchr(units, tolower((unsigned char)*end++)) : units;
    if (unit)
        bytes *= (double)((int64_t)1 << (10 * (unit - units)));
    if (!unit || !(bytes > 0 && bytes < 1e18) || end[strspn(end, "ibB")])
        return str_copy(text);
    return str_printf("%.0f", bytes);
}

bool swarm_json_is_empty(json_t *json)
{
    const char *key;
    json_t *value;
    json_object_foreach (json, key, value) {
        if (!swarm_json_is_empty(value))
            return false;
    }
    return !json_is_true(json) && json_number_value(json) == 0 && json_string_length(json) == 0 &&
           json_array_size(json) == 0;
}

void swarm_json_put(json_t *json, const char *path, json_t *owned)
{
    if (!owned)
        return;
    for (const char *dot; (dot = strchr(path, '.')); path = dot + 1) {
        size_t len = (size_t)(dot - path);
        if (!json_object_getn(json, path, len))
            json_object_setn_new(json, path, len, json_object());
        json = json_object_getn(json, path, len);
    }
    json_object_set_new(json, path, owned);
}

json_t *swarm_json_of_ms(int64_t ms)
{
    return json_integer(ms > INT64_MAX / 1000000 ? INT64_MAX : ms * 1000000);
}

json_t *swarm_json_of_bytes(const void *data, size_t len)
{
    cleanup_free char *text = base64_encode(data, len);
    return json_string(text);
}
