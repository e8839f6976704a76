/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the kinds of values that several parts of a workload share. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/kube/workload/quantity.h"

const struct yaml *workload_list(struct kube *k, const struct yaml *node, const char *path,
                                 size_t max)
{
    const struct yaml *list = kube_list(k, node, path);
    if (kube_count(list) <= max)
        return list;
    kube_error(k, list, "too many entries (limit %zu) in this list", max);
    kube_accept(k, list, "");
    return NULL;
}

const struct yaml *workload_item(struct kube *k, const struct yaml *list, size_t i)
{
    return kube_map(k, list->items[i], "");
}

const char *workload_peek(const struct yaml *map, const char *key)
{
    const struct yaml *value = map ? yaml_get(map, key) : NULL;
    return value && value->kind == YAML_SCALAR ? value->text : NULL;
}

const struct yaml *workload_named(const struct yaml *list, const char *name)
{
    for (size_t i = 0; name && list && list->kind == YAML_LIST && i < list->n; i++)
        if (str_equal(workload_peek(list->items[i], "name"), name))
            return list->items[i];
    return NULL;
}

void workload_no_effect_unless(struct kube *k, const struct yaml *node, const char *path,
                               const char *usual)
{
    const struct yaml *value = kube_get(k, node, path);
    if (value && !(value->kind == YAML_SCALAR && str_equal(value->text, usual)))
        kube_no_effect(k, node, path);
}

void workload_put_seconds(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                          int64_t seconds)
{
    enum {
        YEAR_SECONDS = 365 * 24 * 3600, /* charts write 2147483647 for "never" */
    };
    kube_put_text(k, map, path, at,
                  kube_printf(k, "%" PRId64 "s", seconds < YEAR_SECONDS ? seconds : YEAR_SECONDS));
}

const char *workload_size(struct kube *k, int64_t bytes)
{
    static const char *const units[] = {"", "k", "m", "g"};
    size_t unit = 0;
    for (; unit + 1 < ARRAY_SIZE(units) && bytes > 0 && bytes % 1024 == 0; unit++)
        bytes /= 1024;
    return kube_printf(k, "%" PRId64 "%s", bytes, units[unit]);
}

int64_t workload_quantity(struct kube *k, const struct yaml *node)
{
    const char *text = kube_text(k, node, "");
    int64_t milli = 0;
    if (text && !quantity_parse(text, &milli))
        kube_error(k, node, "invalid quantity '%.40s': expected a number such as 250m, 2 or 512Mi",
                   text);
    return milli;
}
