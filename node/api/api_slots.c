/* SPDX-License-Identifier: Apache-2.0 */
/* slot.list and slot.act: the slot volumes of services (store/slot_data.h). */
#include "base/base.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/leader/leader.h"
#include "store/level.h"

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
        if ((*stack && !str_equal(stack, data->stack)) || !caller_sees(&c->caller, data->stack))
            continue;
        const struct service *service = service_of(&view, data);
        if (service)
            add_volumes(data, !data->unused && is_moving(&view, &plan, service, data), &reply);
    }
    plan_release(&plan);
    view_release(&view);
    api_reply(c, &reply);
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
    if (action > SLOT_RENEW)
        api_fail_with(c, ERR_INVALID, "invalid action '%.40s': expected recover, dismiss or renew",
                      str_or_empty(r->action));
    else if (!name.service)
        api_fail_with(c, ERR_INVALID, "invalid name '%.60s': expected STACK.SERVICE[.SLOT]",
                      r->name);
    else
        api_propose(c, CHANGE_SLOT_ACT,
                    &(struct change_slot_act){.stack = name.stack,
                                              .service = name.service,
                                              .slot = name.slot,
                                              .action = (enum slot_action)action});
    object_name_release(&name);
}
