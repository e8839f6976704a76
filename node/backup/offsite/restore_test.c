/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claim (claim.h) that runs a drill, which is a test of a target's backups. It
 * checks that no backup is missing, reads a part of the repository's data, and restores one volume.
 * The part and the volume are different each time. Only a drill that passes ends the damage of a
 * target (damage.h).
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/backup/offsite/damage.h"
#include "node/backup/offsite/rescue.h"
#include "node/common/daemon.h"
#include "runtime/volume/volume_capture.h"

enum {
    FILE_BYTES = 4096, /* that a file takes beyond its size */
};

struct drill {
    struct offsite_job *jobs; /* those of the target that have a good snapshot */
    size_t jobs_n;
    struct offsite_item *items;
    size_t items_n;
    bool may_rescue;                /* damage that it finds is confirmed by that */
    char rescue_id[RESTIC_ID_SIZE]; /* of the repository that it has created; "": none */
};

/* A volume that is in use comes first, and then one of another node. */
static int rank_of(const struct claim *claim, const struct offsite_job *job)
{
    const struct drill *drill = claim->data;
    bool in_use = false;
    for (size_t i = 0; i < drill->items_n && !in_use; i++)
        in_use = drill->items[i].writers_n > 0 && str_equal(drill->items[i].item, job->item);
    return 2 * in_use + (job->good.node_id != claim->daemon->id);
}

/* NULL: none fits on this node. */
static const struct offsite_job *choose_volume(const struct claim *claim)
{
    const struct drill *drill = claim->data;
    int64_t room_bytes = volume_capture_room(claim->dir, claim->reserve_bytes);
    const struct offsite_job *best = NULL;
    for (size_t i = 0; i < drill->jobs_n; i++) {
        const struct offsite_job *job =
            &drill->jobs[((size_t)claim->jobs->row.successes + i) % drill->jobs_n];
        if (job->kind == OFFSITE_VOLUME &&
            job->good.bytes + job->good.files * FILE_BYTES <= room_bytes &&
            (!best || rank_of(claim, job) > rank_of(claim, best)))
            best = job;
    }
    return best;
}

static int restore(struct claim *claim, const struct restic_snapshot *snapshot, const char *entry,
                   struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", claim->dir, entry);
    claim->jobs->step = "restoring a volume";
    if (restic_restore(&claim->repository->restic, snapshot, entry, path, err) < 0)
        return err->code;
    return file_remove_tree(path, err);
}

static int restore_one(struct claim *claim, const struct damage_view *view, struct buf *note,
                       struct err *err)
{
    const struct drill *drill = claim->data;
    const struct offsite_job *job = choose_volume(claim);
    const struct restic_snapshot *snapshot =
        job ? damage_find_snapshot(view, job->good.snapshot) : NULL;
    if (!snapshot) {
        for (size_t i = 0; i < drill->jobs_n; i++)
            if (drill->jobs[i].kind == OFFSITE_VOLUME) {
                buf_printf(note, "; %s has no room to restore a volume", claim->daemon->name);
                break;
            }
        return 0;
    }
    if (restore(claim, snapshot, "data", err) < 0 ||
        (job->good.method == OFFSITE_DUMP && restore(claim, snapshot, "dump", err) < 0)) {
        err_wrap(err, "restore volume %.100s", job->item);
        if (err->reason == REASON_BACKUP_DAMAGED)
            damage_report_restore(claim, view, snapshot->id, err);
        return err->code;
    }
    claim->jobs->end.run.files = job->good.files;
    claim->jobs->end.run.bytes = job->good.bytes;
    buf_printf(note, "; restored volume %s on %s", job->item, claim->daemon->name);
    return 0;
}

static int64_t choose_part(const struct claim *claim)
{
    const struct offsite_job *row = &claim->jobs->row;
    if (row->read_all)
        return DAMAGE_READ_ALL;
    return claim->target.damaged ? claim->target.damage.part : row->successes % DAMAGE_PARTS + 1;
}

