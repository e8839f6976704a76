/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/container/vm_options.h"
#include "base/legacy_errors.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/shorten.h"
#include "node/common/daemon.h"
#include "node/task/agent_steps.h"
#include "node/task/container_poll.h"
#include "node/task/daemon_parts.h"
#include "node/task/docker_socket.h"
#include "node/task/hooks.h"
#include "node/task/lease.h"
#include "node/task/netsync.h"
#include "node/task/quota_keeper.h"
#include "node/task/reconcile.h"
#include "node/task/report.h"
#include "node/task/restore_gate.h"
#include "node/task/sleep.h"
#include "node/task/task_drain.h"
#include "node/task/task_files.h"
#include "node/task/volume_gate.h"
#include "node/task/volume_hold.h"
#include "runtime/container/update.h"
#include "store/held_task.h"

enum {
    RETRY_FIRST_MS = 1000,
    RETRY_MAX_MS = 30000,
    STORAGE_AGAIN_MS = 2000,
    GRACE_DEFAULT_MS = 10000,
    DRAIN_ASK_NODES = -1, /* of drain_ms(): task_drain.h decides */
    FILES_AGAIN_MS = 5000,
    UNHEARD_SAID_MS = 2000,   /* a shorter wait needs no word */
    LEASE_LAST_PART = 3,      /* of a lease, which is for its end */
    ADOPTED_ATTEMPTS_MAX = 5, /* of what restarted before we came */
};

struct agent *agent_new(struct daemon *d, const struct task *task, const struct spec *spec)
{
    struct agent *a = mem_alloc(1, sizeof(*a));
    a->daemon = d;
    a->task_id = task->id;
    snprintf(a->id, sizeof(a->id), "t%lld", (long long)task->id);
    a->netns = str_printf("%s/netns/t%lld", d->run_dir,
                          (long long)(task->network_task ? task->network_task : task->id));
    record_copy(&task_type, task, &a->task);
    record_copy(&spec_type, spec, &a->spec);
    a->phase = AGENT_FETCH;
    a->state = task->state;
    a->health = task->health;
    a->run = task->run;
    a->sequence = task->sequence;
    a->exit_code = task->exit_code;
    a->state_ms = task->state_ms;
    a->ready = a->said_ready = (spec_is_solo(spec) || task->desired == DESIRED_RUN) && task->ready;
    a->said_run = task->run;
    a->said_health = task->health;
    a->reason = (unsigned short)legacy_task_reason(task->reason, task->message);
    str_fill(a->message, sizeof(a->message), str_or_empty(task->message));
    agent_problem_init(&a->problem, task, clock_boot_ms());
    return a;
}

void agent_free(struct agent *a)
{
    check(!a->busy && !a->checking);
    record_release(&task_type, &a->task);
    record_release(&spec_type, &a->spec);
    record_release(&health_spec_type, &a->check);
    agent_problem_release(&a->problem);
    hooks_release(a);
    sleep_release(a);
    slot_gate_reset(a);
    task_drain_release(a);
    free(a->health_log);
    free(a->netns);
    free(a);
}

static const struct agent *find_agent(const struct agent *a, int64_t task_id)
{
    const struct agent *other = task_id ? reconcile_agents(a->daemon->task->reconcile) : NULL;
    while (other && other->task_id != task_id)
        other = other->next;
    return other;
}

const struct agent *agent_host(const struct agent *a)
{
    return find_agent(a, a->task.network_task);
}

static bool joins_processes(const struct agent *a)
{
    return *str_or_empty(a->spec.pid_of) || *str_or_empty(a->spec.ipc_of);
}

void agent_wake_companions(const struct agent *a)
{
    for (const struct agent *other = reconcile_agents(a->daemon->task->reconcile); other;
         other = other->next)
        if (task_beside(&other->task) == a->task_id &&
            (other->phase == AGENT_CREATE || joins_processes(other)))
            reconcile_wake(a->daemon->task->reconcile);
}

