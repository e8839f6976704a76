/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/volume_backup_steps.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/backup/offsite/database_dump.h"
#include "node/backup/offsite/find_and_copy_databases.h"
#include "node/backup/offsite/inner_mounts.h"
#include "node/common/daemon.h"
#include "node/task/secret_mask.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/volume/backup_staging.h"
#include "store/replication/replication.h"
#include "store/storage/file_volume.h"

#include <poll.h>

enum {
    WAKE_MS = 3000, /* that a sleeper gets to write what its timers have put off */
    WAKE_STEP_MS = 250,
    NOTED_FREEZE_MS = 1000,
};

static char *path_for(const struct claim *claim, const struct capture *c, const char *what)
{
    return str_printf("%s/%td.%s", claim->dir, c->job - claim->jobs, what);
}

/* A replicated volume has a file system of its own, and any call on it may hang. A copy of a
 * user's single file would take its whole directory. */
static bool can_snapshot(const struct claim *claim, const struct item_source *source)
{
    return !source->is_new && replication_uses_directory(&source->volume) &&
           !file_volume_is_in_place(&source->volume) &&
           volume_capture_can_reflink(source->path, claim->dir);
}

static void choose_method(const struct claim *claim, struct capture *c, int64_t *room_bytes)
{
    const struct offsite_item *item = &c->job->item;
    bool has_dump = *str_or_empty(item->dump_service);
    if (item->kind == OFFSITE_VOLUME && can_snapshot(claim, &c->source)) {
        c->method = OFFSITE_SNAPSHOT;
    } else if (has_dump && !c->is_idle && c->source.path) {
        c->method = OFFSITE_DUMP;
    } else if (c->source.is_new) {
        c->method = OFFSITE_NONE;
    } else if (item->stop) {
        const bool is_users_file = file_volume_is_in_place(&c->source.volume);
        int64_t bytes = is_users_file ? 0 : volume_capture_measure(c->source.path);
        c->method = OFFSITE_STOP;
        c->needs_hold = true;
        c->in_place = bytes > *room_bytes || c->source.is_file || is_users_file;
        c->bytes = bytes == INT64_MAX ? 0 : bytes;
        *room_bytes -= c->in_place ? 0 : bytes;
    } else {
        c->method = has_dump ? OFFSITE_STOP : OFFSITE_LIVE;
    }
}

static int check_target(const struct claim *claim, struct err *err)
{
    char id[RESTIC_ID_SIZE];
    if (restic_open(&claim->repository->restic, id, NULL, err) < 0)
        return err->code;
    if (str_equal(id, claim->target.repository_id))
        return 0;
    return err_set_reason(err, ERR_CONFLICT, REASON_NO_REPOSITORY, claim->target.name,
                          "the repository of target %s was replaced: run 'wherry backup target "
                          "set' again",
                          claim->target.name);
}

static int open_source(const struct claim *claim, struct capture *c, struct err *err)
{
    const struct offsite_job *row = &c->job->row;
    struct offsite_run *run = &c->job->end.run;
    if (item_source_open(claim->daemon->runtime, &c->source, err) < 0)
        return err->code;
    if (*c->job->item.entry)
        return 0;
    if (c->source.path && inner_mounts_read(c->source.path, run, err) < 0)
        return err->code;
    const bool is_same_place = row->good.node_id == c->job->item.node_id &&
                               row->good.index > c->source.volume.created_index;
    return is_same_place && !row->accept_loss ? inner_mounts_check(row->item, &row->good, run, err)
                                              : 0;
}

static int verify_source(const struct capture *c, struct err *err)
{
    cleanup_of(offsite_run) struct offsite_run now = {0};
    if (*c->job->item.entry)
        return item_source_verify(&c->source, err);
    if (item_source_verify(&c->source, err) < 0 || inner_mounts_read(c->source.path, &now, err) < 0)
        return err->code;
    return inner_mounts_check(c->job->item.item, &c->job->end.run, &now, err);
}

void capture_wake(struct claim *claim, char *const *sleepers, size_t n)
{
    for (int ms = 0; n > 0 && ms < WAKE_MS && !claim->repository->cancel; ms += WAKE_STEP_MS) {
        for (size_t i = 0; i < n; i++)
            container_use(claim->daemon->runtime, sleepers[i], &(struct err){0});
        poll(NULL, 0, WAKE_STEP_MS);
    }
}

int capture_inspect(struct claim *claim, struct capture *captures, size_t n, struct err *err)
{
    int64_t room_bytes = volume_capture_room(claim->dir, claim->reserve_bytes);
    bool disturbs = false;
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code != 0 || open_source(claim, c, &c->err) < 0)
            continue;
        choose_method(claim, c, &room_bytes);
        /* The check takes a good part of a second, so a freeze or dump is risked once. */
        disturbs |= c->needs_hold || (c->job->row.failures > 0 &&
                                      (c->method == OFFSITE_SNAPSHOT || c->method == OFFSITE_DUMP));
    }
    return disturbs ? check_target(claim, err) : 0;
}

int capture_dump(struct claim *claim, struct capture *c, struct err *err)
{
    cleanup_free char *path = path_for(claim, c, "dump");
    const struct dump dump = {.rt = claim->daemon->runtime,
                              .container = c->container,
                              .mask = c->mask,
                              .command = c->backup.dump,
                              .command_n = c->backup.dump_n,
                              .path = path,
                              .reserve_bytes = claim->reserve_bytes,
                              .max_bytes = c->dump_max_bytes,
                              .deadline_ms = DUMP_DEADLINE_MS,
                              .silence_ms = DUMP_SILENCE_MS,
                              .cancel = &claim->repository->cancel,
                              .bytes = &claim->repository->done_bytes};
    c->time_ms = claim_now_ms(claim);
    claim->repository->total_bytes = 0;
    claim->current = c->job;
    int rv = dump_run(&dump, err);
    claim->current = NULL;
    if (rv == 0)
        c->dump = steal(&path);
    return rv;
}

