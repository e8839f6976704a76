/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/placement_plan.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "node/cluster/leader/leader.h"
#include "scheduler/explain/affinity_explain.h"
#include "scheduler/placement/affinity.h"
#include "scheduler/placement/device_fit.h"
#include "store/replication/copy_size.h"
#include "store/replication/replication.h"

static void add(struct plan_reply *reply, const char *action, const char *object, const char *node,
                const char *detail)
{
    LIST_ADD(reply->items) = (struct plan_item){.action = str_copy(action),
                                                .object = str_copy(object),
                                                .node = str_copy(str_or_empty(node)),
                                                .detail = str_copy(detail)};
}

static bool runs_on(const struct resident *resident, int64_t node_id)
{
    for (size_t i = 0; i < resident->tasks->n; i++)
        if (resident->tasks->tasks[i]->node_id == node_id &&
            resident->tasks->tasks[i]->desired == DESIRED_RUN)
            return true;
    return false;
}

/* One service of the stack, as it will be. */
struct subject {
    struct plan_reply *reply;
    struct resident *resident;
    const struct view *view;
    char *title;
    struct buf nodes; /* that it runs on: "n1,n2" */
    size_t nodes_n;
};

/* --- paths ------------------------------------------------------------------------------------ */

/* Append "; data on n1, n2" if any node is in @state. Returns how many are. */
static size_t list_nodes(const struct view *view, const struct host_path *row,
                         enum path_state state, const char *words, struct buf *out)
{
    size_t n = 0;
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct node *node = &view->nodes[i];
        if (node->witness || host_path_status(row, node->id).state != state)
            continue;
        if (n++ == 0)
            buf_printf(out, "%s%s on %s", out->len > 0 ? "; " : "", words, node->name);
        else
            buf_printf(out, ", %s", node->name);
    }
    return n;
}

static void warn_of_split(const struct subject *s, const struct path_use *use,
                          const struct host_path *row, bool has_data)
{
    const struct spec *spec = &s->resident->service->spec;
    if (!spec_has_affinity(spec) || !colocation_path_is_local(s->resident->lookup, use))
        return;
    if (use->writable && s->nodes_n > 1) {
        LIST_ADD(s->reply->warnings) = str_printf(
            "the replicas of %s run on %s, and each node has its own %s; to share it, use a named "
            "volume or a network file system",
            s->title, s->nodes.data, use->path);
        return;
    }
    for (size_t i = 0; i < s->view->nodes_n && has_data; i++) {
        const struct node *node = &s->view->nodes[i];
        if (runs_on(s->resident, node->id) && host_path_status(row, node->id).state != PATH_DATA) {
            LIST_ADD(s->reply->warnings) =
                str_printf("%s runs on %s, where %s is empty, though it has data on another node",
                           s->title, node->name, use->path);
            return;
        }
    }
}

static void warn_of_os_image(const struct subject *s, const struct path_use *use)
{
    for (size_t i = 0; i < s->view->nodes_n; i++) {
        const struct node *node = &s->view->nodes[i];
        if (path_use_is_in_memory(use, node) && runs_on(s->resident, node->id)) {
            LIST_ADD(s->reply->warnings) =
                str_printf("%s can write to %s, which %s loses at every reboot because it runs "
                           "the OS image; use a named volume or a path below /srv",
                           s->title, use->path, node->name);
            return;
        }
    }
}

