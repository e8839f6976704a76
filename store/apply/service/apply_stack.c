/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A whole Compose project becomes rows:
 *
 *     names → stack → networks, volumes → each service: spec checked, row written
 *           → what is not named: pruned → dependencies → ports
 */
#include "store/apply/apply.h"
#include "store/apply/service/apply_autoscale.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/apply_data_rollback.h"
#include "store/apply/deploy/apply_rollback.h"
#include "store/apply/deploy/recording.h"
#include "store/apply/git/apply_git.h"
#include "store/apply/kept_names.h"
#include "store/apply/network/dns_claims.h"
#include "store/apply/network/route_weights.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/service/apply_sidecars.h"
#include "store/apply/service/deploy_hooks.h"
#include "store/apply/storage/apply_replication.h"
#include "store/apply/storage/heir.h"
#include "store/apply/storage/storage_marks.h"
#include "store/apply/storage/volume_remounts.h"
#include "store/apply/task/evidence.h"
#include "store/level.h"
#include "store/network/dns_claim.h"
#include "store/network/egress.h"
#include "store/network/route.h"
#include "store/network/task_network.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/spec/spec_change.h"

#define NOT_THERE SIZE_MAX

/* A service of the change. */
struct given_name {
    const char *name;
    size_t at;
};

/* A deploy under way. */
struct deploy {
    struct apply *apply;
    const struct change_stack_deploy *change;
    struct stack stack;
    struct service *services; /* of the stack as it will be, by id */
    size_t services_n;
    size_t old_n;             /* the first of them, which were there before */
    struct given_name *names; /* of the change's services, sorted */
    size_t *places;           /* of each of the change's services in @services, or NOT_THERE */
    bool *touched;            /* written by this deploy */
    bool *renewed;            /* gets new tasks */
    bool *retried;            /* of the old ones: see depends_is_retried() */
    /* From level 9: all fixed addresses are claimed before others are given out. */
    bool fixed_first;
    /* All services are new, and none looks for another's row before that has its addresses: each is
     * written once, with them. */
    bool write_late;
    struct volume_remounts remounts;
    struct deploy_service *hooked; /* in place of the change's services if it has hooks, or NULL */
};

/* --- the change itself --------------------------------------------------------------------- */

static int check_name(const char *what, const char *name, struct err *err)
{
    if (name_is_valid(str_or_empty(name)))
        return 0;
    return err_set(
        err, ERR_INVALID,
        "\"%.80s\" is not a valid %s name: use at most 63 lowercase letters, digits, '_' and '-'",
        str_or_empty(name), what);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct given_name *)a)->name, ((const struct given_name *)b)->name);
}

static int by_name_and_place(const void *a, const void *b)
{
    const struct given_name *x = a, *y = b;
    int order = by_name(x, y);
    return order != 0 ? order : (x->at > y->at) - (x->at < y->at);
}

/* Fill in @deploy->names. Returns the first service whose name came before, or NOT_THERE. */
static size_t sort_names(struct deploy *deploy)
{
    const size_t n = deploy->change->services_n;
    struct given_name *names = deploy->names = mem_alloc(n, sizeof(*names));
    size_t twice = NOT_THERE;
    for (size_t i = 0; i < n; i++)
        names[i] = (struct given_name){str_or_empty(deploy->change->services[i].name), i};
    qsort(names, n, sizeof(*names), by_name_and_place);
    for (size_t i = 1; i < n; i++)
        if (names[i].at < twice && by_name(&names[i - 1], &names[i]) == 0)
            twice = names[i].at;
    return twice;
}

/* NULL: the change has no service of that name. */
static const struct given_name *find_given(const struct deploy *deploy, const char *name)
{
    const struct given_name key = {.name = str_or_empty(name)};
    return bsearch(&key, deploy->names, deploy->change->services_n, sizeof(key), by_name);
}

