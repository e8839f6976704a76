/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Config and HostConfig, in both directions, from one table. Mounts and networks are read
 * elsewhere, because they need the cluster.
 *
 * A container of `docker run` shows what its client sent. A task has only its spec, so the fields
 * that Docker spells differently are translated back for it.
 */
#include "base/container/container_signal.h"
#include "base/fs/path_normalize.h"
#include "base/list.h"
#include "node/api/container/docker_run.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/docker_devices.h"
#include "node/frontend/docker/container/removed_network.h"

#include <ctype.h>
#include <strings.h>

enum {
    NS_PER_MS = 1000000,
    STOP_MAX_S = 24 * 3600,
    LINGER_MS = 300, /* of --rm: attached clients read the last output */
    SHM_BYTES = 64 << 20,
    EXPOSED_MAX = 2048,
    PORT_MAX = 65535,
};

struct config_reading {
    const json_t *body;
    struct spec *spec;
    json_t *warnings;
    struct err *err;
};

struct config_field {
    const char *path;
    bool is_copied;        /* It means the same as the member at @offset of struct spec. */
    bool shows_tasks_only; /* @show is not used for a container of `docker run`. */
    enum field_kind kind;
    size_t offset, count_offset;
    /* Read what a copy does not cover, and set r->err if it is invalid. */
    void (*read)(struct config_reading *r, const struct config_field *f);
    /* Return the value in place of the copy, or NULL to leave the default. */
    json_t *(*show)(const struct spec *spec, const struct config_field *f);
};

/* --- fields that are copied ------------------------------------------------------------------- */

static void read_copy(struct config_reading *r, const struct config_field *f)
{
    const json_t *value = docker_json_get(r->body, f->path);
    void *at = (char *)r->spec + f->offset, *count = (char *)r->spec + f->count_offset;
    swarm_json_expect_strings(r->body, f->path, r->err);
    if (f->kind == FIELD_KIND_STRING && json_is_string(value))
        *(char **)at = str_copy(json_string_value(value));
    else if (f->kind == FIELD_KIND_INT && json_is_integer(value))
        *(int64_t *)at = json_integer_value(value);
    else if (f->kind == FIELD_KIND_BOOL && json_is_boolean(value))
        *(bool *)at = json_is_true(value);
    else if (f->kind == FIELD_KIND_STRINGS && (json_is_array(value) || json_is_string(value)))
        docker_json_read_strings(value, at, count);
    else if (f->kind == FIELD_KIND_LIST && json_is_object(value))
        docker_json_read_pairs(value, at, count);
    else if (value)
        err_set(r->err, ERR_INVALID, "invalid JSON: %s has the wrong type", f->path);
}

static json_t *show_copy(const struct spec *spec, const struct config_field *f)
{
    const void *at = (const char *)spec + f->offset, *count = (const char *)spec + f->count_offset;
    if (f->kind == FIELD_KIND_STRING)
        return docker_json_text(*(char *const *)at);
    if (f->kind == FIELD_KIND_INT)
        return json_integer(*(const int64_t *)at);
    if (f->kind == FIELD_KIND_BOOL)
        return json_boolean(*(const bool *)at);
    if (f->kind == FIELD_KIND_STRINGS)
        return docker_json_strings(*(char **const *)at, *(const size_t *)count);
    return docker_json_pairs(*(struct pair *const *)at, *(const size_t *)count);
}

static void read_ignored(struct config_reading *r, const struct config_field *f)
{
    if (*docker_json_string(r->body, f->path) || docker_json_int(r->body, f->path))
        json_array_append_new(r->warnings,
                              json_sprintf("Wherry ignores %s", strchr(f->path, '.') + 1));
}

/* --- the process ------------------------------------------------------------------------------ */

static void read_directory(struct config_reading *r, const struct config_field *f)
{
    (void)f;
    path_normalize(r->spec->working_dir);
}

