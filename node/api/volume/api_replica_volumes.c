/* SPDX-License-Identifier: Apache-2.0 */
/* slot.list and slot.act: the slot volumes of services (store/storage/slot_data.h).
 */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "runtime/volume/volume.h"
#include "store/level.h"
#include "store/storage/datasets.h"

#include <unistd.h>

enum {
    OLD_VOLUME_CHECK_MS = 8000,
};

static const struct service *service_of(const struct view *view, const struct slot_data *data)
{
    for (size_t i = 0; i < view->services_n; i++)
        if (str_equal(view->services[i].stack, data->stack) &&
            str_equal(view->services[i].name, data->service))
            return &view->services[i];
    return NULL;
}

static bool is_elsewhere(const struct view *view, int64_t node_id, const struct slot_data *data)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == node_id)
            return !str_equal(view->nodes[i].name, data->current.node);
    return false;
}

/* The slot has a task on another node, or is about to get one. */
static bool is_moving(const struct view *view, const struct plan *plan,
                      const struct service *service, const struct slot_data *data)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id == service->id && task->slot == data->slot &&
            task->desired != DESIRED_END && !task_is_terminal(task->state) &&
            is_elsewhere(view, task->node_id, data))
            return true;
    }
    for (size_t i = 0; i < plan->steps_n; i++) {
        const struct step *step = &plan->steps[i];
        if (step->kind == STEP_CREATE && step->service_id == service->id &&
            step->slot == data->slot && is_elsewhere(view, step->node_id, data))
            return true;
    }
    return false;
}

static void add_volumes(const struct slot_data *data, bool moving, struct slot_list_reply *reply)
{
    const struct slot_copy *copy = &data->current;
    for (size_t i = 0; i < copy->targets_n; i++)
        LIST_ADD(reply->volumes) = (struct slot_volume_info){
            .name = slot_volume_name(data->stack, data->service, data->slot, copy->generation,
                                     copy->targets[i]),
            .task = str_copy(data->name),
            .service = str_printf("%s.%s", data->stack, data->service),
            .target = str_copy(copy->targets[i]),
            .node = str_copy(copy->node),
            .used = !data->unused,
            .moving = moving};
}

void api_slot_list(struct api_call *c, const void *request)
{
    const char *stack = str_or_empty(((const struct filter_request *)request)->name);
    cleanup_of(slot_list_reply) struct slot_list_reply reply = {0};
    struct view view = {0};
    struct plan plan = {0};
    if (store_count(c->daemon->store, TABLE_SLOT_DATA) > 0) {
        view_read(c->daemon->store, daemon_now_ms(c->daemon), &view);
        scheduler_plan(&view, &plan);
    }
    for (size_t i = 0; i < view.slot_data_n; i++) {
        const struct slot_data *data = &view.slot_data[i];
        if (*stack && !str_equal(stack, data->stack))
            continue;
        const struct service *service = service_of(&view, data);
        if (service)
            add_volumes(data, !data->unused && is_moving(&view, &plan, service, data), &reply);
    }
    plan_release(&plan);
    view_release(&view);
    api_reply(c, &reply);
}

/* --- recovery --------------------------------------------------------------------------------- */

/* The state knows only where the old data was, so its nodes are asked before any task stops. */
struct slot_recovery {
    struct api_call *call;
    struct runtime *runtime;
    struct change_slot_act change;
    struct old_slot_volume {
        int64_t node_id;
        bool is_namesake;
        struct volume_request request;
    } * volumes;
    size_t volumes_n;
    size_t checked;
    struct err err; /* of the last check */
};

/* The change itself is refused if a node is not up. */
static void list_old_volumes(struct slot_recovery *r, const struct data_index *index,
                             const struct slot_data *row)
{
    const struct slot_copy *old = &row->previous;
    const struct dataset_copy place = data_index_locate(index, row, old);
    const struct node *node = place.node ?: place.namesake;
    for (size_t i = 0; node && node->status == NODE_UP && i < old->targets_n; i++)
        LIST_ADD(r->volumes) = (struct old_slot_volume){
            .node_id = node->id,
            .is_namesake = !place.node,
            .request = {.node = str_copy(node->name),
                        .volume = slot_volume_name(row->stack, row->service, row->slot,
                                                   old->generation, old->targets[i])}};
}

