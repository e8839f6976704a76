/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/sleeper.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/gates/depends_gate.h"
#include "node/task/reconcile.h"
#include "runtime/container/lifecycle/sleep.h"
#include "runtime/net/netns.h"
#include "store/storage/storage.h"

enum {
    EARLY_IDLE_MS = 2000,
    ATTEMPT_AGAIN_MS = 5000,
    FAILURE_AGAIN_MS = 60000,
    SAVE_FIRST_MS = 300000, /* until a frozen task may save its data; it doubles each time */
    SAVES = 6,
    WINDOW_MAX_MS = 500, /* between the two readings of CPU time */
    LEARN_MS = 100,      /* after a wake-up: its first request is done, and little else */
    PORTS_STEP_MS = 10,
    LATE_PORTS_MS = 2000, /* after its first port, for the others */
    CHECK_AGAIN_MS = 200,
    DEPENDS_AGAIN_MS = 250,
    MEMORY_SAID_MS = 5000, /* a shorter wait is not reported */
};

static struct sleeper *sleeper_of(struct agent *a)
{
    if (!a->sleeper)
        a->sleeper =
            mem_copy(&(struct sleeper){.agent = a, .all = sleepers_of(a->daemon), .guard_fd = -1},
                     sizeof(struct sleeper));
    return a->sleeper;
}

static int64_t at_most(int64_t value, int64_t limit)
{
    return value < limit ? value : limit;
}

int64_t sleeper_idle_ms(const struct sleeper *s)
{
    return at_most(s->agent->spec.sleep.after_ms, s->early ? EARLY_IDLE_MS : INT64_MAX);
}

static void enter(struct sleeper *s, enum sleep_state state)
{
    s->state = state;
    s->since_ms = clock_boot_ms();
    s->due_ms = s->cpu_ms = 0;
    s->early = false;
    s->cause = AWAKE_TRAFFIC;
    if (state == SLEEPER_AWAKE) {
        sleeper_stop_awaiting(s);
        sleeper_cancel_swap(s);
        s->traffic_ms = s->since_ms;
        s->wanted_ms = 0;
        s->admitted = s->swapped = false;
    }
    sleepers_announce(s->all);
}

static void stay_awake(struct sleeper *s, enum awake_cause cause, int64_t again_ms)
{
    s->cpu_ms = 0;
    s->due_ms = clock_boot_ms() + again_ms;
    if (s->cause != cause)
        sleepers_announce(s->all);
    s->cause = cause;
}

static void on_failure(struct sleeper *s, const struct err *err)
{
    if (s->cause != AWAKE_FAILED && err->code != ERR_NOTFOUND)
        log_warn("node", "%s cannot sleep: %s", s->agent->id, err->msg);
    stay_awake(s, AWAKE_FAILED, FAILURE_AGAIN_MS);
}

static struct traffic_filter filter_of(const struct sleep_spec *spec)
{
    struct traffic_filter filter = {.kind = TRAFFIC_REQUESTS};
    for (size_t i = 0; i < spec->ignored_n && i < TRAFFIC_IGNORED_MAX; i++)
        filter.ignored[filter.ignored_n++] = (uint16_t)spec->ignored[i].port;
    return filter;
}

/* True if the spec asks for another filter than the watch has. */
static bool is_filter_outdated(const struct sleeper *s)
{
    const struct traffic_filter filter = filter_of(&s->agent->spec.sleep);
    return filter.ignored_n != s->filter.ignored_n ||
           memcmp(filter.ignored, s->filter.ignored, sizeof(filter.ignored)) != 0;
}

static void reset_filter(struct sleeper *s)
{
    struct err err;
    s->filter = filter_of(&s->agent->spec.sleep);
    if (s->watch && traffic_watch_set(s->watch, &s->filter, &err) < 0)
        sleeper_drop_watch(s);
}

static bool has_companion(const struct agent *a)
{
    const struct agent *other = reconcile_agents(a->daemon->task->reconcile);
    while (other && (task_beside(&other->task) != a->task_id || other->phase == AGENT_GONE))
        other = other->next;
    return other != NULL;
}

/* --- falling asleep --------------------------------------------------------------------------- */

static bool is_well(const struct agent *a)
{
    const bool healthy = a->health == HEALTH_NONE || a->health == HEALTH_HEALTHY;
    /* Its predecessor stays until its ports are reported as open. */
    return healthy && a->said_ports.closed == 0 && a->check_failures == 0 && !a->hooks &&
           a->stop.verdict == GATE_GO && !*str_or_empty(a->problem.reported.reason);
}