/* The last value of a name counts. A name alone unsets the variable. */
static void read_environment(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = docker_json_get(r->body, f->path);
    json_auto_t *last = json_object();
    swarm_json_expect_strings(r->body, f->path, r->err);
    if (list && !json_is_array(list))
        err_set(r->err, ERR_INVALID, "invalid JSON: %s has the wrong type", f->path);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = docker_json_string(json_array_get(list, i), "");
        if (*text)
            json_object_setn(last, text, strcspn(text, "="), json_array_get(list, i));
    }
    for (void *at = json_object_iter(last); at; at = json_object_iter_next(last, at)) {
        const char *text = json_string_value(json_object_iter_value(at));
        if (strchr(text, '='))
            LIST_ADD(r->spec->environment) = str_copy(text);
        else
            LIST_ADD(r->spec->options.unset_env) = str_copy(text);
    }
}

static json_t *show_environment(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *list = docker_json_strings(spec->environment, spec->environment_n);
    for (size_t i = 0; i < spec->options.unset_env_n; i++)
        json_array_append_new(list, docker_json_text(spec->options.unset_env[i]));
    return list;
}

static void read_health(struct config_reading *r, const struct config_field *f)
{
    const json_t *given = docker_json_get(r->body, f->path);
    struct health_spec *health = &r->spec->health;
    const json_t *test = swarm_json_list(given, "Test", r->err);
    const char *kind = swarm_json_text(json_array_get(test, 0), "", r->err);
    health->image_check = str_equal(kind, "NONE") ? IMAGE_CHECK_OFF : IMAGE_CHECK_ON;
    if (str_equal(kind, "CMD-SHELL")) {
        LIST_ADD(health->test) = str_copy("/bin/sh");
        LIST_ADD(health->test) = str_copy("-c");
    }
    for (size_t i = 1; i < json_array_size(test) && str_starts(kind, "CMD"); i++)
        LIST_ADD(health->test) = str_copy(swarm_json_text(json_array_get(test, i), "", r->err));
    health->interval_ms = swarm_json_number(given, "Interval", r->err) / NS_PER_MS;
    health->timeout_ms = swarm_json_number(given, "Timeout", r->err) / NS_PER_MS;
    health->start_period_ms = swarm_json_number(given, "StartPeriod", r->err) / NS_PER_MS;
    health->start_interval_ms = swarm_json_number(given, "StartInterval", r->err) / NS_PER_MS;
    health->retries = swarm_json_number(given, "Retries", r->err);
}

/* A check that runs is shown with its results (container_health.c). */
static json_t *show_health(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    const bool off =
        spec->health.image_check == IMAGE_CHECK_OFF && !health_is_checked(&spec->health);
    return off ? json_pack("{s[s]}", "Test", "NONE") : NULL;
}

static void read_signal(struct config_reading *r, const struct config_field *f)
{
    const char *name = swarm_json_text(r->body, f->path, r->err);
    if (*name)
        r->spec->stop_signal = container_signal_text(name);
}

static json_t *show_signal(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return *str_or_empty(spec->stop_signal) ? docker_json_text(spec->stop_signal) : NULL;
}

static void read_grace(struct config_reading *r, const struct config_field *f)
{
    const int64_t s = swarm_json_number(r->body, f->path, r->err);
    if (docker_json_get(r->body, f->path))
        r->spec->stop_grace_ms = s == 0 ? 1 : (s < 0 || s > STOP_MAX_S ? STOP_MAX_S : s) * 1000;
}

static json_t *show_grace(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return spec->stop_grace_ms > 0 ? json_integer(spec->stop_grace_ms / 1000) : NULL;
}

static void read_init(struct config_reading *r, const struct config_field *f)
{
    r->spec->options.init = swarm_json_flag(r->body, f->path, r->err) ? INIT_YES : INIT_DEFAULT;
}

static json_t *show_init(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return spec->options.init == INIT_DEFAULT ? NULL : json_boolean(spec->options.init == INIT_YES);
}

