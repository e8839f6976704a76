/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/risks.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/fileset.h"
#include "scheduler/placement/colocation.h"
#include "scheduler/placement/device_fit.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/siblings.h"
#include "scheduler/storage/copy_disk_space.h"
#include "store/replication/replication_check.h"
#include "store/replication/replication_text.h"
#include "store/storage/datasets.h"
#include "store/storage/storage.h"
#include "store/task/run_once.h"

#define COPIES_LINE "'x-wherry: {copies: 2}'"

/* One service of the stack. */
struct subject {
    struct store *store;
    const struct lookup *lookup;
    const struct view *view;
    const struct plan_facts *facts;
    struct risks *risks;
    const struct service_tasks *tasks;
    const struct service *service;
    const struct spec *spec;
    char *title;
};

bool risks_task_counts(const struct task *task)
{
    return task->desired == DESIRED_RUN && !task_is_terminal(task->state);
}

static const struct node *node_of(const struct subject *s, int64_t id)
{
    size_t place;
    return lookup_node(s->lookup, id, &place) ? &s->view->nodes[place] : NULL;
}

static bool runs_on(const struct subject *s, int64_t node_id)
{
    for (size_t i = 0; i < s->tasks->n; i++)
        if (s->tasks->tasks[i]->node_id == node_id && risks_task_counts(s->tasks->tasks[i]))
            return true;
    return false;
}

/* The one node that runs the service; NULL if none or several do. */
static const struct node *only_node(const struct subject *s)
{
    const struct node *found = NULL;
    size_t n = 0;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if (runs_on(s, s->view->nodes[i].id))
            found = n++ == 0 ? &s->view->nodes[i] : NULL;
    return found;
}

static void add_only(const struct subject *s, const struct node *node, const char *what)
{
    cleanup_free char *lead = str_printf("only %s has", node ? node->name : "one node");
    phrases_add(&s->risks->causes, lead, "%s", what);
}

/* --- advice ----------------------------------------------------------------------------------- */

static void advise_drbd(const struct subject *s, const char *where)
{
    cleanup_buf struct buf why = BUF_INIT;
    plan_facts_explain_no_copies(s->facts, s->view, &why);
    phrases_add(&s->risks->advice, "volumes can have two copies once", "%s DRBD%s%s%s", where,
                why.len > 0 ? " (" : "", str_or_empty(why.data), why.len > 0 ? ")" : "");
}

/* False after advising on what the cluster needs first. */
static bool cluster_can_copy(const struct subject *s)
{
    struct err ignored;
    enum replication_lack lack = replication_check_cluster(s->store, &ignored);
    if (lack == REPLICATION_LACKS_LEVEL)
        phrases_add(&s->risks->advice, "upgrade all nodes,", "so that volumes can have two copies");
    else if (lack == REPLICATION_LACKS_DRBD)
        advise_drbd(s, "two nodes have");
    return lack == REPLICATION_LACKS_NOTHING;
}

/* For data that cannot be replicated where it is. */
static void advise_named_volume(const struct subject *s, const char *what)
{
    if (!mode_is_global(s->spec->mode) && cluster_can_copy(s))
        phrases_add(&s->risks->advice, "use a named volume with " COPIES_LINE " for", "%s", what);
}

/* For empty copies of @volume, on its home and on another node. */
static bool is_room(const struct subject *s, const struct volume *volume)
{
    size_t roomy = 0;
    for (size_t i = 0; i < s->view->nodes_n; i++) {
        const struct node *node = &s->view->nodes[i];
        if (copy_disk_space_left(s->lookup, node->id) >= copy_size_planned(volume))
            roomy += node_can_replicate(node);
        else if (node->id == volume->home_node_id)
            return false;
    }
    return roomy >= REPLICATION_COPIES;
}

