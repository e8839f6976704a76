/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/filter.h"

#include "scheduler/placement/affinity.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/device_fit.h"
#include "scheduler/placement/sleep_share.h"
#include "scheduler/storage/copy_disk_space.h"
#include "scheduler/storage/volume_affinity.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "scheduler/placement/port_holders.h"
#include "store/replication/replication.h"

bool filter_has_node_port(const struct spec *spec)
{
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].mode == PORT_HOST)
            return true;
    return false;
}

/* Be where the volumes of @spec are. */
static void seek_homes(struct demand *demand, const struct lookup *lookup, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct volume_home *volume = volume_affinity_volume(lookup, &spec->mounts[i]);
        if (!volume)
            continue;
        if (!volume->node_id && volume_is_replicated(volume->row)) {
            demand->needs_drbd = true;
            demand->copy_bytes += copy_size_planned(volume->row);
        }
        if (!volume->node_id)
            demand->homeless |= spec == demand->spec;
        else if (demand->home == HOME_ANY)
            demand->home = volume->node_id;
        else if (demand->home != volume->node_id)
            demand->home = HOME_NONE;
    }
}

/* Only the leader knows of room, so no task may wait for it: other nodes could not say why. */
static bool is_room_anywhere(const struct demand *demand, const struct lookup *lookup)
{
    for (size_t i = 0; i < lookup->view->nodes_n; i++) {
        const struct node *node = &lookup->view->nodes[i];
        if (node->status == NODE_UP && node->availability == AVAILABLE_ACTIVE &&
            node_can_replicate(node) && filter_machine(demand->spec, node) == NOT_REFUSED &&
            copy_disk_space_left(lookup, node->id) >= demand->copy_bytes)
            return true;
    }
    return false;
}

/* Return the node to which a live move is taking the volumes of @resident, or 0. */
static int64_t find_next_home(const struct resident *resident)
{
    for (size_t i = 0; resident && resident->service->spec.replicas == 1 && i < resident->tasks->n;
         i++)
        if (resident->tasks->tasks[i]->move_group != 0 && resident->tasks->tasks[i]->move_to > 0)
            return resident->tasks->tasks[i]->move_to;
    return 0;
}

void demand_init(struct demand *demand, const struct lookup *lookup, const struct service *service,
                 const struct spec *spec)
{
    *demand =
        (struct demand){.view = lookup->view, .spec = spec, .home = HOME_ANY, .lookup = lookup};
    if (filter_has_node_port(&service->spec))
        demand->publisher = service;
    if (spec->mounts_n > 0 || spec->options.devices_n > 0 ||
        options_request_devices(&spec->options) || spec->options.network_host ||
        spec->options.extra_hosts_n > 0 || lookup->companions_n > 0)
        demand->resident = resident_of(lookup, service);
    if (spec->mode == MODE_GLOBAL)
        return;
    demand->max_per_node = filter_has_node_port(spec) ? 1 : spec->max_per_node;
    if (*str_or_empty(spec->network_of))
        demand->max_per_node = 0; /* that of its host counts */
    seek_homes(demand, lookup, spec);
    for (size_t i = 0; i < lookup->companions_n; i++) {
        const struct service *companion = lookup->companions[i];
        if (companion_is_with(companion, service))
            seek_homes(demand, lookup, &companion->spec);
    }
    int64_t tied =
        demand->homeless && demand->home == HOME_ANY ? volume_affinity_tied(lookup, service) : 0;
    demand->home = find_next_home(demand->resident) ?: tied ?: demand->home;
    if (demand->copy_bytes > 0 &&
        (!demand->resident || demand->home != HOME_ANY || !is_room_anywhere(demand, lookup)))
        demand->copy_bytes = 0;
}

bool filter_home_is_away(const struct lookup *lookup, const struct service *service, char *out,
                         size_t size)
{
    const bool may_wait = service->spec.mode != MODE_GLOBAL && service->spec.mounts_n > 0;
    const struct resident *resident = may_wait ? resident_of(lookup, service) : NULL;
    for (size_t i = 0; resident && i < resident->data.list_n; i++) {
        const struct dataset *data = &resident->data.list[i];
        const char *holds = data->volume ? replication_holds_tasks(data->volume) : NULL;
        if (holds) {
            snprintf(out, size, "volume %.60s to %s", data->name, holds);
            return true;
        }
        if (!data->volume || data->copies_n == 0 || dataset_copy_node(data->copies))
            continue;
        const char *away = data->copies->node_name;
        /* A shortened name would be useless in a command. */
        if ((size_t)snprintf(out, size, "%.40s, which has volume %s, to join", away, data->name) >=
            size)
            snprintf(out, size, "%.40s, which has its volume, to join", away);
        return true;
    }
    return false;
}

bool demand_is_unsettled(const struct demand *demand)
{
    return demand->homeless || (demand->resident && demand->resident->may_be_tied);
}

void demand_settle(struct demand *demand, const struct lookup *lookup, int64_t node_id)
{
    if (demand->resident)
        affinity_on_placed(demand->resident, node_id);
    if (!demand->homeless)
        return;
    for (size_t i = 0; i < demand->spec->mounts_n; i++) {
        struct volume_home *volume = volume_affinity_volume(lookup, &demand->spec->mounts[i]);
        if (volume && !volume->node_id)
            volume->node_id = node_id;
    }
    demand->home = node_id;
    demand->homeless = false;
    demand->copy_bytes = 0;
}

