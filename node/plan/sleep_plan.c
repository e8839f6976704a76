/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/sleep_plan.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/cluster/leader/leader.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/sleep_share.h"
#include "store/store.h"

enum {
    NAMED_MAX = 3, /* nodes; of the rest only the number */
};

/* The nodes that matter to a service, by whether they can swap its tasks out. */
struct tally {
    size_t with_swap, without_swap;
    struct buf names;   /* of the first that cannot */
    const char *reason; /* of one of them that has swap */
};

static void count(struct tally *t, const struct node *node)
{
    if (node_swap_is_usable(&node->swap)) {
        t->with_swap++;
        return;
    }
    if (t->without_swap++ < NAMED_MAX)
        buf_printf(&t->names, "%s%s", t->names.len ? ", " : "", node->name);
    if (node->swap.bytes > 0)
        t->reason = node->swap.unusable;
}

static bool runs_on(const struct view *view, const struct service *service, int64_t node_id)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id == service->id && task->node_id == node_id &&
            task->desired != DESIRED_END && !task_is_terminal(task->state))
            return true;
    }
    return false;
}

static bool could_run_on(const struct service *service, const struct node *node)
{
    return node->status == NODE_UP && node->availability == AVAILABLE_ACTIVE &&
           filter_global(&service->spec, node);
}

static void say_no_swap(const struct tally *t, struct buf *out)
{
    const bool one = t->without_swap == 1;
    buf_puts(out, t->names.data);
    if (t->without_swap > NAMED_MAX)
        buf_printf(out, " and %zu more", t->without_swap - NAMED_MAX);
    if (one && t->reason)
        buf_printf(out, " cannot swap it out, because %s (use mode: stop)", t->reason);
    else
        buf_printf(out, " %s no %sswap (use 'wherry node run --swap', or mode: stop)",
                   one ? "has" : "have", t->reason ? "usable " : "");
}

static char *describe(const struct view *view, const struct service *service)
{
    struct buf out = BUF_INIT;
    struct tally t = {0};
    if (!sleep_wants_swap(&service->spec))
        return str_copy("stopped");
    for (size_t i = 0; i < view->nodes_n; i++)
        if (runs_on(view, service, view->nodes[i].id))
            count(&t, &view->nodes[i]);
    const bool placed = t.with_swap + t.without_swap > 0;
    for (size_t i = 0; !placed && i < view->nodes_n; i++)
        if (could_run_on(service, &view->nodes[i]))
            count(&t, &view->nodes[i]);
    if (t.without_swap == 0)
        buf_puts(&out, t.with_swap ? "frozen and swapped out"
                                   : "frozen, and swapped out if its node has swap");
    else if (t.with_swap == 0)
        buf_puts(&out, "only frozen: ");
    else
        buf_puts(&out, "frozen and swapped out where there is swap, else only frozen: ");
    if (t.without_swap > 0)
        say_no_swap(&t, &out);
    buf_release(&t.names);
    return buf_take(&out);
}

static bool sleeps(const struct service *service, const char *stack)
{
    return service->spec.sleep.after_ms > 0 && !service->removed &&
           str_equal(service->stack, stack);
}

/* Most stacks have none, and need no view of the whole cluster. */
static bool has_sleepers(struct store *store, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    bool any = false;
    if (store_find(store, TABLE_STACK, name, &stack) < 0)
        return false;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        any |= sleeps(&services[i], name);
    record_free_list(&service_type, services, n);
    return any;
}

void sleep_plan(struct store *store, const char *stack, struct plan_reply *reply)
{
    struct view view;
    if (!has_sleepers(store, stack))
        return;
    view_read(store, store_time_ms(store), &view);
    for (size_t i = 0; i < view.services_n; i++) {
        const struct service *service = &view.services[i];
        if (sleeps(service, stack))
            LIST_ADD(reply->items) =
                (struct plan_item){.action = str_copy("sleep"),
                                   .object = str_printf("%s.%s", stack, service->name),
                                   .node = str_copy(""),
                                   .detail = describe(&view, service)};
    }
    view_release(&view);
}

void sleep_plan_note(struct store *store, const char *stack, struct deploy_reply *reply)
{
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    sleep_plan(store, stack, &plan);
    for (size_t i = 0; i < plan.items_n; i++) {
        const struct plan_item *item = &plan.items[i];
        cleanup_of(service) struct service service = {0};
        store_find(store, TABLE_SERVICE, item->object, &service);
        if (service.modified_index >= reply->index)
            LIST_ADD(reply->notes) =
                str_printf("When %s sleeps, it is %s.", item->object, item->detail);
    }
}
