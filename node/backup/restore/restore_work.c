/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/restore_work.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/backup/offsite/dump_load.h"
#include "node/backup/restore/dump_settings.h"
#include "node/backup/restore/restore_origin.h"
#include "node/backup/restore/restore_room.h"
#include "node/backup/state/offsite_file.h"
#include "node/backup/state/offsite_image.h"
#include "runtime/common/tree_copy.h"
#include "runtime/common/tree_size.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/restic/restic_layout.h"
#include "runtime/volume/annex.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/immutable_files.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"
#include "runtime/volume/volume_exchange.h"
#include "runtime/volume/volume_replace.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_path.h"
#include "store/replication/replication.h"
#include "store/storage/file_volume.h"
#include "store/storage/storage.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define WORK_DIRS ".restores"
#define FETCHED   "fetched"
#define FINISHED  "finished"
#define DUMP      "dump"
#define ENTRY     "entry"
#define ALL       "all"
#define PRISTINE  "pristine"
#define SETTINGS  "settings"
#define ANNEX     "annex"
#define STARTED   "started"

char *restore_work_name(const struct data_operation *row)
{
    const char *storage = *str_or_empty(row->storage) ? row->storage : "files";
    if (offsite_path_is_item(storage))
        storage = "host-path";
    return str_printf("%.98s" VOLUME_REPLACED "%" PRId64, storage, row->id);
}

static char *work_dir(const struct runtime *rt, const char *name)
{
    cleanup_free char *top = volume_folder(rt, WORK_DIRS);
    return *name ? str_printf("%s/%s", top, name) : steal(&top);
}

/* The path of @file in the work directory; with "", of that itself. */
static char *path_of(const struct restore_work *work, const char *file)
{
    cleanup_free char *name = restore_work_name(&work->in.row);
    cleanup_free char *dir = work_dir(work->rt, name);
    return *file ? str_printf("%s/%s", dir, file) : steal(&dir);
}

static bool has(const struct restore_work *work, const char *file)
{
    cleanup_free char *path = path_of(work, file);
    return file_exists(path);
}

static int mark(const struct restore_work *work, const char *file, const char *text,
                struct err *err)
{
    cleanup_free char *path = path_of(work, file);
    return file_write(path, text, strlen(text), 0600, err);
}

static char *key_of(const struct restore_work *work)
{
    if (slot_volume_is_name(str_or_empty(work->in.row.storage)))
        return str_copy(work->in.row.storage);
    return work->in.volume.id ? storage_key_of_volume(&work->in.volume)
                              : storage_key_of_path(work->in.row.storage);
}

/* The only entry of the destination that is replaced; "": all of it. */
static const char *replaced_entry(const struct restore_input *in)
{
    const bool is_given = *str_or_empty(in->row.entry);
    return str_or_empty(!is_given && file_volume_is_in_place(&in->volume) ? in->entry
                                                                          : in->row.entry);
}

/* --- where the files are ---------------------------------------------------------------------- */

/* Returns NULL if the work directory @dir has the files itself. */
static char *annex_of(const char *dir)
{
    cleanup_free char *noted = str_printf("%s/" ANNEX, dir);
    cleanup_buf struct buf path = BUF_INIT;
    return file_read(noted, PATH_MAX, &path, &(struct err){0}) == 0 && path.len > 0
               ? buf_take(&path)
               : NULL;
}

/* A directory that is reached through its descriptor, so that it cannot be replaced by a link. */
struct pinned {
    int fd;
    char path[32];
};

static void unpin(struct pinned *pinned)
{
    cleanup_close_fn(&pinned->fd);
}
#define cleanup_pinned __attribute__((cleanup(unpin)))

static int pin(int fd, struct pinned *ret)
{
    ret->fd = fd;
    snprintf(ret->path, sizeof(ret->path), "/proc/self/fd/%d/.", fd);
    return fd;
}

/* Open the directory that has new/ and old/ for the work directory @dir. */
static int open_store(const char *dir, struct pinned *ret, struct err *err)
{
    cleanup_free char *annex = annex_of(dir);
    if (annex)
        return pin(annex_open(annex, err), ret) < 0 ? err->code : 0;
    return pin(open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC), ret) < 0
               ? err_errno(err, errno, "open %s", dir)
               : 0;
}

