/* SPDX-License-Identifier: Apache-2.0 */
/* Targets of off-site backups. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"
#include "base/offsite/offsite_access.h"
#include "base/reason.h"
#include "base/time/cron.h"

int apply_offsite_target_get(struct apply *apply, const char *name, struct offsite_target *ret,
                             struct err *err)
{
    name = str_or_empty(name);
    if (store_find(apply->store, TABLE_OFFSITE_TARGET, name, ret) == 0)
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, name,
                          "no such backup target: %.64s (see 'wherry backup target ls')", name);
}

int apply_offsite_schedule_check(const char *schedule, struct err *err)
{
    struct cron cron;
    schedule = str_or_empty(schedule);
    if (!*schedule || str_equal(schedule, OFFSITE_OFF))
        return 0;
    if (strlen(schedule) > SCHEDULE_MAX)
        return err_set(err, ERR_TOOBIG, "the backup schedule is too long (limit %d characters)",
                       SCHEDULE_MAX);
    return cron_parse(schedule, &cron, err) < 0 ? err_wrap(err, "invalid backup schedule") : 0;
}

static int check_settings(const struct offsite_settings *s, struct err *err)
{
    const struct offsite_retention *k = &s->keep;
    const int64_t counts[] = {k->hourly, k->daily, k->weekly, k->monthly};
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
        if (counts[i] < 0 || counts[i] > BACKUP_KEEP_MAX)
            return err_set(err, ERR_INVALID, "the number of backups to keep must be 0 to %d",
                           BACKUP_KEEP_MAX);
    if (k->hourly + k->daily + k->weekly + k->monthly == 0)
        return err_set(err, ERR_INVALID,
                       "the numbers of backups to keep are all 0: keep at least one backup");
    if (s->limit_bytes < 0 || strlen(str_or_empty(s->zone)) > TIME_ZONE_MAX)
        return err_set(err, ERR_INVALID, "invalid bandwidth limit or time zone");
    return apply_offsite_schedule_check(s->schedule, err);
}

static int check_target(struct apply *apply, const struct offsite_target *t, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (!name_is_valid(str_or_empty(t->name)))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use lowercase letters, digits and '-'",
                       str_or_empty(t->name));
    if (strlen(str_or_empty(t->url)) > OFFSITE_URL_MAX ||
        t->access.data.len > (size_t)2 * OFFSITE_ACCESS_MAX)
        return err_set(err, ERR_TOOBIG, "the target's URL or credentials are too large");
    if (check_settings(&t->settings, err) < 0 ||
        apply_get(apply, TABLE_CLUSTER, 1, &cluster, err) < 0)
        return err->code;
    if (t->access.generation != cluster.keys.generation)
        return err_set(err, ERR_CONFLICT, "the cluster key was changed concurrently; try again");
    return 0;
}

/* Two targets would prune one repository beside each other's backups. */
static int check_unique(struct apply *apply, const struct offsite_target *t, struct err *err)
{
    struct offsite_target *rows;
    size_t n, others = 0;
    int rv = 0;
    store_list(apply->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (str_equal(rows[i].name, t->name))
            continue;
        others++;
        if (str_equal(rows[i].repository_id, t->repository_id))
            rv = err_set(err, ERR_EXISTS, "backup target %s already uses this repository",
                         rows[i].name);
    }
    record_free_list(&offsite_target_type, rows, n);
    if (others >= OFFSITE_TARGETS_MAX)
        return err_set(err, ERR_TOOBIG, "too many backup targets (limit %d)", OFFSITE_TARGETS_MAX);
    return rv;
}

static int delete_jobs(struct apply *apply, const char *target, struct err *err)
{
    struct offsite_job *rows;
    size_t n;
    if (apply_offsite_restore_reads(apply, target))
        return err_set(err, ERR_BUSY,
                       "cannot remove or replace backup target %s while a restore is reading from "
                       "it: wait, or cancel the restore",
                       target);
    store_list(apply->store, TABLE_OFFSITE_JOB, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(rows[i].target, target))
            apply_delete(apply, TABLE_OFFSITE_JOB, rows[i].id);
    record_free_list(&offsite_job_type, rows, n);
    return 0;
}

int apply_offsite_set(struct apply *apply, const struct change_offsite_set *change, struct err *err)
{
    const struct offsite_target *given = &change->target;
    cleanup_of(offsite_target) struct offsite_target old = {0};
    if (check_target(apply, given, err) < 0 || check_unique(apply, given, err) < 0)
        return err->code;
    bool exists = store_find(apply->store, TABLE_OFFSITE_TARGET, given->name, &old) == 0;
    struct offsite_target row = old; /* borrows */
    if (!exists || !str_equal(old.repository_id, given->repository_id)) {
        if (delete_jobs(apply, given->name, err) < 0)
            return err->code;
        row = (struct offsite_target){.id = exists ? old.id : apply_next_id(apply),
                                      .created_ms = apply->now_ms,
                                      .created_index = old.created_index};
    }
    row.name = given->name;
    row.url = given->url;
    row.repository_id = given->repository_id;
    row.access = given->access;
    row.settings = given->settings;
    apply->made = row.id;
    apply_put(apply, TABLE_OFFSITE_TARGET, &row);
    apply_event(apply, "cluster", row.name, "backup target %s", exists ? "changed" : "added");
    return 0;
}

int apply_offsite_remove(struct apply *apply, const struct change_offsite_remove *change,
                         struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target row = {0};
    if (apply_offsite_target_get(apply, change->name, &row, err) < 0 ||
        delete_jobs(apply, row.name, err) < 0)
        return err->code;
    apply_delete(apply, TABLE_OFFSITE_TARGET, row.id);
    apply_event(apply, "cluster", row.name, "backup target removed");
    return 0;
}

void apply_offsite_targets_clear_ledgers(struct apply *apply)
{
    struct offsite_target *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        record_release(&offsite_ledger_type, &rows[i].ledger);
        apply_put(apply, TABLE_OFFSITE_TARGET, &rows[i]);
    }
    record_free_list(&offsite_target_type, rows, n);
}
