/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/path_name.h"
#include "cli/compose/keys/compose_autoscale.h"
#include "cli/compose/keys/compose_lifecycle.h"
#include "cli/compose/keys/compose_mac.h"
#include "cli/compose/keys/compose_pid_ipc.h"
#include "cli/compose/keys/compose_stateful.h"
#include "cli/compose/keys/compose_templates.h"

enum {
    CYCLE_SHOWN_MAX = 8, /* services of a cycle named in a message */
};

/* --- declared names ------------------------------------------------------------------------ */

static void check_uses(struct reader *r, const struct compose_uses *uses, const struct yaml *map,
                       const char *section, const char *word, const char *implied)
{
    for (size_t i = 0; i < uses->n; i++) {
        const struct compose_use *use = &uses->items[i];
        if ((implied && strcmp(use->name, implied) == 0) || yaml_get(map, use->name))
            continue;
        size_t services = compose_enter(r, "services");
        size_t service = compose_enter(r, r->project.services[use->service].name);
        size_t inner = compose_enter(r, section);
        compose_error(r, use->at, "undefined %s '%.64s'; declare it under the top-level %s:", word,
                      use->name, section);
        compose_leave(r, inner);
        compose_leave(r, service);
        compose_leave(r, services);
    }
}

/* --- dependencies -------------------------------------------------------------------------- */

enum visit {
    VISIT_NEW,
    VISIT_OPEN, /* on the way from the service we started at */
    VISIT_DONE,
};

struct walk {
    struct reader *reader;
    enum visit *visits;
    size_t *way; /* indices of the open services */
    size_t way_n;
};

static size_t find_service(const struct compose_project *p, const char *name)
{
    for (size_t i = 0; i < p->services_n; i++)
        if (strcmp(p->services[i].name, name) == 0)
            return i;
    return SIZE_MAX;
}

/* True if --no-deps has left out the dependency @name. The cluster checks that the stack has it. */
static bool is_left_as_deployed(struct reader *r, const char *name)
{
    const struct yaml *service = r->options->no_deps ? yaml_get(r->services, name) : NULL;
    return service && find_service(&r->project, name) == SIZE_MAX &&
           compose_profile_is_active(r, service);
}

static void depends_error(struct reader *r, size_t service, size_t k, const char *text)
{
    size_t services = compose_enter(r, "services");
    size_t name = compose_enter(r, r->project.services[service].name);
    size_t inner = compose_enter(r, "depends_on");
    compose_error(r, r->drafts[service].depends_at[k], "%s", text);
    compose_leave(r, inner);
    compose_leave(r, name);
    compose_leave(r, services);
}

static void report_cycle(struct walk *w, size_t service, size_t k, size_t target)
{
    const struct compose_service *services = w->reader->project.services;
    size_t first = 0;
    while (w->way[first] != target)
        first++;
    cleanup_buf struct buf b = BUF_INIT;
    buf_puts(&b, "dependency cycle between services: ");
    for (size_t i = first; i < w->way_n && i < first + CYCLE_SHOWN_MAX; i++)
        buf_printf(&b, "%s -> ", services[w->way[i]].name);
    buf_printf(&b, "%s%s", w->way_n - first > CYCLE_SHOWN_MAX ? "... -> " : "",
               services[target].name);
    depends_error(w->reader, service, k, b.data);
}

/* Depth first; COMPOSE_SERVICES_MAX bounds the recursion. */
static void walk_service(struct walk *w, size_t service)
{
    const struct reader *r = w->reader;
    const struct compose_project *p = &r->project;
    const struct spec *spec = &p->services[service].spec;
    w->visits[service] = VISIT_OPEN;
    w->way[w->way_n++] = service;
    for (size_t k = 0; k < spec->depends_on_n; k++) {
        size_t target = find_service(p, spec->depends_on[k].service);
        if (is_left_as_deployed(w->reader, spec->depends_on[k].service))
            continue;
        if (target == SIZE_MAX) {
            cleanup_free char *text = str_printf(
                r->services && yaml_get(r->services, spec->depends_on[k].service)
                    ? "service '%.64s' is not in an active profile; enable one with --profile"
                    : "service '%.64s' is not defined in this file",
                spec->depends_on[k].service);
            depends_error(w->reader, service, k, text);
        } else if (w->visits[target] == VISIT_OPEN) {
            report_cycle(w, service, k, target);
        } else if (w->visits[target] == VISIT_NEW) {
            walk_service(w, target);
        }
    }
    w->way_n--;
    w->visits[service] = VISIT_DONE;
}

