/* SPDX-License-Identifier: Apache-2.0 */
/* A container's limits and requests, and the devices that it asks a device plugin for. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/compose/compose_tree.h"
#include "cli/kube/workload/quantity.h"

enum {
    CPU_LIMIT_MIN_MILLI = 10, /* Linux has no smaller quota, so the kubelet raises a limit to it */
};

static const struct yaml *amount_of(struct kube *k, const struct yaml *container, const char *path,
                                    const char *resource)
{
    return kube_key(k, kube_map(k, container, path), resource);
}

/* Mistakes are reported once, by resources_translate(). */
static int64_t milli_of(const struct yaml *amount)
{
    int64_t milli = 0;
    return amount && amount->kind == YAML_SCALAR && quantity_parse(amount->text, &milli) ? milli
                                                                                         : 0;
}

int64_t resources_limit(struct kube *k, const struct yaml *container, const char *resource)
{
    return milli_of(amount_of(k, container, "resources.limits", resource));
}

int64_t resources_request(struct kube *k, const struct yaml *container, const char *resource)
{
    const struct yaml *request = amount_of(k, container, "resources.requests", resource);
    return request ? milli_of(request) : resources_limit(k, container, resource);
}

static void put_cpus(struct kube_container *c, const char *path, int64_t milli)
{
    if (milli == 0)
        return;
    cleanup_free char *text = str_printf("%" PRId64 ".%03d", milli / 1000, (int)(milli % 1000));
    size_t len = strlen(text);
    while (text[len - 1] == '0')
        len--;
    kube_put_text(c->k, c->options, path, kube_get(c->k, c->spec, "resources"),
                  kube_printf(c->k, "%.*s", (int)(len - (text[len - 1] == '.')), text));
}

static void put_memory(struct kube_container *c, const char *path, int64_t milli)
{
    if (milli > 0)
        kube_put_text(c->k, c->options, path, kube_get(c->k, c->spec, "resources"),
                      workload_size(c->k, quantity_divide(milli, 1000)));
}

/* The Compose reader would report this in the words of a file that the user has not written. */
static void check_memory_limit(struct kube_container *c)
{
    const struct yaml *limit = amount_of(c->k, c->spec, "resources.limits", "memory");
    const int64_t bytes = quantity_divide(milli_of(limit), 1000);
    if (bytes > 0 && bytes < COMPOSE_MEMORY_MIN)
        kube_error(c->k, limit, "'%.40s' is below the minimum of %dMi for a container", limit->text,
                   COMPOSE_MEMORY_MIN >> 20);
}

/* The device behind the name that a common device plugin gives it, or NULL. */
static const char *device_of(struct kube *k, const char *resource)
{
    static const char *const devices[][2] = {
        {"/i915", "/dev/dri"},    {"gpu.intel.com/xe", "/dev/dri"}, {"/dri", "/dev/dri"},
        {"/tun", "/dev/net/tun"}, {"/net_tun", "/dev/net/tun"},     {"/fuse", "/dev/fuse"},
        {"/kvm", "/dev/kvm"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
        if (str_ends(resource, devices[i][0]))
            return devices[i][1];
    return str_starts(resource, "smarter-devices/")
               ? kube_printf(k, "/dev%.100s", strchr(resource, '/'))
               : NULL;
}

static void translate_device(struct kube_container *c, const char *resource, const struct yaml *at,
                             int64_t count)
{
    struct kube *k = c->k;
    const char *device = device_of(k, resource);
    const char *driver = str_starts(resource, "nvidia.com/gpu") ? "nvidia"
                         : str_equal(resource, "amd.com/gpu")   ? "amd"
                                                                : NULL;
    if (!device && !driver) {
        kube_error(k, at,
                   "is not supported, because it requires a Kubernetes device plugin; remove it, "
                   "and mount the device as a "
                   "hostPath of a privileged container, or convert the manifests to Compose and "
                   "use 'devices:'");
    } else if (c->role == ROLE_INIT) {
        kube_warn(k, at, "is ignored: an init container gets no devices");
    } else if (device) {
        kube_add_unique(k, kube_put_list(k, c->service, "devices", at), at, device);
    } else {
        struct yaml *request = kube_add_map(k, kube_put_list(k, c->service, "gpus", at), at);
        kube_put_text(k, request, "driver", NULL, driver);
        kube_put_int(k, request, "count", NULL, count);
    }
}

/* Check all @amounts, and translate those that are neither CPU nor memory, nor among @done. */
static void translate_others(struct kube_container *c, const struct yaml *amounts,
                             const struct yaml *done)
{
    struct kube *k = c->k;
    for (size_t i = 0; i < kube_count(amounts); i++) {
        const char *resource = amounts->pairs[i].key->text;
        const struct yaml *at = kube_key(k, amounts, resource);
        const int64_t milli = workload_quantity(k, at);
        if (milli == 0 || str_equal(resource, "cpu") || str_equal(resource, "memory") ||
            kube_key(k, done, resource))
            continue;
        if (str_equal(resource, "ephemeral-storage") || str_starts(resource, "hugepages-"))
            kube_no_effect_named(k, at, kube_printf(k, "%.40s", resource));
        else if (strchr(resource, '/'))
            translate_device(c, resource, at, quantity_divide(milli, 1000));
        else
            kube_error(k, at, "unknown resource: expected cpu, memory or ephemeral-storage");
    }
}

void resources_translate(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *limits = kube_map(k, c->spec, "resources.limits");
    const bool init = c->role == ROLE_INIT;
    translate_others(c, limits, NULL);
    translate_others(c, kube_map(k, c->spec, "resources.requests"), limits);
    kube_accept(k, c->spec, "resources.claims"); /* refused as the pod's resourceClaims */
    check_memory_limit(c);
    const int64_t cpu_milli = resources_limit(k, c->spec, "cpu");
    put_cpus(c, init ? "cpus" : "deploy.resources.limits.cpus",
             cpu_milli > 0 && cpu_milli < CPU_LIMIT_MIN_MILLI ? CPU_LIMIT_MIN_MILLI : cpu_milli);
    put_memory(c, init ? "mem_limit" : "deploy.resources.limits.memory",
               resources_limit(k, c->spec, "memory"));
    if (init)
        return;
    put_cpus(c, "deploy.resources.reservations.cpus", resources_request(k, c->spec, "cpu"));
    put_memory(c, "deploy.resources.reservations.memory", resources_request(k, c->spec, "memory"));
}
