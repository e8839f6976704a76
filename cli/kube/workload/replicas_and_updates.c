/* SPDX-License-Identifier: Apache-2.0 */
/* How many pods a Deployment, StatefulSet or DaemonSet runs, and how they are replaced. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/kube/workload/claims.h"
#include "cli/kube/workload/quantity.h"

enum {
    PROGRESS_DEADLINE_SECONDS = 600, /* the default, in Kubernetes and here */
};

void controller_read_count(struct workload *w)
{
    struct kube *k = w->k;
    if (str_equal(w->object->kind, "Pod")) {
        w->pod->replicas = 1;
        return;
    }
    if (w->mode != WORKLOAD_GLOBAL)
        w->pod->replicas = kube_int(k, w->spec, "replicas", 0, WORKLOAD_REPLICAS_MAX, 1);
    if (w->mode != WORKLOAD_STATEFUL)
        return;
    const char *service = kube_text(k, w->spec, "serviceName");
    w->pod->subdomain = service && *service ? service : NULL;
    w->claim_templates = workload_list(k, w->spec, "volumeClaimTemplates", POD_LIST_MAX);
    claims_read_templates(w);
}

/* maxSurge or maxUnavailable: a number, or a percentage of @total. */
static int64_t read_share(struct kube *k, const struct yaml *rolling, const char *key,
                          const char *fallback, int64_t total, bool round_up)
{
    const char *given = kube_text(k, rolling, key), *text = given ? given : fallback;
    const size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 9 || (text[digits] && !str_equal(text + digits, "%"))) {
        kube_error(k, kube_get(k, rolling, key), "'%.40s' must be a number or a percentage", text);
        return 1;
    }
    int64_t n = strtol(text, NULL, 10);
    if (text[digits])
        n = round_up ? quantity_divide(n * total, 100) : n * total / 100;
    return n < WORKLOAD_REPLICAS_MAX ? n : WORKLOAD_REPLICAS_MAX;
}

static void put_rolling(struct workload *w, const struct yaml *at, int64_t surge,
                        int64_t unavailable)
{
    const bool start_first = surge > 0 && !w->exclusive;
    const int64_t parallelism = start_first ? surge : unavailable;
    if (start_first)
        kube_put_text(w->k, w->pod->service, "deploy.update_config.order", at, "start-first");
    if (parallelism > 1 && w->pod->replicas != 1)
        kube_put_int(w->k, w->pod->service, "deploy.update_config.parallelism", at, parallelism);
}

static void translate_deployment(struct workload *w)
{
    static const char *const types[] = {"RollingUpdate", "Recreate", NULL};
    struct kube *k = w->k;
    const struct yaml *strategy = kube_map(k, w->spec, "strategy");
    const struct yaml *rolling = kube_map(k, strategy, "rollingUpdate");
    const int64_t total = w->pod->replicas > 0 ? w->pod->replicas : 1;
    const int64_t surge = read_share(k, rolling, "maxSurge", "25%", total, true);
    const int64_t unavailable = read_share(k, rolling, "maxUnavailable", "25%", total, false);
    if (kube_choice(k, strategy, "type", types, 0) == 0)
        put_rolling(w, strategy, surge, unavailable);
    else
        kube_put_int(k, w->pod->service, "deploy.update_config.parallelism", strategy, 0);
    const int64_t deadline = kube_int(k, w->spec, "progressDeadlineSeconds", 1,
                                      WORKLOAD_SECONDS_MAX, PROGRESS_DEADLINE_SECONDS);
    if (deadline != PROGRESS_DEADLINE_SECONDS)
        workload_put_seconds(k, w->pod->service, "x-wherry.rollout-deadline", NULL, deadline);
    if (kube_bool(k, w->spec, "paused", false))
        kube_error(k, kube_get(k, w->spec, "paused"),
                   "a deploy would roll out the changes anyway; remove this field, and use 'wherry "
                   "service rollout pause' to hold a rollout");
}

/* The rollingUpdate of a StatefulSet or DaemonSet, or NULL. */
static const struct yaml *read_update_strategy(struct workload *w)
{
    static const char *const types[] = {"RollingUpdate", "OnDelete", NULL};
    const struct yaml *strategy = kube_map(w->k, w->spec, "updateStrategy");
    if (kube_choice(w->k, strategy, "type", types, 0) != 0)
        kube_warn(w->k, strategy,
                  "OnDelete is not supported: a deploy that changes the pod replaces its tasks, "
                  "one at a time");
    return kube_map(w->k, strategy, "rollingUpdate");
}