static void advise_copies(const struct subject *s, const struct volume *volume, const char *what)
{
    cleanup_free char *prefix = str_printf("%s_", s->service->stack);
    const struct node *home = node_of(s, volume->home_node_id);
    struct err why;
    if (*str_or_empty(pair_get(volume->options, volume->options_n, "type")) ||
        volume->stack_id == 0) {
        advise_named_volume(s, what);
    } else if (mode_is_global(s->spec->mode) || !cluster_can_copy(s)) {
        return;
    } else if (home && !node_can_replicate(home)) {
        cleanup_free char *where = str_printf("%s has", home->name);
        advise_drbd(s, where);
    } else if (volume->stack_id != s->service->stack_id) {
        phrases_add(&s->risks->advice, "give two copies to", "%s in the stack that created it",
                    what);
    } else if (replication_check_new(s->store, volume, &why) < 0) {
        phrases_add(&s->risks->advice, what, "cannot have two copies (%s)", why.msg);
    } else if (!is_room(s, volume)) {
        phrases_add(&s->risks->advice, "free enough disk space for two copies of", "%s", what);
    } else if (str_starts(volume->name, prefix)) {
        phrases_add(&s->risks->advice, "add " COPIES_LINE " under", "volume %s",
                    volume->name + strlen(prefix));
    } else {
        phrases_add(&s->risks->advice, "add " COPIES_LINE " under", "the volume named %s",
                    volume->name);
    }
}

static void advise_siblings(const struct subject *s)
{
    const struct node *node = only_node(s);
    bool shares_node = false;
    for (size_t i = 0; node && i < s->view->services_n; i++)
        shares_node |= siblings_match(s->service, &s->view->services[i]) &&
                       runs_on(&(struct subject){.tasks = &s->lookup->services[i]}, node->id);
    phrases_add(
        &s->risks->advice,
        shares_node
            ? "if they replicate each other, use 'wherry volume move SERVICE NODE' to separate"
            : "if they replicate each other, nothing is needed for",
        "%s", s->title);
}

/* --- data ------------------------------------------------------------------------------------- */

static void check_replicated(const struct subject *s, const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    const struct node *home = node_of(s, volume->home_node_id);
    const struct node *second = node_of(s, r->second_node_id);
    cleanup_buf struct buf why = BUF_INIT;
    if (r->phase == REPLICATION_CREATING && !home)
        return; /* no task has needed it yet */
    if (!home || home->status != NODE_UP || r->primary.failed)
        buf_puts(&why, "its primary copy is not available");
    else if (!second)
        buf_puts(&why, "no node has taken one");
    else if (r->second_state != COPY_CURRENT)
        buf_printf(&why, "its copy on %s is ", second->name);
    else if (second->status != NODE_UP)
        buf_printf(&why, "%s is down", second->name);
    else if (r->phase != REPLICATION_ACTIVE)
        buf_printf(&why, "it is still %s", replication_text_state(r));
    else
        return;
    if (home && home->status == NODE_UP && !r->primary.failed && second &&
        r->second_state != COPY_CURRENT)
        replication_text_put_lag(r, &why);
    phrases_add(&s->risks->causes, "there is no current second copy of", "volume %s (%s)",
                volume->name, why.data);
}

static void check_volume(const struct subject *s, const struct dataset *data)
{
    const struct mount_spec *mount = data->mount;
    const struct volume *volume = data->volume;
    if (volume->copies == REPLICATION_COPIES && volume_is_replicated(volume)) {
        check_replicated(s, volume);
        return;
    }
    bool of_project = *str_or_empty(volume->folder) || *str_or_empty(volume->files);
    cleanup_free char *what =
        of_project ? str_printf("the project directory at %s of %s", mount->target, s->title)
                   : str_printf("volume %s", volume->name);
    add_only(s, mode_is_global(s->spec->mode) ? only_node(s) : dataset_home(data), what);
    if (of_project) {
        cleanup_free char *target = str_printf("%s of %s", mount->target, s->title);
        advise_named_volume(s, target);
    } else if (siblings_exist(s->view, s->service)) {
        advise_siblings(s);
    } else {
        advise_copies(s, volume, what);
    }
}

