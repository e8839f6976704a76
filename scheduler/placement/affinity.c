/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/affinity.h"

#include "scheduler/failover/patience.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/device_fit.h"
#include "scheduler/placement/filter.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/fileset.h"

/* The verdicts of one resident while the rules are applied. The arrays have one entry a node. */
struct sieve {
    struct resident *resident;
    const struct view *view;
    const struct spec *spec;
    struct verdict *verdicts;
    bool *keep;         /* what the rule at hand keeps */
    bool *stays;        /* it runs there, and was tied as it is now */
    int64_t *tasks;     /* of the service, including those of this plan */
    int64_t node_limit; /* replicas that one node can take; 0: all */
};

static bool is_usable(const struct node *node)
{
    return node->status == NODE_UP && node->availability == AVAILABLE_ACTIVE;
}

static bool is_meant(const struct task *task)
{
    return task->desired != DESIRED_END && !task_is_terminal(task->state);
}

static bool is_open(const struct sieve *s, size_t i)
{
    return s->verdicts[i].refusal == NOT_REFUSED;
}

static size_t count_open(const struct sieve *s, bool kept_only)
{
    size_t n = 0;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        n += is_open(s, i) && (!kept_only || s->keep[i]);
    return n;
}

static void sieve_init(struct sieve *s, struct resident *resident, struct verdict *verdicts)
{
    const struct lookup *lookup = resident->lookup;
    size_t n = lookup->view->nodes_n, place;
    const struct spec *spec = &resident->service->spec;
    struct demand demand;
    demand_init(&demand, lookup, resident->service, &resident->service->spec);
    bool spreads = spec->options.network_host || spec->spread_n > 0;
    *s = (struct sieve){.resident = resident,
                        .view = lookup->view,
                        .spec = spec,
                        .verdicts = verdicts,
                        .keep = mem_alloc(n, sizeof(bool)),
                        .stays = mem_alloc(n, sizeof(bool)),
                        .tasks = mem_alloc(n, sizeof(int64_t)),
                        .node_limit = spreads ? 1 : demand.max_per_node};
    for (size_t i = 0; i < n; i++) {
        const struct node *node = &s->view->nodes[i];
        enum refusal refusal = node->witness ? REFUSED_WITNESS : filter_machine(spec, node);
        if (refusal == NOT_REFUSED && demand.home != HOME_ANY && demand.home != node->id)
            refusal = REFUSED_VOLUME;
        verdicts[i] = (struct verdict){.refusal = refusal};
        s->tasks[i] = resident->planned ? resident->planned[i] : 0;
    }
    for (size_t i = 0; i < resident->tasks->n; i++) {
        const struct task *task = resident->tasks->tasks[i];
        if (!is_meant(task) || !lookup_node(lookup, task->node_id, &place))
            continue;
        s->tasks[place]++;
        s->stays[place] |=
            colocation_are_as_in(resident, lookup_spec(lookup, resident->service, task));
    }
}

static void sieve_release(struct sieve *s)
{
    free(s->keep);
    free(s->stays);
    free(s->tasks);
}

static void keep_none(struct sieve *s)
{
    memset(s->keep, 0, s->view->nodes_n * sizeof(bool));
}

/* False when the cluster has no node to look for @copy on. */
static bool find_node(const struct sieve *s, const struct dataset_copy *copy, size_t *ret_place)
{
    const struct node *node = dataset_copy_node(copy);
    return node && lookup_node(s->resident->lookup, node->id, ret_place);
}

/* True when the replicas need more than these @kept nodes, and have filled them. */
static bool overflows(const struct sieve *s, size_t kept, int64_t limit)
{
    int64_t replicas = s->spec->replicas;
    if (limit <= 0 || replicas <= 1 || limit >= replicas || (int64_t)kept * limit >= replicas)
        return false;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if (is_open(s, i) && s->keep[i] && s->tasks[i] < limit && is_usable(&s->view->nodes[i]))
            return false;
    return true;
}

static void refuse_others(struct sieve *s, struct verdict why, bool may_stay)
{
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if (is_open(s, i) && !s->keep[i] && !(may_stay && s->stays[i]))
            s->verdicts[i] = why;
}

/* Apply a rule that may be passed over. */
static void prefer(struct sieve *s, struct verdict why, bool may_stay)
{
    size_t kept = count_open(s, true);
    if (kept > 0 && !overflows(s, kept, s->node_limit))
        refuse_others(s, why, may_stay);
}

static struct verdict home_is(const char *path, const char *node)
{
    return (struct verdict){
        .refusal = REFUSED_PATH_DATA, .path = path, .data_node = node, .is_home = true};
}