static void describe_path(const struct subject *s, const struct path_use *use)
{
    const struct lookup *lookup = s->resident->lookup;
    const struct host_path *row = data_index_path(lookup->data, use->path);
    cleanup_buf struct buf text = BUF_INIT;
    size_t data = list_nodes(s->view, row, PATH_DATA, "has data", &text);
    size_t present = data + list_nodes(s->view, row, PATH_SPECIAL, "exists", &text) +
                     list_nodes(s->view, row, PATH_EMPTY, "empty", &text);
    size_t missing = list_nodes(s->view, row, PATH_MISSING, "missing", &text);
    size_t hung = list_nodes(s->view, row, PATH_UNRESPONSIVE, "not responding", &text);
    list_nodes(s->view, row, PATH_UNKNOWN, "not checked", &text);
    if (use->kind == PATH_KIND_SYSTEM && missing + hung == 0)
        return;
    if (use->create && present == 0)
        buf_puts(&text, "; it will be created");
    if (host_path_shared_identity(row) != 0)
        buf_puts(&text, "; the nodes share it");
    else if (s->nodes_n > 0 && affinity_stays_with(s->resident, use))
        buf_printf(&text, "; its tasks stay on %s", s->nodes.data);
    cleanup_free char *detail = str_printf("%s: %s", use->path, str_or_empty(text.data));
    add(s->reply, "path", s->title, s->nodes.data, detail);
    if (present + hung == 0 && missing > 0 && !use->create)
        LIST_ADD(s->reply->warnings) =
            str_printf("%s needs %s, which no available node has: it will not start until you "
                       "create or mount it on one",
                       s->title, use->path);
    warn_of_split(s, use, row, data > 0);
    warn_of_os_image(s, use);
}

/* --- GPUs and CDI devices --------------------------------------------------------------------- */

static void describe_devices(const struct subject *s)
{
    const struct spec *spec = &s->resident->service->spec;
    cleanup_buf struct buf wanted = BUF_INIT, with = BUF_INIT, without = BUF_INIT;
    struct err why;
    device_fit_describe(spec, &wanted);
    for (const struct node *node = s->view->nodes; node < s->view->nodes + s->view->nodes_n;
         node++) {
        bool fits = device_fit(spec, node, &why);
        struct buf *list = fits ? &with : &without;
        if (node->witness)
            continue;
        buf_printf(list, "%s%s",
                   list->len > 0 ? ", "
                   : fits        ? "available on "
                                 : "missing on ",
                   node->name);
        if (!fits && why.code == ERR_UNAVAILABLE)
            LIST_ADD(s->reply->warnings) = str_printf("%s: %s %s", s->title, node->name, why.msg);
    }
    cleanup_free char *detail =
        str_printf("%s: %s%s%s", wanted.data, str_or_empty(with.data),
                   with.len > 0 && without.len > 0 ? "; " : "", str_or_empty(without.data));
    add(s->reply, "device", s->title, s->nodes.data, detail);
    if (with.len == 0)
        LIST_ADD(s->reply->warnings) =
            str_printf("%s needs %s, which no node has: it will not start until one does", s->title,
                       wanted.data);
}

/* --- ties ------------------------------------------------------------------------------------- */

static void describe_tie(const struct subject *s, const struct resident *peer, struct tie tie)
{
    cleanup_buf struct buf name = BUF_INIT;
    bool placed = false, meet = false;
    for (size_t i = 0; i < s->view->nodes_n; i++) {
        bool there = runs_on(peer, s->view->nodes[i].id);
        placed |= there;
        meet |= there && runs_on(s->resident, s->view->nodes[i].id);
    }
    bool apart = placed && s->nodes_n > 0 && !meet;
    const char *what = tie.kind == TIE_HOST_NETWORK ? "the host's network" : tie.what;
    affinity_name_peer(s->resident->service, peer->service, &name);
    cleanup_free char *detail =
        str_printf("%s %s: both use %s", apart ? "from" : "with", name.data, what);
    add(s->reply, apart ? "apart" : "together", s->title, s->nodes.data, detail);
    if (apart)
        LIST_ADD(s->reply->warnings) =
            str_printf("%s and %s both use %s, but run on different nodes, so they do not share it",
                       s->title, name.data, what);
}

/* Each pair once, and of a large group only the first few. */
static void describe_ties(const struct subject *s)
{
    enum {
        TIES_MAX = 4
    };
    struct resident *resident = s->resident;
    size_t said = 0;
    resident_find_group(resident);
    for (size_t i = 0; i < resident->group_n && said < TIES_MAX; i++) {
        const struct service *other = resident->group[i]->service;
        if (other->stack_id == resident->service->stack_id && other->id > resident->service->id)
            continue;
        struct tie tie = tie_between(resident, resident->group[i]);
        if (tie.kind < TIE_HOST_PATH)
            continue;
        describe_tie(s, resident->group[i], tie);
        said++;
    }
}