bool agent_may_run(const struct agent *a)
{
    return (a->phase >= AGENT_RUN && a->phase <= AGENT_ANEW) || a->phase == AGENT_DRAIN ||
           a->phase == AGENT_STOP || (a->busy && a->phase != AGENT_FETCH);
}

static bool should_end(const struct agent *a)
{
    return a->row_gone || a->halted || a->task.desired == DESIRED_END;
}

int64_t agent_grace_ms(const struct agent *a)
{
    if (spec_is_solo(&a->spec) && a->spec.solo.grace_ms > 0)
        return a->spec.solo.grace_ms;
    if (a->task.stop_grace_ms > 0)
        return a->task.stop_grace_ms;
    return a->spec.stop_grace_ms ? a->spec.stop_grace_ms : GRACE_DEFAULT_MS;
}

/* Greater than any before, also than what an earlier process of ours said that our copy of the
 * state does not show yet: such a report must not pass for this one. */
static void next_sequence(struct agent *a)
{
    int64_t now = clock_wall_ms();
    a->sequence = a->sequence < now ? now : a->sequence + 1;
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
    if (store_task_spec(a->daemon->store, task, &spec) < 0)
        return;
    const struct resources *limits = &a->spec.limits;
    if (limits->cpu_milli != spec.limits.cpu_milli)
        a->limits_due |= CONTAINER_UPDATE_CPU;
    if (limits->memory_bytes != spec.limits.memory_bytes)
        a->limits_due |= CONTAINER_UPDATE_MEMORY;
    if (limits->pids != spec.limits.pids)
        a->limits_due |= CONTAINER_UPDATE_PIDS;
    if (a->spec.reservations.memory_bytes != spec.reservations.memory_bytes)
        a->limits_due |= CONTAINER_UPDATE_RESERVED;
    a->files_due = a->files_due || has_other_files(&a->spec, &spec) || task_files_are_live(&spec);
    record_release(&spec_type, &a->spec);
    a->spec = spec;
}

void agent_set_task(struct agent *a, const struct task *task)
{
    a->row_gone = !task;
    if (task) {
        if (task->revision != a->task.revision ||
            (spec_is_solo(&a->spec) && task->modified_index != a->task.modified_index))
            take_spec(a, task);
        if (task->revision != a->task.revision)
            agent_problem_on_new_spec(&a->problem, clock_boot_ms());
        record_release(&task_type, &a->task);
        record_copy(&task_type, task, &a->task);
    }
    if (should_end(a))
        agent_cancel_fetch(a);
    if (!task || task_is_terminal(task->state))
        return;
    /* What an earlier process of ours said arrived late: ours is the newer word. */
    if (task->sequence > a->sequence) {
        a->sequence = task->sequence;
        next_sequence(a);
    }
    /* Our word did not arrive, or arrived half-way: say it again. */
    if (task->sequence < a->sequence)
        agent_report(a);
}

void agent_report(struct agent *a)
{
    if (a->row_gone || (a->quiet_ms != 0 && a->task.desired != DESIRED_END))
        return;
    report_task(
        a->daemon->task->report,
        &(struct task_observation){.task_id = a->task_id,
                                   .state = a->state,
                                   .health = sleep_is_hidden(a) ? a->said_health : a->health,
                                   .run = a->run,
                                   .sequence = a->sequence,
                                   .exit_code = a->exit_code,
                                   .message = a->message,
                                   .reason = (char *)(uintptr_t)reason_name(a->reason),
                                   .state_ms = a->state_ms,
                                   .attempts = a->attempts + a->failures,
                                   .ready = a->ready,
                                   .problem = a->problem.reported,
                                   .last_failure = a->problem.last_failure});
}