/* Open @name in that directory. It is created with @mode unless that is 0. */
static int open_in_store(const struct restore_work *work, const char *name, mode_t mode,
                         struct pinned *ret, struct err *err)
{
    cleanup_free char *dir = path_of(work, "");
    cleanup_pinned struct pinned store = {.fd = -1};
    if (open_store(dir, &store, err) < 0)
        return err->code;
    if (mode != 0 && mkdirat(store.fd, name, mode) == 0 &&
        (fchmodat(store.fd, name, mode, AT_SYMLINK_NOFOLLOW) < 0 || fsync(store.fd) < 0))
        return err_errno(err, errno, "create a directory for the new files");
    if (pin(openat(store.fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), ret) >= 0)
        return 0;
    return mode == 0 && (errno == ENOTDIR || errno == ELOOP)
               ? err_set(err, ERR_INVALID,
                         "cannot restore this backup in place, because it is a single file: "
                         "download it with 'wherry backup get'")
               : err_errno(err, errno, "open the directory of the new files");
}

/* Without its annex, whose disk may be unmounted, it cannot be ruled out. */
static bool has_old_files(const char *dir)
{
    cleanup_pinned struct pinned store = {.fd = -1};
    cleanup_free char *finished = str_printf("%s/" FINISHED, dir);
    if (open_store(dir, &store, &(struct err){0}) < 0)
        return volume_exchange_has_begun(dir) && !file_exists(finished);
    cleanup_free char *old = str_printf("%s/" VOLUME_EXCHANGE_OLD, store.path);
    return files_count(old, 1) > 0;
}

/* --- the end ---------------------------------------------------------------------------------- */

static int keep_old(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *dir = work_dir(rt, name);
    cleanup_free char *old = str_printf("%s/" VOLUME_EXCHANGE_OLD, dir);
    cleanup_free char *annex = annex_of(dir);
    cleanup_free char *kept = volume_folder(rt, name);
    if (!has_old_files(dir))
        return 0;
    return annex ? annex_link(annex, kept, err) : volume_adopt_directory(rt, old, name, err);
}

/* Delete all of the annex but the old files. */
static int clear_annex(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *dir = work_dir(rt, name);
    cleanup_free char *annex = annex_of(dir);
    cleanup_free char *kept = volume_folder(rt, name);
    cleanup_free char *linked = annex_of_link(kept);
    if (!annex)
        return 0;
    if (!str_equal(linked, annex))
        return has_old_files(dir)
                   ? err_set(err, ERR_EXISTS, "cannot keep the old files of %.100s as %.100s",
                             annex, name)
                   : annex_remove(annex, err);
    cleanup_close int fd = annex_open(annex, &(struct err){0});
    struct dirent **names = NULL;
    const int n = fd < 0 ? 0 : scandirat(fd, ".", &names, NULL, NULL);
    int rv = 0;
    for (int i = 0; i < n; i++) {
        cleanup_free struct dirent *e = names[i];
        if (rv == 0 && *e->d_name != '.' && !str_equal(e->d_name, VOLUME_EXCHANGE_OLD))
            rv = file_remove_at(fd, e->d_name, err);
    }
    free(names);
    return rv;
}

/* Without its mark, a part that is left of it is never taken for a download. */
static int retire(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *dir = work_dir(rt, name);
    cleanup_free char *fetched = str_printf("%s/" FETCHED, dir);
    if (unlink(fetched) == 0 && file_sync_dir(dir, err) < 0)
        return err->code;
    return keep_old(rt, name, err) < 0 || clear_annex(rt, name, err) < 0
               ? err->code
               : file_remove_tree(dir, err);
}

static int finish(struct restore_work *work, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    cleanup_free char *name = restore_work_name(row);
    cleanup_free char *kept = volume_folder(work->rt, name);
    cleanup_free char *dir = path_of(work, "");
    cleanup_free char *origin = data_operation_origin(row);
    const char *entry = str_or_empty(row->entry);
    cleanup_free char *reason = str_printf("%s%sreplaced by %s", entry, *entry ? " " : "", origin);
    if (has_old_files(dir) &&
        old_data_note_entry(work->rt, name, row->destination, entry, reason, err) < 0)
        return err->code;
    if (mark(work, FINISHED, "", err) < 0 || keep_old(work->rt, name, err) < 0)
        return err->code;
    work->has_kept = file_exists(kept);
    work->next = RESTORE_DONE;
    return 0;
}

bool restore_work_is_left(const struct runtime *rt)
{
    cleanup_free char *top = work_dir(rt, "");
    return file_exists(top);
}

