/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/copies/copy_work.h"

#include "base/base.h"
#include "base/log.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/drbd/drbd_holder.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volumes_disk.h"

#include <sys/param.h>

enum {
    FULL_BYTES = 32 << 20, /* of free space; more than a segment of PostgreSQL's WAL */
};

/* A primary that has been replaced: its pending writes must never be acknowledged. */
static int abandon(struct copy_work *w, struct err *err)
{
    /* Otherwise the containers have the ordinary volume of that name. */
    bool has_users = drbd_copy_fs_is_mounted(w->runtime, &w->drbd) || replication_has_data(&w->row);
    if (has_users && drbd_copy_fs_kill_users(w->runtime, &w->drbd, err) < 0)
        return err->code;
    if (drbd_abandon(w->runtime, w->drbd.minor, err) < 0)
        return err->code;
    return drbd_copy_fs_unmount(w->runtime, &w->drbd, err);
}

static int tear_down(struct copy_work *w, struct err *err)
{
    if (w->facts.drbd.primary && abandon(w, err) < 0)
        return err->code;
    return drbd_remove(w->runtime, w->drbd.minor, err);
}

static int delete_copy(struct copy_work *w, struct err *err)
{
    int rv = 0;
    if (w->row.phase == REPLICATION_REMOVING)
        rv = storage_identity_forget(w->runtime, w->drbd.volume, true, err);
    else if (w->facts.role == COPY_ROLE_PRIMARY)
        rv = conversion_install(w->runtime, &w->drbd, err);
    return rv < 0 ? rv : drbd_copy_delete(w->runtime, &w->drbd, err);
}

static int set_aside(struct copy_work *w, struct err *err)
{
    const bool was_emptied = w->facts.role == COPY_ROLE_PRIMARY;
    if (was_emptied && conversion_install(w->runtime, &w->drbd, err) < 0)
        return err->code;
    return drbd_copy_set_aside(w->runtime, &w->drbd, was_emptied ? "converted to one copy" : NULL,
                               err);
}

static int discard(struct copy_work *w, struct err *err)
{
    conversion_free(steal(&w->conversion));
    return conversion_discard(w->runtime, &w->drbd, err);
}

static int convert(struct copy_work *w, struct err *err)
{
    const enum conversion_way way = replication_has_data(&w->row) ? CONVERSION_OUT : CONVERSION_IN;
    const bool is_last = w->step != COPY_STEP_COPY_AHEAD;
    struct err later;
    int rv = w->conversion ? 0 : conversion_new(w->runtime, &w->drbd, way, &w->conversion, err);
    if (rv == 0)
        rv = is_last ? conversion_finish(w->conversion, err)
                     : conversion_copy_ahead(w->conversion, &w->percent, err);
    if (rv == 0 && is_last)
        conversion_free(steal(&w->conversion));
    /* A last pass that began again would stop the tasks over and over, so it keeps failing. */
    if (rv < 0 && !(is_last && w->facts.copies_ahead))
        discard(w, &later);
    return rv;
}

static int raise_stamp(const struct copy_work *w, struct err *err)
{
    const struct drbd_stamp next = {
        .number = MAX(w->facts.stamp.number, copy_step_own_row(&w->row, &w->facts)->stamp) + 1};
    return w->facts.uses_stamps ? drbd_stamp_write(w->runtime, &w->drbd, next, err) : 0;
}

static int measure(struct copy_work *w, struct err *err)
{
    int64_t used = w->row.phase == REPLICATION_CREATING
                       ? 0
                       : drbd_copy_fs_measure_source(w->runtime, &w->drbd);
    int64_t bytes = copy_size_first(used, w->bounds);
    if (used > 0 && used + REPLICATION_MIN_BYTES / 4 > bytes)
        return err_set(err, ERR_NOSPACE,
                       "the volume's size is too small for its files: raise its size in "
                       "driver_opts and deploy");
    w->needed_bytes = bytes;
    return 0;
}

static int survey(struct copy_work *w, struct err *err)
{
    struct drbd_copy_usage usage;
    if (drbd_copy_fs_survey(w->runtime, &w->drbd, w->facts.drbd.bytes, &usage, err) < 0)
        return err->code;
    w->needed_bytes = copy_size_next(w->facts.drbd.bytes, usage.free_bytes, w->bounds);
    if (w->needed_bytes <= w->facts.drbd.bytes && usage.free_bytes < FULL_BYTES)
        return err_set(
            err, ERR_NOSPACE,
            "the volume is full: delete files, or raise its size in driver_opts and deploy");
    return 0;
}

