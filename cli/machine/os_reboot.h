/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_reboot - reboot a node that runs Wherry's OS image into the system in its other A/B partition
 * (slot), and wait for the outcome.
 *
 * The first boot is a trial: the node keeps the system if it becomes healthy in time, and otherwise
 * falls back to the previous system. The node decides this by itself, so the outcome is the same if
 * this process exits.
 */
#ifndef WHERRY_CLI_MACHINE_OS_REBOOT_H
#define WHERRY_CLI_MACHINE_OS_REBOOT_H

#include "cli/machine/os_slots.h"
#include "cli/machine/task_hold.h"

/* The row for --trial-timeout in an option table. @type is the struct of the command's options, and
 * must have a member `trial_ms`. */
#define TRIAL_OPTION(type)                                                                         \
    ARG_OPTION(type, ARG_DURATION, trial_ms, 0, "trial-timeout", "DURATION",                       \
               "how long a rebooted OS image may take to become healthy (default 5m)")

struct os_reboot {
    struct cluster_access *access;
    /* Keeps the node's tasks from failing over during the reboot (task_hold.h). It is NULL
     * if the node is down; the cluster then handles the tasks as usual. */
    struct task_hold *hold;
    const struct service_list_reply *before; /* the services that the drain must keep healthy */
    /* boot the previous system, not the installed update */
    bool rollback;
    bool no_drain;    /* do not move tasks to other nodes before the reboot */
    bool best_effort; /* reboot even if the drain fails */
    int64_t trial_ms; /* the time limit of the trial; 0: the default */
};

/* Return the time limit @trial_ms in seconds, or ERR_INVALID if it is outside the range that nodes
 * accept. */
int os_reboot_trial_seconds(int64_t trial_ms, struct err *err);

/* Check that this process can wait for @m to reboot. Fails if the process runs on @m itself, or if
 * ssh cannot log in again without prompting. Any thread. */
int os_reboot_check(struct machine *m, const struct os_slots *slots, struct err *err);

/* Wait until any trial that is under way on @m has ended, and read the state of its slots into
 * *@slots. Any thread. */
int os_reboot_await_trial(struct machine *m, struct os_slots *slots, struct err *err);

/* Drain @m, reboot it, and wait until it has kept the system in the other slot. If the node falls
 * back, the error says why. In both cases m->facts is reloaded, and the caller must still release
 * r->hold. Main thread. */
int os_reboot(const struct os_reboot *r, struct machine *m, struct err *err);

#endif
