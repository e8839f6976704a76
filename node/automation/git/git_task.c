/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/git/git_task.h"

#include "base/base.h"
#include "base/log.h"
#include "base/os/process.h"
#include "cluster/pki/seal.h"
#include "node/automation/git/gitops.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/job_pools.h"
#include "store/deploy/deploy_backup.h"

#include <signal.h>

enum {
    POLL_MS = 45000,
    HOLD_MS = 2000,
    OUTPUT_MAX = GIT_LISTING_MAX + (1 << 20),
};

struct git_task *git_task_new(struct gitops *g, enum git_job_kind kind)
{
    struct git_task *t = mem_alloc(1, sizeof(*t));
    t->gitops = g;
    t->order.kind = kind;
    check(pthread_mutex_init(&t->lock, NULL) == 0);
    t->next = g->tasks;
    g->tasks = t;
    return t;
}

bool git_task_is_canceled(const struct git_task *t)
{
    return t->gitops->daemon->stopping || atomic_load(&t->cancel);
}

void git_task_end(struct git_task *t)
{
    struct gitops *g = t->gitops;
    struct git_task **at = &g->tasks;
    if (t->proposals > 0)
        return;
    while (*at != t)
        at = &(*at)->next;
    *at = t->next;
    record_release(&git_order_type, &t->order);
    record_release(&git_answer_type, &t->answer);
    record_free_list(&git_source_type, t->sources, t->sources_n);
    buf_release(&t->output);
    pthread_mutex_destroy(&t->lock);
    free(t);
    gitops_wake(g);
}

/* --- proposals -------------------------------------------------------------------------------- */

void git_task_note(struct git_task *t, const struct change_result *result)
{
    int code = result->err.code;
    if (code == 0 || code == ERR_CONFLICT || code == ERR_NOTFOUND || git_task_is_canceled(t))
        return;
    if (t->gitops->hold_ms + HOLD_MS < clock_boot_ms())
        log_warn("git", "%s", result->err.msg);
    t->gitops->hold_ms = clock_boot_ms() + HOLD_MS;
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct git_task *t = arg;
    git_task_note(t, result);
    for (size_t i = 0; i < t->sources_n && result->err.code != 0; i++)
        *gitops_due(t->gitops, t->sources[i].id) = 0; /* what the poll found is lost */
    t->proposals--;
    git_task_end(t);
}

void git_task_propose(struct git_task *t, enum change_kind kind, const void *body)
{
    t->proposals += 2; /* the callback may come at once, and the caller still needs @t */
    propose_change(t->gitops->daemon->member->propose, kind, body, NULL, PROPOSE_TIMEOUT_MS,
                   on_proposed, t);
    t->proposals--;
}

/* --- the child -------------------------------------------------------------------------------- */

/* The last whole lines, without the control characters that a repository could put there. */
static char *tail_of(const struct buf *output)
{
    struct buf tail = BUF_INIT;
    size_t at = output->len > GIT_LOG_MAX ? output->len - GIT_LOG_MAX : 0;
    while (at > 0 && at < output->len && output->data[at - 1] != '\n')
        at++;
    for (; at < output->len; at++) {
        unsigned char c = (unsigned char)output->data[at];
        if (c == '\n' || (c >= ' ' && c != 0x7f))
            buf_putc(&tail, (char)c);
    }
    return buf_take(&tail);
}

char *git_task_output(struct git_task *t)
{
    pthread_mutex_lock(&t->lock);
    char *tail = tail_of(&t->output);
    pthread_mutex_unlock(&t->lock);
    return tail;
}

/* One byte more is kept, by which tail_of() knows whether the first line is whole. */
static void on_output(void *arg, struct buf *piece)
{
    struct git_task *t = arg;
    pthread_mutex_lock(&t->lock);
    buf_append(&t->output, piece->data, piece->len);
    if (t->output.len > GIT_LOG_MAX + 1)
        buf_consume(&t->output, t->output.len - (GIT_LOG_MAX + 1));
    pthread_mutex_unlock(&t->lock);
    buf_reset(piece);
}

/* A deploy ends itself with an alarm, because only it knows when it waits for a backup. */
static int64_t timeout_ms_of(enum git_job_kind kind)
{
    if (kind == GIT_JOB_POLL)
        return POLL_MS;
    return GIT_DEPLOY_MS + (kind == GIT_JOB_DEPLOY ? DEPLOY_BACKUP_MAX_MS : 0);
}

static void work(void *arg)
{
    struct git_task *t = arg;
    struct git_outcome *outcome = &t->answer.outcome;
    cleanup_secret struct buf order = BUF_INIT;
    cleanup_buf struct buf answer = BUF_INIT, output = BUF_INIT;
    const bool poll = t->order.kind == GIT_JOB_POLL;
    struct err err;
    record_encode(&git_order_type, &t->order, &order);
    /* Not by its path: after an upgrade that is another release. */
    int rv = process_communicate(
        &(struct process){.argv = (const char *[]){"wherry", "git-job", NULL},
                          .program = "/proc/self/exe",
                          .normal_priority = true},
        &(struct process_io){&order, &answer, &output, .max_bytes = OUTPUT_MAX,
                             .on_errors = on_output, .arg = t},
        &(struct process_limits){timeout_ms_of(t->order.kind), &t->cancel, .kill_group = true},
        &err);
    if (rv == 0)
        rv = record_decode(&git_answer_type, answer.data, answer.len, true, &t->answer, &err);
    if (rv == ERR_TIMEOUT || rv == 128 + SIGALRM)
        outcome->error = poll ? str_printf("the server did not answer within %d s", POLL_MS / 1000)
                              : str_printf("timed out after %d minutes", GIT_DEPLOY_MS / 60000);
    else if (rv < 0)
        outcome->error = str_copy(err.msg);
    else if (rv > 0)
        outcome->error = str_printf("the process ended with status %d; it may have run out of "
                                    "memory or CPU time",
                                    rv);
    outcome->retry |= rv != 0;
    free(outcome->log);
    outcome->log = git_task_output(t);
}

void git_task_run(struct git_task *t, job_done_cb done)
{
    struct daemon *d = t->gitops->daemon;
    static_assert(GIT_POLLS_AT_ONCE + GIT_PROCESSES_AT_ONCE <= POOL_GIT_THREADS, "no job waits");
    daemon_job(d, POOL_GIT, work, done, t);
}
