/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/json_path.h"

#include "base/base.h"

#include <strings.h>

static json_t *find_key(json_t *object, const char *name, size_t len, unsigned flags)
{
    if (!(flags & JSON_PATH_ANY_CASE))
        return json_object_getn(object, name, len);
    const char *key;
    json_t *value;
    json_object_foreach (object, key, value) {
        if (strncasecmp(key, name, len) == 0 && !key[len] && !json_is_null(value))
            return value;
    }
    return NULL;
}

json_t *json_path_get(const json_t *json, const char *path, unsigned flags, struct err *err)
{
    json_t *value = (json_t *)json; /* like jansson's own getters */
    while (value && !json_is_null(value) && *path) {
        size_t len = strcspn(path, flags & JSON_PATH_SLASHES ? "/" : ".");
        if (!json_is_object(value) && err && !err->code)
            err_set(err, ERR_INVALID, "expected an object containing %s", path);
        value = find_key(value, path, len, flags);
        path += len + (path[len] != '\0');
    }
    return json_is_null(value) ? NULL : value;
}

json_t *json_path_expect(const json_t *json, const char *path, unsigned flags, json_type type,
                         struct err *err)
{
    static const char *const names[] = {
        [JSON_OBJECT] = "an object",   [JSON_ARRAY] = "a list",       [JSON_STRING] = "a string",
        [JSON_INTEGER] = "an integer", [JSON_TRUE] = "true or false",
    };
    check(type < ARRAY_SIZE(names) && names[type]);
    json_t *value = json_path_get(json, path, flags, err);
    if (!value || (json_is_false(value) ? JSON_TRUE : json_typeof(value)) == type)
        return value;
    if (err && !err->code)
        err_set(err, ERR_INVALID, "%s must be %s", *path ? path : "a value", names[type]);
    return NULL;
}
