/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/compose_settings.h"

#include "base/base.h"
#include "base/text/str_shorten.h"
#include "node/plan/mask_passwords.h"

enum {
    CHANGES_MAX = 1000,
    CHANGE_BYTES = 300,
};

/*
 * The Compose key of a field, by its path in struct spec; "" hides it. A key that begins with a dot
 * continues that of the parent, and so does the name of an inner field that has no row. Each field
 * of the spec and of its options needs a row, or a place in same_names.
 */
static const struct {
    const char *path;
    const char *key;
} setting_keys[] = {
    {"entrypoint_set", ""},
    {"command_set", ""},
    {"swarm", ""},
    {"stop_grace_ms", "stop_grace_period"},
    {"routes", "x-wherry.ingress"},
    {"service_ports", "x-wherry.service-ports"},
    {"names", "x-wherry.names"},
    {"domains", "x-wherry.domains"},
    {"mounts", "volumes"},
    {"restart.condition", "restart"},
    {"restart.delay_ms", "deploy.restart_policy.delay"},
    {"restart.max_attempts", "deploy.restart_policy.max_attempts"},
    {"restart.window_ms", "deploy.restart_policy.window"},
    {"restart.max_delay_ms", "x-wherry.backoff.max"},
    {"restart.implicit", ""},
    {"health", "healthcheck"},
    {"health.on_unhealthy", "x-wherry.on-unhealthy"},
    {"health.readiness", ""},
    {"mode", "deploy.mode"},
    {"replicas", "deploy.replicas"},
    {"constraints", "deploy.placement.constraints"},
    {"max_per_node", "deploy.placement.max_replicas_per_node"},
    {"spread", "deploy.placement.preferences"},
    {"reservations", "deploy.resources.reservations"},
    {"reservations.cpu_milli", ".cpus"},
    {"limits", "deploy.resources.limits"},
    {"limits.cpu_milli", ".cpus"},
    {"resources", "deploy.resources.reservations.generic_resources"},
    {"update", "deploy.update_config"},
    {"update.failure", ".failure_action"},
    {"update.max_failure_permille", ".max_failure_ratio"},
    {"update.prefers_start_first", ""},
    {"rollback", "deploy.rollback_config"},
    {"rollback.failure", ".failure_action"},
    {"rollback.max_failure_permille", ".max_failure_ratio"},
    {"rollback.prefers_start_first", ""},
    {"image_digest", ""},
    {"image_architectures", ""},
    {"built", ""},
    {"auto_update", "x-wherry.update"},
    {"auto_update.base", ""},
    {"job", "x-wherry"},
    {"pre_start.image_digest", ""},
    {"scratch", "x-wherry.scratch"},
    {"endpoint_mode", "deploy.endpoint_mode"},
    {"single", "x-wherry.single"},
    {"lease_ms", "x-wherry.single.lease"},
    {"failover_ms", "x-wherry.failover"},
    {"drain_ms", "x-wherry.drain"},
    {"rollout_deadline_ms", "x-wherry.rollout-deadline"},
    {"no_rebalance", "x-wherry.rebalance"},
    {"wants_rebalance", "x-wherry.rebalance"},
    {"no_affinity", "x-wherry.affinity"},
    {"restarts", ""},
    {"on_change", "x-wherry.on-change"},
    {"network_of", "network_mode"},
    {"network_stack", ""},
    {"shares_host_network", ""},
    {"solo", ""},
    {"docker", "x-wherry.docker"},
    {"sidecar", "x-wherry.sidecar"},
    {"egress", "x-wherry.egress"},
    {"partner", ""},
    {"pid_of", "pid"},
    {"ipc_of", "ipc"},
    {"exposed", "expose"},
    {"backup", "x-wherry.backup"},
    {"autoscale", "x-wherry.autoscale"},
    {"autoscale.cpu_percent", ".cpu"},
    {"stateful", "x-wherry.stateful"},
    {"stateful.on", "x-wherry.stateful"},
    {"stateful.volumes", ""},
    {"liveness", "x-wherry.liveness"},
    {"startup", "x-wherry.startup"},
    {"expand", "x-wherry.expand"},
    {"sleep", "x-wherry.sleep"},
    {"sleep.ignored", ".ignore-ports"},
    {"prefer_site", "x-wherry.prefer"},
    {"stops_first", "deploy.update_config.order"},
    {"templates", ""},
    {"lifecycle", "x-wherry"},
    {"lifecycle.early_sidecars", ".start-after"},
    {"lifecycle.hook.turn", ""},
    {"lifecycle.hook.weight", "x-wherry.hook-weight"},
    {"lifecycle.awaited_hooks", ""},
    {"routes.tls", ".certificate"},
    {"routes.redirect", ".redirects-to"},
    {"routes.rules.page", ".maintenance-page"},
    {"depends_on.optional", ".required"},
    {"networks.full", ""},
    {"networks.address", ".ipv4_address"},
    {"networks.address6", ".ipv6_address"},
    {"networks.mac", ".mac_address"},
    {"networks.interface", ".interface_name"},
    {"shm_bytes", "shm_size"},
    {"device_rules", "device_cgroup_rules"},
    {"no_new_privileges", "security_opt.no-new-privileges"},
    {"seccomp", "security_opt.seccomp"},
    {"apparmor", "security_opt.apparmor"},
    {"userns", "userns_mode"},
    {"memswap_bytes", "memswap_limit"},
    {"swappiness_set", "mem_swappiness"},
    {"reserved_bytes", "mem_reservation"},
    {"blkio", "blkio_config"},
    {"storage_bytes", "storage_opt.size"},
    {"network_host", "network_mode"},
    {"device_requests", "gpus"},
    {"unset_env", ""},
};