static void refuse_recovery(const struct slot_recovery *r, const struct old_slot_volume *old)
{
    if (r->err.code == ERR_NOTFOUND || r->err.reason == REASON_STORAGE_MISSING)
        api_fail_reason(r->call, ERR_INVALID, REASON_VOLUME_UNAVAILABLE, old->request.volume,
                        "the old data %s %s; nothing was changed, and 'wherry volume abandon' "
                        "clears the warning",
                        old->is_namesake ? "was on an earlier machine named" : "is no longer on",
                        old->request.node);
    else
        api_fail_reason(r->call, ERR_INVALID, REASON_VOLUME_UNAVAILABLE, old->request.volume,
                        "cannot check the old data on %s: %s", old->request.node, r->err.msg);
}

static void continue_recovery(void *arg);

static void open_old_volume(void *arg)
{
    struct slot_recovery *r = arg;
    const int fd = r->runtime
                       ? volume_open(r->runtime, r->volumes[r->checked - 1].request.volume, &r->err)
                       : err_set(&r->err, ERR_NOTFOUND,
                                 "this node is a witness, and a witness has no volumes");
    if (fd >= 0)
        close(fd);
}

static void on_old_volume_inspected(void *arg, const struct err *err, const struct reply *reply)
{
    struct slot_recovery *r = arg;
    r->err = *err;
    if (err->code == 0)
        reply_get_err(reply, &r->err);
    continue_recovery(r);
}

static void check_old_volume(struct slot_recovery *r, const struct old_slot_volume *old)
{
    struct daemon *d = r->call->daemon;
    cleanup_buf struct buf body = BUF_INIT;
    if (old->node_id == d->id) {
        daemon_job(d, POOL_GENERAL, open_old_volume, continue_recovery, r);
        return;
    }
    record_encode(&volume_request_type, &old->request, &body);
    const struct call call = {.verb = (char[]){"volume.inspect"},
                              .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, old->node_id, &call, OLD_VOLUME_CHECK_MS,
                 on_old_volume_inspected, r);
}

static void continue_recovery(void *arg)
{
    struct slot_recovery *r = arg;
    if (r->call->daemon->stopping) {
        api_fail_with(r->call, ERR_UNAVAILABLE, "the daemon is stopping");
    } else if (r->err.code != 0) {
        refuse_recovery(r, &r->volumes[r->checked - 1]);
    } else if (r->checked < r->volumes_n) {
        check_old_volume(r, &r->volumes[r->checked++]);
        return;
    } else {
        api_propose(r->call, CHANGE_SLOT_ACT, &r->change);
    }
    for (size_t i = 0; i < r->volumes_n; i++)
        record_release(&volume_request_type, &r->volumes[i].request);
    free(r->volumes);
    record_release(&change_slot_act_type, &r->change);
    free(r);
}

static void recover_slots(struct api_call *c, const struct change_slot_act *change)
{
    struct daemon *d = c->daemon;
    struct slot_data *rows;
    size_t n;
    if (!api_may_change(c, CHANGE_SLOT_ACT, change))
        return;
    struct slot_recovery *r = mem_alloc(1, sizeof(*r));
    *r = (struct slot_recovery){.call = c, .runtime = d->runtime};
    record_copy(&change_slot_act_type, change, &r->change);
    struct data_index *index = data_index_read(d->store);
    store_list(d->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(rows[i].stack, change->stack) &&
            str_equal(rows[i].service, change->service) && slot_act_applies_to(change, &rows[i]))
            list_old_volumes(r, index, &rows[i]);
    record_free_list(&slot_data_type, rows, n);
    data_index_free(index);
    continue_recovery(r);
}

void api_slot_act(struct api_call *c, const void *request)
{
    const struct slot_act_request *r = request;
    struct object_name name;
    struct err err = {0};
    int action = SLOT_RECOVER;
    while (action <= SLOT_RENEW && !str_equal(slot_action_names[action], r->action))
        action++;
    if (object_name_parse(str_or_empty(r->name), &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    const struct change_slot_act change = {.stack = name.stack,
                                           .service = name.service,
                                           .slot = name.slot,
                                           .action = (enum slot_action)action};
    if (action > SLOT_RENEW)
        api_fail_with(c, ERR_INVALID, "invalid action '%.40s': expected recover, dismiss or renew",
                      str_or_empty(r->action));
    else if (!name.service)
        api_fail_with(c, ERR_INVALID, "invalid name '%.60s': expected STACK.SERVICE[.SLOT]",
                      r->name);
    else if (action == SLOT_RECOVER)
        recover_slots(c, &change);
    else
        api_propose(c, CHANGE_SLOT_ACT, &change);
    object_name_release(&name);
}
