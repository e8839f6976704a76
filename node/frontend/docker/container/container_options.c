/* SPDX-License-Identifier: Apache-2.0 */
/* The options of a HostConfig that need more than copying. */
#include "base/list.h"
#include "node/frontend/docker/container/container.h"
#include "node/frontend/docker/container/container_devices.h"

#include <ctype.h>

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

static void spell_capabilities(char **names, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (char *c = names[i]; *c; c++)
            *c = (char)toupper((unsigned char)*c);
        if (str_starts(names[i], "CAP_"))
            memmove(names[i], names[i] + 4, strlen(names[i]) - 3);
    }
}

static int read_security(const char *text, struct container_options *o, json_t *warnings,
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

static void read_logging(const json_t *given, struct logging_spec *logging, json_t *warnings,
                         struct err *err)
{
    static const char *const sizes[] = {"max-file", "max-size"};
    const char *driver = swarm_text(given, "Type", err);
    if (str_equal(driver, "none")) {
        logging->driver = str_copy(driver);
        return;
    }
    if (*driver && !str_equal(driver, "json-file") && !str_equal(driver, "local"))
        json_array_append_new(
            warnings,
            json_sprintf("log driver %s is not supported: logs are stored on the node", driver));
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        const char *text = swarm_text(swarm_map(given, "Config", err), sizes[i], err);
        int64_t value = docker_size(text);
        if (i == 0 && value > OPTIONS_LOG_FILES_MAX) {
            value = OPTIONS_LOG_FILES_MAX;
            json_array_append_new(warnings, json_sprintf("max-file was reduced to %d", (int)value));
        }
        if (*text)
            LIST_ADD(logging->options) =
                (struct pair){str_copy(sizes[i]), str_printf("%" PRId64, value)};
    }
}

static void read_io(const json_t *host, const char *key, struct io_spec **ret, size_t *ret_n,
                    struct err *err)
{
    const json_t *list = swarm_list(host, key, err), *item;
    *ret = mem_alloc(json_array_size(list), sizeof(**ret));
    JSON_EACH (item, list)
        (*ret)[(*ret_n)++] =
            (struct io_spec){str_copy(swarm_text(item, "Path", err)),
                             swarm_number(item, docker_get(item, "Rate") ? "Rate" : "Weight", err)};
}

static void read_lists(const json_t *host, struct container_options *o, struct err *err)
{
    struct blkio_spec *io = &o->blkio;
    const json_t *item, *devices = swarm_list(host, "Devices", err),
                        *ulimits = swarm_list(host, "Ulimits", err),
                        *hosts = swarm_list(host, "ExtraHosts", err);
    JSON_EACH (item, devices)
        LIST_ADD(o->devices) =
            (struct device_spec){str_copy(swarm_text(item, "PathOnHost", err)),
                                 str_copy(swarm_text(item, "PathInContainer", err)),
                                 str_copy(swarm_text(item, "CgroupPermissions", err))};
    JSON_EACH (item, ulimits)
        LIST_ADD(o->ulimits) =
            (struct ulimit_spec){str_copy(swarm_text(item, "Name", err)),
                                 swarm_number(item, "Soft", err), swarm_number(item, "Hard", err)};
    JSON_EACH (item, hosts) {
        char *line = str_copy(swarm_text(item, "", err)), *gap = strpbrk(line, ":=");
        if (gap)
            *gap = ' ';
        LIST_ADD(o->extra_hosts) = line;
    }
    read_io(host, "BlkioWeightDevice", &io->weights, &io->weights_n, err);
    read_io(host, "BlkioDeviceReadBps", &io->read_bps, &io->read_bps_n, err);
    read_io(host, "BlkioDeviceWriteBps", &io->write_bps, &io->write_bps_n, err);
    read_io(host, "BlkioDeviceReadIOps", &io->read_iops, &io->read_iops_n, err);
    read_io(host, "BlkioDeviceWriteIOps", &io->write_iops, &io->write_iops_n, err);
}

int docker_options_read(const json_t *host, struct container_options *o, json_t *warnings,
                        struct err *err)
{
    static const char *const ignored[] = {"CgroupParent", "CpusetMems", "CpuRealtimePeriod",
                                          "CpuRealtimeRuntime", "KernelMemory"};
    const json_t *item, *security = swarm_list(host, "SecurityOpt", err);
    int64_t swappiness = swarm_number(host, "MemorySwappiness", err);
    JSON_EACH (item, security)
        if (read_security(swarm_text(item, "", err), o, warnings, err) < 0)
            return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(ignored); i++)
        if (*docker_string(host, ignored[i]) || docker_int(host, ignored[i]))
            json_array_append_new(warnings, json_sprintf("Wherry ignores %s", ignored[i]));
    read_lists(host, o, err);
    if (docker_device_requests_read(host, o, warnings, err) < 0)
        return err->code;
    read_logging(swarm_map(host, "LogConfig", err), &o->logging, warnings, err);
    spell_capabilities(o->cap_add, o->cap_add_n);
    spell_capabilities(o->cap_drop, o->cap_drop_n);
    o->init = swarm_flag(host, "Init", err) ? INIT_YES : INIT_DEFAULT;
    if (docker_get(host, "MemorySwappiness") && swappiness >= 0 && swappiness <= 100)
        o->swappiness_set = swappiness + 1;
    if (*swarm_text(host, "StorageOpt.size", err))
        o->storage_bytes = docker_size(swarm_text(host, "StorageOpt.size", err));
    if (str_equal(o->ipc, "shareable"))
        free(steal(&o->ipc));
    return 0;
}
