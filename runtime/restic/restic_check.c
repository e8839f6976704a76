/* SPDX-License-Identifier: Apache-2.0 */
/* Checking a repository. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/restic/restic_damage.h"

enum {
    PARTS_MAX = 256, /* restic's limit */
};

static bool on_finding(void *damage, const char *line)
{
    restic_damage_note(damage, line);
    return false;
}

/* A prune from another machine deletes files that the check has just listed. */
static bool is_being_pruned(const struct restic *r, struct err *err)
{
    cleanup_buf struct buf locks = BUF_INIT;
    cleanup_restic_run struct restic_run run;
    struct err why;
    restic_run_init(&run, r, RESTIC_WRITES | RESTIC_BRIEF, "cat", "config", NULL);
    if (restic_list_files(r, "locks", &locks, &why) < 0 || locks.len == 0 ||
        restic_run(&run, &why) != ERR_BUSY)
        return false;
    *err = why;
    return true;
}

int restic_check(const struct restic *r, int64_t part, int64_t parts,
                 struct restic_affected *ret_affected, struct err *err)
{
    cleanup_of(restic_damage) struct restic_damage damage = {0};
    cleanup_restic_run struct restic_run run;
    /* Without a lock: restic lists the snapshots before the index, so a new one is not missed in
     * part. It starts with an empty cache, in that directory. */
    restic_run_init(&run, r, RESTIC_READS, "check", "--quiet", "--cache-dir=/tmp", NULL);
    if (part < 0 || part > parts || parts > PARTS_MAX)
        return err_set(err, ERR_INVALID,
                       "cannot verify the backups: invalid part of the data to read: part %" PRId64
                       " of %" PRId64,
                       part, parts);
    if (part > 0)
        restic_run_add(&run, "--read-data-subset=%" PRId64 "/%" PRId64, part, parts);
    run.on_error = on_finding;
    run.arg = &damage;
    int rv = restic_run(&run, err);
    if (rv < 0 && err->reason == REASON_BACKUP_DAMAGED && !is_being_pruned(r, err))
        restic_damage_trace(r, &damage, ret_affected);
    return rv < 0 ? err->code : 0;
}
