/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/device.h"
#include "runtime/bundle/machine.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/oci_json.h"

#include <string.h>

enum {
    CPU_PERIOD_US = 100000,
};

static void add_rule(json_t *rules, char type, int64_t major, int64_t minor, const char *access)
{
    char text[2] = {type, '\0'};
    json_t *rule = json_pack("{s:b, s:s, s:s}", "allow", 1, "type", text, "access", access);
    if (major >= 0)
        json_object_set_new(rule, "major", json_integer(major));
    if (minor >= 0)
        json_object_set_new(rule, "minor", json_integer(minor));
    json_array_append_new(rules, rule);
}

/* Nothing, but what every container has (the OCI runtime adds that) and what is asked for. */
static json_t *rules_json(const struct bundle *b)
{
    if (b->spec->options.privileged)
        return json_pack("[{s:b, s:s}]", "allow", 1, "access", "rwm");
    json_t *rules = json_pack("[{s:b, s:s}]", "allow", 0, "access", "rwm");
    for (size_t i = 0; b->devices && i < b->devices->n; i++) {
        const struct device *d = &b->devices->devices[i];
        if (d->access[0])
            add_rule(rules, d->type, d->major, d->minor, d->access);
    }
    for (size_t i = 0; i < b->spec->options.device_rules_n; i++) {
        struct device_rule rule;
        if (device_rule_parse(b->spec->options.device_rules[i], &rule))
            add_rule(rules, rule.type, rule.major, rule.minor, rule.access);
    }
    return rules;
}

static json_t *memory_json(const struct bundle *b)
{
    const struct container_spec *spec = b->spec;
    json_t *memory = json_object();
    if (spec->memory_bytes > 0)
        json_object_set_new(memory, "limit", json_integer(spec->memory_bytes));
    /* Memory and swap together: no swap unless it is asked for. */
    if (spec->memory_bytes > 0 && b->machine->has_swap)
        json_object_set_new(memory, "swap",
                            json_integer(spec->options.memswap_bytes ? spec->options.memswap_bytes
                                                                     : spec->memory_bytes));
    if (spec->options.reserved_bytes > 0)
        json_object_set_new(memory, "reservation", json_integer(spec->options.reserved_bytes));
    if (spec->options.swappiness_set > 0)
        json_object_set_new(memory, "swappiness", json_integer(spec->options.swappiness_set - 1));
    if (spec->options.oom_kill_disable)
        json_object_set_new(memory, "disableOOMKiller", json_true());
    return memory;
}

struct cpu_limit bundle_cpu_limit(const struct container_spec *spec)
{
    if (spec->cpu_milli > 0)
        return (struct cpu_limit){spec->cpu_milli * (CPU_PERIOD_US / 1000), CPU_PERIOD_US};
    return (struct cpu_limit){spec->pod.cpu_quota_us > 0 ? spec->pod.cpu_quota_us : 0,
                              spec->pod.cpu_period_us ?: CPU_PERIOD_US};
}

int64_t bundle_pids_limit(const struct container_spec *spec)
{
    return spec->pids_max > 0 || spec->pod.enabled ? spec->pids_max : CONTAINER_PIDS_DEFAULT;
}

static json_t *cpu_json(const struct bundle *b)
{
    const struct container_spec *spec = b->spec;
    json_t *cpu = json_object();
    const struct cpu_limit limit = bundle_cpu_limit(spec);
    if (limit.quota_us > 0)
        json_object_set_new(cpu, "quota", json_integer(limit.quota_us));
    if (limit.quota_us > 0 || limit.period_us != CPU_PERIOD_US)
        json_object_set_new(cpu, "period", json_integer(limit.period_us));
    if (spec->options.cpu_shares > 0)
        json_object_set_new(cpu, "shares", json_integer(spec->options.cpu_shares));
    if (*str_or_empty(spec->options.cpuset))
        json_object_set_new(cpu, "cpus", json_string(spec->options.cpuset));
    if (*str_or_empty(spec->pod.cpuset_mems))
        json_object_set_new(cpu, "mems", json_string(spec->pod.cpuset_mems));
    return cpu;
}

static json_t *hugepages_json(const struct pod_options *pod)
{
    json_t *limits = json_array();
    for (size_t i = 0; i < pod->hugepages_n; i++)
        json_array_append_new(limits,
                              json_pack("{s:s, s:I}", "pageSize", pod->hugepages[i].page_size,
                                        "limit", (json_int_t)pod->hugepages[i].bytes));
    return limits;
}

static json_t *io_json(const struct bundle *b)
{
    static const struct {
        const char *list;
        const char *value;
    } names[IO_KINDS] = {
        [IO_WEIGHT] = {"weightDevice", "weight"},
        [IO_READ_BPS] = {"throttleReadBpsDevice", "rate"},
        [IO_WRITE_BPS] = {"throttleWriteBpsDevice", "rate"},
        [IO_READ_IOPS] = {"throttleReadIOPSDevice", "rate"},
        [IO_WRITE_IOPS] = {"throttleWriteIOPSDevice", "rate"},
    };
    const struct container_spec *spec = b->spec;
    json_t *io = json_object();
    if (spec->options.blkio.weight > 0)
        json_object_set_new(io, "weight", json_integer(spec->options.blkio.weight));
    const struct device *d = b->devices ? b->devices->io : NULL;
    for (int kind = 0; kind < IO_KINDS && d; kind++) {
        size_t n;
        const struct io_spec *list = blkio_list(&spec->options.blkio, (enum io_kind)kind, &n);
        json_t *array = json_array();
        for (size_t i = 0; i < n; i++, d++)
            json_array_append_new(array, json_pack("{s:i, s:i, s:I}", "major", (int)d->major,
                                                   "minor", (int)d->minor, names[kind].value,
                                                   (json_int_t)list[i].value));
        if (n > 0)
            json_object_set(io, names[kind].list, array);
        json_decref(array);
    }
    return io;
}

static void set_unless_empty(json_t *resources, const char *name, json_t *part)
{
    if (json_object_size(part) > 0)
        json_object_set(resources, name, part);
    json_decref(part);
}

json_t *bundle_resources(const struct bundle *b)
{
    json_t *resources = json_pack("{s:o}", "devices", rules_json(b));
    if (!resources)
        return NULL;
    set_unless_empty(resources, "memory", memory_json(b));
    set_unless_empty(resources, "cpu", cpu_json(b));
    set_unless_empty(resources, "blockIO", io_json(b));
    const int64_t most = bundle_pids_limit(b->spec);
    if (b->machine->has_pids && most > 0)
        json_object_set_new(resources, "pids", json_pack("{s:I}", "limit", (json_int_t)most));
    const struct pod_options *pod = &b->spec->pod;
    if (b->machine->has_hugetlb && pod->hugepages_n > 0)
        json_object_set_new(resources, "hugepageLimits", hugepages_json(pod));
    set_unless_empty(resources, "unified", bundle_pairs(pod->unified, pod->unified_n));
    return resources;
}

char *bundle_limits_text(const struct container_spec *spec, const struct machine *machine)
{
    const struct bundle b = {.spec = spec, .machine = machine};
    json_auto_t *limits = json_object();
    set_unless_empty(limits, "memory", memory_json(&b));
    set_unless_empty(limits, "cpu", cpu_json(&b));
    set_unless_empty(limits, "unified", bundle_pairs(spec->pod.unified, spec->pod.unified_n));
    return oci_json_text(limits);
}
