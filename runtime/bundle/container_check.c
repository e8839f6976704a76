/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/container_check.h"

#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/container/option_syntax.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/pod_check.h"

#include <limits.h>

enum {
    LIST_MAX = 4096,
    POD_LIST_MAX = 32768, /* the kubelet sets seven variables or more for each Service */
    MOUNTS_MAX = 512,
    TEXT_MAX = 1 << 20,
    HOSTNAME_MAX = 63,
    MEMORY_MIN = 6 << 20,
    CPU_MILLI_MIN = 10,
};

/* An absolute path without "." or ".." parts. */
static bool path_ok(const char *path)
{
    if (!path || path[0] != '/' || strlen(path) >= 4096 || strpbrk(path, "\n"))
        return false;
    cleanup_free char *copy = str_copy(path);
    for (char *rest = copy, *part; (part = strsep(&rest, "/"));) {
        if (strcmp(part, "..") == 0 || strcmp(part, ".") == 0)
            return false;
    }
    return true;
}

static int refuse_path(const char *what, const char *path, struct err *err)
{
    return err_set(err, ERR_INVALID, "%s '%.120s' is not a clean absolute path", what,
                   str_or_empty(path));
}

int container_check_path(const char *what, const char *path, struct err *err)
{
    return path_ok(path) ? 0 : refuse_path(what, path, err);
}

static int check_lists(const struct container_spec *spec, struct err *err)
{
    const struct {
        const char *name;
        char *const *list;
        size_t n;
    } lists[] = {{"entrypoint", spec->entrypoint, spec->entrypoint_n},
                 {"command", spec->command, spec->command_n},
                 {"env", spec->env, spec->env_n}};
    const int most = spec->pod.enabled ? POD_LIST_MAX : LIST_MAX;
    for (size_t l = 0; l < ARRAY_SIZE(lists); l++)
        for (size_t i = 0; i < lists[l].n; i++)
            if (i >= (size_t)most || strlen(str_or_empty(lists[l].list[i])) > TEXT_MAX)
                return err_set(err, ERR_INVALID,
                               "%s: too many entries (limit %d), or an entry is larger than 1 MiB",
                               lists[l].name, most);
    for (size_t i = 0; i < spec->env_n; i++) {
        const char *entry = str_or_empty(spec->env[i]);
        if (!strchr(entry, '=') || entry[0] == '=')
            return err_set(err, ERR_INVALID, "env: invalid entry '%.60s': expected NAME=VALUE",
                           entry);
    }
    if (spec->labels_n > LIST_MAX)
        return err_set(err, ERR_INVALID, "labels: too many entries (limit %d)", LIST_MAX);
    for (size_t i = 0; i < spec->labels_n; i++)
        if (!*str_or_empty(spec->labels[i].key))
            return err_set(err, ERR_INVALID, "labels: empty label name");
    return 0;
}

static int check_mounts(const struct container_spec *spec, struct err *err)
{
    if (spec->mounts_n > MOUNTS_MAX)
        return err_set(err, ERR_INVALID, "mounts: too many entries (limit %d)", MOUNTS_MAX);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct container_mount *m = &spec->mounts[i];
        const char *propagation = str_or_empty(m->propagation);
        if (!path_ok(m->source))
            return refuse_path("mounts: source", m->source, err);
        if (!path_ok(m->target) || strcmp(m->target, "/") == 0)
            return refuse_path("mounts: target", m->target, err);
        if (*propagation && !option_ok(OPTION_PROPAGATION, propagation))
            return err_set(err, ERR_INVALID, "mounts: invalid propagation '%.20s': expected %s",
                           propagation, option_meant(OPTION_PROPAGATION));
    }
    return 0;
}

static int check_numbers(const struct container_spec *spec, struct err *err)
{
    if (spec->memory_bytes != 0 && spec->memory_bytes < (spec->pod.enabled ? 0 : MEMORY_MIN))
        return err_set(err, ERR_INVALID,
                       "the memory limit of %lld bytes is below the minimum of 6 MiB",
                       (long long)spec->memory_bytes);
    if (spec->cpu_milli != 0 && spec->cpu_milli < CPU_MILLI_MIN)
        return err_set(err, ERR_INVALID, "the limit of %g CPUs is below the minimum of %g",
                       (double)spec->cpu_milli / 1000, (double)CPU_MILLI_MIN / 1000);
    if (spec->pids_max < 0)
        return err_set(err, ERR_INVALID, "pids_max: %lld is negative", (long long)spec->pids_max);
    if (spec->memory_bytes > 0 && spec->options.reserved_bytes > spec->memory_bytes)
        return err_set(err, ERR_INVALID,
                       "the reserved memory of %lld bytes exceeds the memory limit",
                       (long long)spec->options.reserved_bytes);
    return 0;
}

static int check_names(const struct container_spec *spec, struct err *err)
{
    const char *hostname = str_or_empty(spec->hostname), *dir = str_or_empty(spec->working_dir);
    const char *netns = str_or_empty(spec->netns), *signal = str_or_empty(spec->stop_signal);
    if (!container_record_id_ok(spec->id))
        return err_set(err, ERR_INVALID,
                       "id: invalid value '%s': expected 1 to 32 characters from a-z, 0-9 and -",
                       str_or_empty(spec->id));
    if (!*str_or_empty(spec->image) && !str_equal(spec->pod.guest, spec->id))
        return err_set(err, ERR_INVALID, "image: missing");
    if (strlen(hostname) > (spec->pod.enabled ? HOST_NAME_MAX : HOSTNAME_MAX) ||
        strpbrk(hostname, " \t\n/"))
        return err_set(err, ERR_INVALID, "hostname: invalid host name '%.80s'", hostname);
    if (*dir && !path_ok(dir))
        return refuse_path("working_dir:", dir, err);
    if (*netns && !path_ok(netns))
        return refuse_path("netns:", netns, err);
    if (*signal && container_signal_number(signal) == 0)
        return err_set(err, ERR_INVALID, "stop_signal: unknown signal '%.60s'", signal);
    return 0;
}

int container_check(const struct container_spec *spec, struct err *err)
{
    struct container_options options = spec->options;
    int rv = check_names(spec, err);
    if (rv == 0)
        rv = check_lists(spec, err);
    if (rv == 0)
        rv = check_mounts(spec, err);
    if (rv == 0)
        rv = check_numbers(spec, err);
    options.network_host = !*str_or_empty(spec->netns); /* whoever says so */
    if (rv == 0)
        rv = pod_check(spec, err);
    if (spec->pod.enabled && spec->memory_bytes == 0)
        options.memswap_bytes = 0;
    if (spec->pod.enabled) /* they are numbers, and rootfs_groups() has a higher limit */
        options.group_add_n = 0;
    /* A pod in the host's UTS namespace still has a name in /etc/hostname. */
    const char *hostname = spec->pod.enabled ? NULL : spec->hostname;
    return rv == 0 ? container_options_check(&options, hostname, spec->memory_bytes, err) : rv;
}

bool container_owns_userns(const struct container_spec *spec)
{
    return options_have_userns(&spec->options) && !*str_or_empty(spec->pod.user_namespace);
}