static const char same_names[] =
    " image entrypoint command environment labels user working_dir hostname stop_signal read_only"
    " ports networks links restart depends_on pull_policy platform pre_start post_start pre_stop"
    " configs secrets container_name group_add domainname extra_hosts dns dns_search dns_opt tmpfs"
    " cap_add cap_drop privileged devices sysctls ulimits init stdin_open tty pid ipc uts cgroup"
    " cpuset cpu_shares oom_score_adj oom_kill_disable logging runtime annotations ";

/* The switches whose value in a file is not "true". */
static const struct {
    const char *name;
    const char *value;
} switch_values[] = {
    {"no_rebalance", "false"}, {"no_affinity", "false"},      {"optional", "false"},
    {"prefer_site", "site"},   {"stops_first", "stop-first"}, {"network_host", "host"},
};

static bool is_among(const char *name, const char *words)
{
    cleanup_free char *word = str_printf(" %s ", name);
    return strstr(words, word);
}

static const char *find_key(const char *path)
{
    for (size_t i = 0; i < ARRAY_SIZE(setting_keys); i++)
        if (strcmp(setting_keys[i].path, path) == 0)
            return setting_keys[i].key;
    return NULL;
}

const char *compose_settings_key(const char *name)
{
    return is_among(name, same_names) ? name : find_key(name);
}

/* The key of the field at @path, whose parent has the key @parent, as a new string. */
static char *key_of(const char *path, const char *parent)
{
    static const char *const units[] = {"_ms", "_bytes", "_milli"};
    const char *key = find_key(path), *dot = strrchr(path, '.');
    if (key && *key != '.')
        return str_copy(key);
    char *name = str_copy(key ? key + 1 : dot ? dot + 1 : path);
    for (size_t i = 0; i < ARRAY_SIZE(units); i++)
        if (str_ends(name, units[i]))
            name[strlen(name) - strlen(units[i])] = '\0';
    if (str_starts(parent, "x-wherry") || str_starts(path, "routes."))
        for (char *c = name; (c = strchr(c, '_'));)
            *c = '-';
    char *whole = str_printf("%s%s%s", parent, *parent ? "." : "", name);
    free(name);
    return whole;
}

/* --- values ----------------------------------------------------------------------------------- */

struct describing {
    const char *stack;
    const struct spec *spec;
    struct service_setting *items;
    size_t items_n;
};

static void put_in_units(int64_t n, const int64_t *factors, const char *const *units,
                         struct buf *out)
{
    while (n % *factors != 0)
        factors++, units++;
    buf_printf(out, "%" PRId64 "%s", n / *factors, *units);
}

