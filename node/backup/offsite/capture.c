/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/capture.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/backup/offsite/dump.h"
#include "node/backup/offsite/inner_mounts.h"
#include "node/common/daemon.h"
#include "node/task/secret_mask.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/moment/view.h"
#include "runtime/volume/volume_capture.h"
#include "store/replication/replication.h"
#include "store/storage/file_volume.h"
#include "store/storage/slot_data.h"

#include <poll.h>
#include <sys/param.h>

enum {
    WAKE_MS = 3000, /* that a sleeper gets to write what its timers have put off */
    WAKE_STEP_MS = 250,
    NOTED_FREEZE_MS = 1000,
    CLOCK_ERROR_MS = 2000, /* between the cluster's clock and the times of files */
};

static char *path_for(const struct claim *claim, const struct capture *c, const char *what)
{
    return str_printf("%s/%td.%s", claim->dir, c->job - claim->jobs, what);
}

/* A replicated volume has a file system of its own, and any call on it may hang. A copy of a
 * user's single file would take its whole directory. */
static bool can_reflink(const struct claim *claim, const struct capture *c)
{
    const struct item_source *source = &c->source;
    return c->job->item.kind == OFFSITE_VOLUME && !source->is_new &&
           c->job->end.run.mounts_n == 0 && replication_uses_directory(&source->volume) &&
           !file_volume_is_in_place(&source->volume) &&
           volume_capture_can_reflink(source->path, claim->dir);
}

static void choose_method(struct capture *c, int64_t *room_bytes)
{
    const struct offsite_item *item = &c->job->item;
    bool has_dump = *str_or_empty(item->dump_service);
    if (c->uses_reflinks) {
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
        c->method = has_dump ? OFFSITE_STOP : OFFSITE_SNAPSHOT;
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

/* --- moments ---------------------------------------------------------------------------------- */

/* The time of this node's clock before which the last backup has all changes, or 0. */
static int64_t last_backup_ms(const struct claim *claim, const struct capture *c)
{
    const struct offsite_run *good = &c->job->row.good;
    const int64_t age_ms = claim_now_ms(claim) - good->started_ms;
    if (good->node_id != claim->daemon->id || good->index <= c->source.volume.created_index ||
        !*str_or_empty(good->snapshot) || age_ms < 0 || claim_reads_all(c->job))
        return 0;
    return clock_wall_ms() - age_ms - CLOCK_ERROR_MS;
}

static struct volume_capture files_of(const struct claim *claim, const struct capture *c,
                                      const char *to)
{
    return (struct volume_capture){.volume = c->job->item.storage,
                                   .from = c->source.path,
                                   .to = to,
                                   .reserve_bytes = claim->reserve_bytes,
                                   .cancel = &claim->repository->cancel};
}

static char *find_obstacle(void *arg)
{
    const struct capture *c = arg;
    return sqlite_copies_find_obstacle(c->source.path, &c->databases.scan);
}

static void survey(struct capture *c)
{
    struct err err;
    if (moment_survey(c->moment, &err) == 0)
        return;
    moment_free(steal(&c->moment));
    c->has_view = false;
    free(c->obstacle);
    c->obstacle = str_copy(err.msg);
}

/* Without a view, and beside a dump, only SQLite databases are captured. */
static bool captures_all(const struct capture *c)
{
    return c->has_view && c->method == OFFSITE_SNAPSHOT;
}

static void begin_moment(const struct claim *claim, struct capture *c)
{
    struct err err;
    c->has_view = view_check(&err) == 0;
    if (!c->has_view)
        c->obstacle = str_printf("this node cannot use FUSE: %s", err.msg);
    c->shadows = path_for(claim, c, "shadows");
    c->moment = moment_new(&(struct moment_request){
        .capture = files_of(claim, c, c->shadows),
        .only = c->only,
        .only_n = c->only_n,
        .since_ms = captures_all(c) ? last_backup_ms(claim, c) : MOMENT_ONLY_KEPT,
        .find_obstacle = find_obstacle,
        .arg = c});
    survey(c);
}

static void note_pause(struct capture *c, int64_t paused_ms)
{
    struct offsite_run *run = &c->job->end.run;
    run->paused_ms = MAX(run->paused_ms, paused_ms);
    if (run->paused_ms < NOTED_FREEZE_MS)
        return;
    free(run->note);
    run->note = str_printf("its containers were frozen for %" PRId64 " s", run->paused_ms / 1000);
}

/* Unless @is_fresh is set, time has passed since the surveys. */
static void take_moments(struct claim *claim, struct capture *captures, size_t n, bool is_fresh)
{
    cleanup_free struct moment **moments = mem_alloc(n, sizeof(struct moment *));
    cleanup_free bool *is_taken = mem_alloc(n, sizeof(*is_taken));
    size_t moments_n = 0;
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code == 0 && c->moment && !is_fresh)
            survey(c);
        if (c->err.code != 0 || !c->moment)
            continue;
        saved_databases_find(&c->databases, moment_listing(c->moment), &claim->repository->cancel);
        is_taken[c - captures] =
            sqlite_copies_prepare(c->moment, &c->databases.scan) || captures_all(c);
        if (is_taken[c - captures])
            moments[moments_n++] = c->moment;
    }
    const int64_t paused_ms =
        moments_n > 0 ? moment_take(claim->daemon->runtime, moments, moments_n) : 0;
    for (struct capture *c = captures; c < captures + n; c++) {
        cleanup_free char *dir = path_for(claim, c, "databases");
        const struct volume_capture files = files_of(claim, c, dir);
        if (!is_taken[c - captures])
            continue;
        note_pause(c, paused_ms);
        c->bytes = captures_all(c) ? listing_bytes(moment_listing(c->moment)) : 0;
        if (!c->dump)
            c->time_ms = claim_now_ms(claim) - moment_age_ms(c->moment);
        if (file_remove_tree(dir, &c->err) == 0)
            saved_databases_copy(&c->databases, claim->daemon->runtime, c->moment, &files,
                                 c->has_view);
    }
}

