/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claim (claim.h) that tests the backup of a database
 * (store/offsite/offsite_drill.h). It restores each SQLite file of the last backup and
 * checks it, and loads the dump into a scratch container the way that a restore would.
 *
 * A step that returns ERR_UNSUPPORTED could not test something. That is reported, but is no
 * failure.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "node/backup/offsite/claim.h"
#include "node/backup/offsite/dump.h"
#include "node/backup/offsite/dump_load.h"
#include "node/backup/offsite/item_tasks.h"
#include "node/backup/offsite/saved_databases.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/health/port_check.h"
#include "node/task/secret_mask.h"
#include "runtime/database/clone_container.h"
#include "runtime/database/sqlite_helper.h"
#include "runtime/volume/volume_exchange.h"
#include "store/offsite/offsite_drill.h"
#include "store/storage/storage.h"

#include <limits.h>
#include <poll.h>
#include <sys/stat.h>

enum {
    HEALTHY_MAX_MS = 2 * 60000,
    HEALTH_GAP_MS = 500,
};

struct database_drill {
    struct offsite_job backup;
    struct restic_snapshot snapshot;
    char *directory;          /* that the volume binds, or NULL */
    struct service service;   /* that loads the dump */
    char *container;          /* of one of its tasks; NULL: none runs here */
    struct secret_mask *mask; /* of that container */
    struct health_spec health;
    struct buf note;
};

static int fetch_entry_to(const struct claim *claim, const char *entry, const char *path,
                          struct err *err)
{
    const struct database_drill *drill = claim->data;
    claim->jobs->step = "downloading";
    return restic_restore(&claim->repository->restic, &drill->snapshot, entry, path, err);
}

static int check_room(const struct claim *claim, int64_t bytes, struct err *err)
{
    if (volume_capture_room(claim->dir, claim->reserve_bytes) >= bytes)
        return 0;
    return err_set(err, ERR_UNSUPPORTED, "%s has no room for a copy of the database on its disk",
                   claim->daemon->name);
}

/* Returns @rv, or 0 if that only says that something could not be tested. */
static int excuse(struct claim *claim, int rv, const struct err *err)
{
    struct offsite_run *run = &claim->jobs->end.run;
    if (rv != ERR_UNSUPPORTED && (rv == 0 || err->reason != REASON_NO_SUCH_BACKUP))
        return rv;
    if (!run->untested)
        run->untested = str_copy(err->msg);
    return 0;
}

/* --- SQLite ----------------------------------------------------------------------------------- */

static int check_sqlite_file(struct claim *claim, const char *name, size_t files, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/checked", claim->dir);
    int rv = file_mkdirs(dir, 0700, err);
    for (size_t i = 0; i < files && rv == 0; i++) {
        cleanup_free char *entry = str_printf("data/%s%s", name, sqlite_suffixes[i]);
        cleanup_free char *path =
            str_printf("%s/" SQLITE_HELPER_FILE "%s", dir, sqlite_suffixes[i]);
        rv = fetch_entry_to(claim, entry, path, err);
        if (rv == ERR_NOTFOUND && err->reason == REASON_NONE)
            rv = i > 0 ? 0
                       : err_set(err, ERR_UNSUPPORTED,
                                 "the database file is missing: it was deleted during the backup");
    }
    claim->jobs->step = "checking SQLite databases";
    if (rv == 0)
        rv = sqlite_helper_run(claim->daemon->runtime, SQLITE_TASK_CHECK, dir,
                               &claim->repository->cancel, err);
    if (file_remove_tree(dir, err) < 0)
        return err->code;
    return rv < 0 ? err_wrap(err, "SQLite database %.80s", name) : 0;
}

static int check_sqlite_files(struct claim *claim, struct err *err)
{
    struct database_drill *drill = claim->data;
    cleanup_free char *path = str_printf("%s/" SQLITE_LIST_ENTRY, claim->dir);
    cleanup_buf struct buf list = BUF_INIT;
    struct stat st;
    int64_t checked = 0;
    if (fetch_entry_to(claim, SQLITE_LIST_ENTRY, path, err) < 0)
        return err->code;
    if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT,
                       "the backup is damaged: the list of SQLite databases is not a file");
    if (file_read(path, (size_t)SQLITE_LIST_MAX * PATH_MAX, &list, err) < 0)
        return err->code;
    for (size_t at = 0; at < list.len; at += strlen(list.data + at) + 1) {
        const size_t files = list.data[at] == SQLITE_LIST_WHOLE ? 1 : SQLITE_FILES;
        const int rv = check_sqlite_file(claim, list.data + at + 1, files, err);
        if (excuse(claim, rv, err) < 0)
            return rv;
        checked += rv == 0;
    }
    buf_printf(&drill->note, ", %" PRId64 " SQLite database%s intact", checked, plural(checked));
    return 0;
}

