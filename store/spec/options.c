/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/options.h"

#include "base/base.h"
#include "base/container/option_syntax.h"
#include "base/container/vm_options.h"
#include "store/spec/pre_start.h"

#include <errno.h>

/* What is mounted as a volume or a bind mount. */
static int check_mounts(const struct spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        const char *propagation = str_or_empty(m->propagation);
        if (m->kind == MOUNT_VOLUME && !m->in_place && (*propagation || m->create_source))
            return err_set(err, ERR_INVALID,
                           "volumes: %.100s has bind: options but is not a bind mount",
                           str_or_empty(m->target));
        if (*propagation && !option_ok(OPTION_PROPAGATION, propagation))
            return err_set(err, ERR_INVALID, "volumes: invalid propagation \"%.60s\": expected %s",
                           propagation, option_meant(OPTION_PROPAGATION));
        for (size_t k = 0; k < spec->options.tmpfs_n && m->step == 0; k++)
            if (str_equal(spec->options.tmpfs[k].target, m->target))
                return err_set(err, ERR_INVALID, "tmpfs: %.100s is mounted twice", m->target);
    }
    return 0;
}

static int check_network(const struct spec *spec, struct err *err)
{
    if (!spec->options.network_host)
        return 0;
    if (spec->networks_n > 0)
        return err_set(err, ERR_INVALID, "network_mode: host cannot be combined with networks");
    if (spec->ports_n > 0)
        return err_set(err, ERR_INVALID,
                       "ports: with network_mode host, the container already uses the host's "
                       "ports; remove ports:");
    return 0;
}

/* What belongs to the network of another service's task is said there. */
static int check_network_of(const struct spec *spec, struct err *err)
{
    const struct container_options *o = &spec->options;
    if (spec->sidecar && (!*str_or_empty(spec->network_of) || *str_or_empty(spec->network_stack) ||
                          spec_is_standalone(spec)))
        return err_set(err, ERR_INVALID, "x-wherry.sidecar requires network_mode: service:NAME");
    const bool on_host = spec->shares_host_network;
    if (on_host && (!o->network_host || !*str_or_empty(spec->network_of) ||
                    *str_or_empty(spec->network_stack) || spec_is_standalone(spec)))
        return err_set(
            err, ERR_INVALID,
            "shares_host_network requires the host network and a service of the same stack");
    if (!*str_or_empty(spec->network_of))
        return 0;
    const char *other = spec->networks_n > 0          ? "networks"
                        : o->network_host && !on_host ? "network_mode: host"
                        : spec->ports_n > 0           ? "ports"
                        : o->dns_n > 0 && !on_host    ? "dns"
                        : spec->single                ? "x-wherry: single"
                        : spec->max_per_node > 0      ? "max_replicas_per_node"
                                                      : NULL;
    for (size_t i = 0; i < o->sysctls_n && !other; i++)
        if (str_starts(o->sysctls[i].key, "net."))
            other = "net.* sysctls";
    if (other)
        return err_set(
            err, ERR_INVALID,
            "network_mode: service:%.63s cannot be combined with %s; set that on %.63s instead",
            spec->network_of, other, spec->network_of);
    if (mode_is_job(spec->mode))
        return err_set(err, ERR_INVALID,
                       "network_mode: service:%.63s is not supported for jobs; attach the job to a "
                       "network instead",
                       spec->network_of);
    return 0;
}

/* The partner decides where its tasks run. */
static int check_partner(const struct spec *spec, struct err *err)
{
    const bool pid = str_equal(spec->pid_of, SPEC_PARTNER_TASK);
    if (!*str_or_empty(spec->partner))
        return 0;
    if (!pid && !str_equal(spec->ipc_of, SPEC_PARTNER_TASK))
        return err_set(err, ERR_INVALID, "partner: requires a shared PID or IPC namespace");
    const char *other = *str_or_empty(spec->network_of) ? "network_mode: service:NAME"
                        : spec_is_standalone(spec)      ? "docker run"
                        : mode_is_job(spec->mode)       ? "a job"
                        : spec->single                  ? "x-wherry: single"
                        : spec->stateful.on             ? "x-wherry: stateful"
                        : spec->max_per_node > 0        ? "max_replicas_per_node"
                                                        : NULL;
    return other ? err_set(err, ERR_INVALID, "%s: service:%.63s cannot be combined with %s",
                           pid ? "pid" : "ipc", spec->partner, other)
                 : 0;
}