/* Returns true if the task's problem or its last failure has changed. */
static bool update_problem(struct agent *a)
{
    const int64_t now = clock_boot_ms();
    const bool runs = a->phase == AGENT_RUN;
    const bool serves = runs && a->state == TASK_RUNNING &&
                        (a->health == HEALTH_NONE || a->health == HEALTH_HEALTHY);
    const bool changed = agent_problem_update(&a->problem, runs, now);
    return (serves && agent_problem_on_serving(&a->problem, now)) || changed;
}

/* A problem that comes or goes is no change of state: state_ms stays, which rollouts go by. */
static void report_problem(struct agent *a)
{
    if (task_is_terminal(a->state) || sleep_is_hidden(a) || !update_problem(a))
        return;
    next_sequence(a);
    agent_report(a);
}

/* A task keeps the reason of its last failure until it runs again. A container of 'docker run' does
 * not: its client would take the old reason for the result of this start. */
static bool keeps_reason(const struct agent *a, enum task_state state)
{
    bool starting = state == TASK_FETCHING || state == TASK_CREATING || state == TASK_STARTING;
    bool waited = a->reason == REASON_READY || a->reason == REASON_WAITING_FOR_LEASE ||
                  a->reason == REASON_WAITING_FOR_NETWORK || a->reason == REASON_WAITING_FOR_DATA ||
                  a->reason == REASON_WAITING_FOR_MEMORY || a->reason == REASON_WAITING_FOR_QUOTA ||
                  reason_is_hold(a->reason);
    if (a->reason == REASON_DISK_QUOTA) /* it is all that keeps the task stopped */
        return starting;
    return starting && !waited && a->attempts + a->failures > 0 && !spec_is_solo(&a->spec);
}

void agent_say(struct agent *a, enum task_state state, int reason, const char *text)
{
    char message[sizeof(a->message)];
    if (sleep_is_hidden(a))
        return;
    if (state == TASK_RUNNING && a->step != 0) /* nothing may be sent to it yet */
        state = TASK_STARTING;
    str_shorten(message, sizeof(message), text);
    if (*text || !keeps_reason(a, state))
        a->reason = (unsigned short)(*text ? reason : REASON_NONE);
    if (a->state == state && a->said_run == a->run && a->said_health == a->health &&
        a->said_ready == a->ready && strcmp(a->message, message) == 0)
        return;
    a->state = state;
    a->said_run = a->run;
    a->said_health = a->health;
    a->said_ready = a->ready;
    memcpy(a->message, message, sizeof(message));
    next_sequence(a);
    a->state_ms = clock_wall_ms();
    update_problem(a);
    agent_report(a);
}

int64_t agent_backoff_ms(const struct agent *a, int64_t first, int64_t times, int64_t max)
{
    int64_t delay = first;
    uint64_t h = (uint64_t)a->task.id * 0x9e3779b97f4a7c15U + (uint64_t)times;
    for (int64_t i = 0; i < times && delay < max; i++)
        delay *= 2;
    h = (h ^ h >> 29) * 0xbf58476d1ce4e5b9U;
    if (times > 0)
        delay += (int64_t)((h >> 33) % (uint64_t)(delay / 4 + 1));
    return delay < max ? delay : max;
}

/* --- before the start ------------------------------------------------------------------------ */

bool agent_waits_for_storage(const struct agent *a)
{
    return a->state == TASK_WAITING && a->reason == REASON_STORAGE_MISSING;
}

/* Missing storage does not count as a failure, or the task would be moved away from its data. */
void agent_retry_later(struct agent *a, const struct err *err)
{
    a->phase = AGENT_RETRY;
    sleep_give_up(a);
    a->due_ms =
        clock_boot_ms() + (err->reason == REASON_STORAGE_MISSING
                               ? STORAGE_AGAIN_MS
                               : agent_backoff_ms(a, RETRY_FIRST_MS, a->failures++, RETRY_MAX_MS));
    agent_say(a, TASK_WAITING, reason_of_err(err), err->msg);
}

