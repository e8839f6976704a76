/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/supervise.h"

#include "scheduler/rollout/depends.h"

#include "base/base.h"
#include "base/text/str_shorten.h"
#include "store/task/run_once.h"
#include "store/task/task_hold.h"
#include "store/task/task_standing.h"
#include "store/task/task_summary.h"

#include <sys/param.h>

/* The start of the message of a pause that ends by itself. It is stored and compared, so it must
 * not be reworded. */
#define PAUSED_UNTIL_READY "retrying: "

/* True until the node of @task has all that the task needs to start. */
static bool is_unprepared(const struct task *task)
{
    return task->run == 0 && !task->ready && !task_is_terminal(task->state);
}

/* When @task has failed if it is still unprepared. A node pauses for up to HELD_PATIENCE_MS between
 * pulls, so an earlier failure does not show that the registry is still away. */
static int64_t patience_end_ms(const struct task *task)
{
    const int64_t end_ms = task->created_ms + HELD_PATIENCE_MS;
    return task_cannot_pull(task) && task->state_ms < end_ms ? end_ms + HELD_PATIENCE_MS : end_ms;
}

static bool has_failed(const struct task *task, int64_t now_ms)
{
    if (task->desired == DESIRED_READY && reason_parse(task->reason) == REASON_VOLUME_MOVE_FAILED)
        return false; /* that says nothing about its revision */
    if (task->desired == DESIRED_READY || task_cannot_pull(task))
        return task->state == TASK_FAILED ||
               (task->state == TASK_WAITING && !task->ready && now_ms >= patience_end_ms(task));
    switch (task->state) {
    case TASK_FAILED:
        return true;
    case TASK_WAITING:
        return task->run > 0;
    case TASK_RUNNING:
        return task->health == HEALTH_UNHEALTHY;
    case TASK_NEW:
    case TASK_FETCHING:
    case TASK_CREATING:
        return task->attempts > 1;
    case TASK_STARTING: /* before its first run, the attempts were those to prepare it */
        return task->attempts > 1 && task->run > 1;
    case TASK_COMPLETE:
    case TASK_ENDED:
        return false;
    }
    return false;
}

void supervise_count(struct rollout_tally *tally, const struct task *task, int64_t now_ms)
{
    int64_t patience_ms = patience_end_ms(task);
    if ((task->desired == DESIRED_READY || task_cannot_pull(task)) && !task->ready &&
        now_ms < patience_ms && (tally->patience_ms == 0 || patience_ms < tally->patience_ms))
        tally->patience_ms = patience_ms;
    if (task->stopped &&
        task->desired == DESIRED_RUN) /* it has not failed, and is not on its way */
        return;
    /* Only a patient rollout lasts long enough to see a crashing task run again. */
    const bool relapses =
        tally->patient && *str_or_empty(task->last_failure) && task->health != HEALTH_HEALTHY;
    const bool serves = (task_is_healthy(task) && !relapses) || task->state == TASK_COMPLETE;
    const bool advances = !tally->patient || (serves && !*str_or_empty(task->last_failure));
    tally->unsettled += !serves;
    tally->unprepared += is_unprepared(task);
    tally->recovering += *str_or_empty(task->last_failure) && !has_failed(task, now_ms);
    tally->progress_ms = MAX(tally->progress_ms, advances ? task->state_ms : task->created_ms);
    if (task_hold_applies(task)) { /* the rollout's deadline waits too */
        tally->newest_ms = tally->progress_ms = now_ms;
        tally->kept_stopped = true;
    } else if (relapses || has_failed(task, now_ms)) {
        tally->failed++;
        tally->crashed += !is_unprepared(task);
        tally->culprit = task;
    }
    if (task->state_ms > tally->newest_ms)
        tally->newest_ms = task->state_ms;
    tally->started = true;
}

const struct update_policy *rollout_policy(const struct service *service)
{
    bool back =
        service->rollout == ROLLOUT_ROLLING_BACK || service->rollout == ROLLOUT_ROLLBACK_PAUSED;
    return back ? &service->spec.rollback : &service->spec.update;
}

