/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/stackplan.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/plan/compose_settings.h"
#include "node/plan/dangers.h"
#include "node/plan/foresee.h"
#include "node/plan/layer_plan.h"
#include "node/plan/pin_rules.h"
#include "node/plan/prune.h"
#include "node/plan/sleep_plan.h"
#include "node/plan/storage_changes.h"
#include "node/plan/survival_plan.h"
#include "store/level.h"
#include "store/network/route.h"
#include "store/replication/replication.h"
#include "store/spec/lifecycle.h"
#include "store/spec/options.h"
#include "store/spec/sidecars.h"
#include "store/spec/spec_change.h"
#include "store/storage/storage.h"
#include "store/task/run_once.h"

static void add(struct plan_reply *reply, const char *action, char *object, const char *node,
                const char *detail)
{
    LIST_ADD(reply->items) = (struct plan_item){.action = str_copy(action),
                                                .object = object,
                                                .node = str_copy(node),
                                                .detail = str_copy(detail)};
}

/* The name is the same, the bits are others. */
static void describe_digest(const struct spec *a, const struct spec *b, struct buf *out)
{
    char digest[32];
    pin_short(str_or_empty(b->image_digest), digest);
    if (*str_or_empty(b->built.source))
        buf_printf(out, "%sa new build", out->len ? ", " : "");
    else if (str_equal(a->image, b->image))
        buf_printf(out, "%simage %s is now %s", out->len ? ", " : "", b->image,
                   *str_or_empty(b->image_digest) ? digest : "resolved by each node");
}

/* "command" and "command_set", which says that there is one, are one thing, and are neighbours. */
static void add_name(struct buf *out, const char *name)
{
    static const char set[] = "_set";
    size_t len = strlen(name);
    if (len > strlen(set) && strcmp(name + len - strlen(set), set) == 0)
        len -= strlen(set);
    bool said = out->len >= len && memcmp(out->data + out->len - len, name, len) == 0 &&
                (out->len == len || out->data[out->len - len - 1] == ' ');
    if (!said)
        buf_printf(out, "%s%.*s", out->len ? ", " : "", (int)len, name);
}

/* Mounts that differ only in their content are named: "files at /srv". */
static void describe_mounts(const struct spec *a, const struct spec *b, struct buf *out)
{
    bool other = a->mounts_n != b->mounts_n;
    for (size_t i = 0; i < a->mounts_n && !other; i++) {
        struct mount_spec mount = a->mounts[i];
        mount.digest = b->mounts[i].digest;
        other = !record_equal(&mount_spec_type, &mount, &b->mounts[i]);
        if (!other && !record_equal(&mount_spec_type, &mount, &a->mounts[i]))
            buf_printf(out, "%sfiles at %s", out->len ? ", " : "", mount.target);
    }
    if (other)
        add_name(out, "volumes");
}

/* The names of the variables that differ, as they are found. */
struct changed_names {
    struct buf text;
    size_t n;
};

static void note_changed(struct changed_names *names, const char *entry)
{
    enum {
        NAMED_MAX = 10,
    };
    if (names->n++ < NAMED_MAX)
        buf_printf(&names->text, "%s%.*s", names->text.len ? ", " : "", (int)strcspn(entry, "="),
                   entry);
    else if (names->n == NAMED_MAX + 1)
        buf_puts(&names->text, " and more");
}

static void put_changed(const char *field, struct changed_names *names, struct buf *out)
{
    add_name(out, field);
    if (names->n > 0)
        buf_printf(out, " (%s)", names->text.data);
    buf_release(&names->text);
}

/* "environment (LEVEL, PW)". Values are left out, since they may be passwords. */
static void describe_environment(const struct spec *a, const struct spec *b, struct buf *out)
{
    struct changed_names names = {BUF_INIT, 0};
    for (size_t i = 0; i < b->environment_n; i++)
        if (!names_include(a->environment, a->environment_n, b->environment[i]))
            note_changed(&names, str_or_empty(b->environment[i]));
    for (size_t i = 0; i < a->environment_n; i++) {
        const char *entry = str_or_empty(a->environment[i]);
        cleanup_free char *name = str_printf("%.*s", (int)strcspn(entry, "="), entry);
        if (!spec_variable_value(b, name))
            note_changed(&names, name);
    }
    put_changed("environment", &names, out);
}

