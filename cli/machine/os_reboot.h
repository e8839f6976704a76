/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_reboot - reboot a node that runs the OS image into its other A/B slot, and wait until it keeps
 * that system or falls back (the "trial").
 *
 * The node decides about the trial by itself, so it ends the same way if this process is gone.
 */
#ifndef WHERRY_CLI_MACHINE_OS_REBOOT_H
#define WHERRY_CLI_MACHINE_OS_REBOOT_H

#include "cli/machine/os_slots.h"
#include "cli/machine/upgrade_task_hold.h"

/* The row of the trial's time limit, for options of @type with a member `trial_ms`. */
#define TRIAL_OPTION(type)                                                                         \
    ARG_OPTION(type, ARG_DURATION, trial_ms, 0, "trial-timeout", "DURATION",                       \
               "how long a rebooted OS image may take to become healthy (default 5m)")

struct os_reboot {
    struct cluster_access *access;
    struct task_hold *hold; /* NULL: the node is down, so its tasks are left to the cluster */
    const struct service_list_reply *before; /* the services that the drain must keep healthy */
    bool rollback;                           /* to the previous system, not the installed update */
    bool no_drain;
    bool best_effort; /* go on if the drain fails */
    int64_t trial_ms; /* 0: the default */
};

/* The time limit @trial_ms in seconds, or ERR_INVALID if a node would refuse it. */
int os_reboot_trial_seconds(int64_t trial_ms, struct err *err);

/* Fails if this process could not follow a reboot of @m. Any thread. */
int os_reboot_check(struct machine *m, const struct os_slots *slots, struct err *err);

/* Read the slots of @m, after the end of a trial that is under way. Any thread. */
int os_reboot_await_trial(struct machine *m, struct os_slots *slots, struct err *err);

/* Drain @m, reboot it, and wait until it has kept the other slot. If it falls back, the error says
 * why. Either way m->facts is read again, and r->hold still holds the node. Main thread. */
int os_reboot(const struct os_reboot *r, struct machine *m, struct err *err);

#endif