/* --- the steps -------------------------------------------------------------------------------- */

void capture_wake(struct claim *claim, char *const *sleepers, size_t n)
{
    for (int ms = 0; n > 0 && ms < WAKE_MS && !claim->repository->cancel; ms += WAKE_STEP_MS) {
        for (size_t i = 0; i < n; i++)
            idle_sleep_use(claim->daemon->runtime, sleepers[i], &(struct err){0});
        poll(NULL, 0, WAKE_STEP_MS);
    }
}

static void name_single_file(struct capture *c)
{
    static const char *const suffixes[] = {"", "-wal", "-shm", "-journal"};
    for (size_t i = c->only_n; *c->job->item.entry && i < ARRAY_SIZE(suffixes); i++)
        LIST_ADD(c->only) = str_printf("%s%s", c->job->item.entry, suffixes[i]);
}

/* One pause must serve all volumes, so they use reflinks only if none needs a moment. */
static void choose_methods(const struct claim *claim, struct capture *captures, size_t n)
{
    int64_t room_bytes = volume_capture_room(claim->dir, claim->reserve_bytes);
    bool needs_moment = false;
    for (struct capture *c = captures; c < captures + n; c++) {
        const struct offsite_item *item = &c->job->item;
        if (c->err.code != 0 || open_source(claim, c, &c->err) < 0)
            continue;
        name_single_file(c);
        c->uses_reflinks = can_reflink(claim, c);
        needs_moment |= !c->uses_reflinks && !c->source.is_new && !item->stop &&
                        !*str_or_empty(item->dump_service);
    }
    for (struct capture *c = captures; c < captures + n; c++) {
        const bool has_reflinks = c->uses_reflinks;
        if (c->err.code != 0)
            continue;
        choose_method(c, &room_bytes);
        c->uses_reflinks = has_reflinks && !needs_moment;
    }
}

static void recall_databases(const struct claim *claim, struct capture *c)
{
    const struct offsite_job *row = &c->job->row;
    cleanup_free char *path = offsite_path(c->job->item.kind, c->job->item.item);
    if (!row->accept_loss)
        saved_databases_recall(&c->databases, &claim->repository->restic, path, &row->good,
                               last_backup_ms(claim, c));
}

