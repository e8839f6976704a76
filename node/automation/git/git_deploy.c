/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's work for one stack: deploy its commit, or remove it as a preview. */
#include "base/base.h"
#include "base/digest.h"
#include "base/net/hostport.h"
#include "cluster/pki/identity.h"
#include "node/automation/git/git_task.h"
#include "node/automation/git/gitops.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/security/trust/git_credentials.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/quota/preview_yield.h"

#include <sys/param.h>

enum {
    RETRY_MS = 5000,
    RETRY_DOUBLINGS_MAX = 8,
    CLEAN_AGAIN_MS = 1000,
    CLEAN_RETRY_MS = 30000,
    YIELD_PAUSE_MS = 15000,
    WORK_POLL_MS = 1000,
};

static struct git_task *task_of(const struct gitops *g, const struct git_stack *row)
{
    struct git_task *t = g->tasks;
    while (t && t->order.stack.id != row->id)
        t = t->next;
    return t;
}

static struct git_task *task_for(struct gitops *g, enum git_job_kind kind,
                                 const struct git_stack *row)
{
    struct git_task *t = git_task_new(g, kind);
    record_copy(&git_stack_type, row, &t->order.stack);
    t->tenant = tenants_find(&g->queue.tenants, row->source);
    git_queue_take(&g->queue, &t->tenant, kind == GIT_JOB_DEPLOY && !row->applied);
    return t;
}

/* As gitops_is_due(), for a time of the state. */
static bool has_come(struct gitops *g, int64_t wall_ms)
{
    return gitops_is_due(g, clock_boot_ms() + wall_ms - daemon_now_ms(g->daemon));
}

/* --- deploys ---------------------------------------------------------------------------------- */

static void on_deployed(void *arg)
{
    struct git_task *t = arg;
    struct change_git_end change = {t->order.stack.id, t->token_id, t->answer.outcome};
    if (store_level(t->gitops->daemon->store) < STACK_INPUTS_LEVEL) {
        change.outcome.held = false;
        change.outcome.warnings_n = 0;
    }
    if (!git_task_is_canceled(t))
        git_task_propose(t, CHANGE_GIT_END, &change);
    git_task_end(t);
}

static void on_begun(void *arg, const struct change_result *result)
{
    struct git_task *t = arg;
    git_task_note(t, result);
    t->token_id = result->id;
    if (result->err.code != 0 || git_task_is_canceled(t))
        git_task_end(t);
    else if (t->answer.outcome.error)
        on_deployed(t);
    else
        git_task_run(t, on_deployed);
}

static void begin_deploy(struct gitops *g, const struct git_source *source,
                         const struct git_stack *row)
{
    struct daemon *d = g->daemon;
    const struct in6_addr ip = daemon_ip(d);
    unsigned char ca[DIGEST_BYTES], hash[DIGEST_BYTES];
    enum token_kind kind;
    struct err err;
    char *token;
    if (token_make(d->identity, TOKEN_CALL, &token, &err) < 0)
        return; /* this node is leaving the cluster */
    check(token_parse(token, &kind, ca, hash, &err) == 0);
    struct git_task *t = task_for(g, GIT_JOB_DEPLOY, row);
    t->order.token = token;
    t->order.safe_defaults = source->safe_defaults;
    t->order.may_skip = store_level(d->store) >= GIT_RECHECK_LEVEL;
    t->order.host = hostport_format(&ip, d->port + 1);
    record_copy(&git_settings_type, &source->settings, &t->order.settings);
    if (git_credentials_open(d, source, &t->order.credentials, &err) < 0)
        t->answer.outcome = (struct git_outcome){.error = str_copy(err.msg), .retry = true};
    free(steal(&t->order.credentials.webhook_secret));
    propose_change(d->member->propose, CHANGE_GIT_BEGIN,
                   &(struct change_git_begin){
                       row->id, row->modified_index, {hash, sizeof(hash)}, {ca, sizeof(ca)}},
                   NULL, PROPOSE_TIMEOUT_MS, on_begun, t);
}

static bool needs_deploy(struct gitops *g, const struct git_source *source,
                         const struct git_stack *row)
{
    /* The poll that was asked for may bring a newer commit. */
    if (!*str_or_empty(row->commit) || !*str_or_empty(source->listing) ||
        source->requests != source->answered || git_stack_awaits_production(g->daemon->store, row))
        return false;
    cleanup_free char *work =
        git_stack_awaited_work(g->daemon->store, row, daemon_now_ms(g->daemon));
    if (work) /* changes of tasks are too frequent to wake this loop */
        return gitops_is_due(g, clock_boot_ms() + WORK_POLL_MS);
    if (row->state == GIT_FAILED && row->retries > 0)
        return has_come(g, row->since_ms +
                               ((int64_t)RETRY_MS << MIN(row->retries - 1, RETRY_DOUBLINGS_MAX)));
    return row->state == GIT_PENDING || row->state == GIT_DEPLOYING;
}