/* The number of nodes is not known here, so a percentage means one at a time. */
static void translate_daemon_set(struct workload *w)
{
    const struct yaml *rolling = read_update_strategy(w);
    const int64_t surge = read_share(w->k, rolling, "maxSurge", "0", 1, true);
    put_rolling(w, rolling, surge, read_share(w->k, rolling, "maxUnavailable", "1", 1, true));
}

static void translate_stateful_set(struct workload *w)
{
    static const char *const policies[] = {"OrderedReady", "Parallel", NULL};
    struct kube *k = w->k;
    struct yaml *service = w->pod->service;
    const struct yaml *rolling = read_update_strategy(w);
    const bool parallel = kube_choice(k, w->spec, "podManagementPolicy", policies, 0) == 1;
    const int64_t first = kube_int(k, w->spec, "ordinals.start", 0, WORKLOAD_REPLICAS_MAX, 0);
    if (parallel)
        kube_put_text(k, service, "x-wherry.stateful.start", NULL, "parallel");
    if (first > 0)
        kube_put_int(k, service, "x-wherry.stateful.first", NULL, first);
    if (!parallel && first == 0)
        kube_put_bool(k, service, "x-wherry.stateful", NULL, true);
    put_rolling(w, rolling, 0,
                read_share(k, rolling, "maxUnavailable", "1", w->pod->replicas, false));
    if (kube_int(k, rolling, "partition", 0, INT32_MAX, 0) > 0)
        kube_error(k, kube_get(k, rolling, "partition"),
                   "a deploy would update all replicas; remove this field, and use 'wherry service "
                   "rollout pause' to hold a rollout");
    const struct yaml *retention = kube_map(k, w->spec, "persistentVolumeClaimRetentionPolicy");
    workload_no_effect_unless(k, retention, "whenDeleted", "Retain");
    workload_no_effect_unless(k, retention, "whenScaled", "Retain");
}

/* A volume on one node keeps its tasks there. On a file server, only a lease keeps a task that is
 * cut off from writing beside its replacement. */
static void guard_sole_writer(struct workload *w)
{
    if (!w->sole_writer || w->mode == WORKLOAD_GLOBAL)
        return;
    if (w->pod->replicas > 1)
        kube_warn(w->k, w->sole_writer,
                  "all %" PRId64 " replicas write to this ReadWriteOnce claim; if the program "
                  "does not allow that, set replicas to 1, or use a StatefulSet",
                  w->pod->replicas);
    else if (w->sole_writer_remote && w->mode == WORKLOAD_REPLICATED &&
             !kube_peek(w->pod->service, "pid"))
        kube_put_bool(w->k, w->pod->service, "x-wherry.single", w->sole_writer, true);
}

static void put_count(struct workload *w, struct yaml *service)
{
    if (w->mode == WORKLOAD_GLOBAL)
        kube_put_text(w->k, service, "deploy.mode", NULL, "global");
    else if (w->pod->replicas != 1 && (service == w->pod->service || w->pod->is_loose))
        kube_put_int(w->k, service, "deploy.replicas", kube_get(w->k, w->spec, "replicas"),
                     w->pod->replicas);
}

void controller_translate(struct workload *w)
{
    struct kube *k = w->k;
    put_count(w, w->pod->service);
    for (size_t i = 0; i < w->pod->sidecars_n; i++)
        put_count(w, w->pod->sidecars[i]);
    guard_sole_writer(w);
    if (str_equal(w->object->kind, "Pod"))
        return;
    if (w->mode == WORKLOAD_STATEFUL)
        translate_stateful_set(w);
    else if (w->mode == WORKLOAD_GLOBAL)
        translate_daemon_set(w);
    else if (str_equal(w->object->kind, "Deployment"))
        translate_deployment(w);
    const int64_t ready = kube_int(k, w->spec, "minReadySeconds", 0, WORKLOAD_SECONDS_MAX, 0);
    if (ready > 0)
        workload_put_seconds(k, w->pod->service, "deploy.update_config.delay", NULL, ready);
    kube_accept(k, w->spec, "selector"); /* a service knows its tasks */
    workload_no_effect_unless(k, w->spec, "revisionHistoryLimit", "10");
}