static int run(struct copy_work *w, struct err *err)
{
    struct runtime *rt = w->runtime;
    const struct drbd_copy *copy = &w->drbd;
    int minor = copy->minor;
    if ((w->step == COPY_STEP_CREATE || w->step == COPY_STEP_ATTACH) && drbd_prepare(rt, err) < 0)
        return err->code;
    if ((w->step == COPY_STEP_ATTACH || w->step == COPY_STEP_DELETE ||
         w->step == COPY_STEP_SET_ASIDE) &&
        drbd_copy_fs_unmount(rt, copy, err) < 0)
        return err->code;
    switch (w->step) {
    case COPY_STEP_CREATE:
        if (volumes_disk_check(rt, err) < 0 ||
            drbd_copy_create(rt, copy, w->row.size_bytes, err) < 0)
            return err->code;
        return raise_stamp(w, err);
    case COPY_STEP_WRITE_STAMP:
        return raise_stamp(w, err);
    case COPY_STEP_VERIFY:
        return drbd_verify(rt, minor, w->facts.memory.comparison.done_bytes,
                           w->facts.memory.comparison.slice_end, err);
    case COPY_STEP_RESERVE:
        return drbd_copy_reserve(rt, copy, w->row.wanted_bytes, err);
    case COPY_STEP_EXTEND:
        return drbd_copy_extend(rt, copy, w->row.size_bytes, err);
    case COPY_STEP_ATTACH:
        return drbd_copy_attach(rt, copy, err);
    case COPY_STEP_CONNECT:
        return drbd_connect(rt, minor, &w->peer, w->facts.role == COPY_ROLE_SECOND, err);
    case COPY_STEP_DISCONNECT:
        return drbd_disconnect(rt, minor, err);
    case COPY_STEP_SKIP_SYNC:
        return drbd_skip_first_sync(rt, minor, err);
    case COPY_STEP_REVOKE:
        return drbd_revoke(rt, minor, err);
    case COPY_STEP_PRIMARY:
        return drbd_set_primary(rt, minor, w->facts.drbd.disk == DRBD_OUTDATED, err);
    case COPY_STEP_SECONDARY:
        return drbd_set_secondary(rt, minor, err) < 0 ? drbd_holder_explain(rt, copy, err) : 0;
    case COPY_STEP_RESUME:
        return drbd_resume(rt, minor, err);
    case COPY_STEP_RESIZE:
        return drbd_resize(rt, minor, w->facts.drbd.link == DRBD_CONNECTED, err);
    case COPY_STEP_FLUSH:
        return drbd_copy_flush(rt, copy, err);
    case COPY_STEP_TEAR_DOWN:
        return tear_down(w, err);
    case COPY_STEP_DELETE:
        return delete_copy(w, err);
    case COPY_STEP_SET_ASIDE:
        return set_aside(w, err);
    case COPY_STEP_MEASURE:
        return measure(w, err);
    case COPY_STEP_FILL:
        return w->row.phase == REPLICATION_CREATING ? drbd_copy_fs_create(rt, copy, err)
                                                    : convert(w, err);
    case COPY_STEP_MOUNT:
        return drbd_copy_fs_mount(rt, copy, err);
    case COPY_STEP_UNMOUNT:
        return drbd_copy_fs_unmount(rt, copy, err) < 0 ? drbd_holder_explain(rt, copy, err) : 0;
    case COPY_STEP_COPY_AHEAD:
    case COPY_STEP_COPY_OUT:
        return convert(w, err);
    case COPY_STEP_DISCARD:
        return discard(w, err);
    case COPY_STEP_SURVEY:
        return survey(w, err);
    case COPY_STEP_NONE:
    case COPY_STEP_FAIL:
    case COPY_STEP_ALONE:
    case COPY_STEP_CAUGHT_UP:
    case COPY_STEP_RELEASE:
    case COPY_STEP_GROW:
    case COPY_STEP_BEGIN_FILL:
    case COPY_STEP_COPIED_AHEAD:
    case COPY_STEP_COPY_AGAIN:
    case COPY_STEP_COPIED:
    case COPY_STEP_GIVE_UP:
    case COPY_STEP_STAY:
    case COPY_STEP_STALE:
    case COPY_STEP_SYNCED:
    case COPY_STEP_PROMOTE:
    case COPY_STEP_STAMP:
    case COPY_STEP_UNCLEAN:
    case COPY_STEP_DIFFERS:
    case COPY_STEP_VERIFIED:
    case COPY_STEP_REBUILD:
    case COPY_STEP_DROPPED:
        break;
    }
    return 0;
}

void copy_work_run(struct copy_work *work)
{
    if (work->err.code == 0 && run(work, &work->err) == 0)
        work->err = (struct err){0};
    struct err err;
    if (work->step < COPY_STEP_MEASURE && work->facts.drbd.link != DRBD_STANDALONE &&
        drbd_restore_firewall(work->runtime, work->drbd.minor, &err) < 0)
        log_warn("volume", "%s: %s", work->drbd.volume, err.msg);
    work->stamp = drbd_stamp_read(work->runtime, &work->drbd);
    work->info = drbd_copy_inspect(work->runtime, &work->drbd);
    work->has_target = conversion_has_target(work->runtime, &work->drbd);
    work->mounted = drbd_copy_fs_is_mounted(work->runtime, &work->drbd);
}