void agent_on_fetched(struct agent *a, const struct err *err)
{
    if (err->code == 0)
        a->phase = AGENT_CREATE;
    else if (!should_end(a))
        agent_retry_later(a, err);
    agent_step(a);
}

void agent_on_created(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        agent_retry_later(a, err);
    } else {
        a->has_netns = true;
        a->phase = a->task.addresses_n > 0 ? AGENT_NETWORK : AGENT_START;
        a->network_generation = netsync_request(a->daemon->task->netsync);
    }
    agent_step(a);
}

void agent_on_network(struct agent *a, int64_t generation, bool connected)
{
    if (a->phase != AGENT_NETWORK || a->busy || generation < a->network_generation)
        return;
    if (connected) {
        a->phase = AGENT_START;
    } else {
        struct err err;
        err_set(&err, ERR_UNAVAILABLE, "network: %s", netsync_error(a->daemon->task->netsync));
        agent_retry_later(a, &err);
    }
    agent_step(a);
}

/* --- runs ------------------------------------------------------------------------------------ */

void agent_look(struct agent *a)
{
    bool runs = a->phase == AGENT_RUN || a->phase == AGENT_ANEW || a->phase == AGENT_DRAIN ||
                a->phase == AGENT_STOP;
    if (a->busy || !runs) {
        a->poll_ms = clock_boot_ms(); /* as soon as it may */
        return;
    }
    /* Set now: its end may be seen before the answer. */
    a->poll_ms = looks_next_ms(clock_boot_ms() + (sleep_is_resting(a) ? LOOK_ASLEEP_MS : 0));
    agent_run_look(a);
}

/* --- the end --------------------------------------------------------------------------------- */

/* How long the task serves those who are connected after it got out of DNS and ports. Nobody is to
 * take over from a service that stops as a whole. */
static int64_t drain_ms(const struct agent *a)
{
    struct service service;
    bool job = mode_is_job(a->spec.mode);
    bool reached = a->task.addresses_n > 0 || a->task.network_task || a->spec.routes_n > 0;
    if (a->row_gone || job || a->step != 0 || !reached || a->spec.drain_ms < 0 ||
        store_get(a->daemon->store, TABLE_SERVICE, a->task.service_id, &service) < 0)
        return 0;
    bool stops = service.removed || service.stopped;
    record_release(&service_type, &service);
    if (stops)
        return 0;
    if (a->task.desired == DESIRED_END)
        return DRAIN_ASK_NODES;
    /* A halted task is still in the state, so no node stops sending to it. */
    return a->spec.drain_ms ? a->spec.drain_ms : DRAIN_BLIND_MS;
}

static void begin_end(struct agent *a)
{
    if (a->phase == AGENT_ANEW) { /* it has its signal, and so long until it is killed */
        a->phase = AGENT_STOP;
        return;
    }
    a->due_ms = 0;
    if (a->phase != AGENT_RUN) {
        a->phase = AGENT_REMOVE;
        return;
    }
    int64_t drain = drain_ms(a);
    a->phase = AGENT_DRAIN;
    a->due_ms = clock_boot_ms();
    if (drain == DRAIN_ASK_NODES)
        task_drain_begin(a);
    else
        a->due_ms += drain;
}

/* Boot time until which a task of a single service may run here; 0: it may not. */
int64_t agent_lease_until_ms(const struct agent *a)
{
    int64_t from = lease_from_ms(a->daemon->task->lease);
    return from > 0 ? from + spec_lease_ms(&a->spec) : 0;
}