/* Each task of a job gets new ones, and a migration has them only because it uses a database's
 * image. */
static void add_anonymous(const struct subject *s, const char *path)
{
    cleanup_free char *target = str_printf("%s of %s", path, s->title);
    cleanup_free char *what = str_printf("the anonymous volume %s", target);
    if (mode_is_job(s->spec->mode) ||
        service_is_migration(s->service, s->view->services, s->view->services_n))
        return;
    add_only(s, only_node(s), what);
    advise_named_volume(s, target);
}

static bool is_within(const char *path, const char *target)
{
    cleanup_free char *clean = host_path_clean(str_or_empty(target));
    return fileset_below(path, clean);
}

bool risks_is_mounted_over(const struct spec *spec, const char *path)
{
    bool over = false;
    for (size_t i = 0; i < spec->mounts_n; i++)
        over |= is_within(path, spec->mounts[i].target);
    for (size_t i = 0; i < spec->options.tmpfs_n; i++)
        over |= is_within(path, spec->options.tmpfs[i].target);
    return over;
}

static void check_slot_volumes(const struct subject *s)
{
    for (size_t i = 0; i < s->spec->mounts_n; i++) {
        const struct mount_spec *mount = &s->spec->mounts[i];
        if (storage_of_mount(mount, NULL) == STORAGE_SLOT && !mount->read_only &&
            !*str_or_empty(mount->per_replica))
            add_anonymous(s, mount->target);
    }
    for (size_t i = 0; i < s->spec->stateful.volumes_n; i++) {
        cleanup_free char *what =
            str_printf("the per-replica volume %s of %s", s->spec->stateful.volumes[i], s->title);
        add_only(s, only_node(s), what);
    }
}

/* All replicas have the same kinds of data, so the first stands for them. */
static void check_mounts(const struct subject *s)
{
    cleanup_datasets struct datasets all = datasets_of(s->lookup->data, s->service, s->spec, 1);
    for (size_t i = 0; i < all.list_n; i++) {
        const struct dataset *data = &all.list[i];
        if (data->is_shared)
            continue;
        if (data->volume) {
            check_volume(s, data);
        } else if (data->kind == DATASET_SLOT) {
            check_slot_volumes(s);
        } else if (data->kind == DATASET_HOST_PATH) {
            cleanup_free char *what = str_printf("the data in %s", data->name);
            add_only(s, only_node(s), what);
            advise_named_volume(s, data->name);
        }
    }
}

/* --- the image -------------------------------------------------------------------------------- */

/* The node of a second copy fetches the images of the volume's services. */
static bool will_have_image(const struct subject *s, int64_t node_id)
{
    for (size_t i = 0; i < s->spec->mounts_n; i++) {
        const struct volume_home *home =
            lookup_volume(s->lookup, str_or_empty(s->spec->mounts[i].source));
        if (home && home->row->replication.second_node_id == node_id)
            return true;
    }
    return runs_on(s, node_id) || plan_facts_image(s->facts, s->spec, node_id);
}

static void check_image(const struct subject *s)
{
    const struct surveyed_image *image = plan_facts_image(s->facts, s->spec, 0);
    const struct node *holder = NULL;
    size_t holders = 0;
    if (!image && !mode_is_job(s->spec->mode))
        phrases_add(&s->risks->unknowns, "an image may keep data in a VOLUME, and no node has",
                    "%s", s->spec->image);
    for (size_t i = 0; image && i < image->volumes_n; i++) {
        cleanup_free char *path = host_path_clean(image->volumes[i]);
        if (!risks_is_mounted_over(s->spec, path))
            add_anonymous(s, path);
    }
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if (will_have_image(s, s->view->nodes[i].id)) {
            holder = &s->view->nodes[i];
            holders++;
        }
    /* A second node keeps a copy of what the cluster builds. */
    if (holders != 1 || *str_or_empty(s->spec->built.source))
        return;
    cleanup_free char *what = str_printf("the image %s", s->spec->image);
    if (s->spec->pull_policy == PULL_NEVER) {
        add_only(s, holder, what);
        phrases_add(&s->risks->advice, "run 'wherry image upload' for", "%s", s->spec->image);
    } else {
        phrases_add(&s->risks->limits, "as long as another node can pull", "%s", s->spec->image);
    }
}

