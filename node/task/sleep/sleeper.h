/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleeper - what the files of sleep.h share.
 *
 *     sleep.c         the states of one task
 *     sleep_jobs.c    their blocking parts
 *     sleep_memory.c  who may wake, who must sleep early, and when memory goes to swap
 *     sleep_timer.c   the clock, and the descriptors that are waited for
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEPER_H
#define WHERRY_NODE_TASK_SLEEP_SLEEPER_H

#include "node/task/agent/agent.h"
#include "node/task/sleep/idle.h"
#include "node/task/sleep/sleep.h"
#include "node/task/sleep/sleep_status.h"
#include "runtime/net/packet_hold.h"
#include "runtime/net/traffic_watch.h"
#include "runtime/swap/swap_out.h"

#include <uv.h>

enum sleep_state {
    SLEEPER_AWAKE,
    SLEEPER_FROZEN,
    SLEEPER_STOPPING,
    SLEEPER_STOPPED,
    SLEEPER_STARTING,
};

/* Times are boot times, and 0 is none. */
struct sleeper {
    struct agent *agent;
    struct sleepers *all;
    enum sleep_state state;
    enum sleep_mode mode; /* of its spec when it fell asleep */
    bool ending;
    int64_t since_ms; /* of @state */
    int64_t due_ms;   /* of the next attempt to sleep, look at its ports, or recheck */
    int64_t save_ms;  /* when it is thawed to save its data; 0: it is not */
    int saves;        /* how often that was done since its last request */

    struct traffic_watch *watch;  /* NULL: not open yet, or it is stopped */
    int guard_fd;                 /* to its shim; -1: none */
    struct traffic_filter filter; /* that @watch has while it is awake */
    struct packet_hold *hold;
    struct held_ports ports;
    bool owes_release; /* the rules of a hold and the stop note may still be there */
    int awaited_fd;    /* of @watch or @hold, while it rests; 0: none */

    int64_t traffic_ms;
    int64_t cpu_ms, cpu_ns; /* the first of two readings; health checks pause in between */
    bool was_working;       /* at that reading; see container_is_working() */
    enum awake_cause cause;
    int64_t listening_ms; /* STARTING: since when it listens on any of @ports */
    int64_t check_ms;     /* STARTING: when a health check was last brought forward */

    int64_t wanted_ms;     /* since when it waits to wake or start */
    bool admitted;         /* there is memory for that */
    int64_t depends_ms;    /* when it last woke what it depends on */
    int64_t warm_until_ms; /* until then, it is expected to take @warm_bytes more */
    int64_t warm_bytes;
    int64_t size_bytes; /* its memory when it last fell asleep */
    int64_t held_bytes; /* the same with its caches, which a swap-out frees too */
    bool early;         /* it is to sleep as soon as it can, to free memory */
    bool swapped;       /* FROZEN: its memory goes to swap */
    bool postponed;     /* but not yet, because others are waking */
    int64_t learn_ms;   /* when its working set is noted, after a wake-up */
    struct swap_job *swapping;
};

/* All of this node. It exists from the first task with sleep. */
struct sleepers {
    struct daemon *daemon;
    struct controller *controller;
    int64_t status_ms; /* when the other nodes are told of a change */
    struct memory_room room;
    int64_t room_ms;            /* of that reading */
    int64_t forced_ms;          /* before which nobody else is admitted who does not fit */
    int64_t woke_task, woke_ms; /* the last thaw */
    int64_t busy_until_ms;      /* several tasks have just woken, and more are expected */
    bool is_short;
};

/* --- sleep.c ---------------------------------------------------------------------------------- */

/* Somebody needs @s: wake it as soon as memory allows. */
void sleeper_want(struct sleeper *s);

/* A task that depends on @s is starting or waking, which counts as a request. */
void sleeper_on_needed(struct sleeper *s);

/* There is memory for @s to wake. */
void sleeper_on_admitted(struct sleeper *s);

/* The time without traffic after which @s sleeps now. */
int64_t sleeper_idle_ms(const struct sleeper *s);

