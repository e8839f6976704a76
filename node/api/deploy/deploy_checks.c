/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/deploy_checks.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "base/list.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"
#include "node/api/deploy/address_limit.h"
#include "node/api/deploy/backup_checks.h"
#include "node/api/deploy/bind_homes.h"
#include "node/api/deploy/compose_conflict.h"
#include "node/api/deploy/history_checks.h"
#include "node/api/deploy/image_survey.h"
#include "node/api/deploy/portcheck.h"
#include "node/api/deploy/socket_access.h"
#include "node/api/deploy/storage_survey.h"
#include "node/api/deploy/subnet_check.h"
#include "node/api/deploy/subnet_routes.h"
#include "node/cluster/member/feature_level.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/stalls.h"
#include "node/network/acme/sites.h"
#include "node/network/ingress/route_report.h"
#include "node/plan/backup_plan.h"
#include "node/plan/copies_check.h"
#include "node/plan/dangers.h"
#include "node/plan/deploy_news.h"
#include "node/plan/foresee.h"
#include "node/plan/legacy_defaults.h"
#include "node/plan/pins.h"
#include "node/plan/port_allocation.h"
#include "node/plan/prune.h"
#include "node/plan/safe_defaults.h"
#include "node/plan/setting_changes.h"
#include "node/plan/speccheck.h"
#include "node/plan/stable_order.h"
#include "node/plan/stackplan.h"
#include "node/security/auth/address_rights.h"
#include "node/security/auth/cluster_network.h"
#include "node/security/auth/egress_rights.h"
#include "node/security/auth/isolation.h"
#include "node/security/auth/name_rights.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/shared_access.h"
#include "node/security/auth/stack_access.h"
#include "node/security/trust/kept_secrets.h"
#include "node/task/agent/task_container.h"
#include "runtime/bundle/container_check.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/network/task_network.h"
#include "store/owner.h"
#include "store/spec/pre_start.h"
#include "store/spec/privilege.h"
#include "store/store.h"

static bool is_kept_apart(struct store *store, const char *stack)
{
    cleanup_free char *source = git_preview_source(store, stack);
    return source || stack_has_tenant(store, stack);
}

/* The stack whose network @stack gets for @declared, as a new string; else NULL. */
static char *find_host_stack(struct store *store, const char *stack,
                             const struct deploy_network *declared)
{
    cleanup_of(network) struct network network = {0};
    cleanup_of(stack) struct stack owner = {0};
    /* A network whose stack is gone goes to the next one that declares it. */
    if (!declared->full ||
        store_find(store, TABLE_NETWORK, str_or_empty(declared->name), &network) < 0 ||
        store_get(store, TABLE_STACK, network.stack_id, &owner) < 0 || str_equal(owner.name, stack))
        return NULL;
    if ((declared->internal && !network.internal) || declared->lan.on != network.lan.on ||
        is_kept_apart(store, stack) || is_kept_apart(store, owner.name))
        return NULL;
    return steal(&owner.name);
}

/* Remove from @request the declarations of networks that the stack joins in this way, and add a
 * warning to @reply for each.
 *
 * The deploy then treats the network as external, so the usual rules decide who may join. The
 * declaration is kept, and the deploy is later refused, if the existing network is less isolated
 * than the declaration asks for. It is also kept if either stack belongs to a tenant (a user who is
 * limited to certain stacks) or is the preview of a git branch: such stacks share a network only
 * when a file says "external". */
static void declared_network_join(struct store *store, struct deploy_request *request,
                                  struct deploy_reply *reply)
{
    size_t kept = 0;
    for (size_t i = 0; i < request->own_networks_n; i++) {
        struct deploy_network *declared = &request->own_networks[i];
        cleanup_free char *owner = find_host_stack(store, str_or_empty(request->name), declared);
        if (!owner) {
            request->own_networks[kept++] = *declared;
            continue;
        }
        LIST_ADD(reply->warnings) =
            str_printf("network %s belongs to stack %s, and is joined with the settings that it "
                       "has there; declare it external if that is what you want",
                       declared->name, owner);
        record_release(&deploy_network_type, declared);
    }
    request->own_networks_n = kept;
}

static const struct deploy_network *find_defined(const struct deploy_request *request,
                                                 const char *name)
{
    for (size_t i = 0; i < request->own_networks_n; i++) {
        cleanup_free char *full =
            address_rights_network_name(str_or_empty(request->name), &request->own_networks[i]);
        if (str_equal(full, name))
            return &request->own_networks[i];
    }
    return NULL;
}

static bool is_only_in_macvlans(struct store *store, const struct deploy_request *request,
                                const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name =
            attachment_network(str_or_empty(request->name), &spec->networks[i]);
        cleanup_of(network) struct network network = {0};
        const struct deploy_network *defined = find_defined(request, name);
        if (defined ? !defined->lan.on
                    : store_find(store, TABLE_NETWORK, name, &network) < 0 || !network.lan.on)
            return false;
    }
    return spec->networks_n > 0;
}

/* One that exists is not defined again: that would reset what another deploy said of it. */
static void define(struct store *store, struct deploy_request *request)
{
    cleanup_free char *name = str_printf("%s_default", str_or_empty(request->name));
    cleanup_of(network) struct network network = {0};
    for (size_t i = 0; i < request->networks_n; i++)
        if (str_equal(request->networks[i], "default"))
            return;
    if (!find_defined(request, name) && store_find(store, TABLE_NETWORK, name, &network) < 0)
        LIST_ADD(request->networks) = str_copy("default");
}