static void put_number(const char *name, int64_t n, struct buf *out)
{
    if (str_ends(name, "_ms") && n < 0)
        buf_puts(out, str_equal(name, "failover_ms") ? "never" : "0s");
    else if (str_ends(name, "_ms"))
        put_in_units(n, (const int64_t[]){3600000, 60000, 1000, 1},
                     (const char *const[]){"h", "m", "s", "ms"}, out);
    else if (str_ends(name, "_bytes"))
        put_in_units(n, (const int64_t[]){1 << 30, 1 << 20, 1 << 10, 1},
                     (const char *const[]){"G", "M", "K", ""}, out);
    else if (str_ends(name, "_milli") || str_ends(name, "_permille"))
        buf_printf(out, "%.10g", (double)n / 1000);
    else if (str_equal(name, "mode"))
        buf_printf(out, "0%" PRIo64, (uint64_t)n);
    else if (str_equal(name, "swappiness_set"))
        buf_printf(out, "%" PRId64, n - 1);
    else
        buf_printf(out, "%" PRId64, str_equal(name, "weight") && n < 0 ? 0 : n);
}

static const char *switch_value(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(switch_values); i++)
        if (strcmp(switch_values[i].name, name) == 0)
            return switch_values[i].value;
    return "true";
}

static const char *enum_value(const struct field *f, int value)
{
    if (f->names == restart_condition_names && value == RESTART_NONE)
        return "no";
    if (f->names == init_choice_names)
        return value == INIT_YES ? "true" : "false";
    return f->names[value];
}

static void put_command(char *const *words, size_t n, struct buf *out)
{
    for (size_t i = 0; i < n; i++) {
        const char *word = str_or_empty(words[i]);
        const char *quote = *word && !strpbrk(word, " \t\n") ? "" : strchr(word, '\'') ? "\"" : "'";
        buf_printf(out, "%s%s%s%s", i > 0 ? " " : "", quote, word, quote);
    }
}

/* "data" for the stack's volume "app_data", and "key" for its secret "app_key@3". */
static void put_own_name(const struct describing *d, const char *name, struct buf *out)
{
    const size_t len = strlen(d->stack);
    name = str_or_empty(name);
    if (strncmp(name, d->stack, len) == 0 && name[len] == '_')
        name += len + 1;
    buf_append(out, name, strcspn(name, "@"));
}

static void put_port(const struct port_spec *port, struct buf *out)
{
    if (*str_or_empty(port->host_ip))
        buf_printf(out, strchr(port->host_ip, ':') ? "[%s]:" : "%s:", port->host_ip);
    if (port->published != 0)
        buf_printf(out, "%" PRId64 ":", port->published);
    buf_printf(out, "%" PRId64, port->target);
    if (port->protocol != PROTOCOL_TCP)
        buf_printf(out, "/%s", protocol_names[port->protocol]);
    if (port->mode == PORT_HOST)
        buf_puts(out, ", mode: host");
}

static void put_mount(const struct describing *d, const struct mount_spec *mount, struct buf *out)
{
    if (mount->kind == MOUNT_VOLUME)
        put_own_name(d, *str_or_empty(mount->per_replica) ? mount->per_replica : mount->source,
                     out);
    else
        buf_puts(out, str_or_empty(mount->source));
    buf_printf(out, "%s%s%s", out->len > 0 ? ":" : "", str_or_empty(mount->target),
               mount->read_only ? ":ro" : "");
    if (*str_or_empty(mount->subpath))
        buf_printf(out, ", subpath: %s", mount->subpath);
}

static void put_content(const struct describing *d, const struct content_ref *ref, struct buf *out)
{
    put_own_name(d, ref->source, out);
    if (*str_or_empty(ref->variable))
        buf_printf(out, ", env: %s", ref->variable);
    else
        buf_printf(out, ", target: %s", str_or_empty(ref->target));
}

static void add_fields(struct describing *d, const struct record_type *type, const void *record,
                       const char *path, const char *parent);

/* The first field of an item says what it is about, so it needs no key. */
static void put_fields(const struct describing *d, const struct record_type *type, const void *item,
                       const char *path, struct buf *out)
{
    struct describing inner = {.stack = d->stack, .spec = d->spec};
    add_fields(&inner, type, item, path, "");
    for (size_t i = 0; i < inner.items_n; i++) {
        const struct service_setting *s = &inner.items[i];
        if (i == 0 && out->len == 0 && !record_field_is_empty(&type->fields[0], item))
            buf_puts(out, s->value);
        else
            buf_printf(out, "%s%s: %s", out->len > 0 ? ", " : "", s->key, s->value);
    }
    record_free_list(&service_setting_type, inner.items, inner.items_n);
}

