/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/agent.h"

#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/task_templates.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/agent/agent_steps.h"
#include "node/task/agent/hooks.h"
#include "node/task/agent/run_end.h"
#include "node/task/agent/task_drain.h"
#include "node/task/container_poll.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/docker_socket.h"
#include "node/task/health/inherited_ports.h"
#include "node/task/health/listening.h"
#include "node/task/network/netsync.h"
#include "node/task/quota/quota_keeper.h"
#include "node/task/report.h"
#include "node/task/storage/task_files.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/net/netns.h"
#include "store/level.h"
#include "store/spec/sidecars.h"
#include "store/task/run_once.h"
#include "store/task/task_hold.h"
#include "store/task/task_serving.h"

#include <sys/param.h>

enum {
    RETRY_FIRST_MS = 1000,
    RETRY_MAX_MS = 30000,
    DELAY_DEFAULT_MS = 1000,
    DELAY_MAX_MS = 60000,
    STORAGE_AGAIN_MS = 2000,
    GRACE_SAID_MS = 10000,   /* a longer wait for an exit is reported */
    HALT_QUIET_MS = 15000,   /* as long as the change that follows a halt may take */
    DRAIN_ASK_NODES = -1,    /* of drain_ms(): task_drain.h decides */
    WITHDRAW_WAIT_MS = 2000, /* there may be no leader to record it */
    STOP_POLL_MS = 100,
    FILES_AGAIN_MS = 5000,
    UNHEARD_SAID_MS = 2000,   /* a shorter wait needs no word */
    ADOPTED_ATTEMPTS_MAX = 5, /* of what restarted before we came */
};

static void report(struct agent *a);

struct agent *agent_new(struct daemon *d, const struct agent_owner *owner, const char *id,
                        const struct task *task, const struct spec *spec)
{
    struct agent *a = mem_alloc(1, sizeof(*a));
    a->view.daemon = d;
    a->owner = owner;
    a->view.task_id = task->id;
    if (id)
        str_fill(a->view.id, sizeof(a->view.id), id);
    else
        snprintf(a->view.id, sizeof(a->view.id), "t%lld", (long long)task->id);
    a->view.netns = str_printf("%s/netns/t%lld", d->run_dir,
                               (long long)(task->network_task ? task->network_task : task->id));
    record_copy(&task_type, task, &a->view.task);
    record_copy(&spec_type, spec, &a->view.spec);
    task_templates_expand(d->store, task, &a->view.spec);
    a->view.state = task->state;
    a->view.run = task->run;
    a->view.sequence = task->sequence;
    a->view.exit_code = task->exit_code;
    a->state_ms = task->state_ms;
    a->view.ready = a->said_ready =
        (owner->policy->rests_between_runs || task->desired == DESIRED_RUN) && task->ready;
    a->said_run = task->run;
    a->said_health = task->health;
    a->view.said_ports = task->ports;
    a->view.reason = (unsigned short)legacy_reason_of_task(task->reason, task->message);
    str_fill(a->view.message, sizeof(a->view.message), str_or_empty(task->message));
    agent_problem_init(&a->problem, task, clock_boot_ms());
    health_init(&a->health, a, &a->problem);
    a->view.problem = &a->problem;
    a->view.health = &a->health.view;
    agent_gates_init(a);
    return a;
}

void agent_free(struct agent *a)
{
    check(!a->view.busy);
    agent_gates_release(a);
    health_release(&a->health);
    record_release(&task_type, &a->view.task);
    record_release(&spec_type, &a->view.spec);
    agent_problem_release(&a->problem);
    hooks_release(a);
    task_drain_release(a);
    free(a->view.netns);
    free(a);
}

const struct agent_view *agent_view_of(const struct agent *a)
{
    return &a->view;
}

static bool is_hidden(const struct agent *a)
{
    return gates_have_trait(&a->view, TRAIT_HIDDEN);
}

static int64_t requested_run(const struct agent *a)
{
    const struct agent_policy *policy = a->owner->policy;
    return policy->requested_run ? policy->requested_run(&a->view) : 0;
}

/* Greater than any before, also than what an earlier process of ours said that our copy of the
 * state does not show yet: such a report must not pass for this one. */
static void next_sequence(struct agent *a)
{
    int64_t now = clock_wall_ms();
    a->view.sequence = a->view.sequence < now ? now : a->view.sequence + 1;
}

static bool other_contents(const struct content_ref *a, size_t a_n, const struct content_ref *b,
                           size_t b_n)
{
    bool same = a_n == b_n;
    for (size_t i = 0; i < a_n && same; i++)
        same = str_equal(a[i].source, b[i].source);
    return !same;
}

static bool has_other_files(const struct spec *a, const struct spec *b)
{
    return other_contents(a->configs, a->configs_n, b->configs, b->configs_n) ||
           other_contents(a->secrets, a->secrets_n, b->secrets, b->secrets_n);
}

/* The task belongs to another revision now, for which it need not be replaced. */
static void take_spec(struct agent *a, const struct task *task)
{
    struct spec spec;
    if (store_task_spec(a->view.daemon->store, task, &spec) < 0)
        return;
    task_templates_expand(a->view.daemon->store, task, &spec);
    const struct resources *limits = &a->view.spec.limits;
    if (limits->cpu_milli != spec.limits.cpu_milli)
        a->limits_due |= CONTAINER_UPDATE_CPU;
    if (limits->memory_bytes != spec.limits.memory_bytes)
        a->limits_due |= CONTAINER_UPDATE_MEMORY;
    if (limits->pids != spec.limits.pids)
        a->limits_due |= CONTAINER_UPDATE_PIDS;
    if (a->view.spec.reservations.memory_bytes != spec.reservations.memory_bytes)
        a->limits_due |= CONTAINER_UPDATE_RESERVED;
    a->view.files_due =
        a->view.files_due || has_other_files(&a->view.spec, &spec) || task_files_are_live(&spec);
    record_release(&spec_type, &a->view.spec);
    a->view.spec = spec;
}

/* Work that runs once has not recovered just because it took long to fail. */
static bool counts_all_attempts(const struct agent *a)
{
    const struct restart_policy *policy = &a->view.spec.restart;
    return policy->max_attempts > 0 && policy->window_ms == 0 && agent_view_runs_once(&a->view);
}

/* The row's attempts include failures before a start, so they never use up the restart policy. Work
 * that runs once has used one for each earlier run, though. */