bool restore_work_is_partial(const struct runtime *rt, const char *name)
{
    cleanup_free char *top = work_dir(rt, "");
    cleanup_free char *prefix = str_printf("%.98s" VOLUME_REPLACED, name);
    bool is_partial = false;
    DIR *list = opendir(top);
    if (!list)
        return false;
    for (struct dirent *e; (e = readdir(list));) {
        cleanup_free char *dir = work_dir(rt, e->d_name);
        cleanup_free char *finished = str_printf("%s/" FINISHED, dir);
        is_partial |= str_starts(e->d_name, prefix) && volume_exchange_has_begun(dir) &&
                      !file_exists(finished);
    }
    closedir(list);
    return is_partial;
}

void restore_work_sweep(struct runtime *rt, char *const *in_use, size_t n)
{
    cleanup_free char *top = work_dir(rt, "");
    DIR *list = opendir(top);
    if (!list)
        return;
    for (struct dirent *e; (e = readdir(list));) {
        bool is_needed = e->d_name[0] == '.';
        struct err err;
        for (size_t i = 0; i < n; i++)
            is_needed |= str_equal(in_use[i], e->d_name);
        if (!is_needed && retire(rt, e->d_name, &err) < 0)
            log_warn("restore", "cannot clean up %s/%s: %s", top, e->d_name, err.msg);
    }
    closedir(list);
    if (n == 0)
        rmdir(top);
}

/* --- fetch ------------------------------------------------------------------------------------ */

static int fetch_image(struct restore_work *work, const struct restic_snapshot *snapshot,
                       struct err *err)
{
    cleanup_free char *dir = path_of(work, OFFSITE_IMAGE_ENTRY);
    work->next = RESTORE_DONE;
    if (restic_restore(work->restic, snapshot, OFFSITE_IMAGE_ENTRY, dir, err) < 0)
        return err->code;
    return offsite_image_load(work->rt, dir, str_or_empty(work->in.image.tag), work->cancel, err);
}

static int fetch_file(struct restore_work *work, const struct restic_snapshot *snapshot,
                      struct err *err)
{
    cleanup_free char *dir = path_of(work, VOLUME_EXCHANGE_NEW);
    work->next = RESTORE_DONE;
    if (!str_equal(restic_snapshot_tag(snapshot, "version"), work->in.file.digest)) {
        work->note = str_copy("it was left as deployed, since the backup has another version");
        return 0;
    }
    if (restic_restore(work->restic, snapshot, "data", dir, err) < 0)
        return err->code;
    return offsite_file_put(work->rt, &work->in.file, dir, err);
}

static char *destination_of(const struct restore_work *work)
{
    cleanup_free char *key = key_of(work);
    return storage_identity_path(work->rt, key ?: work->in.row.storage);
}

/* Parents of @entry that the volume lacks get the owner and mode that they have in the backup. */
static int note_parents(const struct restore_work *work, const struct restic_snapshot *snapshot,
                        const char *entry, struct err *err)
{
    const char *last = strrchr(entry, '/');
    cleanup_free char *destination = destination_of(work);
    cleanup_free char *own = path_of(work, "");
    cleanup_free char *parent =
        str_printf("%s/%.*s", destination, last ? (int)(last - entry) : 0, entry);
    if (file_exists(parent))
        return 0;
    for (const char *name = entry, *slash; (slash = strchr(name, '/')); name = slash + 1) {
        cleanup_free char *above = str_printf("data/%.*s", (int)(name - entry), entry);
        cleanup_free char *wanted = str_printf("%.*s", (int)(slash - name), name);
        struct restic_entry *entries;
        size_t n, i = 0;
        if (restic_list(work->restic, snapshot, above, &entries, &n, err) < 0)
            return err->code == ERR_TOOBIG ? (*err = (struct err){0}).code : err->code;
        while (i < n && !str_equal(entries[i].name, wanted))
            i++;
        const int rv = i < n ? volume_exchange_note_parent(own, entries[i].uid, entries[i].gid,
                                                           entries[i].mode, err)
                             : 0;
        record_free_list(&restic_entry_type, entries, n);
        if (rv < 0 || i == n) /* restic alters a name that is not UTF-8 */
            return rv;
    }
    return 0;
}