bool rollout_is_paused(const struct service *service)
{
    return service->rollout == ROLLOUT_PAUSED || service->rollout == ROLLOUT_ROLLBACK_PAUSED;
}

static bool is_going(const struct service *service)
{
    return service->rollout == ROLLOUT_UPDATING || service->rollout == ROLLOUT_ROLLING_BACK;
}

static int64_t later(int64_t ms, int64_t by_ms)
{
    int64_t sum;
    return __builtin_add_overflow(ms, by_ms, &sum) ? INT64_MAX : sum;
}

/* True if a rollback would repeat work that runs once, or return to a revision that never worked.
 */
static bool is_rollback_harmful(const struct view *view, const struct service *service)
{
    for (size_t i = 0; i < view->revisions_n; i++) {
        const struct revision *r = &view->revisions[i];
        if (r->service_id == service->id && r->revision == service->stable_revision &&
            (r->completed || r->unfinished))
            return true;
    }
    return service_is_migration(service, view->services, view->services_n);
}

/* The rollout failed for @reason: true when it goes on all the same. */
static bool on_failure(struct slots *slots, const struct rollout_tally *tally, const char *reason)
{
    const struct service *service = slots_service(slots);
    const struct view *view = slots->planner->view;
    enum update_failure failure = rollout_policy(service)->failure;
    bool back = service->rollout == ROLLOUT_ROLLING_BACK;
    if (failure == FAILURE_PAUSE && str_equal(service->cause, CAUSE_AUTO_UPDATE))
        failure = FAILURE_ROLLBACK;
    if (failure == FAILURE_ROLLBACK && is_rollback_harmful(view, service))
        failure = FAILURE_PAUSE;
    if (failure == FAILURE_CONTINUE)
        return true;
    const char *until = tally->unprepared > 0 && tally->crashed == 0 ? PAUSED_UNTIL_READY : "";
    if (back)
        planner_rollout(slots->planner, service, ROLLOUT_ROLLBACK_PAUSED, "%s%s", until, reason);
    else if (failure == FAILURE_ROLLBACK && service->stable_revision > 0)
        planner_rollout(slots->planner, service, ROLLOUT_ROLLING_BACK, "%s", reason);
    else
        planner_rollout(slots->planner, service, ROLLOUT_PAUSED, "%s%s", until, reason);
    return false;
}

/* The revision had not failed, because it had not run. If it does now, the rollout fails again. A
 * task that runs between two crashes would pass for one that serves, so its next end is awaited. */
static void resume_when_prepared(struct slots *slots, const struct rollout_tally *tally)
{
    const struct service *service = slots_service(slots);
    if (str_starts(str_or_empty(service->rollout_message), PAUSED_UNTIL_READY) && tally->started &&
        tally->unprepared == 0 && tally->recovering == 0)
        planner_rollout(
            slots->planner, service,
            service->rollout == ROLLOUT_PAUSED ? ROLLOUT_UPDATING : ROLLOUT_ROLLING_BACK, "%s", "");
}

static bool too_many_failed(const struct slots *slots, const struct rollout_tally *tally)
{
    int64_t allowed = rollout_policy(slots_service(slots))->max_failure_permille;
    return tally->failed > 0 && tally->slots > 0 && tally->failed * 1000 / tally->slots > allowed;
}

bool rollout_is_held_back(const struct slots *slots)
{
    const struct planner *planner = slots->planner;
    const struct service *service = slots_service(slots);
    struct rollout_tally tally = {.patient = service->spec.lifecycle.patient};
    char waits_for[WAITS_FOR_BYTES];
    if (!is_going(service))
        return rollout_is_paused(service);
    for (size_t i = 0; i < slots->n; i++)
        tally.slots += slots->list[i].wanted;
    for (size_t i = 0; i < slots->service->n; i++) {
        const struct task *task = slots->service->tasks[i];
        size_t place;
        if (task->desired != DESIRED_END && !task_standing_is_outdated(service, task) &&
            lookup_node(&planner->lookup, task->node_id, &place) &&
            planner->view->nodes[place].status == NODE_UP)
            supervise_count(&tally, task, planner->view->now_ms);
    }
    return (rollout_policy(service)->failure != FAILURE_CONTINUE &&
            too_many_failed(slots, &tally)) ||
           !depends_let_update(&planner->lookup, slots->service, waits_for);
}

