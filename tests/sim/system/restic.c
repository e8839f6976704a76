/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of restic. There is one repository, on the file server. A snapshot is a record and a
 * copy of its sources.
 */
#include "world.h"

#include "base/digest.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/moment/moment.h"
#include "runtime/moment/view.h"
#include "runtime/restic/restic.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define REPOSITORY "/server/repository"

enum {
    CALL_MAX_MS = 600,
    FILE_MAX = 64 << 20,
};

static int is_entry(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* Adds the bytes and files to @sum. */
static int copy_tree(const char *from, const char *to, struct restic_saved *sum, struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    struct dirent **entries;
    const int n = scandir(from, &entries, is_entry, alphasort);
    if (n < 0 && errno != ENOTDIR)
        return err_errno(err, errno, "read %s", from);
    if (n < 0) {
        if (file_read(from, FILE_MAX, &content, err) < 0)
            return err->code;
        sum->files++;
        sum->bytes += (int64_t)content.len;
        return file_write_fast(to, str_or_empty(content.data), content.len, 0644, err);
    }
    int rv = file_mkdirs(to, 0755, err);
    for (int i = 0; i < n; i++) {
        cleanup_free char *source = str_printf("%s/%s", from, entries[i]->d_name);
        cleanup_free char *target = str_printf("%s/%s", to, entries[i]->d_name);
        if (rv == 0)
            rv = copy_tree(source, target, sum, err);
        free(entries[i]);
    }
    free(entries);
    return rv;
}

/* The same through the calls that a view makes. A file that has vanished is left out. */
static int copy_moment(struct moment *moment, const struct listing_entry *entry, const char *to,
                       struct restic_saved *sum, struct err *err)
{
    const struct listing *listing = moment_listing(moment);
    int rv = S_ISDIR(entry->mode) ? file_mkdirs(to, 0755, err) : 0;
    for (size_t i = 0; i < entry->children && rv == 0; i++) {
        const struct listing_entry *child = &listing->entries[entry->first + i];
        cleanup_free char *target = str_printf("%s/%s", to, listing_name(listing, child));
        rv = copy_moment(moment, child, target, sum, err);
    }
    struct moment_file *file = S_ISREG(entry->mode) ? moment_open(moment, entry, NULL) : NULL;
    if (!file)
        return rv;
    cleanup_free char *content = mem_alloc((size_t)entry->size + 1, 1);
    const int64_t len = moment_read(file, content, (size_t)entry->size, 0, err);
    moment_close(file);
    if (len < 0)
        return err->code;
    sum->files++;
    sum->bytes += len;
    return file_write_fast(to, content, (size_t)len, 0644, err);
}

int view_check(struct err *err)
{
    (void)err;
    return 0;
}

/* Every call takes a while, and needs the target. */
static int reach(const struct restic *r, struct err *err)
{
    fiber_sleep(world_below(CALL_MAX_MS));
    while (world->now_ms < world->target_busy_ms && !(r->cancel && atomic_load(r->cancel)))
        fiber_sleep(CALL_MAX_MS);
    if (r->cancel && atomic_load(r->cancel))
        return err_set(err, ERR_CANCELED, "canceled");
    if (world->target_away)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_TARGET_UNREACHABLE, NULL,
                              "the backup target does not answer");
    return boundary_may_fail("restic", err);
}

static int check_damage(struct err *err)
{
    return world->target_damaged
               ? err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, NULL, "a pack is damaged")
               : 0;
}

int restic_check_installed(const char *url, struct err *err)
{
    (void)url, (void)err;
    return 0;
}

int restic_open(const struct restic *r, char ret_id[RESTIC_ID_SIZE], bool *ret_created,
                struct err *err)
{
    if (reach(r, err) < 0)
        return err->code;
    const bool exists = file_exists(REPOSITORY);
    if (!exists && !ret_created)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_REPOSITORY, NULL, "no repository");
    if (ret_created)
        *ret_created = !exists;
    memset(ret_id, 'a', RESTIC_ID_SIZE - 1);
    ret_id[RESTIC_ID_SIZE - 1] = '\0';
    return file_mkdirs(REPOSITORY, 0755, err);
}

int restic_backup(const struct restic *r, const struct restic_backup *backup,
                  struct restic_saved *ret, struct err *err)
{
    unsigned char id[RESTIC_ID_SIZE / 2];
    cleanup_buf struct buf encoded = BUF_INIT;
    *ret = (struct restic_saved){0};
    if (reach(r, err) < 0)
        return err->code;
    random_bytes(id, sizeof(id));
    hex_encode(id, sizeof(id), ret->id);
    cleanup_free char *dir = str_printf(REPOSITORY "/%s", ret->id);
    int rv = file_mkdirs(dir, 0755, err);
    for (size_t i = 0; i < backup->sources_n && rv == 0; i++) {
        cleanup_free char *to = str_printf("%s/%s", dir, backup->sources[i].name);
        rv =
            i == 0 && backup->moment
                ? copy_moment(backup->moment, moment_listing(backup->moment)->entries, to, ret, err)
                : copy_tree(backup->sources[i].path, to, ret, err);
    }
    if (rv < 0) {
        ret->id[0] = '\0';
        return rv;
    }
    cleanup_of(restic_snapshot) struct restic_snapshot snapshot = {
        .id = str_copy(ret->id),
        .path = str_copy(backup->path),
        .cluster = str_copy(backup->cluster),
        .time_ms = backup->time_ms,
        .bytes = ret->added_bytes = ret->bytes};
    for (const char *const *tag = backup->tags; tag && *tag; tag++)
        LIST_ADD(snapshot.tags) = str_copy(*tag);
    record_encode(&restic_snapshot_type, &snapshot, &encoded);
    cleanup_free char *record = str_printf("%s.snapshot", dir);
    rv = file_write_fast(record, encoded.data, encoded.len, 0644, err);
    return rv < 0 ? rv : reach(r, err);
}