static int64_t reported_attempts(const struct agent *a)
{
    const int64_t allowed = a->view.spec.restart.max_attempts;
    const int64_t attempts = MIN(a->view.task.attempts, ADOPTED_ATTEMPTS_MAX);
    const int64_t used = counts_all_attempts(a) ? a->view.run - 1 : 0;
    return allowed > 0 ? MIN(attempts, MAX(allowed - 1, used)) : attempts;
}

/* An earlier daemon may have reported runs that were not in the state from which this one started.
 * The store ignores reports about those, so count on from there. Returns true if that was needed.
 */
static bool catch_up_with_runs(struct agent *a)
{
    const struct task *row = &a->view.task;
    const bool is_in_run = a->view.state == TASK_STARTING || a->view.state == TASK_RUNNING;
    /* A run that a person has asked for keeps its number until it is started. */
    const bool is_next_reserved = requested_run(a) > row->run;
    const int64_t run = row->run + (is_in_run && row->state == TASK_WAITING && !is_next_reserved);
    if (run <= a->view.run)
        return false;
    a->view.run = a->said_run = run;
    a->view.attempts = MAX(a->view.attempts, reported_attempts(a));
    /* Such a container was started meanwhile, and then went down with its node. */
    if (requested_run(a) != 0 && !row->ready && a->view.spec.restart.condition != RESTART_NONE)
        a->view.ready = false;
    return true;
}

static void cancel_work(struct agent *a)
{
    agent_gates_tell(a, ON_CANCEL);
    agent_cancel_fetch(a);
}

void agent_on_dismissed(struct agent *a)
{
    a->view.halted = true;
    cancel_work(a);
}

void agent_on_halted(struct agent *a, bool removing)
{
    a->view.removing = removing;
    a->quiet_ms = clock_boot_ms() + HALT_QUIET_MS;
    agent_on_dismissed(a);
}

void agent_on_spec_edited(struct agent *a, const struct spec *spec)
{
    struct spec copy; /* @spec may borrow from the old one */
    check(a->owner->policy->edits_spec);
    record_copy(&spec_type, spec, &copy);
    record_release(&spec_type, &a->view.spec);
    a->view.spec = copy;
}

void agent_set_task(struct agent *a, const struct task *task)
{
    a->view.row_gone = !task;
    if (task) {
        if (task->revision != a->view.task.revision ||
            (a->owner->policy->edits_spec && task->modified_index != a->view.task.modified_index))
            take_spec(a, task);
        if (task->revision != a->view.task.revision)
            agent_problem_on_new_spec(&a->problem, clock_boot_ms());
        record_release(&task_type, &a->view.task);
        record_copy(&task_type, task, &a->view.task);
    }
    if (agent_view_should_end(&a->view))
        cancel_work(a);
    if (!task || task_is_terminal(task->state))
        return;
    /* What an earlier process of ours said arrived late: ours is the newer word. */
    if (catch_up_with_runs(a) || task->sequence > a->view.sequence) {
        a->view.sequence = MAX(a->view.sequence, task->sequence);
        next_sequence(a);
    }
    /* Our word did not arrive, or arrived half-way: say it again. */
    if (task->sequence < a->view.sequence)
        report(a);
}

static void report(struct agent *a)
{
    if (!a->owner->report || a->view.row_gone ||
        (a->quiet_ms != 0 && a->view.task.desired != DESIRED_END))
        return;
    a->owner->report(a, &(struct task_observation){
                            .task_id = a->view.task_id,
                            .state = a->view.state,
                            .health = is_hidden(a) ? a->said_health : a->health.view.status,
                            .run = a->view.run,
                            .sequence = a->view.sequence,
                            .exit_code = a->view.exit_code,
                            .message = a->view.message,
                            .reason = (char *)(uintptr_t)reason_name(a->view.reason),
                            .state_ms = a->state_ms,
                            .attempts = a->view.attempts + a->view.failures,
                            .ready = a->view.ready,
                            .problem = a->problem.reported,
                            .last_failure = a->problem.last_failure,
                            .listening = a->health.listening,
                            .ports = a->view.said_ports});
}

/* Returns true if the task's problem, its last failure or its open ports have changed. */
static bool update_problem(struct agent *a)
{
    const int64_t now = clock_boot_ms();
    const bool runs = a->view.phase == AGENT_RUN;
    const bool serves =
        runs && a->view.state == TASK_RUNNING &&
        (a->health.view.status == HEALTH_NONE || a->health.view.status == HEALTH_HEALTHY);
    const bool by_ports = a->view.state == TASK_RUNNING && a->health.view.status == HEALTH_NONE;
    const struct task_ports ports = by_ports ? a->health.ports : (struct task_ports){0};
    const bool has_other_ports = !record_equal(&task_ports_type, &ports, &a->view.said_ports) &&
                                 store_level(a->view.daemon->store) >= TASK_PORTS_LEVEL;
    const bool listens_elsewhere =
        a->health.listening_changed && store_level(a->view.daemon->store) >= TASK_LISTENING_LEVEL;
    const bool changed =
        agent_problem_update(&a->problem, runs, now) || has_other_ports || listens_elsewhere;
    if (listens_elsewhere)
        inherited_ports_on_reported(&a->health);
    if (has_other_ports)
        a->view.said_ports = ports;
    return (serves && agent_problem_on_serving(&a->problem, now)) || changed;
}

/* A problem that comes or goes is no change of state: state_ms stays, which rollouts go by. */
static void report_problem(struct agent *a)
{
    if (task_is_terminal(a->view.state) || is_hidden(a) || !update_problem(a))
        return;
    next_sequence(a);
    report(a);
}

/* A task keeps the reason of its last failure until it runs again. */
static bool keeps_reason(const struct agent *a, enum task_state state)
{
    bool starting = state == TASK_FETCHING || state == TASK_CREATING || state == TASK_STARTING;
    bool waited =
        a->view.reason == REASON_READY || a->view.reason == REASON_WAITING_FOR_LEASE ||
        a->view.reason == REASON_WAITING_FOR_NETWORK || a->view.reason == REASON_WAITING_FOR_DATA ||
        a->view.reason == REASON_WAITING_FOR_MEMORY || a->view.reason == REASON_WAITING_FOR_QUOTA ||
        a->view.reason == REASON_WAITING_FOR_DEPENDENCY || task_hold_withdraws(a->view.reason);
    if (a->view.reason == REASON_DISK_QUOTA) /* it is all that keeps the task stopped */
        return starting;
    return starting && !waited && a->view.attempts + a->view.failures > 0 &&
           !a->owner->policy->reports_only_result;
}

