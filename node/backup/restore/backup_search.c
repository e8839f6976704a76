/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/backup_search.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "store/storage/slot_data.h"
#include "store/storage/written_file.h"

enum {
    SAME_TIME_MS = 5 * 60000,
};

char *backup_search_item(const char *name, enum offsite_kind *ret_kind)
{
    name = str_or_empty(name);
    *ret_kind = written_file_is_name(name) ? OFFSITE_FILE : OFFSITE_VOLUME;
    const char *generation = slot_volume_is_name(name) ? strchr(strrchr(name, '-'), '.') : NULL;
    if (!generation || strchr(name, '@'))
        return str_copy(name);
    return str_printf("%.*s", (int)(generation - name), name);
}

/* Of backups from about the same time, that of a damaged target is the second choice. */
static int64_t latest_ms(struct store *store, const struct offsite_repository *repository,
                         enum offsite_kind kind, const char *item)
{
    cleanup_of(offsite_job) struct offsite_job job = {0};
    offsite_job_find(store, repository->target.name, kind, item, &job);
    if (job.good.started_ms > 0 && repository->target.damaged)
        return job.good.started_ms - SAME_TIME_MS;
    return job.good.started_ms;
}

int backup_search_init(struct backup_search *search, struct daemon *d,
                       const struct backup_selector *selector, enum offsite_kind kind,
                       const char *item, struct err *err)
{
    const char *wanted = str_or_empty(selector->target);
    struct offsite_repository **list = search->candidates;
    struct offsite_target *targets;
    struct err why;
    size_t n;
    record_copy(&backup_selector_type, selector, &search->selector);
    search->kind = kind;
    search->path = offsite_path(kind, item);
    err_set_reason(&why, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, wanted,
                   *wanted ? "no such backup target: %.64s (see 'wherry backup target ls')"
                           : "%sthere is no backup target: add one with 'wherry backup target set'",
                   wanted);
    store_list(d->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &n);
    for (size_t i = 0; i < n && search->candidates_n < OFFSITE_TARGETS_MAX; i++) {
        struct offsite_repository *repository;
        if ((*wanted && !str_equal(targets[i].name, wanted)) ||
            offsite_repository_open(d, &targets[i], 0, &repository, &why) < 0)
            continue;
        size_t at = search->candidates_n++;
        for (; at > 0 && latest_ms(d->store, list[at - 1], kind, item) <
                             latest_ms(d->store, repository, kind, item);
             at--)
            list[at] = list[at - 1];
        list[at] = repository;
    }
    record_free_list(&offsite_target_type, targets, n);
    if (search->candidates_n == 0)
        *err = why;
    return search->candidates_n == 0 ? why.code : 0;
}

static struct snapshot_selection choice_of(const struct offsite_repository *repository,
                                           const char *path, int64_t at_ms)
{
    return (struct snapshot_selection){.target = &repository->target,
                                       .cluster = repository->cluster,
                                       .path = path,
                                       .at_ms = at_ms};
}

static int search_in(struct backup_search *search, struct offsite_repository *repository,
                     struct err *err)
{
    struct snapshot_selection choice = choice_of(repository, search->path, search->selector.at_ms);
    choice.id = search->selector.snapshot;
    record_free_list(&restic_snapshot_type, steal(&search->snapshots), search->snapshots_n);
    search->snapshots_n = 0;
    if (restic_snapshots(&repository->restic, search->kind == OFFSITE_STATE ? NULL : search->path,
                         &search->snapshots, &search->snapshots_n, err) < 0)
        return err_wrap(err, "target %s", repository->target.name);
    search->repository = repository;
    search->found = snapshot_selection_choose(&choice, search->snapshots, search->snapshots_n, err);
    return search->found ? 0 : err->code;
}

int backup_search_run(struct backup_search *search, struct err *err)
{
    struct err first = {0};
    for (size_t i = 0; i < search->candidates_n; i++) {
        struct err why = {0};
        if (search_in(search, search->candidates[i], &why) == 0)
            return 0;
        /* A target that could not be asked may well have the backup. */
        if (first.code == 0 || first.reason == REASON_NO_SUCH_BACKUP)
            first = why;
    }
    *err = first;
    return first.code;
}

const struct restic_snapshot *backup_search_choose(const struct backup_search *search,
                                                   const char *path, int64_t at_ms)
{
    const struct snapshot_selection choice = choice_of(search->repository, path, at_ms);
    struct err ignored;
    return snapshot_selection_choose(&choice, search->snapshots, search->snapshots_n, &ignored);
}

void backup_search_describe(const struct backup_search *search, struct chosen_backup *ret)
{
    *ret = (struct chosen_backup){.target = str_copy(search->repository->target.name),
                                  .snapshot = str_copy(search->found->id),
                                  .time_ms = search->found->time_ms,
                                  .method = str_copy(restic_snapshot_tag(search->found, "method"))};
}

void backup_search_release(struct backup_search *search)
{
    for (size_t i = 0; i < search->candidates_n; i++)
        offsite_repository_free(search->candidates[i]);
    record_free_list(&restic_snapshot_type, search->snapshots, search->snapshots_n);
    record_release(&backup_selector_type, &search->selector);
    free(search->path);
    *search = (struct backup_search){0};
}
