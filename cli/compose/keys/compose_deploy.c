/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "cli/compose/compose_tree.h"
#include "cli/compose/keys/compose_container.h"

enum {
    CONSTRAINTS_MAX = 64,
    ATTEMPTS_MAX = 1000000,
    PIDS_MAX = 1 << 22, /* what Linux can count at most */
};

static struct compose_draft *draft_of(void *object)
{
    return object;
}

static struct spec *spec_of(void *object)
{
    return &draft_of(object)->service->spec;
}

/* --- restart ------------------------------------------------------------------------------- */

void compose_read_restart(struct reader *r, const struct yaml *value, void *object)
{
    struct restart_policy *policy = &spec_of(object)->restart;
    if (value->kind == YAML_NULL)
        return;
    draft_of(object)->restart = value;
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    if (strcmp(text, "no") == 0 || strcasecmp(text, "false") == 0 || strcmp(text, "none") == 0) {
        policy->condition = RESTART_NONE;
    } else if (strcmp(text, "always") == 0 || strcmp(text, "any") == 0 ||
               strcmp(text, "unless-stopped") == 0) {
        policy->condition = RESTART_ANY;
    } else if (strcmp(text, "on-failure") == 0) {
        policy->condition = RESTART_ON_FAILURE;
    } else if (str_starts(text, "on-failure:") &&
               compose_number(text + strlen("on-failure:"), 0, ATTEMPTS_MAX,
                              &policy->max_attempts)) {
        policy->condition = RESTART_ON_FAILURE;
    } else {
        compose_error(r, value,
                      "'%.64s' must be \"no\", always, on-failure, on-failure:N or unless-stopped",
                      text);
    }
}

/* The words of restart: are taken here too. */
static void read_condition(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    int choice = str_equal(text, "always") || str_equal(text, "unless-stopped") ? RESTART_ANY
                 : str_equal(text, "no")                                        ? RESTART_NONE
                                         : compose_read_choice(r, value, restart_condition_names);
    if (choice >= 0)
        draft_of(object)->policy.condition = (enum restart_condition)choice;
}

static const struct compose_key restart_keys[] = {
    {"condition", .read = read_condition},
    {"delay", IN(struct compose_draft, policy.delay_ms, VALUE_DURATION)},
    {"max_attempts", IN(struct compose_draft, policy.max_attempts, VALUE_NUMBER), .min = 0,
     .max = ATTEMPTS_MAX},
    {"window", IN(struct compose_draft, policy.window_ms, VALUE_DURATION)},
};

static void read_restart_policy(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind != YAML_NULL)
        draft_of(object)->restart_policy = value;
    compose_section(r, value, restart_keys, ARRAY_SIZE(restart_keys), object);
}

/* --- resources ----------------------------------------------------------------------------- */

static void read_cpus(struct reader *r, const struct yaml *value, void *object)
{
    compose_read_milli(r, value, &((struct resources *)object)->cpu_milli);
}

static void read_memory(struct reader *r, const struct yaml *value, void *object)
{
    compose_read_size(r, value, &((struct resources *)object)->memory_bytes);
}

/* Who writes 512 means megabytes. */
static void read_memory_limit(struct reader *r, const struct yaml *value, void *object)
{
    int64_t bytes;
    if (!compose_read_size(r, value, &bytes))
        return;
    if (bytes > 0 && bytes < COMPOSE_MEMORY_MIN)
        compose_error(r, value,
                      "'%.40s' is below the 6 MiB minimum for a container; add a unit, as in 512m",
                      value->text);
    ((struct resources *)object)->memory_bytes = bytes;
}

static void read_pids(struct reader *r, const struct yaml *value, void *object)
{
    int64_t pids;
    if (compose_read_number(r, value, -1, PIDS_MAX, &pids))
        ((struct resources *)object)->pids = pids < 0 ? PIDS_MAX : pids;
}

static const struct compose_key limit_keys[] = {
    {"cpus", .read = read_cpus},
    {"memory", .read = read_memory_limit},
    {"pids", .read = read_pids},
};

/* @object is spec.reservations. */
static void read_generic(struct reader *r, const struct yaml *value, void *object)
{
    char *spec = (char *)object - offsetof(struct spec, reservations);
    compose_read_generic(r, value, (struct spec *)(void *)spec);
}

static void read_devices(struct reader *r, const struct yaml *value, void *object)
{
    char *spec = (char *)object - offsetof(struct spec, reservations);
    compose_read_device_requests(r, value, &((struct spec *)(void *)spec)->options);
}

static const struct compose_key reservation_keys[] = {
    {"cpus", .read = read_cpus},
    {"memory", .read = read_memory},
    {"generic_resources", .read = read_generic},
    {"devices", .read = read_devices},
};

static const struct compose_key resource_keys[] = {
    {"limits", IN_SPEC(limits, VALUE_SECTION), KEYS(limit_keys)},
    {"reservations", IN_SPEC(reservations, VALUE_SECTION), KEYS(reservation_keys)},
};

