/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/rollout.h"

#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "cli/service/service_state.h"
#include "store/spec/lifecycle.h"

#include <sys/param.h>

enum {
    EXIT_NOT_RUN = 126, /* as shells have it: the command cannot be run … */
    EXIT_NOT_FOUND = 127,
};

#define EXITS_CLEANLY                                                                              \
    "exited with code 0 but should keep running (set 'restart: \"no\"' to let it exit)"

/* What its tasks say of a service. */
struct evidence {
    const struct task_info *failed;    /* ended for good */
    const struct task_info *looping;   /* ended too often */
    const struct task_info *waiting;   /* said why it does not run */
    const struct task_info *unready;   /* cannot be prepared */
    const struct task_info *tried;     /* the one that could not, trying again */
    const struct task_info *unfit;     /* has no node */
    const struct task_info *depends;   /* waits for another service */
    int64_t old;                       /* of an older revision, still wanted */
    int64_t ending;                    /* tasks that are to end and have not */
    int64_t steady;                    /* that serve, and have not ended since the first look */
    int64_t fresh;                     /* … of the newest revision */
    bool again;                        /* one has restarted since then */
    const struct task_info *ended;     /* one that has ended, and waits for its next run */
    const struct task_info *unhealthy; /* of the newest revision */
};

static bool is_state(const struct task_info *task, const char *state)
{
    return str_equal(task->state, state);
}

static bool is_stopped(const struct service_info *s)
{
    return str_equal(s->state, "stopped");
}

static bool has_message(const struct task_info *task)
{
    return *str_or_empty(task->message);
}

/* A node of release 0.10.0 or older does not report a task's standing. */
static bool is_current(const struct task_info *task, int64_t revision)
{
    return *str_or_empty(task->standing) ? str_equal(task->standing, "current")
                                         : task->revision == revision;
}

/* The first of its kind is the one that is shown. */
static void note(const struct task_info **slot, const struct task_info *task)
{
    if (!*slot)
        *slot = task;
}

static bool lacks_command(const struct task_info *t)
{
    const int reason = legacy_reason_of_task(t->reason, t->message);
    return reason == REASON_COMMAND_NOT_FOUND || reason == REASON_COMMAND_NOT_EXECUTABLE;
}

/* True when @t, which is between two runs, is not expected to come up any more. */
static bool is_looping(const struct rollout *r, const struct task_info *t)
{
    const int64_t restarts = t->restarts - r->restarts;
    const int64_t ended_run = is_state(t, "waiting") ? t->run : t->run - 1;
    if (r->patient)
        return restarts >= 1 && lacks_command(t);
    if (t->exit_code == EXIT_NOT_RUN || t->exit_code == EXIT_NOT_FOUND)
        return restarts >= 1; /* the next time will be no better */
    return (r->excused_run == 0 || ended_run > r->excused_run) &&
           restarts >= (r->alone ? ROLLOUT_RESTARTS_ALONE : ROLLOUT_RESTARTS_MAX);
}

/* A program that takes long to fail is restarted at once, so it is seldom seen between two runs. */
static bool is_looping_slowly(const struct rollout *r, const struct task_info *t)
{
    struct task_info before = *t;
    before.restarts--;
    return str_equal(t->health, "starting") && is_looping(r, &before);
}

/* Note whether the new task @t of @s is starting, and which of its runs others may have spoiled. */
static void note_start(struct rollout *r, const struct service_info *s, const struct task_info *t)
{
    const bool works_on = str_equal(t->health, "starting") || str_ends(s->mode, "-job");
    if (t->id == 0 || t->away || str_equal(t->desired, "end"))
        return;
    r->starting |=
        t->run <= 1 && (is_state(t, "new") || is_state(t, "fetching") || is_state(t, "creating") ||
                        is_state(t, "starting") || (is_state(t, "running") && works_on));
    if (r->excused && t->run > r->excused_run)
        r->excused_run = t->run;
}

/* One that runs now, of either revision. */
static void count_steady(const struct rollout *r, const struct task_info *t, bool current,
                         struct evidence *e)
{
    bool same = t->slot == r->ended_slot && r->ended_task != 0; /* or what came after it */
    bool again = current && (t->restarts > r->restarts || same);
    bool healthy = !str_equal(t->health, "starting") && !str_equal(t->health, "unhealthy");
    e->again |= again;
    e->steady += healthy && !again;
    e->fresh += healthy && !again && current;
}