static void read_remove(struct config_reading *r, const struct config_field *f)
{
    r->spec->solo.remove_ms = swarm_json_flag(r->body, f->path, r->err) ? LINGER_MS : 0;
}

static json_t *show_remove(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return json_boolean(spec->solo.remove_ms > 0);
}

static void read_restart(struct config_reading *r, const struct config_field *f)
{
    const json_t *policy = swarm_json_map(r->body, f->path, r->err);
    const char *name = swarm_json_text(policy, "Name", r->err);
    const int64_t retries = swarm_json_number(policy, "MaximumRetryCount", r->err);
    if (r->err->code == 0)
        docker_run_restart_policy(name, retries, &r->spec->restart, r->err);
}

static json_t *show_restart(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    static const char *const policies[] = {
        [RESTART_ANY] = "always", [RESTART_ON_FAILURE] = "on-failure", [RESTART_NONE] = "no"};
    return json_pack("{ss sI}", "Name", policies[spec->restart.condition], "MaximumRetryCount",
                     (json_int_t)spec->restart.max_attempts);
}

/* --- limits ----------------------------------------------------------------------------------- */

int64_t docker_size(const char *text)
{
    static const char units[] = "bkmgt";
    char *end;
    double number = strtod(text, &end);
    const char *unit = *end ? strchr(units, tolower((unsigned char)*end)) : units;
    if (end == text || !unit)
        return -1;
    number *= (double)(1LL << 10 * (unit - units));
    return number >= 0 && number < 1e18 ? (int64_t)number : -1;
}

void docker_limits_read(const json_t *host, struct resources *limits, struct err *err)
{
    int64_t quota = swarm_json_number(host, "CpuQuota", err),
            period = swarm_json_number(host, "CpuPeriod", err);
    int64_t pids = swarm_json_number(host, "PidsLimit", err);
    if (quota > 0 && quota < INT32_MAX)
        limits->cpu_milli = quota * 1000 / (period > 0 ? period : 100000);
    if (swarm_json_number(host, "NanoCpus", err) != 0)
        limits->cpu_milli = swarm_json_number(host, "NanoCpus", err) / NS_PER_MS;
    if (swarm_json_number(host, "Memory", err) != 0)
        limits->memory_bytes = swarm_json_number(host, "Memory", err);
    if (pids != 0)
        limits->pids = pids > 0 ? pids : 1 << 22; /* as many as Linux has */
}

/* Several fields decide each limit, and an update has the same ones. */
static void read_limits(struct config_reading *r, const struct config_field *f)
{
    docker_limits_read(docker_json_get(r->body, f->path), &r->spec->limits, r->err);
}

static json_t *show_memory(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return json_integer(spec->limits.memory_bytes);
}

static json_t *show_cpus(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return json_integer(spec->limits.cpu_milli * NS_PER_MS);
}

static json_t *show_pids(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return json_integer(spec->limits.pids);
}

static json_t *show_reservation(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    const int64_t bytes = spec->options.reserved_bytes;
    return json_integer(bytes ? bytes : spec->reservations.memory_bytes);
}

static json_t *show_shm(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return json_integer(spec->options.shm_bytes > 0 ? spec->options.shm_bytes : SHM_BYTES);
}

static void read_swappiness(struct config_reading *r, const struct config_field *f)
{
    const int64_t swappiness = swarm_json_number(r->body, f->path, r->err);
    if (docker_json_get(r->body, f->path) && swappiness >= 0 && swappiness <= 100)
        r->spec->options.swappiness_set = swappiness + 1;
}

static json_t *show_swappiness(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return spec->options.swappiness_set > 0 ? json_integer(spec->options.swappiness_set - 1) : NULL;
}

static void read_storage(struct config_reading *r, const struct config_field *f)
{
    const char *size = swarm_json_text(r->body, f->path, r->err);
    if (*size)
        r->spec->options.storage_bytes = docker_size(size);
}

