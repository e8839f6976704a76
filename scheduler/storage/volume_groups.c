/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/volume_groups.h"

#include "scheduler/placement/companion.h"
#include "scheduler/storage/copy_disk_space.h"
#include "scheduler/storage/volume_affinity.h"

#include "base/base.h"
#include "store/replication/replication.h"

static size_t root_of(const size_t *parents, size_t i)
{
    while (parents[i] != i)
        i = parents[i];
    return i;
}

/* Join the groups of @a, which may be SIZE_MAX, and @b. Returns the joint group. */
static size_t join(size_t *parents, size_t a, size_t b)
{
    b = root_of(parents, b);
    a = a == SIZE_MAX ? b : root_of(parents, a);
    parents[a] = parents[b] = a < b ? a : b;
    return parents[a];
}

/* A container of 'docker run' never moves, so it holds nothing back. */
static bool follows_volumes(const struct service *service)
{
    return !service->removed && !mode_is_global(service->spec.mode) &&
           !spec_is_standalone(&service->spec);
}

/* A companion's volumes bind the service that it runs beside. */
static size_t host_of(const struct lookup *lookup, size_t at)
{
    const struct service *service = &lookup->view->services[at];
    for (size_t i = 0; service_is_companion(service) && i < lookup->view->services_n; i++)
        if (companion_is_with(service, &lookup->view->services[i]))
            return i;
    return at;
}

void volume_groups_init(struct volume_groups *groups, const struct lookup *lookup)
{
    const struct view *view = lookup->view;
    size_t *parents = mem_alloc(view->volumes_n, sizeof(size_t));
    size_t *services = mem_alloc(view->services_n, sizeof(size_t));
    for (size_t i = 0; i < view->volumes_n; i++)
        parents[i] = i;
    for (size_t i = 0; i < view->services_n; i++)
        services[i] = SIZE_MAX;
    for (size_t i = 0; i < view->services_n; i++) {
        const struct spec *spec = &view->services[i].spec;
        size_t *group = &services[host_of(lookup, i)];
        for (size_t k = 0; k < spec->mounts_n && follows_volumes(&view->services[i]); k++) {
            const struct volume_home *home = volume_affinity_volume(lookup, &spec->mounts[k]);
            if (home)
                *group = join(parents, *group, (size_t)(home->row - view->volumes));
        }
    }
    for (size_t i = 0; i < view->volumes_n; i++)
        parents[i] = root_of(parents, i);
    for (size_t i = 0; i < view->services_n; i++)
        if (services[i] != SIZE_MAX)
            services[i] = parents[services[i]];
    *groups =
        (struct volume_groups){.lookup = lookup, .of_volume = parents, .of_service = services};
}

void volume_groups_release(struct volume_groups *groups)
{
    free(groups->of_volume);
    free(groups->of_service);
}

/* Ask the filters about a view in which the volumes have moved, and the group has no tasks. */
enum refusal volume_groups_refusal(const struct volume_groups *groups, size_t group, size_t place)
{
    struct view view = *groups->lookup->view;
    cleanup_free struct volume *volumes = mem_copy(view.volumes, view.volumes_n * sizeof(*volumes));
    cleanup_free struct task *tasks = mem_alloc(view.tasks_n, sizeof(*tasks));
    for (size_t i = 0; i < view.volumes_n; i++)
        if (groups->of_volume[i] == group && volume_is_replicated(&volumes[i]))
            volumes[i].home_node_id = view.nodes[place].id;
    view.volumes = volumes;
    view.tasks = tasks;
    view.tasks_n = 0;
    for (size_t i = 0; i < view.services_n; i++) {
        const struct service_tasks *service = &groups->lookup->services[i];
        for (size_t k = 0; k < service->n && groups->of_service[i] != group; k++)
            tasks[view.tasks_n++] = *service->tasks[k];
    }
    struct lookup lookup;
    struct ledger ledger;
    enum refusal refusal = NOT_REFUSED;
    lookup_init(&lookup, &view);
    ledger_init(&ledger, &lookup);
    for (size_t i = 0; i < view.services_n && refusal == NOT_REFUSED; i++) {
        struct demand demand;
        if (groups->of_service[i] != group)
            continue;
        demand_init(&demand, &lookup, &view.services[i], &view.services[i].spec);
        refusal = filter_node(&demand, &ledger.nodes[place]);
    }
    ledger_release(&ledger);
    lookup_release(&lookup);
    return refusal;
}

int64_t volume_groups_room_left(const struct volume_groups *groups, size_t group, int64_t node_id)
{
    const struct view *view = groups->lookup->view;
    int64_t left = copy_disk_space_left(groups->lookup, node_id);
    for (size_t i = 0; i < view->volumes_n; i++) {
        const struct volume *volume = &view->volumes[i];
        if (groups->of_volume[i] == group && volume_is_replicated(volume) &&
            volume->home_node_id != node_id && volume->replication.second_node_id != node_id)
            left -= copy_size_planned(volume);
    }
    return left;
}
