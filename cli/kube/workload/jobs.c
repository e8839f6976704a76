/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs, CronJobs, and Pods that run to completion. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/compose/suspended_schedule.h"

#include <sys/param.h>

enum {
    BACKOFF_LIMIT = 6,
    BACKOFF_FIRST_SECONDS = 10,
    BACKOFF_JOB_SECONDS = 360, /* the longest delay of the Job controller */
    BACKOFF_POD_SECONDS = 300, /* that of the kubelet */
    ATTEMPTS_MAX = 1000000,
    HISTORY_MAX = 100,
    CATCH_UP_SECONDS = 24 * 3600, /* Kubernetes has no limit by default */
};

static bool is_pod(const struct workload *w)
{
    return str_equal(w->object->kind, "Pod");
}

void job_read_count(struct workload *w)
{
    static const char *const modes[] = {"NonIndexed", "Indexed", NULL};
    struct kube *k = w->k;
    const struct yaml *spec = is_pod(w) ? NULL : w->spec;
    const int64_t parallelism = kube_int(k, spec, "parallelism", 0, WORKLOAD_REPLICAS_MAX, 1);
    const int64_t count = kube_int(k, spec, "completions", 0, WORKLOAD_REPLICAS_MAX, parallelism);
    w->pod->replicas = parallelism > 0 ? count : 0;
    w->indexed = kube_choice(k, spec, "completionMode", modes, 0) == 1;
}

/* @limit counts retries; -1 is any number. */
static void put_retries(struct workload *w, int64_t limit)
{
    struct yaml *policy = kube_put_map(w->k, w->pod->service, "deploy.restart_policy", NULL);
    kube_put_text(w->k, policy, "condition", NULL, limit == 0 ? "none" : "on-failure");
    if (limit != 0) {
        struct yaml *backoff = kube_put_map(w->k, w->pod->service, "x-wherry.backoff", NULL);
        workload_put_seconds(w->k, backoff, "first", NULL, BACKOFF_FIRST_SECONDS);
        workload_put_seconds(w->k, backoff, "max", NULL,
                             is_pod(w) ? BACKOFF_POD_SECONDS : BACKOFF_JOB_SECONDS);
    }
    if (limit <= 0 || limit > ATTEMPTS_MAX)
        return;
    kube_put_int(w->k, policy, "max_attempts", NULL, limit);
    /* By default, an attempt that lasts ten seconds resets the count. */
    workload_put_seconds(w->k, policy, "window", NULL, WORKLOAD_SECONDS_MAX);
}

/* Older manifests write the time zone in front: "CRON_TZ=Europe/Berlin 0 3 * * *". */
static void translate_schedule(struct workload *w, const struct yaml *cron)
{
    struct kube *k = w->k;
    const struct yaml *at = kube_get(k, cron, "schedule");
    const char *schedule = str_or_empty(kube_required(k, cron, "schedule"));
    const char *zone = kube_text(k, cron, "timeZone");
    if (str_starts(schedule, "CRON_TZ=") || str_starts(schedule, "TZ=")) {
        const char *name = strchr(schedule, '=') + 1;
        const size_t len = strcspn(name, " ");
        zone = kube_printf(k, "%.*s", (int)len, name);
        schedule = name + len + strspn(name + len, " ");
    }
    kube_put_text(k, w->pod->service, "x-wherry.schedule", at, schedule);
    if (zone && *zone)
        kube_put_text(k, w->pod->service, "x-wherry.time-zone", kube_get(k, cron, "timeZone"),
                      zone);
}

static void translate_cron_job(struct workload *w, const struct yaml *cron)
{
    static const char *const policies[] = {"Allow", "Forbid", "Replace", NULL};
    static const char *const words[] = {"allow", "forbid", "replace"};
    struct kube *k = w->k;
    struct yaml *service = w->pod->service;
    translate_schedule(w, cron);
    kube_put_text(k, service, "x-wherry.concurrency", NULL,
                  words[kube_choice(k, cron, "concurrencyPolicy", policies, 0)]);
    workload_put_seconds(
        k, service, "x-wherry.catch-up", NULL,
        kube_int(k, cron, "startingDeadlineSeconds", 0, WORKLOAD_SECONDS_MAX, CATCH_UP_SECONDS));
    const int64_t history = kube_int(k, cron, "successfulJobsHistoryLimit", 0, INT32_MAX, 3) +
                            kube_int(k, cron, "failedJobsHistoryLimit", 0, INT32_MAX, 1);
    kube_put_int(k, service, "x-wherry.history", NULL,
                 history < 1             ? 1
                 : history > HISTORY_MAX ? HISTORY_MAX
                                         : history);
    kube_accept(k, cron, "jobTemplate.metadata");
}

static void translate_suspend(struct workload *w, const struct yaml *spec)
{
    if (!kube_bool(w->k, spec, "suspend", false))
        return;
    const struct yaml *at = kube_get(w->k, spec, "suspend");
    kube_put_text(w->k, w->pod->service, "x-wherry.schedule", at, COMPOSE_SCHEDULE_NEVER);
    kube_warn(w->k, at,
              "a suspended job never runs automatically; start it with 'wherry job run %s.%s'",
              w->k->stack, w->pod->name);
}