static void weigh(const struct rollout *r, const struct service_info *s, const struct task_info *t,
                  bool current, struct evidence *e)
{
    bool ready = legacy_reason_of_task(t->reason, t->message) == REASON_READY;
    const int waits_for = reason_parse(t->reason);
    if ((waits_for == REASON_WAITING_FOR_DATA || waits_for == REASON_RESTORING ||
         waits_for == REASON_VOLUME_MOVING || waits_for == REASON_HELD_FOR_BACKUP ||
         waits_for == REASON_WAITING_FOR_MEMORY ||
         (waits_for == REASON_WAITING_FOR_DEPENDENCY && t->id != 0)) &&
        !is_state(t, "running") && has_message(t) && !t->away && !str_equal(t->desired, "end")) {
        e->old += t->id != 0 && !current;
        note(&e->waiting, t); /* copying or mounting takes its time, and is no failure */
        return;
    }
    if (t->id == 0) {
        int reason = legacy_reason_of_slot(t->reason, t->message);
        if (reason == REASON_WAITING_FOR_SUCCESSOR)
            return; /* as every task does that is replaced */
        note(reason == REASON_WAITING_FOR_DEPENDENCY ? &e->depends : &e->unfit, t);
        return;
    }
    if (current && legacy_reason_of_task(t->reason, t->message) == REASON_STOPPED &&
        str_equal(t->desired, "run"))
        return;
    const bool has_failed = current && is_state(t, "failed") && str_equal(s->state, "failed");
    if (t->away && !has_failed) /* another takes its place, or nothing is asked for there now */
        return;
    bool held = str_equal(t->desired, "ready");
    if (held && current && is_state(t, "waiting") && has_message(t) && !ready)
        note(&e->unready, t);
    else if (held && t->id == r->stuck_task)
        note(&e->tried, t);
    bool over = is_state(t, "ended") || is_state(t, "complete") || is_state(t, "failed");
    e->ending += str_equal(t->desired, "end") && !over;
    if (str_equal(t->desired, "end") && is_state(t, "running") && has_message(t))
        note(&e->waiting, t); /* why its end takes so long */
    if (!str_equal(t->desired, "run"))
        return;
    if (is_state(t, "running"))
        count_steady(r, t, current, e);
    if (current && is_state(t, "waiting") && t->run > 0)
        note(&e->ended, t);
    if (current && is_state(t, "running") && str_equal(t->health, "unhealthy"))
        note(&e->unhealthy, t);
    if (!current)
        e->old++;
    else if (is_state(t, "failed"))
        note(&e->failed, t);
    else if (is_state(t, "running") && !is_looping_slowly(r, t))
        note(&e->waiting, has_message(t) ? t : NULL);
    else if (t->run > 0 && is_looping(r, t))
        note(&e->looping, t);
    else if (t->run == 0 && is_state(t, "waiting") && has_message(t) && !ready)
        note(&e->unready, t);
    else if (t->run == 0 && t->id == r->stuck_task)
        note(&e->tried, t);
    else if (has_message(t) && !ready)
        note(&e->waiting, t);
}

/* Docker Compose lets a service without 'restart' exit, so its files rarely say so. */
static const char *message_of(const struct task_info *t)
{
    /* A task that moved has its predecessor's reason, but no exit code of its own yet. */
    bool has_exited = t->run > 1 || (t->run == 1 && is_state(t, "waiting"));
    bool exits_cleanly = has_exited && t->exit_code == 0 && !is_state(t, "failed") &&
                         reason_parse(t->reason) == REASON_EXITED;
    return exits_cleanly ? EXITS_CLEANLY : t->message;
}

static void give_reason(struct rollout *r, const struct task_info *t)
{
    snprintf(r->reason, sizeof(r->reason), "%s%s%s: %s", t->name,
             *str_or_empty(t->node) ? " on " : "", str_or_empty(t->node),
             has_message(t) ? message_of(t) : t->state);
}