static void put_route(const struct describing *d, struct route_spec route, struct buf *out)
{
    buf_puts(out, str_or_empty(route.host));
    if (route.port != 0)
        buf_printf(out, ":%" PRId64, route.port);
    buf_puts(out, str_or_empty(route.path));
    route.host = route.path = NULL;
    route.port = 0;
    if (route.tls == ROUTE_TLS_SECRET)
        route.tls = ROUTE_TLS_ACME; /* the secret's name says it */
    put_fields(d, &route_spec_type, &route, "routes", out);
}

/* An item of a list, in Compose's short syntax where there is one. */
static void put_item(const struct describing *d, const struct record_type *type, const void *item,
                     const char *path, struct buf *out)
{
    const struct pair *pair = item;
    const struct constraint *constraint = item;
    if (type == &pair_type)
        buf_printf(out, "%s=%s", str_or_empty(pair->key), str_or_empty(pair->value));
    else if (type == &constraint_type)
        buf_printf(out, "%s %s %s", str_or_empty(constraint->key),
                   constraint->negated ? "!=" : "==", str_or_empty(constraint->value));
    else if (type == &port_spec_type)
        put_port(item, out);
    else if (type == &mount_spec_type)
        put_mount(d, item, out);
    else if (type == &content_ref_type)
        put_content(d, item, out);
    else if (type == &route_spec_type)
        put_route(d, *(const struct route_spec *)item, out);
    else
        put_fields(d, type, item, path, out);
}

/* --- settings --------------------------------------------------------------------------------- */

/* Empties @value. */
static void add_setting(struct describing *d, const char *key, struct buf *value, bool is_pair)
{
    const char *text = str_or_empty(value->data);
    cleanup_free char *masked = mask_passwords(d->spec, text, is_pair);
    LIST_ADD(d->items) =
        (struct service_setting){.key = str_copy(key),
                                 .value = str_copy(text),
                                 .masked = str_equal(masked, text) ? NULL : steal(&masked)};
    buf_release(value);
}

static void add_list(struct describing *d, const struct field *f, const void *record,
                     const char *path, const char *key)
{
    const char *items = *(const char *const *)((const char *)record + f->offset);
    char *const *texts = (char *const *)(const void *)items;
    const size_t n = *(const size_t *)((const char *)record + f->count_offset);
    struct buf value = BUF_INIT;
    if (is_among(f->name, " command entrypoint test dump restore ")) {
        put_command(texts, n, &value);
        add_setting(d, key, &value, false);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        if (f->kind == FIELD_KIND_STRINGS)
            buf_puts(&value, str_or_empty(texts[i]));
        else
            put_item(d, f->type, items + i * f->type->size, path, &value);
        add_setting(d, key, &value, f->type == &pair_type || str_equal(f->name, "environment"));
    }
}

static void add_field(struct describing *d, const struct field *f, const void *record,
                      const char *path, const char *key)
{
    const void *at = (const char *)record + f->offset;
    struct buf value = BUF_INIT;
    switch (f->kind) {
    case FIELD_KIND_STRING:
        if (is_among(path, " routes.certificate routes.rules.auth routes.rules.page "))
            put_own_name(d, *(char *const *)at, &value);
        else
            buf_printf(&value, "%s%s", str_equal(path, "network_of") ? "service:" : "",
                       *(char *const *)at);
        break;
    case FIELD_KIND_INT:
        put_number(f->name, *(const int64_t *)at, &value);
        break;
    case FIELD_KIND_BOOL:
        buf_puts(&value, switch_value(f->name));
        break;
    case FIELD_KIND_ENUM:
        buf_puts(&value, enum_value(f, *(const int *)at));
        break;
    case FIELD_KIND_BYTES:
        return;
    case FIELD_KIND_RECORD:
        add_fields(d, f->type, at, path, key);
        return;
    case FIELD_KIND_LIST:
    case FIELD_KIND_STRINGS:
        add_list(d, f, record, path, key);
        return;
    }
    add_setting(d, key, &value, false);
}