/* Attach each service of @request that is only in macvlan networks to the network "default". If
 * necessary, add the creation of "default" to @request.
 *
 * The Compose reader adds the default network if the file itself declares the macvlan networks. It
 * cannot do so for external networks, because only a node knows their driver. */
static void default_network_add(struct store *store, struct deploy_request *request)
{
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        if (!is_only_in_macvlans(store, request, spec))
            continue;
        LIST_ADD(spec->networks) = (struct attachment){.network = str_copy("default")};
        define(store, request);
    }
}

static const char *why_unusable(const struct spec *host, const struct spec *spec)
{
    return *str_or_empty(host->network_of)      ? "itself shares another container's network"
           : host->options.network_host         ? "uses the host network; use network_mode: host"
           : vm_options_are_set(&host->options) ? "runs in a virtual machine"
           : mode_is_job(host->mode)            ? "is a job"
           : host->mode != spec->mode           ? "and this service must both be global, or neither"
                                                : NULL;
}

static int resolve(const struct service *services, size_t n, const struct caller *caller,
                   const char *stack, struct spec *spec, struct err *err)
{
    const char *name = str_or_empty(spec->network_of);
    const struct service *host = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        const char *its = spec_is_standalone(&s->spec) ? s->spec.solo.name : s->spec.container_name;
        if (s->removed || !*name || !str_equal(its, name) || str_equal(s->stack, stack) ||
            !caller_sees(caller, s->stack))
            continue;
        if (host)
            return err_set(err, ERR_INVALID,
                           "network_mode is ambiguous: stacks %.40s and %.40s both have a "
                           "container named %.40s; rename one",
                           host->stack, s->stack, name);
        host = s;
    }
    if (!host)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_CONTAINER, name,
                              "no such container: %.40s; first deploy the service that has this "
                              "container_name",
                              name);
    const char *why = why_unusable(&host->spec, spec);
    if (why)
        return err_set(err, ERR_INVALID, "container %.40s %s", name, why);
    free(spec->network_of);
    free(spec->network_stack);
    spec->network_of = str_copy(host->name);
    spec->network_stack = str_copy(host->stack);
    return 0;
}

/* Resolve each "container:NAME" in @request that has not been looked up yet (and so is marked with
 * SPEC_ANY_STACK): find the container NAME in the other stacks that @caller may see, and write its
 * stack and service into the spec. Fails with ERR_NOTFOUND if there is no such container, and with
 * ERR_INVALID if there are several or if the container's network cannot be shared. */
static int network_container_resolve(struct store *store, const struct caller *caller,
                                     struct deploy_request *request, struct err *err)
{
    struct service *services = NULL;
    size_t n = 0;
    int rv = 0;
    for (size_t i = 0; i < request->services_n && rv == 0; i++) {
        struct deploy_spec *service = &request->services[i];
        if (!str_equal(service->spec.network_stack, SPEC_ANY_STACK))
            continue;
        if (!services)
            store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
        if (resolve(services, n, caller, request->name, &service->spec, err) < 0)
            rv = err_wrap(err, "service %.63s: network_mode", str_or_empty(service->name));
    }
    record_free_list(&service_type, services, n);
    return rv;
}

enum {
    JOINED_LEVEL = 10,
};

/* Remove the sharing of PID and IPC namespaces from @request in two cases: if some node is too old
 * to support it (store/level.h), or if @caller has only the deployer role and the two services do
 * not also share a network namespace. Returns a warning that the caller frees, or NULL if nothing
 * changed.
 *
 * Release 0.9.0 deployed Compose files with these keys and ignored the keys, so such files must not
 * be refused now. */
static char *joined_namespaces_leave_out(struct store *store, const struct caller *caller,
                                         struct deploy_request *request)
{
    const bool too_old = store_level(store) < JOINED_LEVEL;
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        const bool joins = *str_or_empty(spec->pid_of) || *str_or_empty(spec->ipc_of);
        if (!joins || !(too_old || (caller_is_deployer(caller) && *str_or_empty(spec->partner))))
            continue;
        free(steal(&spec->partner));
        free(steal(&spec->pid_of));
        free(steal(&spec->ipc_of));
        buf_printf(&names, "%s%s", names.len ? ", " : "", str_or_empty(request->services[i].name));
    }
    if (names.len == 0)
        return NULL;
    return str_printf("%s: 'pid' and 'ipc' are ignored: joining another service requires %s",
                      names.data, too_old ? "version 0.10 on all nodes" : "the admin role");
}

/* NULL if there is none. The caller frees it. */
static char *node_with_only_ipv6(struct store *store)
{
    struct node *nodes;
    size_t n;
    char *name = NULL;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !name; i++)
        if (!nodes[i].witness && *str_or_empty(nodes[i].address) == '[')
            name = str_copy(nodes[i].name);
    record_free_list(&node_type, nodes, n);
    return name;
}

