/* SPDX-License-Identifier: Apache-2.0 */
/* Do the services of a stack wait for each other in a way that ends, and share networks so? */
#include "store/apply/apply.h"

#include "base/base.h"
#include "store/apply/service/deploy_hooks.h"
#include "store/level.h"
#include "store/spec/lifecycle.h"
#include "store/task/run_once.h"

enum {
    ROLLBACKS_LEVEL = 11, /* from which a rollback has consequences for other services */
    RETRIES_LEVEL = 12,   /* from which every deploy runs a failed migration again */
};

struct vertex {
    const char *name;
    const struct spec *spec;
    bool is_withdrawn; /* the rollback may have removed what it depends on */
    enum {
        NOT_SEEN,
        ON_PATH,
        DONE,
    } seen;
};

struct graph {
    const char *stack;
    struct vertex *vertices; /* by name */
    size_t n;
};

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct vertex *)a)->name, ((const struct vertex *)b)->name);
}

static struct vertex *find(const struct graph *graph, const char *name)
{
    struct vertex key = {.name = str_or_empty(name)};
    return bsearch(&key, graph->vertices, graph->n, sizeof(key), by_name);
}

/* Depth first; as deep as the stack has services at most (SERVICES_MAX). */
static int visit(const struct graph *graph, struct vertex *vertex, struct err *err)
{
    vertex->seen = ON_PATH;
    for (size_t i = 0; i < vertex->spec->depends_on_n; i++) {
        const char *name = str_or_empty(vertex->spec->depends_on[i].service);
        struct vertex *next = find(graph, name);
        if (vertex->is_withdrawn)
            break;
        if (!next)
            return err_set(err, ERR_INVALID,
                           "service %s.%s depends on \"%.80s\", which is not in the stack",
                           graph->stack, vertex->name, name);
        if (next->seen == ON_PATH)
            return err_set(
                err, ERR_INVALID,
                "dependency cycle: service %s.%s depends on %s, which in turn depends on it",
                graph->stack, vertex->name, name);
        int rv = next->seen == DONE ? 0 : visit(graph, next, err);
        if (rv < 0)
            return rv;
    }
    vertex->seen = DONE;
    return 0;
}

/* The service that one runs beside is in the stack, is placed by itself, and has the same slots. */
static int check_beside(const struct graph *graph, const struct vertex *vertex, struct err *err)
{
    const char *name = spec_beside(vertex->spec);
    const bool network = *str_or_empty(vertex->spec->network_of);
    if (!*name || (network && *str_or_empty(vertex->spec->network_stack)))
        return 0;
    const struct vertex *host = find(graph, name);
    const char *why =
        !host                                   ? "which is not in the stack"
        : host == vertex                        ? "which is the service itself"
        : *str_or_empty(host->spec->network_of) ? "which itself shares another service's network"
        : *str_or_empty(host->spec->partner)
            ? "which itself shares another service's PID or IPC namespace"
        : mode_is_job(host->spec->mode) ? "which is a job"
        : vertex->spec->shares_host_network && !host->spec->options.network_host
            ? "which does not use the host network"
        : network && host->spec->options.network_host && !vertex->spec->shares_host_network
            ? "which uses the host network; use network_mode: host instead"
        : host->spec->mode != vertex->spec->mode ? "but only one of the two is global"
                                                 : NULL;
    if (why)
        return err_set(err, ERR_INVALID, "service %s.%s shares %s of %.63s, %s", graph->stack,
                       vertex->name, network ? "the network" : "a namespace", name, why);
    return 0;
}

int depends_validate(const char *stack, const struct service *services, size_t n, struct err *err)
{
    cleanup_free struct vertex *vertices = mem_alloc(n, sizeof(*vertices));
    struct graph graph = {.stack = stack, .vertices = vertices};
    for (size_t i = 0; i < n; i++)
        if (!services[i].removed)
            vertices[graph.n++] = (struct vertex){.name = services[i].name,
                                                  .spec = &services[i].spec,
                                                  .is_withdrawn = services[i].withdrawn};
    qsort(vertices, graph.n, sizeof(*vertices), by_name);
    if (graph.n > SERVICES_MAX)
        return err_set(err, ERR_TOOBIG, "stack %s would have too many services (limit %d)", stack,
                       SERVICES_MAX);
    for (size_t i = 0; i < graph.n; i++) {
        int rv = vertices[i].seen == DONE ? 0 : visit(&graph, &vertices[i], err);
        if (rv == 0 && !vertices[i].is_withdrawn)
            rv = check_beside(&graph, &vertices[i], err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

static bool follows(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->depends_on_n; i++)
        if (spec->depends_on[i].restart && str_equal(spec->depends_on[i].service, name))
            return true;
    return false;
}

static bool has_task_in(struct apply *apply, const struct service *service, enum task_state state)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].desired == DESIRED_RUN && tasks[i].state == state;
    record_free_list(&task_type, tasks, n);
    return found;
}

