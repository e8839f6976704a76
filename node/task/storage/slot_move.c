/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/slot_move.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/task/storage/slot_copier.h"
#include "runtime/volume/volume.h"
#include "store/level.h"

#include <dirent.h>
#include <stdatomic.h>

enum {
    PROGRESS_MS = 2000,
};

struct slot_move {
    struct daemon *daemon;
    struct controller *controller;
    slot_move_cb on_status;
    void *arg;
    struct slot_move_status status;
    enum job_pool pool;
    bool must_finish, is_busy;
    int64_t next_pass_ms; /* boot time */
    atomic_bool is_canceled;
    _Atomic int64_t percent;
    /* The job's, while it is busy. */
    struct slot_copier *copier;
    bool is_last_pass;
    struct err err;
};

/* --- what is left ----------------------------------------------------------------------------- */

static void work_delete(void *path)
{
    struct err err;
    if (file_remove_tree(path, &err) < 0)
        log_warn("node", "cannot delete an unfinished copy: %s", err.msg);
}

static void delete_later(struct daemon *d, char *path)
{
    if (d->stopping)
        free(path);
    else
        daemon_job(d, POOL_OFFSITE, work_delete, free, path);
}

void slot_move_sweep(struct daemon *d)
{
    cleanup_free char *top = volume_folder(d->runtime, SLOT_COPIES_DIR);
    DIR *list = opendir(top);
    if (!list)
        return;
    for (struct dirent *e; (e = readdir(list));)
        if (e->d_name[0] != '.')
            delete_later(d, str_printf("%s/%s", top, e->d_name));
    closedir(list);
}

static void free_copier(struct slot_move *m)
{
    if (m->copier && !m->is_busy)
        delete_later(m->daemon, slot_copier_free(steal(&m->copier), !m->daemon->stopping));
}

/* --- passes ----------------------------------------------------------------------------------- */

static bool on_progress(void *arg, int64_t percent)
{
    struct slot_move *m = arg;
    atomic_store(&m->percent, percent);
    return !atomic_load(&m->is_canceled);
}

static void work_pass(void *arg)
{
    struct slot_move *m = arg;
    (m->is_last_pass ? slot_copier_finish : slot_copier_catch_up)(m->copier, &m->err);
}

static void done_pass(void *arg)
{
    struct slot_move *m = arg;
    m->is_busy = false;
    if (controller_is_stopped(m->controller)) {
        free_copier(m);
        return;
    }
    m->status.err = m->err;
    m->status.state = m->err.code != 0  ? SLOT_MOVE_FAILED
                      : m->is_last_pass ? SLOT_MOVE_DONE
                      : m->must_finish  ? SLOT_MOVE_COPYING
                                        : SLOT_MOVE_CAUGHT_UP;
    m->next_pass_ms = clock_boot_ms() + SLOT_CATCH_UP_MS;
    controller_wake_in(m->controller, 0);
    m->on_status(m->arg);
}

static void step(void *self)
{
    struct slot_move *m = self;
    const int64_t percent = atomic_load(&m->percent);
    if (m->status.state >= SLOT_MOVE_DONE)
        return;
    controller_wake_in(m->controller, PROGRESS_MS);
    if (!m->is_busy && (m->must_finish || clock_boot_ms() >= m->next_pass_ms)) {
        m->is_busy = true;
        m->is_last_pass = m->must_finish;
        controller_job(m->controller, m->pool, work_pass, done_pass, m);
    } else if (m->status.state == SLOT_MOVE_COPYING && percent != m->status.percent) {
        m->status.percent = percent;
        m->on_status(m->arg);
    }
}

static void stop(void *self)
{
    struct slot_move *m = self;
    m->status.state = SLOT_MOVE_FAILED;
    err_set(&m->status.err, ERR_CANCELED, "the daemon is stopping");
    m->on_status(m->arg);
}

static void release(void *self)
{
    struct slot_move *m = self;
    check(!m->copier);
    record_release(&slot_copy_type, &m->status.from);
    free(m);
}

struct slot_move *slot_move_new(struct daemon *d, int64_t node_id, const struct slot_copy *from,
                                const struct slot_owner *owner, slot_move_cb on_status, void *arg)
{
    static const struct controller_ops ops = {.step = step, .stop = stop, .release = release};
    struct slot_move *m = mem_alloc(1, sizeof(*m));
    const struct slot_source source = {.runtime = d->runtime,
                                       .exchanges = blobs_exchanges(d->images->blobs),
                                       .node_id = node_id == d->id ? 0 : node_id,
                                       .level = store_level(d->store),
                                       .watch = {on_progress, m}};
    m->daemon = d;
    m->on_status = on_status;
    m->arg = arg;
    /* A last pass must not queue behind other copies. Archives are packed in POOL_COPIES, so two
     * nodes that copy from each other could not wait there. */
    m->pool = slot_source_is_live(&source) ? POOL_OFFSITE : POOL_IMAGES;
    m->copier = slot_copier_new(&source, from, owner);
    record_copy(&slot_copy_type, from, &m->status.from);
    m->controller = controller_new(d, &ops, m);
    controller_wake_in(m->controller, 0);
    return m;
}

const struct slot_move_status *slot_move_status(const struct slot_move *m)
{
    return &m->status;
}

void slot_move_finish(struct slot_move *m)
{
    check(m->status.state < SLOT_MOVE_DONE);
    m->must_finish = true;
    m->status.state = SLOT_MOVE_COPYING;
    controller_wake_in(m->controller, 0);
}

void slot_move_end(struct slot_move *m)
{
    if (!m)
        return;
    atomic_store(&m->is_canceled, true);
    free_copier(m);
    controller_end(m->controller);
}