static const struct content_ref *find_secret_variable(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->secrets_n; i++)
        if (str_equal(spec->secrets[i].variable, name))
            return &spec->secrets[i];
    return NULL;
}

/* Likewise for the secrets that are variables. */
static void describe_secrets(const struct spec *a, const struct spec *b, struct buf *out)
{
    struct changed_names names = {BUF_INIT, 0};
    for (const struct content_ref *s = b->secrets; s && s < b->secrets + b->secrets_n; s++) {
        const struct content_ref *was = find_secret_variable(a, s->variable);
        if (*str_or_empty(s->variable) && !(was && record_equal(&content_ref_type, was, s)))
            note_changed(&names, s->variable);
    }
    for (const struct content_ref *s = a->secrets; s && s < a->secrets + a->secrets_n; s++)
        if (*str_or_empty(s->variable) && !find_secret_variable(b, s->variable))
            note_changed(&names, s->variable);
    put_changed("secrets", &names, out);
}

static const char *name_in_compose(const struct field *f)
{
    const char *key = compose_settings_key(f->name);
    return f->type == &job_spec_type || !*str_or_empty(key) ? f->name : key;
}

/* Names of the fields in which two records differ, "image, environment"; of the options of a
 * container each by its own. */
static void differences(const struct record_type *type, const void *a, const void *b,
                        struct buf *out)
{
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        if (record_field_equal(f, a, b) || strcmp(f->name, "image_architectures") == 0 ||
            f->type == &built_image_type || f->type == &lifecycle_type)
            continue;
        if (type == &spec_type && strcmp(f->name, "image_digest") == 0)
            describe_digest(a, b, out);
        else if (type == &spec_type && strcmp(f->name, "environment") == 0)
            describe_environment(a, b, out);
        else if (type == &spec_type && strcmp(f->name, "secrets") == 0)
            describe_secrets(a, b, out);
        else if (f->type == &mount_spec_type)
            describe_mounts(a, b, out);
        else if (f->type == &container_options_type)
            differences(f->type, (const char *)a + f->offset, (const char *)b + f->offset, out);
        else if (type == &deploy_network_type)
            add_name(out, f->name);
        else
            add_name(out, name_in_compose(f));
    }
}

void spec_differences(const struct spec *a, const struct spec *b, struct buf *out)
{
    differences(&spec_type, a, b, out);
}

static const struct spec *given_spec(const struct change_stack_deploy *deploy, const char *service)
{
    for (size_t i = 0; i < deploy->services_n; i++)
        if (str_equal(deploy->services[i].name, service))
            return &deploy->services[i].spec;
    return NULL;
}

/* Earlier releases did not store container_name, expose or a written-out stop-first, and an
 * unchanged file is no update. */
static bool only_gains_description(const struct spec *old, const struct spec *new)
{
    struct spec named = lifecycle_adopt(old, new); /* shallow */
    if (!*str_or_empty(old->container_name))
        named.container_name = new->container_name;
    named.stops_first |= new->stops_first;
    if (old->exposed_n == 0) {
        named.exposed = new->exposed;
        named.exposed_n = new->exposed_n;
    }
    return !record_equal(&spec_type, old, new) && record_equal(&spec_type, &named, new);
}

/* A deploy of what an automatic rollback has restored ends the report of the failure. */
static bool only_clears_failure(const struct service *old, const struct service *new)
{
    struct service cleared = *old; /* shallow */
    cleared.rollout_message = new->rollout_message;
    cleared.modified_index = new->modified_index;
    return record_equal(&service_type, &cleared, new);
}

