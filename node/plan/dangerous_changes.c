/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/dangerous_changes.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/plan/storage_changes.h"
#include "store/network/route.h"
#include "store/storage/locate_task_data.h"
#include "store/storage/write_rule.h"
#include "store/store.h"

void dangers_add(struct plan_reply *plan, enum deploy_level level, int reason, const char *object,
                 const char *fmt, ...)
{
    struct buf message = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&message, fmt, args);
    va_end(args);
    LIST_ADD(plan->findings) = (struct deploy_finding){.level = level,
                                                       .reason = str_copy(reason_name(reason)),
                                                       .object = str_copy(object),
                                                       .message = buf_take(&message)};
}

int dangers_refuse(const struct plan_reply *plan, struct err *err)
{
    for (const struct deploy_finding *f = plan->findings;
         f && f < plan->findings + plan->findings_n; f++)
        if (f->level == DEPLOY_DANGEROUS && !f->is_confirmed)
            return err_set_reason(err, ERR_DANGEROUS, reason_parse(f->reason), f->object, "%s",
                                  str_or_empty(f->message));
    return 0;
}

struct services {
    struct service *list;
    size_t n;
};

static void services_release(struct services *services)
{
    record_free_list(&service_type, services->list, services->n);
}
#define cleanup_services __attribute__((cleanup(services_release)))

/* Those of @stack that are not being removed, sorted by ID. */
static struct services services_of(struct store *store, const char *stack)
{
    cleanup_of(stack) struct stack row = {0};
    struct services all = {0};
    size_t n = 0;
    if (store_find(store, TABLE_STACK, str_or_empty(stack), &row) == 0)
        store_list(store, TABLE_SERVICE, BY_STACK_ID, row.id, &all.list, &n);
    for (size_t i = 0; i < n; i++) {
        if (all.list[i].removed)
            record_release(&service_type, &all.list[i]);
        else
            all.list[all.n++] = all.list[i];
    }
    return all;
}

static const struct service *find_service(const struct services *all, const char *name)
{
    for (size_t i = 0; i < all->n; i++)
        if (str_equal(all->list[i].name, name))
            return &all->list[i];
    return NULL;
}

static bool has_name(char *const *names, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(names[i], name))
            return true;
    return false;
}

/* --- protection ------------------------------------------------------------------------------- */

static bool asks_to_sign_in(const struct route_rules *rules)
{
    return *str_or_empty(rules->auth) || rules->users_n > 0 ||
           *str_or_empty(rules->forward_auth.service);
}

static bool is_protected(const struct route_spec *route)
{
    return asks_to_sign_in(&route->rules) || route->rules.allow_n > 0;
}

/* The route of @all that gets the requests for the address of @old, or NULL. */
static const struct route_spec *find_successor(const struct services *all,
                                               const struct route_spec *old)
{
    const struct route_spec *found = NULL;
    for (const struct service *s = all->list; s && s < all->list + all->n; s++)
        for (size_t i = 0; i < s->spec.routes_n; i++) {
            const struct route_spec *r = &s->spec.routes[i];
            const char *path = str_or_empty(r->path);
            if (!str_equal(r->host, old->host) || !str_starts(str_or_empty(old->path), path))
                continue;
            const char next = str_or_empty(old->path)[strlen(path)];
            if ((next == '\0' || (next == '/' && !r->exact)) &&
                (!found || strlen(path) > strlen(str_or_empty(found->path))))
                found = r;
        }
    return found;
}

/* A site that has moved to another host name is the same site. */
static const struct route_spec *find_moved(const struct service *new, const struct route_spec *old)
{
    const struct route_spec *found = NULL;
    for (size_t i = 0; new &&i < new->spec.routes_n; i++) {
        const struct route_spec *r = &new->spec.routes[i];
        if (r->port == old->port && str_equal(str_or_empty(r->path), str_or_empty(old->path)) &&
            !(found && is_protected(found)))
            found = r;
    }
    return found;
}