static bool has_ipv6(struct store *store, const struct deploy_request *request,
                     const struct attachment *attachment)
{
    cleanup_free char *name = attachment_network(str_or_empty(request->name), attachment);
    cleanup_of(network) struct network row = {0};
    for (size_t i = 0; i < request->own_networks_n; i++) {
        const struct deploy_network *defined = &request->own_networks[i];
        cleanup_free char *full = address_rights_network_name(str_or_empty(request->name), defined);
        if (str_equal(full, name))
            return defined->ipv6;
    }
    return store_find(store, TABLE_NETWORK, name, &row) == 0 && *str_or_empty(row.prefix6);
}

/* If the cluster has a node with only IPv6, add a warning to @reply for each service of @request
 * that publishes ports and is in no network with IPv6. */
static void ipv6_note_warn(struct store *store, const struct deploy_request *request,
                           struct deploy_reply *reply)
{
    cleanup_free char *node = node_with_only_ipv6(store);
    for (size_t i = 0; node && i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        bool is_fine = spec->ports_n == 0 || spec->networks_n == 0;
        for (size_t k = 0; k < spec->networks_n && !is_fine; k++)
            is_fine = has_ipv6(store, request, &spec->networks[k]);
        if (!is_fine)
            LIST_ADD(reply->warnings) =
                str_printf("the ports of %s.%s cannot be reached on node %s, which has only IPv6: "
                           "set 'enable_ipv6: true' on one of the service's networks",
                           str_or_empty(request->name), request->services[i].name, node);
    }
}

static int try_container(const struct spec *spec, int64_t step, struct err *err)
{
    char path[] = "/t1";
    const bool is_named_later = spec->templates || spec->stateful.on;
    const size_t files_n = spec->configs_n + spec->secrets_n;
    cleanup_free char **paths = mem_alloc(files_n + spec->mounts_n + 1, sizeof(*paths));
    cleanup_of(container_spec) struct container_spec container = {0};
    for (size_t i = 0; i < files_n; i++)
        paths[i] = path;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind != MOUNT_BIND || *str_or_empty(spec->mounts[i].source) != '/')
            paths[files_n + i] = path;
    task_container(&(struct container_of){.spec = spec,
                                          .id = "t2",
                                          .image = "image",
                                          .hostname = is_named_later ? NULL : spec->hostname,
                                          .netns = path,
                                          .partner_task = 1,
                                          .file_sources = paths,
                                          .mount_sources = paths + files_n,
                                          .step = step},
                   &container);
    return container_check(&container, err);
}

static int try_service(const struct spec *spec, struct err *err)
{
    if (try_container(spec, 0, err) < 0)
        return err->code;
    for (int64_t step = 1; step <= (int64_t)spec->pre_start_n; step++) {
        cleanup_of(spec) struct spec whole = {0};
        pre_start_spec(spec, step, &whole);
        if (try_container(&whole, step, err) < 0)
            return err_wrap(err, "init container %" PRId64, step);
    }
    return 0;
}

/* Fail with ERR_INVALID, and name the service, if a container or init container of @request could
 * not be created. @request must have passed speccheck().
 *
 * It describes each container as the agent does, with stand-ins for what depends on the node, and
 * gives that to the runtime's own check. Applying a change does not do this, because stored changes
 * must apply as they always did. */
static int container_trial_run(const struct deploy_request *request, struct err *err)
{
    for (size_t i = 0; i < request->services_n; i++)
        if (try_service(&request->services[i].spec, err) < 0)
            return err_wrap(err, "service %.63s.%.63s", str_or_empty(request->name),
                            str_or_empty(request->services[i].name));
    return 0;
}

struct change_stack_deploy deploying_change(const struct deploying *w, struct store *store)
{
    const struct deploy_request *r = &w->request;
    struct change_stack_deploy change = {
        .name = r->name,
        .project = r->project,
        .adopt = r->adopt,
        .prune = r->prune,
        .keep = r->keep,
        .keep_n = r->keep_n,
        .renew_volumes = r->renew_volumes,
        .services_n = r->services_n,
        .networks = r->networks,
        .networks_n = r->networks_n,
        .volumes = r->volumes,
        .volumes_n = r->volumes_n,
        .own_networks = r->own_networks,
        .own_networks_n = r->own_networks_n,
        .own_volumes = r->own_volumes,
        .own_volumes_n = r->own_volumes_n,
        .by_deployer =
            !w->rollback.change.rollback.on && egress_rights_marks(store, &w->call->caller),
        .rollback = w->rollback.change.rollback,
        .inputs = w->rollback.change.inputs,
    };
    if (store_level(store) >= DEPLOY_RECORD_LEVEL) {
        change.is_edit = r->is_edit;
        change.is_atomic = safe_defaults_are_on(store, r);
    }
    if (store_level(store) > LEVEL_FIRST)
        change.source = r->source;
    change.by_tenant = store_level(store) >= OWNER_LEVEL && caller_is_limited(&w->call->caller);
    if (store_level(store) >= STACK_INPUTS_LEVEL && r->files.is_whole)
        change.inputs = r->files.inputs;
    struct stack stack;
    if (store_find(store, TABLE_STACK, str_or_empty(r->name), &stack) == 0) {
        change.expected_revision = stack.revision;
        record_release(&stack_type, &stack);
    }
    change.services = mem_alloc(r->services_n, sizeof(*change.services));
    for (size_t i = 0; i < r->services_n; i++)
        change.services[i] =
            (struct deploy_service){.name = r->services[i].name, .spec = r->services[i].spec};
    return change;
}