static bool has_changed_sidecar(const struct plan_states *states, const struct service *service)
{
    struct service *all;
    size_t n;
    bool found = false;
    store_list(states->after, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &all, &n);
    for (size_t i = 0; i < n; i++)
        found |=
            all[i].modified_index == service->modified_index &&
            (sidecar_has_left(&all[i], service) || spec_needs_sidecar(&service->spec, all[i].name));
    record_free_list(&service_type, all, n);
    return found;
}

static void compare_service(struct plan_reply *reply, const struct change_stack_deploy *deploy,
                            const struct service *old, const struct service *new,
                            const struct plan_states *states)
{
    char *object = str_printf("%s.%s", new->stack, new->name);
    const struct spec *given = given_spec(deploy, new->name);
    char detail[64];
    if (old && old->removed && new->removed) {
        free(object);
        return;
    }
    if (!old || old->removed) {
        add(reply, "create", object, "", new->spec.image);
    } else if (new->removed) {
        add(reply, "remove", object, "", "");
    } else if (!given) {
        add(reply, "leave", object, "",
            prune_spares(states->after, new) ? "a one-off command that has not ended"
            : deploy->prune                  ? "not in the file"
                                             : "not in the file; use --prune to remove it");
        return;
    } else if (new->revision != old->revision) {
        cleanup_buf struct buf changed = BUF_INIT;
        cleanup_buf struct buf causes = BUF_INIT;
        struct spec spec = new->spec; /* borrowed */
        /* That it has turned out to be a worker is no change of its file. */
        spec.restart.implicit = (deploy->rollback.on ? &old->spec : given)->restart.implicit;
        if (spec.restarts != old->spec.restarts)
            storage_plan_restart_causes(states, old, deploy->renew_volumes, &causes);
        if (spec.restarts != old->spec.restarts && causes.len == 0 && spec_is_hook(&spec))
            buf_puts(&causes, "a new run");
        if (spec.restarts != old->spec.restarts && causes.len == 0 &&
            has_changed_sidecar(states, new))
            buf_puts(&causes, "a changed sidecar");
        if (spec.restarts != old->spec.restarts && causes.len == 0 &&
            str_equal(new->cause, CAUSE_DEPLOYED) &&
            (spec_may_complete(&spec) || old->rollout == ROLLOUT_PAUSED))
            buf_puts(&causes, "another attempt");
        if (causes.len > 0)
            spec.restarts = old->spec.restarts;
        differences(&spec_type, &old->spec, &spec, &changed);
        if (causes.len > 0)
            buf_printf(&changed, "%s%s", changed.len > 0 ? ", " : "", causes.data);
        if (spec_change_at(LEVEL_KNOWN, &old->spec, &new->spec) < SPEC_REPLACE)
            buf_puts(&changed, "; no tasks are replaced");
        add(reply, "update", object, "", changed.data);
    } else if (new->spec.replicas != old->spec.replicas) {
        snprintf(detail, sizeof(detail), "%lld -> %lld replicas", (long long)old->spec.replicas,
                 (long long)new->spec.replicas);
        add(reply, "scale", object, "", detail);
    } else if (new->weights_n != old->weights_n) {
        add(reply, "update", object, "", "weight from the file; no tasks are replaced");
    } else if (new->modified_index != old->modified_index && !only_clears_failure(old, new) &&
               !only_gains_description(&old->spec, &new->spec)) {
        add(reply, "update", object, "", "settings that need no restart");
        reply->items[reply->items_n - 1].settings_only = true;
    } else {
        add(reply, "keep", object, "", "");
        return;
    }
    reply->changes = true;
}

/* Say when the hook @new runs, if the deploy gives it a revision. @old may be NULL. */
static void describe_hook(struct plan_reply *reply, const struct service *old,
                          const struct service *new)
{
    const enum hook_turn turn = new->spec.lifecycle.hook.turn;
    if (turn != TURN_NONE && (!old || old->revision != new->revision))
        add(reply, "hook", str_printf("%s.%s", new->stack, new->name), "",
            turn == TURN_SKIPPED ? "does not run in this deploy" : hook_turn_names[turn]);
}

