/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/terminal_size.h"

#include "base/text/json_path.h"

/* The number called @name, or -1. */
static int dimension(const json_t *json, const char *name)
{
    const json_t *value = json_path_expect(json, name, JSON_PATH_ANY_CASE, JSON_INTEGER, NULL);
    json_int_t n = value ? json_integer_value(value) : -1;
    return n >= 0 && n <= UINT16_MAX ? (int)n : -1;
}

static bool parse(struct terminal_size *size)
{
    json_t *json = json_loadb(size->text, size->len, 0, NULL);
    int rows = dimension(json, "Height"), columns = dimension(json, "Width");
    json_decref(json);
    if (rows < 0 || columns < 0)
        return false;
    size->rows = (uint16_t)rows;
    size->columns = (uint16_t)columns;
    return true;
}

bool terminal_size_feed(struct terminal_size *size, const unsigned char *data, size_t len)
{
    bool found = false;
    for (size_t i = 0; i < len; i++) {
        if (data[i] == '{')
            size->len = 0;
        if (size->len < sizeof(size->text))
            size->text[size->len++] = (char)data[i];
        if (data[i] == '}') {
            found = parse(size) || found;
            size->len = 0;
        }
    }
    return found;
}