static int is_snapshot(const struct dirent *entry)
{
    return str_ends(entry->d_name, ".snapshot");
}

static int by_time(const void *a, const void *b)
{
    const struct restic_snapshot *x = a, *y = b;
    return x->time_ms != y->time_ms ? (x->time_ms > y->time_ms) * 2 - 1 : strcmp(x->id, y->id);
}

int restic_snapshots(const struct restic *r, const char *path, struct restic_snapshot **ret,
                     size_t *ret_n, struct err *err)
{
    struct restic_snapshot *list = NULL;
    struct dirent **entries;
    size_t list_n = 0;
    if (reach(r, err) < 0)
        return err->code;
    const int n = scandir(REPOSITORY, &entries, is_snapshot, alphasort);
    check(n >= 0);
    for (int i = 0; i < n; i++) {
        cleanup_free char *file = str_printf(REPOSITORY "/%s", entries[i]->d_name);
        cleanup_buf struct buf encoded = BUF_INIT;
        struct restic_snapshot snapshot;
        check(file_read(file, FILE_MAX, &encoded, err) == 0);
        check(record_decode(&restic_snapshot_type, encoded.data, encoded.len, false, &snapshot,
                            err) == 0);
        if (!path || str_equal(snapshot.path, path))
            LIST_ADD(list) = snapshot;
        else
            record_release(&restic_snapshot_type, &snapshot);
        free(entries[i]);
    }
    free(entries);
    if (list)
        qsort(list, list_n, sizeof(*list), by_time);
    *ret = list;
    *ret_n = list_n;
    return 0;
}

int restic_snapshots_strict(const struct restic *r, struct restic_snapshot **ret, size_t *ret_n,
                            struct err *err)
{
    return restic_snapshots(r, NULL, ret, ret_n, err);
}

int restic_restore(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, const char *destination, struct err *err)
{
    cleanup_free char *from = str_printf(REPOSITORY "/%s/%s", snapshot->id, entry);
    if (reach(r, err) < 0 || check_damage(err) < 0)
        return err->code;
    check(!file_exists(destination));
    cleanup_free char *part = str_printf("%s.part", destination);
    if (file_remove_tree(part, err) < 0 ||
        copy_tree(from, part, &(struct restic_saved){0}, err) < 0)
        return err->code;
    cleanup_close int fd = open(part, O_RDONLY | O_CLOEXEC);
    if (syncfs(fd) < 0 || rename(part, destination) < 0)
        return err_errno(err, errno, "create %s", destination);
    return file_sync_parent(destination, err);
}

int restic_dump(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                int fd, struct err *err)
{
    cleanup_free char *from = str_printf(REPOSITORY "/%s/%s", snapshot->id, entry);
    cleanup_buf struct buf content = BUF_INIT;
    if (reach(r, err) < 0 || file_read(from, FILE_MAX, &content, err) < 0)
        return err->code;
    return fd_write_all(fd, content.data, content.len) < 0 ? err_errno(err, errno, "write") : 0;
}

int restic_list(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                struct restic_entry **ret, size_t *ret_n, struct err *err)
{
    cleanup_free char *path = str_printf(REPOSITORY "/%s/%s", snapshot->id, entry);
    struct dirent **entries;
    *ret = NULL;
    *ret_n = 0;
    if (reach(r, err) < 0)
        return err->code;
    const int n = scandir(path, &entries, is_entry, alphasort);
    if (n < 0 && errno != ENOTDIR)
        return err_errno(err, errno, "%s", entry);
    if (n < 0) {
        ARRAY_ADD(*ret, *ret_n) = (struct restic_entry){.name = str_copy(strrchr(path, '/') + 1),
                                                        .type = str_copy("file")};
        return 0;
    }
    for (int i = 0; i < n; i++) {
        ARRAY_ADD(*ret, *ret_n) =
            (struct restic_entry){.name = str_copy(entries[i]->d_name),
                                  .type = str_copy(entries[i]->d_type == DT_DIR ? "dir" : "file"),
                                  .mode = 0755};
        free(entries[i]);
    }
    free(entries);
    return 0;
}

int restic_measure(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, struct restic_size *ret, struct err *err)
{
    *ret = (struct restic_size){.bytes = snapshot->bytes, .may_be_less = strchr(entry, '/')};
    return reach(r, err);
}

int restic_forget(const struct restic *r, const char *const *ids, size_t n, struct err *err)
{
    if (reach(r, err) < 0)
        return err->code;
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *record = str_printf(REPOSITORY "/%s.snapshot", ids[i]);
        unlink(record);
    }
    return 0;
}

int restic_prune(const struct restic *r, struct err *err)
{
    return reach(r, err) < 0 ? err->code : check_damage(err);
}

int restic_check(const struct restic *r, int64_t part, int64_t parts,
                 struct restic_affected *ret_affected, struct err *err)
{
    (void)part, (void)parts, (void)ret_affected;
    return reach(r, err) < 0 ? err->code : check_damage(err);
}

int restic_unlock(const struct restic *r, restic_has_ended_cb has_ended, void *arg, struct err *err)
{
    (void)has_ended, (void)arg;
    return reach(r, err);
}
