/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node says of its tasks. Reports may come late, twice or out of order, so each carries
 * (run, sequence) and what does not come after the known one is skipped. Within a run the state
 * only moves forward,
 *
 *     new → fetching → creating → starting → running → waiting (for the next run)
 *                                                    → complete, failed or ended: over
 *
 * so that a task that waits goes on saying why while its node tries again; only its sequence and
 * health are taken then. A new run starts anew, unless the task is over.
 */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/storage/host_paths.h"
#include "store/apply/task/evidence.h"
#include "store/level.h"

enum {
    MESSAGE_BYTES_MAX = 512,
    FAILED_RUN_LEVEL = 12,
};

/* @message, cut before a character of UTF-8 that would not fit. */
static char *cut_message(const char *message)
{
    char *copy = str_copy(str_or_empty(message));
    size_t len = strlen(copy);
    if (len > MESSAGE_BYTES_MAX) {
        len = MESSAGE_BYTES_MAX;
        while (len > 0 && ((unsigned char)copy[len] & 0xc0) == 0x80)
            len--;
        copy[len] = '\0';
    }
    return copy;
}

static void report_end(struct apply *apply, const char *title, const char *message)
{
    apply_event(apply, "task", title, "ended");
    int64_t id = apply->store->meta.last_event_id;
    struct last_words *words = &apply->store->last_words[id % LAST_WORDS_MAX];
    if (!*message)
        return;
    words->event_id = id;
    str_fill(words->text, sizeof(words->text), message);
}

/* The row says how a run ended only until the next one starts. */
static bool has_exited(const struct task *before, const struct task *task)
{
    bool ran = task->run != before->run || before->state == TASK_RUNNING;
    return ran && task->state == TASK_WAITING && task->run > 0 && !task->ready;
}

static void report_event(struct apply *apply, const struct node *node, const struct task *before,
                         const struct task *task)
{
    cleanup_free char *title = task_title(task);
    const char *message = str_or_empty(task->message);
    const char *colon = *message ? ": " : "";
    if (task->state != before->state || task->run != before->run) {
        if (task->state == TASK_RUNNING)
            apply_event(apply, "task", title, "running on %s%s", node->name,
                        task->run > 1 ? ", restarted" : "");
        else if (task->state == TASK_COMPLETE)
            apply_event(apply, "task", title, "complete");
        else if (task->state == TASK_FAILED)
            apply_event_as(apply, EVENT_ERROR, "task", title,
                           "failed with status %" PRId64 "%s%.150s", task->exit_code, colon,
                           message);
        else if (task->state == TASK_ENDED)
            report_end(apply, title, message);
        else if (has_exited(before, task) && store_level(apply->store) >= 10)
            apply_event_as(apply, task->exit_code != 0 ? EVENT_WARNING : EVENT_INFO, "task", title,
                           "%.150s; will be restarted", *message ? message : "exited with code 0");
    }
    if (task->health == before->health)
        return;
    if (task->health == HEALTH_HEALTHY)
        apply_event(apply, "task", title, "is healthy");
    else if (task->health == HEALTH_UNHEALTHY)
        apply_event_as(apply, EVENT_ERROR, "task", title, "is unhealthy%s%.150s", colon, message);
}

/* Problems that end no run. Of @before only the numbers are valid. */
static void report_problem(struct apply *apply, const struct task_problem *before,
                           const struct task *task)
{
    const struct task_problem *now = &task->problem;
    if ((now->port == 0 || now->port == before->port) &&
        (!now->partial || now->crashes <= before->crashes))
        return;
    cleanup_free char *title = task_title(task);
    apply_event_as(apply, EVENT_WARNING, "task", title, "%.150s", str_or_empty(now->message));
}

/* A node's clock may be off; nothing happened before the epoch or after the state's time. */
static int64_t clamp_time(int64_t time_ms, int64_t now_ms)
{
    if (time_ms < 0)
        return 0;
    return time_ms < now_ms ? time_ms : now_ms;
}