static int check_names(struct deploy *deploy, struct err *err)
{
    const struct change_stack_deploy *change = deploy->change;
    int rv = check_name("stack", change->name, err);
    if (rv == 0 && (change->services_n > SERVICES_MAX || change->keep_n > SERVICES_MAX))
        rv = err_set(err, ERR_TOOBIG, "stack %s has too many services (limit %d)", change->name,
                     SERVICES_MAX);
    size_t twice = rv == 0 ? sort_names(deploy) : NOT_THERE;
    for (size_t i = 0; i < change->services_n && rv == 0; i++) {
        rv = check_name("service", change->services[i].name, err);
        if (rv == 0 && i == twice)
            rv = err_set(err, ERR_INVALID, "service %s.%s is defined more than once", change->name,
                         change->services[i].name);
    }
    for (size_t i = 0; i < change->networks_n && rv == 0; i++)
        rv = check_name("network", change->networks[i], err);
    for (size_t i = 0; i < change->own_networks_n && rv == 0; i++)
        rv = network_given_check(&change->own_networks[i], err);
    for (size_t i = 0; i < change->volumes_n && rv == 0; i++)
        rv = volume_name_check(change->volumes[i], err);
    for (size_t i = 0; i < change->own_volumes_n && rv == 0; i++)
        rv = volume_name_check(change->own_volumes[i].name, err);
    return rv;
}

/* --- the stack ----------------------------------------------------------------------------- */

static int check_precondition(const struct deploy *deploy, bool exists, struct err *err)
{
    const struct change_stack_deploy *change = deploy->change;
    const struct stack *stack = &deploy->stack;
    if (!exists && change->expected_revision != 0)
        return err_set(err, ERR_CONFLICT,
                       "stack %s does not exist, but the deploy was planned from revision %" PRId64,
                       change->name, change->expected_revision);
    if (!exists)
        return 0;
    if (str_equal(stack->name, SOLO_STACK) && str_equal(stack->project, SOLO_PROJECT) &&
        store_level(deploy->apply->store) > LEVEL_FIRST)
        return err_set_reason(
            err, ERR_EXISTS, REASON_STACK_EXISTS, stack->name,
            "stack name %s is reserved for standalone containers; choose another name",
            stack->name);
    if (strcmp(str_or_empty(stack->project), str_or_empty(change->project)) != 0 && !change->adopt)
        return err_set_reason(
            err, ERR_EXISTS, REASON_STACK_EXISTS, stack->name,
            "stack %s was deployed from another project; choose another name, or take "
            "it over with --adopt",
            stack->name);
    if (change->expected_revision == 0)
        return err_set(err, ERR_CONFLICT, "stack %s already exists, at revision %" PRId64,
                       stack->name, stack->revision);
    if (stack->revision != change->expected_revision)
        return err_set(err, ERR_CONFLICT,
                       "stack %s is at revision %" PRId64
                       ", but the deploy was planned from revision %" PRId64 "; deploy again",
                       stack->name, stack->revision, change->expected_revision);
    return 0;
}

static int set_inputs(struct stack *stack, const struct stack_inputs *inputs, struct err *err)
{
    bool fits = inputs->names_n <= STACK_INPUTS_MAX &&
                strlen(str_or_empty(inputs->directory)) <= STACK_INPUT_BYTES_MAX;
    for (size_t i = 0; i < inputs->names_n; i++)
        fits &= strlen(str_or_empty(inputs->names[i])) <= STACK_INPUT_BYTES_MAX;
    if (!fits)
        return err_set(err, ERR_TOOBIG, "too many variables (limit %d), or a name is too long",
                       STACK_INPUTS_MAX);
    if (!inputs->is_known)
        return 0;
    cleanup_of(stack_inputs) struct stack_inputs old = stack->inputs;
    struct stack_inputs new = *inputs; /* borrows */
    if (!*str_or_empty(new.directory))
        new.directory = old.directory;
    record_copy(&stack_inputs_type, &new, &stack->inputs);
    return 0;
}