static int fetch_entry(struct restore_work *work, const struct restic_snapshot *snapshot,
                       const char *entry, struct err *err)
{
    const char *slash = strrchr(entry, '/');
    cleanup_pinned struct pinned dir = {.fd = -1};
    if (open_in_store(work, VOLUME_EXCHANGE_NEW, 0700, &dir, err) < 0)
        return err->code;
    cleanup_free char *from = str_printf("data/%s", entry);
    cleanup_free char *to = str_printf("%s/%s", dir.path, slash ? slash + 1 : entry);
    if (restic_restore(work->restic, snapshot, from, to, err) < 0 ||
        note_parents(work, snapshot, entry, err) < 0)
        return err->code;
    for (const char *const *suffix = volume_exchange_journals(to); *suffix; suffix++) {
        cleanup_free char *journal = str_printf("%s%s", from, *suffix);
        cleanup_free char *copy = str_printf("%s%s", to, *suffix);
        struct err why;
        if (restic_restore(work->restic, snapshot, journal, copy, &why) < 0 &&
            why.code != ERR_NOTFOUND)
            return err_set_from(err, &why, why.code, "%s", why.msg);
    }
    return 0;
}

static char *explain_files_only(const struct restore_work *work, size_t databases)
{
    const struct data_operation *row = &work->in.row;
    const char *why = "no service that mounts the volume has a command to load it";
    if (file_volume_is_in_place(&work->in.volume))
        why = "the volume is a single file in a directory of yours";
    else if (work->in.loader.load_n > 0)
        why = databases == 0 ? "the volume has no data directory of a known database"
                             : "the volume has several databases";
    return str_printf("only the files were restored, not the dump: %s; to get the dump, run "
                      "'wherry backup get --dump --at %.8s %s'",
                      why, row->snapshot, row->source);
}

/* The command runs on top of the restored files, so another try needs a copy of them. */
static int fetch_for_command(struct restore_work *work, const struct restic_snapshot *snapshot,
                             const char *dir, struct err *err)
{
    cleanup_free char *dump = path_of(work, DUMP);
    cleanup_free char *pristine = path_of(work, PRISTINE);
    work->loads = true;
    if (restic_restore(work->restic, snapshot, DUMP, dump, err) < 0 ||
        file_mkdirs(pristine, 0700, err) < 0 || tree_copy_path(dir, pristine, NULL, err) < 0)
        return err->code;
    return mark(work, FETCHED, "", err);
}

static int fetch_whole(const struct restore_work *work, const struct restic_snapshot *snapshot,
                       struct err *err)
{
    cleanup_free char *own = path_of(work, "");
    cleanup_pinned struct pinned store = {.fd = -1};
    if (open_store(own, &store, err) < 0)
        return err->code;
    cleanup_free char *to = str_printf("%s/" VOLUME_EXCHANGE_NEW, store.path);
    return restic_restore(work->restic, snapshot, "data", to, err);
}

static int fetch_volume(struct restore_work *work, const struct restic_snapshot *snapshot,
                        struct err *err)
{
    cleanup_pinned struct pinned fresh = {.fd = -1};
    const char *dir = fresh.path;
    cleanup_free char *dump = path_of(work, DUMP);
    cleanup_free char *settings = path_of(work, SETTINGS);
    cleanup_free char *database = NULL;
    /* Older backups of a single file have the whole directory around it. */
    if ((work->in.entry ? fetch_entry(work, snapshot, work->in.entry, err)
                        : fetch_whole(work, snapshot, err)) < 0 ||
        open_in_store(work, VOLUME_EXCHANGE_NEW, 0, &fresh, err) < 0)
        return err->code;
    if (!*str_or_empty(work->in.row.service))
        return mark(work, FETCHED, "", err);
    const size_t databases = dump_load_find_databases(dir, &database);
    /* Another try of the command would empty the directory. */
    if (databases != 1 && work->in.loader.is_given && !file_volume_is_in_place(&work->in.volume))
        return fetch_for_command(work, snapshot, dir, err);
    work->loads = databases == 1 && work->in.loader.load_n > 0 && !work->in.entry;
    if (!work->loads)
        work->note = explain_files_only(work, databases);
    else if (dump_settings_keep(dir, database, settings, err) < 0 ||
             volume_exchange_clear(dir, database, err) < 0 ||
             restic_restore(work->restic, snapshot, DUMP, dump, err) < 0)
        return err->code;
    if (work->loads && work->in.loader.is_partial)
        work->note = str_copy("the dump has only the databases that its command names; if there "
                              "were others, restore again with --files-only");
    return mark(work, FETCHED, work->loads ? database : "", err);
}

/* Only a user's directory can have an annex: other mounts come and go with their tasks. A database
 * would not start on a directory that has one. */
