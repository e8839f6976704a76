/* SPDX-License-Identifier: Apache-2.0 */
/* egress.set, egress.remove and egress.list. */
#include "base/base.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "store/network/egress.h"

static void propose_policy(struct api_call *c, const struct egress_request *r, char **allow,
                           size_t allow_n)
{
    const char *stack = str_or_empty(r->stack), *role = str_or_empty(r->role);
    if (!*stack == !*role) {
        api_fail_with(c, ERR_INVALID, "an egress rule requires either a stack or a role");
        return;
    }
    cleanup_free char *name =
        *stack ? str_printf(EGRESS_FOR_STACK "%s", stack) : str_printf("role:%s", role);
    api_propose(c, CHANGE_EGRESS_SET, &(struct change_egress_set){name, allow, allow_n});
}

void api_egress_set(struct api_call *c, const void *request)
{
    const struct egress_request *r = request;
    cleanup_free char *none = str_copy(EGRESS_NONE);
    propose_policy(c, r, r->allow_n > 0 ? r->allow : &none, r->allow_n > 0 ? r->allow_n : 1);
}

void api_egress_remove(struct api_call *c, const void *request)
{
    propose_policy(c, request, NULL, 0);
}

struct listing {
    struct api_call *call;
    const char *stack; /* "": all */
    struct egress_policy *policies;
    struct egress_info *infos; /* in step with the policies */
    size_t policies_n;
    struct egress_list_reply reply;
};

static bool is_wanted(const struct listing *l, const char *stack)
{
    return caller_sees(&l->call->caller, stack) && (!*l->stack || str_equal(l->stack, stack));
}

static void add_stack(struct listing *l, const struct stack *stack)
{
    cleanup_egress_rules struct egress_rules rules = {0};
    if (is_wanted(l, stack->name))
        egress_rules_init(&rules, l->call->daemon->store, stack->name, NULL, false);
    for (size_t i = 0; i < l->policies_n && rules.policy; i++)
        if (str_equal(l->policies[i].name, rules.policy))
            LIST_ADD(l->infos[i].stacks) = str_copy(stack->name);
}

static void add_policy(struct listing *l, struct egress_policy *policy, struct egress_info *info)
{
    const char *subject = strchr(policy->name, ':') + 1;
    const bool of_stack = str_starts(policy->name, EGRESS_FOR_STACK);
    if (info->stacks_n == 0 && (of_stack ? !is_wanted(l, subject) : *l->stack != '\0'))
        return;
    *(of_stack ? &info->stack : &info->role) = str_copy(subject);
    info->allow = steal(&policy->allow);
    info->allow_n = policy->allow_n;
    policy->allow_n = 0;
    LIST_ADD(l->reply.rules) = *info;
}

static void on_service(void *arg, const void *row)
{
    struct listing *l = arg;
    const struct service *s = row;
    if (s->spec.egress_n == 0 || s->removed || !is_wanted(l, s->stack))
        return;
    struct egress_info info = {.service = str_printf("%s.%s", s->stack, s->name)};
    for (size_t i = 0; i < s->spec.egress_n; i++)
        LIST_ADD(info.allow) = str_copy(s->spec.egress[i]);
    LIST_ADD(l->reply.rules) = info;
}

void api_egress_list(struct api_call *c, const void *request)
{
    struct store *store = c->daemon->store;
    struct listing l = {.call = c,
                        .stack = str_or_empty(((const struct name_request *)request)->name)};
    struct stack *stacks;
    size_t stacks_n;
    store_list(store, TABLE_EGRESS_POLICY, BY_NONE, 0, &l.policies, &l.policies_n);
    l.infos = mem_alloc(l.policies_n + 1, sizeof(*l.infos));
    store_list(store, TABLE_STACK, BY_NONE, 0, &stacks, &stacks_n);
    for (size_t i = 0; i < stacks_n; i++)
        add_stack(&l, &stacks[i]);
    for (size_t i = 0; i < l.policies_n; i++)
        add_policy(&l, &l.policies[i], &l.infos[i]);
    store_each(store, TABLE_SERVICE, on_service, &l);
    api_reply(c, &l.reply);
    record_release(&egress_list_reply_type, &l.reply);
    record_free_list(&stack_type, stacks, stacks_n);
    record_free_list(&egress_policy_type, l.policies, l.policies_n);
    free(l.infos);
}
