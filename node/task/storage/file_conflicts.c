/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/file_conflicts.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/volume_files.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/volume_hold.h"

#include <sys/param.h>
#include <utlist.h>

#define MERGE_PURPOSE "the update of the files in volume %s"

enum {
    QUIET_POLL_MS = 250,
    QUIET_WAIT_MS = 10 * 60000,
    PAUSE_FIRST_MS = 60000,
    PAUSE_MAX_MS = 6 * 60 * 60000,
};

/* The merge into one volume. It ends when it has succeeded, or when the volume has left. */
struct file_conflict {
    struct daemon *daemon;
    struct controller *controller;
    struct volume volume; /* as of the last try */
    bool is_trying;
    /* A try begins without it, so that a late report of a solved conflict stops no task. */
    struct volume_hold *hold;
    int64_t since_ms; /* the boot time at which @hold was taken, or a try ended */
    int64_t pause_ms;
    struct err err;
    struct file_conflict *next;
};

static void stop_trying(struct file_conflict *c)
{
    c->is_trying = false;
    c->since_ms = clock_boot_ms();
    volume_hold_release(steal(&c->hold));
    if (!c->daemon->stopping)
        reconcile_wake(c->daemon->task->reconcile);
}

static void end_conflict(struct file_conflict *c)
{
    stop_trying(c);
    LL_DELETE(c->daemon->task->file_conflicts, c);
    controller_end(c->controller);
}

static void fail_try(struct file_conflict *c)
{
    log_warn("volume", "cannot update the deployed files: %s", c->err.msg);
    stop_trying(c);
    c->pause_ms = MIN(MAX(2 * c->pause_ms, PAUSE_FIRST_MS), PAUSE_MAX_MS);
}

static bool on_merge_progress(void *arg, const char *text)
{
    struct daemon *d = arg;
    (void)text;
    return !atomic_load(&d->giving_up);
}

static void work_merge(void *arg)
{
    struct file_conflict *c = arg;
    c->err = (struct err){0};
    volume_files_update(c->daemon->runtime, &c->volume,
                        c->hold ? VOLUME_FILES_WITHOUT_WRITERS : VOLUME_FILES_BESIDE_WRITERS,
                        on_merge_progress, c->daemon, &c->err);
}

static void done_merge(void *arg)
{
    struct file_conflict *c = arg;
    if (c->err.code == 0 || controller_is_stopped(c->controller)) {
        end_conflict(c);
    } else if (c->hold || c->err.reason != REASON_FILE_CONFLICT) {
        fail_try(c);
    } else {
        cleanup_free char *purpose = str_printf(MERGE_PURPOSE, c->volume.name);
        c->hold = volume_hold_take(c->daemon, (const char *[]){c->volume.name}, 1, true, purpose);
        c->since_ms = clock_boot_ms();
        controller_wake(c->controller);
    }
}

static void step_conflict(void *self)
{
    struct file_conflict *c = self;
    cleanup_of(volume) struct volume now = {0};
    if (store_find(c->daemon->store, TABLE_VOLUME, c->volume.name, &now) < 0 ||
        now.home_node_id != c->volume.home_node_id)
        end_conflict(c);
    if (!c->is_trying)
        return;
    record_release(&volume_type, &c->volume);
    record_copy(&volume_type, &now, &c->volume);
    if (!c->hold || volume_hold_is_quiet(c->hold)) {
        controller_job(c->controller, POOL_COPIES, work_merge, done_merge, c);
    } else if (clock_boot_ms() - c->since_ms < QUIET_WAIT_MS) {
        controller_wake_in(c->controller, QUIET_POLL_MS);
    } else {
        err_set(&c->err, ERR_TIMEOUT,
                "volume %.100s: a task that can write to it has not stopped; wait for its jobs "
                "to end, or cancel them",
                now.name);
        fail_try(c);
    }
}

static void stop_conflict(void *self)
{
    struct file_conflict *c = self;
    if (!controller_is_busy(c->controller))
        volume_hold_release(steal(&c->hold));
}

static void release_conflict(void *self)
{
    struct file_conflict *c = self;
    record_release(&volume_type, &c->volume);
    free(c);
}

static const struct controller_ops conflict_ops = {
    .flags = CONTROLLER_SERIAL,
    .tables = TABLE_BIT(TABLE_VOLUME),
    .step = step_conflict,
    .stop = stop_conflict,
    .release = release_conflict,
};

static struct file_conflict *ensure_conflict(struct daemon *d, const struct volume *volume)
{
    struct file_conflict *c = d->task->file_conflicts;
    while (c && !str_equal(c->volume.name, volume->name))
        c = c->next;
    if (c)
        return c;
    c = mem_alloc(1, sizeof(*c));
    c->daemon = d;
    c->controller = controller_new(d, &conflict_ops, c);
    record_copy(&volume_type, volume, &c->volume);
    LL_PREPEND(d->task->file_conflicts, c);
    return c;
}

bool file_conflicts_resolve(struct daemon *d, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    if (err->code == 0 || err->reason != REASON_FILE_CONFLICT || d->stopping ||
        store_find(d->store, TABLE_VOLUME, err->object, &volume) < 0)
        return false;
    struct file_conflict *c = ensure_conflict(d, &volume);
    if (c->is_trying)
        return true;
    if (volume.files_ms != c->volume.files_ms) /* a later deploy need not wait */
        c->pause_ms = 0;
    if (clock_boot_ms() < c->since_ms + c->pause_ms) {
        *err = c->err;
        return false;
    }
    c->is_trying = true;
    controller_wake(c->controller);
    return true;
}

/* Unlike the hold, this also keeps back a new task that only reads the volume. */
static struct ruling check_conflicts(const struct agent_view *a, const void *state,
                                     enum gate_stage stage)
{
    (void)state;
    for (const struct file_conflict *c = a->daemon->task->file_conflicts; c; c = c->next)
        if (stage == STAGE_FETCH && c->is_trying && volume_hold_applies(a, c->volume.name, false))
            return ruling_of(GATE_WAIT, REASON_HELD_FOR_BACKUP, "waits for " MERGE_PURPOSE,
                             c->volume.name);
    return RULING_GO;
}

const struct gate conflict_gate = {.ask = check_conflicts};