/* --- the dump --------------------------------------------------------------------------------- */

/* Without a network it may never pass its check, and still be able to load the dump. */
static bool becomes_healthy(const struct database_drill *drill, const struct clone_container *s)
{
    const struct health_spec *health = &drill->health;
    cleanup_free const char **argv = mem_alloc(health->test_n + 1, sizeof(*argv));
    const int64_t end_ms = clock_boot_ms() + HEALTHY_MAX_MS;
    for (size_t i = 0; i < health->test_n; i++)
        argv[i] = str_or_empty(health->test[i]);
    if (health->test_n == 0 && health->port == 0)
        return false;
    for (; clock_boot_ms() < end_ms && !*s->data.cancel; poll(NULL, 0, HEALTH_GAP_MS)) {
        cleanup_buf struct buf output = BUF_INIT;
        int code = 1;
        if (health->test_n == 0)
            code = !port_check_is_reachable(s->netns);
        else if (secret_mask_exec(drill->mask, s->rt, s->id, argv, true, HEALTHY_MAX_MS, &output,
                                  &code, &(struct err){0}) < 0)
            return false;
        if (code == 0)
            return true;
    }
    return false;
}

static int load_in_scratch(struct claim *claim, const char *data, struct dump_load load,
                           struct err *err)
{
    const struct database_drill *drill = claim->data;
    cleanup_free char *id = str_printf("drill-%" PRId64, claim->index);
    cleanup_free char *netns = str_printf("%s/netns/%s", claim->daemon->run_dir, id);
    const struct clone_container scratch = {.rt = load.rt,
                                            .id = id,
                                            .netns = netns,
                                            .original = drill->container,
                                            .service = drill->service.name,
                                            .dir = claim->dir,
                                            .data = {.volume = claim->jobs->item.storage,
                                                     .from = drill->directory,
                                                     .to = data,
                                                     .reserve_bytes = claim->reserve_bytes,
                                                     .cancel = load.cancel},
                                            .lifetime_ms = DUMP_DEADLINE_MS};
    _Atomic enum dump_load_task task = LOADER_RUNNING;
    _Atomic int64_t percent = 0;
    load.container = id;
    load.netns = netns;
    load.task = &task;
    load.percent = &percent;
    claim->jobs->step = "loading the dump";
    claim->service_wait_ms = clock_boot_ms();
    int rv = clone_container_start(&scratch, err);
    if (rv < 0)
        secret_mask_error(drill->mask, err);
    if (rv == 0 && !load.data_dir && becomes_healthy(drill, &scratch))
        task = LOADER_HEALTHY;
    if (rv == 0)
        rv = dump_load_run(&load, err);
    if (rv == ERR_FAILED && !load.data_dir && clone_container_missed_network(&scratch)) {
        err->code = ERR_UNSUPPORTED;
        rv = err_wrap(err, "it needs a network, which a drill does not have");
    }
    clone_container_remove(&scratch);
    return rv;
}