void agent_on_lease(struct agent *a)
{
    int64_t now = clock_boot_ms();
    int64_t until = agent_lease_until_ms(a);
    bool runs = a->phase == AGENT_RUN || a->phase == AGENT_ANEW || a->phase == AGENT_DRAIN ||
                a->phase == AGENT_STOP;
    struct err err = {0};
    if (a->phase == AGENT_START && !a->busy)
        agent_step(a);
    else if (a->phase == AGENT_START && options_have_vm(&a->spec.options))
        runs = true; /* a boot can take longer than a lease */
    if (!runs || until == 0)
        return; /* nothing was confirmed since the daemon started: what its shim knows holds */
    if (until > a->deadline_ms &&
        container_set_deadline(a->daemon->runtime, a->id, until, &err) < 0)
        log_warn("node", "extend the deadline of %s: %s", a->id, err.msg);
    else if (until > a->deadline_ms)
        a->deadline_ms = until;
    if (a->phase != AGENT_RUN || until - now > spec_lease_ms(&a->spec) / LEASE_LAST_PART)
        return;
    a->ailing = true;
    a->ailment_reason = REASON_LEASE_EXPIRED;
    str_fill(a->ailment, sizeof(a->ailment), "its lease expired: no leader renewed it");
    agent_step(a);
}

static void begin_stop(struct agent *a, enum agent_phase phase)
{
    a->phase = phase;
    a->killed = false;
    a->ailing = false;
    int64_t grace = agent_grace_ms(a);
    a->due_ms = clock_boot_ms() + grace;
    agent_run_signal(a);
}

void agent_on_signalled(struct agent *a, const struct err *err, const struct container_stop *stop)
{
    if (err->code != 0 && err->code != ERR_NOTFOUND)
        log_warn("node", "stop %s: %s", a->id, err->msg);
    a->stop = *stop;
    /* Whoever waits for the end is to know what for. */
    int64_t left = a->due_ms - clock_boot_ms();
    if (err->code == 0 && stop->unheard && a->phase == AGENT_STOP && left > UNHEARD_SAID_MS) {
        a->note_reason = REASON_STOP_SIGNAL_IGNORED;
        snprintf(a->note, sizeof(a->note),
                 "%s does not reach its process: it will be killed in %llds (try 'init: true')",
                 stop->signal, (long long)(left + 500) / 1000);
        agent_say(a, TASK_RUNNING, a->note_reason, a->note);
    }
    agent_look(a);
}

void agent_on_killed(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        log_warn("node", "kill %s: %s", a->id, err->msg);
        a->due_ms = clock_boot_ms() + RETRY_FIRST_MS;
        a->killed = false;
    }
    agent_look(a);
}

void agent_on_filed(struct agent *a, const struct err *err)
{
    if (err->code == 0 || err->code == ERR_NOTFOUND ||
        (a->phase != AGENT_RUN && !sleep_is_hidden(a)))
        return; /* or it does not run any more: the next run has them */
    log_warn("node", "%s: update configs and secrets: %s", a->id, err->msg);
    a->files_due = true;
    a->files_ms = clock_boot_ms() + FILES_AGAIN_MS;
}

void agent_on_limited(struct agent *a, const struct err *err)
{
    if (err->code != 0 && a->phase == AGENT_RUN) {
        log_warn("node", "%s: %s", a->id, err->msg);
        cleanup_free char *text = str_printf("cannot apply its new limits: %s", err->msg);
        a->note_reason = REASON_LIMITS_NOT_APPLIED;
        str_shorten(a->note, sizeof(a->note), text);
        agent_say(a, TASK_RUNNING, a->note_reason, a->note);
    }
    agent_step(a);
}

void agent_on_removed(struct agent *a, const struct err *err)
{
    if (err->code != 0) {
        log_warn("node", "remove %s: %s", a->id, err->msg);
        a->due_ms =
            clock_boot_ms() + agent_backoff_ms(a, RETRY_FIRST_MS, a->failures++, RETRY_MAX_MS);
        if (!task_is_terminal(a->state))
            agent_say(a, a->state, reason_of_err(err), err->msg);
        return;
    }
    a->phase = AGENT_GONE;
    a->due_ms = 0;
    a->health = HEALTH_NONE;
    if (a->has_netns)
        netsync_request(a->daemon->task->netsync);
    a->has_netns = false;
    if (!task_is_terminal(a->state))
        agent_say(a, TASK_ENDED, a->last_words_reason, a->last_words);
    if (a->row_gone)
        reconcile_wake(a->daemon->task->reconcile);
}