static void translate_deadline(struct workload *w)
{
    const int64_t pod =
        kube_int(w->k, w->pod->spec, "activeDeadlineSeconds", 1, WORKLOAD_SECONDS_MAX, 0);
    const int64_t deadline =
        kube_int(w->k, w->spec, "activeDeadlineSeconds", 1, WORKLOAD_SECONDS_MAX, pod);
    if (deadline > 0)
        workload_put_seconds(w->k, w->pod->service, "x-wherry.deadline", NULL, deadline);
}

void job_translate(struct workload *w)
{
    struct kube *k = w->k;
    kube_put_text(k, w->pod->service, "deploy.mode", NULL, "replicated-job");
    translate_deadline(w);
    if (is_pod(w)) {
        put_retries(w, str_equal(workload_peek(w->spec, "restartPolicy"), "Never") ? 0 : -1);
        return;
    }
    const int64_t parallelism = kube_int(k, w->spec, "parallelism", 0, WORKLOAD_REPLICAS_MAX, 1);
    if (w->pod->replicas != 1)
        kube_put_int(k, w->pod->service, "deploy.replicas", NULL, w->pod->replicas);
    if (parallelism < w->pod->replicas)
        kube_put_int(k, w->pod->service, "x-wherry.parallelism", NULL, parallelism);
    put_retries(w, kube_int(k, w->spec, "backoffLimit", 0, INT32_MAX, BACKOFF_LIMIT));
    if (str_equal(w->object->kind, "CronJob")) {
        const struct yaml *cron = kube_map(k, w->object->root, "spec");
        translate_cron_job(w, cron);
        translate_suspend(w, cron);
    }
    translate_suspend(w, w->spec);
    kube_accept(k, w->spec, "selector");
    kube_accept(k, w->spec, "manualSelector");
    kube_accept(k, w->spec, "podReplacementPolicy"); /* a retry always waits for the exit */
    kube_no_effect(k, w->spec, "ttlSecondsAfterFinished");
}

/* --- Helm's hooks ---------------------------------------------------------------------------- */

static const char *annotation(const struct workload *w, const char *key)
{
    const struct yaml *metadata = yaml_get(w->object->root, "metadata");
    return str_or_empty(workload_peek(metadata ? yaml_get(metadata, "annotations") : NULL, key));
}

static bool runs_at_deploy(const struct workload *w)
{
    return w->mode == WORKLOAD_JOB && !kube_peek(w->pod->service, "x-wherry.schedule");
}

static void translate_moments(const struct workload *w)
{
    static const char *const moments[] = {"pre-install", "post-install", "pre-upgrade",
                                          "post-upgrade"};
    struct kube *k = w->k;
    const long weight = strtol(annotation(w, "helm.sh/hook-weight"), NULL, 10);
    for (size_t i = 0; i < ARRAY_SIZE(moments); i++)
        if (strstr(annotation(w, "helm.sh/hook"), moments[i]) &&
            (runs_at_deploy(w) || str_starts(moments[i], "pre-")))
            kube_add_text(k, kube_put_list(k, w->pod->service, "x-wherry.hook", NULL), NULL,
                          moments[i]);
    if (weight != 0 && kube_peek(w->pod->service, "x-wherry.hook"))
        kube_put_int(k, w->pod->service, "x-wherry.hook-weight", NULL,
                     MAX(INT32_MIN, MIN(weight, INT32_MAX)));
}

static bool is_install_hook(const struct workload *w)
{
    return runs_at_deploy(w) && strstr(annotation(w, "helm.sh/hook"), "pre-install");
}

/* Helm runs hooks by weight, and then by name. */
static bool runs_before(const struct workload *a, const struct workload *b)
{
    const long a_weight = strtol(annotation(a, "helm.sh/hook-weight"), NULL, 10);
    const long b_weight = strtol(annotation(b, "helm.sh/hook-weight"), NULL, 10);
    return a_weight != b_weight ? a_weight < b_weight : strcmp(a->pod->name, b->pod->name) < 0;
}

void jobs_order_hooks(struct workloads *all)
{
    struct kube *k = all->k;
    size_t hooks_n = 0;
    for (size_t i = 0; i < all->items_n; i++) {
        const struct workload *hook = all->items[i];
        translate_moments(hook);
        if (!is_install_hook(hook))
            continue;
        if (++hooks_n > POD_CONTAINERS_MAX) {
            kube_error(k, hook->object->root, "too many pre-install hooks (limit %d)",
                       POD_CONTAINERS_MAX);
            return;
        }
        for (size_t j = 0; j < all->items_n; j++) {
            const struct workload *w = all->items[j];
            /* A hook may use a database that is a hook too. */
            const bool early = strstr(annotation(w, "helm.sh/hook"), "pre-install");
            if (early && !(is_install_hook(w) && runs_before(hook, w)))
                continue;
            struct yaml *depends = kube_put_map(k, w->pod->service, "depends_on", NULL);
            kube_put_text(k, kube_put_key_map(k, depends, hook->pod->name, hook->object->root),
                          "condition", NULL, "service_completed_successfully");
        }
    }
}