static enum path_state state_on(const struct sieve *s, const struct host_path *row, size_t place)
{
    return host_path_status(row, s->view->nodes[place].id).state;
}

/* --- 1: its own homes ------------------------------------------------------------------------- */

struct homes {
    size_t n;           /* kept in the sieve, or not in the cluster now */
    const char *first;  /* the name of one of them */
    size_t first_place; /* and its place; SIZE_MAX: it is not in the cluster */
    const char *left;   /* one with data that its constraints no longer allow */
};

/* @place is SIZE_MAX for a node that is not in the cluster. */
static void keep_home(struct sieve *s, struct homes *homes, const char *name, size_t place)
{
    homes->n += place == SIZE_MAX || !s->keep[place];
    if (place != SIZE_MAX)
        s->keep[place] = true;
    if (!homes->first) {
        homes->first = name;
        homes->first_place = place;
    }
}

/* Until its node has reported the path, a task from an older release stands for its home. */
static bool has_unrecorded_home(const struct sieve *s, const struct host_path *row, size_t place)
{
    return s->stays[place] && state_on(s, row, place) == PATH_UNKNOWN;
}

/* Set s->keep to the homes that the service has for @use. */
static struct homes find_own_homes(struct sieve *s, const struct path_use *use)
{
    const struct host_path *row = data_index_path(s->resident->lookup->data, use->path);
    const struct dataset *data = datasets_find(&s->resident->data, DATASET_HOST_PATH, use->path);
    struct homes homes = {0};
    keep_none(s);
    if (!path_use_gives_home(s->spec, use))
        return homes;
    for (size_t i = 0; data && i < data->copies_n; i++) {
        const struct dataset_copy *home = &data->copies[i];
        size_t place = SIZE_MAX;
        const bool is_here = find_node(s, home, &place);
        if (is_here && filter_machine(s->spec, &s->view->nodes[place]) != NOT_REFUSED)
            homes.left = home->is_unwritten ? homes.left : home->node_name;
        else if (!is_here || !home->is_unwritten || use->create ||
                 state_on(s, row, place) != PATH_MISSING)
            keep_home(s, &homes, home->node_name, place);
    }
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if ((s->resident->planned && s->resident->planned[i] > 0) || has_unrecorded_home(s, row, i))
            keep_home(s, &homes, s->view->nodes[i].name, i);
    return homes;
}

/* Scaled down to one replica, it has the home where it runs, or else its oldest. */
static void keep_one_home(struct sieve *s, struct homes *homes)
{
    size_t place;
    for (size_t i = 0; i < s->resident->tasks->n; i++) {
        const struct task *task = s->resident->tasks->tasks[i];
        if (task->slot == 1 && lookup_node(s->resident->lookup, task->node_id, &place) &&
            s->keep[place])
            homes->first_place = place;
    }
    keep_none(s);
    if (homes->first_place == SIZE_MAX)
        return;
    homes->first = s->view->nodes[homes->first_place].name;
    s->keep[homes->first_place] = true;
}

static void keep_to_homes(struct sieve *s, struct homes *homes, const char *path)
{
    if (homes->n > 1 && s->spec->replicas <= 1)
        keep_one_home(s, homes);
    /* Replicas that share the path with no other service spread, each with its node's files. */
    int64_t limit = s->node_limit > 0 || s->resident->follows ? s->node_limit : 1;
    if (homes->n > 0 && !overflows(s, homes->n, limit))
        refuse_others(s, home_is(path, homes->first), false);
}

/* Returns false when the service has no home for @use. */
static bool stay_home(struct sieve *s, const struct path_use *use)
{
    const struct host_path *row = data_index_path(s->resident->lookup->data, use->path);
    struct homes homes = find_own_homes(s, use);
    if (homes.n == 0 && homes.left) {
        /* A new constraint moves it once the data is there too. */
        for (size_t i = 0; i < s->view->nodes_n; i++)
            s->keep[i] = state_on(s, row, i) == PATH_DATA;
        refuse_others(s, home_is(use->path, homes.left), false);
        return true;
    }
    keep_to_homes(s, &homes, use->path);
    return homes.n > 0;
}

static void stay_with_written_file(struct sieve *s, const struct dataset *file)
{
    struct homes homes = {0};
    keep_none(s);
    for (size_t i = 0; i < file->copies_n; i++) {
        size_t place = SIZE_MAX;
        find_node(s, &file->copies[i], &place);
        keep_home(s, &homes, file->copies[i].node_name, place);
    }
    keep_to_homes(s, &homes, file->name);
}

