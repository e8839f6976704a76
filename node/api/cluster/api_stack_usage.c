/* SPDX-License-Identifier: Apache-2.0 */
/* stack.usage: ask every node what its part of the stacks uses, and add that up. */
#include "cluster/api/api_stack_usage.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/storage/usage/node_usage.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/level.h"
#include "store/quota/disk_balance.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"

enum {
    ANSWER_MS = NODE_USAGE_DISK_MS + 4000,
};

struct survey {
    struct api_call *call;
    char *stack; /* "": all */
    struct stack_usage_reply reply;
    size_t waiting;
};

struct question {
    struct survey *survey;
    size_t node; /* in the reply */
    int64_t node_id;
};

static bool is_wanted(const struct survey *s, const char *stack)
{
    return stack && caller_sees(&s->call->caller, stack) &&
           (!*s->stack || str_equal(stack, s->stack));
}

/* --- what the state adds ---------------------------------------------------------------------- */

static void on_stack(void *arg, const void *row)
{
    struct survey *s = arg;
    const struct stack *stack = row;
    if (is_wanted(s, stack->name))
        stack_usage_of(&s->reply, stack->name);
}

/* A container of 'docker run' keeps its task before its start and after its exit. */
static bool is_resting_container(struct store *store, const struct task *task)
{
    cleanup_of(service) struct service service = {0};
    return str_equal(task->stack, SOLO_STACK) &&
           store_get(store, TABLE_SERVICE, task->service_id, &service) == 0 &&
           quota_tasks_of(store, &service) == 0;
}

static void on_task(void *arg, const void *row)
{
    struct survey *s = arg;
    const struct task *task = row;
    if (is_wanted(s, task->stack) && task->desired == DESIRED_RUN && !task->stopped &&
        !task_is_terminal(task->state) && !is_resting_container(s->call->daemon->store, task))
        stack_usage_of(&s->reply, task->stack)->tasks++;
}

struct token_sum {
    struct survey *survey;
    struct stack_usage usage;
    bool whole;
};

static void add_to_token(void *arg, const char *stack)
{
    struct token_sum *sum = arg;
    const struct stack_usage_reply *reply = &sum->survey->reply;
    sum->whole &= is_wanted(sum->survey, stack);
    for (size_t i = 0; i < reply->stacks_n; i++)
        if (str_equal(reply->stacks[i].name, stack)) {
            stack_usage_add(&sum->usage, &reply->stacks[i]);
            free(reply->stacks[i].token);
            reply->stacks[i].token = str_copy(sum->usage.name);
        }
}

static void add_quota(struct survey *s, const struct stack_quota *quota)
{
    if (quota->kind == QUOTA_STACK) {
        for (size_t i = 0; i < s->reply.stacks_n; i++)
            if (str_equal(s->reply.stacks[i].name, quota->name))
                s->reply.stacks[i].quota = quota->limits;
        return;
    }
    struct token_sum sum = {s, {.name = str_copy(quota->name), .quota = quota->limits}, true};
    quota_scope_each_stack(s->call->daemon->store, quota, add_to_token, &sum);
    if (sum.whole)
        LIST_ADD(s->reply.tokens) = sum.usage;
    else
        record_release(&stack_usage_type, &sum.usage);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct stack_usage *)a)->name, ((const struct stack_usage *)b)->name);
}

static void add_state(struct survey *s)
{
    struct store *store = s->call->daemon->store;
    struct stack_quota *quotas;
    size_t n;
    store_each(store, TABLE_STACK, on_stack, s);
    store_each(store, TABLE_TASK, on_task, s);
    if (s->reply.stacks_n > 0)
        qsort(s->reply.stacks, s->reply.stacks_n, sizeof(*s->reply.stacks), compare_names);
    store_list(store, TABLE_STACK_QUOTA, BY_NONE, 0, &quotas, &n);
    for (size_t i = 0; i < n; i++)
        add_quota(s, &quotas[i]);
    record_free_list(&stack_quota_type, quotas, n);
}

/* --- asking the nodes ------------------------------------------------------------------------- */

static void count_answer(struct survey *s)
{
    if (--s->waiting > 0)
        return;
    if (s->call->daemon->stopping) {
        api_fail_with(s->call, ERR_UNAVAILABLE, "this node is shutting down");
    } else {
        if (s->call->from == 0)
            add_state(s);
        api_reply(s->call, &s->reply);
    }
    record_release(&stack_usage_reply_type, &s->reply);
    free(s->stack);
    free(s);
}