void agent_say(struct agent *a, enum task_state state, int reason, const char *text)
{
    char message[sizeof(a->view.message)];
    if (is_hidden(a))
        return;
    if (state == TASK_RUNNING && a->view.step != 0) /* nothing may be sent to it yet */
        state = TASK_STARTING;
    if (state == TASK_RUNNING &&
        task_hold_withdraws(a->view.stop.reason)) { /* until the run has ended */
        reason = a->view.stop.reason;
        text = *text ? text : a->view.stop.text;
    }
    str_shorten(message, sizeof(message), text);
    if (*text || !keeps_reason(a, state))
        a->view.reason = (unsigned short)(*text ? reason : REASON_NONE);
    if (a->view.state == state && a->said_run == a->view.run &&
        a->said_health == a->health.view.status && a->said_ready == a->view.ready &&
        strcmp(a->view.message, message) == 0)
        return;
    a->view.state = state;
    a->said_run = a->view.run;
    a->said_health = a->health.view.status;
    a->said_ready = a->view.ready;
    memcpy(a->view.message, message, sizeof(message));
    next_sequence(a);
    a->state_ms = clock_wall_ms();
    update_problem(a);
    report(a);
}

static void say_running(struct agent *a)
{
    agent_say(a, TASK_RUNNING, a->view.note_reason, a->view.note);
}

void agent_on_noticed(struct agent *a, int reason, const char *text)
{
    a->view.note_reason = (unsigned short)reason;
    str_fill(a->view.note, sizeof(a->view.note), text);
    say_running(a);
}

void agent_on_checked(struct agent *a, int reason, const char *text)
{
    if (text)
        agent_say(a, TASK_RUNNING, reason, text);
    else
        say_running(a);
}

/* The delay after @times earlier tries: @first, doubled each time up to @max. Later tries get some
 * jitter, so that tasks that failed together are not retried together. */
static int64_t backoff_ms(const struct agent *a, int64_t first, int64_t times, int64_t max)
{
    int64_t delay = first;
    uint64_t h = (uint64_t)a->view.task.id * 0x9e3779b97f4a7c15U + (uint64_t)times;
    for (int64_t i = 0; i < times && delay < max; i++)
        delay *= 2;
    h = (h ^ h >> 29) * 0xbf58476d1ce4e5b9U;
    if (times > 0)
        delay += (int64_t)((h >> 33) % (uint64_t)(delay / 4 + 1));
    return delay < max ? delay : max;
}

/* --- before the start ------------------------------------------------------------------------ */

/* Missing storage does not count as a failure, or the task would be moved away from its data. */
static void fail_attempt(struct agent *a, const struct ruling *failure)
{
    agent_phase_enter(a, AGENT_RETRY);
    agent_gates_tell(a, ON_SETBACK);
    a->view.due_ms =
        clock_boot_ms() + (failure->reason == REASON_STORAGE_MISSING
                               ? STORAGE_AGAIN_MS
                               : backoff_ms(a, RETRY_FIRST_MS, a->view.failures++, RETRY_MAX_MS));
    if (failure->requests & REQUEST_NO_DELAY && a->view.failures == 1)
        a->view.due_ms = clock_boot_ms();
    if (failure->requests & REQUEST_NOT_READY)
        a->view.ready = false;
    agent_say(a, TASK_WAITING, failure->reason, failure->text);
}

static void retry_later(struct agent *a, const struct err *err)
{
    const struct ruling failure = ruling_of_error(err);
    fail_attempt(a, &failure);
}

void agent_on_fetched(struct agent *a, const struct err *err)
{
    /* Once the image is here, failed pulls must not make the task look as if it kept failing. */
    if (err->code == 0 &&
        (a->view.reason == REASON_PULL_FAILED || a->view.reason == REASON_NO_SUCH_IMAGE))
        a->view.failures = 0;
    if (err->code == 0)
        agent_phase_enter(a, AGENT_CREATE);
    else if (!agent_view_should_end(&a->view))
        retry_later(a, err);
    agent_step(a);
}

void agent_on_created(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        retry_later(a, err);
    } else {
        a->view.has_netns = true;
        agent_phase_enter(a, a->view.task.addresses_n > 0 ? AGENT_NETWORK : AGENT_START);
        a->network_generation = netsync_request(a->view.daemon->task->netsync);
    }
    agent_step(a);
}

void agent_on_network(struct agent *a, int64_t generation, bool connected)
{
    if (a->view.phase != AGENT_NETWORK || a->view.busy || generation < a->network_generation)
        return;
    if (connected) {
        agent_phase_enter(a, AGENT_START);
    } else {
        struct err err;
        err_set(&err, ERR_UNAVAILABLE, "network: %s", netsync_error(a->view.daemon->task->netsync));
        retry_later(a, &err);
    }
    agent_step(a);
}

static void update_files(struct agent *a)
{
    agent_run_files(a);
    a->view.files_due = false;
}

void agent_follow(struct agent *a, const struct task_gate *g, const struct ruling *ruling)
{
    if (ruling->verdict == GATE_WAIT && *ruling->text) {
        agent_say(a, TASK_WAITING, ruling->reason, ruling->text);
    } else if (ruling->verdict == GATE_FAIL) {
        fail_attempt(a, ruling);
    } else if (ruling->verdict == GATE_RECREATE) {
        check(a->view.phase == AGENT_START);
        agent_phase_enter(a, AGENT_CREATE);
    }
    if (ruling->requests & REQUEST_REPORT && a->view.phase == AGENT_RUN)
        say_running(a);
    if (ruling->requests & REQUEST_POLL)
        a->poll_ms = clock_boot_ms();
    if (ruling->requests & REQUEST_CHECK)
        health_hurry(&a->health);
    if (ruling->requests & REQUEST_FILES)
        update_files(a);
    if (ruling->requests & REQUEST_END)
        a->owner->request_end(a);
    if (ruling->job.work)
        agent_gates_run_job(a, g, &ruling->job);
}

