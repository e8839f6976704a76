/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/legacy_defaults.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "cluster/api/api.h"
#include "store/level.h"
#include "store/network/service_names.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/spec/swarm_template.h"
#include "store/storage/datasets.h"
#include "store/storage/per_replica.h"
#include "store/store.h"

static bool is_mounted(const struct spec *spec, const char *path)
{
    bool found = false;
    for (size_t i = 0; i < spec->mounts_n && !found; i++) {
        cleanup_free char *target = host_path_clean(str_or_empty(spec->mounts[i].target));
        found = spec->mounts[i].step == 0 && fileset_below(path, target);
    }
    return found;
}

/* A path at which @spec would have data in a volume that it does not mention, or NULL. */
static const char *find_image_volume(const struct datasets *all, const struct spec *spec)
{
    for (size_t i = 0; i < all->list_n; i++) {
        const struct slot_data *row = all->list[i].slot;
        for (size_t k = 0; row && slot_data_is_used(row) && k < row->current.targets_n; k++) {
            const char *target = row->current.targets[k];
            if (!per_replica_is_target(target) && !is_mounted(spec, target))
                return target;
        }
    }
    return NULL;
}

static bool writes_data(const struct data_index *index, const struct service *service)
{
    cleanup_datasets struct datasets all = datasets_of_service(index, service, &service->spec);
    for (size_t i = 0; i < all.list_n; i++)
        if (!all.list[i].is_read_only)
            return true;
    return false;
}

static void drop_all(struct deploy_request *deploy, struct deploy_reply *reply)
{
    for (size_t i = 0; i < deploy->services_n; i++) {
        struct spec *spec = &deploy->services[i].spec;
        if (spec_is_hook(spec) || spec->lifecycle.early_sidecars_n > 0)
            LIST_ADD(reply->warnings) = str_printf(
                "%s: the order of hooks and sidecars applies only once all nodes are upgraded",
                str_or_empty(deploy->services[i].name));
        lifecycle_drop(spec);
        for (char *warning; (warning = service_names_drop_one(spec));)
            LIST_ADD(reply->warnings) = warning;
    }
}

static void drop_templates(struct deploy_request *deploy, struct deploy_reply *reply)
{
    for (size_t i = 0; i < deploy->services_n; i++) {
        char *warning = swarm_template_drop(&deploy->services[i].spec, deploy->services[i].name);
        if (warning)
            LIST_ADD(reply->warnings) = warning;
    }
}

void legacy_defaults_apply(struct store *store, struct deploy_request *deploy,
                           struct deploy_reply *reply)
{
    struct data_index *index = NULL;
    if (store_level(store) < SWARM_TEMPLATE_LEVEL)
        drop_templates(deploy, reply);
    if (store_level(store) < LIFECYCLE_LEVEL) {
        drop_all(deploy, reply);
        return;
    }
    for (size_t i = 0; i < deploy->services_n; i++) {
        struct deploy_spec *given = &deploy->services[i];
        struct lifecycle *life = &given->spec.lifecycle;
        cleanup_of(service) struct service old = {0};
        const bool known =
            store_find_service(store, deploy->name, given->name, &old) == 0 && !old.removed;
        if (known)
            lifecycle_keep_restarts(&old, &given->spec);
        if (deploy->renew_volumes || !(life->fresh_volumes || life->unique_names))
            continue;
        index = index ?: data_index_read(store);
        /* Slot volumes outlast their service, so a new one of that name gets them. */
        const struct service named = {.stack = deploy->name, .name = given->name};
        cleanup_datasets struct datasets data = datasets_of_service(index, &named, &given->spec);
        const char *path = life->fresh_volumes && !old.spec.lifecycle.fresh_volumes
                               ? find_image_volume(&data, &given->spec)
                               : NULL;
        if (path) {
            life->fresh_volumes = false;
            LIST_ADD(reply->warnings) = str_printf(
                "%s.%s keeps its volume at %s, which has data from an earlier deploy and hides the "
                "files of newer images; to give each task a new one, deploy once with "
                "--renew-anon-volumes",
                deploy->name, given->name, path);
        }
        if (path || (known && !mode_is_job(old.spec.mode) && writes_data(index, &old) &&
                     given->spec.update.order == ORDER_STOP_FIRST))
            life->unique_names &= old.spec.lifecycle.unique_names;
    }
    data_index_free(index);
}

void legacy_defaults_image_check(struct spec *spec, const struct spec *stored, int level)
{
    struct health_spec *health = &spec->health;
    if (health_is_checked(health) || health->image_check == IMAGE_CHECK_ON)
        return;
    bool older = stored && stored->health.image_check == IMAGE_CHECK_UNSET &&
                 !health_is_checked(&stored->health) && str_equal(stored->image, spec->image);
    if (older || level == LEVEL_FIRST || mode_is_job(spec->mode)) {
        health->image_check = IMAGE_CHECK_UNSET;
    } else if (health->image_check == IMAGE_CHECK_UNSET) {
        health->image_check = IMAGE_CHECK_ON;
        health->on_unhealthy = UNHEALTHY_KEEP;
    }
}

void legacy_defaults_fit_level(struct store *store, struct deploy_request *deploy)
{
    enum {
        CONTAINER_NAME_LEVEL = 10,
        EXPOSED_LEVEL = 10,
        STOPS_FIRST_LEVEL = 11,
        WANTS_REBALANCE_LEVEL = 12,
    };
    const int level = store_level(store);
    for (size_t i = 0; i < deploy->services_n; i++) {
        cleanup_of(service) struct service service = {0};
        struct spec *spec = &deploy->services[i].spec;
        const bool runs =
            store_find_service(store, deploy->name, deploy->services[i].name, &service) == 0 &&
            (!service.removed || sidecar_is_leaving(store, &service));
        legacy_defaults_image_check(spec, runs ? &service.spec : NULL, level);
        if (level < CONTAINER_NAME_LEVEL) /* it is still an alias in the networks */
            free(steal(&spec->container_name));
        while (level < EXPOSED_LEVEL && spec->exposed_n > 0)
            free(spec->exposed[--spec->exposed_n]);
        spec->stops_first &= level >= STOPS_FIRST_LEVEL;
        spec->wants_rebalance &= level >= WANTS_REBALANCE_LEVEL;
    }
}
