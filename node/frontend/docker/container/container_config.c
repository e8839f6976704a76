/* SPDX-License-Identifier: Apache-2.0 */
/* Config and HostConfig, except for mounts and networks. */
#include "base/container/signals.h"
#include "base/fs/path_dots.h"
#include "base/list.h"
#include "node/api/container/api_docker_run.h"
#include "node/frontend/docker/container/container.h"
#include "node/frontend/docker/container/container_devices.h"
#include "node/frontend/docker/container/removed_networks.h"
#include "node/frontend/docker/container/task_config.h"

enum {
    NS_PER_MS = 1000000,
    STOP_MAX_S = 24 * 3600,
    LINGER_MS = 300, /* of --rm: attached clients read the last output */
};

#define KEY(path, kind, member)                                                                    \
    {                                                                                              \
        path, FIELD_KIND_##kind, offsetof(struct spec, member), 0                                  \
    }
#define LIST(path, kind, member)                                                                   \
    {                                                                                              \
        path, FIELD_KIND_##kind, offsetof(struct spec, member), offsetof(struct spec, member##_n)  \
    }

/* What means the same on both sides. A LIST is an object of strings. */
static const struct key {
    const char *path;
    enum field_kind kind;
    size_t offset, count_offset;
} keys[] = {
    KEY("Image", STRING, image),
    KEY("Hostname", STRING, hostname),
    KEY("Domainname", STRING, options.domainname),
    KEY("User", STRING, user),
    KEY("WorkingDir", STRING, working_dir),
    KEY("Tty", BOOL, options.tty),
    KEY("OpenStdin", BOOL, options.stdin_open),
    KEY("StdinOnce", BOOL, solo.stdin_once),
    LIST("Cmd", STRINGS, command),
    LIST("Entrypoint", STRINGS, entrypoint),
    LIST("Labels", LIST, labels),
    KEY("HostConfig.ReadonlyRootfs", BOOL, read_only),
    KEY("HostConfig.Privileged", BOOL, options.privileged),
    KEY("HostConfig.OomKillDisable", BOOL, options.oom_kill_disable),
    KEY("HostConfig.OomScoreAdj", INT, options.oom_score_adj),
    KEY("HostConfig.ShmSize", INT, options.shm_bytes),
    KEY("HostConfig.MemorySwap", INT, options.memswap_bytes),
    KEY("HostConfig.MemoryReservation", INT, options.reserved_bytes),
    KEY("HostConfig.CpuShares", INT, options.cpu_shares),
    KEY("HostConfig.CpusetCpus", STRING, options.cpuset),
    KEY("HostConfig.BlkioWeight", INT, options.blkio.weight),
    KEY("HostConfig.PidMode", STRING, options.pid),
    KEY("HostConfig.IpcMode", STRING, options.ipc),
    KEY("HostConfig.UTSMode", STRING, options.uts),
    KEY("HostConfig.UsernsMode", STRING, options.userns),
    KEY("HostConfig.CgroupnsMode", STRING, options.cgroup),
    KEY("HostConfig.Runtime", STRING, options.runtime),
    LIST("HostConfig.CapAdd", STRINGS, options.cap_add),
    LIST("HostConfig.CapDrop", STRINGS, options.cap_drop),
    LIST("HostConfig.GroupAdd", STRINGS, options.group_add),
    LIST("HostConfig.Dns", STRINGS, options.dns),
    LIST("HostConfig.DnsSearch", STRINGS, options.dns_search),
    LIST("HostConfig.DnsOptions", STRINGS, options.dns_opt),
    LIST("HostConfig.DeviceCgroupRules", STRINGS, options.device_rules),
    LIST("HostConfig.Sysctls", LIST, options.sysctls),
    LIST("HostConfig.Annotations", LIST, options.annotations),
};

static int read_key(const json_t *body, const struct key *k, struct spec *spec, struct err *err)
{
    const json_t *value = docker_get(body, k->path);
    void *at = (char *)spec + k->offset, *count = (char *)spec + k->count_offset;
    swarm_expect_strings(body, k->path, err);
    if (k->kind == FIELD_KIND_STRING && json_is_string(value))
        *(char **)at = str_copy(json_string_value(value));
    else if (k->kind == FIELD_KIND_INT && json_is_integer(value))
        *(int64_t *)at = json_integer_value(value);
    else if (k->kind == FIELD_KIND_BOOL && json_is_boolean(value))
        *(bool *)at = json_is_true(value);
    else if (k->kind == FIELD_KIND_STRINGS && (json_is_array(value) || json_is_string(value)))
        docker_read_strings(value, at, count);
    else if (k->kind == FIELD_KIND_LIST && json_is_object(value))
        docker_read_pairs(value, at, count);
    else if (value)
        return err_set(err, ERR_INVALID, "invalid JSON: %s has the wrong type", k->path);
    return 0;
}