/* The source's token was revoked. Ending the deploy deletes the token that was derived from it. */
static void abandon(struct gitops *g, const struct git_stack *row)
{
    struct git_task *t = task_for(g, GIT_JOB_DEPLOY, row);
    t->token_id = row->token_id;
    t->answer.outcome = (struct git_outcome){
        .error = str_copy("the git source lost its rights during the deploy"), .retry = true};
    on_deployed(t);
}

/* --- previews --------------------------------------------------------------------------------- */

static void propose_removal_step(struct git_task *t, char *error)
{
    const struct git_stack *row = &t->order.stack;
    git_task_propose(t, CHANGE_GIT_PREVIEW,
                     &(struct change_git_preview){row->id, row->modified_index, error, NULL});
}

/* Whether it is finished is read from the state, in the next step. */
static void on_cleaned(void *arg)
{
    struct git_task *t = arg;
    char *error = t->answer.outcome.error;
    bool failed = *str_or_empty(error);
    int64_t *due_ms = gitops_due(t->gitops, t->order.stack.id);
    /* The first failure is mostly a container that is still being removed. */
    bool again = *due_ms != 0;
    *due_ms = clock_boot_ms() + (failed && again ? CLEAN_RETRY_MS : CLEAN_AGAIN_MS);
    if (failed && again && !git_task_is_canceled(t) && !str_equal(error, t->order.stack.error))
        propose_removal_step(t, error);
    git_task_end(t);
}

static void remove_preview(struct gitops *g, const struct git_stack *row)
{
    struct daemon *d = g->daemon;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(git_order) struct git_order left = {0};
    if (row->owns_stack && store_find(d->store, TABLE_STACK, row->name, &stack) == 0)
        return; /* its tasks are stopping */
    git_preview_volumes(d->store, row, &left.volumes, &left.volumes_n);
    if (left.volumes_n > 0 && !gitops_is_due(g, *gitops_due(g, row->id)))
        return;
    struct git_task *t = task_for(g, GIT_JOB_CLEAN, row);
    if (left.volumes_n == 0) {
        propose_removal_step(t, NULL);
        git_task_end(t);
        return;
    }
    for (size_t i = 0; i < left.volumes_n; i++)
        LIST_ADD(t->order.volumes) = steal(&left.volumes[i]);
    t->order.host = str_printf("unix://%s/wherry.sock", d->run_dir);
    git_task_run(t, on_cleaned);
}

static void expire(struct gitops *g, const struct git_stack *row)
{
    struct git_task *t = task_for(g, GIT_JOB_CLEAN, row);
    propose_removal_step(t, NULL);
    git_task_end(t);
}

/* The oldest goes first. The nodes take a moment to report what a stop has freed. */
void git_previews_yield(struct gitops *g, const struct git_stack *rows, size_t n)
{
    struct store *store = g->daemon->store;
    const struct git_stack *oldest = NULL;
    cleanup_free char *cause = NULL;
    for (const struct git_task *t = g->tasks; t; t = t->next)
        if (t->is_yield)
            return;
    const bool by_use = gitops_is_due(g, g->yield_ms);
    for (const struct git_stack *row = rows; row && row < rows + n; row++) {
        char *why = oldest && oldest->commit_ms <= row->commit_ms
                        ? NULL
                        : preview_yield_is_due(store, row, by_use);
        if (!why)
            continue;
        free(cause);
        cause = why;
        oldest = row;
    }
    if (!oldest)
        return;
    struct git_task *t = task_for(g, GIT_JOB_CLEAN, oldest);
    t->is_yield = true;
    g->yield_ms = clock_boot_ms() + YIELD_PAUSE_MS;
    git_task_propose(t, CHANGE_GIT_PREVIEW,
                     &(struct change_git_preview){oldest->id, oldest->modified_index, NULL, cause});
    git_task_end(t);
}

/* --- the step --------------------------------------------------------------------------------- */

void git_stack_step(struct gitops *g, const struct git_source *source, const struct git_stack *row)
{
    struct git_task *t = task_of(g, row);
    if (t && t->token_id && (t->token_id != row->token_id || !source))
        atomic_store(&t->cancel, true);
    if (t || row->state == GIT_EXPIRED)
        return;
    if (!source && row->state == GIT_DEPLOYING) {
        abandon(g, row);
    } else if (row->state == GIT_REMOVING) {
        if (!git_queue_obstacle(&g->queue, row))
            remove_preview(g, row);
    } else if (source && git_stack_is_preview(row) &&
               has_come(g, git_preview_expiry_ms(source, row))) {
        expire(g, row);
    } else if (source && needs_deploy(g, source, row) && !git_queue_obstacle(&g->queue, row)) {
        begin_deploy(g, source, row);
    }
}

char *gitops_output(struct gitops *g, const char *stack)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    if (store_find(g->daemon->store, TABLE_GIT_STACK, stack, &row) < 0 || !row.token_id)
        return NULL;
    struct git_task *t = task_of(g, &row);
    return t && t->token_id == row.token_id ? git_task_output(t) : NULL;
}