static void step_awake(struct sleeper *s, int64_t now)
{
    struct agent *a = s->agent;
    if (s->learn_ms && now >= s->learn_ms)
        sleeper_learn(s);
    if (s->watch && is_filter_outdated(s))
        reset_filter(s);
    if (s->watch && traffic_watch_take(s->watch)) {
        s->traffic_ms = now;
        s->saves = 0;
        stay_awake(s, AWAKE_TRAFFIC, 0);
    }
    if (a->health == HEALTH_STARTING)
        s->traffic_ms = now;
    if (now < s->due_ms || a->checking)
        return;
    if (!s->watch) {
        reset_filter(s);
        sleeper_run_watch(s);
    } else if (now - s->traffic_ms < sleeper_idle_ms(s)) {
        s->cpu_ms = 0;
    } else if (!is_well(a) || agent_runs_once(a)) {
        stay_awake(s, AWAKE_NOT_WELL, 0);
    } else if (has_companion(a)) {
        stay_awake(s, AWAKE_SHARED_NETWORK, ATTEMPT_AGAIN_MS);
    } else if (!traffic_watch_is_whole(s->watch)) {
        sleeper_drop_watch(s);
    } else if (s->cpu_ms == 0) {
        sleeper_run_measure(s);
    } else {
        sleeper_run_attempt(s);
    }
}

void sleeper_on_measured(struct sleeper *s, const struct sleep_result *result)
{
    if (result->err.code != 0) {
        on_failure(s, &result->err);
        return;
    }
    s->cpu_ms = clock_boot_ms();
    s->cpu_ns = result->cpu_ns;
    s->was_working = result->is_working;
    s->due_ms = s->cpu_ms + at_most(sleeper_idle_ms(s) / 4, WINDOW_MAX_MS);
}

static void rest_frozen(struct sleeper *s, const struct idle_verdict *verdict)
{
    const struct agent *a = s->agent;
    const bool may_save =
        s->saves < SAVES && (spec_writes_storage(&a->spec) || a->slot.mounts.targets_n > 0);
    s->save_ms = may_save ? clock_boot_ms() + ((int64_t)SAVE_FIRST_MS << s->saves) : 0;
    s->due_ms = verdict->recheck_ms ? clock_boot_ms() + verdict->recheck_ms : s->save_ms;
    s->swapped = sleepers_room(s->all)->swap_free_bytes > 0;
    sleeper_await(s, s->watch->fd);
    if (s->swapped)
        sleeper_give_back_memory(s);
}

void sleeper_on_attempted(struct sleeper *s, const struct sleep_result *result)
{
    const struct idle_verdict *verdict = &result->verdict;
    const int64_t again_ms = at_most(sleeper_idle_ms(s), ATTEMPT_AGAIN_MS);
    if (result->state != SLEEPER_AWAKE) {
        s->size_bytes = result->size_bytes;
        s->held_bytes = result->held_bytes;
        s->warm_until_ms = 0;
        enter(s, result->state);
    }
    if (result->state == SLEEPER_FROZEN) {
        rest_frozen(s, verdict);
    } else if (result->state == SLEEPER_STOPPING) {
        sleeper_drop_watch(s);
        sleeper_await(s, packet_hold_fd(s->hold));
    } else if (result->err.code == ERR_BUSY) {
        stay_awake(s, AWAKE_IN_USE, again_ms);
    } else if (result->err.code != 0) {
        on_failure(s, &result->err);
    } else if (verdict->cause == AWAKE_TRAFFIC) {
        s->traffic_ms = clock_boot_ms() - verdict->traffic_ago_ms;
        stay_awake(s, AWAKE_TRAFFIC, s->early ? again_ms : 0);
    } else { /* not in step with whatever it does at regular times */
        stay_awake(s, verdict->cause, again_ms + clock_boot_ms() % (again_ms / 4 + 1));
    }
}

bool sleep_on_run_ended(struct agent *a)
{
    struct sleeper *s = a->sleeper;
    if (!s)
        return false;
    if (s->state != SLEEPER_STOPPING) {
        sleep_give_up(a);
        enter(s, SLEEPER_AWAKE);
        sleeper_drop_watch(s);
        return false;
    }
    enter(s, SLEEPER_STOPPED);
    a->last_words[0] = '\0';
    if (s->wanted_ms)
        sleepers_share_memory(s->all);
    return true;
}

/* --- waking ----------------------------------------------------------------------------------- */