void deploying_free(struct deploying *w)
{
    record_release(&deploy_request_type, &w->request);
    record_release(&rollback_type, &w->rollback);
    record_release(&deploy_reply_type, &w->reply);
    record_release(&plan_reply_type, &w->plan);
    content_adds_release(&w->adds);
    path_survey_release(&w->survey);
    plan_facts_release(&w->facts);
    free(w);
}

static void add_warning(struct deploying *w, const char *text)
{
    if (text)
        LIST_ADD(w->reply.warnings) = str_copy(text);
}

static struct store *store_of(const struct deploying *w)
{
    return w->call->daemon->store;
}

static bool has_role(const struct deploying *w, enum token_role role)
{
    return w->call->caller.trusted || w->call->caller.token.role <= role;
}

/* The check that has begun is over, and has failed if w->err says so. */
static void resume(void *arg);

/* --- who asks, and for what ------------------------------------------------------------------- */

static int check_access(struct deploying *w, struct err *err)
{
    return stack_access_check(&w->call->caller, str_or_empty(w->request.name), err);
}

/* Every change of the call records the commit. */
static int take_commit(struct deploying *w, struct err *err)
{
    const char *commit = str_or_empty(w->request.commit);
    if (*commit && !author_commit_is_valid(commit))
        return err_set(err, ERR_INVALID,
                       "invalid commit: expected a full git hash of 40 or 64 lower-case "
                       "hexadecimal digits");
    str_fill(w->call->caller.commit, sizeof(w->call->caller.commit), commit);
    return 0;
}

/* The client has shown its own findings, so they do not become warnings. */
static int take_findings(struct deploying *w, struct err *err)
{
    struct deploy_files *files = &w->request.files;
    if (files->unset_n > STACK_INPUTS_MAX || files->unselected_n > STACK_INPUTS_MAX)
        return err_set(err, ERR_TOOBIG,
                       "too many unset variables or unselected services in the deploy (limit %d)",
                       STACK_INPUTS_MAX);
    for (size_t i = 0; i < files->findings_n; i++)
        record_copy(&deploy_finding_type, &files->findings[i], &LIST_ADD(w->plan.findings));
    w->findings_seen = w->plan.findings_n;
    return 0;
}

/* The leader knows a request that is repeated after it was done, and answers as it did then. */
static int check_planned(struct deploying *w, struct err *err)
{
    struct change_result result;
    w->plan.index = store_index(store_of(w));
    if (w->call->has_request_id && store_request(store_of(w), w->call->request_id, &result))
        return 0;
    return history_checks_planned(store_of(w), &w->request, err);
}

static int take_rollback_notes(struct deploying *w, struct err *err)
{
    (void)err;
    for (size_t i = 0; i < w->rollback.notes_n; i++) {
        const struct rollback_note *note = &w->rollback.notes[i];
        dangers_add(&w->plan, note->is_dangerous ? DEPLOY_DANGEROUS : DEPLOY_WARNING,
                    reason_parse(note->reason), note->service, "%s", note->message);
    }
    return 0;
}

static int spare_one_offs(struct deploying *w, struct err *err)
{
    (void)err;
    prune_left_sidecars(store_of(w), &w->request, &w->reply);
    prune_amend(store_of(w), &w->request, &w->reply);
    return 0;
}

/* Apply the cluster's rules for isolation and for the Docker socket. */
static int isolate(struct deploying *w, struct err *err)
{
    const struct caller *caller = &w->call->caller;
    struct deploy_request *r = &w->request;
    cleanup_free char *left_out = NULL;
    cluster_network_leave_out(store_of(w), r, &left_out);
    cleanup_free char *unjoined = joined_namespaces_leave_out(store_of(w), caller, r);
    add_warning(w, left_out);
    add_warning(w, unjoined);
    for (size_t i = 0; i < r->services_n && caller_is_deployer(caller); i++) {
        cleanup_free char *text = privilege_leave_out(&r->services[i].spec, r->services[i].name);
        add_warning(w, text);
    }
    default_network_add(store_of(w), r);
    if (isolation_apply(store_of(w), caller, r, err) < 0 ||
        network_container_resolve(store_of(w), caller, r, err) < 0)
        return err->code;
    return socket_access_resolve(store_of(w), r, err);
}

/* A deployer may plan a file that only an admin can deploy, but not look into other stacks. */
static int settle_refusal(struct deploying *w, struct err *err)
{
    if (!w->is_plan || err->code != ERR_DENIED || err->reason == REASON_NOT_OWNER)
        return err->code;
    LIST_ADD(w->reply.warnings) = str_printf("the deploy would be refused: %s", err->msg);
    *err = (struct err){0};
    return 0;
}

static int check_rights(struct deploying *w, struct err *err)
{
    if (w->is_plan && !caller_is_deployer(&w->call->caller))
        return 0;
    struct change_stack_deploy change = deploying_change(w, store_of(w));
    int rv = rights_check_change(store_of(w), &w->call->caller, CHANGE_STACK_DEPLOY, &change, err);
    free(change.services);
    return rv < 0 ? settle_refusal(w, err) : 0;
}