static int deploy_stack(struct deploy *deploy, struct err *err)
{
    struct apply *apply = deploy->apply;
    struct stack *stack = &deploy->stack;
    bool exists = store_find(apply->store, TABLE_STACK, deploy->change->name, stack) == 0;
    if (!exists)
        *stack = (struct stack){0};
    int rv = check_precondition(deploy, exists, err);
    if (rv < 0)
        return rv;
    if (deploy->change->source.len > STACK_SOURCE_MAX)
        return err_set(err, ERR_TOOBIG, "the stack's source is too large (limit %d KiB)",
                       STACK_SOURCE_MAX >> 10);
    /* With records, recording_end() takes the files from there. */
    if (stored_project_set(apply, stack, &deploy->change->stored, err) < 0 ||
        set_inputs(stack, &deploy->change->inputs, err) < 0)
        return err->code;
    bytes_set(&stack->source, deploy->change->source.data, deploy->change->source.len);
    if (!exists) {
        stack->id = apply_next_id(apply);
        stack->name = str_copy(deploy->change->name);
        stack->created_ms = apply->now_ms;
    }
    free(stack->project);
    stack->project = str_copy(deploy->change->project);
    stack->by_deployer |= deploy->change->by_deployer;
    stack->by_tenant |= deploy->change->by_deployer && deploy->change->by_tenant &&
                        store_level(apply->store) >= DNS_CLAIM_LEVEL;
    stack->revision++;
    stack->updated_ms = apply->now_ms;
    apply_put(apply, TABLE_STACK, stack);
    apply->made = stack->id;
    apply_event(apply, "stack", stack->name, "%s, revision %" PRId64,
                deploy->change->rollback.on ? "rolled back" : "deployed", stack->revision);
    return 0;
}

/* --- networks and volumes ------------------------------------------------------------------ */

bool stack_may_adopt(struct apply *apply, const char *stack, enum mention kind, const char *name,
                     const struct pair *labels, size_t labels_n)
{
    if (!*str_or_empty(stack) || store_level(apply->store) == LEVEL_FIRST ||
        !str_equal(pair_get(labels, labels_n, "com.docker.stack.namespace"), stack))
        return false;
    struct service *users;
    size_t n, own = 0;
    rows_mentioning(apply->store, TABLE_SERVICE, kind, name, &users, &n);
    for (size_t i = 0; i < n; i++)
        own += str_equal(users[i].stack, stack);
    record_free_list(&service_type, users, n);
    return own == n;
}

static int deploy_resources(struct deploy *deploy, struct err *err)
{
    struct apply *apply = deploy->apply;
    const struct change_stack_deploy *change = deploy->change;
    int rv = 0;
    for (size_t i = 0; i < change->networks_n && rv == 0; i++) {
        const struct deploy_network plain = {.name = change->networks[i]};
        rv = network_deploy(apply, &deploy->stack, &plain, err);
    }
    for (size_t i = 0; i < change->own_networks_n && rv == 0; i++)
        rv = network_deploy(apply, &deploy->stack, &change->own_networks[i], err);
    for (size_t i = 0; i < change->services_n && rv == 0; i++)
        rv = network_deploy_cluster(apply, &change->services[i].spec, err);
    deploy->remounts = volume_remounts_find(apply->store, deploy->stack.id, change);
    for (size_t i = 0; i < change->volumes_n; i++) {
        const struct deploy_volume plain = {.name = change->volumes[i]};
        volume_deploy(apply, &deploy->stack, &plain);
    }
    for (size_t i = 0; i < change->own_volumes_n && rv == 0; i++)
        if ((rv = volume_given_check(apply, &change->own_volumes[i], err)) == 0)
            volume_deploy(apply, &deploy->stack, &change->own_volumes[i]);
    return rv;
}

/* --- services ------------------------------------------------------------------------------ */

static int check_references(struct deploy *deploy, const struct spec *spec, const char *object,
                            struct err *err)
{
    struct store *store = deploy->apply->store;
    for (size_t i = 0; i < spec->networks_n; i++) {
        const struct attachment *attachment = &spec->networks[i];
        cleanup_free char *name = attachment_network(deploy->stack.name, attachment);
        struct network network;
        if (store_find(store, TABLE_NETWORK, name, &network) < 0)
            return err_set_reason(err, ERR_INVALID, REASON_NO_SUCH_NETWORK,
                                  attachment->full ? name : attachment->network,
                                  "%s: network \"%.80s\" does not exist%s", object,
                                  attachment->full ? name : attachment->network,
                                  attachment->full ? "; create it with 'wherry network create'"
                                                   : "");
        int rv = network_attach_check(deploy->apply, &network, deploy->stack.id, object, err);
        record_release(&network_type, &network);
        if (rv < 0)
            return rv;
    }
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const char *source = str_or_empty(spec->mounts[i].source);
        struct volume volume;
        if (spec->mounts[i].kind != MOUNT_VOLUME || *source == '\0')
            continue;
        if (store_find(store, TABLE_VOLUME, source, &volume) < 0)
            return err_set(err, ERR_INVALID,
                           "%s: volume \"%.130s\" does not exist; create external volumes with "
                           "'wherry volume create'",
                           object, source);
        record_release(&volume_type, &volume);
    }
    return contents_check(deploy->apply, spec, deploy->stack.name, object, err);
}

