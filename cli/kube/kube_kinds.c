/* SPDX-License-Identifier: Apache-2.0 */
/* Which objects are translated, which have no effect here, and which are refused. */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"

#define NEEDS_API "needs the Kubernetes API"
#define OPERATOR  "this is an operator or an extension of Kubernetes, which " NEEDS_API

enum fate {
    TRANSLATED,
    NO_EFFECT,
    REFUSED,
};

static const struct rule {
    const char *groups; /* these two have a blank after each name; NULL: any */
    const char *kinds;
    enum fate fate;
    const char *why;
} rules[] = {
    {" ",
     "Pod Service Endpoints ConfigMap Secret PersistentVolumeClaim PersistentVolume "
     "ServiceAccount ",
     TRANSLATED, NULL},
    {"apps extensions ", "Deployment StatefulSet DaemonSet ReplicaSet ", TRANSLATED, NULL},
    {"batch ", "Job CronJob ", TRANSLATED, NULL},
    {"autoscaling ", "HorizontalPodAutoscaler ", TRANSLATED, NULL},
    {"discovery.k8s.io ", "EndpointSlice ", TRANSLATED, NULL},
    {"networking.k8s.io extensions ", "Ingress NetworkPolicy ", TRANSLATED, NULL},
    {"gateway.networking.k8s.io ", "HTTPRoute ", TRANSLATED, NULL},
    {"traefik.io traefik.containo.us ", "IngressRoute Middleware ", TRANSLATED, NULL},
    {"rbac.authorization.k8s.io ", "Role ClusterRole RoleBinding ClusterRoleBinding ", TRANSLATED,
     NULL},

    {" ", "Namespace LimitRange ResourceQuota Event ", NO_EFFECT, NULL},
    {"apps ", "ControllerRevision ", NO_EFFECT, NULL},
    {"policy extensions ", "PodDisruptionBudget PodSecurityPolicy ", NO_EFFECT, NULL},
    {"scheduling.k8s.io ", "PriorityClass ", NO_EFFECT, NULL},
    {"storage.k8s.io ", "StorageClass ", NO_EFFECT, NULL},
    {"networking.k8s.io ", "IngressClass ", NO_EFFECT, NULL},
    {"gateway.networking.k8s.io ", "Gateway GatewayClass ReferenceGrant ", NO_EFFECT, NULL},
    {"autoscaling.k8s.io ", "VerticalPodAutoscaler ", NO_EFFECT, NULL},
    {"monitoring.coreos.com ", "ServiceMonitor PodMonitor PrometheusRule Probe ", NO_EFFECT, NULL},
    {"cert-manager.io ", "Certificate Issuer ClusterIssuer ", NO_EFFECT, NULL},
    {"bitnami.com external-secrets.io ", "SealedSecret ExternalSecret ", NO_EFFECT, NULL},
    {"security.openshift.io ", "SecurityContextConstraints ", NO_EFFECT, NULL},

    {"apiextensions.k8s.io apiregistration.k8s.io ", NULL, REFUSED, OPERATOR},
    {"admissionregistration.k8s.io ", NULL, REFUSED, "admission control " NEEDS_API},
    {"storage.k8s.io ", NULL, REFUSED, "a storage driver " NEEDS_API},
    {" ", "ReplicationController ", REFUSED, "is not supported; make it a Deployment"},
    {"kustomize.config.k8s.io ", NULL, REFUSED,
     "must be rendered first: kubectl kustomize DIRECTORY | wherry deploy -f - STACK"},
    {"helm.cattle.io helm.toolkit.fluxcd.io ", NULL, REFUSED,
     "only names a chart; render that: helm template NAME CHART -f values.yaml | wherry deploy -f "
     "- "
     "NAME"},
    {"traefik.io traefik.containo.us ", "IngressRouteTCP IngressRouteUDP ", REFUSED,
     "the ingress routes only HTTP; publish the port with a Service of type LoadBalancer instead"},
};

static bool lists(const char *names, const char *name)
{
    for (const char *end; names && (end = strchr(names, ' ')); names = end + 1)
        if (strlen(name) == (size_t)(end - names) && str_starts(names, name))
            return true;
    return !names;
}

static const struct rule *find_rule(const struct kube_object *object)
{
    for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
        if (lists(rules[i].groups, object->group) && lists(rules[i].kinds, object->kind))
            return &rules[i];
    return NULL;
}

/* True if @item, which is KIND or KIND/NAME, names that object. */
static bool selects(const char *item, const char *kind, const char *name)
{
    const size_t len = strcspn(item, "/");
    if (len == 3 && str_equal(kind, "CustomResourceDefinition"))
        kind = "crd";
    return strlen(kind) == len && strncasecmp(item, kind, len) == 0 &&
           (!item[len] || str_equal(item + len + 1, name));
}

bool kube_is_skipped(const struct kube *k, const char *kind, const char *name)
{
    for (size_t i = 0; i < k->options->skip_n; i++) {
        cleanup_free char *list = str_copy(k->options->skip[i]);
        for (char *rest = list, *item; (item = strsep(&rest, ","));)
            if (selects(item, kind, name))
                return true;
    }
    return false;
}

static const char *metadata_text(const struct kube_object *object, const char *map, const char *key)
{
    const struct yaml *value = yaml_get(yaml_get(yaml_get(object->root, "metadata"), map), key);
    return value ? value->text : NULL;
}

