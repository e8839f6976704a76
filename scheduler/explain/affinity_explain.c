/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/explain/affinity_explain.h"

#include "base/base.h"
#include "scheduler/placement/device_fit.h"
#include "store/storage/written_file.h"

void affinity_name_peer(const struct service *service, const struct service *peer, struct buf *out)
{
    if (peer->stack_id == service->stack_id)
        buf_printf(out, "%s.%s", str_or_empty(peer->stack), str_or_empty(peer->name));
    else
        buf_puts(out, "a service of another stack");
}

/* A path that the node lacks is the plainest reason, even if an earlier rule refused it. */
static struct verdict plainest(struct resident *resident, const struct node *node)
{
    for (size_t i = 0; i < resident->uses.n; i++) {
        const struct path_use *use = &resident->uses.list[i];
        enum path_state state =
            host_path_status(data_index_path(resident->lookup->data, use->path), node->id).state;
        if (state == PATH_UNRESPONSIVE || (state == PATH_MISSING && !use->create))
            return (struct verdict){.refusal = REFUSED_PATH, .path = use->path, .state = state};
    }
    return affinity_verdicts(resident)[node - resident->lookup->view->nodes];
}

void affinity_explain_node(struct resident *resident, const struct node *node, struct buf *out)
{
    const struct verdict verdict = plainest(resident, node), *v = &verdict;
    struct err why;
    if (!device_fit(&resident->service->spec, node, &why)) {
        buf_puts(out, why.msg);
    } else if (v->refusal == REFUSED_TOGETHER) {
        buf_puts(out, "it must stay on one node with ");
        affinity_name_peer(resident->service, v->peer, out);
    } else if (v->refusal == REFUSED_PATH_DATA && v->is_home) {
        buf_printf(out, "its data in %s is on %s", v->path, v->data_node);
    } else if (v->refusal == REFUSED_PATH_DATA) {
        buf_printf(out, "has no data in %s, unlike %s", v->path, v->data_node);
    } else if (v->state == PATH_MISSING) {
        buf_printf(out, "does not have %s", v->path);
    } else if (v->state == PATH_UNRESPONSIVE) {
        buf_printf(out, "cannot access %s: its file system is not responding", v->path);
    } else {
        buf_printf(out, "has not checked %s yet", v->path);
    }
}

static void advise_on_path(const struct resident *resident, const struct verdict *v,
                           const char *node, struct buf *out)
{
    if (v->state == PATH_UNRESPONSIVE)
        buf_printf(out, "%.100s is not responding on %s: check its file server", v->path, node);
    else if (v->state == PATH_UNKNOWN)
        buf_printf(out, "%s has not checked %.100s yet", node, v->path);
    else if (mode_is_global(resident->service->spec.mode))
        buf_printf(out, "%.100s is missing: create it, or exclude the node with a constraint",
                   v->path);
    else
        buf_printf(out, "%.100s is missing: create, mount or attach it, and the task will start",
                   v->path);
}

/* Of all nodes, one whose device is only stale is the nearest to running the task. */
static void advise_on_devices(const struct resident *resident, struct buf *out)
{
    const struct view *view = resident->lookup->view;
    const struct spec *spec = &resident->service->spec;
    struct err why;
    for (size_t i = 0; i < view->nodes_n; i++)
        if (!device_fit(spec, &view->nodes[i], &why) && why.code == ERR_UNAVAILABLE) {
            buf_printf(out, "%s %s", str_or_empty(view->nodes[i].name), why.msg);
            return;
        }
    buf_puts(out, "it needs ");
    device_fit_describe(spec, out);
    if (mode_is_global(spec->mode))
        buf_puts(out, ": exclude the other nodes with a constraint");
    else
        buf_puts(out, " ('wherry node inspect' lists a node's CDI devices)");
}

static void advise(const struct resident *resident, const struct verdict *v, const char *node,
                   struct buf *out)
{
    if (v->devices) {
        advise_on_devices(resident, out);
    } else if (v->refusal == REFUSED_PATH) {
        advise_on_path(resident, v, node, out);
    } else if (v->refusal == REFUSED_PATH_DATA && written_file_is_name(v->path)) {
        buf_printf(out,
                   "it changed a project file on %s: make that node available, or give up the "
                   "changes with 'wherry volume abandon %.100s'",
                   v->data_node, v->path);
    } else if (v->refusal == REFUSED_PATH_DATA) {
        buf_printf(out,
                   "the data in %.100s is on %s: make that node available, or copy the data and "
                   "run 'wherry volume path set-home %.100s NODE'",
                   v->path, v->data_node, v->path);
    } else {
        buf_puts(out, "it stays with ");
        affinity_name_peer(resident->service, v->peer, out);
        buf_puts(out, ": to separate them, set 'x-wherry: {affinity: false}'");
    }
}

/* A missing path first: it is what keeps the task from the node that the other rules chose. */
static void explain(struct planner *planner, struct resident *resident, struct unplaced *unplaced)
{
    static const enum refusal order[] = {REFUSED_PATH, REFUSED_PATH_DATA, REFUSED_TOGETHER};
    const struct view *view = planner->view;
    struct awaited_report report = affinity_awaited_report(resident);
    if (report.path) {
        snprintf(unplaced->waits_for, sizeof(unplaced->waits_for), "%.24s to check %.60s",
                 report.node, report.path);
        planner_wake(planner, report.until_ms);
        return;
    }
    const struct verdict *verdicts = affinity_verdicts(resident);
    bool one_node = mode_is_global(resident->service->spec.mode) && unplaced->slot != 0;
    cleanup_buf struct buf advice = BUF_INIT;
    for (size_t k = 0; k < ARRAY_SIZE(order); k++)
        for (size_t i = 0; i < view->nodes_n && advice.len == 0; i++)
            if (unplaced->refused[order[k]] > 0 && verdicts[i].refusal == order[k] &&
                view->nodes[i].status == NODE_UP &&
                (!one_node || view->nodes[i].id == unplaced->slot))
                advise(resident, &verdicts[i], str_or_empty(view->nodes[i].name), &advice);
    str_fill(unplaced->advice, sizeof(unplaced->advice), str_or_empty(advice.data));
}

void affinity_explain_unplaced(struct planner *planner)
{
    const struct view *view = planner->view;
    size_t at = 0;
    for (size_t i = 0; i < planner->plan->unplaced_n; i++) {
        struct unplaced *unplaced = &planner->plan->unplaced[i];
        const int64_t *refused = unplaced->refused;
        if (refused[REFUSED_PATH] + refused[REFUSED_PATH_DATA] + refused[REFUSED_TOGETHER] == 0)
            continue;
        while (view->services[at].id != unplaced->service_id)
            at = (at + 1) % view->services_n;
        explain(planner, resident_at(&planner->lookup, at), unplaced);
    }
}