void compose_read_mem_limit(struct reader *r, const struct yaml *value, void *object)
{
    draft_of(object)->plain_at = value;
    read_memory_limit(r, value, &draft_of(object)->plain_limits);
}

void compose_read_mem_reservation(struct reader *r, const struct yaml *value, void *object)
{
    draft_of(object)->plain_at = value;
    read_memory(r, value, &draft_of(object)->plain_reservations);
}

void compose_read_cpus(struct reader *r, const struct yaml *value, void *object)
{
    draft_of(object)->plain_at = value;
    read_cpus(r, value, &draft_of(object)->plain_limits);
}

void compose_read_pids_limit(struct reader *r, const struct yaml *value, void *object)
{
    draft_of(object)->plain_at = value;
    read_pids(r, value, &draft_of(object)->plain_limits);
}

/* --- placement ----------------------------------------------------------------------------- */

static char *trimmed(const char *s, size_t len)
{
    while (len > 0 && (*s == ' ' || *s == '\t'))
        s++, len--;
    while (len > 0 && (s[len - 1] == ' ' || s[len - 1] == '\t'))
        len--;
    return str_printf("%.*s", (int)len, s);
}

/* Swarm's roles: every member that runs tasks takes any call, as only its managers do. */
static void check_role(struct reader *r, const struct yaml *at, const char *role, bool negated)
{
    bool manager = strcmp(role, "manager") == 0;
    if (!manager && strcmp(role, "worker") != 0)
        compose_error(r, at, "'%.64s' must be manager or worker", role);
    else if (manager == negated)
        compose_warn(r, at,
                     "is ignored: nodes have no manager or worker role; label them (wherry node "
                     "label) and use node.labels.KEY");
    else
        compose_warn(r, at, "matches every node: all Wherry nodes are managers");
}

static void read_constraint(struct reader *r, const struct yaml *value, struct spec *spec)
{
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    const char *equal = strstr(text, "=="), *differ = strstr(text, "!=");
    bool negated = differ && (!equal || differ < equal);
    const char *at = negated ? differ : equal;
    cleanup_free char *key = at ? trimmed(text, (size_t)(at - text)) : NULL;
    cleanup_free char *wanted = at ? trimmed(at + 2, strlen(at + 2)) : NULL;
    if (!key || !wanted || !*key || !*wanted) {
        compose_error(
            r, value,
            "invalid constraint '%.100s': expected == or !=, as in \"node.labels.zone == a\"",
            text);
        return;
    }
    if (strcmp(key, "node.role") == 0) {
        check_role(r, value, wanted, negated);
        return;
    }
    if (strcmp(key, "node.id") != 0 && strcmp(key, "node.hostname") != 0 &&
        strcmp(key, "node.platform.os") != 0 && strcmp(key, "node.platform.arch") != 0 &&
        !(str_starts(key, "node.labels.") && key[strlen("node.labels.")])) {
        compose_error(r, value,
                      "'%.64s' is not supported yet; use node.labels.KEY, node.hostname (the "
                      "node's name), node.id, node.platform.os or node.platform.arch",
                      key);
        return;
    }
    LIST_ADD(spec->constraints) =
        (struct constraint){.key = steal(&key), .negated = negated, .value = steal(&wanted)};
}

static void read_constraints(struct reader *r, const struct yaml *value, void *object)
{
    if (!compose_is_list(r, value, "a list of constraints"))
        return;
    if (value->n > CONSTRAINTS_MAX) {
        compose_error(r, value, "too many constraints (limit %d)", CONSTRAINTS_MAX);
        return;
    }
    for (size_t i = 0; i < value->n; i++)
        read_constraint(r, value->items[i], spec_of(object));
}

static void read_spread(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    if (!str_starts(text, "node.labels."))
        compose_warn(r, value, "'%.64s' is ignored: tasks spread over nodes and node.labels.KEY",
                     text);
    else if (!label_key_is_valid(text + strlen("node.labels.")))
        compose_error(r, value, "invalid node label '%.64s': expected node.labels.KEY", text);
    else
        LIST_ADD(spec->spread) = steal(&text);
}

static const struct compose_key preference_keys[] = {
    {"spread", .read = read_spread},
};

static void read_preferences(struct reader *r, const struct yaml *value, void *object)
{
    if (!compose_is_list(r, value, "a list of preferences"))
        return;
    if (value->n > SPREAD_MAX) {
        compose_error(r, value, "too many preferences (limit %d)", SPREAD_MAX);
        return;
    }
    for (size_t i = 0; i < value->n; i++)
        compose_section(r, value->items[i], preference_keys, ARRAY_SIZE(preference_keys), object);
}

static void read_max_per_node(struct reader *r, const struct yaml *value, void *object)
{
    draft_of(object)->max_per_node = value;
    compose_read_number(r, value, 0, COMPOSE_REPLICAS_MAX, &spec_of(object)->max_per_node);
}

static const struct compose_key placement_keys[] = {
    {"constraints", .read = read_constraints},
    {"max_replicas_per_node", .read = read_max_per_node},
    {"preferences", .read = read_preferences},
};