/* Stuck is what stays so for a while; the same reason goes on counting. */
static void judge_stuck(struct rollout *r, const struct evidence *e, int64_t now_ms)
{
    const struct task_info *t = e->unready ? e->unready : e->unfit;
    if (!t && e->tried)
        return; /* as it was: it is being tried again */
    if (!t) {
        r->stuck_since_ms = 0;
        r->stuck_task = 0;
        return;
    }
    if (r->stuck_since_ms == 0)
        r->stuck_since_ms = now_ms;
    r->stuck_task = t->id;
    give_reason(r, t);
    if (t->id != 0 && *str_or_empty(t->image) && !strstr(t->message, t->image))
        snprintf(r->reason, sizeof(r->reason), "%s on %s (image %s): %s", t->name, t->node,
                 t->image, t->message);
    if (now_ms - r->stuck_since_ms >= ROLLOUT_STUCK_MS && !r->awaits_pull)
        r->verdict = VERDICT_FAILED;
}

/* A pull that had failed before the command may work at the node's next try. The leader then
 * resumes a rollout that has paused for it. Until that try, the node repeats the old error. */
static bool awaits_pull(struct rollout *r, const struct evidence *e, int64_t now_ms)
{
    if (e->failed || e->ended || e->unhealthy || r->is_last ||
        now_ms - r->since_ms >= ROLLOUT_PULL_AGAIN_MS)
        r->awaits_pull = false;
    return r->awaits_pull;
}

/* The leader has given up on the rollout, for now or for good. */
static void judge_state(struct rollout *r, const struct service_info *s, bool ignores_pause)
{
    bool paused = str_equal(s->state, "paused") && !ignores_pause;
    bool back = s->revision > r->revision && str_starts(str_or_empty(s->rollout), "roll") &&
                (r->is_deploy || !is_stopped(s));
    if (!paused && !back)
        return;
    r->verdict = VERDICT_FAILED;
    r->back = back;
    r->is_blameless =
        back && !paused &&
        (!*str_or_empty(s->rollout_message) || str_equal(s->rollout_message, CAUSE_MANUAL));
    snprintf(r->reason, sizeof(r->reason), "%s%s%s",
             paused ? "paused" : "rolled back to the previous revision",
             *str_or_empty(s->rollout_message) ? ": " : "", str_or_empty(s->rollout_message));
}

/* Of "app.web.1 on n1: exited with 3" what it says. */
static const char *why_of(const char *reason)
{
    const char *colon = strstr(reason, ": ");
    return colon ? colon + 2 : reason;
}

/* A task that keeps exiting is tried on another node. If it exits there too, moving is no help. */
static void judge_ended(struct rollout *r, struct evidence *e)
{
    r->ends |= e->again || e->ended;
    if (!e->ended)
        return;
    if (r->ended_task == 0) {
        r->ended_task = e->ended->id;
        r->ended_slot = e->ended->slot;
    } else if (r->alone && !r->patient && !r->excused && e->ended->slot == r->ended_slot &&
               e->ended->id != r->ended_task) {
        note(&e->looping, e->ended);
    }
}

/* How the last run of @t ended: also when the next one has begun. */
static const char *last_end(const struct rollout *r, const struct task_info *t)
{
    if (has_message(t))
        return message_of(t);
    if ((t->exit_code != 0 || is_state(t, "running")) && *str_or_empty(t->last_failure))
        return t->last_failure;
    return *r->cause ? why_of(r->cause) : EXITS_CLEANLY;
}

static void judge_tasks(struct rollout *r, bool job, const struct evidence *e, int64_t now_ms)
{
    if (e->waiting || e->depends)
        give_reason(r, e->waiting ? e->waiting : e->depends);
    judge_stuck(r, e, now_ms);
    if (e->failed) {
        r->verdict = VERDICT_FAILED;
        give_reason(r, e->failed);
        size_t len = strlen(r->reason);
        if (e->failed->run > 0) /* a deploy of the same file retries only migrations */
            snprintf(r->reason + len, sizeof(r->reason) - len,
                     "; run 'wherry %s %.130s' to try again", job ? "job run" : "restart", r->name);
    } else if (e->looping) {
        const struct task_info *t = e->looping;
        char times[40] = "also on other nodes";
        if (t->restarts > 0)
            snprintf(times, sizeof(times), "restarted %" PRId64 " time%s", t->restarts,
                     t->restarts == 1 ? "" : "s");
        r->verdict = VERDICT_FAILED;
        if (has_message(t) && lacks_command(t))
            snprintf(r->reason, sizeof(r->reason), "%s on %s: cannot run its command: %.160s",
                     t->name, t->node, t->message);
        else
            snprintf(r->reason, sizeof(r->reason),
                     "%s on %s: keeps exiting: %.160s (%s); see 'wherry logs %s'", t->name, t->node,
                     last_end(r, t), times, t->name);
    }
}