/* --- 2 and 5: the homes of others ------------------------------------------------------------- */

static void follow_homes(struct sieve *s, const struct host_path *row, bool same_path)
{
    const char *here = NULL, *away = NULL;
    size_t place;
    keep_none(s);
    for (size_t i = 0; row && i < row->homes_n; i++) {
        const struct path_home *home = &row->homes[i];
        if (path_home_belongs_to(home, s->resident->service) &&
            path_use_gives_home(s->spec, path_uses_find(&s->resident->uses, row->path)))
            continue;
        const struct dataset_copy copy = data_index_locate_home(s->resident->lookup->data, home);
        if (!find_node(s, &copy, &place)) {
            away = home->node;
        } else if (home->held_data || state_on(s, row, place) != PATH_MISSING) {
            s->keep[place] = true;
            here = here && !is_open(s, place) ? here : home->node;
        }
    }
    if (here)
        prefer(s, home_is(row->path, here), true);
    else if (away && same_path && s->spec->constraints_n == 0)
        refuse_others(s, home_is(row->path, away), true);
}

static void follow_overlapping(struct sieve *s, const struct path_use *use)
{
    /* A directory that the nodes share can have a local disk mounted inside. */
    const bool is_local = colocation_path_is_local(s->resident->lookup, use);
    size_t place;
    for (size_t i = 0; i < s->view->paths_n; i++) {
        const struct host_path *row = &s->view->paths[i];
        if (row->homes_n > 0 && host_paths_overlap(row->path, use->path) &&
            (is_local || fileset_below(row->path, use->path)) && !str_equal(row->path, use->path) &&
            host_path_shared_identity(row) == 0)
            follow_homes(s, row, false);
    }
    /* A project's directory that is used in place is a host path too. */
    for (size_t i = 0; i < s->view->volumes_n && is_local; i++) {
        const struct volume *volume = &s->view->volumes[i];
        if (!*str_or_empty(volume->folder) || !host_paths_overlap(volume->folder, use->path) ||
            !lookup_node(s->resident->lookup, volume->home_node_id, &place))
            continue;
        keep_none(s);
        s->keep[place] = true;
        prefer(s, home_is(volume->folder, s->view->nodes[place].name), true);
    }
}

/* --- 3 and 4: what the nodes have ------------------------------------------------------------- */

static void refuse_state(struct sieve *s, const struct path_use *use, enum path_state state)
{
    const struct host_path *row = data_index_path(s->resident->lookup->data, use->path);
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] = state_on(s, row, i) != state;
    refuse_others(s, (struct verdict){.refusal = REFUSED_PATH, .path = use->path, .state = state},
                  false);
}

static void refuse_without_devices(struct sieve *s)
{
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] = device_fit(s->spec, &s->view->nodes[i], NULL);
    refuse_others(s, (struct verdict){.refusal = REFUSED_PATH, .devices = true}, false);
}

/* A node that is down or hangs counts too: an empty directory must not stand in for its data. */
static void prefer_data(struct sieve *s, const struct path_use *use)
{
    const struct host_path *row = data_index_path(s->resident->lookup->data, use->path);
    int64_t shared = host_path_shared_identity(row);
    struct verdict why = {.refusal = REFUSED_PATH_DATA, .path = use->path};
    find_own_homes(s, use);
    if (shared)
        keep_none(s);
    for (size_t i = 0; i < s->view->nodes_n; i++) {
        struct path_status status = host_path_status(row, s->view->nodes[i].id);
        bool has_data = shared ? status.identity == shared
                               : status.state == PATH_DATA || status.state == PATH_SPECIAL ||
                                     status.state == PATH_UNRESPONSIVE;
        s->keep[i] |= has_data;
        if (has_data && is_open(s, i) && !why.data_node)
            why.data_node = s->view->nodes[i].name;
    }
    if (why.data_node)
        prefer(s, why, service_is_companion(s->resident->service));
}

/* Better a directory that somebody prepared than a new one. */
static void prefer_existing(struct sieve *s, const struct path_use *use)
{
    const struct host_path *row = data_index_path(s->resident->lookup->data, use->path);
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] = state_on(s, row, i) > PATH_MISSING && is_usable(&s->view->nodes[i]);
    prefer(s, (struct verdict){.refusal = REFUSED_PATH, .path = use->path, .state = PATH_MISSING},
           true);
}