static void find_places(struct deploy *deploy)
{
    deploy->places = mem_alloc(deploy->change->services_n, sizeof(*deploy->places));
    for (size_t i = 0; i < deploy->change->services_n; i++)
        deploy->places[i] = NOT_THERE;
    for (size_t i = 0; i < deploy->services_n; i++) {
        const struct given_name *given = find_given(deploy, deploy->services[i].name);
        if (given)
            deploy->places[given->at] = i;
    }
}

/* Of a sidecar with @spec. NULL if it is none, or if depends_validate() is going to refuse it. */
static const struct service *find_partner(const struct deploy *deploy, const struct spec *spec)
{
    for (size_t i = 0; spec->sidecar && i < deploy->services_n; i++)
        if (str_equal(deploy->services[i].name, spec->network_of))
            return &deploy->services[i];
    return NULL;
}

static void service_create(struct deploy *deploy, const struct deploy_service *given,
                           const char *title)
{
    struct apply *apply = deploy->apply;
    const struct service *partner = find_partner(deploy, &given->spec);
    struct service *service = &deploy->services[deploy->services_n++];
    *service = (struct service){.id = apply_next_id(apply),
                                .eth_names = store_level(apply->store) >= TASK_NETWORK_LEVEL,
                                .stack_id = deploy->stack.id,
                                .stack = str_copy(deploy->stack.name),
                                .name = str_copy(given->name),
                                .revision = 1,
                                .created_ms = apply->now_ms,
                                .updated_ms = apply->now_ms,
                                .cause = str_copy("deployed"),
                                .rolled_back = deploy->change->rollback.on,
                                .revision_ms = apply->now_ms};
    author_set(&service->author, apply->author.name, apply->author.commit);
    files_times_revise(apply, service, &given->spec, deploy->services, deploy->services_n);
    record_copy(&spec_type, &given->spec, &service->spec);
    service->spec.replicas = autoscale_clamp(&given->spec.autoscale, given->spec.replicas);
    if (partner) {
        service->spec.replicas = partner->spec.replicas;
        service->stopped = partner->stopped;
        service->stop_cause = partner->stop_cause;
    }
    evidence_await(apply, service);
    if (!deploy->write_late)
        apply_put(apply, TABLE_SERVICE, service);
    apply_event(apply, "service", title, "created");
}

/* Volumes belong to slots, so each would go to a replica of another name. */
static int check_numbering(const struct service *service, const struct spec *spec,
                           const char *object, struct err *err)
{
    const struct stateful *old = &service->spec.stateful;
    if (service->removed || old->volumes_n == 0 || spec->stateful.volumes_n == 0 ||
        old->first == spec->stateful.first)
        return 0;
    return err_set(err, ERR_INVALID,
                   "%s: replica %" PRId64 " would get the data of replica %" PRId64
                   "; keep the first number, or remove the service first if you want that",
                   object, spec->stateful.first, old->first);
}

static struct pod_update pod_update_of(const struct deploy *deploy, const struct service *service,
                                       const struct spec *spec)
{
    return (struct pod_update){.apply = deploy->apply,
                               .change = deploy->change,
                               .stored = deploy->services,
                               .stored_n = deploy->old_n,
                               .partner = service,
                               .next = spec};
}

/* True when the deploy adds, removes or replaces a needed sidecar of @service, which gets @spec. */
static bool replaces_needed_sidecar(const struct deploy *deploy, const struct service *service,
                                    const struct spec *spec)
{
    const struct pod_update pod = pod_update_of(deploy, service, spec);
    return pod_update_replaces(&pod);
}

