/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/shared_access.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/security/auth/host_access.h"
#include "node/security/auth/rights.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"
#include "store/network/forward_auth.h"
#include "store/network/route.h"
#include "store/network/ui_site.h"
#include "store/owner.h"
#include "store/spec/pre_start.h"
#include "store/storage/volume_users.h"
#include "store/store.h"

/* True if @spec, a revision of @service, shares the thing that @arg describes. */
typedef bool (*shares_cb)(const struct service *service, const struct spec *spec, const void *arg);

/* Whoever controls that can log in as any user. Its whole stack counts, because of its database. */
static bool signs_in_to_ui(struct store *store, const char *stack)
{
    cleanup_free char *service = ui_site_auth_service(store);
    return service && str_starts(service, stack) && service[strlen(stack)] == '.';
}

int shared_access_check_removal(struct store *store, const char *stack, struct err *err)
{
    if (!signs_in_to_ui(store, stack))
        return 0;
    return err_set(err, ERR_DENIED,
                   "stack %.63s handles logins to the web UI, so removing it or its services "
                   "requires the admin role",
                   stack);
}

static bool is_guarded(struct store *store, const char *stack, const struct spec *spec)
{
    return (!labels_say_shared(spec->labels, spec->labels_n) &&
            host_access_check(store, spec, "", NULL) < 0) ||
           signs_in_to_ui(store, stack);
}

/* A failed rollout brings the stable revision back without asking anybody. */
static bool may_still_run(struct store *store, const struct service *service, int64_t revision)
{
    struct task *tasks;
    size_t n;
    bool runs = revision == service->stable_revision &&
                (service->rollout == ROLLOUT_UPDATING || service->rollout == ROLLOUT_PAUSED);
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        runs |= tasks[i].revision == revision && !task_is_terminal(tasks[i].state);
    record_free_list(&task_type, tasks, n);
    return runs;
}

/* Earlier revisions count too, or a deployer could start a rollout and pause it. */
static bool guards(struct store *store, const struct service *service, shares_cb shares,
                   const void *arg)
{
    struct revision *revisions;
    size_t n;
    bool found =
        shares(service, &service->spec, arg) && is_guarded(store, service->stack, &service->spec);
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &revisions, &n);
    for (size_t i = 0; i < n && !found; i++)
        found = shares(service, &revisions[i].spec, arg) &&
                is_guarded(store, service->stack, &revisions[i].spec) &&
                may_still_run(store, service, revisions[i].revision);
    record_free_list(&revision_type, revisions, n);
    return found;
}

/* --- volumes and network namespaces ----------------------------------------------------------- */

static bool mounts_volume(const struct service *service, const struct spec *spec, const void *name)
{
    (void)service;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && str_equal(spec->mounts[i].source, name))
            return true;
    return false;
}

int shared_access_check_volume(struct store *store, const char *stack, const char *name,
                               struct err *err)
{
    struct service *users;
    size_t n;
    int rv = 0;
    const bool own = str_equal(owner_of(store, OWNED_VOLUME, name).stack, stack);
    volume_users_list(store, name, &users, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const bool same_stack = str_equal(users[i].stack, stack);
        if ((same_stack || !own) && guards(store, &users[i], mounts_volume, name))
            rv = err_set(err, ERR_DENIED,
                         "volume %.60s is also mounted by %s%.63s, which has access to the host: "
                         "using it requires the admin role",
                         name, same_stack ? "service " : "another stack's service",
                         same_stack ? users[i].name : "");
    }
    record_free_list(&service_type, users, n);
    return rv;
}

struct network_user {
    const char *stack;
    const char *owner; /* the service whose network namespace it is in */
    bool joined;       /* that is another service */
};