static json_t *show_key(const struct key *k, const struct spec *spec)
{
    const void *at = (const char *)spec + k->offset, *count = (const char *)spec + k->count_offset;
    if (k->kind == FIELD_KIND_STRING)
        return docker_text(*(char *const *)at);
    if (k->kind == FIELD_KIND_INT)
        return json_integer(*(const int64_t *)at);
    if (k->kind == FIELD_KIND_BOOL)
        return json_boolean(*(const bool *)at);
    if (k->kind == FIELD_KIND_STRINGS)
        return docker_strings(*(char **const *)at, *(const size_t *)count);
    return docker_pairs(*(struct pair *const *)at, *(const size_t *)count);
}

/* The last value of a name counts. A name alone unsets the variable. */
static void read_environment(const json_t *list, struct spec *spec)
{
    json_auto_t *last = json_object();
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = docker_string(json_array_get(list, i), "");
        if (*text)
            json_object_setn(last, text, strcspn(text, "="), json_array_get(list, i));
    }
    for (void *at = json_object_iter(last); at; at = json_object_iter_next(last, at)) {
        const char *text = json_string_value(json_object_iter_value(at));
        if (strchr(text, '='))
            LIST_ADD(spec->environment) = str_copy(text);
        else
            LIST_ADD(spec->options.unset_env) = str_copy(text);
    }
}

static void read_health(const json_t *given, struct health_spec *health, struct err *err)
{
    const json_t *test = swarm_list(given, "Test", err);
    const char *kind = swarm_text(json_array_get(test, 0), "", err);
    health->image_check = str_equal(kind, "NONE") ? IMAGE_CHECK_OFF : IMAGE_CHECK_ON;
    if (str_equal(kind, "CMD-SHELL")) {
        LIST_ADD(health->test) = str_copy("/bin/sh");
        LIST_ADD(health->test) = str_copy("-c");
    }
    for (size_t i = 1; i < json_array_size(test) && str_starts(kind, "CMD"); i++)
        LIST_ADD(health->test) = str_copy(swarm_text(json_array_get(test, i), "", err));
    health->interval_ms = swarm_number(given, "Interval", err) / NS_PER_MS;
    health->timeout_ms = swarm_number(given, "Timeout", err) / NS_PER_MS;
    health->start_period_ms = swarm_number(given, "StartPeriod", err) / NS_PER_MS;
    health->start_interval_ms = swarm_number(given, "StartInterval", err) / NS_PER_MS;
    health->retries = swarm_number(given, "Retries", err);
}

void docker_limits_read(const json_t *host, struct resources *limits, struct err *err)
{
    int64_t quota = swarm_number(host, "CpuQuota", err),
            period = swarm_number(host, "CpuPeriod", err);
    int64_t pids = swarm_number(host, "PidsLimit", err);
    if (quota > 0 && quota < INT32_MAX)
        limits->cpu_milli = quota * 1000 / (period > 0 ? period : 100000);
    if (swarm_number(host, "NanoCpus", err) != 0)
        limits->cpu_milli = swarm_number(host, "NanoCpus", err) / NS_PER_MS;
    if (swarm_number(host, "Memory", err) != 0)
        limits->memory_bytes = swarm_number(host, "Memory", err);
    if (pids != 0)
        limits->pids = pids > 0 ? pids : 1 << 22; /* as many as Linux has */
}

int docker_config_read(const json_t *body, struct spec *spec, json_t *warnings, struct err *err)
{
    const json_t *host = docker_get(body, "HostConfig");
    int64_t stop_s = swarm_number(body, "StopTimeout", err);
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (read_key(body, &keys[i], spec, err) < 0)
            return err->code;
    path_resolve_dots(spec->working_dir);
    swarm_expect_strings(body, "Env", err);
    if (docker_get(body, "Env") && !json_is_array(docker_get(body, "Env")))
        return err_set(err, ERR_INVALID, "invalid JSON: Env has the wrong type");
    read_environment(docker_get(body, "Env"), spec);
    read_health(docker_get(body, "Healthcheck"), &spec->health, err);
    docker_limits_read(host, &spec->limits, err);
    if (*swarm_text(body, "StopSignal", err))
        spec->stop_signal = container_signal_text(swarm_text(body, "StopSignal", err));
    if (docker_get(body, "StopTimeout"))
        spec->stop_grace_ms =
            stop_s == 0 ? 1 : (stop_s < 0 || stop_s > STOP_MAX_S ? STOP_MAX_S : stop_s) * 1000;
    spec->solo.remove_ms = swarm_flag(host, "AutoRemove", err) ? LINGER_MS : 0;
    if (docker_options_read(host, &spec->options, warnings, err) < 0)
        return err->code;
    return docker_run_restart_policy(swarm_text(host, "RestartPolicy.Name", err),
                                     swarm_number(host, "RestartPolicy.MaximumRetryCount", err),
                                     &spec->restart, err);
}