static void read_ulimits(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = swarm_json_list(r->body, f->path, r->err), *item;
    JSON_EACH (item, list)
        LIST_ADD(r->spec->options.ulimits) = (struct ulimit_spec){
            str_copy(swarm_json_text(item, "Name", r->err)),
            swarm_json_number(item, "Soft", r->err), swarm_json_number(item, "Hard", r->err)};
}

static json_t *show_ulimits(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *list = json_array();
    for (size_t i = 0; i < spec->options.ulimits_n; i++) {
        const struct ulimit_spec *u = &spec->options.ulimits[i];
        json_array_append_new(list,
                              json_pack("{so sI sI}", "Name", docker_json_text(u->name), "Soft",
                                        (json_int_t)u->soft, "Hard", (json_int_t)u->hard));
    }
    return list;
}

static void read_io(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = swarm_json_list(r->body, f->path, r->err), *item;
    struct io_spec **limits = (void *)((char *)r->spec + f->offset);
    size_t *n = (void *)((char *)r->spec + f->count_offset);
    JSON_EACH (item, list)
        ARRAY_ADD(*limits, *n) = (struct io_spec){
            str_copy(swarm_json_text(item, "Path", r->err)),
            swarm_json_number(item, docker_json_get(item, "Rate") ? "Rate" : "Weight", r->err)};
}

static json_t *show_io(const struct spec *spec, const struct config_field *f)
{
    struct io_spec *const *limits = (const void *)((const char *)spec + f->offset);
    const size_t *n = (const void *)((const char *)spec + f->count_offset);
    const char *key = limits == &spec->options.blkio.weights ? "Weight" : "Rate";
    json_t *list = json_array();
    for (size_t i = 0; i < *n; i++)
        json_array_append_new(list,
                              json_pack("{so sI}", "Path", docker_json_text((*limits)[i].path), key,
                                        (json_int_t)(*limits)[i].value));
    return list;
}

/* --- rights and devices ----------------------------------------------------------------------- */

static void read_capabilities(struct config_reading *r, const struct config_field *f)
{
    char **names = *(char ***)(void *)((char *)r->spec + f->offset);
    const size_t n = *(size_t *)(void *)((char *)r->spec + f->count_offset);
    for (size_t i = 0; i < n; i++) {
        for (char *c = names[i]; *c; c++)
            *c = (char)toupper((unsigned char)*c);
        if (str_starts(names[i], "CAP_"))
            memmove(names[i], names[i] + 4, strlen(names[i]) - 3);
    }
}

static int read_security_option(const char *text, struct container_options *o, json_t *warnings,
                                struct err *err)
{
    size_t len = strcspn(text, "=:");
    const char *value = text + len + (text[len] != '\0');
    if (str_starts(text, "no-new-privileges")) {
        o->no_new_privileges = !str_equal(value, "false");
    } else if (str_starts(text, "seccomp") && !o->seccomp) {
        o->seccomp = str_copy(str_equal(value, "builtin") ? "" : value);
    } else if (str_starts(text, "apparmor") && !o->apparmor) {
        o->apparmor = str_copy(value);
    } else if (len == strlen("label") && str_starts(text, "label")) {
        if (!str_equal(value, "disable"))
            json_array_append_new(warnings, json_string("Wherry ignores SELinux labels"));
    } else {
        return err_set(err, ERR_INVALID,
                       "invalid security option '%.60s': expected no-new-privileges, seccomp or "
                       "apparmor, each at most once",
                       text);
    }
    return 0;
}

static void read_security(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = swarm_json_list(r->body, f->path, r->err), *item;
    JSON_EACH (item, list) {
        const char *text = swarm_json_text(item, "", r->err);
        if (r->err->code != 0 ||
            read_security_option(text, &r->spec->options, r->warnings, r->err) < 0)
            return;
    }
}