/* True when a gate is closed at @stage, which is then reported. */
static bool waits_at(struct agent *a, enum gate_stage stage)
{
    const struct task_gate *gate;
    const struct ruling ruling = gates_find_closed(&a->view, stage, &gate);
    if (!gate)
        return false;
    if (stage == STAGE_WANTED) {
        a->view.ready = true;
        a->view.wanted_ms = 0;
    }
    if (stage == STAGE_FETCH && a->view.task.desired == DESIRED_READY)
        a->view.ready = ruling.is_ready;
    if (ruling.by_person)
        a->view.attempts = a->view.failures = 0;
    agent_gates_tell_one(a, gate, ON_WAIT);
    if (*ruling.text) /* a run that was reported as waiting counts as over */
        agent_say(a, a->view.run_goes_on && stage != STAGE_WANTED ? TASK_STARTING : TASK_WAITING,
                  ruling.reason, ruling.text);
    return true;
}

/* An address that its service asks for, and that each of its tasks has in its turn. */
static bool has_own_address(const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (*str_or_empty(spec->networks[i].address))
            return true;
    return false;
}

/* Returns true if its networks must be applied again: another task has had its address until now,
 * or it may have joined one while it rested. */
static bool leave_rest(struct agent *a)
{
    a->view.ready = false;
    a->view.due_ms = 0;
    a->view.last_words[0] = '\0';
    if (a->owner->policy->edits_spec ? a->view.task.addresses_n == 0
                                     : !has_own_address(&a->view.spec))
        return false;
    agent_phase_enter(a, AGENT_NETWORK);
    a->network_generation = netsync_request(a->view.daemon->task->netsync);
    return true;
}

static void step_start(struct agent *a, int64_t now)
{
    if (waits_at(a, STAGE_WANTED) || (a->view.ready && leave_rest(a)))
        return;
    a->view.wanted_ms = a->view.wanted_ms ?: now;
    if (waits_at(a, STAGE_START))
        return;
    a->view.wanted_ms = 0;
    if (a->view.run < requested_run(a)) { /* a person's start is not a restart */
        a->view.run = requested_run(a) - 1;
        a->view.attempts = 0;
        agent_problem_on_new_spec(&a->problem, clock_boot_ms());
    }
    agent_gates_tell(a, ON_START);
    a->view.run += !is_hidden(a) && !a->view.run_goes_on;
    a->view.run_goes_on = false;
    a->view.started_ms = 0;
    agent_say(a, TASK_STARTING, REASON_NONE, "");
    a->owner->start(a);
}

/* A start that has failed is tried again even while a person has the task stopped, but whoever
 * waits for that stop must see it. A task that never ran is not between two runs yet. */
static void step_retry(struct agent *a, int64_t now)
{
    const struct task_gate *gate;
    const bool rests = a->owner->policy->rests_between_runs;
    if (gates_find_closed(&a->view, STAGE_WANTED, &gate).by_person && (a->view.run > 0 || !rests)) {
        a->view.ready = true;
        agent_say(a, TASK_WAITING, a->view.reason, a->view.message);
    } else if (!rests) {
        a->view.ready = false;
    }
    if (now >= a->view.due_ms) {
        a->view.due_ms = 0;
        agent_phase_enter(a, AGENT_FETCH);
    }
}

/* --- the end of a run ------------------------------------------------------------------------- */

static bool may_restart(const struct agent *a, int64_t exit_code)
{
    const struct restart_policy *policy = &a->view.spec.restart;
    if (policy->max_attempts > 0 && a->view.attempts >= policy->max_attempts)
        return false;
    switch (policy->condition) {
    case RESTART_ANY:
        return exit_code != 0 || !spec_completes(&a->view.spec, a->has_lasted);
    case RESTART_ON_FAILURE:
        return exit_code != 0;
    case RESTART_NONE:
        return false;
    }
    return false;
}

/* Workers and periodic scripts exit with 0 on purpose, to be restarted. */
static bool is_crash(const struct agent *a, int64_t exit_code, int reason)
{
    if (reason == REASON_NODE_RESTARTED || reason == REASON_LEASE_EXPIRED ||
        reason == REASON_STOPPING)
        return false;
    return exit_code != 0 || clock_boot_ms() - a->view.started_ms < RESTART_WINDOW_MS;
}

/* Keep the container, and start it again when the gates allow. */
static void suspend(struct agent *a)
{
    agent_phase_enter(a, a->view.has_netns ? AGENT_START : AGENT_FETCH);
    a->view.due_ms = 0;
}

/* Suspend it until a person starts it again. */
static void rest(struct agent *a, const struct run_end *end)
{
    suspend(a);
    a->view.attempts = 0;
    if (!a->owner->policy->rests_between_runs) {
        waits_at(a, STAGE_WANTED);
        return;
    }
    a->view.last_words_reason = (unsigned short)end->reason;
    str_fill(a->view.last_words, sizeof(a->view.last_words),
             *end->message ? end->message : "exited with code 0");
    a->view.ready = true;
    agent_say(a, TASK_WAITING, a->view.last_words_reason, a->view.last_words);
}

/* A run that its node took down did nothing wrong: it begins again at once, each time. */
static void follow_restart_policy(struct agent *a, const struct run_end *end)
{
    const int64_t first_ms = a->view.spec.restart.delay_ms ?: DELAY_DEFAULT_MS;
    if (!may_restart(a, end->exit_code) && a->owner->policy->rests_between_runs) {
        rest(a, end);
    } else if (!may_restart(a, end->exit_code)) {
        agent_phase_enter(a, AGENT_DONE);
        a->view.due_ms = 0;
        agent_say(a, end->exit_code == 0 ? TASK_COMPLETE : TASK_FAILED, end->reason, end->message);
    } else {
        if (!end->rebooted && is_crash(a, end->exit_code, end->reason))
            agent_problem_on_crash(&a->problem, end->reason,
                                   *end->message ? end->message : "exited with code 0", false,
                                   clock_boot_ms());
        agent_phase_enter(a, AGENT_DELAY);
        a->view.due_ms = clock_boot_ms();
        if (!end->rebooted)
            a->view.due_ms += backoff_ms(a, first_ms, a->view.attempts++,
                                         a->view.spec.restart.max_delay_ms ?: DELAY_MAX_MS);
        agent_say(a, TASK_WAITING, end->reason, end->message);
    }
}