static void on_thawed(struct sleeper *s)
{
    enter(s, SLEEPER_AWAKE);
    reset_filter(s);
    s->agent->poll_ms = clock_boot_ms();
    sleeper_arm(s);
}

static void wake_frozen(struct sleeper *s)
{
    const bool learns = s->wanted_ms && s->swapped && !s->swapping && !s->postponed;
    s->learn_ms = learns ? clock_boot_ms() + LEARN_MS : 0;
    sleeper_thaw(s, learns);
    on_thawed(s);
}

void sleeper_want(struct sleeper *s)
{
    sleeper_stop_awaiting(s);
    s->saves = 0;
    if (s->wanted_ms)
        return;
    s->wanted_ms = clock_boot_ms();
    sleepers_share_memory(s->all);
    sleepers_announce(s->all);
}

void sleeper_on_needed(struct sleeper *s)
{
    if (s->state == SLEEPER_AWAKE)
        s->traffic_ms = clock_boot_ms();
    else
        sleeper_want(s);
}

/* Again and again, or a quick one could be asleep before this task gets to use it. */
static void wake_dependencies(struct sleeper *s, int64_t now)
{
    if (now - s->depends_ms < DEPENDS_AGAIN_MS)
        return;
    s->depends_ms = now;
    depends_gate_wake(s->agent);
}

/* A frozen dependency accepts connections and wakes at once, so only a stopped one is waited for.
 */
static bool may_thaw(const struct sleeper *s)
{
    return clock_boot_ms() - s->wanted_ms > SLEEP_START_MAX_MS ||
           !depends_gate_has_stopped(s->agent);
}

void sleeper_on_admitted(struct sleeper *s)
{
    s->admitted = true;
    if (s->state == SLEEPER_FROZEN && may_thaw(s))
        wake_frozen(s);
    else
        reconcile_wake(s->all->daemon->task->reconcile);
}

/* Unless it then responds or works, it sleeps again at once. */
static void let_timers_fire(struct sleeper *s)
{
    const int64_t now = clock_boot_ms();
    wake_frozen(s);
    s->traffic_ms = now - s->agent->spec.sleep.after_ms;
    s->due_ms = now + WINDOW_MAX_MS;
}

/* A client may be waiting for a timer of the task. */
void sleeper_on_rechecked(struct sleeper *s, const struct sleep_result *result)
{
    if (s->state != SLEEPER_FROZEN)
        reset_filter(s); /* it woke while the job had its watch */
    else if (!s->wanted_ms && (result->err.code != 0 || result->verdict.recheck_ms))
        let_timers_fire(s);
    else
        s->due_ms = s->save_ms;
}

/* Programs such as Redis write what they have in memory only after a while. */
static void let_save(struct sleeper *s)
{
    s->saves++;
    let_timers_fire(s);
}

static void step_frozen(struct sleeper *s, bool ending, int64_t now)
{
    const struct agent *a = s->agent;
    if (ending || a->phase != AGENT_RUN || a->stop.verdict != GATE_GO ||
        (s->admitted && may_thaw(s)))
        wake_frozen(s);
    else if (s->admitted)
        wake_dependencies(s, now);
    else if (!s->watch && !s->wanted_ms)
        sleeper_run_watch(s);
    else if (!a->spec.sleep.after_ms || is_filter_outdated(s) || has_companion(a) ||
             s->mode != a->spec.sleep.mode)
        sleeper_want(s);
    else if (s->save_ms && now >= s->save_ms && !s->wanted_ms)
        let_save(s);
    else if (s->due_ms && now >= s->due_ms && !s->wanted_ms)
        sleeper_run_recheck(s);
}

void sleeper_on_watching(struct sleeper *s, const struct sleep_result *result)
{
    if (s->state == SLEEPER_FROZEN && (result->err.code != 0 || result->verdict.has_unread))
        wake_frozen(s);
    else if (s->state == SLEEPER_FROZEN)
        rest_frozen(s, &result->verdict);
    else if (result->err.code != 0)
        on_failure(s, &result->err);
    else
        s->traffic_ms = clock_boot_ms();
    s->agent->poll_ms = clock_boot_ms(); /* its shim may have woken it meanwhile */
}

void sleep_on_looked(struct agent *a, bool asleep)
{
    struct sleeper *s = a->sleeper;
    const bool frozen = s && s->state == SLEEPER_FROZEN;
    if (frozen && !asleep)
        on_thawed(s);
    else if (asleep && !frozen)
        sleeper_thaw(sleeper_of(a), false);
}