static bool is_scheduled(const struct service_info *s)
{
    return str_ends(s->mode, "-job") && *str_or_empty(s->spec.job.schedule);
}

/* True for a job of which the change that is waited for starts no run. */
static bool is_idle(const struct service_info *s)
{
    return is_scheduled(s) || s->spec.lifecycle.hook.turn == TURN_SKIPPED;
}

static bool is_rolling(const struct service_info *s)
{
    return str_equal(s->rollout, rollout_state_names[ROLLOUT_UPDATING]) ||
           str_equal(s->rollout, rollout_state_names[ROLLOUT_ROLLING_BACK]);
}

/* A first deploy has no rollout that could fail. */
static void judge_deadline(struct rollout *r, const struct service_info *s,
                           const struct evidence *e, int64_t now_ms)
{
    const int64_t deadline_ms = s->spec.rollout_deadline_ms ?: ROLLOUT_DEADLINE_MS;
    if (r->progress_ms == 0 || e->steady > r->most_steady || (e->depends && !e->ended))
        r->progress_ms = now_ms;
    if (e->steady > r->most_steady)
        r->most_steady = e->steady;
    if (!r->patient || r->verdict != VERDICT_GOING || str_ends(s->mode, "-job") || is_rolling(s) ||
        is_stopped(s) || (r->excused && !r->starting) || now_ms - r->progress_ms < deadline_ms)
        return;
    r->verdict = VERDICT_FAILED;
    snprintf(r->reason, sizeof(r->reason), "%.130s: no progress for %" PRId64 " s%s%.200s", r->name,
             deadline_ms / 1000, *r->cause ? ": " : "", r->cause);
}

/* A run that exceeds its deadline or is canceled ends without a task that has failed. */
static void judge_run(struct rollout *r, const struct service_info *s, const struct evidence *e)
{
    const bool canceled = str_equal(s->state, "canceled");
    if (r->verdict != VERDICT_GOING || !str_ends(s->mode, "-job") ||
        !(canceled || str_equal(s->state, "failed")) || e->old > 0 || e->ending > 0 ||
        s->spec.lifecycle.hook.turn == TURN_SKIPPED)
        return;
    r->verdict = VERDICT_FAILED;
    if (canceled)
        snprintf(r->reason, sizeof(r->reason),
                 "%.130s: its run was canceled; run 'wherry job run %.130s' to run it again",
                 r->name, r->name);
    else
        snprintf(r->reason, sizeof(r->reason), "%s: its run failed: %s", r->name,
                 str_or_empty(s->message));
}

/* With 'on-unhealthy: keep', and with an image's check, only the timeout ends the wait. */
static void judge_unhealthy(struct rollout *r, const struct service_info *s,
                            const struct task_info *t, int64_t now_ms)
{
    const struct health_spec *health = &s->spec.health;
    if (!t || r->patient || r->excused || !health_is_checked(health) ||
        health->on_unhealthy != UNHEALTHY_RESTART) {
        r->unhealthy_since_ms = 0;
        return;
    }
    if (r->unhealthy_since_ms == 0)
        r->unhealthy_since_ms = now_ms;
    if (r->verdict != VERDICT_GOING || now_ms - r->unhealthy_since_ms < ROLLOUT_UNHEALTHY_MS)
        return;
    r->verdict = VERDICT_FAILED;
    snprintf(r->reason, sizeof(r->reason),
             "%s on %s: is unhealthy: %.160s; it keeps running; fix the program or its check, or "
             "give a slow start a 'start_period'",
             t->name, t->node, str_or_empty(t->message));
}

static void note_culprit(struct rollout *r, const struct evidence *e)
{
    const struct task_info *suspects[] = {e->failed, e->looping, e->ended, e->unhealthy};
    for (size_t i = 0; i < ARRAY_SIZE(suspects); i++)
        if (suspects[i]) {
            r->culprit = suspects[i]->id;
            return;
        }
}

