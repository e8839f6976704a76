/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/stack_home.h"

#include "scheduler/placement/affinity.h"
#include "scheduler/placement/siblings.h"
#include "scheduler/storage/volume_affinity.h"

#include "base/base.h"

enum {
    PEERS_MAX = 64, /* more would rarely change the choice, and cost time for each service */
    /* Each outweighs all of the next. */
    WEIGHT_NEW_DATA = 1,
    WEIGHT_SETTLED_DATA = WEIGHT_NEW_DATA * (PEERS_MAX + 1),
    WEIGHT_SIBLING = WEIGHT_SETTLED_DATA * (PEERS_MAX + 1), /* for each that is not there */
    WEIGHT_GROUP = WEIGHT_SIBLING * (PEERS_MAX + 1),
    WEIGHT_ALL_REPLICAS = WEIGHT_GROUP * (PEERS_MAX + 1),
};

struct peer {
    struct resident *resident;
    int64_t weight;
    bool needs_room; /* it has no task yet */
};

struct peers {
    struct peer list[PEERS_MAX];
    size_t n;
};

static bool has_tasks(const struct resident *resident)
{
    for (size_t i = 0; i < resident->tasks->n; i++)
        if (resident->tasks->tasks[i]->desired != DESIRED_END)
            return true;
    return resident->planned != NULL;
}

static bool has_volume(const struct resident *resident)
{
    const struct spec *spec = &resident->service->spec;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (volume_affinity_volume(resident->lookup, &spec->mounts[i]))
            return true;
    return false;
}

/* True when it keeps data on exactly one node. */
static bool keeps_data(const struct resident *resident)
{
    const struct spec *spec = &resident->service->spec;
    return spec_has_affinity(spec) && !resident->service->removed &&
           (has_volume(resident) || (spec->replicas <= 1 && affinity_writes_locally(resident)));
}

static void add_peer(struct peers *peers, struct resident *resident, int64_t weight)
{
    if (peers->n < PEERS_MAX)
        peers->list[peers->n++] = (struct peer){resident, weight, !has_tasks(resident)};
}

static void find_peers(struct resident *resident, bool with_stack, struct peers *peers)
{
    const struct view *view = resident->lookup->view;
    const bool has_siblings = with_stack && siblings_exist(view, resident->service);
    for (size_t i = 0; i < resident->group_n; i++)
        if (resident->group[i] != resident && !has_tasks(resident->group[i]))
            add_peer(peers, resident->group[i], WEIGHT_GROUP);
    for (size_t i = 0; i < view->services_n && with_stack && peers->n < PEERS_MAX; i++) {
        if (view->services[i].stack_id != resident->service->stack_id)
            continue;
        struct resident *other = resident_at(resident->lookup, i);
        if (other->group == resident->group || !keeps_data(other))
            continue;
        bool settled = has_volume(other) ? !resident_has_new_volume(other) : has_tasks(other);
        if (has_siblings && siblings_match(resident->service, other->service))
            add_peer(peers, other, WEIGHT_SIBLING);
        else
            add_peer(peers, other, settled ? WEIGHT_SETTLED_DATA : WEIGHT_NEW_DATA);
    }
}

/* Reserve all replicas of @spec on @page, or none if they do not fit. */
static bool reserve(struct node_ledger *page, const struct spec *spec)
{
    const struct demand demand = {.spec = spec};
    struct node_ledger after = *page;
    bool reserves =
        spec->reservations.cpu_milli > 0 || ledger_memory_of(spec) > 0 || spec->resources_n > 0;
    for (int64_t i = 0; reserves && i < spec->replicas; i++) {
        if (filter_room(&demand, &after) != NOT_REFUSED)
            return false;
        ledger_take(&after, spec);
    }
    *page = after;
    return true;
}

static int64_t score(const struct demand *demand, const struct peers *peers,
                     struct node_ledger page, size_t place)
{
    int64_t sum = reserve(&page, demand->spec) ? WEIGHT_ALL_REPLICAS : 0;
    for (size_t i = 0; i < peers->n; i++) {
        const struct peer *peer = &peers->list[i];
        const bool may_be_here =
            affinity_own_verdicts(peer->resident)[place].refusal == NOT_REFUSED;
        if (peer->weight == WEIGHT_SIBLING && !may_be_here)
            sum += peer->weight;
        if (peer->weight == WEIGHT_SIBLING || !may_be_here)
            continue;
        bool fits = !peer->needs_room || reserve(&page, &peer->resident->service->spec);
        if (fits || peer->weight == WEIGHT_SETTLED_DATA)
            sum += peer->weight;
    }
    return sum;
}

void stack_home_prefer(const struct demand *demand, const struct ledger *ledger)
{
    struct resident *resident = demand->resident;
    struct peers peers = {0};
    if (!resident || !resident->may_be_tied || demand->home != HOME_ANY)
        return;
    bool settles = demand->homeless || !has_tasks(resident);
    resident_find_group(resident);
    if (settles)
        find_peers(resident, keeps_data(resident), &peers);
    if (peers.n == 0)
        return;
    cleanup_free int64_t *scores = mem_alloc(ledger->n, sizeof(*scores));
    int64_t best = -1;
    for (size_t i = 0; i < ledger->n; i++) {
        bool fits = filter_node(demand, &ledger->nodes[i]) == NOT_REFUSED;
        scores[i] = fits ? score(demand, &peers, ledger->nodes[i], i) : -1;
        best = scores[i] > best ? scores[i] : best;
    }
    struct verdict *verdicts = affinity_verdicts(resident);
    for (size_t i = 0; i < ledger->n; i++)
        if (scores[i] >= 0 && scores[i] < best)
            verdicts[i] = (struct verdict){.refusal = REFUSED_TOGETHER,
                                           .peer = peers.list[0].resident->service};
}
