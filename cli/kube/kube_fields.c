/* SPDX-License-Identifier: Apache-2.0 */
/* Typed access to the fields of manifests, which marks them as read. */
#include "base/base.h"
#include "cli/compose/compose_reader.h"
#include "cli/kube/kube_passes_internal.h"

#include <errno.h>

static const struct yaml *of_kind(struct kube *k, const struct yaml *node, enum yaml_kind kind)
{
    if (!node || node->kind == kind)
        return node;
    kube_error(k, node, "must be %s, but is %s", compose_kind(&(struct yaml){.kind = kind}),
               compose_kind(node));
    kube_node_of(node)->mark = KUBE_ACCEPTED;
    return NULL;
}

static const struct yaml *mark_read(const struct yaml *node)
{
    if (!node || node->kind == YAML_NULL)
        return NULL;
    if (kube_node_of(node)->mark == KUBE_UNREAD)
        kube_node_of(node)->mark = KUBE_READ;
    return node;
}

const struct yaml *kube_key(struct kube *k, const struct yaml *map, const char *key)
{
    map = of_kind(k, mark_read(map), YAML_MAP);
    const struct yaml *value = yaml_get(map, key);
    if (map && !value)
        kube_note_missing(k, map, key);
    return mark_read(value);
}

const struct yaml *kube_get(struct kube *k, const struct yaml *node, const char *path)
{
    cleanup_free char *keys = str_copy(path);
    for (char *rest = keys, *key; node && *path && (key = strsep(&rest, "."));)
        node = kube_key(k, node, key);
    return mark_read(node);
}

const struct yaml *kube_map(struct kube *k, const struct yaml *node, const char *path)
{
    return of_kind(k, kube_get(k, node, path), YAML_MAP);
}

const struct yaml *kube_list(struct kube *k, const struct yaml *node, const char *path)
{
    return of_kind(k, kube_get(k, node, path), YAML_LIST);
}

static const struct yaml *scalar(struct kube *k, const struct yaml *node, const char *path)
{
    return of_kind(k, kube_get(k, node, path), YAML_SCALAR);
}

const char *kube_text(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *value = scalar(k, node, path);
    return value ? value->text : NULL;
}

const char *kube_required(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *value = kube_get(k, node, path);
    if (value && !of_kind(k, value, YAML_SCALAR))
        return NULL;
    if (value && *value->text)
        return value->text;
    if (node && *path)
        kube_error(k, node, "'%s' is required", path);
    else if (node)
        kube_error(k, node, "must not be empty");
    return NULL;
}

/* Kubernetes reads YAML 1.1, which has more words for these. */
bool kube_bool(struct kube *k, const struct yaml *node, const char *path, bool fallback)
{
    static const char *const names[] = {"false", "no", "off", "n", "true", "yes", "on", "y"};
    const struct yaml *value = scalar(k, node, path);
    for (size_t i = 0; value && i < ARRAY_SIZE(names); i++)
        if (strcasecmp(value->text, names[i]) == 0)
            return i >= ARRAY_SIZE(names) / 2;
    if (value)
        kube_error(k, value, "'%.64s' must be true or false", value->text);
    return fallback;
}

static bool parse_int(const char *text, int64_t *ret)
{
    const bool octal = str_starts(text, "0o");
    const char *digits = octal ? text + 2 : text;
    char *end;
    errno = 0;
    *ret = strtoll(digits, &end, octal ? 8 : 0);
    if (end > digits && !*end)
        return errno == 0;
    /* Helm prints large numbers from values.yaml as 1e+06. */
    const double real = strtod(text, &end);
    if (end == text || *end || !(real > -1e15 && real < 1e15))
        return false;
    *ret = (int64_t)real;
    return (double)*ret == real;
}

int64_t kube_int(struct kube *k, const struct yaml *node, const char *path, int64_t min,
                 int64_t max, int64_t fallback)
{
    const struct yaml *value = scalar(k, node, path);
    int64_t number;
    if (!value)
        return fallback;
    if (parse_int(value->text, &number) && number >= min && number <= max)
        return number;
    kube_error(k, value, "'%.64s' must be an integer from %" PRId64 " to %" PRId64, value->text,
               min, max);
    return fallback;
}

int kube_choice(struct kube *k, const struct yaml *node, const char *path, const char *const *names,
                int fallback)
{
    const struct yaml *value = scalar(k, node, path);
    cleanup_buf struct buf all = BUF_INIT;
    if (!value)
        return fallback;
    for (int i = 0; names[i]; i++) {
        if (str_equal(value->text, names[i]))
            return i;
        buf_printf(&all, "%s%s", i == 0 ? "" : names[i + 1] ? ", " : " or ", names[i]);
    }
    if (*value->text)
        kube_error(k, value, "'%.64s' must be %s", value->text, str_or_empty(all.data));
    return fallback;
}

const struct yaml *kube_texts(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *map = kube_accept(k, kube_map(k, node, path), "");
    bool valid = true;
    for (size_t i = 0; i < kube_count(map); i++)
        if (map->pairs[i].value->kind != YAML_NULL)
            valid &= of_kind(k, map->pairs[i].value, YAML_SCALAR) != NULL;
    return valid ? map : NULL;
}

bool kube_is_empty(const struct yaml *node)
{
    if (!node || node->kind == YAML_NULL || node->kind == YAML_SCALAR)
        return !node || !*node->text;
    for (size_t i = 0; i < node->n; i++)
        if (!kube_is_empty(node->kind == YAML_LIST ? node->items[i] : node->pairs[i].value))
            return false;
    return true;
}

const struct yaml *kube_accept(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *value = kube_get(k, node, path);
    if (value)
        kube_node_of(value)->mark = KUBE_ACCEPTED;
    return value;
}

/* --- selectors ------------------------------------------------------------------------------- */

bool kube_labels_match(const struct yaml *labels, const struct yaml *wanted)
{
    if (wanted && wanted->kind != YAML_MAP)
        return false;
    for (size_t i = 0; i < kube_count(wanted); i++) {
        const struct yaml *label = yaml_get(labels, wanted->pairs[i].key->text);
        if (!label || !str_equal(label->text, wanted->pairs[i].value->text))
            return false;
    }
    return true;
}

static bool expression_holds(struct kube *k, const struct yaml *expression,
                             const struct yaml *labels)
{
    static const char *const operators[] = {"In", "NotIn", "Exists", "DoesNotExist", NULL};
    const struct yaml *label = yaml_get(labels, str_or_empty(kube_required(k, expression, "key")));
    const struct yaml *values = kube_list(k, expression, "values");
    bool listed = false;
    for (size_t i = 0; i < kube_count(values); i++)
        listed |= label && str_equal(label->text, values->items[i]->text);
    const bool holds[] = {listed, !listed, label != NULL, label == NULL};
    kube_required(k, expression, "operator");
    const int chosen = kube_choice(k, expression, "operator", operators, -1);
    return chosen >= 0 && holds[chosen];
}

bool kube_selects(struct kube *k, const struct yaml *selector, const struct yaml *labels)
{
    const struct yaml *expressions = kube_list(k, selector, "matchExpressions");
    bool selects = kube_labels_match(labels, kube_texts(k, selector, "matchLabels"));
    for (size_t i = 0; i < kube_count(expressions); i++)
        selects &= expression_holds(k, expressions->items[i], labels);
    return selector && selects;
}