/* A run has ended or could not begin, and the task goes on. */
static void on_run_ended(struct agent *a, struct run_end end)
{
    const int64_t window_ms = spec_restart_window_ms(&a->view.spec);
    const struct ruling stop = run_end_precedes_stop(a) ? RULING_GO : a->view.stop;
    /* A person's stop counts even if the run has ended by itself first. */
    const bool by_person = stop.by_person || gates_judge_run(&a->view).by_person;
    /* What runs once cannot go on where it was stopped, so it has failed. */
    const bool has_failed = !by_person && stop.verdict != GATE_GO &&
                            (stop.verdict == GATE_RESTART || agent_view_runs_once(&a->view));
    a->view.stop = RULING_GO;
    a->withdraw_ms = 0;
    task_drain_release(a);
    hooks_release(a);
    if (agent_gates_tell(a, ON_RUN_ENDED).verdict == GATE_SUSPEND) {
        a->view.last_words[0] = '\0';
        suspend(a);
        return;
    }
    if (has_failed && (stop.is_urgent || !a->owner->policy->reports_only_result)) {
        end.exit_code = end.exit_code ?: EXIT_UNHEALTHY;
        end.reason = stop.reason;
        str_fill(end.message, sizeof(end.message), stop.text);
    }
    a->view.exit_code = end.exit_code;
    a->has_lasted |= end.ran_ms >= window_ms;
    if (end.rebooted || (a->view.started_ms && clock_boot_ms() - a->view.started_ms >= window_ms &&
                         !counts_all_attempts(a)))
        a->view.attempts = 0;
    if (by_person)
        rest(a, &end);
    else if (stop.verdict != GATE_GO && !has_failed)
        suspend(a);
    else
        follow_restart_policy(a, &end);
}

/* --- runs ------------------------------------------------------------------------------------- */

/* A program that @is_restored has started long ago, and goes on as healthy as it was. */
static void on_running(struct agent *a, bool is_restored)
{
    agent_phase_enter(a, AGENT_RUN);
    a->killed = false;
    a->view.failures = 0;
    a->view.started_ms = clock_boot_ms();
    a->oom_kills = 0;
    a->view.note[0] = a->view.last_words[0] = '\0';
    agent_problem_on_start(&a->problem, a->view.started_ms);
    if (a->view.step != 0) {
        agent_steps_on_started(a);
    } else {
        listening_begin(&a->health);
        health_begin(&a->health);
        if (is_restored)
            health_continue(&a->health);
        else
            hooks_begin(a);
        agent_say(a, TASK_RUNNING, REASON_NONE, "");
        agent_gates_tell(a, ON_RUNNING);
    }
    agent_look(a); /* it may be over already */
}

/* @ruling is what the gates make of @err. */
static void on_start_failed(struct agent *a, const struct err *err, const struct ruling *ruling)
{
    if (ruling->verdict == GATE_SUSPEND) {
        struct run_end end = run_end_of_failed_start(err);
        str_fill(end.message, sizeof(end.message), ruling->text);
        a->view.exit_code = end.exit_code;
        rest(a, &end);
    } else if ((err->code == ERR_NOTFOUND && err->reason != REASON_START_FAILED) ||
               err->code == ERR_CORRUPT) {
        /* Its image or files went away under it, or a power cut emptied them: from the top, and at
         * first at once. */
        struct ruling failure = ruling_of_error(err);
        failure.requests = REQUEST_NO_DELAY;
        fail_attempt(a, &failure);
    } else if (err->reason == REASON_MOUNT_NOT_RESPONDING ||
               err->reason == REASON_STORAGE_MISSING) {
        retry_later(a, err); /* it did not run, so its restart policy is not used up */
    } else {
        agent_problem_on_start(&a->problem, clock_boot_ms());
        on_run_ended(a, run_end_of_failed_start(err));
    }
}

void agent_on_started(struct agent *a, const struct err *err)
{
    const bool resumes = gates_have_trait(&a->view, TRAIT_RESUMES);
    const struct ruling ruling = agent_gates_on_started(a, err);
    if (err->code == 0)
        on_running(a, resumes);
    else if (!resumes)
        on_start_failed(a, err, &ruling);
    agent_step(a);
}

void agent_on_port_expected(struct agent *a, int64_t at_ms)
{
    a->poll_ms = MIN(a->poll_ms, at_ms);
}

bool agent_is_dormant(const struct agent *a, int64_t now_ms)
{
    return (a->view.phase != AGENT_RUN || now_ms < a->poll_ms) &&
           gates_have_trait(&a->view, TRAIT_DORMANT);
}

void agent_look(struct agent *a)
{
    if (a->view.busy || !agent_view_is_running(&a->view)) {
        a->poll_ms = clock_boot_ms(); /* as soon as it may */
        return;
    }
    /* Set now: its end may be seen before the answer. */
    a->poll_ms = looks_next_ms(clock_boot_ms() +
                               (gates_have_trait(&a->view, TRAIT_DORMANT) ? LOOK_DORMANT_MS : 0));
    a->owner->look(a);
}

static void tell_of_memory_kill(struct agent *a)
{
    struct daemon *d = a->view.daemon;
    if (d->task->on_memory_kill && *str_or_empty(a->view.task.stack))
        d->task->on_memory_kill(d, &a->view.task);
}

/* The container lives on without some of its processes: whoever looks at the task is to know. */
static void note_oom_kills(struct agent *a, int64_t kills)
{
    if (kills <= a->oom_kills || a->view.phase != AGENT_RUN)
        return;
    a->oom_kills = kills;
    tell_of_memory_kill(a);
    a->view.note_reason = REASON_OUT_OF_MEMORY;
    char limit[80];
    quota_name_memory_limit(&a->view, limit, sizeof(limit));
    snprintf(a->view.note, sizeof(a->view.note), "out of memory: %d of its processes killed (%s)",
             (int)kills, limit);
    log_warn("node", "%s: %s", a->view.id, a->view.note);
    agent_problem_on_crash(&a->problem, a->view.note_reason, a->view.note, true, clock_boot_ms());
    say_running(a);
}

static void note_pause(struct agent *a, bool paused)
{
    bool noted = *a->view.note && a->view.note_reason == REASON_STOPPED;
    if (paused == noted || a->view.phase != AGENT_RUN ||
        a->health.view.status == HEALTH_UNHEALTHY || a->owner->policy->reports_only_result)
        return;
    agent_on_noticed(a, REASON_STOPPED, paused ? "paused" : "");
}