static bool is_good(const struct rollout *r, const struct service_info *s, const struct evidence *e,
                    int64_t now_ms)
{
    bool global = str_equal(s->mode, "global");
    bool job = str_ends(s->mode, "-job");
    if (is_stopped(s))
        return s->running == 0 && e->ending == 0;
    if (r->is_scale && str_equal(s->state, "paused"))
        return e->steady >= s->replicas && e->ending == 0;
    if (r->is_scale && e->depends && e->old > 0)
        return e->steady == s->replicas && e->ending == 0 && s->running <= s->replicas;
    if (s->removed || e->old > 0 || e->unfit || e->depends)
        return false;
    if (str_equal(s->state, "complete") || is_idle(s))
        return true; /* nobody waits for what is due later */
    if (!str_equal(s->state, "running") || job || (s->migration && s->running > 0))
        return false;
    if (r->patient && r->ends && is_rolling(s))
        return false;
    if (global && s->replicas == 0)
        return now_ms - r->since_ms >= ROLLOUT_SETTLE_MS;
    return s->running <= s->replicas;
}

static bool is_done(struct rollout *r, const struct service_info *s, bool good, int64_t now_ms)
{
    bool sure = health_is_checked(&s->spec.health) || is_stopped(s) || s->replicas == 0 ||
                str_ends(s->mode, "-job") || service_state_is_complete(s);
    int64_t steady_ms = r->ends ? ROLLOUT_STEADY_AGAIN_MS : ROLLOUT_STEADY_MS;
    if (!good) {
        r->good_since_ms = 0;
        r->moved = true;
        return false;
    }
    if (r->good_since_ms == 0)
        r->good_since_ms = now_ms;
    return sure || (!r->moved && !r->changed) || now_ms - r->good_since_ms >= steady_ms;
}

/* A task that ends again and again has a reason only between its runs, and other tasks have the
 * same: the line keeps it, so that each is told once. */
static void keep_cause(struct rollout *r)
{
    if (r->reason[0] && !(r->ends && strcmp(why_of(r->reason), why_of(r->cause)) == 0))
        str_fill(r->cause, sizeof(r->cause), r->reason);
    else if (!r->ends)
        r->cause[0] = '\0';
}

/* How it stands, in a word; "": the numbers say it. */
static const char *word_of(const struct rollout *r, const struct service_info *s)
{
    if (r->verdict == VERDICT_FAILED)
        return r->is_blameless ? "rolled back" : "failed";
    if (r->ends)
        return "failing";
    if (str_equal(s->state, "running") && !str_ends(s->mode, "-job"))
        return s->running > s->replicas ? "stopping" : "settling";
    if (str_equal(s->state, "failed")) /* the revision before had */
        return "starting";
    return r->updating && str_equal(s->state, "updating") ? "" : s->state;
}

static void describe(struct rollout *r, const struct service_info *s, const struct evidence *e,
                     int64_t now_ms)
{
    bool job = str_ends(s->mode, "-job");
    bool going = r->verdict == VERDICT_GOING;
    cleanup_buf struct buf line = BUF_INIT;
    if (is_stopped(s)) {
        buf_puts(&line, r->verdict == VERDICT_DONE ? "stopped" : "stopping");
    } else if (is_scheduled(s)) {
        buf_printf(&line, "scheduled (%.60s)", s->spec.job.schedule);
    } else if (is_idle(s)) {
        buf_puts(&line, "skipped (not a hook of this deploy)");
    } else {
        bool ends = going && r->ends && !job;
        int64_t well = ends ? e->steady + s->complete : service_state_healthy_count(s);
        int64_t updated = ends ? e->fresh + s->complete : s->updated;
        buf_printf(&line, "%" PRId64 "/%" PRId64 " %s", well < s->replicas ? well : s->replicas,
                   s->replicas, job || service_state_is_complete(s) ? "complete" : "running");
        if (r->updating && r->verdict != VERDICT_DONE)
            buf_printf(&line, ", %" PRId64 "/%" PRId64 " updated",
                       updated < s->replicas ? updated : s->replicas, s->replicas);
        const char *word = r->verdict == VERDICT_DONE ? "" : word_of(r, s);
        if (*word)
            buf_printf(&line, " (%s)", word);
    }
    if (going && r->cause[0]) /* of a failure the end tells */
        buf_printf(&line, "  %s", r->cause);
    else if (going && is_rolling(s) && *str_or_empty(s->message) &&
             now_ms - r->updated_ms >= ROLLOUT_QUIET_MS)
        buf_printf(&line, "  %s", s->message);
    str_fill(r->line, sizeof(r->line), str_or_empty(line.data));
}

static void begin(struct rollout *r, const struct task_info *tasks, size_t n, int64_t now_ms)
{
    r->since_ms = r->updated_ms = now_ms;
    for (const struct task_info *t = tasks; t && t < tasks + n; t++) {
        if (!str_equal(t->service, r->name) || !is_current(t, r->revision))
            continue;
        r->restarts = MAX(r->restarts, t->restarts);
        r->awaits_pull |= reason_parse(t->reason) == REASON_PULL_FAILED && t->state_ms > 0;
    }
}

