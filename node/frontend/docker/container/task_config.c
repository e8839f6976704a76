/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/task_config.h"

#include <strings.h>

enum {
    SHM_BYTES = 64 << 20,
    EXPOSED_MAX = 2048,
    PORT_MAX = 65535,
};

static void put(json_t *object, const char *key, json_t *value)
{
    json_object_set_new(object, key, value);
}

static json_t *ulimits_of(const struct container_options *o)
{
    json_t *list = json_array();
    for (size_t i = 0; i < o->ulimits_n; i++) {
        const struct ulimit_spec *u = &o->ulimits[i];
        json_array_append_new(list, json_pack("{so sI sI}", "Name", docker_text(u->name), "Soft",
                                              (json_int_t)u->soft, "Hard", (json_int_t)u->hard));
    }
    return list;
}

static json_t *extra_hosts_of(const struct container_options *o)
{
    json_t *list = json_array();
    for (size_t i = 0; i < o->extra_hosts_n; i++) {
        cleanup_free char *line = str_copy(str_or_empty(o->extra_hosts[i]));
        char *space = strchr(line, ' ');
        if (space)
            *space = ':';
        json_array_append_new(list, docker_text(line));
    }
    return list;
}

static json_t *tmpfs_of(const struct container_options *o)
{
    json_t *map = json_object();
    for (size_t i = 0; i < o->tmpfs_n; i++) {
        const struct tmpfs_spec *t = &o->tmpfs[i];
        cleanup_buf struct buf text = BUF_INIT;
        if (t->size_bytes > 0)
            buf_printf(&text, ",size=%" PRId64, t->size_bytes);
        if (t->mode > 0)
            buf_printf(&text, ",mode=%" PRIo64, (uint64_t)t->mode);
        for (size_t k = 0; k < t->options_n; k++)
            buf_printf(&text, ",%s", str_or_empty(t->options[k]));
        put(map, str_or_empty(t->target), docker_text(text.len > 0 ? text.data + 1 : ""));
    }
    return map;
}

static json_t *security_of(const struct container_options *o)
{
    json_t *list = json_array();
    if (o->no_new_privileges)
        json_array_append_new(list, json_string("no-new-privileges:true"));
    if (*str_or_empty(o->seccomp))
        json_array_append_new(list, json_sprintf("seccomp=%s", o->seccomp));
    if (*str_or_empty(o->apparmor))
        json_array_append_new(list, json_sprintf("apparmor=%s", o->apparmor));
    return list;
}

static void show_blkio(const struct blkio_spec *blkio, json_t *host)
{
    static const char *const keys[IO_KINDS] = {
        [IO_WEIGHT] = "BlkioWeightDevice",        [IO_READ_BPS] = "BlkioDeviceReadBps",
        [IO_WRITE_BPS] = "BlkioDeviceWriteBps",   [IO_READ_IOPS] = "BlkioDeviceReadIOps",
        [IO_WRITE_IOPS] = "BlkioDeviceWriteIOps",
    };
    for (int kind = 0; kind < IO_KINDS; kind++) {
        size_t n;
        const struct io_spec *limits = blkio_list(blkio, (enum io_kind)kind, &n);
        json_t *list = json_array();
        for (size_t i = 0; i < n; i++)
            json_array_append_new(list, json_pack("{so sI}", "Path", docker_text(limits[i].path),
                                                  kind == IO_WEIGHT ? "Weight" : "Rate",
                                                  (json_int_t)limits[i].value));
        put(host, keys[kind], list);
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

static void show_logging(const struct logging_spec *logging, json_t *host)
{
    json_t *options = docker_pairs(logging->options, logging->options_n);
    if (logging_number(logging, "max-size") > 0)
        put(options, "max-size", size_text(logging_number(logging, "max-size")));
    put(docker_get(host, "LogConfig"), "Config", options);
}

static void show_host(const struct spec *spec, json_t *host)
{
    const struct container_options *o = &spec->options;
    put(host, "Ulimits", ulimits_of(o));
    put(host, "ExtraHosts", extra_hosts_of(o));
    put(host, "Tmpfs", tmpfs_of(o));
    put(host, "SecurityOpt", security_of(o));
    put(host, "ShmSize", json_integer(o->shm_bytes > 0 ? o->shm_bytes : SHM_BYTES));
    if (!*docker_string(host, "IpcMode"))
        put(host, "IpcMode", json_string("private"));
    if (o->init != INIT_DEFAULT)
        put(host, "Init", json_boolean(o->init == INIT_YES));
    if (o->reserved_bytes == 0)
        put(host, "MemoryReservation", json_integer(spec->reservations.memory_bytes));
    if (o->swappiness_set > 0)
        put(host, "MemorySwappiness", json_integer(o->swappiness_set - 1));
    show_blkio(&o->blkio, host);
    show_logging(&o->logging, host);
}

/* An image cannot claim to be placed or named by Wherry. */
static void show_image(const struct image_record *image, json_t *config)
{
    json_t *labels = json_object_get(config, "Labels");
    for (size_t i = 0; i < image->labels_n; i++) {
        const char *text = str_or_empty(image->labels[i]);
        size_t len = strcspn(text, "=");
        if (text[len] && !json_object_getn(labels, text, len) && !str_starts(text, "wherry.") &&
            !str_starts(text, "com.docker.compose."))
            json_object_setn_new(labels, text, len, docker_text(text + len + 1));
    }
    for (size_t i = 0; i < image->volumes_n; i++)
        put(json_object_get(config, "Volumes"), str_or_empty(image->volumes[i]), json_object());
    if (*str_or_empty(image->stop_signal) && !*docker_string(config, "StopSignal"))
        put(config, "StopSignal", docker_text(image->stop_signal));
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
        put(exposed, key, json_object());
    }
}

void docker_task_config_show(const struct spec *spec, json_t *config)
{
    json_t *host = json_object_get(config, "HostConfig");
    json_t *exposed = json_object_get(config, "ExposedPorts");
    json_t *published = json_object_get(host, "PortBindings");
    if (*str_or_empty(spec->stop_signal))
        put(config, "StopSignal", docker_text(spec->stop_signal));
    if (spec->stop_grace_ms > 0)
        put(config, "StopTimeout", json_integer(spec->stop_grace_ms / 1000));
    if (spec->health.image_check == IMAGE_CHECK_OFF && !health_is_checked(&spec->health))
        put(config, "Healthcheck", json_pack("{s[s]}", "Test", "NONE"));
    for (void *at = json_object_iter(published); at; at = json_object_iter_next(published, at))
        put(exposed, json_object_iter_key(at), json_object());
    for (size_t i = 0; i < spec->exposed_n; i++)
        expose(str_or_empty(spec->exposed[i]), exposed);
    show_host(spec, host);
}

void docker_task_show(struct daemon *d, const struct docker_container *c,
                      const struct image_record *image, json_t *container)
{
    char id[DOCKER_ID_TEXT];
    if (spec_is_standalone(&c->spec))
        return;
    if (image)
        show_image(image, docker_get(container, "Config"));
    if (task_beside(&c->task) == 0)
        return;
    json_t *host = docker_get(container, "HostConfig");
    docker_id(d, "container", task_beside(&c->task), id);
    if (c->task.network_task != 0)
        put(host, "NetworkMode", json_sprintf("container:%s", id));
    if (*str_or_empty(c->spec.pid_of))
        put(host, "PidMode", json_sprintf("container:%s", id));
    if (*str_or_empty(c->spec.ipc_of))
        put(host, "IpcMode", json_sprintf("container:%s", id));
}