static bool has_address(const struct service *service, const struct route_spec *route)
{
    for (size_t i = 0; service && !service->removed && i < service->spec.routes_n; i++)
        if (route_compare(&service->spec.routes[i], route) == 0)
            return true;
    return false;
}

/* The web addresses of @service that @but, which may be NULL, does not have. */
static void add_addresses(struct plan_reply *reply, const char *action,
                          const struct service *service, const struct service *but)
{
    for (size_t i = 0; service && !service->removed && i < service->spec.routes_n; i++) {
        const struct route_spec *route = &service->spec.routes[i];
        cleanup_free char *url = route_url(route);
        cleanup_buf struct buf detail = BUF_INIT;
        if (*str_or_empty(route->redirect))
            buf_printf(&detail, "%s -> %s", url, route->redirect);
        else
            buf_printf(&detail, "%s -> port %" PRId64, url, route->port);
        if (route->weight != 0)
            buf_printf(&detail, ", weight %" PRId64, route->weight > 0 ? route->weight : 0);
        if (!has_address(but, route))
            add(reply, action, str_printf("%s.%s", service->stack, service->name), "", detail.data);
    }
}

static void compare_services(struct plan_reply *reply, struct store *old, struct store *new,
                             const struct change_stack_deploy *deploy, bool with_settings)
{
    const struct plan_states states = {.before = old, .after = new};
    struct service *services;
    size_t n;
    store_list(new, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        struct service before;
        if (!str_equal(services[i].stack, deploy->name))
            continue;
        bool known = store_get(old, TABLE_SERVICE, services[i].id, &before) == 0;
        compare_service(reply, deploy, known ? &before : NULL, &services[i], &states);
        if (with_settings && !services[i].removed)
            compose_settings_diff(deploy->name, services[i].name,
                                  known && !before.removed ? &before.spec : NULL, &services[i].spec,
                                  reply);
        describe_hook(reply, known ? &before : NULL, &services[i]);
        add_addresses(reply, "serve", &services[i], NULL);
        add_addresses(reply, "withdraw", known ? &before : NULL, &services[i]);
        if (known)
            record_release(&service_type, &before);
    }
    record_free_list(&service_type, services, n);
}

static const char *describe_conversion(const struct volume *volume)
{
    const bool waits = !volume_is_replicated(volume) && volume->home_node_id != 0 &&
                       volume->copies == REPLICATION_COPIES;
    if (waits || volume->replication.phase == REPLICATION_PREPARING)
        return "when its two copies are ready, its files are copied, and its services stop once";
    if (replication_has_data(&volume->replication) && replication_converts_to(volume))
        return "it loses its second copy; its files are copied, and its services stop once";
    return volume->copies == REPLICATION_COPIES ? "it has two copies from now on"
                                                : "it keeps its one copy";
}

static void compare_volume(struct plan_reply *reply, const struct volume *old,
                           const struct volume *new)
{
    const struct replication *was = &old->replication, *is = &new->replication;
    size_t before = reply->items_n;
    if (is->phase != was->phase ||
        (old->copies == REPLICATION_COPIES) != (new->copies == REPLICATION_COPIES) ||
        !str_equal(str_or_empty(is->conversion_error), str_or_empty(was->conversion_error)))
        add(reply, "convert", str_copy(new->name), "", describe_conversion(new));
    if (volume_size(old->options, old->options_n) != volume_size(new->options, new->options_n))
        add(reply, "resize", str_copy(new->name), "", "its size limit changes");
    if (old->min_bytes != new->min_bytes)
        add(reply, "resize", str_copy(new->name), "", "its min-size changes");
    if (!str_equal(str_or_empty(old->backup), str_or_empty(new->backup)))
        add(reply, "update", str_copy(new->name), "", "backup schedule");
    /* The services that mount it have items for its options. */
    if (!reply->changes && reply->items_n == before && !storage_same_mount(old, new))
        add(reply, "update", str_copy(new->name), "", "driver_opts");
    if (!record_equal(&volume_type,
                      &(struct volume){.labels = old->labels, .labels_n = old->labels_n},
                      &(struct volume){.labels = new->labels, .labels_n = new->labels_n}))
        add(reply, "update", str_copy(new->name), "", "labels");
    reply->changes |= reply->items_n > before;
}