static int place_in_run(enum task_state state)
{
    return state == TASK_WAITING ? 2 * TASK_RUNNING + 1 : 2 * (int)state;
}

static void take_problem(struct task_problem *problem, const struct task_problem *seen)
{
    record_release(&task_problem_type, problem);
    *problem = *seen;
    problem->reason = seen->reason ? cut_message(seen->reason) : NULL;
    problem->message = seen->message ? cut_message(seen->message) : NULL;
}

static void take_observation(struct task *task, const struct task_observation *seen, int64_t now_ms)
{
    bool back = seen->run == task->run && place_in_run(seen->state) < place_in_run(task->state);
    task->sequence = seen->sequence;
    task->health = seen->health;
    task->attempts = seen->attempts;
    task->ready = seen->ready;
    task->ports = seen->ports;
    free(task->listening);
    task->listening = seen->listening ? cut_message(seen->listening) : NULL;
    take_problem(&task->problem, &seen->problem);
    free(task->last_failure);
    /* The message of a task that has ended says how. */
    const bool has_failure = seen->last_failure && !task_is_terminal(seen->state);
    task->last_failure = has_failure ? cut_message(seen->last_failure) : NULL;
    if (back)
        return;
    task->run = seen->run;
    task->state = seen->state;
    task->exit_code = seen->exit_code;
    free(task->message);
    task->message = cut_message(seen->message);
    free(task->reason);
    task->reason = seen->reason ? cut_message(seen->reason) : NULL;
    task->state_ms = clamp_time(seen->state_ms, now_ms);
}

/* The first failure of a series says most: later runs find what that one has left behind. */
static void note_failed_run(struct apply *apply, struct task *task,
                            const struct task_observation *seen)
{
    const int64_t run = seen->run - (seen->state >= TASK_STARTING);
    const bool exited_cleanly = seen->exit_code == 0 && seen->state != TASK_COMPLETE;
    if (!*str_or_empty(seen->last_failure) || *str_or_empty(task->last_failure) || run < 1 ||
        exited_cleanly || store_level(apply->store) < FAILED_RUN_LEVEL)
        return;
    free(task->failed_run.message);
    task->failed_run = (struct failed_run){.task_id = task->id,
                                           .run = run,
                                           .index = apply->index,
                                           .message = cut_message(seen->last_failure)};
}

static bool is_news(const struct task *task, const struct node *node,
                    const struct task_observation *seen)
{
    if (task->node_id != node->id || task_is_terminal(task->state))
        return false;
    return seen->run > task->run || (seen->run == task->run && seen->sequence > task->sequence);
}

static void observe(struct apply *apply, const struct node *node,
                    const struct task_observation *seen)
{
    struct task task;
    if (store_get(apply->store, TABLE_TASK, seen->task_id, &task) < 0)
        return;
    if (is_news(&task, node, seen)) {
        const struct task before = task; /* only its numbers are used */
        if (seen->state != TASK_COMPLETE)
            evidence_note(apply, &task, clamp_time(seen->state_ms, apply_clock_ms(apply)));
        note_failed_run(apply, &task, seen);
        take_observation(&task, seen, apply_clock_ms(apply));
        apply_put(apply, TABLE_TASK, &task);
        report_event(apply, node, &before, &task);
        if (task.state == TASK_RUNNING && before.state != TASK_RUNNING)
            host_paths_on_task_started(apply, &task, node);
        report_problem(apply, &before.problem, &task);
        if (task.ready && task.desired == DESIRED_RUN)
            docker_run_on_ready(apply, &task);
    }
    record_release(&task_type, &task);
}

int apply_task_report(struct apply *apply, const struct change_task_report *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (store_get(apply->store, TABLE_NODE, change->node_id, &node) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, NULL,
                              "node %" PRId64 " does not exist", change->node_id);
    for (size_t i = 0; i < change->observations_n; i++)
        observe(apply, &node, &change->observations[i]);
    return 0;
}
