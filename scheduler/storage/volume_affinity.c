/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/volume_affinity.h"

#include "base/base.h"

struct volume_home *volume_affinity_volume(const struct lookup *lookup,
                                           const struct mount_spec *mount)
{
    if (mount->kind != MOUNT_VOLUME || !mount->source || !*mount->source)
        return NULL;
    struct volume_home *volume = lookup_volume(lookup, mount->source);
    return volume && volume->anywhere ? NULL : volume;
}

struct search {
    const struct lookup *lookup;
    bool *tied; /* of each of lookup->volumes */
    bool grew;
    int64_t home;
};

static bool mounts_tied(const struct search *s, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct volume_home *volume = volume_affinity_volume(s->lookup, &spec->mounts[i]);
        if (volume && s->tied[volume - s->lookup->volumes])
            return true;
    }
    return false;
}

static void tie(struct search *s, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n && s->home == 0; i++) {
        const struct volume_home *volume = volume_affinity_volume(s->lookup, &spec->mounts[i]);
        if (!volume || s->tied[volume - s->lookup->volumes])
            continue;
        s->tied[volume - s->lookup->volumes] = s->grew = true;
        s->home = volume->node_id;
    }
}

int64_t volume_affinity_tied(const struct lookup *lookup, const struct service *service)
{
    cleanup_free bool *tied = mem_alloc(lookup->view->volumes_n, sizeof(*tied));
    struct search s = {.lookup = lookup, .tied = tied};
    tie(&s, &service->spec);
    while (s.grew && s.home == 0) {
        s.grew = false;
        for (size_t i = 0; i < lookup->view->services_n; i++) {
            const struct service *other = &lookup->view->services[i];
            if (other->stack_id == service->stack_id && other->spec.mounts_n > 1 &&
                !other->removed && !mode_is_global(other->spec.mode) &&
                mounts_tied(&s, &other->spec))
                tie(&s, &other->spec);
        }
    }
    return s.home;
}