static int check_owners(struct deploying *w, struct err *err)
{
    /* The volumes of a one-off command are named by hand, and viewers are not told of owners. */
    if (str_equal(w->request.project, RUN_PROJECT) || !has_role(w, TOKEN_DEPLOYER))
        return 0;
    struct change_stack_deploy change = deploying_change(w, store_of(w));
    int rv = name_rights_check_volumes(store_of(w), &change, err);
    free(change.services);
    return rv;
}

static int join_networks(struct deploying *w, struct err *err)
{
    (void)err;
    if (!caller_is_limited(&w->call->caller))
        declared_network_join(store_of(w), &w->request, &w->reply);
    return 0;
}

/* --- the file by itself, and beside what is deployed ------------------------------------------ */

static int check_specs(struct deploying *w, struct err *err)
{
    const struct deploy_request *r = &w->request;
    if (speccheck(r, err) < 0 || container_trial_run(r, err) < 0 ||
        route_report_check(r, err) < 0 || address_limit_check_deploy(store_of(w), r, err) < 0 ||
        subnet_check_deploy(w->call->daemon, r, err) < 0 ||
        compose_conflict_check_deploy(store_of(w), r, err) < 0)
        return err->code;
    return w->call->caller.token.stacks_n > 0 ? 0
                                              : shared_access_check_new_types(store_of(w), r, err);
}

static int check_directory(struct deploying *w, struct err *err)
{
    return w->call->caller.token.stacks_n > 0 /* its stack's name was chosen for it */
               ? 0
               : dangers_check_directory(store_of(w), &w->request, err);
}

/* Older releases deployed such a file with a warning, so it must not be refused now. */
static void drop_macs(struct store *store, struct deploy_request *r, struct deploy_reply *reply)
{
    const int mac_level = 10;
    for (size_t i = 0; i < r->services_n && store_level(store) < mac_level; i++)
        for (size_t k = 0; k < r->services[i].spec.networks_n; k++) {
            cleanup_free char *mac = steal(&r->services[i].spec.networks[k].mac);
            if (*str_or_empty(mac))
                LIST_ADD(reply->warnings) = str_printf(
                    "%s: 'mac_address' is ignored: it requires version 0.10 on all nodes",
                    str_or_empty(r->services[i].name));
        }
}

static void drop_interface_names(struct store *store, struct deploy_request *r,
                                 struct deploy_reply *reply)
{
    for (size_t i = 0; i < r->services_n && store_level(store) < TASK_NETWORK_LEVEL; i++) {
        char *warning = task_network_drop_names(r->services[i].name, &r->services[i].spec);
        if (warning)
            LIST_ADD(reply->warnings) = warning;
    }
}

static int keep_old_behaviour(struct deploying *w, struct err *err)
{
    (void)err;
    drop_macs(store_of(w), &w->request, &w->reply);
    drop_interface_names(store_of(w), &w->request, &w->reply);
    safe_defaults_apply(store_of(w), &w->request);
    legacy_defaults_fit_level(store_of(w), &w->request);
    stable_order(store_of(w), &w->request);
    legacy_defaults_apply(store_of(w), &w->request, &w->reply);
    copies_check_warn_of_kept(store_of(w), &w->request, &w->reply);
    return 0;
}

static int check_writers(struct deploying *w, struct err *err)
{
    return dangers_replace_writers(store_of(w), &w->request, &w->plan, err);
}

/* Warn about the access that the services give or get. */
static int warn_of_access(struct deploying *w, struct err *err)
{
    (void)err;
    socket_access_warn(&w->request, &w->reply);
    ipv6_note_warn(store_of(w), &w->request, &w->reply);
    egress_rights_warn(store_of(w), &w->call->caller, &w->request, &w->reply);
    if (w->call->caller.token.stacks_n > 0) /* the other warnings name other stacks */
        return 0;
    shared_access_warn(store_of(w), &w->request, &w->reply.warnings, &w->reply.warnings_n);
    cluster_network_warn_of_names(store_of(w), &w->request, &w->reply);
    return 0;
}

/* Find the versions of configs and secrets, and check who may use them before one is opened. */
static int resolve_contents(struct deploying *w, struct err *err)
{
    struct api_call *c = w->call;
    const bool may_deploy = c->caller.trusted || c->caller.token.role != TOKEN_VIEWER;
    int rv = kept_secrets_apply(c->daemon, may_deploy, &w->request, &w->reply, err);
    if (rv == 0)
        rv = contents_resolve(c->daemon, &w->request, &w->adds, err);
    for (size_t i = 0; i < w->request.services_n && rv == 0; i++)
        rv = rights_check_secrets(store_of(w), &c->caller, w->request.services[i].name,
                                  &w->request.services[i].spec, err);
    for (size_t i = 0; i < w->adds.n && rv == 0 && caller_is_deployer(&c->caller); i++)
        if (rights_check_change(store_of(w), &c->caller, CHANGE_CONTENT_ADD, &w->adds.changes[i],
                                err) < 0)
            rv = settle_refusal(w, err);
    return rv < 0 ? rv : sites_check_deploy(c->daemon, &w->request, &w->adds, err);
}

static int note_empty_secrets(struct deploying *w, struct err *err)
{
    (void)err;
    for (size_t i = 0; i < w->adds.n; i++)
        setting_changes_note_secret(&w->adds.changes[i].content, &w->facts);
    setting_changes_note_stored(store_of(w), &w->request, &w->facts);
    return 0;
}

