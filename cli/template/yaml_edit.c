/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/yaml_edit.h"

#include "base/base.h"

#include <ctype.h>

static const struct yaml nowhere;

struct yaml *yaml_edit_find(const struct yaml *map, const char *key)
{
    for (size_t i = 0; map && map->kind == YAML_MAP && i < map->n; i++)
        if (str_equal(map->pairs[i].key->text, key))
            return map->pairs[i].value;
    return NULL;
}

const char *yaml_edit_text(const struct yaml *node)
{
    return node && node->kind == YAML_SCALAR ? node->text : NULL;
}

size_t yaml_edit_items(const struct yaml *node)
{
    return node && node->kind == YAML_LIST ? node->n : 0;
}

struct yaml *yaml_edit_scalar(struct yaml_document *document, const char *text)
{
    struct yaml *node = yaml_new(document, YAML_SCALAR, &nowhere);
    yaml_edit_set_text(node, text);
    return node;
}

void yaml_edit_set_text(struct yaml *node, const char *text)
{
    char *copy = str_copy(text);
    free(node->text);
    node->text = copy;
    node->kind = YAML_SCALAR;
    node->plain = false;
    node->n = 0;
}

struct yaml *yaml_edit_ensure(struct yaml_document *document, struct yaml *map, const char *key,
                              enum yaml_kind kind)
{
    struct yaml *value = yaml_edit_find(map, key);
    if (value && value->kind == kind)
        return value;
    yaml_edit_remove(map, key);
    value = yaml_new(document, kind, &nowhere);
    yaml_add_pair(map, yaml_edit_scalar(document, key), value);
    return value;
}

void yaml_edit_remove_at(struct yaml *node, size_t index)
{
    node->n--;
    for (size_t i = index; i < node->n; i++)
        if (node->kind == YAML_LIST)
            node->items[i] = node->items[i + 1];
        else
            node->pairs[i] = node->pairs[i + 1];
}

struct yaml *yaml_edit_remove(struct yaml *map, const char *key)
{
    struct yaml *value = yaml_edit_find(map, key);
    for (size_t i = 0; value && i < map->n; i++)
        if (map->pairs[i].value == value)
            yaml_edit_remove_at(map, i);
    return value;
}

void yaml_edit_each_scalar(struct yaml *node, void (*visit)(void *data, struct yaml *scalar),
                           void *data)
{
    if (yaml_edit_text(node))
        visit(data, node);
    for (size_t i = 0; node && i < node->n; i++)
        yaml_edit_each_scalar(node->kind == YAML_LIST ? node->items[i] : node->pairs[i].value,
                              visit, data);
}

bool variable_use_next(const char **text, struct variable_use *ret)
{
    for (const char *s = *text; (s = strchr(s, '$'));) {
        const bool braces = s[1] == '{';
        size_t len = 0;
        if (s[1] == '$') {
            s += 2;
            continue;
        }
        s += 1 + braces;
        while (isalnum((unsigned char)s[len]) || s[len] == '_')
            len++;
        if (len == 0 || isdigit((unsigned char)*s) || len >= sizeof(ret->name))
            continue;
        *ret = (struct variable_use){0};
        memcpy(ret->name, s, len);
        *text = s += len;
        s += braces && *s == ':';
        if (braces && *s && strchr("-?+", *s)) {
            ret->sign = *s++;
            len = strcspn(s, "${}");
            if (s[len] == '}' && len < sizeof(ret->word))
                memcpy(ret->word, s, len);
        }
        return true;
    }
    return false;
}
