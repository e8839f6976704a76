/* SPDX-License-Identifier: Apache-2.0 */
/* The owner (agent_owner.h) of this machine's own containers (standalone.h). Their agents
 * work from a local record instead of the cluster's state. */
#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/docker_run_gate.h"
#include "node/task/standalone/standalone_item.h"

#include <sys/param.h>

enum {
    SAVE_AGAIN_MS = 2000,
    EXIT_CODE_KEPT_MS = 60000, /* for the client of a container with --rm, which then removes it */
};

static struct standalone_item *item_of(const struct agent *a)
{
    const struct agent_view *view = agent_view_of(a);
    return standalone_find(view->daemon->task->standalone, view->id);
}

/* --- jobs ------------------------------------------------------------------------------------- */

struct item_job {
    struct standalone_item *item;
    struct standalone_job *job;
    void (*work)(struct standalone_job *job);
    void (*done)(struct standalone_item *it, const struct standalone_job *job);
};

static void work_item(void *arg)
{
    const struct item_job *t = arg;
    t->work(t->job);
}

static void done_item(void *arg)
{
    struct item_job *t = arg;
    if (!t->item->all->daemon->stopping)
        t->done(t->item, t->job);
    controller_drop(t->item->all->controller);
    standalone_job_free(t->job);
    free(t);
}

static void run_item(struct agent *a, struct item_job t)
{
    t.item = item_of(a);
    t.job = standalone_new_job(t.item);
    t.job->record.wanted = standalone_is_wanted(t.item);
    controller_hold(t.item->all->controller);
    agent_run_job(a, POOL_GENERAL, work_item, done_item, mem_copy(&t, sizeof(t)));
}

static void on_item_started(struct standalone_item *it, const struct standalone_job *job)
{
    if (job->err.code != 0)
        log_warn("node", "start container %s: %s", it->record.id, job->err.msg);
    if (it->view->run >= it->view->spec.solo.run) /* or a restart has come in between */
        standalone_answer(it, WAITS_START, job->err.code == 0 ? NULL : &job->err);
    agent_on_started(it->agent, &job->err);
}

static void start_item(struct agent *a)
{
    run_item(a, (struct item_job){.work = standalone_work_start, .done = on_item_started});
}

static void on_item_looked(struct standalone_item *it, const struct standalone_job *job)
{
    agent_on_looked(it->agent, &job->err, &job->state);
}

static void look_at_item(struct agent *a)
{
    run_item(a, (struct item_job){.work = standalone_work_look, .done = on_item_looked});
}

static void on_item_removed(struct standalone_item *it, const struct standalone_job *job)
{
    if (job->err.code != 0)
        standalone_answer(it, WAITS_REMOVE, &job->err);
    agent_on_removed(it->agent, &job->err);
}

static void remove_item(struct agent *a)
{
    run_item(a, (struct item_job){.work = standalone_work_remove, .done = on_item_removed});
}

/* --- the record ------------------------------------------------------------------------------- */

/* A start that cannot be saved is given up. A stop goes on, since it may free the disk. */
static void on_item_saved(struct standalone_item *it, const struct standalone_job *job)
{
    if (job->err.code == 0) {
        it->record.wanted = job->record.wanted;
        return;
    }
    log_warn("node", "save the desired state of container %s: %s", it->record.id, job->err.msg);
    if (job->record.wanted) {
        standalone_request(it, 0, it->view->spec.solo.grace_ms);
        standalone_answer(it, WAITS_START, &job->err);
    } else {
        it->save_ms = clock_boot_ms() + SAVE_AGAIN_MS;
    }
}

/* This comes before the agent acts, so a daemon that crashes does what was asked last. */
static void save_record(struct agent *a)
{
    struct standalone_item *it = item_of(a);
    /* Its restart policy may be done with it. */
    if (standalone_is_wanted(it) && it->view->ready && it->view->run >= it->view->spec.solo.run)
        standalone_request(it, 0, it->view->spec.solo.grace_ms);
    const bool is_saved =
        it->record.wanted == standalone_is_wanted(it) || agent_view_should_end(it->view);
    if (is_saved || clock_boot_ms() >= it->save_ms)
        it->save_ms = 0;
    if (!is_saved && it->save_ms == 0)
        run_item(a, (struct item_job){.work = standalone_work_save, .done = on_item_saved});
}