/* `required: false` on a service that is not deployed asks for nothing. */
static void drop_absent(struct reader *r, struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    size_t kept = 0;
    for (size_t k = 0; k < spec->depends_on_n; k++) {
        struct depends_spec *depends = &spec->depends_on[k];
        if (depends->optional && find_service(&r->project, depends->service) == SIZE_MAX &&
            !is_left_as_deployed(r, depends->service)) {
            free(depends->service);
            continue;
        }
        draft->depends_at[kept] = draft->depends_at[k];
        spec->depends_on[kept++] = *depends;
    }
    spec->depends_on_n = kept;
}

static void check_depends(struct reader *r)
{
    size_t n = r->project.services_n;
    for (size_t i = 0; i < n; i++)
        drop_absent(r, &r->drafts[i]);
    struct walk w = {.reader = r,
                     .visits = mem_alloc(n + 1, sizeof(*w.visits)),
                     .way = mem_alloc(n + 1, sizeof(*w.way))};
    for (size_t i = 0; i < n; i++)
        if (w.visits[i] == VISIT_NEW)
            walk_service(&w, i);
    free(w.visits);
    free(w.way);
}

/* compose_settle_names() knows only the services that were read. */
static void name_left_dependencies(struct reader *r, struct spec *spec)
{
    for (size_t k = 0; k < spec->depends_on_n; k++)
        if (is_left_as_deployed(r, spec->depends_on[k].service)) {
            cleanup_free char *written = spec->depends_on[k].service;
            spec->depends_on[k].service = compose_cluster_name(r, written);
        }
}

/* A condition must be one that its service can come to. */
static void check_condition(struct reader *r, size_t service, size_t k)
{
    struct compose_project *p = &r->project;
    const struct depends_spec *depends = &p->services[service].spec.depends_on[k];
    size_t target = find_service(p, depends->service);
    if (target == SIZE_MAX)
        return;
    struct spec *spec = &p->services[target].spec;
    const struct compose_draft *draft = &r->drafts[target];
    if (depends->condition == DEPENDS_HEALTHY && draft->health_disabled)
        compose_warn(r, r->drafts[service].depends_at[k],
                     "services.%s.depends_on: service '%s' has no healthcheck, so it counts as "
                     "healthy once it is running",
                     p->services[service].name, depends->service);
    if (depends->condition != DEPENDS_COMPLETED || mode_is_job(spec->mode))
        return;
    bool given = draft->restart || draft->restart_policy;
    if (spec->mode == MODE_GLOBAL) {
        cleanup_free char *text = str_printf(
            "service '%.64s' never completes because it is a global service", depends->service);
        depends_error(r, service, k, text);
    } else if (given && spec->restart.condition == RESTART_ANY) {
        compose_warn(r, draft->restart_policy ? draft->restart_policy : draft->restart,
                     "services.%s: is restarted only on failure, because service '%s' waits for it "
                     "to complete",
                     depends->service, p->services[service].name);
        spec->restart.condition = RESTART_ON_FAILURE;
    } else if (!given) {
        spec->restart.condition = RESTART_NONE; /* once, as Docker Compose does it */
    }
}

/* --- shared networks ----------------------------------------------------------------------- */

static void network_mode_error(struct reader *r, size_t service, const char *text)
{
    size_t services = compose_enter(r, "services");
    size_t name = compose_enter(r, r->project.services[service].name);
    compose_error(r, r->drafts[service].network_mode, "network_mode: %s", text);
    compose_leave(r, name);
    compose_leave(r, services);
}

