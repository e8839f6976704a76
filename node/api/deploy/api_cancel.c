/* SPDX-License-Identifier: Apache-2.0 */
/* stack.cancel: first the deploy from git, so that it starts no further build, and then the builds.
 */
#include "base/base.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/image/builds/build_job.h"
#include "store/git/git_stack.h"

struct canceling {
    struct api_call *call;
    struct stack_cancel_request request;
    struct stack_cancel_reply reply;
    size_t waiting; /* for so many nodes */
};

/* One other node that is being asked. */
struct question {
    struct canceling *canceling;
    char *node;
};

static void canceling_free(struct canceling *w)
{
    record_release(&stack_cancel_request_type, &w->request);
    record_release(&stack_cancel_reply_type, &w->reply);
    free(w);
}

static void count_answer(struct canceling *w)
{
    if (--w->waiting > 0)
        return;
    api_reply(w->call, &w->reply);
    canceling_free(w);
}

static void on_answer(void *arg, const struct err *failed, const struct reply *reply)
{
    cleanup_free struct question *q = arg;
    cleanup_free char *node = q->node;
    cleanup_of(stack_cancel_reply) struct stack_cancel_reply theirs = {0};
    struct canceling *w = q->canceling;
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0)
        record_decode(&stack_cancel_reply_type, reply->body.data, reply->body.len, false, &theirs,
                      &err);
    if (err.code != 0)
        LIST_ADD(w->reply.warnings) =
            str_printf("could not cancel builds on %s: %s", node, err.msg);
    w->reply.builds += theirs.builds;
    count_answer(w);
}

static void cancel_builds(struct canceling *w)
{
    struct daemon *d = w->call->daemon;
    struct node *nodes = NULL;
    size_t n = 0;
    w->reply.builds = (int64_t)build_jobs_cancel(d, w->request.stack);
    w->waiting = 1;
    if (w->call->from == 0 && !d->stopping)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].id == d->id || nodes[i].witness || nodes[i].status != NODE_UP)
            continue;
        const struct question q = {w, str_copy(nodes[i].name)};
        w->waiting++;
        call_also_ask(w->call, nodes[i].id, &w->request, 0, on_answer, mem_copy(&q, sizeof(q)));
    }
    record_free_list(&node_type, nodes, n);
    count_answer(w);
}

static void on_deploy_canceled(void *arg, const struct change_result *result)
{
    struct canceling *w = arg;
    cleanup_of(git_stack) struct git_stack row = {0};
    if (result->err.code != 0 && result->err.code != ERR_NOTFOUND) { /* or it has just ended */
        api_fail(w->call, &result->err);
        canceling_free(w);
        return;
    }
    if (result->err.code == 0 &&
        store_find(w->call->daemon->store, TABLE_GIT_STACK, w->request.stack, &row) == 0) {
        w->reply.commit = steal(&row.commit);
        w->reply.applied = row.applied;
    }
    cancel_builds(w);
}

void api_stack_cancel(struct api_call *c, const void *request)
{
    const char *stack = str_or_empty(((const struct stack_cancel_request *)request)->stack);
    cleanup_of(git_stack) struct git_stack row = {0};
    struct daemon *d = c->daemon;
    if (!name_is_valid(stack)) {
        api_fail_with(c, ERR_INVALID, "invalid stack name '%.64s'", stack);
        return;
    }
    /* The row may be that of another tenant's preview, which wants this stack's name. */
    const bool has_deploy = c->from == 0 &&
                            store_find(d->store, TABLE_GIT_STACK, stack, &row) == 0 &&
                            caller_holds(&c->caller, row.source) && git_stack_is_under_way(&row);
    const struct change_git_act change = {row.source, GIT_CANCEL, .stack = row.name};
    if (has_deploy && !api_may_change(c, CHANGE_GIT_ACT, &change))
        return;
    struct canceling *w = mem_alloc(1, sizeof(*w));
    *w = (struct canceling){.call = c, .request.stack = str_copy(stack)};
    if (has_deploy)
        propose_request(d->member->propose, &c->caller, CHANGE_GIT_ACT, &change, NULL, 0,
                        PROPOSE_TIMEOUT_MS, on_deploy_canceled, w);
    else
        cancel_builds(w);
}
