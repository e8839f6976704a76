/* SPDX-License-Identifier: Apache-2.0 */
/* What a service says under x-wherry, which the Compose format has no key for. */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "cli/compose/keys/compose_autoscale.h"
#include "cli/compose/keys/compose_backup.h"
#include "cli/compose/keys/compose_egress.h"
#include "cli/compose/keys/compose_lifecycle.h"
#include "cli/compose/keys/compose_names.h"
#include "cli/compose/keys/compose_pod.h"
#include "cli/compose/keys/compose_prestart.h"
#include "cli/compose/keys/compose_probe.h"
#include "cli/compose/keys/compose_stateful.h"
#include "store/spec/docker_access.h"

#define DOCKER_SOCKET "/var/run/docker.sock"

static struct spec *spec_of(void *object)
{
    return &((struct compose_draft *)object)->service->spec;
}

static void read_failover(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "never") == 0)
        spec_of(object)->failover_ms = -1;
    else if (text)
        compose_read_duration(r, value, &spec_of(object)->failover_ms);
}

static void read_deadline(struct reader *r, const struct yaml *value, void *object)
{
    if (compose_read_duration(r, value, &spec_of(object)->rollout_deadline_ms) &&
        spec_of(object)->rollout_deadline_ms < 1000)
        compose_error(r, value, "must be at least 1s");
}

static void read_rebalance(struct reader *r, const struct yaml *value, void *object)
{
    bool rebalance = true;
    if (!compose_read_bool(r, value, &rebalance))
        return;
    spec_of(object)->no_rebalance = !rebalance;
    spec_of(object)->wants_rebalance = rebalance;
}

static void read_affinity(struct reader *r, const struct yaml *value, void *object)
{
    bool affinity = true;
    if (compose_read_bool(r, value, &affinity))
        spec_of(object)->no_affinity = !affinity;
}

static void read_prefer(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "site") != 0 && strcmp(text, "none") != 0)
        compose_error(r, value, "'%.64s' must be site or none", text);
    else if (text)
        spec_of(object)->prefer_site = strcmp(text, "site") == 0;
}

static void read_lease(struct reader *r, const struct yaml *value, void *object)
{
    int64_t *lease_ms = &((struct spec *)object)->lease_ms;
    if (compose_read_duration(r, value, lease_ms) &&
        (*lease_ms < LEASE_MIN_MS || *lease_ms > LEASE_MAX_MS))
        compose_error(r, value, "must be from %ds to %ds", LEASE_MIN_MS / 1000,
                      LEASE_MAX_MS / 1000);
}

static const struct compose_key single_keys[] = {
    {"lease", .read = read_lease},
};

/* true, or a mapping. */
static void read_single(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    spec->single = true;
    if (value->kind == YAML_MAP)
        compose_section(r, value, single_keys, ARRAY_SIZE(single_keys), spec);
    else
        compose_read_bool(r, value, &spec->single);
}

/* Those that programs take for "look again". */
static bool is_reload_signal(const char *name)
{
    static const char *const names[] = {"HUP", "USR1", "USR2", "WINCH", "CONT", "INT", "TERM"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

/* "signal HUP", or "restart". */
static void read_on_change(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    char **signal = &spec_of(object)->on_change;
    if (!text || strcmp(text, "restart") == 0)
        return;
    const char *name = str_starts(text, "signal ") ? text + strlen("signal ") : "";
    name += str_starts(name, "SIG") ? strlen("SIG") : 0;
    if (is_reload_signal(name)) {
        free(*signal);
        *signal = str_copy(name);
    } else {
        compose_error(r, value, "'%.64s' must be restart, or a signal such as 'signal HUP'", text);
    }
}

static void read_docker(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    struct err err;
    if (text && docker_access_parse(text, &spec_of(object)->docker, &err) < 0)
        compose_error(r, value, "%s", err.msg);
}

void compose_settle_docker(struct spec *spec)
{
    if (spec->docker != DOCKER_ROLE_DEFAULT && !docker_access_mount(spec))
        LIST_ADD(spec->mounts) = (struct mount_spec){.kind = MOUNT_BIND,
                                                     .source = str_copy(DOCKER_SOCKET),
                                                     .target = str_copy(DOCKER_SOCKET)};
}

static const struct compose_key keys[] = {
    {"autoscale", .read = compose_autoscale_read},
    {"backup", .read = compose_backup_read_service},
    {"docker", .read = read_docker},
    {"egress", .read = compose_egress_read},
    {"failover", .read = read_failover},
    {"ingress", .state = KEY_NOTED}, /* compose_ingress_read */
    {"drain", IN_SPEC(drain_ms, VALUE_DURATION), .zero = -1},
    {"rollout-deadline", .read = read_deadline},
    {"update", .read = compose_read_auto_update},
    {"affinity", .read = read_affinity},
    {"prefer", .read = read_prefer},
    {"service-ports", .read = compose_names_read_ports},
    {"names", .read = compose_names_read},
    {"domains", .read = compose_names_read_domains},
    {"rebalance", .read = read_rebalance},
    {"scratch", .read = compose_prestart_read_scratch},
    {"sleep", .state = KEY_NOTED}, /* compose_sleep_read */
    {"single", .read = read_single},
    {"on-change", .read = read_on_change},
    {"probe", .read = compose_probe_read},
    {"readiness", .state = KEY_NOTED}, /* compose_probe_settle_readiness */
    {"liveness", .read = compose_probe_read_liveness},
    {"startup", .read = compose_probe_read_startup},
    {"stateful", .read = compose_stateful_read},
    {"sidecar", IN_SPEC(sidecar, VALUE_BOOL)},
    {"start-after", .read = compose_lifecycle_read_start_after},
    {"ready-with", .read = compose_lifecycle_read_ready_with},
    {"patient", IN_SPEC(lifecycle.patient, VALUE_BOOL)},
    {"fresh-volumes", IN_SPEC(lifecycle.fresh_volumes, VALUE_BOOL)},
    {"unique-names", IN_SPEC(lifecycle.unique_names, VALUE_BOOL)},
    {"pod", .read = compose_pod_read},
    {"backoff", .read = compose_lifecycle_read_backoff},
    {"hook", .read = compose_lifecycle_read_deploy_hook},
    {"hook-weight", IN_SPEC(lifecycle.hook.weight, VALUE_NUMBER), .min = INT32_MIN,
     .max = INT32_MAX},
    {"expand", IN_SPEC(expand, VALUE_BOOL)},
    {"on-unhealthy", IN_SPEC(health.on_unhealthy, VALUE_CHOICE), .names = unhealthy_action_names},
    {"schedule", .read = compose_read_schedule},
    {"time-zone", .read = compose_read_time_zone},
    {"concurrency", .read = compose_read_concurrency},
    {"catch-up", .read = compose_read_catch_up},
    {"history", .read = compose_read_history},
    {"deadline", .read = compose_read_job_deadline},
    {"parallelism", .read = compose_read_job_parallelism},
};

bool compose_is_wherry_key(const char *name)
{
    return compose_has_key(keys, ARRAY_SIZE(keys), name);
}

void compose_read_wherry(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, keys, ARRAY_SIZE(keys), object);
}
