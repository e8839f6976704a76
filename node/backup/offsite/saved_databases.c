/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/saved_databases.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <limits.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    LIST_MAX_BYTES = SQLITE_LIST_MAX * PATH_MAX,
};

void saved_databases_recall(struct saved_databases *saved, const struct restic *r, const char *path,
                            const struct offsite_run *good, int64_t since_ms)
{
    struct database_history *history = &saved->history;
    if (good->sqlite_files > 0) {
        cleanup_free char *directory = str_copy(path);
        const struct restic_snapshot snapshot = {.id = good->snapshot, .path = directory};
        cleanup_free char *list = mem_alloc(LIST_MAX_BYTES + 1, 1);
        cleanup_close int fd = memfd_create("sqlite", MFD_CLOEXEC);
        if (fd < 0 || restic_dump(r, &snapshot, SQLITE_LIST_ENTRY, fd, &(struct err){0}) < 0)
            return;
        const ssize_t len = pread(fd, list, LIST_MAX_BYTES, 0);
        for (const char *at = list; at < list + len && *at && history->paths_n < SQLITE_LIST_MAX;
             at += strlen(at) + 1)
            LIST_ADD(history->paths) = str_copy(at + 1);
    }
    history->scanned_ms = since_ms;
}

static void forget_copies(struct saved_databases *saved)
{
    for (size_t i = 0; i < saved->overrides_n; i++)
        free(saved->overrides[i].entry);
    free(steal(&saved->overrides));
    saved->overrides_n = 0;
    sqlite_copies_release(&saved->copies);
}

void saved_databases_find(struct saved_databases *saved, struct listing *listing,
                          const atomic_bool *cancel)
{
    forget_copies(saved);
    database_scan_release(&saved->scan);
    database_scan_run(listing, &saved->history, cancel, &saved->scan);
}

void saved_databases_copy(struct saved_databases *saved, const struct runtime *rt,
                          struct moment *moment, const struct volume_capture *capture, bool in_view)
{
    static const char *const journals[] = {"-wal", "-shm", "-journal"};
    sqlite_copies_make(rt, moment, capture, &saved->scan, !in_view, &saved->copies);
    for (size_t i = 0; i < saved->copies.list_n; i++) {
        const struct sqlite_copy *copy = &saved->copies.list[i];
        if (in_view)
            moment_substitute(moment, listing_find(moment_listing(moment), copy->path), copy->fd);
        else
            LIST_ADD(saved->overrides) =
                (struct restic_override){str_printf("data/%s", copy->path), copy->fd};
        for (size_t k = 0; k < ARRAY_SIZE(journals); k++)
            LIST_ADD(saved->overrides) =
                (struct restic_override){str_printf("data/%s%s", copy->path, journals[k]), -1};
    }
}

int saved_databases_list(struct saved_databases *saved, const char *dir, struct err *err)
{
    cleanup_buf struct buf list = BUF_INIT;
    free(steal(&saved->list));
    for (size_t i = 0; i < saved->scan.list_n; i++) {
        const char *path = saved->scan.list[i].path;
        bool is_whole = false;
        for (size_t k = 0; k < saved->copies.list_n; k++)
            is_whole |= saved->copies.list[k].path == path;
        buf_putc(&list, is_whole ? SQLITE_LIST_WHOLE : SQLITE_LIST_RAW);
        buf_append(&list, path, strlen(path) + 1);
    }
    saved->list_bytes = (int64_t)list.len;
    if (list.len == 0)
        return 0;
    saved->list = str_printf("%s/" SQLITE_LIST_ENTRY, dir);
    if (file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    return file_write_fast(saved->list, list.data, list.len, 0600, err);
}

static bool is_split(const struct item_source *source, const char *path)
{
    bool found = *source->item->entry || source->is_file || source->item->kind == OFFSITE_FILE;
    for (size_t i = 0; i < source->split.paths_n; i++)
        found |= str_equal(source->split.paths[i], path);
    return found;
}

bool saved_databases_lack_wal(const struct saved_databases *saved, const struct item_source *source)
{
    for (size_t i = 0; i < saved->scan.list_n; i++)
        if (saved->scan.list[i].is_wal && is_split(source, saved->scan.list[i].path))
            return true;
    return false;
}

void saved_databases_release(struct saved_databases *saved)
{
    forget_copies(saved);
    for (size_t i = 0; i < saved->history.paths_n; i++)
        free(saved->history.paths[i]);
    free(saved->history.paths);
    free(saved->list);
    database_scan_release(&saved->scan);
}