/* Give @service the earlier @spec, whose count of restarts this sets. */
static void restore_service(struct deploy *deploy, struct service *service, struct spec *spec)
{
    const struct deploy_rollback *rollback = &deploy->change->rollback;
    const struct pod_update pod = pod_update_of(deploy, service, spec);
    const bool remounts = volume_remounts_affect(&deploy->remounts, spec);
    const int64_t revision = service->revision;
    char cause[ROLLBACK_CAUSE_SIZE];
    spec->restarts = service->spec.restarts + remounts;
    spec->restarts += pod_update_replaces(&pod) && !spec_replaces(&service->spec, spec);
    spec->restarts = pod_update_restarts(&pod, remounts);
    apply_rollback_cause(rollback, service->name, cause);
    deploy->touched[service - deploy->services] |= service_revise_among(
        deploy->apply, service, spec, cause, deploy->services, deploy->services_n);
    if (service->revision == revision)
        return;
    apply_rollback_mark(deploy->apply, service, rollback);
    deploy->renewed[service - deploy->services] = service->rollout == ROLLOUT_ROLLING_BACK;
}

/* Service @at of the change. */
static int deploy_service(struct deploy *deploy, size_t at, struct err *err)
{
    const struct deploy_service *given = &(deploy->hooked ?: deploy->change->services)[at];
    cleanup_free char *title = joined(deploy->stack.name, '.', given->name);
    cleanup_free char *object = joined("service", ' ', title);
    if (spec_is_standalone(&given->spec))
        return err_set(err, ERR_INVALID, "%s: a standalone container cannot be deployed in a stack",
                       object);
    int rv = spec_validate(&given->spec, object, err);
    if (rv == 0)
        rv = check_references(deploy, &given->spec, object, err);
    if (rv < 0)
        return rv;
    bool is_new = deploy->places[at] == NOT_THERE;
    if (is_new)
        deploy->places[at] = deploy->services_n;
    struct service *service = &deploy->services[deploy->places[at]];
    if (!is_new && check_numbering(service, &given->spec, object, err) < 0)
        return err->code;
    const bool may_renew = deploy->change->renew_volumes && !given->spec.stateful.on;
    if (!is_new && service->withdrawn) {
        service->withdrawn = service->is_reverted = false;
        apply_put(deploy->apply, TABLE_SERVICE, service);
    }
    if (is_new) {
        service_create(deploy, given, title);
        deploy->touched[deploy->services_n - 1] = true;
        deploy->renewed[deploy->services_n - 1] = true;
    } else if (deploy->change->rollback.on) {
        struct spec spec = given->spec; /* borrowed */
        const struct service *partner = find_partner(deploy, &spec);
        apply_autoscale_keep_count(deploy->apply, service, &spec);
        spec.replicas = partner ? partner->spec.replicas : spec.replicas;
        restore_service(deploy, service, &spec);
    } else {
        bool renews = may_renew && slot_data_exists(deploy->apply, service);
        struct spec spec = given->spec; /* borrowed */
        const struct service *partner = find_partner(deploy, &spec);
        apply_autoscale_keep_count(deploy->apply, service, &spec);
        /* The service may have turned out to be a worker since the deploy was checked. */
        if (store_level(deploy->apply->store) >= KEPT_RESTARTS_LEVEL)
            lifecycle_keep_restarts(service, &spec);
        if (partner)
            spec.replicas = partner->spec.replicas;
        spec.restarts =
            service->spec.restarts + (renews || volume_remounts_affect(&deploy->remounts, &spec) ||
                                      service_has_replaced_storage(deploy->apply, service));
        spec.restarts += deploy->hooked ? given->spec.restarts : 0;
        const struct pod_update pod = pod_update_of(deploy, service, &spec);
        const bool is_retried = deploy->retried[deploy->places[at]];
        const bool restarts_all = is_retried || spec.restarts != service->spec.restarts;
        spec.restarts += (replaces_needed_sidecar(deploy, service, &spec) || is_retried) &&
                         !spec_replaces(&service->spec, &spec);
        spec.restarts = pod_update_restarts(&pod, restarts_all);
        deploy->renewed[service - deploy->services] =
            service->removed || spec_change_at(store_level(deploy->apply->store), &service->spec,
                                               &spec) == SPEC_REPLACE;
        if (!str_equal(spec.image, service->spec.image))
            record_release(&auto_update_state_type, &service->auto_update);
        if (service_revise_among(deploy->apply, service, &spec, "deployed", deploy->services,
                                 deploy->services_n))
            deploy->touched[service - deploy->services] = true;
    }
    if (may_renew)
        slot_data_renew(deploy->apply, service);
    if (!deploy->fixed_first)
        return service_settle_addresses(deploy->apply, service, err);
    service_claim_addresses(deploy->apply, service);
    return 0;
}