static const struct gate *const *item_gates(void)
{
    static const struct gate *const gates[] = {&docker_run_gate, &shutdown_gate, NULL};
    return gates;
}

/* --- the owner -------------------------------------------------------------------------------- */

static void wake_items(struct agent *a)
{
    controller_wake(agent_view_of(a)->daemon->task->standalone->controller);
}

static void end_item(struct agent *a)
{
    agent_set_task(a, NULL);
    wake_items(a);
}

static void on_item_stepped(struct agent *a)
{
    struct standalone_item *it = item_of(a);
    const int64_t dues_ms[] = {agent_due_ms(a), it->view->busy ? 0 : it->save_ms};
    for (size_t i = 0; i < ARRAY_SIZE(dues_ms); i++)
        if (dues_ms[i] != 0)
            controller_wake_in(it->all->controller, MAX(1, dues_ms[i] - clock_boot_ms()));
    if (agent_view_is_running(it->view))
        return;
    if (!it->view->busy || standalone_is_wanted(it)) /* a restart may have followed the stop */
        standalone_answer(it, WAITS_STOP, NULL);
    if (!it->view->busy && !standalone_is_wanted(it))
        standalone_fail(it, WAITS_START, ERR_CONFLICT, "was stopped before it started");
}

static const struct agent_owner standalone_owner = {
    .policy = &docker_run_policy,
    .creates_container = true,
    .gates = item_gates,
    .start = start_item,
    .look = look_at_item,
    .remove = remove_item,
    .request_end = end_item,
    .on_step = save_record,
    .on_stepped = on_item_stepped,
    .on_removed = wake_items,
};

static struct spec spec_of_record(const struct standalone_record *record)
{
    static const enum restart_condition conditions[] = {
        [STANDALONE_NO] = RESTART_NONE,
        [STANDALONE_ON_FAILURE] = RESTART_ON_FAILURE,
        [STANDALONE_ALWAYS] = RESTART_ANY,
        [STANDALONE_UNLESS_STOPPED] = RESTART_ANY,
    };
    const int64_t remove_ms = record->held ? EXIT_CODE_KEPT_MS : 1;
    return (struct spec){
        .restart = {.condition = conditions[record->policy], .max_attempts = record->retries_max},
        .stop_grace_ms = record->stop_grace_ms,
        .solo = {.name = record->id, .remove_ms = record->auto_remove ? remove_ms : 0}};
}

void standalone_adopt(struct standalone_item *it, const struct container_state *state)
{
    const struct standalone_record *record = &it->record;
    struct spec spec = spec_of_record(record);
    /* A power cut may have left no trace of its run, so only a restart policy repeats that. */
    const bool is_wanted =
        record->wanted && (state->status != CONTAINER_CREATED || record->policy != STANDALONE_NO);
    const struct task task = {.run = MAX(state->run, record->wanted), .ready = !is_wanted};
    if (is_wanted)
        spec.solo.run = task.run + (state->stop_due_ms != 0); /* it was being restarted */
    if (state->stop_due_ms != 0)
        spec.solo.grace_ms = MAX(1, state->stop_due_ms - clock_boot_ms());
    it->agent = agent_new(it->all->daemon, &standalone_owner, record->id, &task, &spec);
    it->view = agent_view_of(it->agent);
    agent_adopt(it->agent, state);
    agent_step(it->agent);
}

bool standalone_is_wanted(const struct standalone_item *it)
{
    return it->view->spec.solo.run != 0;
}

void standalone_request(struct standalone_item *it, int64_t run, int64_t grace_ms)
{
    struct spec spec = it->view->spec; /* shallow */
    spec.solo.run = run;
    spec.solo.grace_ms = grace_ms;
    agent_on_spec_edited(it->agent, &spec);
}