static int choose_room(const struct restore_work *work, struct restic_size size,
                       bool *ret_uses_annex, struct err *err)
{
    cleanup_free char *key = key_of(work);
    cleanup_free char *dir = destination_of(work);
    cleanup_free char *own = path_of(work, "");
    const struct restore_room room = {
        .rt = work->rt,
        .exchange = {.directory = dir, .work = own, .entry = replaced_entry(&work->in)},
        .bytes = size.bytes,
        .may_be_less = size.may_be_less,
        .allows_annex = key && *key == '/',
        .allows_annex_inside = !*str_or_empty(work->in.row.service)};
    cleanup_free char *volumes = volume_folder(work->rt, "");
    if (restore_room_choose(&room, ret_uses_annex, err) < 0)
        return err->code;
    return immutable_files_check(&room.exchange, *ret_uses_annex ? NULL : volumes, err);
}

/* If the files of @size do not fit either, that is the amount that the user has to know. */
static int explain_full_disk(const struct restore_work *work, struct restic_size size,
                             const char *top, struct err *err)
{
    if (size.bytes > 0 && choose_room(work, size, &(bool){false}, err) < 0)
        return err->code;
    return err_set(err, ERR_NOSPACE, "not enough space in %.130s: the restore's records need 1 MB",
                   top);
}

static int create_work_dir(const struct restore_work *work, struct restic_size size,
                           struct err *err)
{
    cleanup_free char *name = restore_work_name(&work->in.row);
    cleanup_free char *dir = path_of(work, "");
    cleanup_free char *top = work_dir(work->rt, "");
    if (retire(work->rt, name, err) < 0 || file_mkdirs(top, 0700, err) < 0 ||
        file_mkdirs(dir, 0700, err) < 0 || file_sync_parent(top, err) < 0)
        return err->code == ERR_NOSPACE ? explain_full_disk(work, size, top, err) : err->code;
    /* The state forgets the name if the service is removed before the exchange, or before its undo.
     */
    if (file_volume_is_in_place(&work->in.volume) &&
        mark(work, ENTRY, replaced_entry(&work->in), err) < 0)
        return err->code;
    return file_sync_parent(dir, err);
}

static int make_room(const struct restore_work *work, struct restic_size size, struct err *err)
{
    cleanup_free char *name = restore_work_name(&work->in.row);
    cleanup_free char *dir = destination_of(work);
    cleanup_free char *annex = annex_name(dir, name);
    bool uses_annex;
    if (choose_room(work, size, &uses_annex, err) < 0 ||
        (uses_annex && (mark(work, ANNEX, annex, err) < 0 || annex_create(annex, err) < 0)))
        return err->code;
    return 0;
}

static int measure_backup(const struct restore_work *work, const struct restic_snapshot *snapshot,
                          struct restic_size *ret, struct err *err)
{
    const char *entry = *str_or_empty(work->in.row.entry) ? work->in.row.entry : work->in.entry;
    cleanup_free char *path = str_printf("data/%s", str_or_empty(entry));
    *ret = (struct restic_size){.bytes = MIN(work->in.row.bytes, INT64_MAX / 4)};
    return entry || ret->bytes == 0 ? restic_measure(work->restic, snapshot, path, ret, err) : 0;
}

static int fetch_from(struct restore_work *work, const struct restic_snapshot *snapshot,
                      struct err *err)
{
    const struct data_operation *row = &work->in.row;
    const bool is_volume = row->kind == OFFSITE_VOLUME;
    struct restic_size size = {0};
    if ((is_volume && measure_backup(work, snapshot, &size, err) < 0) ||
        create_work_dir(work, size, err) < 0 || (is_volume && make_room(work, size, err) < 0))
        return err->code;
    work->next = RESTORE_EXCHANGING;
    if (row->kind == OFFSITE_IMAGE)
        return fetch_image(work, snapshot, err);
    if (row->kind == OFFSITE_FILE)
        return fetch_file(work, snapshot, err);
    if (!*str_or_empty(row->entry))
        return fetch_volume(work, snapshot, err);
    return fetch_entry(work, snapshot, row->entry, err) < 0 ? err->code
                                                            : mark(work, FETCHED, "", err);
}

static bool is_needless(struct restore_work *work)
{
    const struct restore_input *in = &work->in;
    if (in->row.kind == OFFSITE_FILE)
        return !in->file.digest;
    return in->row.kind == OFFSITE_IMAGE &&
           (!in->image.item || offsite_image_is_here(work->rt, &in->image));
}

static int fetch_backup(struct restore_work *work, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    cleanup_free char *path = offsite_path(row->kind, row->source);
    struct restic_snapshot *snapshots;
    size_t n, i = 0;
    work->next = RESTORE_DONE;
    if (is_needless(work))
        return 0;
    if (restic_snapshots(work->restic, path, &snapshots, &n, err) < 0)
        return err->code;
    while (i < n && !str_equal(snapshots[i].id, row->snapshot))
        i++;
    const int rv = i < n ? fetch_from(work, &snapshots[i], err)
                         : err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, row->source,
                                          "backup %.8s no longer exists", row->snapshot);
    record_free_list(&restic_snapshot_type, snapshots, n);
    return rv;
}