static void compare_volumes(struct plan_reply *reply, struct store *old, struct store *new)
{
    struct volume *volumes;
    size_t n;
    store_list(new, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(volume) struct volume before = {0};
        if (store_get(old, TABLE_VOLUME, volumes[i].id, &before) == 0)
            compare_volume(reply, &before, &volumes[i]);
    }
    record_free_list(&volume_type, volumes, n);
}

/* What a file says about @network. The result borrows from it. */
static struct deploy_network settings_of_network(const struct network *network)
{
    return (struct deploy_network){.ipv6 = *str_or_empty(network->prefix6),
                                   .prefix6 = network->own_range6 ? network->prefix6 : NULL,
                                   .ip_range = network->ip_range,
                                   .internal = network->internal,
                                   .attachable = network->attachable,
                                   .lan = network->lan,
                                   .labels = network->labels,
                                   .labels_n = network->labels_n};
}

/* A new network goes without saying if it comes with the services that use it. */
static void compare_networks(struct plan_reply *reply, struct store *old, struct store *new)
{
    const bool changes_services = reply->changes;
    struct network *networks;
    size_t n;
    store_list(new, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(network) struct network before = {0};
        cleanup_buf struct buf changed = BUF_INIT;
        const bool is_known = store_get(old, TABLE_NETWORK, networks[i].id, &before) == 0;
        const struct deploy_network was = settings_of_network(&before);
        const struct deploy_network is = settings_of_network(&networks[i]);
        differences(&deploy_network_type, &was, &is, &changed);
        if (is_known ? changed.len == 0 : changes_services)
            continue;
        cleanup_free char *detail =
            str_printf("network%s%s", changed.len > 0 ? ": " : "", str_or_empty(changed.data));
        add(reply, is_known ? "update" : "create", str_copy(networks[i].name), "", detail);
        reply->changes = true;
    }
    record_free_list(&network_type, networks, n);
}

static int make_plan(struct store *store, const struct change_stack_deploy *deploy, bool brief,
                     const struct plan_order *order, struct plan_reply *ret_reply, struct err *err)
{
    const struct plan_facts *facts = order->facts;
    struct store *copy;
    int64_t now_ms = clock_wall_ms();
    int rv = foresee_copy(store, &copy, err);
    if (rv < 0)
        return rv;
    rv = foresee_apply(copy, now_ms, CHANGE_STACK_DEPLOY, deploy, err);
    if (rv == 0) {
        compare_services(ret_reply, store, copy, deploy, !brief || deploy->rollback.on);
        compare_volumes(ret_reply, store, copy);
        compare_networks(ret_reply, store, copy);
        const struct plan_states states = {.before = store, .after = copy};
        dangers_compare(&states, facts ?: order->survey, deploy->name, ret_reply);
        layer_plan_deploy(&states, deploy->name, facts ?: order->survey, ret_reply);
        if (facts)
            layer_plan_exposure(&states, deploy->name, facts, ret_reply);
        if (order->request)
            dangers_find_unset(&states, order->survey, order->request, ret_reply);
        bool rests = facts && foresee_rest(copy, facts);
        if (!brief) {
            foresee_tasks(store, copy, deploy->name, ret_reply);
            sleep_plan(copy, deploy->name, ret_reply);
        }
        if (facts)
            survival_plan(&states, rests, deploy->name, facts, ret_reply);
    }
    store_free(copy);
    return rv;
}

int stack_plan(struct store *store, const struct change_stack_deploy *deploy, bool brief,
               struct plan_reply *ret_reply, struct err *err)
{
    return make_plan(store, deploy, brief, &(struct plan_order){0}, ret_reply, err);
}

int stack_plan_request(struct store *store, const struct plan_order *order,
                       struct plan_reply *reply, struct err *err)
{
    return make_plan(store, order->change, !order->facts, order, reply, err);
}
