/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_json.h"

#include "base/base.h"
#include "base/text/json_path.h"

#include <time.h>

json_t *docker_json_get(const json_t *object, const char *path)
{
    return json_path_get(object, path, JSON_PATH_ANY_CASE, NULL);
}

const char *docker_json_string(const json_t *object, const char *path)
{
    return str_or_empty(json_string_value(docker_json_get(object, path)));
}

int64_t docker_json_int(const json_t *object, const char *path)
{
    return json_integer_value(docker_json_get(object, path));
}

bool docker_json_bool(const json_t *object, const char *path)
{
    const json_t *value = docker_json_get(object, path);
    return json_is_true(value);
}

void docker_json_read_strings(const json_t *list, char ***ret_strings, size_t *ret_n)
{
    bool one = json_is_string(list);
    size_t n = one ? 1 : json_array_size(list);
    char **strings = n ? mem_alloc(n, sizeof(char *)) : NULL;
    for (size_t i = 0; i < n; i++)
        strings[i] = str_copy(docker_json_string(one ? list : json_array_get(list, i), ""));
    *ret_strings = strings;
    *ret_n = n;
}

static int by_key(const void *a, const void *b)
{
    return strcmp(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

void docker_json_read_pairs(const json_t *object, struct pair **ret_pairs, size_t *ret_n)
{
    json_t *map = docker_json_get(object, "");
    struct pair *pairs = mem_alloc(json_object_size(map), sizeof(*pairs));
    size_t n = 0;
    for (void *at = json_object_iter(map); at; at = json_object_iter_next(map, at))
        pairs[n++] = (struct pair){str_copy(json_object_iter_key(at)),
                                   str_copy(docker_json_string(json_object_iter_value(at), ""))};
    qsort(pairs, n, sizeof(*pairs), by_key);
    *ret_pairs = pairs;
    *ret_n = n;
}

json_t *docker_json_text(const char *text)
{
    cleanup_buf struct buf quoted = BUF_INIT;
    json_t *json = json_string(str_or_empty(text));
    if (json)
        return json;
    buf_put_json(&quoted, text);
    return json_loads(quoted.data, JSON_DECODE_ANY, NULL);
}

json_t *docker_json_strings(char *const *strings, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(list, docker_json_text(strings[i]));
    return list;
}

json_t *docker_json_pairs(const struct pair *pairs, size_t n)
{
    json_t *object = json_object();
    for (size_t i = 0; i < n; i++)
        json_object_set_new(object, str_or_empty(pairs[i].key), docker_json_text(pairs[i].value));
    return object;
}

json_t *docker_json_time(int64_t ms)
{
    time_t seconds = ms / 1000;
    struct tm tm;
    char text[40];
    if (ms <= 0 || !gmtime_r(&seconds, &tm))
        return json_string("0001-01-01T00:00:00Z");
    strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm);
    return json_sprintf("%s.%03d000000Z", text, (int)(ms % 1000));
}