/* Get the origin's files, and move only @entry and its journals into @dir. */
static int fetch_other_entry(struct restore_work *work, const char *entry, const char *dir,
                             struct err *err)
{
    cleanup_pinned struct pinned pinned = {.fd = -1};
    if (open_in_store(work, ALL, 0700, &pinned, err) < 0)
        return err->code;
    const char *all = pinned.path;
    const char *slash = strrchr(entry, '/'); /* only old data has such an entry, at its top */
    cleanup_free char *from = str_printf("%s/%s", all, slash ? slash + 1 : entry);
    cleanup_free char *to = str_printf("%s/%s", dir, slash ? slash + 1 : entry);
    if (restore_origin_fetch(work, all, err) < 0)
        return err->code;
    if (rename(from, to) < 0)
        return err_errno(err, errno, "get %.80s from %.100s", entry, work->in.row.source);
    for (const char *const *suffix = volume_exchange_journals(to); *suffix; suffix++) {
        cleanup_free char *journal = str_printf("%s%s", from, *suffix);
        cleanup_free char *copy = str_printf("%s%s", to, *suffix);
        if (rename(journal, copy) < 0 && errno != ENOENT)
            return err_errno(err, errno, "get %.80s%s", entry, *suffix);
    }
    return file_sync_dir(dir, err);
}

/* Other origins always use the disk of the volumes, and check its room as they go. */
static int make_room_for_old_data(const struct restore_work *work, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    cleanup_pinned struct pinned source = {.fd = -1};
    struct tree_size size = {0};
    if (row->origin != ORIGIN_OLD_DATA || row->from_node_id != row->node_id ||
        pin(volume_open(work->rt, row->source, &(struct err){0}), &source) < 0)
        return 0;
    tree_size_add(source.path, work->cancel, &size);
    /* Reflinks may take no room, nor does all of a former copy's image. */
    return make_room(work, (struct restic_size){.bytes = size.bytes, .may_be_less = true}, err);
}

static int fetch_other(struct restore_work *work, struct err *err)
{
    cleanup_free char *destination = destination_of(work);
    cleanup_pinned struct pinned fresh = {.fd = -1};
    const char *dir = fresh.path;
    cleanup_free char *upload = restore_origin_upload(work);
    struct stat st;
    const struct restic_size size = {.bytes = upload && stat(upload, &st) == 0 ? st.st_size : 0};
    work->next = RESTORE_EXCHANGING;
    if ((!*work->transfer &&
         (create_work_dir(work, size, err) < 0 || make_room_for_old_data(work, err) < 0)) ||
        open_in_store(work, VOLUME_EXCHANGE_NEW, 0755, &fresh, err) < 0 ||
        (work->in.row.origin == ORIGIN_ARCHIVE && volume_take_owner(dir, destination, err) < 0))
        return err->code;
    const char *entry = replaced_entry(&work->in);
    if ((*entry ? fetch_other_entry(work, entry, dir, err) : restore_origin_fetch(work, dir, err)) <
        0)
        return err->code;
    return work->in.row.origin == ORIGIN_MOVE ? 0 : mark(work, FETCHED, "", err);
}

/* A volume that returns to a node finds the copy that it left there, which is old data already. */
static bool returns_to_old_copy(const struct restore_work *work)
{
    cleanup_of(old_note) struct old_note note = {0};
    if (work->in.row.origin == ORIGIN_MOVE)
        old_data_read(work->rt, work->in.row.storage, &note);
    return note.was_copied;
}

static int check_entry(const struct restore_input *in, struct err *err)
{
    const char *entry = replaced_entry(in);
    if (!file_volume_is_in_place(&in->volume))
        return 0;
    if (!*entry)
        return err_set(err, ERR_NOTFOUND,
                       "cannot restore volume %.100s, a single file that no service mounts: deploy "
                       "its service again, or "
                       "name the file with --path",
                       in->volume.name);
    if (in->entry && !str_equal(entry, in->entry))
        return err_set(err, ERR_NOTFOUND,
                       "volume %.80s is the single file %.60s, so no other file can be restored "
                       "into it: use 'wherry backup get'",
                       in->volume.name, in->entry);
    return 0;
}