int capture_inspect(struct claim *claim, struct capture *captures, size_t n, struct err *err)
{
    bool disturbs = false;
    if (restic_check_room(&claim->repository->restic, err) < 0)
        return err->code;
    choose_methods(claim, captures, n);
    /* The check takes a good part of a second, so a freeze or dump is risked once. */
    for (struct capture *c = captures; c < captures + n; c++)
        disturbs |= c->needs_hold || (c->job->row.failures > 0 &&
                                      (c->method == OFFSITE_SNAPSHOT || c->method == OFFSITE_DUMP));
    if (disturbs && check_target(claim, err) < 0)
        return err->code;
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code != 0 || c->method == OFFSITE_NONE)
            continue;
        recall_databases(claim, c);
        if (c->uses_reflinks || c->needs_hold || c->source.is_new)
            continue;
        begin_moment(claim, c);
        c->needs_draft = captures_all(c) && moment_needs_draft(c->moment);
    }
    return 0;
}

void capture_forgo_dump(struct claim *claim, struct capture *c)
{
    moment_free(steal(&c->moment));
    free(steal(&c->shadows));
    free(steal(&c->obstacle));
    c->method = OFFSITE_SNAPSHOT;
    begin_moment(claim, c);
    c->needs_draft = captures_all(c) && moment_needs_draft(c->moment);
    c->lacks_dump = true;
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

static void copy_stopped(struct claim *claim, struct capture *c)
{
    c->copy = path_for(claim, c, "data");
    c->time_ms = claim_now_ms(claim);
    struct volume_capture copy = files_of(claim, c, c->copy);
    copy.ret_stamps = &c->originals;
    if (volume_capture_copy(&copy, &c->err) == 0)
        verify_source(c, &c->err);
}

/* If that fails, the volumes get moments instead. */
static void copy_with_reflinks(struct claim *claim, struct capture *captures, size_t n)
{
    cleanup_free struct volume_capture *copies = mem_alloc(n, sizeof(*copies));
    size_t copies_n = 0;
    int64_t frozen_ms = 0;
    struct err err = {0};
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code != 0 || !c->uses_reflinks)
            continue;
        c->copy = path_for(claim, c, "data");
        copies[copies_n] = files_of(claim, c, c->copy);
        copies[copies_n++].ret_stamps = &c->originals;
    }
    if (copies_n == 0)
        return;
    const int rv =
        volume_capture_frozen(claim->daemon->runtime, copies, copies_n, &frozen_ms, &err);
    for (struct capture *c = captures; c < captures + n; c++) {
        if (c->err.code != 0 || !c->uses_reflinks)
            continue;
        note_pause(c, frozen_ms);
        c->time_ms = claim_now_ms(claim) - frozen_ms;
        if (rv == 0) {
            verify_source(c, &c->err);
        } else if (rv == ERR_CANCELED) {
            c->err = err;
        } else if (file_remove_tree(c->copy, &c->err) == 0) {
            log_info("backup", "volume %s is saved without reflinks: %s", c->job->item.item,
                     err.msg);
            free(steal(&c->copy));
            begin_moment(claim, c);
        }
    }
}

void capture_copy(struct claim *claim, struct capture *captures, size_t n)
{
    bool is_fresh = true;
    for (struct capture *c = captures; c < captures + n; c++) {
        is_fresh &=
            !c->draft_id && !c->dump && !c->lacks_dump && !c->needs_hold && !c->uses_reflinks;
        if (c->err.code == 0 && c->needs_hold && !c->in_place)
            copy_stopped(claim, c);
    }
    copy_with_reflinks(claim, captures, n);
    take_moments(claim, captures, n, is_fresh);
}