/* A CDI file may stand in for the runtime "nvidia". It can be absent for a while after a reboot,
 * which must not cost a task its home, so affinity.h checks that. Only a global service needs the
 * answer here, to know which nodes it is for. */
static bool has_runtime(const struct spec *spec, const struct node *node)
{
    return node_fit_runtime(spec->options.runtime, node) ||
           (str_equal(spec->options.runtime, NVIDIA_RUNTIME) &&
            (!mode_is_global(spec->mode) || device_fit_lists_nvidia(node)));
}

enum refusal filter_machine(const struct spec *spec, const struct node *node)
{
    if (!node_fit_image(spec, node))
        return REFUSED_PLATFORM;
    if (!has_runtime(spec, node))
        return REFUSED_RUNTIME;
    return node_fit_constraints(spec, node) ? NOT_REFUSED : REFUSED_CONSTRAINT;
}

bool filter_global(const struct spec *spec, const struct node *node)
{
    return !node->witness && node->availability != AVAILABLE_DRAIN &&
           filter_machine(spec, node) == NOT_REFUSED;
}

enum refusal filter_room(const struct demand *demand, const struct node_ledger *page)
{
    const struct spec *spec = demand->spec;
    const struct sleep_share needs = sleep_share(spec, page->node, page->sleep_reservation);
    if (needs.cpu_milli > 0 && needs.cpu_milli > page->cpu_left)
        return REFUSED_CPU;
    /* A task that counts at less must still fit when it is awake. */
    if (needs.reduced && spec->reservations.cpu_milli > page->node->cpu_milli)
        return REFUSED_CPU;
    if (needs.reduced && ledger_memory_of(spec) > page->node->memory_bytes)
        return REFUSED_MEMORY;
    if (needs.memory_bytes > 0 &&
        (needs.memory_bytes > page->memory_left ||
         needs.memory_bytes + needs.swap_bytes > ledger_memory_and_swap_left(page)))
        return REFUSED_MEMORY;
    for (size_t i = 0; i < demand->spec->resources_n; i++) {
        const struct resource *r = &demand->spec->resources[i];
        if (ledger_resource_left(page, str_or_empty(r->name)) < r->count)
            return REFUSED_RESOURCE;
    }
    if (demand->max_per_node > 0 && page->own >= demand->max_per_node)
        return REFUSED_MAX_PER_NODE;
    if (demand->publisher && port_holders_clash(demand->lookup, demand->publisher, page->node->id))
        return REFUSED_PORT;
    return NOT_REFUSED;
}

static enum refusal filter_needs(const struct demand *demand, const struct node *node)
{
    enum refusal refusal = filter_machine(demand->spec, node);
    if (refusal != NOT_REFUSED)
        return refusal;
    if (demand->home != HOME_ANY && demand->home != node->id)
        return REFUSED_VOLUME;
    if (demand->needs_drbd && !node_can_replicate(node))
        return REFUSED_DRBD;
    struct resident *resident = demand->resident;
    if (resident && demand->copy_bytes > 0 &&
        copy_disk_space_left(resident->lookup, node->id) < demand->copy_bytes)
        return REFUSED_DRBD;
    if (resident && (resident->may_be_tied || resident->uses.n > 0 ||
                     options_request_devices(&demand->spec->options)))
        refusal = affinity_verdicts(resident)[node - resident->lookup->view->nodes].refusal;
    return refusal;
}

static enum refusal filter_suitable(const struct demand *demand, const struct node *node)
{
    if (node->witness)
        return REFUSED_WITNESS;
    if (node->status != NODE_UP)
        return REFUSED_DOWN;
    if (node->availability == AVAILABLE_PAUSE)
        return REFUSED_PAUSED;
    if (node->availability == AVAILABLE_DRAIN)
        return REFUSED_DRAINING;
    return filter_needs(demand, node);
}

bool filter_fits_undrained(const struct demand *demand, const struct node_ledger *page)
{
    const enum refusal refusal = filter_node(demand, page);
    return refusal == NOT_REFUSED ||
           (refusal == REFUSED_DRAINING && filter_needs(demand, page->node) == NOT_REFUSED &&
            filter_room(demand, page) == NOT_REFUSED);
}

bool filter_avoids_unreachable(const struct demand *demand, const struct node *node)
{
    const struct spec *spec = demand->spec;
    if (!node->unreachable || mode_is_global(spec->mode) || spec->options.network_host ||
        *str_or_empty(spec_beside(spec)))
        return false;
    for (size_t i = 0; i < demand->view->nodes_n; i++) {
        const struct node *other = &demand->view->nodes[i];
        if (!other->unreachable && filter_suitable(demand, other) == NOT_REFUSED)
            return true;
    }
    return false;
}

enum refusal filter_node(const struct demand *demand, const struct node_ledger *page)
{
    const enum refusal refusal = filter_suitable(demand, page->node);
    if (refusal != NOT_REFUSED)
        return refusal;
    return filter_avoids_unreachable(demand, page->node) ? REFUSED_UNREACHABLE
                                                         : filter_room(demand, page);
}