static json_t *show_security(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *list = json_array();
    if (spec->options.no_new_privileges)
        json_array_append_new(list, json_string("no-new-privileges:true"));
    if (*str_or_empty(spec->options.seccomp))
        json_array_append_new(list, json_sprintf("seccomp=%s", spec->options.seccomp));
    if (*str_or_empty(spec->options.apparmor))
        json_array_append_new(list, json_sprintf("apparmor=%s", spec->options.apparmor));
    return list;
}

static void read_ipc(struct config_reading *r, const struct config_field *f)
{
    (void)f;
    if (str_equal(r->spec->options.ipc, "shareable"))
        free(steal(&r->spec->options.ipc));
}

static json_t *show_ipc(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return docker_json_text(*str_or_empty(spec->options.ipc) ? spec->options.ipc : "private");
}

static void read_devices(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = swarm_json_list(r->body, f->path, r->err), *item;
    JSON_EACH (item, list)
        LIST_ADD(r->spec->options.devices) =
            (struct device_spec){str_copy(swarm_json_text(item, "PathOnHost", r->err)),
                                 str_copy(swarm_json_text(item, "PathInContainer", r->err)),
                                 str_copy(swarm_json_text(item, "CgroupPermissions", r->err))};
}

static json_t *show_devices(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return docker_devices_show(&spec->options);
}

static void read_requests(struct config_reading *r, const struct config_field *f)
{
    (void)f;
    docker_devices_read_requests(docker_json_get(r->body, "HostConfig"), &r->spec->options,
                                 r->warnings, r->err);
}

static json_t *show_requests(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    return docker_devices_show_requests(&spec->options);
}

/* --- logs ------------------------------------------------------------------------------------- */

static void read_logging(struct config_reading *r, const struct config_field *f)
{
    const json_t *given = swarm_json_map(r->body, f->path, r->err);
    struct logging_spec *logging = &r->spec->options.logging;
    static const char *const sizes[] = {"max-file", "max-size"};
    const char *driver = swarm_json_text(given, "Type", r->err);
    if (str_equal(driver, "none")) {
        logging->driver = str_copy(driver);
        return;
    }
    if (*driver && !str_equal(driver, "json-file") && !str_equal(driver, "local"))
        json_array_append_new(
            r->warnings,
            json_sprintf("log driver %s is not supported: logs are stored on the node", driver));
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        const char *text =
            swarm_json_text(swarm_json_map(given, "Config", r->err), sizes[i], r->err);
        int64_t value = docker_size(text);
        if (i == 0 && value > OPTIONS_LOG_FILES_MAX) {
            value = OPTIONS_LOG_FILES_MAX;
            json_array_append_new(r->warnings,
                                  json_sprintf("max-file was reduced to %d", (int)value));
        }
        if (*text)
            LIST_ADD(logging->options) =
                (struct pair){str_copy(sizes[i]), str_printf("%" PRId64, value)};
    }
}

/* As people write it: "10m". */
static json_t *size_text(int64_t bytes)
{
    static const char *const units[] = {"", "k", "m", "g"};
    size_t unit = 0;
    for (; unit + 1 < ARRAY_SIZE(units) && bytes % 1024 == 0; unit++)
        bytes /= 1024;
    return json_sprintf("%" PRId64 "%s", bytes, units[unit]);
}

static json_t *show_logging(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    const struct logging_spec *logging = &spec->options.logging;
    json_t *options =
        docker_json_pairs(logging->options, spec_is_standalone(spec) ? 0 : logging->options_n);
    if (json_object_get(options, "max-size") && logging_number(logging, "max-size") > 0)
        json_object_set_new(options, "max-size", size_text(logging_number(logging, "max-size")));
    return json_pack("{ss so}", "Type", str_equal(logging->driver, "none") ? "none" : "json-file",
                     "Config", options);
}

/* --- mounts and networks ---------------------------------------------------------------------- */