static int check_overwrites(struct deploying *w, struct err *err)
{
    (void)err;
    history_checks_overwrites(store_of(w), &w->request, &w->plan);
    return 0;
}

/* The leader refuses this too, but only after the configs and secrets were stored. */
static int check_level(struct deploying *w, struct err *err)
{
    if (store_level(store_of(w)) >= LEVEL_KNOWN)
        return 0;
    struct change_stack_deploy body = deploying_change(w, store_of(w));
    int rv = feature_level_check(w->call->daemon,
                                 &(struct change){.kind = CHANGE_STACK_DEPLOY, .body = &body}, err);
    free(body.services);
    return rv;
}

/* --- what the nodes and the registries say ---------------------------------------------------- */

static void on_routes(void *arg, const struct err *err)
{
    struct deploying *w = arg;
    w->err = *err;
    settle_refusal(w, &w->err);
    resume(w);
}

static bool takes_pool_block(struct deploying *w, const struct deploy_network *network)
{
    cleanup_free char *name = address_rights_network_name(w->request.name, network);
    cleanup_of(network) struct network row = {0};
    return !w->is_plan && !*str_or_empty(network->prefix) &&
           store_find(store_of(w), TABLE_NETWORK, str_or_empty(name), &row) < 0;
}

static void ask_for_routes(struct deploying *w)
{
    bool takes_block = false;
    for (size_t i = 0; i < w->request.networks_n && !takes_block; i++)
        takes_block = takes_pool_block(w, &(struct deploy_network){.name = w->request.networks[i]});
    for (size_t i = 0; i < w->request.own_networks_n && !takes_block; i++)
        takes_block = takes_pool_block(w, &w->request.own_networks[i]);
    subnet_routes_check(w->call, w->request.name, w->request.own_networks,
                        w->request.own_networks_n, takes_block, on_routes, w);
}

static void on_ports(void *arg, const struct err *err, const char *warning)
{
    struct deploying *w = arg;
    w->err = *err;
    add_warning(w, warning);
    resume(w);
}

/* Viewers are not told what runs on the nodes. */
static void ask_for_ports(struct deploying *w)
{
    if (!w->is_plan && w->request.import.freed_ports_n > 0) {
        err_set(&w->err, ERR_INVALID, "only a plan can assume that ports will be freed");
        resume(w);
        return;
    }
    if (has_role(w, TOKEN_DEPLOYER)) {
        portcheck(w->call->daemon, &w->call->caller, &w->request, on_ports, w);
        return;
    }
    port_allocation(store_of(w), &w->request, NULL, 0, &w->err);
    resume(w);
}

static void on_pinned(void *arg, const struct err *err, char *const *warnings, size_t n)
{
    struct deploying *w = arg;
    w->err = *err;
    for (size_t i = 0; i < n; i++)
        add_warning(w, warnings[i]);
    resume(w);
}

/* Viewers cannot make a node call whatever host they name. */
static void ask_for_images(struct deploying *w)
{
    pins_resolve(w->call->daemon, &w->request, has_role(w, TOKEN_DEPLOYER), on_pinned, w);
}

static bool is_full_plan(const struct deploying *w)
{
    return w->is_plan && !w->request.brief;
}

static void on_paths(void *arg)
{
    struct deploying *w = arg;
    bind_homes_choose(store_of(w), &w->survey, &w->request);
    resume(w);
}

/* Only those who may mount any path may find out what is there. */
static void ask_for_paths(struct deploying *w)
{
    if (has_role(w, TOKEN_ADMIN) &&
        (is_full_plan(w) || bind_homes_are_needed(store_of(w), &w->request)))
        path_survey_run(w->call->daemon, &w->request, &w->survey, on_paths, w);
    else
        resume(w);
}

static int check_news(struct deploying *w, struct err *err)
{
    return deploy_news_check(store_of(w), &w->request, err);
}

static void ask_for_disks(struct deploying *w)
{
    if (is_full_plan(w) || copies_check_is_needed(store_of(w), &w->request) ||
        storage_survey_is_needed(store_of(w), &w->request) ||
        (w->is_plan && store_count(store_of(w), TABLE_OFFSITE_TARGET) > 0))
        storage_survey_run(w->call->daemon, &w->request, &w->facts, resume, w);
    else
        resume(w);
}

static void ask_for_image_volumes(struct deploying *w)
{
    if (has_role(w, TOKEN_DEPLOYER))
        image_survey_run(w->call->daemon, &w->request, &w->facts, resume, w);
    else
        resume(w);
}

/* --- the trial: on a thread, with a copy of the state ----------------------------------------- */

/* Check that its volumes can get their copies, which may amend the request. */
static int check_copies(struct deploying *w, struct err *err)
{
    cleanup_of(copies_outcome) struct copies_outcome outcome = {0};
    if (!copies_check_is_needed(w->state, &w->request))
        return 0;
    struct change_stack_deploy change = deploying_change(w, w->state);
    int rv = copies_check(w->state, &change, &w->facts, &outcome, err);
    free(change.services);
    copies_check_amend(&outcome, &w->request);
    for (size_t i = 0; i < outcome.warnings_n; i++)
        add_warning(w, outcome.warnings[i]);
    return rv;
}