static int check_dump(struct claim *claim, struct err *err)
{
    struct database_drill *drill = claim->data;
    cleanup_free char *data = str_printf("%s/data", claim->dir);
    cleanup_free char *dump = str_printf("%s/dump", claim->dir);
    cleanup_free char *database = NULL;
    cleanup_of(dump_loader) struct dump_loader loader = {0};
    struct stat st;
    if (!dump_loader_of(&drill->service.spec.backup, &loader))
        return err_set(err, ERR_UNSUPPORTED,
                       "the volume's service has no 'restore' command to load the dump");
    if (!drill->container)
        return err_set(err, ERR_UNSUPPORTED, "the volume's service is not running");
    if (check_room(claim, 2 * drill->backup.good.bytes, err) < 0 ||
        fetch_entry_to(claim, "data", data, err) < 0 ||
        fetch_entry_to(claim, "dump", dump, err) < 0)
        return err->code;
    if (lstat(data, &st) < 0 || !S_ISDIR(st.st_mode))
        return err_set(err, ERR_UNSUPPORTED, "the volume's data is not a directory in the backup");
    const bool is_known = dump_load_find_databases(data, &database) == 1;
    cleanup_free char *data_dir = is_known ? str_printf("%s/%s", data, database) : NULL;
    if (!is_known && !loader.is_given)
        return err_set(err, ERR_UNSUPPORTED,
                       "the volume contains no database of a supported type, or more than one");
    const struct dump_load load = {.rt = claim->daemon->runtime,
                                   .mask = drill->mask,
                                   .data_dir = data_dir,
                                   .dump = dump,
                                   .loader = &loader,
                                   .cancel = &claim->repository->cancel};
    if ((is_known && volume_exchange_clear(data, database, err) < 0) ||
        load_in_scratch(claim, data, load, err) < 0)
        return err_wrap(err, "load the dump");
    buf_puts(&drill->note, ", dump loaded");
    return 0;
}

/* --- the claim -------------------------------------------------------------------------------- */

static int test_backup(struct claim *claim, struct err *err)
{
    struct database_drill *drill = claim->data;
    const struct offsite_run *good = &drill->backup.good;
    claim->current = claim->jobs;
    buf_printf(&drill->note, "backup %.8s", str_or_empty(good->snapshot));
    if ((good->sqlite_files > 0 && excuse(claim, check_sqlite_files(claim, err), err) < 0) ||
        (good->method == OFFSITE_DUMP && excuse(claim, check_dump(claim, err), err) < 0))
        return err->code;
    claim->jobs->end.run.note = buf_take(&drill->note);
    return 0;
}

static void read_drill(const struct claim *claim, struct database_drill *drill)
{
    struct store *store = claim->daemon->store;
    const struct offsite_item *item = &claim->jobs->item;
    const char *name = offsite_drill_volume(item->kind, item->item);
    const struct agent_view *a = item_tasks_find_dumper(claim->daemon, item, true);
    cleanup_of(volume) struct volume volume = {0};
    offsite_job_find(store, claim->target.name, OFFSITE_VOLUME, name, &drill->backup);
    drill->snapshot.id = str_copy(drill->backup.good.snapshot);
    drill->snapshot.path = offsite_path(OFFSITE_VOLUME, name);
    drill->directory = store_find(store, TABLE_VOLUME, item->storage, &volume) == 0
                           ? storage_key_of_volume(&volume)
                           : storage_key_of_path(item->storage);
    store_find(store, TABLE_SERVICE, str_or_empty(item->dump_service), &drill->service);
    if (!a)
        return;
    drill->container = str_copy(a->id);
    drill->mask = secret_mask_new(claim->daemon, &a->spec);
    record_copy(&health_spec_type, &a->spec.health, &drill->health);
}

static void step_drill(struct claim *claim, const struct err *result)
{
    struct err err = *result;
    if (claim->jobs->ended)
        return;
    if (!*str_or_empty(claim->jobs->item.storage))
        err_set(&err, ERR_UNSUPPORTED, "the volume is no longer in use by any service");
    if (claim_is_canceled(claim, &err) || claim->data || err.code != 0) {
        claim_end(claim->jobs, excuse(claim, err.code, &err) < 0 ? &err : &(struct err){0});
        return;
    }
    claim->data = mem_alloc(1, sizeof(struct database_drill));
    read_drill(claim, claim->data);
    claim_run(claim, test_backup);
}

/* How much a dump becomes once it is loaded is not known beforehand. */
static void watch_room(struct claim *claim)
{
    struct err err;
    if (claim->work && claim->current && check_room(claim, 0, &err) < 0)
        claim_cancel(claim, &err);
}

static void release_drill(struct claim *claim)
{
    struct database_drill *drill = claim->data;
    record_release(&offsite_job_type, &drill->backup);
    record_release(&restic_snapshot_type, &drill->snapshot);
    record_release(&service_type, &drill->service);
    record_release(&health_spec_type, &drill->health);
    buf_release(&drill->note);
    free(drill->directory);
    free(drill->container);
    secret_mask_free(drill->mask);
    free(drill);
}

const struct claim_ops database_drill_ops = {
    .step = step_drill, .watch = watch_room, .release = release_drill};