static int save_snapshot(const struct claim *claim, const struct capture *c,
                         enum offsite_method saved_as, struct err *err)
{
    const struct saved_databases *databases = &c->databases;
    const struct offsite_item *item = &c->job->item;
    cleanup_free char *path = offsite_path(item->kind, item->item);
    cleanup_free char *method = str_printf("method=%s", offsite_method_names[saved_as]);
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
                                   .moment = c->has_view ? c->moment : NULL,
                                   .draft_id = c->draft_id,
                                   .only = c->only,
                                   .only_n = c->only_n,
                                   .time_ms = c->time_ms,
                                   .originals = c->copy ? &c->originals : NULL,
                                   .is_live = !c->copy && !c->needs_hold};
    if (c->dump)
        sources[backup.sources_n++] = (struct restic_source){"dump", c->dump};
    if (databases->list)
        sources[backup.sources_n++] = (struct restic_source){SQLITE_LIST_ENTRY, databases->list};
    const int rv = claim_save(c->job, &backup, err);
    /* Even a snapshot that is rejected can be the latest one that a restored cluster finds. */
    const char *key = slot_volume_is_name(item->storage) ? item->storage : c->source.use.key;
    if (key && (rv == 0 || c->job->end.rejected))
        storage_identity_confirm(claim->daemon->runtime, key, c->time_ms);
    return rv;
}

int capture_draft(struct claim *claim, struct capture *c, struct err *err)
{
    c->time_ms = claim_now_ms(claim);
    moment_begin_draft(c->moment);
    if (save_snapshot(claim, c, OFFSITE_LIVE, err) < 0)
        return err->code;
    moment_end_draft(c->moment);
    c->draft_id = str_copy(c->job->end.run.snapshot);
    c->needs_draft = false;
    claim_reject(c->job);
    return 0;
}

/* Only a moment has listed the files so far. */
static void find_databases_at_rest(const struct claim *claim, struct capture *c)
{
    const struct listing_request request = {
        .path = c->copy ? c->copy : c->source.path, .only = c->only, .only_n = c->only_n};
    struct listing *listing = NULL;
    if ((c->copy || c->needs_hold) && listing_read(&request, &listing, &(struct err){0}) == 0)
        saved_databases_find(&c->databases, listing, &claim->repository->cancel);
    listing_free(listing);
}

/* Returns true if the snapshot must not be labeled as being of one moment. */
static bool is_live(const struct capture *c)
{
    return c->method == OFFSITE_SNAPSHOT && !c->copy && (!c->has_view || moment_flaw(c->moment));
}

/* The label is given before the files are read, so a flaw that shows then takes another snapshot.
 * That one uploads nothing new. */
static int save_files(const struct claim *claim, struct capture *c, struct err *err)
{
    struct offsite_run *run = &c->job->end.run;
    if (!is_live(c) && save_snapshot(claim, c, c->method, err) < 0)
        return err->code;
    if (!is_live(c))
        return 0;
    claim_reject(c->job);
    if (save_snapshot(claim, c, OFFSITE_LIVE, err) < 0)
        return err->code;
    if (c->has_view)
        run->inconsistency = str_copy(moment_flaw(c->moment));
    else if (!c->moment || moment_has_changed(c->moment))
        run->inconsistency = str_copy(c->obstacle);
    return 0;
}

int capture_upload(struct claim *claim, struct capture *c, struct err *err)
{
    cleanup_free char *dir = path_for(claim, c, "databases");
    struct offsite_run *run = &c->job->end.run;
    c->time_ms = c->time_ms ? c->time_ms : claim_now_ms(claim);
    find_databases_at_rest(claim, c);
    if (saved_databases_list(&c->databases, dir, err) < 0 || save_files(claim, c, err) < 0 ||
        (!c->copy && verify_source(c, err) < 0))
        return err->code;
    c->is_live = is_live(c);
    moment_free(steal(&c->moment));
    /* The directory around a single file is not walked, since it may be a whole home directory. */
    if (*str_or_empty(c->source.volume.folder) && !file_volume_is_in_place(&c->source.volume))
        storage_identity_note_backup(claim->daemon->runtime, c->source.use.key, c->time_ms);
    if (!c->dump && saved_databases_lack_wal(&c->databases, &c->source))
        run->live_database = str_copy(OFFSITE_WAL_FILE);
    run->files -= c->databases.list != NULL;
    run->bytes -= c->databases.list_bytes;
    run->sqlite_files = (int64_t)c->databases.scan.list_n;
    if (c->shadows && file_remove_tree(c->shadows, err) < 0)
        return err->code;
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
    moment_free(capture->moment);
    saved_databases_release(&capture->databases);
    for (size_t i = 0; i < capture->only_n; i++)
        free(capture->only[i]);
    free(capture->only);
    free(capture->shadows);
    free(capture->draft_id);
    free(capture->obstacle);
}
