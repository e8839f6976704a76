/* SPDX-License-Identifier: Apache-2.0 */
/* Translate the mounts and devices of a CRI container, and its image's VOLUMEs
 * (container_config.h). */
#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/file.h"
#include "base/fs/path_normalize.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/container/image_volumes.h"
#include "runtime/cri/pod/sandbox_config.h"

#include <errno.h>

#define PROPAGATION(VALUE) CRI_ENUM(MOUNT_PROPAGATION, PROPAGATION_##VALUE)

/* Absolute, without dots and without doubled or trailing slashes: the core compares targets. */
static char *clean_target(struct arena *arena, const char *path)
{
    return path_normalize(arena_printf(arena, "/./%s", path));
}

static int check_mount(const struct spec_draft *d, const CRI(Mount) *m, struct err *err)
{
    const bool is_image = mount_is_image(m);
    if (is_image && (*m->host_path || m->propagation != PROPAGATION(PRIVATE)))
        return err_set(err, ERR_INVALID,
                       "an image volume cannot have a host path or a propagation");
    if (is_image && !m->readonly)
        return err_set(err, ERR_INVALID, "an image volume must be read-only");
    if (*m->image_sub_path == '/' || config_path_ascends(m->image_sub_path))
        return err_set(err, ERR_INVALID,
                       "subpath '%.80s' must be relative, and stay inside the image",
                       m->image_sub_path);
    if (m->n_uidmappings + m->n_gidmappings > 0 &&
        !(config_maps_as(d->ids, m->uidmappings, m->n_uidmappings) &&
          config_maps_as(d->ids, m->gidmappings, m->n_gidmappings)))
        return err_set(err, ERR_UNSUPPORTED,
                       "ID mappings of a mount must equal those of the pod's user namespace");
    if (m->selinux_relabel && file_exists("/sys/fs/selinux/enforce"))
        return err_set(err, ERR_UNSUPPORTED, "SELinux relabeling is not supported");
    if (!is_image && *m->host_path != '/')
        return err_set(err, ERR_INVALID, "host path '%.80s' is not absolute", m->host_path);
    if ((unsigned)m->propagation > PROPAGATION(BIDIRECTIONAL))
        return err_set(err, ERR_INVALID, "unknown propagation %d", (int)m->propagation);
    if (d->isolated && m->propagation != PROPAGATION(PRIVATE))
        return err_set(err, ERR_UNSUPPORTED, "runtime class %s cannot propagate mounts",
                       d->oci->name);
    if (m->recursive_read_only && (!m->readonly || m->propagation != PROPAGATION(PRIVATE)))
        return err_set(err, ERR_INVALID,
                       "recursive_read_only requires readonly and private propagation");
    if (m->recursive_read_only && !d->oci->rro)
        return err_set(err, ERR_UNSUPPORTED,
                       "%s cannot make mounts recursively read-only on this node", d->oci->version);
    return 0;
}

static int resolve_source(struct arena *arena, const char *path, char **ret_source, struct err *err)
{
    if (mount_probe(path, err) < 0 || (!file_exists(path) && file_mkdirs(path, 0755, err) < 0))
        return err->code;
    cleanup_free char *real = realpath(path, NULL);
    if (!real)
        return err_set(err, ERR_INVALID, "host path %.120s: %s", path, strerror(errno));
    *ret_source = arena_string(arena, real);
    return 0;
}

static int add_mount(const struct spec_draft *d, size_t i, struct err *err)
{
    const CRI(Mount) *m = d->config->mounts[i];
    static const char *const propagations[] = {"rprivate", "rslave", "rshared"};
    struct container_mount *mount = &d->spec->mounts[d->spec->mounts_n++];
    mount->target = clean_target(d->arena, m->container_path);
    mount->read_only = m->readonly;
    mount->writable_below = m->readonly && !m->recursive_read_only;
    mount->propagation = arena_string(d->arena, propagations[m->propagation]);
    /* The kernel cannot shift the owners of an overlay mount. */
    mount->unmapped = d->ids && (m->n_uidmappings == 0 || mount_is_image(m));
    if (!mount_is_image(m))
        return resolve_source(d->arena, m->host_path, &mount->source, err);
    char *top = image_volumes_mount_point(d->arena, d->sandbox, d->config, i);
    mount->source = path_normalize(arena_printf(d->arena, "%s/./%s", top, m->image_sub_path));
    mount->base = str_equal(mount->source, top) ? NULL : top;
    return 0;
}