static int check_all(struct claim *claim, const struct damage_view *view, struct err *err)
{
    int64_t part = choose_part(claim);
    cleanup_buf struct buf note = BUF_INIT;
    claim->jobs->step = "reading data";
    if (damage_check(claim, view, part, err) < 0)
        return err->code;
    if (part == DAMAGE_READ_ALL)
        buf_puts(&note, "read all data");
    else
        buf_printf(&note, "read part %" PRId64 " of %d of the data", part, DAMAGE_PARTS);
    if (restore_one(claim, view, &note, err) < 0)
        return err->code;
    claim->jobs->end.run.note = buf_take(&note);
    damage_ledger_update(view, &claim->jobs->end.ledger);
    claim->jobs->end.repaired = claim->target.damaged || view->accept_loss;
    return 0;
}

/* Where only snapshots are missing, new backups are intact. */
static bool needs_rescue(const struct offsite_damage *damage)
{
    return !damage->searched || damage->backups_n == 0 ||
           !damage->backups[damage->backups_n - 1].missing;
}

static void create_rescue(struct claim *claim, const struct err *found)
{
    struct drill *drill = claim->data;
    struct offsite_damage *damage = &claim->jobs->end.damage;
    struct err err;
    claim->jobs->step = "creating a rescue repository";
    if (rescue_create(claim, drill->rescue_id, &err) == 0)
        return;
    *drill->rescue_id = '\0';
    if (damage->error) {
        free(damage->error);
        damage->error =
            str_printf("%s; cannot create a rescue repository: %s", found->msg, err.msg);
    }
}

static int work(struct claim *claim, struct err *err)
{
    const struct drill *drill = claim->data;
    struct restic_snapshot *snapshots;
    size_t n;
    claim->current = claim->jobs;
    if (restic_snapshots(&claim->repository->restic, NULL, &snapshots, &n, err) < 0)
        return err->code;
    const struct damage_view view = {.cluster = claim->repository->cluster,
                                     .target = &claim->target,
                                     .jobs = drill->jobs,
                                     .jobs_n = drill->jobs_n,
                                     .snapshots = snapshots,
                                     .snapshots_n = n,
                                     .accept_loss = claim->jobs->row.accept_loss};
    int rv = check_all(claim, &view, err);
    record_free_list(&restic_snapshot_type, snapshots, n);
    if (rv < 0 && err->reason == REASON_BACKUP_DAMAGED && drill->may_rescue &&
        needs_rescue(&claim->jobs->end.damage))
        create_rescue(claim, err);
    return rv;
}

static void add_job(void *arg, const void *row)
{
    const struct claim *claim = arg;
    const struct offsite_job *job = row;
    struct drill *drill = claim->data;
    if (str_equal(job->target, claim->target.name) && *str_or_empty(job->good.snapshot))
        record_copy(&offsite_job_type, job, &LIST_ADD(drill->jobs));
}

static void step(struct claim *claim, const struct err *result)
{
    struct drill *drill = claim->data;
    struct err err = *result, why;
    if (claim->jobs->ended)
        return;
    if (drill && *drill->rescue_id && !claim_is_canceled(claim, &why))
        rescue_add(claim, drill->rescue_id);
    if (drill || claim_is_canceled(claim, &err)) {
        claim_end(claim->jobs, &err);
        return;
    }
    drill = claim->data = mem_alloc(1, sizeof(*drill));
    drill->may_rescue = claim->target.damaged &&
                        reason_parse(claim->jobs->row.failed.reason) == REASON_BACKUP_DAMAGED &&
                        rescue_is_possible(claim);
    store_each(claim->daemon->store, TABLE_OFFSITE_JOB, add_job, claim);
    offsite_items_list(claim->daemon->store, &drill->items, &drill->items_n);
    claim_run(claim, work);
}

static void release(struct claim *claim)
{
    struct drill *drill = claim->data;
    record_free_list(&offsite_job_type, drill->jobs, drill->jobs_n);
    record_free_list(&offsite_item_type, drill->items, drill->items_n);
    free(drill);
}

const struct claim_ops drill_ops = {.step = step, .release = release};