void sleep_on_touched(struct agent *a)
{
    if (sleep_is_stopped(a) && container_is_wanted(a->daemon->runtime, a->id))
        sleeper_want(a->sleeper);
}

/* Report it as it is again, and let its requests through. */
static void end_hiding(struct sleeper *s)
{
    struct agent *a = s->agent;
    enter(s, SLEEPER_AWAKE);
    s->owes_release = true;
    s->warm_until_ms = 0;
    if (a->phase == AGENT_RUN)
        agent_say(a, TASK_RUNNING, a->note_reason, a->note);
}

void sleep_give_up(struct agent *a)
{
    if (sleep_is_hidden(a))
        end_hiding(a->sleeper);
}

void sleeper_on_holding(struct sleeper *s, const struct sleep_result *result)
{
    if (result->err.code != 0) {
        log_warn("node", "%s: %s", s->agent->id, result->err.msg);
        end_hiding(s);
    } else if (s->state != SLEEPER_STARTING) {
        sleeper_await(s, packet_hold_fd(s->hold));
        sleep_on_touched(s->agent);
    }
}

void sleeper_on_ports(struct sleeper *s, const struct sleep_result *result)
{
    struct agent *a = s->agent;
    const int64_t now = clock_boot_ms();
    s->due_ms = now + PORTS_STEP_MS + (now - s->since_ms) / 50;
    if (result->listens_on_any && s->listening_ms == 0)
        s->listening_ms = now;
    if (!result->listens_on_all && (!s->listening_ms || now - s->listening_ms < LATE_PORTS_MS))
        return;
    if (a->health != HEALTH_STARTING) {
        end_hiding(s);
    } else if (!a->hooks && !a->checking && now - s->check_ms >= CHECK_AGAIN_MS) {
        a->check_due_ms = s->check_ms = now;
    }
}

