/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/swap/swap.h"

#include "base/base.h"
#include "base/log.h"
#include "base/os/mem_lock.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/members.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose_swap.h"
#include "runtime/common/cgroup.h"
#include "runtime/runtime.h"
#include "runtime/swap/swap_areas.h"
#include "runtime/swap/swap_file.h"
#include "runtime/swap/swap_limits.h"
#include "scheduler/placement/sleep_share.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    RETRY_MS = 30000,
};

struct swap {
    struct daemon *daemon;
    int fd; /* /proc/swaps; -1: it cannot be watched */
    uv_poll_t poll;
    struct controller *controller;
    bool settling;      /* the first attempt at the file has not ended */
    struct err attempt; /* the worker's */
    struct err failure; /* of the last attempt that ended */
    bool unlocked;      /* there is swap, and the daemon's memory could not be locked */
};

static void describe_again(const struct daemon *d)
{
    if (d->waiters && !d->stopping)
        members_describe(d->member->members);
}

/* --- keeping Wherry itself out of swap -------------------------------------------------------- */

static void lock_memory(struct swap *s, bool lock)
{
    struct err err;
    bool failed = mem_lock(lock, &err) < 0;
    if (failed && !s->unlocked)
        log_warn("swap", "the daemon's keys may be written to swap: %s", err.msg);
    s->unlocked = failed;
}

static void follow_areas(struct swap *s)
{
    cleanup_swap_areas struct swap_areas areas;
    swap_areas_read(&areas);
    lock_memory(s, areas.bytes > 0 || s->daemon->options.swap_bytes > 0);
}

/* New groups get this when they are created. These may be from a release that did not do that. */
static void protect_helpers(const struct runtime *rt)
{
    static const char *const names[] = {"shim", "ingress", "wireguard", "restic"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        cleanup_free char *group = str_printf("%s/%s", runtime_cgroup_parent(rt), names[i]);
        cgroup_forbid_swap(rt, group);
    }
}

static void on_areas_changed(uv_poll_t *poll, int status, int events)
{
    struct swap *s = poll->data;
    (void)status;
    (void)events;
    follow_areas(s);
    describe_again(s->daemon);
}

/* --- the file --------------------------------------------------------------------------------- */

static void work_file(void *arg)
{
    struct swap *s = arg;
    const struct daemon *d = s->daemon;
    int64_t bytes = d->options.swap_bytes;
    s->attempt = (struct err){0};
    protect_helpers(d->runtime);
    if (bytes == 0)
        swap_file_sweep(d->runtime);
    else
        swap_file_set(d->runtime, bytes > 0 ? bytes : 0, &s->attempt);
}

static void done_file(void *arg)
{
    struct swap *s = arg;
    if (controller_is_stopped(s->controller))
        return;
    if (s->attempt.code != 0 && s->attempt.code != s->failure.code)
        log_warn("swap", "cannot apply --swap: %s", s->attempt.msg);
    s->failure = s->attempt;
    if (s->failure.code != 0 && s->failure.code != ERR_UNSUPPORTED)
        controller_back_off(s->controller);
    if (s->settling)
        describe_again(s->daemon);
    s->settling = false;
}

static void attempt(void *self)
{
    struct swap *s = self;
    controller_job(s->controller, POOL_GENERAL, work_file, done_file, s);
}

static void stop(void *self)
{
    struct swap *s = self;
    if (s->fd < 0)
        return;
    uv_close((uv_handle_t *)&s->poll, NULL);
    close(steal_fd(&s->fd));
}

static const struct controller_ops ops = {
    .retry_ms = RETRY_MS,
    .step = attempt,
    .stop = stop,
    .release = free,
};

struct swap *swap_new(struct daemon *d)
{
    struct swap *s = mem_alloc(1, sizeof(*s));
    *s = (struct swap){.daemon = d, .fd = open(SWAP_AREAS_PATH, O_RDONLY | O_CLOEXEC)};
    s->controller = controller_new(d, &ops, s);
    if (s->fd >= 0 && uv_poll_init(&d->loop, &s->poll, s->fd) < 0)
        close(steal_fd(&s->fd));
    if (s->fd >= 0) {
        s->poll.data = s;
        uv_poll_start(&s->poll, UV_PRIORITIZED, on_areas_changed);
    }
    follow_areas(s);
    return s;
}

void swap_start(struct swap *s)
{
    s->settling = s->daemon->options.swap_bytes > 0;
    attempt(s);
}

/* --- reporting -------------------------------------------------------------------------------- */

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

void swap_describe(const struct daemon *d, struct node_swap *ret_swap)
{
    cleanup_of(node) struct node row = {0};
    cleanup_swap_areas struct swap_areas areas = {0};
    if (!d->runtime)
        return;
    /* After a reboot, the file is about to be on again. */
    if (d->swap && d->swap->settling && d->store &&
        store_get(d->store, TABLE_NODE, d->id, &row) == 0) {
        record_copy(&node_swap_type, &row.swap, ret_swap);
        return;
    }
    swap_areas_read(&areas);
    if (areas.bytes == 0)
        return;
    struct swap_limits limits = swap_limits_read(d->runtime);
    ret_swap->bytes = smaller(areas.bytes, limits.swap_bytes);
    ret_swap->zram_bytes = smaller(areas.zram_bytes, ret_swap->bytes);
    ret_swap->unusable = ret_swap->bytes > 0 ? str_copy(limits.unusable) : NULL;
}

static bool has_frozen_tasks(const struct daemon *d)
{
    struct task *tasks;
    size_t n;
    bool any = false;
    if (!d->waiters)
        return false;
    store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    for (size_t i = 0; i < n && !any; i++) {
        cleanup_of(spec) struct spec spec = {0};
        any = !task_is_terminal(tasks[i].state) &&
              store_task_spec(d->store, &tasks[i], &spec) == 0 && sleep_wants_swap(&spec);
    }
    record_free_list(&task_type, tasks, n);
    return any;
}

void swap_diagnose(const struct daemon *d, struct health_reply *to)
{
    cleanup_swap_areas struct swap_areas areas = {0};
    if (!d->swap || !d->runtime)
        return;
    swap_areas_read(&areas);
    struct swap_facts facts = {.node = d->name, .failure = d->swap->failure.msg};
    /* Swap that Wherry neither created nor uses is not its business. */
    if (areas.bytes > 0 && (d->options.swap_bytes > 0 || has_frozen_tasks(d))) {
        facts.bytes = areas.bytes;
        facts.used_bytes = areas.used_bytes;
        facts.unlocked = d->swap->unlocked;
        facts.unaccounted = !swap_limits_read(d->runtime).accounted;
    }
    diagnose_swap(&facts, to);
}