static bool shares_network(const struct service *service, const struct spec *spec, const void *arg)
{
    const struct network_user *user = arg;
    if (user->joined && str_equal(service->name, user->owner) &&
        str_equal(service->stack, user->stack))
        return true;
    return *spec_beside(spec) && str_equal(spec_beside(spec), user->owner) &&
           str_equal(spec_network_stack(spec, service->stack), user->stack) &&
           !(spec_is_standalone(spec) &&
             *str_or_empty(spec->network_stack)); /* pinned to one task */
}

static int check_network(struct store *store, const char *stack, const char *service,
                         const struct spec *spec, struct err *err)
{
    cleanup_of(stack) struct stack row = {0};
    const bool joined = *str_or_empty(spec->network_of);
    const struct network_user user = {stack, joined ? spec->network_of : service, joined};
    struct service *services;
    size_t n;
    int rv = 0;
    if (*str_or_empty(spec->container_name)) /* other stacks can join it by that name */
        store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    else if (store_find(store, TABLE_STACK, stack, &row) == 0)
        store_list(store, TABLE_SERVICE, BY_STACK_ID, row.id, &services, &n);
    else
        return 0;
    for (size_t i = 0; i < n && rv == 0; i++)
        if (guards(store, &services[i], shares_network, &user))
            rv = err_set(
                err, ERR_DENIED,
                "service %.40s shares %s namespace with %.40s, which has access "
                "to the host: this requires the admin role",
                service,
                str_equal(services[i].spec.partner, service) ? "its PID or IPC" : "its network",
                str_equal(services[i].stack, stack) ? services[i].name : "another stack's service");
    record_free_list(&service_type, services, n);
    return rv;
}

static bool signs_in_at(const struct service *site, const char *auth_service)
{
    bool found = false;
    for (size_t i = 0; i < site->spec.routes_n && !found; i++) {
        const struct route_spec *route = &site->spec.routes[i];
        if (!forward_auth_is_on(route))
            continue;
        cleanup_free char *name = forward_auth_service(&route->rules.forward_auth, site->stack);
        found = str_equal(name, auth_service);
    }
    return found;
}

/* Whoever controls an auth service can sign in to its sites as anybody. */
static int check_sign_in(struct store *store, const char *stack, const char *service,
                         struct err *err)
{
    cleanup_free char *title = str_printf("%s.%s", stack, service);
    struct service *sites;
    size_t n;
    int rv = 0;
    if (signs_in_to_ui(store, stack))
        return err_set(err, ERR_DENIED,
                       "stack %.63s handles logins to the web UI: this requires the admin role",
                       stack);
    store_routed(store, &sites, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (signs_in_at(&sites[i], title) && is_guarded(store, sites[i].stack, &sites[i].spec))
            rv = err_set(err, ERR_DENIED,
                         "service %.63s handles logins (forward-auth) for a service that has "
                         "access to the host: this requires the admin role",
                         service);
    record_free_list(&service_type, sites, n);
    return rv;
}

int shared_access_check_spec(struct store *store, const char *stack, const char *service,
                             const struct spec *spec, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && *str_or_empty(spec->mounts[i].source))
            rv = shared_access_check_volume(store, stack, spec->mounts[i].source, err);
    if (rv == 0)
        rv = check_sign_in(store, stack, service, err);
    return rv < 0 ? rv : check_network(store, stack, service, spec, err);
}

static bool shares_slots(const struct service *service, const struct spec *spec, const void *arg)
{
    (void)spec;
    (void)arg;
    return !service->removed;
}

int shared_access_check_rollback(struct store *store, const char *stack, const char *service,
                                 const struct spec *spec, struct err *err)
{
    cleanup_of(service) struct service old = {0};
    if (spec->update.failure != FAILURE_ROLLBACK ||
        store_find_service(store, stack, service, &old) < 0 ||
        !guards(store, &old, shares_slots, NULL))
        return 0;
    return err_set(err, ERR_DENIED,
                   "service %.63s has access to the host: replacing it with failure_action: "
                   "rollback requires the admin role; remove the service first",
                   service);
}

/* --- configs, secrets and images -------------------------------------------------------------- */