/* Whatever would make the exchange fail is found here, while the tasks still run. */
static int check_destination(const struct restore_work *work, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    if (row->kind != OFFSITE_VOLUME)
        return 0;
    cleanup_free char *key = key_of(work);
    cleanup_free char *dir = destination_of(work);
    cleanup_free char *own = path_of(work, "");
    cleanup_free char *annex = annex_of(own);
    const struct volume_exchange exchange = {
        .directory = dir, .work = own, .entry = replaced_entry(&work->in), .annex = annex};
    if (check_entry(&work->in, err) < 0 ||
        (key && storage_identity_check_disk(work->rt, key, err) < 0) ||
        (row->needs_empty && !returns_to_old_copy(work) &&
         volume_check_empty(work->rt, row->storage, err) < 0) ||
        mount_probe(dir, err) < 0 || volume_check_idle(work->rt, row->storage, dir, true, err) < 0)
        return err->code;
    /* Before the download, it is not known where the old files will go. */
    if (immutable_files_check(&exchange, !annex && has(work, FETCHED) ? own : NULL, err) < 0)
        return err->code;
    return volume_exchange_check(&exchange, err);
}

int restore_work_check(const struct restore_work *work, const struct restic_snapshot *snapshot,
                       struct err *err)
{
    struct restic_size size;
    if (check_destination(work, err) < 0 || measure_backup(work, snapshot, &size, err) < 0)
        return err->code;
    if (size.is_missing && *str_or_empty(work->in.row.entry))
        return restic_layout_no_entry(work->in.row.entry, err);
    return choose_room(work, size, &(bool){false}, err);
}

int restore_work_fetch(struct restore_work *work, struct err *err)
{
    const bool is_backup = work->in.row.origin == ORIGIN_BACKUP;
    cleanup_free char *upload = restore_origin_upload(work);
    if (check_destination(work, err) >= 0 &&
        (is_backup ? fetch_backup(work, err) : fetch_other(work, err)) >= 0)
        return check_destination(work, err);
    /* It would take its room for another hour. Only after this error is an import tried again. */
    if (upload && err->code != ERR_UNAVAILABLE)
        unlink(upload);
    return err->code;
}

/* --- exchange
 * ------------------------------------------------------------------------------------- */

/* The directory that has the volume's files. It is created or mounted if need be. */
static int open_volume(const struct restore_work *work, char **ret_dir, struct err *err)
{
    const struct volume *v = &work->in.volume;
    const struct volume_mount mount = {.type = pair_get(v->options, v->options_n, "type"),
                                       .device = pair_get(v->options, v->options_n, "device"),
                                       .options = pair_get(v->options, v->options_n, "o")};
    cleanup_free char *key = key_of(work);
    cleanup_free char *dir = NULL;
    if (key && *key == '/') {
        dir = steal(&key);
        if (mount_probe(dir, err) < 0 || (!file_exists(dir) && file_mkdirs(dir, 0755, err) < 0))
            return err->code;
        /* As in files_sync.h: a container that mounts a directory around it may have made a
         * link.
         */
        cleanup_free char *real = realpath(dir, NULL);
        if ((*str_or_empty(v->folder) || v->id == 0) && !str_equal(real, dir))
            return err_set(
                err, ERR_DENIED,
                "cannot restore into %.150s, because that path now passes through a symlink", dir);
    } else if (volume_ensure(work->rt, work->in.row.storage, &dir, err) < 0 ||
               (*str_or_empty(mount.type) && volume_mount(dir, &mount, err) < 0)) {
        return err->code;
    }
    if (!replication_uses_directory(v) && !volume_is_mounted(dir))
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot restore volume %.100s, because it is not mounted", v->name);
    *ret_dir = steal(&dir);
    return 0;
}

/* The identity also keeps tasks off a half-exchanged volume on a node that boots with an old state.
 */
static int exchange_files(struct restore_work *work, const char *dir, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    cleanup_free char *key = key_of(work);
    cleanup_free char *own = path_of(work, "");
    cleanup_free char *noted = path_of(work, ENTRY);
    cleanup_buf struct buf entry = BUF_INIT;
    if (file_exists(noted) && file_read(noted, PATH_MAX, &entry, err) < 0)
        return err->code;
    cleanup_free char *annex = annex_of(own);
    const struct volume_exchange exchange = {
        .directory = dir,
        .work = own,
        .annex = annex,
        .entry = str_or_empty(entry.len > 0 ? entry.data : row->entry)};
    /* If the move fails from here on, these files are an old copy like the one that it leaves. */
    if (row->origin == ORIGIN_MOVE &&
        old_data_note(work->rt, row->storage, row->storage, "copied here by a move", err) < 0)
        return err->code;
    if (key && storage_identity_set_restoring(work->rt, key, true, err) < 0)
        return err->code;
    if ((row->undoing ? volume_exchange_undo(&exchange, err)
                      : volume_exchange_run(&exchange, err)) < 0)
        return err->code;
    if (!key)
        return 0;
    /* One file, or the old files, do not make up for data that was missing before. */
    return row->undoing || *str_or_empty(row->entry)
               ? storage_identity_set_restoring(work->rt, key, false, err)
               : storage_identity_accept(work->rt, key, err);
}