static json_t *show_binds(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *list = json_array();
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (!*str_or_empty(m->source) || m->step != 0)
            continue;
        cleanup_free char *bind =
            str_printf("%s:%s:%s", m->source, m->target, m->read_only ? "ro" : "rw");
        json_array_append_new(list, docker_json_text(bind));
    }
    return list;
}

static json_t *show_tmpfs(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *map = json_object();
    for (size_t i = 0; i < spec->options.tmpfs_n; i++) {
        const struct tmpfs_spec *t = &spec->options.tmpfs[i];
        cleanup_buf struct buf text = BUF_INIT;
        if (t->size_bytes > 0)
            buf_printf(&text, ",size=%" PRId64, t->size_bytes);
        if (t->mode > 0)
            buf_printf(&text, ",mode=%" PRIo64, (uint64_t)t->mode);
        for (size_t k = 0; k < t->options_n; k++)
            buf_printf(&text, ",%s", str_or_empty(t->options[k]));
        json_object_set_new(map, str_or_empty(t->target),
                            docker_json_text(text.len > 0 ? text.data + 1 : ""));
    }
    return map;
}

static void read_hosts(struct config_reading *r, const struct config_field *f)
{
    const json_t *list = swarm_json_list(r->body, f->path, r->err), *item;
    JSON_EACH (item, list) {
        char *line = str_copy(swarm_json_text(item, "", r->err)), *gap = strpbrk(line, ":=");
        if (gap)
            *gap = ' ';
        LIST_ADD(r->spec->options.extra_hosts) = line;
    }
}

static json_t *show_hosts(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *list = json_array();
    for (size_t i = 0; i < spec->options.extra_hosts_n; i++) {
        cleanup_free char *line = str_copy(str_or_empty(spec->options.extra_hosts[i]));
        char *space = strchr(line, ' ');
        if (space)
            *space = ':';
        json_array_append_new(list, docker_json_text(line));
    }
    return list;
}

static json_t *show_ports(const struct spec *spec, const struct config_field *f)
{
    (void)f;
    json_t *ports = json_object();
    for (size_t i = 0; i < spec->ports_n; i++) {
        const struct port_spec *p = &spec->ports[i];
        cleanup_free char *key =
            str_printf("%" PRId64 "/%s", p->target, protocol_names[p->protocol]);
        if (!json_object_get(ports, key))
            json_object_set_new(ports, key, json_array());
        json_array_append_new(json_object_get(ports, key),
                              json_pack("{so so}", "HostIp", docker_json_text(p->host_ip),
                                        "HostPort", json_sprintf("%" PRId64, p->published)));
    }
    return ports;
}

/* @text is "80/tcp" or "4000-4010/udp"; some files write "8080:80/tcp". */
static void expose(const char *text, json_t *exposed)
{
    const char *colon = strrchr(text, ':');
    char *end;
    long port = strtol(colon ? colon + 1 : text, &end, 10);
    long last = *end == '-' ? strtol(end + 1, &end, 10) : port;
    const char *protocol = strcasecmp(end, "/udp") == 0 ? "udp" : "tcp";
    for (; port > 0 && port <= last && port <= PORT_MAX && json_object_size(exposed) < EXPOSED_MAX;
         port++) {
        cleanup_free char *key = str_printf("%ld/%s", port, protocol);
        json_object_set_new(exposed, key, json_object());
    }
}

static json_t *show_exposed(const struct spec *spec, const struct config_field *f)
{
    json_auto_t *published = show_ports(spec, f);
    json_t *exposed = json_object();
    for (void *at = json_object_iter(published); at; at = json_object_iter_next(published, at))
        json_object_set_new(exposed, json_object_iter_key(at), json_object());
    for (size_t i = 0; i < spec->exposed_n; i++)
        expose(str_or_empty(spec->exposed[i]), exposed);
    return exposed;
}

/* --- the table -------------------------------------------------------------------------------- */

