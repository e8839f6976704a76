/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/lifecycle.h"

#include "base/base.h"
#include "store/network/service_names.h"

static bool are_names(char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!name_is_valid(str_or_empty(names[i])))
            return false;
    return true;
}

static bool is_label(const char *name)
{
    return service_name_is_valid(str_or_empty(name)) && !strchr(name, '.');
}

static int check_pod(const struct kubernetes_pod *pod, struct err *err)
{
    if (!is_label(pod->namespace) &&
        !record_equal(&kubernetes_pod_type, pod, &(struct kubernetes_pod){0}))
        return err_set(err, ERR_INVALID,
                       "invalid namespace '%.64s': use up to 63 characters from a-z, 0-9 and '-'",
                       str_or_empty(pod->namespace));
    if (pod->services_n > SERVICE_NAMES_MAX)
        return err_set(err, ERR_TOOBIG, "too many services (limit %d)", SERVICE_NAMES_MAX);
    for (size_t i = 0; i < pod->services_n; i++) {
        const struct pod_service *service = &pod->services[i];
        if (!is_label(service->name) || service->ports_n == 0)
            return err_set(err, ERR_INVALID,
                           "invalid service '%.64s': expected a name without dots, and ports",
                           str_or_empty(service->name));
        if (service_ports_validate("ports", service->ports, service->ports_n, err) < 0)
            return err->code;
    }
    return 0;
}

int lifecycle_validate(const struct spec *spec, const char *object, struct err *err)
{
    const struct lifecycle *life = &spec->lifecycle;
    int64_t steps = 0;
    if (life->early_sidecars_n > LISTED_SIDECARS_MAX || life->ready_with_n > LISTED_SIDECARS_MAX)
        return err_set(err, ERR_INVALID, "%s: too many sidecars (limit %d)", object,
                       LISTED_SIDECARS_MAX);
    if (life->awaited_hooks_n > DEPLOY_HOOKS_MAX ||
        !are_names(life->awaited_hooks, life->awaited_hooks_n) ||
        !are_names(life->ready_with, life->ready_with_n))
        return err_set(err, ERR_INVALID,
                       "%s: a sidecar in 'ready-with' or a deploy hook that the service waits for "
                       "has an invalid name, or there are too many hooks",
                       object);
    for (size_t i = 0; i < life->early_sidecars_n; i++) {
        const struct early_sidecar *early = &life->early_sidecars[i];
        if (!are_names(&early->service, 1) || spec_early_sidecar(spec, early->service) != early)
            return err_set(err, ERR_INVALID, "%s: invalid or repeated sidecar '%.64s'", object,
                           str_or_empty(early->service));
        if (early->after_steps < steps || early->after_steps > (int64_t)spec->pre_start_n)
            return err_set(err, ERR_INVALID,
                           "%s: 'after-steps' of sidecar '%s' must be from %" PRId64 " to %zu",
                           object, early->service, steps, spec->pre_start_n);
        steps = early->after_steps;
    }
    return check_pod(&life->pod, err) < 0 ? err_wrap(err, "%s: pod", object) : 0;
}

bool lifecycle_drop(struct spec *spec)
{
    struct restart_policy *restart = &spec->restart;
    bool any = restart->implicit || restart->max_delay_ms != 0 ||
               !record_equal(&lifecycle_type, &spec->lifecycle, &(struct lifecycle){0});
    if (restart->max_delay_ms != 0)
        restart->delay_ms = restart->max_delay_ms = 0;
    restart->implicit = false;
    record_release(&lifecycle_type, &spec->lifecycle);
    for (size_t i = 0; i < spec->scratch_n; i++) {
        any |= spec->scratch[i].links;
        spec->scratch[i].links = false;
    }
    return any;
}

void lifecycle_keep_restarts(const struct service *old, struct spec *next)
{
    /* One whose file had another policy until now does not rely on restarts. */
    if (!old->removed && !old->spec.restart.implicit && old->spec.restart.condition == RESTART_ANY)
        next->restart.implicit = false;
}

static bool only_gains_links(const struct spec *old, const struct spec *new)
{
    bool same = old->scratch_n == new->scratch_n;
    for (size_t i = 0; i < old->scratch_n && same; i++) {
        struct scratch_mount linked = old->scratch[i];
        linked.links |= new->scratch[i].links;
        same = record_equal(&scratch_mount_type, &linked, &new->scratch[i]);
    }
    return same;
}

struct spec lifecycle_adopt(const struct spec *old, const struct spec *new)
{
    struct spec spec = *old;
    spec.lifecycle = new->lifecycle;
    if (only_gains_links(old, new))
        spec.scratch = new->scratch;
    if (mode_is_job(old->mode) && old->restart.delay_ms == 0 && old->restart.max_delay_ms == 0 &&
        new->restart.max_delay_ms != 0) {
        spec.restart.delay_ms = new->restart.delay_ms;
        spec.restart.max_delay_ms = new->restart.max_delay_ms;
    }
    return spec;
}

bool spec_is_hook(const struct spec *spec)
{
    const struct deploy_hook *hook = &spec->lifecycle.hook;
    return mode_is_job(spec->mode) && !*str_or_empty(spec->job.schedule) &&
           (hook->pre_install || hook->post_install || hook->pre_upgrade || hook->post_upgrade);
}

bool hook_turn_is_post(enum hook_turn turn)
{
    return turn == TURN_POST_INSTALL || turn == TURN_POST_UPGRADE;
}

size_t spec_dependencies_n(const struct spec *spec)
{
    return spec->depends_on_n + spec->lifecycle.awaited_hooks_n;
}

struct depends_spec spec_dependency(const struct spec *spec, size_t i)
{
    if (i < spec->depends_on_n)
        return spec->depends_on[i];
    return (struct depends_spec){.service = spec->lifecycle.awaited_hooks[i - spec->depends_on_n],
                                 .condition = DEPENDS_COMPLETED};
}

const struct early_sidecar *spec_early_sidecar(const struct spec *host, const char *name)
{
    for (size_t i = 0; i < host->lifecycle.early_sidecars_n; i++)
        if (str_equal(host->lifecycle.early_sidecars[i].service, name))
            return &host->lifecycle.early_sidecars[i];
    return NULL;
}

bool spec_needs_sidecar(const struct spec *host, const char *name)
{
    for (size_t i = 0; i < host->lifecycle.ready_with_n; i++)
        if (str_equal(host->lifecycle.ready_with[i], name))
            return true;
    return spec_early_sidecar(host, name) != NULL;
}