bool rollout_must_judge(const struct slots *slots, const struct task *task)
{
    const struct service *service = slots_service(slots);
    return is_going(service) && !service->spec.lifecycle.patient &&
           !task_standing_is_outdated(service, task) &&
           has_failed(task, slots->planner->view->now_ms);
}

static bool finish(struct slots *slots, const struct rollout_tally *tally)
{
    struct planner *planner = slots->planner;
    const struct service *service = slots_service(slots);
    int64_t monitor = rollout_policy(service)->monitor_ms;
    int64_t at_ms = tally->started ? later(tally->newest_ms, monitor ? monitor : ROLLOUT_MONITOR_MS)
                                   : service->rollout_ms;
    if (planner->view->now_ms < at_ms)
        planner_wake(planner, at_ms);
    else if (service->rollout == ROLLOUT_ROLLING_BACK)
        planner_rollout(planner, service, ROLLOUT_ROLLED_BACK, "%s",
                        str_or_empty(service->rollout_message));
    else
        planner_rollout(planner, service, ROLLOUT_DONE, "%s", "");
    return true;
}

bool supervise(struct slots *slots, const struct rollout_tally *tally)
{
    struct planner *planner = slots->planner;
    const struct service *service = slots_service(slots);
    char reason[sizeof(((struct step *)0)->reason)];
    if (rollout_is_paused(service))
        resume_when_prepared(slots, tally);
    if (!is_going(service))
        return !rollout_is_paused(service);
    /* It must not end for lack of tasks to replace, or the next ones would skip the wait. */
    const bool awaits_begin = slots->held_back && service->proof == PROOF_UNTRIED;
    if (awaits_begin && service->stopped)
        return true;
    const bool waits = tally->patient && too_many_failed(slots, tally) &&
                       rollout_policy(service)->failure != FAILURE_CONTINUE;
    if (!waits && too_many_failed(slots, tally)) {
        const struct task *task = tally->culprit;
        cleanup_free char *summary = task_summary(task, task->message);
        char cause[100]; /* events have little room, and the root cause comes last */
        str_shorten(cause, sizeof(cause), summary);
        snprintf(reason, sizeof(reason), "%" PRId64 " of %" PRId64 " failed: %s.%" PRId64 ": %s",
                 tally->failed, tally->slots, str_or_empty(service->name), task->slot,
                 *summary                           ? cause
                 : task->health == HEALTH_UNHEALTHY ? "unhealthy"
                                                    : task_state_names[task->state]);
        if (!on_failure(slots, tally, reason))
            return false;
    }
    bool settled = (!waits && tally->unsettled <= tally->failed) || service->stopped;
    if (!tally->outdated && tally->moving == 0 && settled && !awaits_begin)
        return finish(slots, tally);
    int64_t deadline = service->spec.rollout_deadline_ms;
    int64_t since = service->rollout_ms;
    if (tally->started && tally->progress_ms > since)
        since = tally->progress_ms;
    if (!tally->started)
        since = MAX(since, depends_progress_ms(&planner->lookup, slots->service));
    if (tally->migrating || tally->kept_stopped) /* that takes as long as it takes */
        since = INT64_MAX;
    int64_t at_ms = later(since, deadline ? deadline : ROLLOUT_DEADLINE_MS);
    if (tally->patience_ms > 0)
        planner_wake(planner, tally->patience_ms);
    if (planner->view->now_ms < at_ms) {
        if (since < INT64_MAX)
            planner_wake(planner, at_ms);
        return true;
    }
    snprintf(reason, sizeof(reason), "no progress for %" PRId64 " s",
             (deadline ? deadline : ROLLOUT_DEADLINE_MS) / 1000);
    return on_failure(slots, tally, reason);
}
