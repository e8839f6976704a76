/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/find_and_copy_databases.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/plural.h"

static const char *const journals[] = {"-wal", "-shm", "-journal"};

static void add_overrides(struct saved_databases *saved, const struct sqlite_copy *copy)
{
    LIST_ADD(saved->overrides) =
        (struct restic_override){str_printf("data/%s", copy->path), copy->fd};
    for (size_t i = 0; i < ARRAY_SIZE(journals); i++)
        LIST_ADD(saved->overrides) =
            (struct restic_override){str_printf("data/%s%s", copy->path, journals[i]), -1};
}

static int write_list(struct saved_databases *saved, const char *dir, struct err *err)
{
    cleanup_buf struct buf list = BUF_INIT;
    for (size_t i = 0; i < saved->scan.list_n && saved->listed < SQLITE_LIST_MAX; i++) {
        const struct found_database *found = &saved->scan.list[i];
        if (!str_equal(found->kind, DATABASE_SQLITE))
            continue;
        buf_putc(&list,
                 sqlite_copies_have(&saved->copies, found) ? SQLITE_LIST_WHOLE : SQLITE_LIST_RAW);
        buf_append(&list, found->path, strlen(found->path) + 1);
        saved->listed++;
    }
    if (saved->listed == 0)
        return 0;
    saved->list = str_printf("%s/" SQLITE_LIST_ENTRY, dir);
    saved->list_bytes = (int64_t)list.len;
    if (file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    return file_write_fast(saved->list, list.data, list.len, 0600, err);
}

static void scan_volume(const struct saved_databases *saved, const struct volume_capture *capture,
                        struct database_scan *ret)
{
    if (saved->only_n > 0)
        database_scan_entry(capture->from, saved->only[0], ret);
    else
        database_scan_run(capture->from, capture->cancel, ret);
}

int saved_databases_prepare(struct runtime *rt, const struct volume_capture *capture,
                            const struct item_source *source, bool is_live,
                            struct saved_databases *ret, struct err *err)
{
    const char *entry = source->item->entry;
    *ret = (struct saved_databases){.source = source};
    if (*entry)
        LIST_ADD(ret->only) = str_copy(entry);
    for (size_t i = 0; *entry && i < ARRAY_SIZE(journals); i++)
        LIST_ADD(ret->only) = str_printf("%s%s", entry, journals[i]);
    scan_volume(ret, capture, &ret->scan);
    if (is_live)
        sqlite_copies_make(rt, capture, &ret->scan, &ret->copies);
    for (size_t i = 0; i < ret->copies.list_n; i++)
        add_overrides(ret, &ret->copies.list[i]);
    return write_list(ret, capture->to, err);
}

static bool is_split(const struct item_source *source, const char *path)
{
    bool found = *source->item->entry || source->is_file || source->item->kind == OFFSITE_FILE;
    for (size_t i = 0; i < source->split.paths_n; i++)
        found |= str_equal(source->split.paths[i], path);
    return found;
}

bool saved_databases_lack_wal(const struct saved_databases *saved)
{
    for (size_t i = 0; i < saved->scan.list_n; i++)
        if (saved->scan.list[i].is_wal && is_split(saved->source, saved->scan.list[i].path))
            return true;
    return false;
}

static const struct found_database *find_changed(const struct saved_databases *saved,
                                                 const struct database_scan *now)
{
    for (size_t i = 0; i < now->list_n; i++) {
        const struct found_database *found = &now->list[i];
        const struct found_database *before = database_scan_find(&saved->scan, found);
        if (before && before->changed_ns != found->changed_ns &&
            !sqlite_copies_have(&saved->copies, found))
            return found;
    }
    return NULL;
}

void saved_databases_report(const struct saved_databases *saved,
                            const struct volume_capture *capture, bool warns,
                            struct offsite_run *run)
{
    const struct sqlite_copies *copies = &saved->copies;
    cleanup_database_scan struct database_scan now = {0};
    cleanup_buf struct buf note = BUF_INIT;
    run->files -= saved->list != NULL;
    run->bytes -= saved->list_bytes;
    run->sqlite_files = saved->listed;
    run->paused_ms += copies->paused_ms;
    if (saved_databases_lack_wal(saved))
        return;
    if (warns && saved->scan.list_n > 0)
        scan_volume(saved, capture, &now);
    const struct found_database *changed = find_changed(saved, &now);
    if (!changed && copies->list_n == 0)
        return;
    if (run->note)
        buf_printf(&note, "%s; ", run->note);
    if (changed) {
        run->live_database = str_copy(changed->kind);
        buf_printf(&note, "the database at ./%.200s changed while it was read", changed->path);
        if (copies->obstacle && str_equal(changed->kind, DATABASE_SQLITE))
            buf_printf(&note, ", and has no consistent copy: %s", copies->obstacle);
    } else {
        buf_printf(&note, "%zu SQLite database%s saved consistently", copies->list_n,
                   plural((int64_t)copies->list_n));
        if (copies->paused_ms > 0)
            buf_printf(&note, ", with a pause of %" PRId64 " ms", copies->paused_ms);
    }
    free(run->note);
    run->note = buf_take(&note);
}

void saved_databases_release(struct saved_databases *saved)
{
    for (size_t i = 0; i < saved->overrides_n; i++)
        free(saved->overrides[i].entry);
    free(saved->overrides);
    for (size_t i = 0; i < saved->only_n; i++)
        free(saved->only[i]);
    free(saved->only);
    free(saved->list);
    database_scan_release(&saved->scan);
    sqlite_copies_release(&saved->copies);
}