/* --- deploy -------------------------------------------------------------------------------- */

static void read_mode(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    for (int i = 0; service_mode_names[i]; i++)
        if (strcmp(text, service_mode_names[i]) == 0) {
            spec_of(object)->mode = (enum service_mode)i;
            return;
        }
    compose_error(r, value, "'%.64s' must be replicated, global, replicated-job or global-job",
                  text);
}

static void read_replicas(struct reader *r, const struct yaml *value, void *object)
{
    if (compose_read_number(r, value, 0, COMPOSE_REPLICAS_MAX, &draft_of(object)->replicas_n))
        draft_of(object)->replicas = value;
}

void compose_read_scale(struct reader *r, const struct yaml *value, void *object)
{
    if (compose_read_number(r, value, 0, COMPOSE_REPLICAS_MAX, &draft_of(object)->scale_n))
        draft_of(object)->scale = value;
}

static void read_endpoint_mode(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const names[] = {"dnsrr", "vip", NULL};
    int i = compose_read_choice(r, value, names);
    if (i == 0)
        spec_of(object)->endpoint_mode = ENDPOINT_DNSRR;
    else if (i == 1)
        spec_of(object)->endpoint_mode = ENDPOINT_VIP;
}

static const struct compose_key deploy_keys[] = {
    {"mode", .read = read_mode},
    {"replicas", .read = read_replicas},
    {"labels", .read = compose_read_labels},
    {"placement", SECTION(placement_keys)},
    {"resources", SECTION(resource_keys)},
    {"restart_policy", .read = read_restart_policy},
    {"update_config", .read = compose_read_update},
    {"rollback_config", .read = compose_read_rollback},
    {"endpoint_mode", .read = read_endpoint_mode},
};

bool compose_is_deploy_key(const char *name)
{
    return compose_has_key(deploy_keys, ARRAY_SIZE(deploy_keys), name);
}

void compose_read_deploy(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, deploy_keys, ARRAY_SIZE(deploy_keys), object);
}

/* --- settling ------------------------------------------------------------------------------ */

static void settle_replicas(struct reader *r, struct compose_draft *d)
{
    struct spec *spec = &d->service->spec;
    const struct yaml *given = d->replicas ? d->replicas : d->scale;
    if (d->replicas && d->scale && d->replicas_n != d->scale_n)
        compose_error(r, d->scale, "scale and deploy.replicas conflict; remove one of them");
    if (given && mode_is_global(spec->mode) && (d->replicas ? d->replicas_n : d->scale_n) != 1) {
        compose_error(r, given,
                      "replicas cannot be set on a global service, which runs one task per node");
        return;
    }
    spec->replicas = d->replicas ? d->replicas_n : d->scale ? d->scale_n : 1;
    if (mode_is_global(spec->mode))
        spec->replicas = 0;
    if (spec->max_per_node && mode_is_global(spec->mode))
        compose_error(r, d->max_per_node,
                      "cannot be set on a global service, which runs one task per node");
}

/* Take @plain for @value unless both are given and differ. */
static void settle_amount(struct reader *r, const struct compose_draft *d, const char *name,
                          int64_t plain, int64_t *value)
{
    if (plain && *value && plain != *value)
        compose_error(r, d->plain_at, "%s and deploy.resources conflict; remove one of them", name);
    if (plain)
        *value = plain;
}

static void settle_resources(struct reader *r, struct compose_draft *d)
{
    struct spec *spec = &d->service->spec;
    settle_amount(r, d, "mem_limit", d->plain_limits.memory_bytes, &spec->limits.memory_bytes);
    settle_amount(r, d, "cpus", d->plain_limits.cpu_milli, &spec->limits.cpu_milli);
    settle_amount(r, d, "pids_limit", d->plain_limits.pids, &spec->limits.pids);
    settle_amount(r, d, "mem_reservation", d->plain_reservations.memory_bytes,
                  &spec->reservations.memory_bytes);
    if (spec->limits.memory_bytes == 0 && spec->options.memswap_bytes < 0)
        spec->options.memswap_bytes = 0; /* nothing is limited anyway */
    if (spec->limits.memory_bytes && spec->reservations.memory_bytes > spec->limits.memory_bytes)
        compose_error(r, d->key, "the memory reservation exceeds the memory limit");
    if (spec->limits.cpu_milli && spec->reservations.cpu_milli > spec->limits.cpu_milli)
        compose_error(r, d->key, "the CPU reservation exceeds the CPU limit");
}

void compose_settle_deploy(struct reader *r, struct compose_draft *draft)
{
    settle_replicas(r, draft);
    settle_resources(r, draft);
    compose_settle_job(r, draft);
    compose_settle_health(r, draft);
    struct restart_policy *restart = &draft->service->spec.restart;
    if (restart->max_delay_ms != 0) { /* x-wherry.backoff */
        draft->policy.delay_ms = restart->delay_ms;
        draft->policy.max_delay_ms = restart->max_delay_ms;
    }
    if (draft->restart_policy)
        *restart = draft->policy;
}