static void apply_own_rules(struct sieve *s)
{
    const struct path_use *uses = s->resident->uses.list;
    size_t n = s->resident->uses.n;
    bool bound = spec_has_affinity(s->spec);
    cleanup_free bool *homeless = mem_alloc(n, sizeof(bool));
    for (size_t i = 0; i < s->resident->data.list_n; i++)
        if (s->resident->data.list[i].kind == DATASET_FILE)
            stay_with_written_file(s, &s->resident->data.list[i]);
    for (size_t i = 0; i < n && bound; i++)
        homeless[i] =
            colocation_path_is_local(s->resident->lookup, &uses[i]) && !stay_home(s, &uses[i]);
    for (size_t i = 0; i < n; i++)
        if (homeless[i])
            follow_homes(s, data_index_path(s->resident->lookup->data, uses[i].path), true);
    for (size_t i = 0; i < n; i++) {
        if (uses[i].create)
            continue;
        refuse_state(s, &uses[i], PATH_MISSING);
        refuse_state(s, &uses[i], PATH_UNKNOWN);
    }
    if (options_request_devices(&s->spec->options))
        refuse_without_devices(s);
    for (size_t i = 0; i < n && bound; i++)
        if (uses[i].kind != PATH_KIND_SYSTEM)
            prefer_data(s, &uses[i]);
    for (size_t i = 0; i < n; i++) {
        refuse_state(s, &uses[i], PATH_UNRESPONSIVE);
        if (homeless[i] && uses[i].create && s->spec->replicas <= 1 &&
            !service_is_companion(s->resident->service))
            prefer_existing(s, &uses[i]);
    }
}

const struct verdict *affinity_own_verdicts(struct resident *resident)
{
    uint64_t version = resident->lookup->residents->version;
    struct sieve s;
    if (resident->own && resident->own_version == version)
        return resident->own;
    if (!resident->own)
        resident->own = mem_alloc(resident->lookup->view->nodes_n, sizeof(*resident->own));
    resident->own_version = version;
    resident_find_group(resident);
    sieve_init(&s, resident, resident->own);
    apply_own_rules(&s);
    sieve_release(&s);
    return resident->own;
}

/* --- 6 and 7: the services that it is tied to ------------------------------------------------- */

/* False when @task of @service is about to leave @node. */
static bool remains(const struct lookup *lookup, const struct service *service,
                    const struct task *task, const struct node *node)
{
    if (task->desired == DESIRED_END || task->move_to != 0)
        return false;
    if (node->status == NODE_UP)
        return node->availability != AVAILABLE_DRAIN;
    int64_t patience_ms = patience_of(lookup, service, task, node);
    return !task_is_terminal(task->state) &&
           (patience_ms < 0 || lookup->view->now_ms - node->status_ms < patience_ms);
}

static bool could_hold_both(const struct node *node, const struct spec *a, const struct spec *b)
{
    return a->reservations.cpu_milli <= node->cpu_milli - b->reservations.cpu_milli &&
           ledger_memory_of(a) <= node->memory_bytes - ledger_memory_of(b);
}

/* With @finished, follow the tasks that have completed: a job may have filled a tmpfs volume. */
static void follow_tasks(struct sieve *s, const struct resident *peer, bool finished)
{
    const struct spec *spec = &peer->service->spec;
    size_t place;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] = peer->planned && peer->planned[i] > 0;
    for (size_t i = 0; i < peer->tasks->n; i++) {
        const struct task *task = peer->tasks->tasks[i];
        if ((finished ? task->state == TASK_COMPLETE : !task_is_terminal(task->state)) &&
            lookup_node(peer->lookup, task->node_id, &place) &&
            remains(peer->lookup, peer->service, task, &s->view->nodes[place]) &&
            colocation_are_as_in(peer, lookup_spec(peer->lookup, peer->service, task)))
            s->keep[place] = true;
    }
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] &= could_hold_both(&s->view->nodes[i], s->spec, spec);
    prefer(s, (struct verdict){.refusal = REFUSED_TOGETHER, .peer = peer->service}, true);
}

static void follow_needs(struct sieve *s, struct resident *peer)
{
    const struct verdict *verdicts = affinity_own_verdicts(peer);
    for (size_t i = 0; i < s->view->nodes_n; i++)
        s->keep[i] = verdicts[i].refusal == NOT_REFUSED;
    prefer(s, (struct verdict){.refusal = REFUSED_TOGETHER, .peer = peer->service}, true);
}