/* Its data still counts against the quotas, by its last report. */
static void note_silence(const struct question *q, const char *why)
{
    struct survey *s = q->survey;
    struct daemon *d = s->call->daemon;
    cleanup_of(disk_report) struct disk_report report = {0};
    s->reply.nodes[q->node].error = str_copy(why);
    if (!d->stopping)
        store_get(d->store, TABLE_DISK_REPORT, q->node_id, &report);
    for (size_t i = 0; i < report.stacks_n; i++) {
        const struct disk_use *use = &report.stacks[i];
        if (is_wanted(s, use->stack))
            stack_usage_add(
                stack_usage_of(&s->reply, use->stack),
                &(struct stack_usage){.disk_bytes = use->bytes, .disk_files = use->files});
    }
}

static void on_silence(struct question *q, const char *why)
{
    struct survey *s = q->survey;
    note_silence(q, why);
    free(q);
    count_answer(s);
}

static void on_usage(void *arg, const struct stack_usage_reply *usage)
{
    struct question *q = arg;
    struct survey *s = q->survey;
    if (!usage || usage->nodes_n != 1 || *str_or_empty(usage->nodes[0].error)) {
        on_silence(q, usage && usage->nodes_n == 1 ? usage->nodes[0].error : "it is shutting down");
        return;
    }
    s->reply.nodes[q->node].project_quotas = usage->nodes[0].project_quotas;
    for (size_t i = 0; i < usage->stacks_n; i++)
        if (is_wanted(s, usage->stacks[i].name))
            stack_usage_add(stack_usage_of(&s->reply, usage->stacks[i].name), &usage->stacks[i]);
    free(q);
    count_answer(s);
}

static void on_reply(void *arg, const struct err *failed, const struct reply *reply)
{
    cleanup_of(stack_usage_reply) struct stack_usage_reply usage = {0};
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0 &&
        record_decode(&stack_usage_reply_type, reply->body.data, reply->body.len, false, &usage,
                      &err) == 0)
        on_usage(arg, &usage);
    else
        on_silence(arg, err.code == ERR_UNAVAILABLE ? "it is unreachable"
                        : err.code == ERR_TIMEOUT   ? "it is not responding"
                                                    : err.msg);
}

static void ask(struct survey *s, const struct node *node)
{
    struct api_call *c = s->call;
    struct daemon *d = c->daemon;
    cleanup_buf struct buf body = BUF_INIT;
    const struct question q = {.survey = s, .node = s->reply.nodes_n, .node_id = node->id};
    LIST_ADD(s->reply.nodes) = (struct usage_node){.name = str_copy(node->name)};
    if (node->id == d->id && d->task->disks && reconcile_has_read(d->task->reconcile)) {
        s->waiting++;
        node_usage_read(d, s->stack, on_usage, mem_copy(&q, sizeof(q)));
    } else if (node->id == d->id) {
        note_silence(&q, "it is starting or stopping");
    } else if (level_of(node->level) < QUOTA_LEVEL) {
        note_silence(&q, "it runs an older version");
    } else {
        s->waiting++;
        record_encode(&name_request_type, &(struct name_request){.name = s->stack}, &body);
        struct call call = {.verb = (char *)(uintptr_t)c->verb->name,
                            .token = c->caller.secret,
                            .body = {(unsigned char *)body.data, body.len}};
        forward_call(d->reach->forward, node->id, &call, ANSWER_MS, on_reply,
                     mem_copy(&q, sizeof(q)));
    }
}

/* A stack that was removed, or is not deployed yet, is known by its quota. */
static bool exists(struct store *store, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(quota_cover) struct quota_cover cover = {0};
    quota_scope_cover_get(store, name, &cover);
    return cover.quotas_n > 0 || store_find(store, TABLE_STACK, name, &stack) == 0;
}

void api_stack_usage(struct api_call *c, const void *request)
{
    const char *name = str_or_empty(((const struct name_request *)request)->name);
    struct daemon *d = c->daemon;
    struct node *nodes;
    size_t n;
    if (*name && c->from == 0 && !exists(d->store, name)) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_STACK, name, "no such stack: %.63s", name);
        return;
    }
    struct survey *s = mem_alloc(1, sizeof(*s));
    *s = (struct survey){.call = c, .stack = str_copy(name), .waiting = 1};
    if (*name && c->from == 0)
        stack_usage_of(&s->reply, name);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (!nodes[i].witness && (c->from == 0 || nodes[i].id == d->id))
            ask(s, &nodes[i]);
    record_free_list(&node_type, nodes, n);
    count_answer(s);
}