static bool is_for_admins(struct store *store, const struct service *service)
{
    return host_access_check(store, &service->spec, service->name, NULL) < 0 ||
           shared_access_check_spec(store, service->stack, service->name, &service->spec, NULL) < 0;
}

static bool is_version_of(const char *source, const char *base)
{
    return str_starts(str_or_empty(source), base) && source && source[strlen(base)] == '@';
}

/* Those of routes count: one may hold the passwords in front of the service. */
static bool uses_content(const struct spec *spec, enum content_kind kind, const char *base)
{
    const struct content_ref *refs = kind == CONTENT_CONFIG ? spec->configs : spec->secrets;
    const size_t n = kind == CONTENT_CONFIG ? spec->configs_n : spec->secrets_n;
    cleanup_free char ***of_routes = route_contents(spec, kind);
    bool found = false;
    for (size_t i = 0; of_routes[i]; i++)
        found |= is_version_of(*of_routes[i], base);
    for (size_t i = 0; i < n; i++)
        found |= is_version_of(refs[i].source, base);
    return found;
}

int shared_access_check_content(struct store *store, enum content_kind kind, const char *base,
                                struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (uses_content(&services[i].spec, kind, base) && is_for_admins(store, &services[i]))
            rv = err_set(err, ERR_DENIED,
                         "%s %.100s is used by a service that has access to the host: changing it "
                         "requires the admin role",
                         content_kind_names[kind], base);
    record_free_list(&service_type, services, n);
    return rv;
}

static bool same_repository(const struct image_ref *a, const struct image_ref *b)
{
    return str_equal(a->registry, b->registry) && str_equal(a->repository, b->repository);
}

/* Any tag counts, since updates follow versions. So does any host before the name: the client says
 * what the cluster's registry is called (image_catalog.h). */
static bool follows(const char *image, const struct image_ref *pushed)
{
    struct image_ref ref, bare;
    if (image_ref_parse(image, &ref, NULL) < 0 || !*ref.tag)
        return false;
    return same_repository(&ref, pushed) ||
           (image_ref_parse(ref.repository, &bare, NULL) == 0 && same_repository(&bare, pushed));
}

static bool any_follows(const struct spec *spec, const struct image_ref *pushed)
{
    bool found = false;
    for (size_t step = 0; step <= spec->pre_start_n && !found; step++)
        found = follows(str_or_empty(pre_start_image(spec, step).image), pushed);
    return found;
}

/* A pushed tag wins over its registry, so the next update would run the pusher's program. */
int shared_access_check_repository(struct store *store, const char *name, struct err *err)
{
    struct image_ref pushed;
    struct service *services;
    size_t n;
    int rv = 0;
    if (image_ref_parse(str_or_empty(name), &pushed, NULL) < 0)
        return 0;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (any_follows(&services[i].spec, &pushed) && is_for_admins(store, &services[i]))
            rv = err_set(
                err, ERR_DENIED,
                "service %.63s.%.63s uses this image and has access to the host: pushing or "
                "removing its tags requires the admin role",
                str_or_empty(services[i].stack), str_or_empty(services[i].name));
    record_free_list(&service_type, services, n);
    return rv;
}

char **shared_access_reserved_images(struct store *store)
{
    struct service *services;
    size_t n, found = 0;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    char **names = mem_alloc(n * (PRE_START_MAX + 1) + 1, sizeof(*names));
    for (size_t i = 0; i < n; i++) {
        const struct spec *spec = &services[i].spec;
        const size_t images = is_for_admins(store, &services[i]) ? spec->pre_start_n + 1 : 0;
        for (size_t step = 0; step < images; step++)
            if (image_name_parse(str_or_empty(pre_start_image(spec, step).image), &names[found],
                                 NULL) == 0)
                found++;
    }
    record_free_list(&service_type, services, n);
    return names;
}

/* --- when the admin comes second -------------------------------------------------------------- */