static bool has_target(const struct container_spec *spec, const char *target)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (str_equal(spec->mounts[i].target, target))
            return true;
    return false;
}

static bool is_in_mount(const struct container_spec *spec, size_t mounts_n, const char *path)
{
    for (size_t i = 0; i < mounts_n; i++) {
        const char *target = spec->mounts[i].target;
        if (str_equal(path, target) || (str_starts(path, target) && path[strlen(target)] == '/'))
            return true;
    }
    return false;
}

/* With a writable root, a VOLUME needs no mount. It never hides a part of the pod's own volumes. */
static void add_image_volumes(const struct spec_draft *d, size_t n)
{
    struct container_spec *spec = d->spec;
    for (size_t i = 0; i < n; i++) {
        char *target = clean_target(d->arena, d->image_volumes[i]);
        if (str_equal(target, "/") || has_target(spec, target) ||
            is_in_mount(spec, d->config->n_mounts, target))
            continue;
        spec->mounts[spec->mounts_n++] =
            (struct container_mount){.source = arena_printf(d->arena, "%s/%zu", d->volumes_dir, i),
                                     .target = target,
                                     .fill = true};
    }
}

int container_config_create_volumes(const struct spec_draft *d, struct err *err)
{
    for (size_t i = 0; i < d->spec->mounts_n; i++)
        if (d->spec->mounts[i].fill && file_mkdirs(d->spec->mounts[i].source, 0755, err) < 0)
            return err->code;
    return 0;
}

static int set_devices(const struct spec_draft *d, struct err *err)
{
    const CRI(ContainerConfig) *config = d->config;
    struct container_options *o = &d->spec->options;
    if (d->isolated && config->n_devices + config->n_cdi_devices > 0)
        return err_set(err, ERR_UNSUPPORTED, "runtime class %s cannot use the host's devices",
                       d->oci->name);
    o->devices = arena_alloc(d->arena, (config->n_devices + 1) * sizeof(*o->devices));
    for (size_t i = 0; i < config->n_devices; i++) {
        const CRI(Device) *device = config->devices[i];
        o->devices[o->devices_n++] = (struct device_spec){
            .source = device->host_path,
            .target =
                *device->container_path ? clean_target(d->arena, device->container_path) : NULL,
            .access = device->permissions};
    }
    if (config->n_cdi_devices == 0)
        return 0;
    struct device_request *request = arena_alloc(d->arena, sizeof(*request));
    request->driver = arena_string(d->arena, DEVICE_DRIVER_CDI);
    request->ids = arena_alloc(d->arena, config->n_cdi_devices * sizeof(*request->ids));
    for (size_t i = 0; i < config->n_cdi_devices; i++)
        request->ids[request->ids_n++] = config->cdi_devices[i]->name;
    o->device_requests = request;
    o->device_requests_n = 1;
    return 0;
}

int container_config_mounts(const struct spec_draft *d, const char *resolv_conf, struct err *err)
{
    const CRI(ContainerConfig) *config = d->config;
    struct container_spec *spec = d->spec;
    if (set_devices(d, err) < 0)
        return err->code;
    for (size_t i = 0; i < config->n_mounts; i++)
        if (check_mount(d, config->mounts[i], err) < 0)
            return err_wrap(err, "mount %.80s", config->mounts[i]->container_path);
    size_t volumes_n = 0;
    while (spec->read_only && d->image_volumes && d->image_volumes[volumes_n])
        volumes_n++;
    spec->mounts =
        arena_alloc(d->arena, (config->n_mounts + volumes_n + 1) * sizeof(*spec->mounts));
    for (size_t i = 0; i < config->n_mounts; i++)
        if (add_mount(d, i, err) < 0)
            return err_wrap(err, "mount %.80s", config->mounts[i]->container_path);
    add_image_volumes(d, volumes_n);
    /* Its file is in /run, and must not be created in a volume or a directory of the host. */
    spec->reaper = !has_target(spec, "/run") && !has_target(spec, "/var/run");
    if (has_target(spec, "/etc/resolv.conf"))
        return 0;
    struct container_mount *mount = &spec->mounts[spec->mounts_n++];
    mount->source = arena_string(d->arena, resolv_conf);
    mount->target = arena_string(d->arena, "/etc/resolv.conf");
    mount->read_only = spec->read_only;
    return 0;
}