/* --- steps ----------------------------------------------------------------------------------- */

void agent_adopt(struct agent *a, const struct container_state *state)
{
    /* They may have changed meanwhile. */
    a->files_due = a->spec.configs_n + a->spec.secrets_n > 0 || task_files_are_live(&a->spec) ||
                   docker_socket_is_wanted(&a->spec);
    a->known = true;
    a->step = state->step;
    a->ready &= state->run <= a->run && state->status != CONTAINER_RUNNING;
    if (state->run > a->run)
        a->run = state->run;
    /* As told last, but never the last straw: failures of before the start are among them. */
    a->attempts = a->task.attempts;
    if (a->attempts > ADOPTED_ATTEMPTS_MAX)
        a->attempts = ADOPTED_ATTEMPTS_MAX;
    if (a->spec.restart.max_attempts > 0 && a->attempts >= a->spec.restart.max_attempts)
        a->attempts = a->spec.restart.max_attempts - 1;
    if (task_is_terminal(a->state)) {
        a->phase = AGENT_DONE;
    } else if (sleep_adopt(a, state)) {
        return;
    } else if (state->status == CONTAINER_CREATED || a->ready) {
        a->phase = AGENT_FETCH;
    } else {
        /* Running or ended: the next look tells. */
        a->phase = AGENT_RUN;
        a->started_ms = clock_boot_ms();
        a->poll_ms = a->started_ms;
        a->held = (reason_is_hold(a->reason) ||
                   (a->reason == REASON_DISK_QUOTA && !mode_is_job(a->spec.mode))) &&
                  (state->status != CONTAINER_RUNNING || state->stop_due_ms != 0);
        if (state
                ->stop_due_ms) { /* it has its signal: agent_step() says whether it ends for good */
            a->phase = AGENT_ANEW;
            a->due_ms = state->stop_due_ms;
            a->ailment_reason = REASON_STOPPING;
            str_fill(a->ailment, sizeof(a->ailment), "it was being stopped for a restart");
        }
        if (state->status == CONTAINER_RUNNING && a->step != 0) {
            a->has_netns = true;
            agent_steps_on_started(a);
        } else if (state->status == CONTAINER_RUNNING) {
            a->has_netns = true;
            health_begin(a);
            if (a->task.health == HEALTH_HEALTHY && !sleep_is_hidden(a))
                a->health = HEALTH_HEALTHY; /* until a check says otherwise */
            if (a->task.state != TASK_RUNNING || a->task.health == HEALTH_STARTING)
                hooks_begin(a);
            bool unhealthy = a->task.health == HEALTH_UNHEALTHY && a->task.run == a->run;
            if (unhealthy)
                a->health = HEALTH_UNHEALTHY;
            if (!a->held)
                agent_say(a, TASK_RUNNING, REASON_UNHEALTHY,
                          unhealthy ? str_or_empty(a->task.message) : "");
            agent_wake_companions(a);
        }
    }
}

/* What the clock has for this phase. */
static void step_clock(struct agent *a, int64_t now)
{
    switch (a->phase) {
    case AGENT_DELAY:
        if (now >= a->due_ms) {
            a->due_ms = 0;
            a->phase = a->has_netns ? AGENT_START : AGENT_CREATE;
        }
        break;
    case AGENT_RETRY:
        if (now >= a->due_ms) {
            a->due_ms = 0;
            a->phase = AGENT_FETCH;
        }
        break;
    case AGENT_FETCH:
    case AGENT_CREATE:
    case AGENT_NETWORK:
    case AGENT_START:
    case AGENT_RUN:
    case AGENT_ANEW:
    case AGENT_DONE:
    case AGENT_DRAIN:
    case AGENT_STOP:
    case AGENT_REMOVE:
    case AGENT_GONE:
        break;
    }
}