/* Three keys of a file fill the same field. */
static const char *key_of_check(const struct health_spec *health)
{
    return health->readiness                ? "x-wherry.readiness"
           : health->probe != PROBE_COMMAND ? "x-wherry.probe"
                                            : "healthcheck";
}

static void add_fields(struct describing *d, const struct record_type *type, const void *record,
                       const char *path, const char *parent)
{
    for (const struct field *f = type->fields; f < type->fields + type->fields_n; f++) {
        if (record_field_is_empty(f, record))
            continue;
        cleanup_free char *inner = str_printf("%s%s%s", path, *path ? "." : "", f->name);
        cleanup_free char *key = key_of(inner, parent);
        /* A file has the keys of these two records beside those of their parents. */
        if (f->type == &container_options_type)
            add_field(d, f, record, "", "");
        else if (f->type == &route_rules_type)
            add_field(d, f, record, inner, parent);
        else if (str_equal(inner, "health"))
            add_field(d, f, record, inner, key_of_check(&d->spec->health));
        else if (*key && !(f->kind == FIELD_KIND_BOOL && str_ends(f->name, "_set")) &&
                 f->names != image_check_use_names)
            add_field(d, f, record, inner, key);
    }
}

/* What the Compose reader fills in where a file says nothing. The result borrows from @spec. */
static struct spec without_defaults(const struct spec *spec)
{
    struct spec s = *spec;
    const struct attachment *first = s.networks;
    if (s.networks_n == 1 &&
        record_equal(&attachment_type, first, &(struct attachment){.network = (char[]){"default"}}))
        s.networks_n = 0;
    if (s.replicas == 1)
        s.replicas = 0;
    if (s.health.image_check == IMAGE_CHECK_ON || s.health.readiness)
        s.health.on_unhealthy = UNHEALTHY_RESTART;
    if (s.restart.implicit)
        s.restart = (struct restart_policy){0};
    if (*str_or_empty(s.built.source)) {
        s.image = NULL;
        s.pull_policy = PULL_MISSING;
    }
    return s;
}

void compose_settings_list(const char *stack, const struct spec *spec,
                           struct service_setting **list, size_t *n)
{
    const struct spec written = without_defaults(spec);
    struct describing d = {.stack = stack, .spec = spec, .items = *list, .items_n = *n};
    add_fields(&d, &spec_type, &written, "", "");
    if (spec->mode == MODE_REPLICATED && spec->replicas == 0)
        LIST_ADD(d.items) =
            (struct service_setting){.key = str_copy("deploy.replicas"), .value = str_copy("0")};
    *list = d.items;
    *n = d.items_n;
}

/* --- differences ------------------------------------------------------------------------------ */

static bool has_setting(const struct describing *d, const struct service_setting *s, size_t likely)
{
    for (size_t i = 0; i < d->items_n; i++) {
        const struct service_setting *other = &d->items[(i + likely) % d->items_n];
        if (str_equal(other->value, s->value) && str_equal(other->key, s->key))
            return true;
    }
    return false;
}

static void add_missing(const struct describing *of, const struct describing *in, const char *name,
                        bool is_added, struct plan_reply *plan)
{
    for (size_t i = 0; i < of->items_n && plan->settings_n < CHANGES_MAX; i++) {
        const struct service_setting *s = &of->items[i];
        char value[CHANGE_BYTES];
        if (has_setting(in, s, i))
            continue;
        str_shorten(value, sizeof(value), s->masked ?: s->value);
        LIST_ADD(plan->settings) =
            (struct setting_change){.object = str_printf("%s.%s", of->stack, name),
                                    .is_added = is_added,
                                    .key = str_copy(s->key),
                                    .value = str_copy(value)};
    }
}

void compose_settings_diff(const char *stack, const char *name, const struct spec *from,
                           const struct spec *to, struct plan_reply *plan)
{
    struct describing before = {.stack = stack}, after = {.stack = stack};
    if (plan->settings_n >= CHANGES_MAX)
        return;
    if (from)
        compose_settings_list(stack, from, &before.items, &before.items_n);
    compose_settings_list(stack, to, &after.items, &after.items_n);
    add_missing(&before, &after, name, false, plan);
    add_missing(&after, &before, name, true, plan);
    record_free_list(&service_setting_type, before.items, before.items_n);
    record_free_list(&service_setting_type, after.items, after.items_n);
}
