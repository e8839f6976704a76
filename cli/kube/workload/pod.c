/* SPDX-License-Identifier: Apache-2.0 */
/* A pod's containers as Compose services and pre_start entries. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/kube/workload/mounts.h"
#include "cli/kube/workload/variables.h"

enum {
    GRACE_SECONDS = 30,
};

static const char *annotation(const struct workload *w, const char *key)
{
    return workload_peek(w->metadata ? yaml_get(w->metadata, "annotations") : NULL, key);
}

/* --- which container becomes what ------------------------------------------------------------ */

/* The main container's readiness decides about traffic, and its name is the pod's. Charts often
 * list a helper first. */
static const struct yaml *choose_main(struct workload *w, const struct yaml *list)
{
    const struct yaml *best =
        workload_named(list, annotation(w, "kubectl.kubernetes.io/default-container"));
    if (best)
        return best;
    int best_rank = -1;
    for (size_t i = 0; i < kube_count(list); i++) {
        const struct yaml *spec = list->items[i];
        if (spec->kind != YAML_MAP)
            continue;
        const int rank = mounts_write_to_claim(w, spec)                     ? 2
                         : !kube_is_empty(yaml_get(spec, "readinessProbe")) ? 1
                                                                            : 0;
        if (rank > best_rank) {
            best = spec;
            best_rank = rank;
        }
    }
    return best;
}

static void place_init(struct kube_container *c)
{
    struct kube *k = c->k;
    struct yaml *list = kube_put_list(k, c->workload->pod->service, "pre_start", c->spec);
    c->service = kube_add_map(k, list, c->spec);
    kube_put_bool(k, c->service, "per_replica", NULL, true);
    c->options = kube_put_map(k, c->service, "x-wherry", NULL);
    kube_put_text(k, c->options, "name", NULL, c->name);
    kube_put_bool(k, c->options, "inherit", NULL, false);
}

/* No Kubernetes name has a '_', so this one cannot hide a Service such as NAME-metrics. */
static void place_sidecar(struct kube_container *c)
{
    struct kube *k = c->k;
    struct kube_pod *pod = c->workload->pod;
    const char *name = kube_free_name(k, "services", pod->object->namespace,
                                      kube_printf(k, "%s_%s", pod->name, c->name));
    c->service = kube_put_key_map(k, kube_put_map(k, k->compose, "services", NULL), name, c->spec);
    c->options = c->service;
    c->service_name = name;
    LIST_ADD(pod->sidecars) = c->service;
}

static void add_container(struct workload *w, const struct yaml *spec, enum container_role role)
{
    struct kube *k = w->k;
    if (role == ROLE_SIDECAR && w->mode == WORKLOAD_JOB) {
        kube_error(k, spec,
                   "a job cannot have sidecars, because it runs only one container at a time; move "
                   "this container to a Deployment with a Service, or, if it exits by itself, %s",
                   yaml_get(spec, "restartPolicy") ? "remove its restartPolicy"
                                                   : "make it an init container");
        kube_accept(k, spec, "");
        return;
    }
    const char *name = kube_required(k, spec, "name");
    struct kube_container *c = kube_own(k, mem_alloc(1, sizeof(*c)));
    *c = (struct kube_container){.k = k,
                                 .workload = w,
                                 .role = role,
                                 .name = name ? name : "unnamed",
                                 .spec = spec,
                                 .service = w->pod->service,
                                 .options = w->pod->service};
    w->containers[w->containers_n++] = c;
    if (role == ROLE_MAIN)
        w->main = c;
}

static void add_init_containers(struct workload *w)
{
    static const char *const policies[] = {"Never", "OnFailure", "Always", NULL};
    struct kube *k = w->k;
    const struct yaml *list = workload_list(k, w->pod->spec, "initContainers", POD_CONTAINERS_MAX);
    for (size_t i = 0; i < kube_count(list); i++) {
        const struct yaml *spec = workload_item(k, list, i);
        if (!spec)
            continue;
        const bool stays = kube_choice(k, spec, "restartPolicy", policies, 0) == 2;
        add_container(w, spec, stays ? ROLE_SIDECAR : ROLE_INIT);
    }
    for (size_t i = 0; i < w->containers_n; i++)
        w->containers[i]->is_early = w->containers[i]->role == ROLE_SIDECAR;
}