static void compare_routes(const struct service *old, const struct service *new,
                           const struct services *after, struct plan_reply *plan)
{
    for (size_t i = 0; i < old->spec.routes_n; i++) {
        const struct route_spec *was = &old->spec.routes[i];
        const struct route_spec *is =
            is_protected(was) ? find_successor(after, was) ?: find_moved(new, was) : NULL;
        if (!is || *str_or_empty(is->redirect))
            continue;
        const bool loses_sign_in = asks_to_sign_in(&was->rules) && !asks_to_sign_in(&is->rules);
        if (!loses_sign_in && (was->rules.allow_n == 0 || is->rules.allow_n > 0))
            continue;
        cleanup_free char *title = str_printf("%s.%s", old->stack, old->name);
        cleanup_free char *url = route_url(was);
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title, "%s loses its %s", url,
                    loses_sign_in ? "sign-in" : "list of allowed addresses");
    }
}

static bool is_loopback(const char *address)
{
    return str_starts(str_or_empty(address), "127.") || str_equal(address, "::1");
}

/* A published port that leads to the same program as @route does, or NULL. */
static const struct port_spec *find_bypass(const struct spec *spec, const struct route_spec *route)
{
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].target == route->port && spec->ports[i].protocol == PROTOCOL_TCP &&
            !is_loopback(spec->ports[i].host_ip))
            return &spec->ports[i];
    return NULL;
}

static bool was_closed(const struct service *old, const struct route_spec *route)
{
    bool was_protected = false;
    for (size_t i = 0; old && i < old->spec.routes_n; i++)
        was_protected |=
            old->spec.routes[i].port == route->port && is_protected(&old->spec.routes[i]);
    return was_protected && !find_bypass(&old->spec, route);
}

/* @old may be NULL. */
static void find_open_port(const struct service *old, const struct service *new,
                           struct plan_reply *plan)
{
    for (size_t i = 0; i < new->spec.routes_n; i++) {
        const struct route_spec *route = &new->spec.routes[i];
        const struct port_spec *port = is_protected(route) ? find_bypass(&new->spec, route) : NULL;
        if (!port)
            continue;
        cleanup_free char *title = str_printf("%s.%s", new->stack, new->name);
        cleanup_free char *url = route_url(route);
        dangers_add(plan, was_closed(old, route) ? DEPLOY_DANGEROUS : DEPLOY_WARNING,
                    REASON_PROTECTION_LOST, title,
                    "port %" PRId64 " of %s is open to everybody, although %s is protected; remove "
                    "it from 'ports'",
                    port->published, title, url);
        return;
    }
}

static void compare_egress(const struct service *old, const struct service *new,
                           struct plan_reply *plan)
{
    cleanup_free char *title = str_printf("%s.%s", old->stack, old->name);
    /* An explicit "any" is a decision. */
    if (old->spec.egress_n > 0 && !has_name(old->spec.egress, old->spec.egress_n, "any") &&
        new->spec.egress_n == 0)
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title,
                    "%s loses its egress rules", title);
}

/* --- the comparison --------------------------------------------------------------------------- */

void dangers_compare(const struct plan_states *states, const char *stack, struct plan_reply *plan)
{
    cleanup_services struct services before = services_of(states->before, stack);
    cleanup_services struct services after = services_of(states->after, stack);
    struct data_index *data = data_index_read(states->before);
    for (const struct service *old = before.list; old && old < before.list + before.n; old++) {
        const struct service *new = find_service(&after, old->name);
        compare_routes(old, new, &after, plan);
        if (!new)
            continue;
        storage_plan_switches(states, data, old, new, plan);
        compare_egress(old, new, plan);
    }
    for (size_t i = 0; i < after.n; i++)
        if (after.list[i].spec.ports_n > 0)
            find_open_port(find_service(&before, after.list[i].name), &after.list[i], plan);
    storage_plan_unmounted(states, data, stack, plan);
    data_index_free(data);
}

