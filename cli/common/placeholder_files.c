/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/placeholder_files.h"

#include "base/base.h"
#include "cli/common/files_scan.h"
#include "cli/compose/compose.h"
#include "cli/compose/lfs_pointer.h"

enum {
    SETTINGS_BYTES_MAX = 1 << 20,
    SETTINGS_FILES_MAX = 200,
};

static int on_piece(void *arg, const void *data, size_t len, struct err *err)
{
    (void)err;
    buf_append(arg, data, len);
    return 0;
}

/* A file that cannot be read fails the deploy elsewhere. */
static const char *read_entry(const struct files_scan *scan, const struct fileset_entry *entry,
                              struct buf *text)
{
    struct err ignored;
    buf_reset(text);
    files_scan_read(scan, entry, on_piece, text, &ignored);
    return str_or_empty(text->data);
}

const char *placeholder_files_report_lfs(struct compose_project *project,
                                         const struct files_scan *scan, const char *what)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < scan->set.n; i++) {
        const struct fileset_entry *e = &scan->set.entries[i];
        if (e->kind != FILESET_FILE || e->size < LFS_POINTER_MIN || e->size > LFS_POINTER_MAX)
            continue;
        read_entry(scan, e, &text);
        const char *message = lfs_pointer_report(project, &text, what, e->path);
        if (message)
            return message;
    }
    return NULL;
}

static bool is_named_like_settings(const char *path)
{
    static const char *const endings[] = {".env", ".yaml", ".yml", ".json", ".ini", ".enc"};
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
        if (str_ends(path, endings[i]))
            return true;
    return false;
}

const char *placeholder_files_find_encrypted(const struct files_scan *scan)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0, read = 0; i < scan->set.n && read < SETTINGS_FILES_MAX; i++) {
        const struct fileset_entry *e = &scan->set.entries[i];
        if (e->kind != FILESET_FILE || e->size > SETTINGS_BYTES_MAX ||
            (scan->files > 1 && !is_named_like_settings(e->path)))
            continue;
        read++;
        const char *data = read_entry(scan, e, &text);
        if (sops_is_encrypted(data, text.len))
            return e->path;
    }
    return NULL;
}