static void add_containers(struct workload *w)
{
    struct kube *k = w->k;
    const struct yaml *list = workload_list(k, w->pod->spec, "containers", POD_CONTAINERS_MAX);
    const struct yaml *main = choose_main(w, list);
    if (!main) {
        kube_error(k, w->pod->spec, "a pod requires at least one container");
        return;
    }
    w->containers = kube_own(k, mem_alloc(2, POD_CONTAINERS_MAX * sizeof(struct kube_container *)));
    add_container(w, kube_map(k, main, ""), ROLE_MAIN);
    add_init_containers(w);
    for (size_t i = 0; i < list->n; i++) {
        const struct yaml *spec = workload_item(k, list, i);
        if (spec && spec != main)
            add_container(w, spec, ROLE_SIDECAR);
    }
}

/* --- one container --------------------------------------------------------------------------- */

static bool follows_latest(const char *image)
{
    const char *slash = strrchr(image, '/'), *name = slash ? slash + 1 : image;
    return !strchr(name, '@') && (!strchr(name, ':') || str_ends(name, ":latest"));
}

static void translate_image(struct kube_container *c)
{
    static const char *const policies[] = {"IfNotPresent", "Always", "Never", NULL};
    static const char *const words[] = {NULL, "always", "never"};
    struct kube *k = c->k;
    const char *image = kube_required(k, c->spec, "image");
    const int policy =
        kube_choice(k, c->spec, "imagePullPolicy", policies, image && follows_latest(image));
    kube_put_text(k, c->service, "image", kube_get(k, c->spec, "image"), image);
    if (c->role != ROLE_INIT) /* that follows its service */
        kube_put_text(k, c->service, "pull_policy", NULL, words[policy]);
}

/* The service variables hold names, so they are of no use to a pod that cannot resolve those. */
static void translate_additions(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct kube_pod *pod = c->workload->pod;
    const bool resolves = !pod->host_network || str_equal(workload_peek(pod->spec, "dnsPolicy"),
                                                          "ClusterFirstWithHostNet");
    struct yaml *map = kube_put_map(k, c->service, "x-wherry.pod", NULL);
    kube_put_text(k, map, "namespace", NULL, pod->object->namespace);
    if (!kube_mounts_account(k, pod))
        kube_put_bool(k, map, "namespace-file", NULL, false);
    if (!kube_bool(k, pod->spec, "enableServiceLinks", true) || !resolves)
        kube_put_bool(k, map, "service-variables", NULL, false);
}

/* What Kubernetes sets for the pod, and Compose for each service. */
static void translate_service(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *pod = c->workload->pod->spec;
    const char *runtime = kube_text(k, pod, "runtimeClassName");
    workload_put_seconds(
        k, c->service, "stop_grace_period", NULL,
        kube_int(k, pod, "terminationGracePeriodSeconds", 0, WORKLOAD_SECONDS_MAX, GRACE_SECONDS));
    /* A request for GPUs needs no runtime here, and "nvidia" would add those that the image names.
     */
    if (runtime && *runtime && !(str_equal(runtime, "nvidia") && kube_peek(c->service, "gpus")))
        kube_put_text(k, c->service, "runtime", kube_get(k, pod, "runtimeClassName"), runtime);
    if (kube_bool(k, c->spec, "stdin", false))
        kube_put_bool(k, c->service, "stdin_open", NULL, true);
    if (kube_bool(k, c->spec, "tty", false))
        kube_put_bool(k, c->service, "tty", NULL, true);
    probes_translate(c);
    translate_additions(c);
    kube_put_bool(k, c->service, "x-wherry.patient", NULL, true);
    if (c->workload->mode != WORKLOAD_JOB) {
        kube_put_text(k, c->service, "restart", NULL, "always");
        kube_put_bool(k, c->service, "x-wherry.fresh-volumes", NULL, true);
    }
}

static void translate_container(struct kube_container *c)
{
    struct kube *k = c->k;
    if (c->role == ROLE_INIT)
        place_init(c);
    else if (c->role == ROLE_SIDECAR)
        place_sidecar(c);
    translate_image(c);
    variables_write(c);
    const char *directory = kube_text(k, c->spec, "workingDir");
    if (directory && *directory)
        kube_put_text(k, c->service, "working_dir", kube_get(k, c->spec, "workingDir"), directory);
    security_translate(c);
    mounts_translate(c);
    pod_read_ports(c);
    resources_translate(c);
    if (c->role != ROLE_INIT)
        translate_service(c);
    workload_no_effect_unless(k, c->spec, "terminationMessagePath", "/dev/termination-log");
    workload_no_effect_unless(k, c->spec, "terminationMessagePolicy", "File");
    kube_no_effect(k, c->spec, "resizePolicy");
}

