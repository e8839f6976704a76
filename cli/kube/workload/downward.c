/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/downward.h"

#include "base/base.h"
#include "cli/kube/workload/quantity.h"
#include "cli/kube/workload/template.h"

/* What only the task's node knows. */
static const char *const facts[][2] = {
    {"metadata.name", "$(task.name)"},
    {"metadata.uid", "$(task.id)"},
    {"spec.nodeName", "$(node.name)"},
    {"status.podIP", "$(task.address)"},
    {"status.podIPs", "$(task.address)"},
    {"status.hostIP", "$(node.address)"},
    {"status.hostIPs", "$(node.address)"},
    {"metadata.labels['statefulset.kubernetes.io/pod-name']", "$(task.name)"},
    {"metadata.labels['apps.kubernetes.io/pod-index']", "$(task.index)"},
    {"metadata.labels['batch.kubernetes.io/job-completion-index']", "$(task.index)"},
    {"metadata.annotations['batch.kubernetes.io/job-completion-index']", "$(task.index)"},
};

static int compare_pairs(const void *a, const void *b)
{
    return strcmp(((const struct yaml_pair *)a)->key->text,
                  ((const struct yaml_pair *)b)->key->text);
}

/* Lines of key="value". Checksums would replace the tasks whenever a chart draws new passwords. */
static const char *format_pairs(struct kube *k, const struct yaml *map)
{
    struct buf out = BUF_INIT;
    if (kube_count(map) == 0)
        return "";
    cleanup_free struct yaml_pair *pairs = mem_copy(map->pairs, map->n * sizeof(*pairs));
    qsort(pairs, map->n, sizeof(*pairs), compare_pairs);
    for (size_t i = 0; i < map->n; i++) {
        if (str_starts(pairs[i].key->text, "checksum/"))
            continue;
        buf_printf(&out, "%s%s=", out.len > 0 ? "\n" : "", pairs[i].key->text);
        buf_put_json(&out, str_or_empty(pairs[i].value->text));
    }
    return kube_own(k, buf_take(&out));
}

/* All labels or annotations for "", or one for "['KEY']". */
static const char *select_pairs(const struct workload *w, const char *field, const char *subscript)
{
    const struct yaml *map = kube_texts(w->k, w->metadata, field);
    if (!*subscript)
        return format_pairs(w->k, map);
    if (!str_starts(subscript, "['") || !str_ends(subscript + 2, "']"))
        return NULL;
    cleanup_free char *key = str_printf("%.*s", (int)strlen(subscript) - 4, subscript + 2);
    if (w->mode == WORKLOAD_JOB &&
        (str_equal(key, "job-name") || str_equal(key, "batch.kubernetes.io/job-name")))
        return w->object->name;
    return str_or_empty(workload_peek(map, key));
}

static const char *known_field(const struct workload *w, const char *path)
{
    const char *account = workload_peek(w->pod->spec, "serviceAccountName");
    if (str_equal(path, "metadata.namespace"))
        return w->object->namespace;
    if (str_equal(path, "metadata.name") && str_equal(w->object->kind, "Pod"))
        return w->object->name;
    if (str_equal(path, "spec.serviceAccountName"))
        return account && *account ? account : "default";
    if (str_starts(path, "metadata.labels"))
        return select_pairs(w, "labels", path + strlen("metadata.labels"));
    if (str_starts(path, "metadata.annotations"))
        return select_pairs(w, "annotations", path + strlen("metadata.annotations"));
    return NULL;
}

static const char *field_template(const struct workload *w, const struct yaml *reference)
{
    struct kube *k = w->k;
    const char *path = kube_required(k, reference, "fieldPath"), *fact = NULL;
    kube_accept(k, reference, "apiVersion");
    if (!path)
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
        if (str_equal(path, facts[i][0]))
            fact = facts[i][1];
    const char *text = known_field(w, path);
    if (!text && !fact)
        kube_error(k, reference, "unknown field '%.100s'", path);
    if (!text || (!*text && fact))
        return fact;
    struct buf out = BUF_INIT;
    template_quote(&out, text);
    return kube_own(k, buf_take(&out));
}

static const struct yaml *container_of(const struct kube_container *c, const struct yaml *reference)
{
    const char *name = kube_text(c->k, reference, "containerName");
    if (!name || !*name)
        return c->spec;
    for (size_t i = 0; i < c->workload->containers_n; i++)
        if (str_equal(c->workload->containers[i]->name, name))
            return c->workload->containers[i]->spec;
    kube_error(c->k, reference, "the pod has no container '%.63s'", name);
    return NULL;
}

static const char *resource_template(const struct kube_container *c, const struct yaml *reference)
{
    struct kube *k = c->k;
    const struct yaml *container = container_of(c, reference);
    const char *path = kube_required(k, reference, "resource");
    const int64_t divisor = workload_quantity(k, kube_get(k, reference, "divisor"));
    if (!path || !container)
        return NULL;
    const bool limit = str_starts(path, "limits.");
    if (!limit && !str_starts(path, "requests.")) {
        kube_error(k, reference, "unknown resource '%.64s'", path);
        return NULL;
    }
    const int64_t milli =
        (limit ? resources_limit : resources_request)(k, container, strchr(path, '.') + 1);
    /* Kubernetes gives the node's capacity, which programs find out by themselves. */
    if (limit && milli == 0) {
        kube_no_effect_named(k, reference, "resourceFieldRef without a limit");
        return NULL;
    }
    return kube_printf(k, "%" PRId64, quantity_divide(milli, divisor > 0 ? divisor : 1000));
}

const char *downward_template(struct kube_container *c, const struct yaml *source)
{
    const struct yaml *field = kube_map(c->k, source, "fieldRef");
    const struct yaml *resource = kube_map(c->k, source, "resourceFieldRef");
    if (field)
        return field_template(c->workload, field);
    if (resource)
        return resource_template(c, resource);
    kube_error(c->k, kube_accept(c->k, source, ""),
               "is not supported: a value must come from a Secret, a ConfigMap, a fieldRef or a "
               "resourceFieldRef");
    return NULL;
}