void capture_copy(struct claim *claim, struct capture *captures, size_t n)
{
    cleanup_free struct volume_capture *frozen = NULL;
    size_t frozen_n = 0;
    int64_t frozen_ms = 0;
    struct err err = {0};
    for (struct capture *c = captures; c < captures + n; c++) {
        bool copies = c->method == OFFSITE_SNAPSHOT || (c->needs_hold && !c->in_place);
        if (c->err.code != 0 || !copies)
            continue;
        c->copy = path_for(claim, c, "data");
        c->time_ms = claim_now_ms(claim);
        const struct volume_capture copy = {.volume = c->job->item.storage,
                                            .from = c->source.path,
                                            .to = c->copy,
                                            .ret_stamps = &c->originals,
                                            .reserve_bytes = claim->reserve_bytes,
                                            .cancel = &claim->repository->cancel};
        if (c->method == OFFSITE_SNAPSHOT)
            ARRAY_ADD(frozen, frozen_n) = copy;
        else if (volume_capture_copy(&copy, &c->err) == 0)
            verify_source(c, &c->err);
    }
    if (frozen_n > 0)
        volume_capture_frozen(claim->daemon->runtime, frozen, frozen_n, &frozen_ms, &err);
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code != 0 || c->method != OFFSITE_SNAPSHOT)
            continue;
        c->err = err;
        c->time_ms = claim_now_ms(claim) - frozen_ms;
        c->job->end.run.paused_ms = frozen_ms;
        if (frozen_ms >= NOTED_FREEZE_MS)
            c->job->end.run.note =
                str_printf("its containers were frozen for %" PRId64 " s", frozen_ms / 1000);
        if (err.code == 0)
            verify_source(c, &c->err);
    }
}

static bool is_read_live(const struct capture *c)
{
    return !c->copy && !c->needs_hold;
}

static int save_snapshot(const struct capture *c, const struct saved_databases *databases,
                         struct err *err)
{
    const struct offsite_item *item = &c->job->item;
    cleanup_free char *path = offsite_path(item->kind, item->item);
    cleanup_free char *method = str_printf("method=%s", offsite_method_names[c->method]);
    cleanup_free char *stack = str_printf("stack=%s", str_or_empty(item->stack));
    cleanup_free char *bytes = str_printf("bytes=%" PRId64, c->bytes);
    cleanup_free char *dump = str_printf("dump=%s", str_or_empty(item->dump_service));
    cleanup_free char *version = str_printf("version=%s", str_or_empty(c->source.file.digest));
    const char *tags[6] = {method};
    size_t n = 1;
    if (*str_or_empty(item->stack))
        tags[n++] = stack;
    if (c->bytes > 0)
        tags[n++] = bytes;
    if (c->dump)
        tags[n++] = dump;
    if (item->kind == OFFSITE_FILE)
        tags[n++] = version;
    struct restic_source sources[3] = {{"data", c->copy ? c->copy : c->source.path}};
    struct restic_backup backup = {.path = path,
                                   .tags = tags,
                                   .sources = sources,
                                   .sources_n = 1,
                                   .overrides = databases->overrides,
                                   .overrides_n = databases->overrides_n,
                                   .only = databases->only,
                                   .only_n = databases->only_n,
                                   .time_ms = c->time_ms,
                                   .originals = c->copy ? &c->originals : NULL,
                                   .is_live = is_read_live(c)};
    if (c->dump)
        sources[backup.sources_n++] = (struct restic_source){"dump", c->dump};
    if (databases->list)
        sources[backup.sources_n++] = (struct restic_source){SQLITE_LIST_ENTRY, databases->list};
    return claim_save(c->job, &backup, err);
}

int capture_upload(struct claim *claim, struct capture *c, struct err *err)
{
    cleanup_free char *dir = path_for(claim, c, "databases");
    cleanup_saved_databases struct saved_databases databases = {0};
    const struct volume_capture files = {.volume = c->job->item.storage,
                                         .from = c->copy ? c->copy : c->source.path,
                                         .to = dir,
                                         .reserve_bytes = claim->reserve_bytes,
                                         .cancel = &claim->repository->cancel};
    c->time_ms = c->time_ms ? c->time_ms : claim_now_ms(claim);
    if (file_remove_tree(dir, err) < 0 || /* of a try that met a stale lock */
        saved_databases_prepare(claim->daemon->runtime, &files, &c->source, is_read_live(c),
                                &databases, err) < 0 ||
        save_snapshot(c, &databases, err) < 0 || (!c->copy && verify_source(c, err) < 0))
        return err->code;
    /* The directory around a single file is not walked, since it may be a whole home directory. */
    if (*str_or_empty(c->source.volume.folder) && !file_volume_is_in_place(&c->source.volume))
        storage_identity_note_backup(claim->daemon->runtime, c->source.use.key, c->time_ms);
    if (!c->dump && saved_databases_lack_wal(&databases))
        c->job->end.run.live_database = str_copy(OFFSITE_WAL_FILE);
    saved_databases_report(&databases, &files, c->method == OFFSITE_LIVE, &c->job->end.run);
    return file_remove_tree(dir, err);
}

void capture_release(struct capture *capture)
{
    item_source_release(&capture->source);
    secret_mask_free(capture->mask);
    record_release(&backup_spec_type, &capture->backup);
    free(capture->copy);
    free(capture->originals.files);
    free(capture->dump);
}
