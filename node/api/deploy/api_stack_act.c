/* SPDX-License-Identifier: Apache-2.0 */
/* stack.act: stop, start or restart services of one stack in one change, so that the scheduler can
 * order them by their dependencies. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/deploy/api_stack.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "store/level.h"
#include "store/task/run_once.h"

enum {
    ACT_NAMES_MAX = 1000,
};

struct acting {
    struct api_call *call;
    struct stack_act_reply reply;
};

static bool is_of_stack(const char *name, const char *stack)
{
    return str_starts(name, stack) && (name[strlen(stack)] == '\0' || name[strlen(stack)] == '.');
}

/* Jobs run once, and a restart would also run a migration whose release was rolled back. */
static bool stack_stands_for(const struct service *service, const struct service *all, size_t n,
                             const char *action)
{
    return !service->removed && !mode_is_job(service->spec.mode) &&
           !(str_equal(action, "restart") && service_is_withdrawn(service, all, n));
}

static int choose_services(const struct stack_act_request *r, const char *stack,
                           const struct service *all, size_t n, bool *ret_chosen, struct err *err)
{
    for (size_t k = 0; k < r->names_n; k++) {
        const char *name = str_or_empty(r->names[k]), *dot = strchr(name, '.');
        bool exists = !dot;
        if (!is_of_stack(name, stack))
            return err_set(err, ERR_INVALID, "%.130s is not in stack %.63s; name only one stack",
                           name, stack);
        for (size_t i = 0; i < n; i++) {
            const bool is_meant = dot ? str_equal(all[i].name, dot + 1)
                                      : stack_stands_for(&all[i], all, n, r->action);
            ret_chosen[i] |= is_meant;
            exists |= is_meant;
        }
        if (!exists)
            return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, name,
                                  "no such service: %.130s (see 'wherry ls')", name);
    }
    return 0;
}

static void on_acted(void *arg, const struct change_result *result)
{
    struct acting *w = arg;
    if (result->err.code != 0)
        api_fail(w->call, &result->err);
    else
        api_reply(w->call, &w->reply);
    record_release(&stack_act_reply_type, &w->reply);
    free(w);
}

static void propose_act(struct api_call *c, const char *action, char *stack, char **names, size_t n)
{
    const bool is_restart = str_equal(action, "restart");
    const struct change_service_restart restart = {
        .stack = stack, .service = names[0], .others = names + 1, .others_n = n - 1};
    const struct change_service_stop stop = {.stack = stack,
                                             .service = names[0],
                                             .start = str_equal(action, "start"),
                                             .others = names + 1,
                                             .others_n = n - 1};
    const enum change_kind kind = is_restart ? CHANGE_SERVICE_RESTART : CHANGE_SERVICE_STOP;
    const void *body = is_restart ? (const void *)&restart : &stop;
    if (!api_may_change(c, kind, body))
        return;
    struct acting *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    for (size_t i = 0; i < n; i++)
        LIST_ADD(w->reply.services) = str_printf("%s.%s", stack, names[i]);
    propose_request(c->daemon->member->propose, &c->caller, kind, body,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_acted, w);
}

static void act_on_stack(struct api_call *c, const struct stack_act_request *r,
                         const struct stack *stack)
{
    struct service *all;
    size_t n, names_n = 0;
    struct err err;
    store_list(c->daemon->store, TABLE_SERVICE, BY_STACK_ID, stack->id, &all, &n);
    cleanup_free bool *chosen = mem_alloc(n, sizeof(*chosen));
    cleanup_free char **names = mem_alloc(n, sizeof(*names));
    const int rv = choose_services(r, stack->name, all, n, chosen, &err);
    for (size_t i = 0; i < n; i++)
        if (chosen[i])
            names[names_n++] = all[i].name;
    if (rv < 0)
        api_fail(c, &err);
    else if (names_n == 0)
        api_reply(c, &(struct stack_act_reply){0});
    else if (names_n > 1 && store_level(c->daemon->store) < DEPLOY_RECORD_LEVEL)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "acting on several services at once requires version 0.12 on all nodes");
    else
        propose_act(c, r->action, stack->name, names, names_n);
    record_free_list(&service_type, all, n);
}

void api_stack_act(struct api_call *c, const void *request)
{
    const struct stack_act_request *r = request;
    const char *first = r->names_n > 0 ? str_or_empty(r->names[0]) : "";
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(first, "."), first);
    cleanup_of(stack) struct stack stack = {0};
    if (!str_equal(r->action, "stop") && !str_equal(r->action, "start") &&
        !str_equal(r->action, "restart"))
        api_fail_with(c, ERR_INVALID, "invalid action '%.40s': expected stop, start or restart",
                      str_or_empty(r->action));
    else if (r->names_n > ACT_NAMES_MAX)
        api_fail_with(c, ERR_TOOBIG, "too many names (limit %d)", ACT_NAMES_MAX);
    else if (api_stack_find(c, name, &stack))
        act_on_stack(c, r, &stack);
}