static void on_ended(struct agent *a, const struct container_state *state)
{
    const struct run_end end = run_end_of(a, state);
    /* After a reboot its namespace is gone too: the next run begins with CREATE. */
    if (!state || state->status != CONTAINER_EXITED)
        a->view.has_netns = false;
    health_end(&a->health);
    if (state && state->oom_killed && state->oom_kills != a->oom_kills)
        tell_of_memory_kill(a);
    if (!a->view.ending) {
        on_run_ended(a, end);
        return;
    }
    a->view.exit_code = end.exit_code;
    if (a->killed) {
        a->view.last_words_reason = (unsigned short)end.reason;
        str_fill(a->view.last_words, sizeof(a->view.last_words), end.message);
    }
    if (run_end_completes_work(a, &end))
        agent_say(a, TASK_COMPLETE, end.reason, end.message);
    agent_phase_enter(a, AGENT_REMOVE);
    a->view.due_ms = 0; /* the rest of its grace is not needed */
}

void agent_on_looked(struct agent *a, const struct err *err, const struct container_state *state)
{
    if (!agent_view_is_running(&a->view))
        return;
    if (err->code != 0 && err->code != ERR_NOTFOUND) {
        log_warn("node", "inspect %s: %s", a->view.id, err->msg);
        return;
    }
    if (err->code == 0)
        agent_gates_on_polled(a, state);
    if (err->code == 0 && state->status == CONTAINER_RUNNING) {
        note_oom_kills(a, state->oom_kills);
        note_pause(a, state->paused && state->held_for == 0);
    } else if (err->code == 0 && a->view.phase == AGENT_RUN && a->view.step != 0 &&
               state->steps_done >= a->view.step) {
        /* An init container has succeeded, so its earlier failures are no crash loop of what
         * follows. */
        a->problem.looping = false;
        a->problem.crashes.crashes = 0;
        a->view.run_goes_on = true;
        agent_phase_enter(a, a->view.has_netns ? AGENT_START : AGENT_CREATE);
    } else {
        on_ended(a, err->code == 0 ? state : NULL);
    }
    agent_step(a);
}

void agent_on_filed(struct agent *a, const struct err *err)
{
    if (err->code == 0 || err->code == ERR_NOTFOUND ||
        (a->view.phase != AGENT_RUN && !is_hidden(a)))
        return; /* or it does not run any more: the next run has them */
    log_warn("node", "%s: update configs and secrets: %s", a->view.id, err->msg);
    a->view.files_due = true;
    a->view.files_ms = clock_boot_ms() + FILES_AGAIN_MS;
}

void agent_on_limited(struct agent *a, const struct err *err)
{
    if (err->code != 0 && a->view.phase == AGENT_RUN) {
        log_warn("node", "%s: %s", a->view.id, err->msg);
        cleanup_free char *text = str_printf("cannot apply its new limits: %s", err->msg);
        a->view.note_reason = REASON_LIMITS_NOT_APPLIED;
        str_shorten(a->view.note, sizeof(a->view.note), text);
        say_running(a);
    }
    agent_step(a);
}

static void step_run(struct agent *a, int64_t now)
{
    if (a->limits_due && a->view.step == 0 && !quota_holds_limits(&a->view)) {
        agent_run_limits(a);
        a->limits_due = 0;
    } else if (a->view.files_due && a->view.step == 0 && now >= a->view.files_ms) {
        update_files(a);
    } else if (now >= a->poll_ms) {
        agent_look(a);
    }
}

/* --- stops ------------------------------------------------------------------------------------ */

void agent_on_run_failed(struct agent *a, int reason, const char *text)
{
    if (a->view.stop.verdict == GATE_GO)
        a->view.stop = ruling_of(GATE_RESTART, reason, "%s", text);
}

static bool must_stop_later(const struct agent *a)
{
    const struct task_gate *gate;
    return gates_find_closed(&a->view, STAGE_STOP, &gate).verdict == GATE_WAIT;
}

/* True when a suspension that Wherry can put off has to wait. */
static bool puts_off(struct agent *a, const struct ruling *ruling)
{
    if (ruling->verdict != GATE_SUSPEND || ruling->by_person || ruling->skips_hooks)
        return false;
    if (task_hold_withdraws(ruling->reason) && must_stop_later(a))
        return true; /* those that stop first must still reach it */
    if (ruling->is_urgent)
        return false;
    if (a->view.phase != AGENT_RUN || a->view.stop.verdict != GATE_GO || a->view.hooks ||
        agent_view_runs_once(&a->view))
        return true;
    if (!task_hold_is_reason(ruling->reason))
        return false;
    /* The row must have the reason first, so that the next daemon knows why the run ended.
     * Otherwise a restart policy of "no" would keep the service stopped. */
    agent_say(a, TASK_RUNNING, ruling->reason, ruling->text);
    return a->view.task.run != a->view.run ||
           !task_hold_is_reason(reason_parse(a->view.task.reason));
}

/* True if the task may have requests that it is to finish before a stop. */
static bool may_have_requests(const struct agent *a)
{
    const bool reached =
        a->view.task.addresses_n > 0 || a->view.task.network_task || a->view.spec.routes_n > 0;
    return reached && !a->view.row_gone && !mode_is_job(a->view.spec.mode) && a->view.step == 0 &&
           a->view.spec.drain_ms >= 0;
}

/* Ask the gates whether the run may go on, and begin to stop it if not. */
static void judge_run(struct agent *a, int64_t now)
{
    if (!agent_view_is_running(&a->view) ||
        !a->view.has_netns) /* without that it was found ended */
        return;
    const struct ruling ruling = gates_judge_run(&a->view);
    const bool is_new = ruling_overrules(&ruling, &a->view.stop) && !puts_off(a, &ruling);
    if (is_new)
        a->view.stop = ruling;
    a->view.stop.skips_hooks |= ruling.skips_hooks;
    if (a->view.phase == AGENT_RUN && a->view.stop.verdict != GATE_GO) {
        if (a->view.stop.verdict != GATE_KILL)
            agent_say(a, TASK_RUNNING, a->view.stop.reason, a->view.stop.text);
        if (task_hold_withdraws(a->view.stop.reason) && may_have_requests(a))
            a->withdraw_ms = now + WITHDRAW_WAIT_MS;
        agent_phase_enter(a, AGENT_DRAIN);
        a->view.due_ms = now;
    } else if (a->view.phase == AGENT_RUN && ruling.verdict == GATE_GO &&
               task_hold_is_reason(a->view.reason) &&
               (a->view.state == TASK_RUNNING || a->view.step != 0)) {
        say_running(a); /* the hold was called off */
    }
    if (ruling.by_person &&
        a->view.phase == AGENT_STOP) /* a second stop may have a shorter timeout */
        a->view.due_ms = MIN(a->view.due_ms, now + agent_view_grace_ms(&a->view));
    if (is_new && ruling.verdict == GATE_KILL) {
        agent_phase_enter(a, AGENT_STOP);
        a->view.due_ms = now;
    }
}

