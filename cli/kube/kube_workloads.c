/* SPDX-License-Identifier: Apache-2.0 */
/* Which objects are workloads, and in which order they are translated. */
#include "cli/kube/kube_internal.h"

#include "base/base.h"
#include "cli/kube/workload/claims.h"
#include "cli/kube/workload/workload.h"

/* A replica's data belongs to its service's name, so StatefulSets get the first choice of names. */
static const struct workload_kind {
    const char *kind;
    enum workload_mode mode;
    const char *spec;     /* the path of workload.spec */
    const char *template; /* of the pod's metadata and spec */
} kinds[] = {
    {"StatefulSet", WORKLOAD_STATEFUL, "spec", "spec.template"},
    {"Deployment", WORKLOAD_REPLICATED, "spec", "spec.template"},
    {"ReplicaSet", WORKLOAD_REPLICATED, "spec", "spec.template"},
    {"DaemonSet", WORKLOAD_GLOBAL, "spec", "spec.template"},
    {"Pod", WORKLOAD_REPLICATED, "spec", ""},
    {"CronJob", WORKLOAD_JOB, "spec.jobTemplate.spec", "spec.jobTemplate.spec.template"},
    {"Job", WORKLOAD_JOB, "spec", "spec.template"},
};

static void add_workload(struct workloads *all, const struct workload_kind *kind,
                         const struct kube_object *object)
{
    struct kube *k = all->k;
    const struct yaml *template = kube_map(k, object->root, kind->template);
    const struct yaml *pod_spec = kube_map(k, template, "spec");
    if (!pod_spec) {
        kube_error(k, object->root, "requires %s%sspec, with the pod's containers", kind->template,
                   *kind->template ? "." : "");
        kube_accept(k, object->root, "");
        return;
    }
    struct workload *w = kube_own(k, mem_alloc(1, sizeof(*w)));
    *w = (struct workload){.k = k,
                           .all = all,
                           .object = object,
                           .mode = kind->mode,
                           .spec = kube_map(k, object->root, kind->spec),
                           .metadata = kube_map(k, template, "metadata"),
                           .pod = kube_add_pod(k, object)};
    w->pod->spec = pod_spec;
    w->pod->labels = kube_texts(k, w->metadata, "labels");
    w->pod->name = kube_free_name(k, "services", object->namespace, object->name);
    w->pod->service = kube_put_key_map(k, kube_put_map(k, k->compose, "services", NULL),
                                       w->pod->name, object->root);
    LIST_ADD(all->items) = w;
}

/* A Pod that is not always restarted runs to completion. */
static void read_restart_policy(struct workload *w)
{
    static const char *const policies[] = {"Always", "OnFailure", "Never", NULL};
    if (kube_choice(w->k, w->pod->spec, "restartPolicy", policies, 0) == 0 ||
        w->mode == WORKLOAD_JOB)
        return;
    if (str_equal(w->object->kind, "Pod"))
        w->mode = WORKLOAD_JOB;
    else
        kube_error(w->k, kube_get(w->k, w->pod->spec, "restartPolicy"),
                   "must be Always; use a Job for a program that runs to completion");
}

static void translate(struct workload *w)
{
    read_restart_policy(w);
    const bool job = w->mode == WORKLOAD_JOB;
    (job ? job_read_count : controller_read_count)(w);
    pod_translate(w);
    (job ? job_translate : controller_translate)(w);
}

void kube_read_workloads(struct kube *k)
{
    struct workloads all = {.k = k};
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        KUBE_EACH (k, kinds[i].kind, object)
            add_workload(&all, &kinds[i], object);
    claims_read(&all);
    for (size_t i = 0; i < all.items_n; i++)
        translate(all.items[i]);
    jobs_order_hooks(&all);
    KUBE_EACH (k, "HorizontalPodAutoscaler", object)
        autoscaler_translate(&all, object);
    claims_report_unused(&all);
    free(all.items);
    free(all.claims);
}