static void warn_of_gateway(const struct subject *s)
{
    const struct spec *spec = &s->resident->service->spec;
    size_t nodes = 0;
    if (!colocation_uses_gateway(spec) || !spec_has_affinity(spec) || spec->constraints_n > 0)
        return;
    for (size_t i = 0; i < s->resident->group_n; i++)
        if (s->resident->group[i] != s->resident &&
            s->resident->group[i]->service->spec.options.network_host)
            return;
    for (size_t i = 0; i < s->view->nodes_n; i++)
        nodes += !s->view->nodes[i].witness;
    if (nodes > 1)
        LIST_ADD(s->reply->warnings) = str_printf(
            "%s may be placed on any node, and host-gateway leads only to that node; if it needs a "
            "certain one, add 'deploy: {placement: {constraints: [node.hostname == NAME]}}'",
            s->title);
}

static void describe_service(struct plan_reply *reply, struct resident *resident)
{
    cleanup_free char *title =
        str_printf("%s.%s", resident->service->stack, resident->service->name);
    struct subject s = {
        .reply = reply, .resident = resident, .view = resident->lookup->view, .title = title};
    for (size_t i = 0; i < s.view->nodes_n; i++)
        if (runs_on(resident, s.view->nodes[i].id))
            buf_printf(&s.nodes, "%s%s", s.nodes_n++ > 0 ? "," : "", s.view->nodes[i].name);
    for (size_t i = 0; i < resident->uses.n; i++)
        describe_path(&s, &resident->uses.list[i]);
    if (options_request_devices(&resident->service->spec.options))
        describe_devices(&s);
    describe_ties(&s);
    warn_of_gateway(&s);
    buf_release(&s.nodes);
}

/* --- volumes ---------------------------------------------------------------------------------- */

static void describe_copies(struct plan_reply *reply, const struct lookup *lookup,
                            const struct volume *old, const struct volume *volume)
{
    enum replication_phase phase = volume->replication.phase;
    size_t place;
    bool placed = lookup_node(lookup, volume->replication.second_node_id, &place);
    const char *second = placed ? lookup->view->nodes[place].name : "";
    if (phase == old->replication.phase && !*str_or_empty(old->replication.conversion_error))
        return;
    if (phase != REPLICATION_CREATING && phase != REPLICATION_PREPARING)
        return;
    const int64_t limit = copy_size_bounds(volume).limit_bytes;
    const bool grows = volume->min_bytes == 0 && (limit == 0 || limit > copy_size_planned(volume));
    cleanup_free char *text = str_printf(
        "%s%s", placed ? "its second copy is created on this node" : "it gets a second copy",
        grows ? "; it grows as it fills, so programs may see only 1 GiB free unless you set "
                "x-wherry.min-size"
              : "");
    add(reply, "copies", volume->name, second, text);
}

static void describe_volumes(struct plan_reply *reply, struct store *before,
                             const struct lookup *lookup, int64_t stack_id)
{
    const struct view *view = lookup->view;
    size_t place;
    for (size_t i = 0; i < view->volumes_n; i++) {
        const struct volume *volume = &view->volumes[i];
        cleanup_of(volume) struct volume old = {0};
        store_get(before, TABLE_VOLUME, volume->id, &old);
        /* The client describes a project's directory itself. */
        if (volume->stack_id == stack_id && old.home_node_id == 0 &&
            !*str_or_empty(volume->folder) && lookup_node(lookup, volume->home_node_id, &place))
            add(reply, "home", volume->name, view->nodes[place].name,
                "the volume is created on this node");
        if (volume->stack_id == stack_id)
            describe_copies(reply, lookup, &old, volume);
    }
}

void placement_plan(struct store *before, struct store *after, const char *stack,
                    struct plan_reply *reply)
{
    struct view view;
    struct lookup lookup;
    int64_t stack_id = -1;
    view_read(after, store_time_ms(after), &view);
    lookup_init(&lookup, &view);
    for (size_t i = 0; i < view.services_n; i++) {
        if (!str_equal(view.services[i].stack, stack) || view.services[i].removed)
            continue;
        stack_id = view.services[i].stack_id;
        describe_service(reply, resident_at(&lookup, i));
    }
    describe_volumes(reply, before, &lookup, stack_id);
    lookup_release(&lookup);
    view_release(&view);
}