/* What a cluster adds by itself, and `kubectl get` lists beside what was deployed. */
static bool is_generated(const struct kube *k, const struct kube_object *object)
{
    const struct yaml *owners = yaml_get(yaml_get(object->root, "metadata"), "ownerReferences");
    const struct yaml *type = yaml_get(object->root, "type");
    const bool is_data = lists("Secret ConfigMap PersistentVolumeClaim ", object->kind);
    for (size_t i = 0; !is_data && owners && owners->kind == YAML_LIST && i < owners->n; i++) {
        const struct yaml *kind = yaml_get(owners->items[i], "kind");
        const struct yaml *name = yaml_get(owners->items[i], "name");
        /* One whose owner is not in the input is all that the user has. */
        for (size_t o = 0; kind && name && o < k->objects_n; o++)
            if (k->objects[o] != object && str_equal(k->objects[o]->kind, kind->text) &&
                str_equal(k->objects[o]->name, name->text))
                return true;
    }
    if (str_equal(object->kind, "Secret"))
        return type && str_equal(type->text, "helm.sh/release.v1");
    if (str_equal(object->kind, "ConfigMap"))
        return str_equal(object->name, "kube-root-ca.crt");
    return str_equal(object->name, "kubernetes") &&
           lists("Service Endpoints EndpointSlice ", object->kind);
}

/* Hooks of an install or upgrade are deployed like other objects. Wherry runs no others. */
static bool is_idle_hook(struct kube *k, const struct kube_object *object)
{
    const char *hook = metadata_text(object, "annotations", "helm.sh/hook");
    if (!hook || !*hook)
        return false;
    if (!strstr(hook, "install") && !strstr(hook, "upgrade")) {
        kube_no_effect_named(
            k, NULL, strstr(hook, "test") ? "Helm tests" : "Helm hooks for delete and rollback");
        return true;
    }
    return false;
}

/* A hint at the translated kind that @kind misspells, or "". */
static const char *suggest_kind(struct kube *k, const char *kind)
{
    for (size_t i = 0; i < ARRAY_SIZE(rules) && rules[i].fate == TRANSLATED; i++) {
        cleanup_free char *names = str_copy(rules[i].kinds);
        for (char *rest = names, *name; (name = strsep(&rest, " "));)
            if (!str_equal(kind, name) && kube_is_typo(kind, name))
                return kube_printf(k, " (did you mean '%s'?)", name);
    }
    return "";
}

static const char *why_unknown(struct kube *k, const struct kube_object *object)
{
    for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
        if (rules[i].fate == TRANSLATED && lists(rules[i].kinds, object->kind) &&
            !strchr(object->group, '.'))
            return kube_printf(k, "has the wrong apiVersion; expected %.*s%sv1",
                               (int)strcspn(rules[i].groups, " "), rules[i].groups,
                               *rules[i].groups == ' ' ? "" : "/");
    if (!strchr(object->group, '.'))
        return kube_printf(k, "unknown kind%s", suggest_kind(k, object->kind));
    if (str_ends(object->group, ".k8s.io"))
        return kube_printf(k, "this kind is not supported%s", suggest_kind(k, object->kind));
    return kube_printf(k, "is a custom resource of %.100s, whose operator " NEEDS_API,
                       object->group);
}

/* One error for all objects of a kind, so that fifty definitions hide no other refusal. */
static void refuse_kind(struct kube *k, size_t first, const char *why)
{
    const struct kube_object *object = k->objects[first];
    size_t more = 0;
    for (size_t i = first + 1; i < k->objects_n; i++) {
        struct kube_object *other = k->objects[i];
        if (other->left_out || !str_equal(other->kind, object->kind) ||
            !str_equal(other->group, object->group))
            continue;
        other->left_out = true;
        more++;
    }
    kube_error(k, object->root, "%s%s; to deploy the rest without %s, use --skip %.64s", why,
               more > 0 ? kube_printf(k, " (and %zu more of this kind)", more) : "",
               more > 0 ? "them" : "it", object->kind);
}

static void check_skips(struct kube *k)
{
    for (size_t i = 0; i < k->options->skip_n; i++) {
        cleanup_free char *list = str_copy(k->options->skip[i]);
        for (char *rest = list, *item; (item = strsep(&rest, ","));) {
            bool matches = false;
            KUBE_EACH (k, NULL, object)
                matches |= selects(item, object->kind, object->name);
            if (!matches)
                kube_warn(k, NULL, "--skip %.100s matches no object", item);
        }
    }
}

void kube_sort_kinds(struct kube *k)
{
    check_skips(k);
    for (size_t i = 0; i < k->objects_n; i++) {
        struct kube_object *object = k->objects[i];
        object->left_out = kube_is_skipped(k, object->kind, object->name) ||
                           is_generated(k, object) || is_idle_hook(k, object);
    }
    for (size_t i = 0; i < k->objects_n; i++) {
        struct kube_object *object = k->objects[i];
        const struct rule *rule = find_rule(object);
        if (object->left_out)
            continue;
        object->left_out = !rule || rule->fate != TRANSLATED;
        if (rule && rule->fate == NO_EFFECT) {
            kube_no_effect_named(k, NULL, object->kind);
        } else if (!rule || rule->fate == REFUSED) {
            refuse_kind(k, i, rule ? rule->why : why_unknown(k, object));
        } else if (yaml_get(object->root, "sops")) {
            kube_error(
                k, object->root,
                "is encrypted with sops; pass the decrypted file instead: -f <(sops decrypt FILE)");
            object->left_out = true;
        }
    }
}