/* How long the task serves those who are connected after it got out of DNS and ports. A fixed time
 * is for a change of tasks, so it does not apply to a service that stops as a whole. */
static int64_t drain_ms(const struct agent *a)
{
    cleanup_of(service) struct service service = {0};
    if (!may_have_requests(a) ||
        store_get(a->view.daemon->store, TABLE_SERVICE, a->view.task.service_id, &service) < 0 ||
        (service.removed && !sidecar_is_leaving(a->view.daemon->store, &service)) ||
        (service.stopped && a->view.spec.drain_ms > 0))
        return 0;
    if (a->view.task.desired == DESIRED_END)
        return DRAIN_ASK_NODES;
    /* A halted task is still in the state, so no node stops sending to it. */
    return a->view.spec.drain_ms ? a->view.spec.drain_ms : DRAIN_BLIND_MS;
}

static void begin_end(struct agent *a, int64_t now)
{
    a->view.ending = true;
    if (a->view.phase == AGENT_DRAIN ||
        a->view.phase == AGENT_STOP) /* it is being stopped already */
        return;
    a->view.due_ms = 0;
    if (a->view.phase != AGENT_RUN) {
        agent_phase_enter(a, AGENT_REMOVE);
        return;
    }
    const int64_t drain = drain_ms(a);
    agent_phase_enter(a, AGENT_DRAIN);
    a->view.due_ms = now;
    if (drain == DRAIN_ASK_NODES)
        task_drain_begin(a);
    else
        a->view.due_ms += drain;
}

/* Go on with what comes before the stop signal. Returns true when all of that is done. */
static bool prepare_stop(struct agent *a, int64_t now)
{
    /* Other nodes stop sending to it when they see its row. */
    if (a->withdraw_ms != 0 &&
        (!task_serving_takes_requests(&a->view.task) || now >= a->withdraw_ms)) {
        a->withdraw_ms = 0;
        a->view.due_ms = now;
        task_drain_begin(a);
    }
    if (now < a->view.due_ms || !task_drain_step(a))
        return false;
    if (a->withdraw_ms != 0 || must_stop_later(a)) {
        a->view.due_ms = now + STOP_POLL_MS;
        return false;
    }
    return hooks_pre_stop(a, agent_view_grace_ms(&a->view));
}

static void step_drain(struct agent *a, int64_t now)
{
    if (a->view.stop.skips_hooks || prepare_stop(a, now)) {
        agent_phase_enter(a, AGENT_STOP);
        a->killed = false;
        a->view.due_ms = clock_boot_ms() + agent_view_grace_ms(&a->view);
        agent_run_signal(a);
    } else if (!a->view.busy && now >= a->poll_ms) {
        agent_look(a);
    }
}

static void step_stop(struct agent *a, int64_t now)
{
    if (now >= a->view.due_ms && !a->killed) {
        a->killed = true;
        agent_run_kill(a);
    } else if (now >= a->poll_ms) {
        agent_look(a);
    }
}

void agent_on_signalled(struct agent *a, const struct err *err, const struct container_stop *stop)
{
    if (err->code != 0 && err->code != ERR_NOTFOUND)
        log_warn("node", "stop %s: %s", a->view.id, err->msg);
    a->signal = *stop;
    /* Whoever waits for the end is to know what for. */
    int64_t left = a->view.due_ms - clock_boot_ms();
    if (err->code == 0 && stop->unheard && a->view.ending && left > UNHEARD_SAID_MS) {
        a->view.note_reason = REASON_STOP_SIGNAL_IGNORED;
        snprintf(a->view.note, sizeof(a->view.note),
                 "%s does not reach its process: it will be killed in %llds (%s)", stop->signal,
                 (long long)(left + 500) / 1000, run_end_signal_advice(&a->view.spec));
        say_running(a);
    } else if (err->code == 0 && a->view.ending && left > GRACE_SAID_MS) {
        a->view.note_reason = REASON_STOPPING;
        snprintf(a->view.note, sizeof(a->view.note), "waiting for it to exit, for up to %llds",
                 (long long)(left + 500) / 1000);
        say_running(a);
    }
    agent_look(a);
}

void agent_on_killed(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        log_warn("node", "kill %s: %s", a->view.id, err->msg);
        a->view.due_ms = clock_boot_ms() + RETRY_FIRST_MS;
        a->killed = false;
    }
    agent_look(a);
}

void agent_on_removed(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        log_warn("node", "remove %s: %s", a->view.id, err->msg);
        a->view.due_ms =
            clock_boot_ms() + backoff_ms(a, RETRY_FIRST_MS, a->view.failures++, RETRY_MAX_MS);
        if (!task_is_terminal(a->view.state))
            agent_say(a, a->view.state, reason_of_err(err), err->msg);
        return;
    }
    agent_phase_enter(a, AGENT_GONE);
    a->view.due_ms = 0;
    health_end(&a->health);
    a->owner->on_removed(a);
    a->view.has_netns = false;
    if (!task_is_terminal(a->view.state))
        agent_say(a, TASK_ENDED, a->view.last_words_reason, a->view.last_words);
}

/* --- a container that is here already --------------------------------------------------------- */

/* Continue a stop that an earlier daemon began. agent_step() says whether the task ends too. */
static void adopt_stop(struct agent *a, const struct container_state *state)
{
    const bool is_held = task_hold_is_reason(a->view.reason) || a->view.reason == REASON_DISK_QUOTA;
    if (is_held && (state->status != CONTAINER_RUNNING || state->stop_due_ms != 0)) {
        a->view.stop = ruling_of(GATE_SUSPEND, a->view.reason, "%s", a->view.message);
        a->view.stop.is_urgent = a->view.reason == REASON_DISK_QUOTA;
    } else if (state->stop_due_ms != 0) {
        a->view.stop =
            ruling_of(GATE_RESTART, REASON_STOPPING, "it was being stopped for a restart");
    } else {
        return;
    }
    agent_phase_enter(a, AGENT_STOP);
    a->view.due_ms = state->stop_due_ms ?: clock_boot_ms() + agent_view_grace_ms(&a->view);
}

