/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/oci_json.h"

#include "base/base.h"
#include "base/text/json_path.h"

#define IN_TEXT   "18446744073709551615"
#define IN_MEMORY "-9223372036854775807"

/* Both numbers have the same length. A quote inside a string has a backslash before it, so only
 * keys are found. */
static void replace_limits(char *text, const char *from, const char *to)
{
    static const char *const keys[] = {"\"hard\":", "\"soft\":"};
    for (size_t i = 0; text && i < ARRAY_SIZE(keys); i++) {
        for (char *p = text; (p = strstr(p, keys[i]));) {
            p += strlen(keys[i]);
            p += strspn(p, " ");
            if (str_starts(p, from))
                memcpy(p, to, sizeof(IN_TEXT) - 1);
        }
    }
}

json_t *oci_json_parse(const char *text)
{
    cleanup_free char *copy = str_copy(text);
    replace_limits(copy, IN_TEXT, IN_MEMORY);
    return json_loads(copy, 0, NULL);
}

char *oci_json_text(const json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);
    replace_limits(text, IN_MEMORY, IN_TEXT);
    return text;
}

json_t *oci_json_at(json_t *json, const char *path)
{
    return json_path_get(json, path, 0, NULL);
}

const char *oci_json_string(json_t *json, const char *path)
{
    return str_or_empty(json_string_value(oci_json_at(json, path)));
}

/* crun 1.28 spreads an entry over several lines. */
char *oci_json_last_error(const char *log)
{
    char *found = NULL;
    while (*(log += strspn(log, "\n"))) {
        json_error_t end;
        json_auto_t *entry = json_loads(log, JSON_DISABLE_EOF_CHECK, &end);
        const char *level = json_string_value(json_object_get(entry, "level"));
        const char *msg = json_string_value(json_object_get(entry, "msg"));
        if (msg && (str_equal(level, "error") || str_equal(level, "fatal"))) {
            free(found);
            found = str_copy(msg);
        }
        log += entry ? (size_t)end.position : strcspn(log, "\n");
    }
    return found;
}