/* The service whose container_name is @name. */
static size_t find_container(const struct reader *r, const char *name)
{
    for (size_t i = 0; i < r->project.services_n; i++)
        if (r->drafts[i].container_alias && strcmp(r->drafts[i].container_alias, name) == 0)
            return i;
    return SIZE_MAX;
}

/* A container that is not one of this file's is looked up by the cluster. */
static void settle_container(struct reader *r, size_t i)
{
    const char *name = r->drafts[i].network_container;
    size_t target = find_container(r, name);
    struct spec *spec = &r->project.services[i].spec;
    free(spec->network_of);
    spec->network_of = str_copy(target == SIZE_MAX ? name : r->project.services[target].name);
    if (target == SIZE_MAX)
        spec->network_stack = str_copy(SPEC_ANY_STACK);
}

/* The other service has a network to share, and as many tasks. */
static void check_network_of(struct reader *r, size_t i)
{
    const struct compose_project *p = &r->project;
    const struct spec *spec = &p->services[i].spec;
    size_t target = find_service(p, spec->network_of);
    const char *why = NULL;
    if (target == SIZE_MAX)
        why = r->services && yaml_get(r->services, spec->network_of)
                  ? "is not in an active profile; enable one with --profile"
                  : "is not defined in this file";
    else if (target == i)
        why = "cannot share its network with itself";
    else if (*str_or_empty(p->services[target].spec.network_of))
        why = "uses the network of another service; refer to that service instead";
    else if (p->services[target].spec.options.network_host && !spec->shares_host_network)
        why = "uses the host network; use 'host' here too";
    else if (mode_is_job(p->services[target].spec.mode))
        why = "is a job";
    else if (p->services[target].spec.mode != spec->mode)
        why = "and this service must both be global, or neither";
    if (!why)
        return;
    cleanup_free char *text = str_printf("service '%.64s' %s", spec->network_of, why);
    network_mode_error(r, i, text);
}

/* After autoscaling has settled the partner's first count. */
static void settle_sidecar(struct reader *r, size_t i)
{
    const struct compose_draft *d = &r->drafts[i];
    struct spec *spec = &d->service->spec;
    const size_t partner = *str_or_empty(spec->network_of) && !spec->network_stack
                               ? find_service(&r->project, spec->network_of)
                               : SIZE_MAX;
    if (partner == SIZE_MAX)
        compose_error(r, yaml_get(yaml_get(d->node, "x-wherry"), "sidecar"),
                      "services.%s.x-wherry.sidecar: requires network_mode: service:NAME",
                      d->service->name);
    else if (d->replicas || d->scale)
        compose_error(r, d->replicas ? d->replicas : d->scale,
                      "services.%s: a sidecar has as many replicas as '%.64s'; remove this count",
                      d->service->name, spec->network_of);
    else
        spec->replicas = r->project.services[partner].spec.replicas;
}

static void check_shared_networks(struct reader *r)
{
    for (size_t i = 0; i < r->project.services_n; i++)
        if (r->drafts[i].network_container)
            settle_container(r, i);
    for (size_t i = 0; i < r->project.services_n; i++)
        if (*str_or_empty(r->project.services[i].spec.network_of) &&
            !r->project.services[i].spec.network_stack)
            check_network_of(r, i);
}

/* Watchtower would stop a task and then fail to create its replacement. */
static void warn_of_watchtower(struct reader *r, size_t i)
{
    const struct spec *spec = &r->project.services[i].spec;
    const char *image = path_name(str_or_empty(spec->image));
    const char *wanted =
        pair_get(spec->labels, spec->labels_n, "com.centurylinklabs.watchtower.enable");
    if ((str_starts(image, "watchtower") && strchr(":@", image[strlen("watchtower")])) ||
        str_equal(wanted, "true"))
        compose_warn(
            r, r->drafts[i].key,
            "Watchtower cannot update services; add 'x-wherry: {update: true}' to them instead");
}