#define AT(member)           .offset = offsetof(struct spec, member)
#define LIST_AT(member)      AT(member), .count_offset = offsetof(struct spec, member##_n)
#define COPY(of, member)     .is_copied = true, .kind = FIELD_KIND_##of, AT(member)
#define COPY_ALL(of, member) .is_copied = true, .kind = FIELD_KIND_##of, LIST_AT(member)
#define OF_TASKS(function)   .show = (function), .shows_tasks_only = true
#define HOST                 "HostConfig."

/* A LIST is an object of strings. Devices must precede DeviceRequests. */
static const struct config_field fields[] = {
    {"Image", COPY(STRING, image)},
    {"Hostname", COPY(STRING, hostname)},
    {"Domainname", COPY(STRING, options.domainname)},
    {"User", COPY(STRING, user)},
    {"WorkingDir", COPY(STRING, working_dir), .read = read_directory},
    {"Tty", COPY(BOOL, options.tty)},
    {"OpenStdin", COPY(BOOL, options.stdin_open)},
    {"StdinOnce", COPY(BOOL, solo.stdin_once)},
    {"Cmd", COPY_ALL(STRINGS, command)},
    {"Entrypoint", COPY_ALL(STRINGS, entrypoint)},
    {"Labels", COPY_ALL(LIST, labels)},
    {"Env", .read = read_environment, .show = show_environment},
    {"Healthcheck", .read = read_health, OF_TASKS(show_health)},
    {"StopSignal", .read = read_signal, OF_TASKS(show_signal)},
    {"StopTimeout", .read = read_grace, OF_TASKS(show_grace)},
    {"ExposedPorts", OF_TASKS(show_exposed)},
    {HOST "ReadonlyRootfs", COPY(BOOL, read_only)},
    {HOST "Privileged", COPY(BOOL, options.privileged)},
    {HOST "OomKillDisable", COPY(BOOL, options.oom_kill_disable)},
    {HOST "OomScoreAdj", COPY(INT, options.oom_score_adj)},
    {HOST "ShmSize", COPY(INT, options.shm_bytes), OF_TASKS(show_shm)},
    {HOST "MemorySwap", COPY(INT, options.memswap_bytes)},
    {HOST "MemoryReservation", COPY(INT, options.reserved_bytes), OF_TASKS(show_reservation)},
    {HOST "CpuShares", COPY(INT, options.cpu_shares)},
    {HOST "CpusetCpus", COPY(STRING, options.cpuset)},
    {HOST "BlkioWeight", COPY(INT, options.blkio.weight)},
    {HOST "PidMode", COPY(STRING, options.pid)},
    {HOST "IpcMode", COPY(STRING, options.ipc), .read = read_ipc, OF_TASKS(show_ipc)},
    {HOST "UTSMode", COPY(STRING, options.uts)},
    {HOST "UsernsMode", COPY(STRING, options.userns)},
    {HOST "CgroupnsMode", COPY(STRING, options.cgroup)},
    {HOST "Runtime", COPY(STRING, options.runtime)},
    {HOST "CapAdd", COPY_ALL(STRINGS, options.cap_add), .read = read_capabilities},
    {HOST "CapDrop", COPY_ALL(STRINGS, options.cap_drop), .read = read_capabilities},
    {HOST "GroupAdd", COPY_ALL(STRINGS, options.group_add)},
    {HOST "Dns", COPY_ALL(STRINGS, options.dns)},
    {HOST "DnsSearch", COPY_ALL(STRINGS, options.dns_search)},
    {HOST "DnsOptions", COPY_ALL(STRINGS, options.dns_opt)},
    {HOST "DeviceCgroupRules", COPY_ALL(STRINGS, options.device_rules)},
    {HOST "Sysctls", COPY_ALL(LIST, options.sysctls)},
    {HOST "Annotations", COPY_ALL(LIST, options.annotations)},
    {"HostConfig", .read = read_limits},
    {HOST "Memory", .show = show_memory},
    {HOST "NanoCpus", .show = show_cpus},
    {HOST "PidsLimit", .show = show_pids},
    {HOST "AutoRemove", .read = read_remove, .show = show_remove},
    {HOST "Init", .read = read_init, OF_TASKS(show_init)},
    {HOST "SecurityOpt", .read = read_security, OF_TASKS(show_security)},
    {HOST "CgroupParent", .read = read_ignored},
    {HOST "CpusetMems", .read = read_ignored},
    {HOST "CpuRealtimePeriod", .read = read_ignored},
    {HOST "CpuRealtimeRuntime", .read = read_ignored},
    {HOST "KernelMemory", .read = read_ignored},
    {HOST "Devices", .read = read_devices, OF_TASKS(show_devices)},
    {HOST "DeviceRequests", .read = read_requests, OF_TASKS(show_requests)},
    {HOST "Ulimits", .read = read_ulimits, OF_TASKS(show_ulimits)},
    {HOST "ExtraHosts", .read = read_hosts, OF_TASKS(show_hosts)},
    {HOST "BlkioWeightDevice", LIST_AT(options.blkio.weights), .read = read_io, OF_TASKS(show_io)},
    {HOST "BlkioDeviceReadBps", LIST_AT(options.blkio.read_bps), .read = read_io,
     OF_TASKS(show_io)},
    {HOST "BlkioDeviceWriteBps", LIST_AT(options.blkio.write_bps), .read = read_io,
     OF_TASKS(show_io)},
    {HOST "BlkioDeviceReadIOps", LIST_AT(options.blkio.read_iops), .read = read_io,
     OF_TASKS(show_io)},
    {HOST "BlkioDeviceWriteIOps", LIST_AT(options.blkio.write_iops), .read = read_io,
     OF_TASKS(show_io)},
    {HOST "LogConfig", .read = read_logging, .show = show_logging},
    {HOST "MemorySwappiness", .read = read_swappiness, OF_TASKS(show_swappiness)},
    {HOST "StorageOpt.size", .read = read_storage},
    {HOST "RestartPolicy", .read = read_restart, .show = show_restart},
    {HOST "Binds", OF_TASKS(show_binds)},
    {HOST "Tmpfs", OF_TASKS(show_tmpfs)},
    {HOST "PortBindings", OF_TASKS(show_ports)},
};

