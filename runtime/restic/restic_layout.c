/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_layout.h"

#include "base/base.h"
#include "runtime/restic/restic_run.h"

bool restic_layout_is_valid(const char *path)
{
    cleanup_free char *closed = str_printf("%s/", str_or_empty(path));
    if (strstr(closed, "//") || strstr(closed, "/./") || strstr(closed, "/../"))
        return false;
    return str_equal(closed, "/state/") ||
           (path && (str_starts(path, "/volumes/") || str_starts(path, "/files/") ||
                     str_starts(path, "/paths/") || str_starts(path, "/images/")));
}

char *restic_layout_path(const struct restic_snapshot *snapshot, const char *entry, struct err *err)
{
    cleanup_buf struct buf path = BUF_INIT;
    cleanup_free char *names = str_copy(str_or_empty(entry));
    if (!restic_is_id(snapshot->id) || !restic_layout_is_valid(snapshot->path)) {
        err_set(err, ERR_INVALID, "invalid snapshot '%.64s'", str_or_empty(snapshot->id));
        return NULL;
    }
    buf_puts(&path, snapshot->path);
    for (char *rest = names, *name; (name = strsep(&rest, "/"));) {
        if (str_equal(name, "..")) {
            err_set(err, ERR_INVALID, "invalid path '%.150s': it must not contain '..'", entry);
            return NULL;
        }
        if (*name && !str_equal(name, "."))
            buf_printf(&path, "/%s", name);
    }
    return buf_take(&path);
}

int restic_layout_no_entry(const char *entry, struct err *err)
{
    /* Users name a file by its path in the volume. */
    entry = str_or_empty(entry);
    entry += str_starts(entry, "data/") ? strlen("data/") : 0;
    return err_set(err, ERR_NOTFOUND,
                   "no such file in the backup: %.150s (paths start at the top of the volume)",
                   entry);
}

char *restic_layout_pattern(const char *path)
{
    struct buf pattern = BUF_INIT;
    for (const char *c = path; *c; c++) {
        if (strchr("\\[]*?", *c))
            buf_putc(&pattern, '\\');
        buf_putc(&pattern, *c);
    }
    return buf_take(&pattern);
}