/* Returns true if somebody has asked for something else since the deploy. */
static bool judge_overtaken(struct rollout *r, const struct service_info *s, bool was_done)
{
    const bool is_wanted =
        !(s->stopped && !s->left_stopped) && (s->replicas > 0 || !str_equal(s->mode, "replicated"));
    if (r->is_deploy && s->revision > r->revision && str_equal(s->cause, CAUSE_DEPLOYED))
        snprintf(r->reason, sizeof(r->reason),
                 "a later deploy replaced this one before %.80s was ready", r->name);
    else if (r->is_deploy && r->was_wanted && !is_wanted)
        snprintf(r->reason, sizeof(r->reason), "%.80s was %s before it was ready", r->name,
                 s->stopped ? "stopped" : "scaled to 0");
    r->was_wanted |= is_wanted;
    if (!r->reason[0])
        return false;
    r->replaced = !was_done;
    r->verdict = was_done ? VERDICT_DONE : VERDICT_FAILED;
    if (r->replaced)
        str_fill(r->line, sizeof(r->line), is_wanted ? "replaced by a later deploy" : "stopped");
    return true;
}

void rollout_judge(struct rollout *r, const struct service_info *s, const struct task_info *tasks,
                   size_t tasks_n, int64_t now_ms)
{
    struct evidence e = {0};
    const bool was_done = r->verdict == VERDICT_DONE;
    r->verdict = VERDICT_GOING;
    r->reason[0] = '\0';
    if (r->since_ms == 0) {
        if (s && r->revision == 0)
            r->revision = s->revision;
        begin(r, tasks, tasks_n, now_ms);
    }
    if (!s) {
        r->verdict = VERDICT_FAILED;
        snprintf(r->reason, sizeof(r->reason), "%s was removed in the meantime", r->name);
        snprintf(r->line, sizeof(r->line), "gone");
        return;
    }
    if (judge_overtaken(r, s, was_done))
        return;
    if (s->updated > r->most_updated) {
        r->most_updated = s->updated;
        r->updated_ms = now_ms;
    }
    r->patient = s->spec.lifecycle.patient;
    r->may_go_back = s->spec.update.failure == FAILURE_ROLLBACK && !s->migration &&
                     str_equal(s->rollout, rollout_state_names[ROLLOUT_UPDATING]);
    r->starting = false;
    for (size_t i = 0; i < tasks_n; i++) {
        if (!str_equal(tasks[i].service, s->name) || str_equal(tasks[i].standing, "history"))
            continue;
        const bool current = is_current(&tasks[i], s->revision);
        if (current)
            note_start(r, s, &tasks[i]);
        weigh(r, s, &tasks[i], current, &e);
    }
    if (is_idle(s))
        e = (struct evidence){.ending = e.ending};
    else if (is_stopped(s))
        e = (struct evidence){.ending = e.ending, .waiting = e.waiting};
    /* The old revision serves for a start or a scale, unless a new task has taken its place. */
    bool ignores_pause =
        r->is_scale && str_equal(s->state, "paused") &&
        (e.steady >= s->replicas || !(e.failed || e.ended || e.unhealthy || e.again));
    if (ignores_pause)
        e = (struct evidence){
            .old = e.old, .ending = e.ending, .steady = e.steady, .unfit = e.unfit};
    ignores_pause |= awaits_pull(r, &e, now_ms) && !str_equal(s->rollout_message, CAUSE_MANUAL);
    judge_ended(r, &e);
    r->updating |= e.old > 0;
    judge_tasks(r, str_ends(s->mode, "-job"), &e, now_ms);
    judge_run(r, s, &e);
    judge_unhealthy(r, s, e.unhealthy, now_ms);
    judge_state(r, s, ignores_pause);
    if (!r->back) /* or the current tasks are those of the revision before */
        note_culprit(r, &e);
    bool good = r->verdict == VERDICT_GOING && is_good(r, s, &e, now_ms);
    if (is_done(r, s, good, now_ms))
        r->verdict = VERDICT_DONE;
    if (!good)
        judge_deadline(r, s, &e, now_ms);
    keep_cause(r);
    describe(r, s, &e, now_ms);
}