static int check_joined(const struct spec *spec, const char *key, const char *of, const char *mode,
                        struct err *err)
{
    if (!*str_or_empty(of))
        return 0;
    bool valid = str_equal(of, SPEC_NETWORK_TASK)   ? *str_or_empty(spec->network_of) != '\0'
                 : str_equal(of, SPEC_PARTNER_TASK) ? *str_or_empty(spec->partner) != '\0'
                                                    : spec_is_standalone(spec);
    if (!valid || *str_or_empty(mode))
        return err_set(err, ERR_INVALID,
                       "%s: only a namespace of the service that it runs beside can be shared",
                       key);
    if (options_have_userns(&spec->options))
        return err_set(err, ERR_INVALID, "userns_mode: auto cannot be combined with a shared %s",
                       key);
    return 0;
}

int options_validate(const struct spec *spec, struct err *err)
{
    const char *platform = str_or_empty(spec->platform);
    if (*platform && !option_ok(OPTION_PLATFORM, platform))
        return err_set(err, ERR_INVALID, "platform: invalid value \"%.60s\": expected %s", platform,
                       option_meant(OPTION_PLATFORM));
    int rv =
        container_options_check(&spec->options, spec->hostname, spec->limits.memory_bytes, err);
    if (rv == 0)
        rv = check_mounts(spec, err);
    if (rv == 0)
        rv = pod_validate(spec, err);
    if (rv == 0)
        rv = check_network(spec, err);
    if (rv == 0)
        rv = check_joined(spec, "pid", spec->pid_of, spec->options.pid, err);
    if (rv == 0)
        rv = check_joined(spec, "ipc", spec->ipc_of, spec->options.ipc, err);
    if (rv == 0)
        rv = check_partner(spec, err);
    return rv == 0 ? check_network_of(spec, err) : rv;
}

const char *options_refused_in_vm(const struct spec *spec)
{
    if (!vm_options_are_set(&spec->options))
        return NULL;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (vm_options_refuse_propagation(spec->mounts[i].propagation))
            return "volumes";
    for (size_t i = 0; i < spec->pre_start_n; i++) {
        cleanup_of(spec) struct spec step = {0};
        pre_start_spec(spec, (int64_t)i + 1, &step);
        if (vm_options_refused(&step.options))
            return vm_options_refused(&step.options);
    }
    return *str_or_empty(spec->network_of) ? "network_mode"
           : *str_or_empty(spec->pid_of)   ? "pid"
           : *str_or_empty(spec->ipc_of)   ? "ipc"
                                           : vm_options_refused(&spec->options);
}

static bool is_volume_key(const char *key)
{
    static const char *const keys[] = {"type", "device", "o", "size"};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (strcmp(key, keys[i]) == 0)
            return true;
    return false;
}

int64_t volume_size(const struct pair *options, size_t n)
{
    enum {
        SIZE_MIN = 1 << 20,
    };
    const char *text = str_or_empty(pair_get(options, n, "size"));
    char *end = NULL;
    errno = 0;
    long long bytes = *text >= '0' && *text <= '9' ? strtoll(text, &end, 10) : 0;
    return errno == 0 && end && *end == '\0' && bytes >= SIZE_MIN ? bytes : 0;
}

static int check_volume_options(const struct pair *options, size_t n, struct err *err)
{
    enum {
        VALUE_MAX = 1024,
    };
    for (size_t i = 0; i < n; i++) {
        const char *key = str_or_empty(options[i].key), *value = str_or_empty(options[i].value);
        if (!is_volume_key(key))
            return err_set(err, ERR_INVALID,
                           "unknown option '%.40s': expected type, device, o or size", key);
        for (size_t k = 0; k < i; k++)
            if (str_equal(options[k].key, key))
                return err_set(err, ERR_INVALID, "%s is specified more than once", key);
        bool plain = strlen(value) <= VALUE_MAX;
        for (const char *c = value; *c && plain; c++)
            plain = (unsigned char)*c >= ' ' && *c != 0x7f;
        if (!plain)
            return err_set(err, ERR_INVALID,
                           "%s is too long (limit %d bytes) or contains invalid characters", key,
                           VALUE_MAX);
    }
    const char *type = pair_get(options, n, "type"), *device = pair_get(options, n, "device");
    const char *o = pair_get(options, n, "o");
    if (pair_get(options, n, "size") && volume_size(options, n) == 0)
        return err_set(err, ERR_INVALID, "size must be a number of bytes, at least 1 MiB");
    if (pair_get(options, n, "size") && type)
        return err_set(err, ERR_INVALID,
                       "size only limits a local directory, not a mount; for a tmpfs, "
                       "use o: size=64m");
    if ((device || o) && !type)
        return err_set(err, ERR_INVALID, "%s requires a type", device ? "device" : "o");
    if (type && strcmp(type, "tmpfs") != 0 && !*str_or_empty(device))
        return err_set(err, ERR_INVALID, "type %.40s requires a device", type);
    return 0;
}

int volume_options_check(const struct pair *options, size_t n, struct err *err)
{
    return check_volume_options(options, n, err) < 0 ? err_wrap(err, "driver_opts") : 0;
}