/* True if @user keeps mounting the volume @name after @request, which does not define it. */
static bool stays(const struct deploy_request *request, const struct service *user,
                  const char *name)
{
    const bool same_stack = str_equal(user->stack, request->name);
    bool pruned = same_stack && request->prune;
    for (size_t i = 0; pruned && i < request->keep_n; i++)
        pruned = !str_equal(request->keep[i], user->name);
    if (user->removed || !mounts_volume(user, &user->spec, name) || pruned)
        return false;
    for (size_t i = 0; same_stack && i < request->services_n; i++)
        if (str_equal(request->services[i].name, user->name))
            return false;
    return true;
}

/* A stack's file describes its own volumes, and those whose stack is gone. */
static bool gains_type(struct store *store, const char *stack, const struct deploy_volume *given)
{
    cleanup_of(volume) struct volume old = {0};
    cleanup_of(stack) struct stack owner = {0};
    return host_access_by_type(given->options, given->options_n, given->labels, given->labels_n) &&
           store_find(store, TABLE_VOLUME, str_or_empty(given->name), &old) == 0 &&
           !host_access_by_type(old.options, old.options_n, old.labels, old.labels_n) &&
           old.stack_id != 0 &&
           (store_get(store, TABLE_STACK, old.stack_id, &owner) < 0 ||
            str_equal(owner.name, stack));
}

int shared_access_check_new_types(struct store *store, const struct deploy_request *request,
                                  struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < request->own_volumes_n && rv == 0; i++) {
        const char *name = request->own_volumes[i].name;
        struct service *users;
        size_t n;
        if (!gains_type(store, request->name, &request->own_volumes[i]))
            continue;
        volume_users_list(store, name, &users, &n);
        for (size_t k = 0; k < n && rv == 0; k++)
            if (stays(request, &users[k], name) && !is_for_admins(store, &users[k]))
                rv = err_set_reason(err, ERR_INVALID, REASON_IN_USE, name,
                                    "cannot change the driver_opts of volume %.40s, which "
                                    "%.30s.%.30s also mounts: remove "
                                    "that service first, or label the volume " SHARED_LABEL "=true",
                                    name, users[k].stack, users[k].name);
        record_free_list(&service_type, users, n);
    }
    return rv;
}

static bool has_deployer(struct store *store, const char *stack)
{
    struct token *tokens;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++)
        found |= tokens[i].kind == TOKEN_CALL && tokens[i].role == TOKEN_DEPLOYER &&
                 caller_sees(&(struct caller){.token = tokens[i]}, stack);
    record_free_list(&token_type, tokens, n);
    return found;
}

/* NULL: no deployer's service mounts the volume @name. */
static char *volume_warning(struct store *store, const struct deploy_request *request,
                            const char *service, const char *name)
{
    struct service *users;
    size_t n;
    char *text = NULL;
    volume_users_list(store, name, &users, &n);
    for (size_t i = 0; i < n && !text; i++)
        if (stays(request, &users[i], name) && has_deployer(store, users[i].stack) &&
            host_access_check(store, &users[i].spec, "", NULL) == 0)
            text = str_printf("service %s has access to the host and shares volume %s with %s.%s, "
                              "which deployers control: do not run or trust files from it (the "
                              "label " SHARED_LABEL "=true on %s confirms that)",
                              service, name, users[i].stack, users[i].name, service);
    record_free_list(&service_type, users, n);
    return text;
}

void shared_access_warn(struct store *store, const struct deploy_request *request, char ***warnings,
                        size_t *warnings_n)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        const size_t n = is_guarded(store, str_or_empty(request->name), spec) ? spec->mounts_n : 0;
        for (size_t k = 0; k < n; k++) {
            const char *source = str_or_empty(spec->mounts[k].source);
            if (spec->mounts[k].kind != MOUNT_VOLUME || !*source)
                continue;
            char *text =
                volume_warning(store, request, str_or_empty(request->services[i].name), source);
            if (text)
                ARRAY_ADD(*warnings, *warnings_n) = text;
        }
    }
}
