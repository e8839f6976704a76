/* SPDX-License-Identifier: Apache-2.0 */
/* Building the Compose document. */
#include "base/base.h"
#include "base/digest.h"
#include "cli/kube/kube_passes_internal.h"

#include <ctype.h>

enum {
    NAME_BYTES_MAX = 63,
    HASH_BYTES = 3,
};

static struct yaml *new_node(struct kube *k, enum yaml_kind kind, const struct yaml *at,
                             const char *text)
{
    const struct kube_node *from = kube_node_of(at);
    struct kube_node *node = kube_node_new(k, kind, at, text);
    node->origin = from->object ? from : from->origin;
    return &node->yaml;
}

static struct yaml *new_text(struct kube *k, const struct yaml *at, const char *text)
{
    cleanup_buf struct buf escaped = BUF_INIT;
    for (; *text; text++)
        buf_append(&escaped, *text == '$' ? "$$" : text, *text == '$' ? 2 : 1);
    return new_node(k, YAML_SCALAR, at, str_or_empty(escaped.data));
}

/* A number or a boolean, which is printed without quotes. */
static struct yaml *new_plain(struct kube *k, const struct yaml *at, const char *text)
{
    struct yaml *node = new_node(k, YAML_SCALAR, at, text);
    node->plain = true;
    return node;
}

static struct yaml_pair *find_pair(const struct yaml *map, const char *key)
{
    for (size_t i = 0; map && map->kind == YAML_MAP && i < map->n; i++)
        if (str_equal(map->pairs[i].key->text, key))
            return &map->pairs[i];
    return NULL;
}

static struct yaml *set(struct kube *k, struct yaml *map, const char *key, struct yaml *value)
{
    check(map->kind == YAML_MAP);
    struct yaml_pair *pair = find_pair(map, key);
    if (pair)
        pair->value = value;
    else
        yaml_add_pair(map, new_node(k, YAML_SCALAR, value, key), value);
    return value;
}

static struct yaml *collection(struct kube *k, struct yaml *map, const char *key,
                               const struct yaml *at, enum yaml_kind kind)
{
    const struct yaml_pair *pair = find_pair(map, key);
    if (pair && pair->value->kind == kind)
        return pair->value;
    return set(k, map, key, new_node(k, kind, at ? at : map, NULL));
}

/* The mapping that has the last key of *@path, which is then that key. */
static struct yaml *descend(struct kube *k, struct yaml *map, const char **path,
                            const struct yaml *at)
{
    for (const char *dot; (dot = strchr(*path, '.')); *path = dot + 1) {
        cleanup_free char *key = str_printf("%.*s", (int)(dot - *path), *path);
        map = collection(k, map, key, at, YAML_MAP);
    }
    return map;
}

struct yaml *kube_put_key_map(struct kube *k, struct yaml *map, const char *key,
                              const struct yaml *at)
{
    return collection(k, map, key, at, YAML_MAP);
}

struct yaml *kube_put_map(struct kube *k, struct yaml *map, const char *path, const struct yaml *at)
{
    map = descend(k, map, &path, at);
    return collection(k, map, path, at, YAML_MAP);
}

struct yaml *kube_put_list(struct kube *k, struct yaml *map, const char *path,
                           const struct yaml *at)
{
    map = descend(k, map, &path, at);
    return collection(k, map, path, at, YAML_LIST);
}

void kube_put_key_text(struct kube *k, struct yaml *map, const char *key, const struct yaml *at,
                       const char *text)
{
    if (text)
        set(k, map, key, new_text(k, at ? at : map, text));
}

void kube_put_text(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                   const char *text)
{
    if (text)
        map = descend(k, map, &path, at);
    kube_put_key_text(k, map, path, at, text);
}

void kube_put_int(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                  int64_t value)
{
    map = descend(k, map, &path, at);
    set(k, map, path, new_plain(k, at ? at : map, kube_printf(k, "%" PRId64, value)));
}

void kube_put_bool(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                   bool value)
{
    map = descend(k, map, &path, at);
    set(k, map, path, new_plain(k, at ? at : map, value ? "true" : "false"));
}

struct yaml *kube_add_map(struct kube *k, struct yaml *list, const struct yaml *at)
{
    struct yaml *map = new_node(k, YAML_MAP, at ? at : list, NULL);
    yaml_add_item(list, map);
    return map;
}

void kube_add_text(struct kube *k, struct yaml *list, const struct yaml *at, const char *text)
{
    if (text)
        yaml_add_item(list, new_text(k, at ? at : list, text));
}

void kube_add_unique(struct kube *k, struct yaml *list, const struct yaml *at, const char *text)
{
    if (!text)
        return;
    struct yaml *item = new_text(k, at ? at : list, text);
    for (size_t i = 0; i < list->n; i++)
        if (str_equal(list->items[i]->text, item->text))
            return;
    yaml_add_item(list, item);
}

struct yaml *kube_peek(const struct yaml *map, const char *path)
{
    cleanup_free char *keys = str_copy(path);
    struct yaml *node = NULL;
    for (char *rest = keys, *key; (key = strsep(&rest, ".")); map = node) {
        const struct yaml_pair *pair = find_pair(map, key);
        node = pair ? pair->value : NULL;
    }
    return node;
}

/* @text as a valid name. One that is too long ends with a hash. */
static const char *valid_name(struct kube *k, const char *text)
{
    char *name = kube_own(k, str_printf("%s%s", isalnum((unsigned char)*text) ? "" : "x", text));
    unsigned char hash[DIGEST_BYTES];
    char hex[2 * HASH_BYTES + 1];
    for (char *c = name; *c; c++)
        *c = (char)(isalnum((unsigned char)*c) || *c == '_' ? tolower((unsigned char)*c) : '-');
    if (strlen(name) <= NAME_BYTES_MAX)
        return name;
    digest_of(text, strlen(text), hash);
    hex_encode(hash, HASH_BYTES, hex);
    return kube_printf(k, "%.*s-%s", NAME_BYTES_MAX - (int)sizeof(hex), name, hex);
}

const char *kube_free_name(struct kube *k, const char *section, const char *namespace,
                           const char *name)
{
    const struct yaml *taken = kube_peek(k->compose, section);
    const char *key = valid_name(k, name);
    if (find_pair(taken, key))
        key = valid_name(k, kube_printf(k, "%s-%s", name, namespace));
    if (find_pair(taken, key))
        for (size_t i = taken->n; find_pair(taken, key); i++)
            key = valid_name(k, kube_printf(k, "%s-%s-%zu", name, namespace, i));
    return key;
}