static bool is_kept(const struct deploy *deploy, const char *name)
{
    for (size_t i = 0; i < deploy->change->keep_n; i++)
        if (str_equal(deploy->change->keep[i], name))
            return true;
    return find_given(deploy, name) != NULL;
}

static void prune(struct deploy *deploy)
{
    for (size_t i = 0; i < deploy->services_n; i++)
        if (!deploy->services[i].removed && !is_kept(deploy, deploy->services[i].name))
            service_mark_removed(deploy->apply, &deploy->services[i]);
}

/* All ports that the deploy gives up are free before it claims any. */
static int claim_ports(struct deploy *deploy, struct err *err)
{
    for (size_t i = 0; i < deploy->old_n; i++)
        if (deploy->touched[i])
            service_drop_ports(deploy->apply, deploy->services[i].id);
    for (size_t i = 0; i < deploy->services_n; i++) {
        if (!deploy->touched[i])
            continue;
        int rv = service_claim_ports(deploy->apply, &deploy->services[i], err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

/* The change's services that are @sidecars, or the others. Sidecars need their partner's count. */
static int deploy_given(struct deploy *deploy, bool sidecars, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < deploy->change->services_n && rv >= 0; i++)
        if (deploy->change->services[i].spec.sidecar == sidecars)
            rv = deploy_service(deploy, i, err);
    return rv;
}

/* A deploy may name a service without its sidecars. */
static void scale_other_sidecars(struct deploy *deploy)
{
    for (size_t i = 0; i < deploy->old_n; i++) {
        struct service *service = &deploy->services[i];
        const struct service *partner = find_partner(deploy, &service->spec);
        if (partner && sidecar_is_of(service, partner))
            apply_sidecars_follow_one(deploy->apply, service, partner);
    }
}

static int deploy_services(struct deploy *deploy, struct err *err)
{
    const struct change_stack_deploy *change = deploy->change;
    struct service *existing;
    store_list(deploy->apply->store, TABLE_SERVICE, BY_STACK_ID, deploy->stack.id, &existing,
               &deploy->services_n);
    deploy->old_n = deploy->services_n;
    size_t most = deploy->services_n + change->services_n;
    deploy->services = mem_resize(existing, most, sizeof(*existing));
    deploy->touched = mem_alloc(most, sizeof(bool));
    deploy->renewed = mem_alloc(most, sizeof(bool));
    cleanup_free bool *retried = deploy->retried = mem_alloc(most, sizeof(bool));
    for (size_t i = 0; i < deploy->old_n; i++)
        retried[i] = depends_is_retried(deploy->apply, &deploy->services[i], deploy->services,
                                        deploy->old_n);
    for (size_t i = 0; i < deploy->old_n; i++)
        heir_note(deploy->apply, change, find_given(deploy, deploy->services[i].name),
                  &deploy->services[i]);
    find_places(deploy);
    deploy->hooked = deploy_hooks_order(deploy->apply, change, deploy->services, deploy->old_n);
    deploy->fixed_first = store_level(deploy->apply->store) > LEVEL_FIRST;
    deploy->write_late = deploy->fixed_first && deploy->old_n == 0;
    int rv = deploy_given(deploy, false, err);
    if (rv < 0 || (rv = deploy_given(deploy, true, err)) < 0)
        return rv;
    scale_other_sidecars(deploy);
    for (size_t i = 0; i < change->services_n && deploy->fixed_first; i++) {
        struct service *service = &deploy->services[deploy->places[i]];
        if (service_settle_addresses(deploy->apply, service, err) < 0)
            return err->code;
        if (deploy->write_late && service->created_index == 0) /* it got no address */
            apply_put(deploy->apply, TABLE_SERVICE, service);
    }
    if (change->prune)
        prune(deploy);
    if (change->rollback.on)
        apply_rollback_withdraw(deploy->apply, change, deploy->services, deploy->services_n);
    else
        route_weights_reset(deploy->apply, change, deploy->services, deploy->services_n);
    depends_restart(deploy->apply, deploy->services, deploy->services_n, deploy->renewed,
                    change->rollback.on);
    rv = depends_validate(deploy->stack.name, deploy->services, deploy->services_n, err);
    if (rv == 0)
        rv = egress_check_services(deploy->apply->store, deploy->services, deploy->services_n, err);
    if (rv == 0)
        rv = claim_ports(deploy, err);
    for (size_t i = 0; i < change->services_n && change->rollback.on && rv == 0; i++) {
        depends_on_rollback(deploy->apply, &deploy->services[deploy->places[i]]);
        if (i == 0)
            deploy_hooks_on_rollback(deploy->apply, &deploy->services[0]);
    }
    if (rv == 0 && change->rollback.with_data)
        apply_data_rollback_settle(deploy->apply, deploy->services, deploy->services_n);
    contents_collect(deploy->apply, deploy->stack.name);
    return rv;
}

int apply_stack_deploy(struct apply *apply, const struct change_stack_deploy *change,
                       struct err *err)
{
    struct deploy deploy = {.apply = apply, .change = change};
    cleanup_free char *web_ports = store_web_port_owner(apply->store);
    int64_t first_new_id = apply->store->meta.last_id + 1;
    cleanup_recording struct recording recording = recording_begin(apply, change->name);
    int rv = check_names(&deploy, err);
    if (rv == 0)
        rv = deploy_hooks_check(change, err);
    if (rv == 0)
        rv = deploy_stack(&deploy, err);
    if (rv == 0 && !change->rollback.on)
        rv = apply_git_on_deploy(apply, change, err);
    if (rv == 0 && !change->rollback.on)
        kept_names_on_deploy(apply, change);
    if (rv == 0)
        rv = deploy_resources(&deploy, err);
    if (rv == 0)
        rv = deploy_services(&deploy, err);
    if (rv == 0)
        dns_claims_on_deploy(apply, &deploy.stack, deploy.services, deploy.services_n,
                             change->by_tenant);
    if (rv == 0)
        rv = apply_replication_deploy(apply, change, deploy.stack.id, first_new_id, err);
    if (rv == 0)
        rv = web_ports_check(apply, web_ports, err);
    if (rv == 0 && !change->rollback.on)
        apply_offsite_restores_on_deploy(apply, change->name);
    if (rv == 0)
        recording_end(apply, &recording, change);
    record_free_list(&service_type, deploy.services, deploy.services_n);
    record_free_list(&deploy_service_type, deploy.hooked, deploy.hooked ? change->services_n : 0);
    free(deploy.names);
    free(deploy.places);
    free(deploy.touched);
    free(deploy.renewed);
    free(deploy.remounts.names);
    record_release(&stack_type, &deploy.stack);
    return rv;
}

int apply_stack_remove(struct apply *apply, const struct change_stack_remove *change,
                       struct err *err)
{
    struct stack stack;
    const char *name = str_or_empty(change->name);
    if (store_find(apply->store, TABLE_STACK, name, &stack) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, name, "no such stack: %.80s",
                              name);
    struct service *services;
    size_t n;
    bool marked = false;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        if (!services[i].removed) {
            service_mark_removed(apply, &services[i]);
            marked = true;
        }
    if (marked) {
        /* A deploy that was planned before is refused. */
        stack.revision++;
        stack.updated_ms = apply->now_ms;
        apply_put(apply, TABLE_STACK, &stack);
        apply_event(apply, "stack", stack.name, "is being removed");
    }
    stack_collect(apply, stack.id);
    apply->made = stack.id;
    record_free_list(&service_type, services, n);
    record_release(&stack_type, &stack);
    return 0;
}