/* --- nodes ------------------------------------------------------------------------------------ */

/* By what it is and has, whatever its load. */
static bool is_suitable(const struct subject *s, const struct node *node)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(s->spec);
    for (size_t i = 0; i < uses.n; i++) {
        const struct host_path *row = data_index_path(s->lookup->data, uses.list[i].path);
        if (!uses.list[i].create && host_path_status(row, node->id).state == PATH_MISSING)
            return false;
    }
    return !node->witness && filter_machine(s->spec, node) == NOT_REFUSED &&
           (!options_request_devices(&s->spec->options) || device_fit(s->spec, node, NULL));
}

static void check_nodes(const struct subject *s)
{
    const struct node *suitable = NULL;
    size_t n = 0;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        if (is_suitable(s, &s->view->nodes[i])) {
            suitable = &s->view->nodes[i];
            n++;
        }
    if (n != 1)
        return;
    cleanup_free char *lead = str_printf("only %s can run", suitable->name);
    phrases_add(&s->risks->causes, lead, "%s", s->title);
    phrases_add(&s->risks->advice,
                "let a second node meet the constraints, and have the devices and host paths, of",
                "%s", s->title);
}

/* False when one node runs everything, so that nothing else is worth saying. */
static bool check_voters(const struct view *view, const struct plan_facts *facts,
                         struct risks *risks)
{
    size_t full = 0;
    for (size_t i = 0; i < view->nodes_n; i++)
        full += !view->nodes[i].witness;
    if (full < 2) {
        phrases_add(&risks->causes, "only one node", "runs tasks");
        phrases_add(&risks->advice, "add", "a second node%s",
                    view->nodes_n == 1 ? ", and a third that can be a witness" : "");
    } else if (view->nodes_n < REPLICATION_VOTERS_MIN) {
        phrases_add(&risks->causes, "two nodes", "cannot always keep a quorum without one of them");
        phrases_add(&risks->advice, "add", "a third node, which can be a witness");
    } else if (facts->voters.losable == 0) {
        phrases_add(&risks->causes, "the cluster", "has no voter to spare (%zu up, %zu needed)",
                    facts->voters.up, facts->voters.quorum);
        phrases_add(&risks->advice, "see", "'wherry status' for the node that is missing");
    }
    return full >= 2;
}

void risks_find(struct store *store, const struct lookup *lookup, const char *stack,
                const struct plan_facts *facts, struct risks *risks)
{
    const struct view *view = lookup->view;
    if (!check_voters(view, facts, risks))
        return;
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *service = &view->services[i];
        if (!str_equal(service->stack, stack) || service->removed)
            continue;
        cleanup_free char *title = str_printf("%s.%s", service->stack, service->name);
        const struct subject s = {.store = store,
                                  .lookup = lookup,
                                  .view = view,
                                  .facts = facts,
                                  .risks = risks,
                                  .tasks = &lookup->services[i],
                                  .service = service,
                                  .spec = &service->spec,
                                  .title = title};
        check_mounts(&s);
        check_image(&s);
        check_nodes(&s);
    }
}

void risks_release(struct risks *risks)
{
    phrases_release(&risks->causes);
    phrases_release(&risks->advice);
    phrases_release(&risks->unknowns);
    phrases_release(&risks->limits);
}
