/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_lifecycle.h"

#include "base/base.h"
#include "store/spec/lifecycle.h"

enum {
    AFTER_ALL_STEPS = -1,
};

static struct spec *spec_in(void *draft)
{
    return &((struct compose_draft *)draft)->service->spec;
}

void compose_lifecycle_read_backoff(struct reader *r, const struct yaml *value, void *object)
{
    static const struct compose_key backoff_keys[] = {
        {"first", IN(struct restart_policy, delay_ms, VALUE_DURATION)},
        {"max", IN(struct restart_policy, max_delay_ms, VALUE_DURATION)},
    };
    struct restart_policy *policy = &spec_in(object)->restart;
    compose_section(r, value, backoff_keys, ARRAY_SIZE(backoff_keys), policy);
    if (value->kind == YAML_MAP &&
        (policy->delay_ms == 0 || policy->max_delay_ms < policy->delay_ms))
        compose_error(r, value,
                      "invalid restart delays: expected 'first' above 0, and 'max' at least as "
                      "long as 'first'");
}

void compose_lifecycle_read_deploy_hook(struct reader *r, const struct yaml *value, void *object)
{
    struct deploy_hook *hook = &spec_in(object)->lifecycle.hook;
    bool *const moments[] = {&hook->pre_install, &hook->post_install, &hook->pre_upgrade,
                             &hook->post_upgrade};
    const bool is_list = value->kind == YAML_LIST;
    for (size_t i = 0; i < (is_list ? value->n : 1); i++) {
        const int moment = compose_read_choice(r, is_list ? value->items[i] : value,
                                               hook_turn_names + TURN_PRE_INSTALL);
        if (moment >= 0)
            *moments[moment] = true;
    }
}

void compose_lifecycle_read_start_after(struct reader *r, const struct yaml *value, void *object)
{
    static const struct compose_key sidecar_keys[] = {
        {"service", IN(struct early_sidecar, service, VALUE_TEXT)},
        {"after-steps", IN(struct early_sidecar, after_steps, VALUE_NUMBER), .min = 0,
         .max = PRE_START_MAX},
    };
    struct lifecycle *life = &spec_in(object)->lifecycle;
    if (!compose_is_list(r, value, "a list of sidecars"))
        return;
    for (size_t i = 0; i < value->n && i <= LISTED_SIDECARS_MAX; i++) {
        struct early_sidecar early = {.after_steps = AFTER_ALL_STEPS};
        if (value->items[i]->kind == YAML_MAP)
            compose_section(r, value->items[i], sidecar_keys, ARRAY_SIZE(sidecar_keys), &early);
        else
            early.service = compose_text(r, value->items[i]);
        LIST_ADD(life->early_sidecars) = early;
    }
}

void compose_lifecycle_read_ready_with(struct reader *r, const struct yaml *value, void *object)
{
    struct lifecycle *life = &spec_in(object)->lifecycle;
    if (!compose_is_list(r, value, "a list of sidecars"))
        return;
    for (size_t i = 0; i < value->n && i <= LISTED_SIDECARS_MAX; i++) {
        char *name = compose_text(r, value->items[i]);
        if (name)
            LIST_ADD(life->ready_with) = name;
    }
}

/* Why @host cannot wait for the service @name, or NULL. */
static const char *find_obstacle(const struct reader *r, const char *host, const char *name,
                                 bool is_early)
{
    const struct spec *spec = NULL;
    for (size_t i = 0; i < r->project.services_n; i++)
        if (str_equal(r->project.services[i].name, name))
            spec = &r->project.services[i].spec;
    if (!spec || !spec->sidecar || !str_equal(spec->network_of, host))
        return "is not a sidecar of this service";
    if (is_early && (*str_or_empty(spec->pid_of) || *str_or_empty(spec->ipc_of)))
        return "joins a PID or IPC namespace, so it cannot start first";
    for (size_t i = 0; i < spec->depends_on_n; i++)
        if (str_equal(spec->depends_on[i].service, host) &&
            (is_early || spec->depends_on[i].condition != DEPENDS_STARTED))
            return "depends on this service, so both would wait for ever";
    return NULL;
}

static void check_listed(struct reader *r, const struct compose_draft *draft, const char *name,
                         bool is_early)
{
    const char *key = is_early ? "start-after" : "ready-with";
    const char *why = find_obstacle(r, draft->service->name, name, is_early);
    if (why)
        compose_error(r, yaml_get(yaml_get(draft->node, "x-wherry"), key),
                      "services.%s.x-wherry.%s: '%.64s' %s", draft->service->name, key,
                      str_or_empty(name), why);
}

void compose_lifecycle_settle(struct reader *r, const struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    struct lifecycle *life = &spec->lifecycle;
    cleanup_free char *path = str_printf("services.%s", draft->service->name);
    struct err err;
    draft->service->lacks_restart = !draft->restart && !draft->restart_policy &&
                                    spec->restart.condition == RESTART_ANY &&
                                    !mode_is_job(spec->mode);
    for (size_t i = 0; i < life->early_sidecars_n; i++) {
        if (life->early_sidecars[i].after_steps == AFTER_ALL_STEPS)
            life->early_sidecars[i].after_steps = (int64_t)spec->pre_start_n;
        check_listed(r, draft, life->early_sidecars[i].service, true);
    }
    for (size_t i = 0; i < life->ready_with_n; i++)
        check_listed(r, draft, life->ready_with[i], false);
    if ((life->hook.post_install || life->hook.post_upgrade) && !spec_is_hook(spec))
        compose_error(r, draft->key,
                      "%s: a post-install or post-upgrade hook must be a job without a schedule",
                      path);
    if (r->errs->n == 0 && lifecycle_validate(spec, path, &err) < 0)
        compose_error(r, draft->key, "%s", err.msg);
}