/* --- variables and optional files ------------------------------------------------------------- */

/* True if @new is @old without a part of it. */
static bool is_cut(const char *old, const char *new)
{
    size_t same = 0;
    while (new[same] && new[same] == old[same])
        same++;
    return strlen(new) < strlen(old) && str_ends(old + same, new + same);
}

static bool has_cut_text(char *const *old, size_t old_n, char *const *new, size_t new_n)
{
    for (size_t i = 0; i < old_n; i++) {
        bool is_kept = has_name(new, new_n, old[i]), was_cut = new_n < old_n;
        for (size_t k = 0; k < new_n && !is_kept; k++)
            was_cut |= is_cut(str_or_empty(old[i]), str_or_empty(new[k]));
        if (!is_kept && was_cut)
            return true;
    }
    return false;
}

/* Earlier releases did not record their inputs, so only the result can tell. */
static bool loses_text(const struct spec *old, const struct spec *new)
{
    return has_cut_text(old->environment, old->environment_n, new->environment,
                        new->environment_n) ||
           has_cut_text(old->command, old->command_n, new->command, new->command_n) ||
           has_cut_text(old->entrypoint, old->entrypoint_n, new->entrypoint, new->entrypoint_n);
}

void dangers_find_unset(const struct plan_states *states, const struct deploy_request *request,
                        struct plan_reply *plan)
{
    const struct deploy_files *files = &request->files;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_buf struct buf names = BUF_INIT;
    store_find(states->before, TABLE_STACK, str_or_empty(request->name), &stack);
    const struct stack_inputs *had = &stack.inputs;
    size_t n = 0;
    for (size_t i = 0; i < files->unset_n && stack.id != 0; i++)
        if (!had->is_known || has_name(had->names, had->names_n, files->unset[i]))
            buf_printf(&names, "%s%s", n++ > 0 ? ", " : "", files->unset[i]);
    if (n == 0)
        return;
    cleanup_services struct services before = services_of(states->before, stack.name);
    cleanup_services struct services after = services_of(states->after, stack.name);
    for (const struct service *old = before.list; old && old < before.list + before.n; old++) {
        const struct service *new = find_service(&after, old->name);
        /* Its service may have been renamed, or get the value by way of a secret. */
        if (had->is_known ? new &&record_equal(&spec_type, &old->spec, &new->spec)
                          : !new || !loses_text(&old->spec, &new->spec))
            continue;
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, stack.name,
                    "%.300s %s empty or missing now, but %s when stack %s was last deployed",
                    names.data, n > 1 ? "are" : "is",
                    had->is_known ? "had a value" : "may have had a value", stack.name);
        return;
    }
}

/* --- second writers --------------------------------------------------------------------------- */

static bool is_in_file(const struct deploy_request *r, const char *service)
{
    for (size_t i = 0; i < r->services_n; i++)
        if (str_equal(r->services[i].name, service))
            return true;
    return has_name(r->files.unselected, r->files.unselected_n, service);
}

/* The volumes as they are after a deploy. */
struct planned_volumes {
    struct store *store;
    const struct deploy_request *request;
};

static char *locate_planned(const void *arg, const char *name)
{
    const struct planned_volumes *planned = arg;
    const struct volume_finder stored = volume_finder_of(planned->store);
    char *key = stored.locate(stored.arg, name);
    for (size_t i = 0; i < planned->request->own_volumes_n && !key; i++) {
        const struct deploy_volume *v = &planned->request->own_volumes[i];
        if (str_equal(v->name, name))
            return storage_locate(&(struct volume){.name = v->name,
                                                   .options = v->options,
                                                   .options_n = v->options_n,
                                                   .folder = v->folder});
    }
    return key;
}