/* As `docker run -v` and `-p` would have given them. */
static void show_bindings(const struct spec *spec, json_t *host)
{
    json_t *ports = json_object_get(host, "PortBindings");
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (!*str_or_empty(m->source) || m->step != 0)
            continue;
        cleanup_free char *bind =
            str_printf("%s:%s:%s", m->source, m->target, m->read_only ? "ro" : "rw");
        json_array_append_new(json_object_get(host, "Binds"), docker_text(bind));
    }
    for (size_t i = 0; i < spec->ports_n; i++) {
        const struct port_spec *p = &spec->ports[i];
        cleanup_free char *key =
            str_printf("%" PRId64 "/%s", p->target, protocol_names[p->protocol]);
        if (!json_object_get(ports, key))
            json_object_set_new(ports, key, json_array());
        json_array_append_new(json_object_get(ports, key),
                              json_pack("{so so}", "HostIp", docker_text(p->host_ip), "HostPort",
                                        json_sprintf("%" PRId64, p->published)));
    }
}

/* Compose 1 sends null for what the file does not set, and Docker leaves that out. */
static void drop_nulls(json_t *object)
{
    for (void *at = json_object_iter(object), *next; at; at = next) {
        next = json_object_iter_next(object, at);
        if (json_is_null(json_object_iter_value(at)))
            json_object_del(object, json_object_iter_key(at));
    }
}

json_t *docker_config_show(const struct spec *spec)
{
    static const char *const policies[] = {
        [RESTART_ANY] = "always", [RESTART_ON_FAILURE] = "on-failure", [RESTART_NONE] = "no"};
    json_auto_t *given = json_loads(str_or_empty(spec->solo.given), 0, NULL);
    json_t *host = json_pack(
        "{s{ss sI} s{ss s{}} sb sb sI sI sI s[] s[] s[] s{} s[ii]}", "RestartPolicy", "Name",
        policies[spec->restart.condition], "MaximumRetryCount",
        (json_int_t)spec->restart.max_attempts, "LogConfig", "Type",
        str_equal(spec->options.logging.driver, "none") ? "none" : "json-file", "Config",
        "AutoRemove", spec->solo.remove_ms > 0, "PublishAllPorts", false, "Memory",
        (json_int_t)spec->limits.memory_bytes, "NanoCpus",
        (json_int_t)spec->limits.cpu_milli * NS_PER_MS, "PidsLimit", (json_int_t)spec->limits.pids,
        "Binds", "Devices", "ExtraHosts", "PortBindings", "ConsoleSize", 0, 0);
    json_t *config =
        json_pack("{so so sb sb sb s{} s{}}", "HostConfig", host, "Env",
                  docker_strings(spec->environment, spec->environment_n), "AttachStdin", false,
                  "AttachStdout", false, "AttachStderr", false, "ExposedPorts", "Volumes");
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        const char *dot = strchr(keys[i].path, '.');
        json_object_set_new(dot ? host : config, dot ? dot + 1 : keys[i].path,
                            show_key(&keys[i], spec));
    }
    for (size_t i = 0; i < spec->options.unset_env_n; i++)
        json_array_append_new(json_object_get(config, "Env"),
                              docker_text(spec->options.unset_env[i]));
    if (!spec_is_standalone(spec)) {
        show_bindings(spec, host);
        docker_devices_show(&spec->options, host);
        docker_task_config_show(spec, config);
    }
    json_object_del(given, REMOVED_NETWORKS);
    drop_nulls(docker_get(given, "Healthcheck"));
    json_object_update_recursive(config, given);
    if (*str_or_empty(spec->options.runtime)) /* an isolation rule may have changed it */
        json_object_set_new(host, "Runtime", json_string(spec->options.runtime));
    return config;
}
