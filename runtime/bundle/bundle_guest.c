/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The annotations with which containerd and its shim for gVisor put the containers of a pod into
 * one sandbox (runsc/specutils/cri.go and pkg/shim/utils/volumes.go in gVisor's source).
 */
#include "base/base.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/oci_json.h"

#define SHM_HINT "dev.gvisor.spec.mount.shm."
/* runsc shares all mounts that have the source of a hint. No volume can have this one. */
#define SHM_SOURCE "/dev/null/shm"

/* NULL if the container mounts a volume there. */
static json_t *find_shm(json_t *config)
{
    size_t i;
    json_t *mount;
    json_array_foreach (json_object_get(config, "mounts"), i, mount)
        if (str_equal(oci_json_string(mount, "destination"), "/dev/shm") &&
            str_equal(oci_json_string(mount, "type"), "tmpfs"))
            return mount;
    return NULL;
}

static void annotate(json_t *config, const char *name, const char *value)
{
    if (!json_object_get(config, "annotations"))
        json_object_set_new(config, "annotations", json_object());
    json_object_set_new(json_object_get(config, "annotations"), name, json_string(value));
}

static void offer_shm(json_t *config)
{
    annotate(config, SHM_HINT "source", SHM_SOURCE);
    annotate(config, SHM_HINT "type", "tmpfs");
    annotate(config, SHM_HINT "share", "pod");
    annotate(config, SHM_HINT "options", "rw"); /* Debian 12's runsc refuses a size here */
}

void bundle_apply_guest(json_t *config, const struct container_spec *spec)
{
    if (!*str_or_empty(spec->pod.guest))
        return;
    const bool holds = str_equal(spec->pod.guest, spec->id);
    json_t *shm = find_shm(config);
    annotate(config, "io.kubernetes.cri.container-type", holds ? "sandbox" : "container");
    annotate(config, "io.kubernetes.cri.sandbox-id", spec->pod.guest);
    if (shm)
        json_object_set_new(shm, "source", json_string(SHM_SOURCE));
    if (holds)
        offer_shm(config);
}
