/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim of the drill. It checks that the last good backups exist, reads a part of the
 * repository's data, and restores one volume. The part and the volume are other ones each time.
 */
#include "base/base.h"
#include "base/file.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/offsite/claim.h"
#include "runtime/volume/volume_capture.h"

enum {
    PARTS = 13,        /* weekly drills read all data in a quarter of a year */
    FILE_BYTES = 4096, /* that a file takes beyond its size */
};

struct drill {
    struct offsite_job *jobs; /* those of the target that have a good snapshot */
    size_t jobs_n;
};

static const struct restic_snapshot *find(const struct restic_snapshot *snapshots, size_t n,
                                          const char *id)
{
    for (size_t i = 0; i < n; i++)
        if (str_starts(snapshots[i].id, id))
            return &snapshots[i];
    return NULL;
}

static bool is_candidate(const struct claim *claim, const struct offsite_job *job, bool away,
                         int64_t room_bytes)
{
    return job->kind == OFFSITE_VOLUME && (job->good.node_id != claim->daemon->id) == away &&
           job->good.bytes + job->good.files * FILE_BYTES <= room_bytes;
}

/* A volume of another node if one fits here, else one of this node. NULL: none fits. */
static const struct offsite_job *choose_volume(const struct claim *claim)
{
    const struct drill *drill = claim->data;
    int64_t room_bytes = volume_capture_room(claim->dir, claim->reserve_bytes);
    for (int away = 1; away >= 0; away--)
        for (size_t i = 0; i < drill->jobs_n; i++) {
            size_t turn = ((size_t)claim->jobs->row.successes + i) % drill->jobs_n;
            if (is_candidate(claim, &drill->jobs[turn], away, room_bytes))
                return &drill->jobs[turn];
        }
    return NULL;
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

static int restore_one(struct claim *claim, const struct restic_snapshot *snapshots, size_t n,
                       struct buf *note, struct err *err)
{
    const struct drill *drill = claim->data;
    const struct offsite_job *job = choose_volume(claim);
    const struct restic_snapshot *snapshot = job ? find(snapshots, n, job->good.snapshot) : NULL;
    if (!snapshot) {
        for (size_t i = 0; i < drill->jobs_n; i++)
            if (drill->jobs[i].kind == OFFSITE_VOLUME) {
                buf_printf(note, "; %s has no room to restore a volume", claim->daemon->name);
                break;
            }
        return 0;
    }
    if (restore(claim, snapshot, "data", err) < 0 ||
        (job->good.method == OFFSITE_DUMP && restore(claim, snapshot, "dump", err) < 0))
        return err_wrap(err, "restore volume %.100s", job->item);
    claim->jobs->end.run.files = job->good.files;
    claim->jobs->end.run.bytes = job->good.bytes;
    buf_printf(note, "; restored volume %s on %s", job->item, claim->daemon->name);
    return 0;
}

static int check_all(struct claim *claim, const struct restic_snapshot *snapshots, size_t n,
                     struct err *err)
{
    const struct drill *drill = claim->data;
    const struct offsite_job *row = &claim->jobs->row;
    int64_t parts = row->read_all ? 1 : PARTS, part = row->successes % parts + 1;
    cleanup_buf struct buf note = BUF_INIT;
    for (size_t i = 0; i < drill->jobs_n; i++) {
        const struct offsite_job *job = &drill->jobs[i];
        if (!find(snapshots, n, job->good.snapshot))
            return err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, job->item,
                                  "the last backup of %.100s is no longer in the repository",
                                  job->kind == OFFSITE_STATE ? "the state" : job->item);
    }
    claim->jobs->step = "reading data";
    if (restic_check(&claim->repository->restic, part, parts, err) < 0)
        return err->code;
    if (parts == 1)
        buf_puts(&note, "read all data");
    else
        buf_printf(&note, "read part %" PRId64 " of %" PRId64 " of the data", part, parts);
    if (restore_one(claim, snapshots, n, &note, err) < 0)
        return err->code;
    claim->jobs->end.run.note = buf_take(&note);
    return 0;
}

static int work(struct claim *claim, struct err *err)
{
    struct restic_snapshot *snapshots;
    size_t n;
    claim->current = claim->jobs;
    if (restic_snapshots(&claim->repository->restic, NULL, &snapshots, &n, err) < 0)
        return err->code;
    int rv = check_all(claim, snapshots, n, err);
    record_free_list(&restic_snapshot_type, snapshots, n);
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
    struct err err = *result;
    if (claim->jobs->ended)
        return;
    if (claim->data || claim_is_canceled(claim, &err)) {
        claim_end(claim->jobs, &err);
        return;
    }
    claim->data = mem_alloc(1, sizeof(struct drill));
    store_each(claim->daemon->store, TABLE_OFFSITE_JOB, add_job, claim);
    claim_run(claim, work);
}

static void release(struct claim *claim)
{
    struct drill *drill = claim->data;
    record_free_list(&offsite_job_type, drill->jobs, drill->jobs_n);
    free(drill);
}

const struct claim_ops drill_ops = {.step = step, .release = release};