/* Nested directories, as in a media library, are no sign of a rename. */
static char *find_shared_storage(struct volume_finder volumes, const struct spec *a,
                                 const struct spec *b)
{
    const bool is_meant = spec_shares_storage(a) || spec_shares_storage(b);
    return is_meant ? NULL : storage_same_written_by_both(volumes, a, b);
}

/* If a service of @r would begin to write to storage of @old, add a finding and return true. */
static bool find_second_writer(struct volume_finder volumes, const struct deploy_request *r,
                               const struct services *deployed, const struct service *old,
                               struct plan_reply *plan)
{
    for (const struct deploy_spec *new = r->services; new &&new < r->services + r->services_n;
         new ++) {
        cleanup_free char *storage = find_shared_storage(volumes, &old->spec, &new->spec);
        const struct service *now = storage ? find_service(deployed, new->name) : NULL;
        cleanup_free char *already =
            now ? storage_same_written_by_both(volumes, &old->spec, &now->spec) : NULL;
        if (!storage || already)
            continue;
        cleanup_free char *title = str_printf("%s.%s", old->stack, old->name);
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_SECOND_WRITER, title,
                    "%s.%s would write to %s while %s still does; %s", old->stack, new->name,
                    storage, title,
                    r->on_danger == DANGER_WARN
                        ? "if it was renamed, add --prune, or remove the old service first"
                        : "that service is no longer in the file, and would be removed first");
        return true;
    }
    return false;
}

int dangers_replace_writers(struct store *store, struct deploy_request *r, struct plan_reply *plan,
                            struct err *err)
{
    if (!r->files.is_whole)
        return 0;
    cleanup_services struct services deployed = services_of(store, r->name);
    cleanup_of(deploy_request) struct deploy_request pruning = {0};
    const struct volume_finder volumes = {locate_planned, &(struct planned_volumes){store, r}};
    const size_t first = plan->findings_n;
    for (const struct service *s = deployed.list; s && s < deployed.list + deployed.n; s++) {
        const bool stays = !r->prune || has_name(r->keep, r->keep_n, s->name);
        if (stays && (is_in_file(r, s->name) || s->stopped ||
                      s->spec.replicas + mode_is_global(s->spec.mode) == 0 ||
                      !find_second_writer(volumes, r, &deployed, s, plan)))
            LIST_ADD(pruning.keep) = str_copy(s->name);
    }
    if (plan->findings_n == first)
        return 0;
    if (r->on_danger == DANGER_WARN)
        return err_set_reason(err, ERR_INVALID, REASON_SECOND_WRITER, plan->findings[first].object,
                              "%s", plan->findings[first].message);
    char **const old_keep = r->keep;
    const size_t old_keep_n = r->keep_n;
    r->prune = true;
    r->keep = pruning.keep;
    r->keep_n = pruning.keep_n;
    pruning.keep = old_keep;
    pruning.keep_n = old_keep_n;
    return 0;
}

/* --- a renamed directory ---------------------------------------------------------------------- */

int dangers_check_directory(struct store *store, const struct deploy_request *r, struct err *err)
{
    const char *directory = str_or_empty(r->files.inputs.directory);
    cleanup_of(stack) struct stack own = {0};
    struct stack *stacks;
    size_t n;
    int rv = 0;
    if (!r->files.is_unnamed || !*directory ||
        store_find(store, TABLE_STACK, str_or_empty(r->name), &own) == 0)
        return 0;
    store_list(store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (const struct stack *s = stacks; n > 0 && s < stacks + n && rv == 0; s++)
        if (str_equal(s->inputs.directory, directory))
            rv = err_set_reason(
                err, ERR_EXISTS, REASON_PROJECT_MOVED, s->name,
                "this directory was renamed after stack %.40s was deployed from it; run 'wherry "
                "deploy --adopt %.40s', or give a stack name to deploy a second one",
                s->name, s->name);
    record_free_list(&stack_type, stacks, n);
    return rv;
}