/* Swarm hands over the GPU that it counts, so files for Swarm ask for nothing else. */
static void warn_of_counted_gpus(struct reader *r, size_t i)
{
    const struct spec *spec = &r->project.services[i].spec;
    for (size_t k = 0; k < spec->resources_n; k++)
        if (options_lack_counted_gpu(&spec->options, spec->resources[k].name))
            compose_warn(r, r->drafts[i].key,
                         "services.%s: the generic resource '%.64s' is only a count, and gives the "
                         "container no GPU; add 'gpus: all'",
                         r->project.services[i].name, spec->resources[k].name);
}

/* Once for all services: most files have a container_name in each. */
static void warn_of_container_names(struct reader *r)
{
    const struct compose_draft *first = NULL;
    size_t n = 0;
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct compose_draft *draft = &r->drafts[i];
        if (draft->container_alias && !str_equal(draft->container_alias, draft->service->name) &&
            n++ == 0)
            first = draft;
    }
    if (!first)
        return;
    cleanup_free char *others =
        n > 1 ? str_printf(", as does the container_name of %zu more", n - 1) : NULL;
    compose_warn(r, first->container_name,
                 "services.%s: containers are named automatically; '%.64s' becomes a network alias "
                 "of the service%s",
                 first->service->name, first->container_alias, str_or_empty(others));
}

static bool names_task_fact(char *const *texts, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strstr(texts[i], "$(task.") || strstr(texts[i], "$(node."))
            return true;
    return false;
}

/* All replicas would take the same text for their name. */
static void warn_of_unexpanded(struct reader *r, const struct compose_draft *d)
{
    const struct spec *spec = &d->service->spec;
    if (!r->tree && !spec->expand &&
        (names_task_fact(spec->environment, spec->environment_n) ||
         names_task_fact(spec->command, spec->command_n) ||
         names_task_fact(spec->entrypoint, spec->entrypoint_n)))
        compose_warn(r, d->key,
                     "services.%s: $(task.NAME) and $(node.NAME) stay as they are, unless you set "
                     "'x-wherry: {expand: true}'",
                     d->service->name);
}

void compose_check(struct reader *r)
{
    struct compose_project *p = &r->project;
    warn_of_container_names(r);
    compose_mac_settle(r);
    compose_settle_lans(r);
    check_uses(r, &r->network_uses, r->networks, "networks", "network", "default");
    check_uses(r, &r->volume_uses, r->volumes, "volumes", "volume", NULL);
    check_uses(r, &r->config_uses, r->configs, "configs", "config", NULL);
    check_uses(r, &r->secret_uses, r->secrets, "secrets", "secret", NULL);
    compose_settle_subnets(r);
    compose_settle_volumes_from(r);
    for (size_t i = 0; i < p->services_n; i++)
        compose_settle_docker(&p->services[i].spec);
    check_depends(r);
    check_shared_networks(r);
    for (size_t i = 0; i < p->services_n; i++)
        for (size_t k = 0; k < p->services[i].spec.depends_on_n; k++)
            check_condition(r, i, k);
    for (size_t i = 0; i < p->services_n; i++) {
        warn_of_watchtower(r, i);
        warn_of_counted_gpus(r, i);
        warn_of_unexpanded(r, &r->drafts[i]);
    }
    compose_templates_settle(r);
    compose_stateful_settle(r);
    compose_autoscale_settle(r);
    compose_pid_ipc_settle(r);
    for (size_t i = 0; i < r->project.services_n && r->errs->n == 0; i++)
        if (r->project.services[i].spec.sidecar)
            settle_sidecar(r, i);
    compose_settle_resources(r);
    for (size_t i = 0; i < r->project.services_n; i++)
        name_left_dependencies(r, &r->project.services[i].spec);
    compose_settle_names(r);
    for (size_t i = 0; i < r->project.services_n && r->errs->n == 0; i++)
        compose_lifecycle_settle(r, &r->drafts[i]);
}