/* STOPPING, STOPPED and STARTING. */
static void step_hidden(struct sleeper *s, bool ending, int64_t now)
{
    struct agent *a = s->agent;
    const bool stopping = s->state == SLEEPER_STOPPING;
    const int64_t waits_ms = s->wanted_ms ? s->wanted_ms : s->hold ? now : s->since_ms;
    const enum gate_stage stage = a->phase == AGENT_RUN ? STAGE_RUN : STAGE_START;
    const bool restore = !stopping && restore_gate.ask(a, stage).verdict != GATE_GO;
    const bool cannot_wake = restore || a->task.stopped || now - waits_ms > SLEEP_START_MAX_MS;
    if ((ending && !sleep_delays_end(a)) || (!stopping && cannot_wake)) {
        end_hiding(s);
    } else if (!s->hold && a->has_netns && a->phase >= AGENT_START) {
        sleeper_run_hold(s);
    } else if (s->state == SLEEPER_STARTING) {
        wake_dependencies(s, now);
        if (a->phase == AGENT_RUN && now >= s->due_ms)
            sleeper_run_ports(s);
    } else if (!stopping &&
               (a->spec.sleep.mode != SLEEP_STOP || is_filter_outdated(s) || has_companion(a))) {
        sleeper_want(s);
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

static void step_sleep(struct agent *a)
{
    const bool ending = agent_should_end(a);
    if (!a->sleeper && (!a->spec.sleep.after_ms || a->phase != AGENT_RUN))
        return;
    struct sleeper *s = sleeper_of(a);
    const int64_t now = clock_boot_ms();
    s->ending = ending;
    if (s->state == SLEEPER_FROZEN)
        step_frozen(s, ending, now);
    else if (s->state != SLEEPER_AWAKE)
        step_hidden(s, ending, now);
    if (s->state == SLEEPER_AWAKE && a->phase != AGENT_START) {
        s->wanted_ms = 0;
        s->admitted = false;
    }
    if (a->busy || s->state != SLEEPER_AWAKE) {
        sleeper_arm(s);
    } else if (s->owes_release) {
        sleeper_run_release(s);
    } else if (!a->spec.sleep.after_ms || ending || a->phase == AGENT_DONE) {
        sleepers_announce(s->all);
        sleep_release(a);
    } else {
        if (a->phase == AGENT_RUN)
            step_awake(s, now);
        sleeper_arm(s);
    }
}

/* It would start with the old content, and get its signal before it can handle one. */
static bool needs_files(const struct agent *a)
{
    return sleep_is_hidden(a) && a->files_due && clock_boot_ms() >= a->files_ms;
}

static struct ruling check_sleep(const struct agent *a, enum gate_stage stage)
{
    const struct sleeper *s = a->sleeper;
    if (stage == STAGE_RUN && s && s->state == SLEEPER_STOPPING)
        return ruling_of(GATE_SUSPEND, REASON_STOPPING, "it is being stopped to sleep");
    if (stage != STAGE_START || (!a->spec.sleep.after_ms && !sleep_is_hidden(a)) ||
        (s && s->admitted && !needs_files(a)))
        return RULING_GO;
    if (s && s->state == SLEEPER_AWAKE && s->wanted_ms &&
        clock_boot_ms() - s->wanted_ms > MEMORY_SAID_MS)
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_MEMORY, "waits for free memory on its node");
    return RULING_WAIT;
}

static void on_sleep_wait(struct agent *a)
{
    struct sleeper *s = sleeper_of(a);
    if (s->state == SLEEPER_AWAKE) {
        sleeper_want(s);
    } else if (s->admitted) {
        agent_run_files(a);
        a->files_due = false;
    }
    sleeper_arm(s);
}

static void on_sleep_start(struct agent *a)
{
    struct sleeper *s = a->sleeper;
    if (!s || s->state != SLEEPER_STOPPED)
        return;
    enter(s, SLEEPER_STARTING);
    s->listening_ms = 0;
    sleeper_arm(s);
}

const struct gate sleep_gate = {
    .ask = check_sleep, .step = step_sleep, .on_wait = on_sleep_wait, .on_start = on_sleep_start};

void sleeper_on_tick(struct sleeper *s)
{
    struct agent *a = s->agent;
    const bool was_measuring = s->cpu_ms != 0;
    if (s->state != SLEEPER_AWAKE || a->phase != AGENT_RUN) {
        agent_step(a);
    } else if (!a->busy && !s->ending) { /* the usual case, which needs no more than this */
        step_awake(s, clock_boot_ms());
        if (was_measuring && !a->busy && !s->cpu_ms)
            agent_step(a);
    }
}

bool sleep_adopt(struct agent *a, const struct container_state *state)
{
    struct held_ports ports;
    ino_t inode;
    const bool runs = state->status == CONTAINER_RUNNING;
    const bool noted = a->spec.sleep.mode == SLEEP_STOP || !runs
                           ? container_has_stop_note(a->daemon->runtime, a->id, a->run, &ports)
                           : false;
    if (!state->asleep && !noted)
        return false;
    struct sleeper *s = sleeper_of(a);
    reset_filter(s);
    s->mode = a->spec.sleep.mode;
    if (state->asleep) {
        enter(s, SLEEPER_FROZEN);
        return false;
    }
    s->ports = ports;
    if (a->task.state != TASK_RUNNING || a->task.run != a->run) {
        s->owes_release = true;
    } else if (runs && !state->stop_due_ms) {
        enter(s, SLEEPER_STARTING);
        s->wanted_ms = s->since_ms;
        s->admitted = true; /* by the previous daemon */
    } else {
        enter(s, runs ? SLEEPER_STOPPING : SLEEPER_STOPPED);
    }
    if (runs)
        return false;
    a->has_netns = netns_inode(a->netns, &inode, &(struct err){0}) == 0;
    return true;
}

void sleep_release(struct agent *a)
{
    struct sleeper *s = steal(&a->sleeper);
    if (!s)
        return;
    sleeper_stop_awaiting(s);
    sleeper_cancel_swap(s);
    sleeper_drop_watch(s);
    packet_hold_free(s->hold);
    free(s);
}

/* --- questions -------------------------------------------------------------------------------- */

bool sleep_is_hidden(const struct agent *a)
{
    return a->sleeper && a->sleeper->state >= SLEEPER_STOPPING;
}

bool sleep_is_stopped(const struct agent *a)
{
    return sleep_is_hidden(a) && a->sleeper->state != SLEEPER_STARTING;
}

bool sleep_is_resting(const struct agent *a)
{
    return a->sleeper && a->sleeper->awaited_fd && a->sleeper->state != SLEEPER_STOPPING &&
           a->stop.verdict == GATE_GO;
}

bool sleep_pauses_checks(const struct agent *a)
{
    const struct sleeper *s = a->sleeper;
    return s && (s->cpu_ms != 0 || s->state == SLEEPER_FROZEN || s->state == SLEEPER_STOPPING);
}

bool sleep_delays_end(const struct agent *a)
{
    const struct sleeper *s = a->sleeper;
    return sleep_is_hidden(a) && !a->row_gone && !a->halted &&
           (s->wanted_ms || (s->hold && packet_hold_has_any(s->hold)));
}