/* No file was touched. A fresh restore may have taken over what another one left half done. */
static int unmark(const struct restore_work *work, struct err *err)
{
    cleanup_free char *key = key_of(work);
    return key && !work->in.row.fresh ? storage_identity_set_restoring(work->rt, key, false, err)
                                      : 0;
}

static int reset_files(const struct restore_work *work, const char *dir, struct err *err)
{
    cleanup_free char *pristine = path_of(work, PRISTINE);
    if (!has(work, STARTED))
        return mark(work, STARTED, "", err);
    return volume_exchange_clear(dir, ".", err) < 0 ? err->code
                                                    : tree_copy_path(pristine, dir, NULL, err);
}

int restore_work_exchange(struct restore_work *work, struct err *err)
{
    const bool undoing = work->in.row.undoing;
    cleanup_free char *own = path_of(work, "");
    cleanup_free char *fetched = path_of(work, FETCHED);
    cleanup_buf struct buf database = BUF_INIT;
    cleanup_free char *dir = NULL;
    if (has(work, FINISHED))
        return finish(work, err);
    if (work->in.row.origin == ORIGIN_MOVE && !file_exists(fetched) &&
        (restore_origin_finish_move(work, err) < 0 || mark(work, FETCHED, "", err) < 0))
        return err->code;
    work->next = undoing ? RESTORE_FAILED : RESTORE_FETCHING;
    if (undoing && !volume_exchange_has_begun(own))
        return unmark(work, err);
    if (!undoing && !file_exists(fetched))
        return 0;
    if (open_volume(work, &dir, err) < 0 ||
        volume_check_idle(work->rt, work->in.row.storage, dir, false, err) < 0 ||
        (!undoing && file_read(fetched, PATH_MAX, &database, err) < 0) ||
        exchange_files(work, dir, err) < 0)
        return err->code;
    if (undoing)
        return 0;
    if (database.len == 0 && !has(work, PRISTINE))
        return finish(work, err);
    work->next = RESTORE_LOADING;
    return database.len == 0 ? reset_files(work, dir, err)
                             : volume_exchange_clear(dir, database.data, err);
}

/* --- load ------------------------------------------------------------------------------------- */

int restore_work_load(struct restore_work *work, struct err *err)
{
    cleanup_free char *fetched = path_of(work, FETCHED);
    cleanup_free char *dump = path_of(work, DUMP);
    cleanup_buf struct buf database = BUF_INIT;
    cleanup_free char *dir = NULL;
    if (work->in.loader.load_n == 0 || (has(work, PRISTINE) && !work->in.loader.is_given))
        return err_set(err, ERR_FAILED,
                       "cannot load the database dump, because service %.130s no longer has a "
                       "command for loading it",
                       work->in.row.service);
    if (file_read(fetched, PATH_MAX, &database, err) < 0 || open_volume(work, &dir, err) < 0)
        return err->code;
    cleanup_free char *data_dir = str_printf("%s/%s", dir, str_or_empty(database.data));
    const struct dump_load load = {.rt = work->rt,
                                   .container = work->in.container,
                                   .mask = work->mask,
                                   .netns = work->in.netns,
                                   .data_dir = database.len > 0 ? data_dir : NULL,
                                   .task = &work->task,
                                   .dump = dump,
                                   .loader = &work->in.loader,
                                   .cancel = work->cancel,
                                   .percent = &work->percent};
    if (dump_load_run(&load, err) < 0) {
        err->reason = REASON_DUMP_FAILED;
        return err->code;
    }
    const char *earlier = str_or_empty(work->in.row.note);
    cleanup_free char *settings = path_of(work, SETTINGS);
    cleanup_free char *note =
        load.data_dir ? dump_settings_restore(&load, dir, database.data, settings) : NULL;
    if (note)
        work->note = str_printf("%s%s%s", earlier, *earlier ? "; " : "", note);
    return finish(work, err);
}