static bool is_left_by_rollback(struct apply *apply, const struct service *service,
                                const struct service *others, size_t n)
{
    return !rollout_is_settled(service->rollout) ||
           run_once_applies_to_service(service, &service->spec, others, n) ||
           !has_task_in(apply, service, TASK_RUNNING);
}

void depends_restart(struct apply *apply, struct service *services, size_t n, bool *renewed,
                     bool is_rollback)
{
    cleanup_free size_t *queue = mem_alloc(n, sizeof(*queue));
    size_t queued = 0;
    bool others = false; /* that could be restarted */
    for (size_t i = 0; i < n; i++)
        if (renewed[i])
            queue[queued++] = i;
        else
            others |= services[i].spec.depends_on_n > 0;
    for (size_t next = 0; next < queued && others; next++) {
        const char *name = services[queue[next]].name;
        for (size_t i = 0; i < n; i++) {
            if (renewed[i] || services[i].removed || services[i].withdrawn ||
                !follows(&services[i].spec, name) ||
                (is_rollback && is_left_by_rollback(apply, &services[i], services, n)))
                continue;
            cleanup_free char *cause = str_printf("restarted with %s", name);
            cleanup_of(spec) struct spec spec;
            record_copy(&spec_type, &services[i].spec, &spec);
            spec.restarts++;
            service_revise(apply, &services[i], &spec, cause);
            renewed[i] = true;
            queue[queued++] = i;
        }
    }
}

void depends_restart_after_rollback(struct apply *apply, const struct service *service)
{
    struct service *services;
    size_t n;
    if (store_level(apply->store) < ROLLBACKS_LEVEL)
        return;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &services, &n);
    cleanup_free bool *renewed = mem_alloc(n, sizeof(*renewed));
    for (size_t i = 0; i < n; i++)
        renewed[i] = services[i].id == service->id;
    depends_restart(apply, services, n, renewed, true);
    record_free_list(&service_type, services, n);
}

void depends_on_rollback(struct apply *apply, const struct service *service)
{
    struct service *services;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &services, &n);
    for (struct service *s = services; s && s < services + n; s++) {
        if (s->proof != PROOF_UNTRIED || service_is_rolled_back(s) ||
            !spec_awaits_completion(&s->spec, service->name))
            continue;
        s->lacks_migration = true;
        apply_put(apply, TABLE_SERVICE, s);
    }
    record_free_list(&service_type, services, n);
}

/* Hooks are left to deploy_hooks.h. */
static bool is_failed_migration(struct apply *apply, const struct service *service,
                                const struct service *others, size_t n)
{
    if (service->stopped || spec_is_hook(&service->spec) ||
        !service_is_migration(service, others, n))
        return false;
    if (mode_is_job(service->spec.mode))
        return !*str_or_empty(service->spec.job.schedule) && deploy_job_has_failed(apply, service);
    return service->proof != PROOF_UNTRIED && has_task_in(apply, service, TASK_FAILED);
}

/* True if the rollout of @service ran into its deadline while it waited for a failed migration. */
static bool has_given_up_waiting(struct apply *apply, const struct service *service,
                                 const struct service *others, size_t n)
{
    if (service->rollout != ROLLOUT_PAUSED || service->proof != PROOF_UNTRIED ||
        str_equal(service->rollout_message, CAUSE_MANUAL))
        return false;
    for (size_t i = 0; i < n; i++)
        if (spec_awaits_completion(&service->spec, others[i].name) &&
            is_failed_migration(apply, &others[i], others, n))
            return true;
    return false;
}

bool depends_is_retried(struct apply *apply, const struct service *service,
                        const struct service *others, size_t n)
{
    if (service->is_reverted)
        return true;
    if ((is_failed_migration(apply, service, others, n) ||
         has_given_up_waiting(apply, service, others, n)) &&
        store_level(apply->store) >= RETRIES_LEVEL)
        return true;
    return store_level(apply->store) >= ROLLBACKS_LEVEL &&
           service_is_withdrawn(service, others, n) && has_task_in(apply, service, TASK_FAILED);
}