static void work_try(void *arg)
{
    struct deploying *w = arg;
    for (size_t i = 0; i < w->adds.n; i++)
        if (foresee_apply(w->state, store_time_ms(w->state), CHANGE_CONTENT_ADD,
                          &w->adds.changes[i], &w->err) < 0)
            return;
    path_survey_apply(&w->survey, w->state);
    if (check_copies(w, &w->err) < 0)
        return;
    struct change_stack_deploy change = deploying_change(w, w->state);
    const struct plan_order order = {.change = &change,
                                     .request = &w->request,
                                     .facts = is_full_plan(w) ? &w->facts : NULL,
                                     .survey = &w->facts};
    int rv = stack_plan_request(w->state, &order, &w->plan, &w->err);
    if (rv == 0 && w->is_plan)
        backup_plan(w->state, &change, &w->facts, &w->plan);
    /* The leader has the last word. It also knows a request that is repeated after it was done. */
    if (rv < 0 && !w->is_plan)
        w->err = (struct err){0};
    free(change.services);
}

static void done_try(void *arg)
{
    struct deploying *w = arg;
    store_free(steal(&w->state));
    resume(w);
}

/* A new stack without volumes takes nothing away, and leaves nothing behind. */
static bool needs_trial(const struct deploying *w)
{
    const struct deploy_request *r = &w->request;
    bool is_reached = false;
    for (size_t i = 0; i < r->services_n; i++)
        is_reached |= r->services[i].spec.routes_n + r->services[i].spec.ports_n > 0;
    return w->is_plan || w->expected_revision != 0 || is_reached ||
           (w->adds.n > 0 && caller_is_limited(&w->call->caller)) ||
           r->volumes_n + r->own_volumes_n > 0 || copies_check_is_needed(store_of(w), r);
}

static void try_out(struct deploying *w)
{
    if (needs_trial(w) && foresee_copy(store_of(w), &w->state, &w->err) == 0)
        daemon_job(w->call->daemon, POOL_CALLS, work_try, done_try, w);
    else
        resume(w);
}

static int choose_backup(struct deploying *w, struct err *err)
{
    (void)err;
    backup_checks_choose(store_of(w), &w->call->caller, &w->request, &w->plan);
    return 0;
}

/* The leader knows a request that is repeated after it was done. */
static int check_backup(struct deploying *w, struct err *err)
{
    struct change_result result;
    if (w->is_plan ||
        (w->call->has_request_id && store_request(store_of(w), w->call->request_id, &result)))
        return 0;
    return backup_checks_require(store_of(w), &w->request, &w->plan.backup, err);
}

/* A plan shows the findings instead. */
static int judge_findings(struct deploying *w, struct err *err)
{
    return w->is_plan || w->request.on_danger != DANGER_REFUSE ? 0 : dangers_refuse(&w->plan, err);
}

/* --- the list --------------------------------------------------------------------------------- */

static const struct deploy_check {
    int (*run)(struct deploying *w, struct err *err);
    void (*begin)(struct deploying *w); /* instead, if it has to wait; it calls resume() */
    enum reason reason;                 /* of its warnings */
    bool is_for_files;                  /* a rollback skips it, because its specs are complete */
} checks[] = {
    {.run = check_access},
    {.run = take_commit},
    {.run = take_findings},
    {.run = check_planned},
    {.run = take_rollback_notes},
    {.run = spare_one_offs, .reason = REASON_SETTING_IGNORED},
    {.run = isolate, .reason = REASON_SETTING_IGNORED, .is_for_files = true},
    {.run = check_rights, .reason = REASON_PERMISSION_DENIED},
    {.run = check_owners, .is_for_files = true},
    {.run = join_networks, .reason = REASON_ACCESS_WARNING, .is_for_files = true},
    {.run = check_specs},
    {.run = check_directory, .is_for_files = true},
    {.run = keep_old_behaviour, .reason = REASON_SETTING_IGNORED, .is_for_files = true},
    {.run = check_writers},
    {.run = warn_of_access, .reason = REASON_ACCESS_WARNING, .is_for_files = true},
    {.begin = ask_for_routes, .reason = REASON_PERMISSION_DENIED},
    {.begin = ask_for_ports, .reason = REASON_ACCESS_WARNING},
    {.begin = ask_for_images, .reason = REASON_IMAGE_WARNING, .is_for_files = true},
    {.run = resolve_contents, .reason = REASON_SETTING_IGNORED, .is_for_files = true},
    {.run = note_empty_secrets, .is_for_files = true},
    {.run = check_overwrites, .is_for_files = true},
    {.run = check_level},
    {.begin = ask_for_paths},
    {.run = check_news},
    {.begin = ask_for_disks},
    {.begin = ask_for_image_volumes},
    {.begin = try_out, .reason = REASON_COPIES_WARNING},
    {.run = choose_backup, .is_for_files = true},
    {.run = judge_findings},
    {.run = check_backup, .is_for_files = true},
};

/* Checks may add warnings or findings. Clients get both, since older ones know only warnings. */
static void note_results(struct deploying *w)
{
    const size_t findings_n = w->plan.findings_n;
    for (; w->warnings_seen < w->reply.warnings_n; w->warnings_seen++)
        dangers_add(&w->plan, DEPLOY_WARNING, checks[w->check].reason, w->request.name, "%s",
                    w->reply.warnings[w->warnings_seen]);
    for (size_t i = w->findings_seen; i < findings_n; i++)
        add_warning(w, w->plan.findings[i].message);
    w->warnings_seen = w->reply.warnings_n;
    w->findings_seen = w->plan.findings_n;
}