static void apply_ties(struct sieve *s)
{
    struct resident *resident = s->resident, **group = resident->group;
    for (size_t i = 0; i < resident->uses.n && spec_has_affinity(s->spec); i++)
        if (resident->uses.list[i].kind != PATH_KIND_SYSTEM)
            follow_overlapping(s, &resident->uses.list[i]);
    for (int finished = 0; finished <= 1; finished++)
        for (size_t i = 0; i < resident->group_n && count_open(s, false) > 1; i++)
            if (group[i] != resident && group[i]->follows)
                follow_tasks(s, group[i], finished);
    /* The mere constraints of a companion, or of another user of a new volume, are not worth
     * waiting for: stack_home.h prefers their nodes. */
    for (size_t i = 0; i < resident->group_n && count_open(s, false) > 1; i++)
        if (group[i] != resident && (group[i]->follows || group[i]->uses.n > 0 ||
                                     options_request_devices(&group[i]->service->spec.options)))
            follow_needs(s, group[i]);
}

/* --- all rules -------------------------------------------------------------------------------- */

static struct awaited_report awaited_by(const struct resident *resident)
{
    const struct view *view = resident->lookup->view;
    const struct service *service = resident->service;
    int64_t changed_ms =
        service->updated_ms > service->revision_ms ? service->updated_ms : service->revision_ms;
    if (service->removed || view->now_ms - changed_ms >= PATH_REPORT_WAIT_MS)
        return (struct awaited_report){0};
    for (size_t i = 0; i < resident->uses.n; i++) {
        const char *path = resident->uses.list[i].path;
        const struct host_path *row = data_index_path(resident->lookup->data, path);
        for (size_t k = 0; k < view->nodes_n; k++) {
            const struct node *node = &view->nodes[k];
            if (node->status == NODE_UP && !node->witness &&
                host_path_status(row, node->id).state == PATH_UNKNOWN &&
                filter_machine(&service->spec, node) == NOT_REFUSED)
                return (struct awaited_report){path, node->name, changed_ms + PATH_REPORT_WAIT_MS};
        }
    }
    return (struct awaited_report){0};
}

struct awaited_report affinity_awaited_report(struct resident *resident)
{
    const struct view *view = resident->lookup->view;
    struct awaited_report report = {0};
    if (!view->paths_reported)
        return report;
    resident_find_group(resident);
    for (size_t i = 0; i < resident->group_n && !report.path; i++)
        report = awaited_by(resident->group[i]);
    /* The rest of its stack has a say in the home of a new volume. */
    bool settles = resident->may_be_tied && resident_has_new_volume(resident);
    for (size_t i = 0; i < view->services_n && settles && !report.path; i++)
        if (view->services[i].stack_id == resident->service->stack_id)
            report = awaited_by(resident_at(resident->lookup, i));
    return report;
}

struct verdict *affinity_verdicts(struct resident *resident)
{
    uint64_t version = resident->lookup->residents->version;
    size_t n = resident->lookup->view->nodes_n;
    struct sieve s;
    if (resident->verdicts && resident->verdicts_version == version)
        return resident->verdicts;
    if (!resident->verdicts)
        resident->verdicts = mem_alloc(n, sizeof(*resident->verdicts));
    resident->verdicts_version = version;
    const char *awaited = affinity_awaited_report(resident).path;
    sieve_init(&s, resident, resident->verdicts);
    memcpy(s.verdicts, affinity_own_verdicts(resident), n * sizeof(*s.verdicts));
    if (awaited)
        refuse_others(&s, (struct verdict){.refusal = REFUSED_PATH, .path = awaited}, false);
    else if (!service_is_companion(resident->service)) /* that one goes where its host is */
        apply_ties(&s);
    sieve_release(&s);
    return resident->verdicts;
}

void affinity_on_placed(struct resident *resident, int64_t node_id)
{
    size_t place;
    if (!resident->may_be_tied || !lookup_node(resident->lookup, node_id, &place))
        return;
    if (!resident->planned)
        resident->planned = mem_alloc(resident->lookup->view->nodes_n, sizeof(*resident->planned));
    resident->planned[place]++;
    resident->lookup->residents->version++;
}

bool affinity_stays_with(const struct resident *resident, const struct path_use *use)
{
    const struct dataset *data = datasets_find(&resident->data, DATASET_HOST_PATH, use->path);
    return data && data->on_drain == ON_DRAIN_WAIT;
}

bool affinity_writes_locally(const struct resident *resident)
{
    for (size_t i = 0; i < resident->uses.n; i++)
        if (affinity_stays_with(resident, &resident->uses.list[i]))
            return true;
    return false;
}

bool affinity_keeps_in_place(const struct lookup *lookup, const struct service *service)
{
    bool may = service->spec.mounts_n > 0 || service->spec.options.extra_hosts_n > 0;
    struct resident *resident = may ? resident_of(lookup, service) : NULL;
    if (!resident)
        return false;
    resident_find_group(resident);
    return resident->follows || affinity_writes_locally(resident);
}
