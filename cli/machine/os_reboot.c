/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/os_reboot.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "cli/machine/restart_safety.h"
#include "cli/machine/ssh.h"

#include <sys/param.h>
#include <unistd.h>

enum {
    TRIAL_MS = 300000,
    TRIAL_MIN_MS = 10000,
    TRIAL_MAX_MS = 86400000,
    POLL_SECONDS = 5,
    BOOT_ID_MAX = 64,
};

int os_reboot_trial_seconds(int64_t trial_ms, struct err *err)
{
    if (trial_ms != 0 && (trial_ms < TRIAL_MIN_MS || trial_ms > TRIAL_MAX_MS))
        return err_set(err, ERR_INVALID, "--trial-timeout must be between 10s and 24h");
    return (int)((trial_ms ? trial_ms : TRIAL_MS) / 1000);
}

/* Besides the trial: a shutdown before it, and a shutdown and a boot after it. */
static int64_t patience_ms(const struct machine *m, int64_t trial_ms)
{
    return (trial_ms ? trial_ms : TRIAL_MS) + 3 * m->fleet->options.timeout_ms;
}

static bool is_this_machine(const struct os_slots *slots)
{
    cleanup_buf struct buf ours = BUF_INIT;
    cleanup_buf struct buf digits = BUF_INIT;
    struct err ignored;
    file_read("/proc/sys/kernel/random/boot_id", BOOT_ID_MAX, &ours, &ignored);
    for (const char *c = str_or_empty(ours.data); *c; c++)
        if (*c != '-' && *c != '\n')
            buf_putc(&digits, *c);
    return str_equal(digits.data, slots->boot_id);
}

int os_reboot_check(struct machine *m, const struct os_slots *slots, struct err *err)
{
    if (is_this_machine(slots))
        return err_set(err, ERR_INVALID,
                       "this command would reboot the machine that it runs on: run it on another "
                       "machine");
    ssh_disconnect(m);
    if (ssh_probe(m, err) < 0)
        return err_wrap(err, "ssh must log in without asking after the reboot (use ssh-add)");
    return 0;
}

int os_reboot_await_trial(struct machine *m, struct os_slots *slots, struct err *err)
{
    const int64_t end_ms = clock_boot_ms() + patience_ms(m, 0);
    if (os_slots_read(m, slots, err) < 0)
        return err->code;
    while (slots->on_trial) {
        struct err rebooting;
        machine_say(m, "waiting for the trial of %s to end", slots->running.version);
        if (clock_boot_ms() > end_ms)
            return err_set(err, ERR_TIMEOUT,
                           "%.63s is still on trial (the node has not yet confirmed that this OS "
                           "version is healthy): see 'wherry machine os status'",
                           slots->running.version);
        sleep(POLL_SECONDS);
        os_slots_read(m, slots, &rebooting);
    }
    return 0;
}

/* An interruption would release the hold, or lose the unlock key, while the node is away. */
static bool must_see_it_back(const struct os_reboot *r, const struct machine *m)
{
    return m->unlock_key || (r->hold && r->hold->paused_n > 0);
}

static int await_outcome(const struct os_reboot *r, struct machine *m, const char *old_boot_id,
                         struct os_slots *now, struct err *err)
{
    const int64_t end_ms = clock_boot_ms() + patience_ms(m, r->trial_ms);
    for (bool warned = false;; sleep(POLL_SECONDS)) {
        int rv = os_slots_read(m, now, err);
        if (rv == 0 && str_equal(now->boot_id, old_boot_id)) {
            rv = err_set(err, ERR_TIMEOUT, "the reboot has not happened yet");
        } else if (rv == 0 && now->on_trial) {
            machine_say(m, "%s is on trial", now->running.version);
            rv = err_set(err, ERR_TIMEOUT,
                         "the OS version is still on trial (not yet confirmed as healthy)");
        }
        if (rv == 0)
            return 0;
        if (clock_boot_ms() > end_ms)
            return err_wrap(err, "the node did not come back from its reboot in time");
        if (task_hold_is_interrupted() && !must_see_it_back(r, m))
            return err_set(err, ERR_CANCELED, "interrupted");
        if (task_hold_is_interrupted() && !warned) {
            cli_warn("interrupted: waiting for %s to finish rebooting before this command exits",
                     m->name);
            warned = true;
        }
    }
}

/* sshd can be up before the daemon. What follows reports a daemon that stays away. */
static void await_daemon(struct machine *m, bool had_leader)
{
    const int64_t end_ms = clock_boot_ms() + m->fleet->options.timeout_ms;
    struct err ignored;
    while (
        (ssh_probe(m, &ignored) < 0 || !*m->facts.version || (had_leader && !*m->facts.leader)) &&
        clock_boot_ms() < end_ms)
        sleep(POLL_SECONDS);
}

static int reboot_and_await(const struct os_reboot *r, struct machine *m, struct err *err)
{
    cleanup_of(os_slots) struct os_slots was = {0};
    cleanup_of(os_slots) struct os_slots now = {0};
    const bool had_daemon = *m->facts.version, had_leader = *m->facts.leader;
    cleanup_free char *seconds = str_printf("%d", os_reboot_trial_seconds(r->trial_ms, err));
    if (task_hold_is_interrupted())
        return err_set(err, ERR_CANCELED, "interrupted");
    if (os_slots_read(m, &was, err) < 0)
        return err->code;
    machine_say(m, "rebooting into %s", was.other.version);
    /* The reboot may end the connection before the step does. */
    int rv = ssh_step(m, LIST("os_reboot", r->rollback ? "rollback" : "try", seconds), err);
    if (rv < 0 && rv != ERR_UNAVAILABLE && !task_hold_is_interrupted())
        return rv;
    rv = await_outcome(r, m, was.boot_id, &now, err);
    const bool kept = rv == 0 && str_equal(now.running.name, was.other.name);
    if (kept || (rv == 0 && had_daemon))
        await_daemon(m, had_leader);
    cluster_access_reconnect(r->access);
    if (rv < 0 || kept)
        return rv;
    if (*now.fallback_boot_id)
        buf_printf(&m->notes,
                   "for the log of the failed boot, run 'journalctl -b %s' on the node\n",
                   now.fallback_boot_id);
    return err_set(err, ERR_FAILED, "%s",
                   *now.fallback ? now.fallback : "the node booted its previous system again");
}

static int prepare(const struct os_reboot *r, struct machine *m, struct err *err)
{
    if ((!r->no_drain &&
         (task_hold_pause(r->hold, m, err) < 0 || restart_safety_drain(m, r->before, err) < 0)) ||
        restart_safety_await_copies(m, err) < 0) {
        if (!r->best_effort || task_hold_is_interrupted())
            return err->code;
        cli_warn("rebooting %s although it could not be fully drained: %s", m->name, err->msg);
    }
    if (task_hold_node(r->hold, m, true, err) == 0)
        return 0;
    if (!r->best_effort)
        return err->code;
    cli_warn("cannot turn off failover for node %s, so its tasks may move during the reboot: %s",
             m->name, err->msg);
    return 0;
}

int os_reboot(const struct os_reboot *r, struct machine *m, struct err *err)
{
    if (!r->hold)
        return reboot_and_await(r, m, err);
    task_hold_release_node(r->hold); /* or no task could move */
    r->hold->extra_ms = MAX(r->hold->extra_ms, r->trial_ms ?: TRIAL_MS);
    int rv = prepare(r, m, err);
    if (rv == 0)
        rv = reboot_and_await(r, m, err);
    /* The node has stayed paused during its trial, since it may have had to reboot again. */
    task_hold_unpause(r->hold, m);
    return rv;
}
