/* SPDX-License-Identifier: Apache-2.0 */
/* The list of objects: namespaces, duplicates and lookups. */
#include "base/base.h"
#include "cli/compose/compose_files.h"
#include "cli/kube/kube_passes_internal.h"

enum {
    NAME_BYTES_MAX = 253,
    NAMESPACE_BYTES_MAX = 63,
};

const struct kube_object *kube_next(const struct kube *k, const char *kind, size_t *cursor)
{
    while (*cursor < k->objects_n) {
        const struct kube_object *object = k->objects[(*cursor)++];
        if (!object->left_out && (!kind || str_equal(object->kind, kind)))
            return object;
    }
    return NULL;
}

static int compare_identities(const struct kube_object *a, const struct kube_object *b)
{
    int order = strcmp(a->name, b->name);
    order = order ? order : strcmp(a->kind, b->kind);
    return order ? order : strcmp(a->namespace, b->namespace);
}

/* Duplicates keep their order. */
static int compare_places(const void *a, const void *b)
{
    struct kube_object **x = *(struct kube_object * *const *)a,
                       **y = *(struct kube_object * *const *)b;
    const int order = compare_identities(*x, *y);
    return order ? order : (x > y) - (x < y);
}

const struct kube_object *kube_find(const struct kube *k, const char *kind, const char *namespace,
                                    const char *name)
{
    const struct kube_object wanted = {.kind = kind, .namespace = namespace, .name = name};
    size_t low = 0, high = k->objects_n;
    if (!namespace || !name)
        return NULL;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_identities(*k->sorted[middle], &wanted) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < k->objects_n && compare_identities(*k->sorted[low], &wanted) == 0; low++)
        if (!(*k->sorted[low])->left_out)
            return *k->sorted[low];
    return NULL;
}

/* Many charts name the namespace in only some of their objects, and Helm adds it to the others. */
static const char *default_namespace(const struct kube *k)
{
    const char *only = NULL;
    if (k->options->namespace)
        return k->options->namespace;
    KUBE_EACH (k, NULL, object) {
        if (only && object->namespace && !str_equal(only, object->namespace))
            return "default";
        only = only ? only : object->namespace;
    }
    return only ? only : "default";
}

static bool is_same(const struct yaml *a, const struct yaml *b)
{
    bool same = b && a->kind == b->kind && a->n == b->n && str_equal(a->text, b->text);
    for (size_t i = 0; same && i < a->n; i++)
        same = a->kind == YAML_LIST ? is_same(a->items[i], b->items[i])
                                    : str_equal(a->pairs[i].key->text, b->pairs[i].key->text) &&
                                          is_same(a->pairs[i].value, b->pairs[i].value);
    return same;
}

static bool is_name(const char *name, size_t max, const char *others)
{
    const size_t len = strlen(name);
    for (size_t i = 0; i < len; i++)
        if (!strchr("abcdefghijklmnopqrstuvwxyz0123456789", name[i]) &&
            (i == 0 || !strchr(others, name[i])))
            return false;
    return len > 0 && len <= max;
}

/* False after reporting. The names of roles may be almost anything. */
static bool check_names(struct kube *k, const struct kube_object *object)
{
    if (!*object->name)
        kube_error(k, object->root, "'metadata.name' is required");
    else if (!strstr(object->kind, "Role") && !is_name(object->name, NAME_BYTES_MAX, "-."))
        kube_error(k, object->root,
                   "invalid name: use up to %d characters from a-z, 0-9, '-' and '.'",
                   NAME_BYTES_MAX);
    else if (!is_name(object->namespace, NAMESPACE_BYTES_MAX, "-"))
        kube_error(k, object->root,
                   "invalid namespace '%.64s': use up to %d characters from a-z, 0-9 and '-'",
                   object->namespace, NAMESPACE_BYTES_MAX);
    else
        return true;
    return false;
}

void kube_accept_metadata(struct kube *k, const struct yaml *metadata)
{
    static const char *const fields[] = {"annotations",
                                         "clusterName",
                                         "creationTimestamp",
                                         "deletionGracePeriodSeconds",
                                         "deletionTimestamp",
                                         "finalizers",
                                         "generateName",
                                         "generation",
                                         "labels",
                                         "managedFields",
                                         "name",
                                         "namespace",
                                         "ownerReferences",
                                         "resourceVersion",
                                         "selfLink",
                                         "uid"};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        kube_accept(k, metadata, fields[i]);
}

void kube_objects_settle(struct kube *k)
{
    const char *namespace = default_namespace(k);
    k->sorted = kube_own(k, mem_alloc(k->objects_n + 1, sizeof(*k->sorted)));
    for (size_t i = 0; i < k->objects_n; i++) {
        if (!k->objects[i]->namespace)
            k->objects[i]->namespace = namespace;
        k->sorted[i] = &k->objects[i];
    }
    qsort(k->sorted, k->objects_n, sizeof(*k->sorted), compare_places);
    for (size_t i = 0; i < k->objects_n; i++) {
        struct kube_object *object = k->objects[i];
        if (object->left_out)
            continue;
        const struct kube_object *first =
            kube_find(k, object->kind, object->namespace, object->name);
        const struct compose_file *file = first->root->source;
        if (!is_same(first->root, object->root))
            kube_error(k, object->root, "is defined twice; the other definition is at %s:%d",
                       file->name, first->root->line);
        object->left_out = first != object || !check_names(k, object);
        kube_get(k, object->root, "apiVersion");
        kube_get(k, object->root, "kind");
        kube_accept_metadata(k, kube_map(k, object->root, "metadata"));
        kube_accept(k, object->root, "status");
    }
}
