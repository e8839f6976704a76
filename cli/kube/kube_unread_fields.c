/* SPDX-License-Identifier: Apache-2.0 */
/* The warnings and errors about fields that no pass has read. */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"
#include "cli/text/edit_distance.h"

enum {
    FIELDS_MAX = 64, /* a larger mapping holds the user's own keys */
};

/* What the API server fills in, and so `kubectl get -o yaml` shows. NULL: any value. */
static const struct {
    const char *key, *value;
} defaults[] = {
    {"allocateLoadBalancerNodePorts", "true"},
    {"clusterIPs", NULL},
    {"completionMode", "NonIndexed"},
    {"creationTimestamp", NULL},
    {"dnsPolicy", "ClusterFirst"},
    {"enableServiceLinks", "true"},
    {"externalTrafficPolicy", "Cluster"},
    {"hostIPC", "false"},
    {"hostNetwork", "false"},
    {"hostPID", "false"},
    {"hostUsers", "true"},
    {"internalTrafficPolicy", "Cluster"},
    {"ipFamilies", NULL},
    {"ipFamilyPolicy", "SingleStack"},
    {"manualSelector", "false"},
    {"podReplacementPolicy", "TerminatingOrFailed"},
    {"preemptionPolicy", "PreemptLowerPriority"},
    {"priority", "0"},
    {"progressDeadlineSeconds", "600"},
    {"revisionHistoryLimit", "10"},
    {"schedulerName", "default-scheduler"},
    {"sessionAffinity", "None"},
    {"shareProcessNamespace", "false"},
    {"successThreshold", "1"},
    {"suspend", "false"},
    {"terminationMessagePath", "/dev/termination-log"},
    {"terminationMessagePolicy", "File"},
    {"volumeMode", "Filesystem"},
};

static bool is_default(const struct yaml_pair *pair)
{
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        if (str_equal(defaults[i].key, pair->key->text) &&
            (!defaults[i].value || str_equal(defaults[i].value, pair->value->text)))
            return true;
    return false;
}

bool kube_is_typo(const char *word, const char *name)
{
    const size_t len = strlen(name), slips = len < 8 ? 1 : 2;
    if (strcasecmp(word, name) == 0)
        return true;
    return *word == *name && len > 3 && strlen(word) <= len + slips &&
           strlen(word) + slips >= len && edit_distance(word, name) <= slips;
}

void kube_note_missing(struct kube *k, const struct yaml *map, const char *key)
{
    for (size_t i = 0; map->n <= FIELDS_MAX && i < map->n; i++) {
        struct kube_node *node = kube_node_of(map->pairs[i].value);
        if (node->mark == KUBE_UNREAD && !node->meant && kube_is_typo(map->pairs[i].key->text, key))
            node->meant = kube_printf(k, "%s", key);
    }
}

/* A policy without one of its fields allows more, and an Ingress is protected by annotations. */
static bool may_restrict_access(const struct kube_node *node)
{
    const struct kube_node *parent = node->parent;
    if (str_equal(node->object->kind, "NetworkPolicy"))
        return node->yaml.kind != YAML_NULL; /* {} means something there */
    return str_equal(node->object->kind, "Ingress") && !kube_is_empty(&node->yaml) &&
           (!parent->key ? !parent->parent : str_equal(parent->key->text, "metadata"));
}

static void report_field(struct kube *k, const struct yaml_pair *pair)
{
    const struct kube_node *node = kube_node_of(pair->value);
    const char *hint = node->meant ? kube_printf(k, " (did you mean '%s'?)", node->meant) : "";
    if (is_default(pair))
        return;
    if (may_restrict_access(node))
        kube_error(
            k, pair->value,
            "is unknown%s, and may be meant to restrict access; check its spelling and indentation",
            hint);
    else if (kube_is_empty(pair->value))
        return;
    else if (node->meant && !node->object->rendered) /* a chart's typo is not the user's to fix */
        kube_error(k, pair->value, "is unknown%s", hint);
    else
        kube_warn(k, pair->value, "is unknown or not supported, and is ignored%s", hint);
}

static void report_below(struct kube *k, const struct yaml *node)
{
    if (kube_node_of(node)->mark == KUBE_ACCEPTED)
        return;
    for (size_t i = 0; node->kind == YAML_LIST && i < node->n; i++)
        report_below(k, node->items[i]);
    for (size_t i = 0; node->kind == YAML_MAP && i < node->n; i++) {
        const struct yaml_pair *pair = &node->pairs[i];
        if (kube_node_of(pair->value)->mark != KUBE_UNREAD)
            report_below(k, pair->value);
        else
            report_field(k, pair);
    }
}

void kube_report_unread(struct kube *k)
{
    KUBE_EACH (k, NULL, object)
        report_below(k, object->root);
}