/* What a job has found. */
struct sleep_result {
    struct err err;
    enum sleep_state state; /* that the container is in now */
    struct idle_verdict verdict;
    int64_t cpu_ns, size_bytes, held_bytes;
    bool is_working;
    bool listens_on_any, listens_on_all;
};

/* The watch is open: begin to count idle time, or wake a frozen task that has unread data. */
void sleeper_on_watching(struct sleeper *s, const struct sleep_result *result);

/* Begin the window in which its CPU use is judged. */
void sleeper_on_measured(struct sleeper *s, const struct sleep_result *result);

/* Enter the state that the attempt reached, or schedule another attempt. */
void sleeper_on_attempted(struct sleeper *s, const struct sleep_result *result);

/* Wake the frozen task for a moment if a client still waits for it. */
void sleeper_on_rechecked(struct sleeper *s, const struct sleep_result *result);

/* Wait for the first held packet. If packets cannot be held, stop treating it as asleep. */
void sleeper_on_holding(struct sleeper *s, const struct sleep_result *result);

/* Finish the start once it listens and is past its first health check. */
void sleeper_on_ports(struct sleeper *s, const struct sleep_result *result);

/* --- sleep_jobs.c: each sets agent->busy, and ends with its handler and agent_step() -----------
 */

/* Open s->watch, and hand it to the shim. Of a frozen task, also judge its connections. */
void sleeper_run_watch(struct sleeper *s);

/* Read its CPU time. */
void sleeper_run_measure(struct sleeper *s);

/* If it is idle, freeze it, or hold its ports for a stop. */
void sleeper_run_attempt(struct sleeper *s);

/* Judge the connections of a frozen task again. It may wake meanwhile. */
void sleeper_run_recheck(struct sleeper *s);

/* Open s->hold for a task that was found stopped. */
void sleeper_run_hold(struct sleeper *s);

/* See which of s->ports it listens on. */
void sleeper_run_ports(struct sleeper *s);

/* Deliver what is held, and remove the stop note. It has no handler. */
void sleeper_run_release(struct sleeper *s);

/* Thaw it, and with @from_swap read ahead what it will need. This and the functions below do not
 * make the agent busy. */
void sleeper_thaw(struct sleeper *s, bool from_swap);

/* Begin to move its memory to swap. */
void sleeper_swap_out(struct sleeper *s);

/* Cancel a swap-out, if one is running or postponed. Does not wait for it. */
void sleeper_cancel_swap(struct sleeper *s);

/* Record its working set. */
void sleeper_learn(struct sleeper *s);

/* Close s->watch and s->guard_fd. */
void sleeper_drop_watch(struct sleeper *s);

/* --- sleep_memory.c --------------------------------------------------------------------------- */

/* The node's memory, as of the last tenth of a second. */
const struct memory_room *sleepers_room(struct sleepers *all);

/* Swap out a frozen task: now, or later if that would compete with others that are waking. */
void sleeper_give_back_memory(struct sleeper *s);

/* Admit those that are wanted and fit, resume postponed swap-outs, and choose those that sleep
 * early. */
void sleepers_share_memory(struct sleepers *all);

/* --- sleep_timer.c ---------------------------------------------------------------------------- */

/* Those of @d, created at the first call. */
struct sleepers *sleepers_of(struct daemon *d);

/* The sleeper after @s, or with NULL the first. NULL after the last. */
struct sleeper *sleepers_next(const struct sleepers *all, const struct sleeper *s);

/* Have the clock come by when @s next needs it. */
void sleeper_arm(const struct sleeper *s);

/* Return what other nodes are told of @s. */
enum sleep_shown sleeper_shown(const struct sleeper *s);

/* What `ps` and `why` say of a sleeper has changed. */
void sleepers_announce(struct sleepers *all);

/* Call sleeper_want() once @fd is readable. Replaces an earlier wait. */
void sleeper_await(struct sleeper *s, int fd);

/* Cancel that wait, if there is one. */
void sleeper_stop_awaiting(struct sleeper *s);

/* For sleep_timer.c: do what is due by the clock. */
void sleeper_on_tick(struct sleeper *s);

#endif