static void begin_check(struct deploying *w)
{
    const struct deploy_check *check = &checks[w->check];
    if (check->is_for_files && w->rollback.change.rollback.on) {
        resume(w);
        return;
    }
    if (check->begin) {
        check->begin(w);
        return;
    }
    if (check->run(w, &w->err) == 0)
        w->err = (struct err){0};
    resume(w);
}

static void do_nothing(void *arg)
{
    (void)arg;
}

static void go_on(void *arg)
{
    struct deploying *w = arg;
    if (w->err.code == 0 && w->call->daemon->stopping)
        err_set(&w->err, ERR_UNAVAILABLE, "this node is shutting down");
    if (w->err.code == 0 && w->call->over)
        err_set(&w->err, ERR_CANCELED, "the request was canceled");
    if (w->err.code != 0) {
        api_fail(w->call, &w->err);
        deploying_free(w);
        return;
    }
    note_results(w);
    if (++w->check == ARRAY_SIZE(checks))
        w->on_passed(w);
    else
        begin_check(w);
}

/* With a thousand services each check takes milliseconds, so the loop gets turns between them. */
static void resume(void *arg)
{
    struct deploying *w = arg;
    struct daemon *d = w->call->daemon;
    if (w->err.code == 0 && !d->stopping && stalls_turn_is_long(d->stalls))
        daemon_job(d, POOL_CALLS, do_nothing, go_on, w);
    else
        go_on(w);
}

void deploy_checks_run(struct api_call *c, const struct deploy_request *request, bool is_plan,
                       void (*on_passed)(struct deploying *w))
{
    cleanup_of(stack) struct stack stack = {0};
    struct deploying *w = mem_alloc(1, sizeof(*w));
    *w = (struct deploying){.call = c, .is_plan = is_plan, .on_passed = on_passed};
    record_copy(&deploy_request_type, request, &w->request);
    store_find(store_of(w), TABLE_STACK, str_or_empty(request->name), &stack);
    w->expected_revision = request->next_revision > 0 ? request->next_revision - 1 : stack.revision;
    begin_check(w);
}

/* Move what @change has into @request, where the checks expect it. */
static void take_change(struct deploy_request *request, struct change_stack_deploy *change)
{
    request->project = steal(&change->project);
    request->prune = change->prune;
    for (size_t i = 0; i < change->services_n; i++) {
        LIST_ADD(request->services) = (struct deploy_spec){.name = change->services[i].name,
                                                           .spec = change->services[i].spec};
        change->services[i] = (struct deploy_service){0};
    }
    for (size_t i = 0; i < change->keep_n; i++)
        LIST_ADD(request->keep) = steal(&change->keep[i]);
    for (size_t i = 0; i < change->own_networks_n; i++)
        record_copy(&deploy_network_type, &change->own_networks[i],
                    &LIST_ADD(request->own_networks));
    for (size_t i = 0; i < change->own_volumes_n; i++)
        record_copy(&deploy_volume_type, &change->own_volumes[i], &LIST_ADD(request->own_volumes));
}

static int prepare_rollback(struct deploying *w, const struct rollback_request *r, bool with_data,
                            struct err *err)
{
    const char *name = str_or_empty(r->name), *dot = strchr(name, '.');
    w->request = (struct deploy_request){.name = str_printf("%.*s", (int)strcspn(name, "."), name),
                                         .brief = true,
                                         .on_danger = r->on_danger,
                                         .planned_index = r->planned_index};
    const struct rollback_order order = {.stack = w->request.name,
                                         .service = dot ? dot + 1 : NULL,
                                         .to = r->to,
                                         .now_ms = clock_wall_ms(),
                                         .with_data = with_data};
    cleanup_of(stack) struct stack stack = {0};
    if (store_find(store_of(w), TABLE_STACK, order.stack, &stack) < 0)
        return err_set_reason(
            err, ERR_NOTFOUND, dot ? REASON_NO_SUCH_SERVICE : REASON_NO_SUCH_STACK, name,
            "no such %s: %.130s (see 'wherry ls')", dot ? "service" : "stack", name);
    if (store_level(store_of(w)) < DEPLOY_RECORD_LEVEL)
        return err_set(err, ERR_UNSUPPORTED, "this requires version 0.12 on all nodes");
    if (history_checks_planned(store_of(w), &w->request, err) < 0 ||
        rollback_build(store_of(w), &order, &w->rollback, err) < 0)
        return err->code;
    take_change(&w->request, &w->rollback.change);
    w->expected_revision = w->rollback.change.expected_revision;
    w->plan.restores = w->rollback.change.rollback.restores;
    return 0;
}

void deploy_checks_run_rollback(struct api_call *c, const struct rollback_request *request,
                                bool with_data, bool is_plan,
                                void (*on_passed)(struct deploying *w))
{
    struct deploying *w = mem_alloc(1, sizeof(*w));
    *w = (struct deploying){.call = c, .is_plan = is_plan, .on_passed = on_passed};
    if (prepare_rollback(w, request, with_data, &w->err) < 0) {
        api_fail(c, &w->err);
        deploying_free(w);
        return;
    }
    begin_check(w);
}