/* --- the pod --------------------------------------------------------------------------------- */

/* Annotations are notes, except for those by which an add-on changes the pod. */
static void check_annotations(struct workload *w)
{
    static const struct {
        const char *key, *value, *effect;
    } requests[] = {
        {"k8s.v1.cni.cncf.io/networks", NULL, "the pod gets no Multus network"},
        {"vault.hashicorp.com/agent-inject", "true", "the pod gets no secrets from Vault"},
        {"sidecar.istio.io/inject", "true", "the pod gets no Istio proxy"},
        {"linkerd.io/inject", "enabled", "the pod gets no Linkerd proxy"},
    };
    const struct yaml *annotations = kube_texts(w->k, w->metadata, "annotations");
    for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
        const char *value = annotation(w, requests[i].key);
        if (value && (!requests[i].value || str_equal(value, requests[i].value)))
            kube_warn(w->k, kube_key(w->k, annotations, requests[i].key), "is ignored: %s",
                      requests[i].effect);
    }
    kube_accept_metadata(w->k, w->metadata);
}

static void check_pull_secrets(struct workload *w)
{
    const struct yaml *secrets = kube_accept(w->k, w->pod->spec, "imagePullSecrets");
    if (kube_is_empty(secrets) || w->all->told_of_login)
        return;
    w->all->told_of_login = true;
    kube_warn(
        w->k, secrets,
        "is ignored: if an image is private, run 'wherry image registry login REGISTRY' once");
}

static void order_sidecars(struct workload *w)
{
    struct kube *k = w->k;
    struct yaml *main = w->pod->service;
    int64_t steps = 0;
    for (size_t i = 0; i < w->containers_n; i++) {
        const struct kube_container *c = w->containers[i];
        steps += c->role == ROLE_INIT;
        if (c->role != ROLE_SIDECAR)
            continue;
        if (!w->pod->is_loose)
            kube_add_text(k, kube_put_list(k, main, "x-wherry.ready-with", NULL), c->spec,
                          c->service_name);
        if (!c->is_early)
            continue;
        if (w->pod->is_loose ||
            str_starts(str_or_empty(workload_peek(c->service, "pid")), "service:")) {
            kube_warn(k, c->spec,
                      "does not start before the other containers, or stop after them, "
                      "in a pod with hostNetwork or shareProcessNamespace");
            continue;
        }
        struct yaml *entry =
            kube_add_map(k, kube_put_list(k, main, "x-wherry.start-after", NULL), c->spec);
        kube_put_text(k, entry, "service", NULL, c->service_name);
        kube_put_int(k, entry, "after-steps", NULL, steps);
    }
}

/* Release 0.11.0 deployed such pods in this form, and its nodes can run no other. */
static bool is_loose(const struct workload *w)
{
    for (size_t i = 0; i < w->containers_n && w->pod->host_network; i++)
        if (w->containers[i]->role == ROLE_SIDECAR && mounts_need_pod(w->containers[i]))
            return false;
    return w->pod->host_network;
}

void pod_translate(struct workload *w)
{
    struct kube *k = w->k;
    const struct yaml *spec = w->pod->spec;
    check_annotations(w);
    w->pod->host_network = kube_bool(k, spec, "hostNetwork", false);
    w->fs_group = kube_int(k, spec, "securityContext.fsGroup", 0, INT32_MAX, -1);
    add_containers(w);
    if (!w->main) {
        kube_accept(k, spec, "");
        return;
    }
    w->pod->is_loose = is_loose(w);
    /* All are read first: whether an init container's values are expanded is set on its service. */
    for (size_t i = 0; i < w->containers_n; i++)
        variables_read(w->containers[i]);
    for (size_t i = 0; i < w->containers_n; i++)
        translate_container(w->containers[i]);
    mounts_finish(w);
    pod_translate_network(w);
    order_sidecars(w);
    placement_translate(w);
    check_pull_secrets(w);
    if (!kube_is_empty(kube_accept(k, spec, "resourceClaims")))
        kube_error(k, kube_get(k, spec, "resourceClaims"),
                   "dynamic resource allocation is not supported; ask for nvidia.com/gpu, "
                   "amd.com/gpu or gpu.intel.com/i915 in resources.limits");
}