/* An address that its service asks for, and that each of its tasks has in its turn. */
static bool has_own_address(const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (*str_or_empty(spec->networks[i].address))
            return true;
    return false;
}

/* Long enough to begin. */
static bool has_lease(const struct agent *a)
{
    int64_t left = agent_lease_until_ms(a) - clock_boot_ms();
    return left > spec_lease_ms(&a->spec) / 2;
}

/* A companion begins when the other task runs here. That may keep exiting until then, but its PID
 * and IPC namespaces can only be joined while it runs. */
static bool has_host(const struct agent *a)
{
    const struct agent *host = find_agent(a, task_beside(&a->task));
    if (!host || !host->has_netns)
        return task_beside(&a->task) == 0;
    bool started = host->phase == AGENT_RUN || (host->phase == AGENT_DELAY && !joins_processes(a));
    return (started && host->step == 0) || spec_is_solo(&a->spec);
}

static bool waits_for_host(struct agent *a)
{
    if (has_host(a))
        return false;
    agent_say(a, TASK_WAITING, REASON_WAITING_FOR_NETWORK,
              a->task.network_task ? "waits for the task whose network it shares"
                                   : "waits for the task whose namespace it shares");
    return true;
}

/* Each run of the other task has a new IPC namespace, and this one would stay alone in the old one.
 * A task in its PID namespace was killed with it. One that might not come back is left running. */
static void follow_ipc_namespace(struct agent *a)
{
    const struct spec *spec = &a->spec;
    if (!*str_or_empty(spec->ipc_of) || *str_or_empty(spec->pid_of) || spec_is_solo(spec) ||
        spec->restart.condition == RESTART_NONE || spec->restart.max_attempts > 0)
        return;
    const struct agent *host = find_agent(a, task_beside(&a->task));
    if (host && a->host_run == 0)
        a->host_run = host->run;
    if (!host || host->run == a->host_run || !has_host(a) || a->ailing)
        return;
    a->ailing = true;
    a->ailment_reason = REASON_STOPPING;
    str_fill(a->ailment, sizeof(a->ailment), "the task whose IPC namespace it shares restarted");
}