int docker_config_read(const json_t *body, struct spec *spec, json_t *warnings, struct err *err)
{
    struct config_reading r = {body, spec, warnings, err};
    for (const struct config_field *f = fields; f < fields + ARRAY_SIZE(fields) && !err->code;
         f++) {
        if (f->is_copied)
            read_copy(&r, f);
        if (f->read && !err->code)
            f->read(&r, f);
    }
    return err->code;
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
    json_auto_t *given = json_loads(str_or_empty(spec->solo.given), 0, NULL);
    json_t *host = json_pack("{sb s[] s[] s[] s{} s[ii]}", "PublishAllPorts", false, "Binds",
                             "Devices", "ExtraHosts", "PortBindings", "ConsoleSize", 0, 0);
    json_t *config =
        json_pack("{so sb sb sb s{} s{}}", "HostConfig", host, "AttachStdin", false, "AttachStdout",
                  false, "AttachStderr", false, "ExposedPorts", "Volumes");
    for (const struct config_field *f = fields; f < fields + ARRAY_SIZE(fields); f++) {
        if (f->show && !(f->shows_tasks_only && spec_is_standalone(spec)))
            swarm_json_put(config, f->path, f->show(spec, f));
        else if (f->is_copied)
            swarm_json_put(config, f->path, show_copy(spec, f));
    }
    json_object_del(given, REMOVED_NETWORKS);
    drop_nulls(docker_json_get(given, "Healthcheck"));
    json_object_update_recursive(config, given);
    if (*str_or_empty(spec->options.runtime)) /* an isolation rule may have changed it */
        json_object_set_new(host, "Runtime", json_string(spec->options.runtime));
    return config;
}