static void adopt_running(struct agent *a, bool skips_hooks)
{
    const bool unhealthy =
        a->view.task.health == HEALTH_UNHEALTHY && a->view.task.run == a->view.run;
    a->view.has_netns = true;
    if (a->view.step != 0) {
        agent_steps_on_started(a);
        return;
    }
    if (a->view.task.state != TASK_RUNNING || a->view.task.run != a->view.run)
        listening_begin(&a->health);
    health_begin(&a->health);
    if (a->view.task.health == HEALTH_HEALTHY && !is_hidden(a))
        health_adopt(&a->health);
    if ((a->view.task.state != TASK_RUNNING || a->view.task.health == HEALTH_STARTING) &&
        !skips_hooks)
        hooks_begin(a);
    if (unhealthy)
        health_adopt(&a->health);
    if (a->view.stop.verdict != GATE_SUSPEND)
        agent_say(a, TASK_RUNNING, REASON_UNHEALTHY,
                  unhealthy ? str_or_empty(a->view.task.message) : "");
    agent_gates_tell(a, ON_RUNNING);
}

void agent_adopt(struct agent *a, const struct container_state *state)
{
    a->known = true;
    if (!state) {
        if (task_is_terminal(a->view.state))
            agent_phase_enter(a, a->view.task.desired == DESIRED_END ? AGENT_GONE : AGENT_DONE);
        return;
    }
    /* They may have changed meanwhile. */
    a->view.files_due = a->view.spec.configs_n + a->view.spec.secrets_n > 0 ||
                        task_files_are_live(&a->view.spec) ||
                        docker_socket_is_wanted(&a->view.spec);
    a->view.step = state->step;
    a->view.ready &= state->run <= a->view.run && state->status != CONTAINER_RUNNING;
    if (state->run > a->view.run)
        a->view.run = state->run;
    a->has_lasted = a->view.run > a->view.task.attempts + 1;
    a->view.attempts = reported_attempts(a);
    /* After a start that failed early, the container still has the exit code of the run before. */
    const bool never_began = state->status != CONTAINER_RUNNING && state->run < a->view.run &&
                             a->view.state != TASK_RUNNING;
    const struct ruling ruling = agent_gates_on_adopted(a, state);
    if (task_is_terminal(a->view.state)) {
        agent_phase_enter(a, AGENT_DONE);
    } else if (ruling.verdict == GATE_SUSPEND) {
        ino_t inode;
        a->view.has_netns = netns_inode(a->view.netns, &inode, &(struct err){0}) == 0;
        suspend(a);
    } else if (state->status == CONTAINER_CREATED || a->view.ready || never_began) {
        agent_phase_enter(a, AGENT_FETCH);
    } else {
        /* Running or ended: the next look tells. */
        agent_phase_enter(a, AGENT_RUN);
        a->view.started_ms = clock_boot_ms();
        a->poll_ms = a->view.started_ms;
        adopt_stop(a, state);
        if (state->status == CONTAINER_RUNNING)
            adopt_running(a, ruling.skips_hooks);
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

static bool pauses_checks(const struct agent *a)
{
    return gates_have_trait(&a->view, TRAIT_UNCHECKED);
}

/* Begin the job that this phase asks for. */
static void step_work(struct agent *a, int64_t now)
{
    switch (a->view.phase) {
    case AGENT_FETCH:
        if (waits_at(a, STAGE_FETCH))
            break;
        if (!agent_view_waits_for_storage(&a->view))
            agent_say(a, TASK_FETCHING, REASON_NONE, "");
        agent_run_fetch(a);
        break;
    case AGENT_CREATE:
        if (waits_at(a, STAGE_CREATE))
            break;
        agent_say(a, TASK_CREATING, REASON_NONE, "");
        agent_gates_tell(a, ON_CREATE);
        agent_run_create(a);
        break;
    case AGENT_START:
        step_start(a, now);
        break;
    case AGENT_RUN:
        step_run(a, now);
        break;
    case AGENT_DRAIN:
        step_drain(a, now);
        break;
    case AGENT_STOP:
        step_stop(a, now);
        break;
    case AGENT_REMOVE:
        if (waits_at(a, STAGE_REMOVE))
            a->view.due_ms = now + STOP_POLL_MS;
        else if (now >= a->view.due_ms)
            a->owner->remove(a);
        break;
    case AGENT_NETWORK:
    case AGENT_DELAY:
    case AGENT_RETRY:
    case AGENT_DONE:
    case AGENT_GONE:
        break;
    }
}

void agent_step(struct agent *a)
{
    if (a->view.busy || !a->known || a->view.daemon->stopping)
        return;
    const int64_t now = clock_boot_ms();
    if (a->quiet_ms != 0 && now >= a->quiet_ms) {
        a->quiet_ms = 0;
        report(a);
    }
    if (a->owner->on_step)
        a->owner->on_step(a);
    agent_gates_tell(a, ON_STEP);
    if (a->view.busy)
        return;
    if (agent_view_should_end(&a->view) && !a->view.ending && a->view.phase != AGENT_GONE &&
        !gates_have_trait(&a->view, TRAIT_NEEDED))
        begin_end(a, now);
    judge_run(a, now);
    if (a->view.phase == AGENT_DELAY &&
        (now >= a->view.due_ms || gates_judge_run(&a->view).by_person)) {
        a->view.due_ms = 0;
        agent_phase_enter(a, a->view.has_netns ? AGENT_START : AGENT_CREATE);
    }
    if (a->view.phase == AGENT_RETRY)
        step_retry(a, now);
    if (a->owner->creates_container && a->view.phase < AGENT_START) {
        agent_phase_enter(a, AGENT_START);
        a->view.has_netns = true;
    }
    step_work(a, now);
    if (a->view.phase == AGENT_RUN && a->view.step == 0 && !pauses_checks(a) && hooks_post_start(a))
        health_step(&a->health);
    report_problem(a);
    a->gates_due_ms = gates_due_ms(&a->view);
    a->owner->on_stepped(a);
}

int64_t agent_due_ms(const struct agent *a)
{
    int64_t due = a->view.due_ms;
    if (a->view.busy)
        return 0;
    if (agent_view_is_running(&a->view) && (due == 0 || a->poll_ms < due || a->killed))
        due = a->poll_ms;
    const int64_t check_ms = a->view.hooks ? a->hooks_due_ms : health_due_ms(&a->health);
    if (a->view.phase == AGENT_RUN && check_ms && check_ms < due && !a->health.view.is_checking &&
        !pauses_checks(a))
        due = check_ms;
    if (a->gates_due_ms != 0 && (due == 0 || a->gates_due_ms < due))
        due = a->gates_due_ms;
    return due;
}