/* Begin the job that this phase asks for. */
static void step_work(struct agent *a, int64_t now)
{
    switch (a->phase) {
    case AGENT_FETCH:
        if (restore_gate_holds_files(a))
            break;
        if (!agent_waits_for_storage(a))
            agent_say(a, TASK_FETCHING, REASON_NONE, "");
        agent_run_fetch(a);
        break;
    case AGENT_CREATE:
        if (waits_for_host(a) || volume_gate_holds(a))
            break;
        agent_say(a, TASK_CREATING, REASON_NONE, "");
        slot_gate_reset(a);
        agent_run_create(a);
        break;
    case AGENT_START:
        if (spec_is_solo(&a->spec) && agent_docker_run_waits(a, now))
            break;
        if (a->task.desired != DESIRED_READY && agent_stop_waits(a))
            break;
        if (a->ready && a->task.desired != DESIRED_READY && has_own_address(&a->spec)) {
            /* The task before had it until now. */
            a->ready = false;
            a->phase = AGENT_NETWORK;
            a->network_generation = netsync_request(a->daemon->task->netsync);
            break;
        }
        a->ready = a->task.desired == DESIRED_READY;
        if (a->ready) {
            agent_say(a, TASK_WAITING, REASON_READY, "ready; waiting for its turn");
            break;
        }
        if (agent_steps_wait(a) || sleep_holds_start(a))
            break;
        if (joins_processes(a) && !spec_is_solo(&a->spec) && waits_for_host(a))
            break;
        /* Or it would start with the old content, and get its signal before it can handle one. */
        if (sleep_is_hidden(a) && a->files_due && now >= a->files_ms) {
            agent_run_files(a);
            a->files_due = false;
            break;
        }
        if (a->spec.single && !has_lease(a)) {
            agent_say(a, TASK_WAITING, REASON_WAITING_FOR_LEASE,
                      "waits for its lease: a leader must confirm it");
            break;
        }
        if (volume_gate_holds(a) || slot_gate_holds(a) || quota_holds_start(a))
            break;
        if (a->daemon->task->disks && a->daemon->task->disk_holds(a->daemon->task->disks, a))
            break;
        a->run += !sleep_is_hidden(a) && !a->run_goes_on;
        a->run_goes_on = false;
        a->started_ms = 0;
        a->host_run = 0;
        follow_ipc_namespace(a);
        a->deadline_ms = a->spec.single ? agent_lease_until_ms(a) : 0;
        agent_say(a, TASK_STARTING, REASON_NONE, "");
        agent_run_start(a);
        break;
    case AGENT_RUN:
        follow_ipc_namespace(a);
        if (a->ailing) {
            agent_say(a, TASK_RUNNING, a->ailment_reason, a->ailment);
            begin_stop(a, AGENT_ANEW);
        } else if (a->limits_due && a->step == 0 && !quota_holds_limits(a)) {
            agent_run_limits(a);
            a->limits_due = 0;
        } else if (a->files_due && a->step == 0 && now >= a->files_ms) {
            agent_run_files(a);
            a->files_due = false;
        } else if (now >= a->poll_ms) {
            agent_look(a);
        }
        break;
    case AGENT_DRAIN:
        if (now >= a->due_ms && task_drain_step(a) && hooks_pre_stop(a, agent_grace_ms(a)))
            begin_stop(a, AGENT_STOP);
        else if (!a->busy && now >= a->poll_ms)
            agent_look(a);
        break;
    case AGENT_ANEW:
    case AGENT_STOP:
        if (now >= a->due_ms && !a->killed) {
            a->killed = true;
            agent_run_kill(a);
        } else if (now >= a->poll_ms) {
            agent_look(a);
        }
        break;
    case AGENT_REMOVE:
        if (now >= a->due_ms)
            agent_run_remove(a);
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
    if (a->busy || !a->known || a->daemon->stopping)
        return;
    int64_t now = clock_boot_ms();
    if (a->quiet_ms != 0 && now >= a->quiet_ms) {
        a->quiet_ms = 0;
        agent_report(a);
    }
    agent_docker_run_step(a, now);
    agent_stop_step(a, now);
    sleep_step(a, should_end(a));
    if (a->busy)
        return;
    if (should_end(a) && a->phase < AGENT_DRAIN && !sleep_delays_end(a))
        begin_end(a);
    volume_hold_step(a);
    if (a->busy)
        return;
    step_clock(a, now);
    step_work(a, now);
    if (!a->busy)
        slot_gate_step(a);
    if (a->phase == AGENT_RUN && a->step == 0 && !a->held && !sleep_pauses_checks(a) &&
        hooks_post_start(a))
        health_step(a);
    report_problem(a);
    reconcile_arm(a->daemon->task->reconcile);
}

int64_t agent_due_ms(const struct agent *a)
{
    int64_t due = a->due_ms;
    bool looks = a->phase == AGENT_RUN || a->phase == AGENT_ANEW || a->phase == AGENT_DRAIN ||
                 a->phase == AGENT_STOP;
    if (a->busy)
        return 0;
    if (looks && (due == 0 || a->poll_ms < due || a->killed))
        due = a->poll_ms;
    const int64_t check_ms = health_due_ms(a);
    if (a->phase == AGENT_RUN && !a->held && check_ms && !a->checking && !sleep_pauses_checks(a) &&
        check_ms < due)
        due = check_ms;
    return due;
}
