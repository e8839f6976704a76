/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SealedSecret and ExternalSecret. Only their controllers know the values, so the user puts those
 * into the cluster. But they name the keys, which a pod that mounts the whole Secret needs.
 */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"

static const struct yaml *below(const struct yaml *node, const char *const *keys)
{
    while (*keys)
        node = yaml_get(node, *keys++);
    return node;
}

#define BELOW(node, ...) below(node, (const char *const[]){__VA_ARGS__, NULL})

static void add_keys(const struct yaml *node, const struct yaml ***keys, size_t *n)
{
    for (size_t i = 0; i < kube_count(node) && *n < KUBE_KEYS_MAX; i++) {
        const struct yaml *key =
            node->kind == YAML_MAP ? node->pairs[i].key : yaml_get(node->items[i], "secretKey");
        if (key && key->kind == YAML_SCALAR)
            ARRAY_ADD(*keys, *n) = key;
    }
}

static void list_keys(const struct kube_object *object, const struct yaml ***keys, size_t *n)
{
    const struct yaml *spec = yaml_get(object->root, "spec");
    const struct yaml *template = BELOW(spec, "target", "template");
    const struct yaml *policy = yaml_get(template, "mergePolicy");
    const bool has_template = kube_count(yaml_get(template, "data")) > 0;
    if (str_equal(object->kind, "SealedSecret")) {
        add_keys(yaml_get(spec, "encryptedData"), keys, n);
        add_keys(BELOW(spec, "template", "data"), keys, n);
        return;
    }
    const bool only_template = has_template && !(policy && str_equal(policy->text, "Merge"));
    if (kube_count(yaml_get(template, "templateFrom")) > 0 ||
        (!only_template && kube_count(yaml_get(spec, "dataFrom")) > 0))
        return; /* these bring keys that only the controller knows */
    add_keys(yaml_get(template, "data"), keys, n);
    if (!only_template)
        add_keys(yaml_get(spec, "data"), keys, n);
}

const struct yaml **kube_managed_keys(const struct kube *k, const char *namespace, const char *name,
                                      size_t *ret_n)
{
    const struct yaml **keys = NULL;
    *ret_n = 0;
    for (size_t i = 0; i < k->objects_n && !keys; i++) {
        const struct kube_object *object = k->objects[i];
        if (!str_equal(object->kind, "SealedSecret") && !str_equal(object->kind, "ExternalSecret"))
            continue;
        const struct yaml *target = BELOW(object->root, "spec", "target", "name");
        if (str_equal(target ? target->text : object->name, name) &&
            str_equal(object->namespace, namespace))
            list_keys(object, &keys, ret_n);
    }
    return keys;
}
