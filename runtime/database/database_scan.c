/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/database_scan.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/fs/sqlite_header.h"
#include "runtime/moment/listing.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PAGE_MIN_BYTES = 512, /* a database consists of pages, so few other files are opened */
};

const char *const sqlite_suffixes[SQLITE_FILES] = {"", "-wal", "-journal"};

/* Merely opening a device can have an effect, so the type is checked first. */
int database_file_open(int dir_fd, const char *path, const char *suffix, struct stat *ret_st)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    cleanup_free char *name = str_printf("%s%s", path, suffix);
    cleanup_close int handle = open_resolved(dir_fd, name, &how);
    if (handle < 0 || fstat(handle, ret_st) < 0)
        return -1;
    cleanup_free char *self = str_printf("/proc/self/fd/%d", handle);
    errno = EINVAL;
    return S_ISREG(ret_st->st_mode) ? open(self, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
}

static int compare_changes(const void *a, const void *b)
{
    const struct found_database *x = a, *y = b;
    return (x->changed_ns < y->changed_ns) - (x->changed_ns > y->changed_ns);
}

static void keep_newest(struct database_scan *scan)
{
    if (scan->list_n > 0)
        qsort(scan->list, scan->list_n, sizeof(*scan->list), compare_changes);
    while (scan->list_n > DATABASE_SCAN_MAX)
        free(scan->list[--scan->list_n].path);
}

static void scan_file(struct database_scan *scan, struct listing *listing,
                      const struct listing_entry *entry, bool was_database)
{
    char head[SQLITE_HEADER_BYTES] = {0};
    cleanup_close int fd = listing_open(listing, entry);
    if (pread(fd, head, sizeof(head), 0) < 0 || (!was_database && !sqlite_header_is_valid(head)))
        return;
    struct found_database found = {.path = listing_path(listing, entry),
                                   .is_wal = sqlite_header_is_wal(head)};
    for (size_t i = 0; i < SQLITE_FILES; i++) {
        cleanup_free char *path = str_printf("%s%s", found.path, sqlite_suffixes[i]);
        const struct listing_entry *part = listing_find(listing, path);
        found.bytes += part ? MIN(part->size, INT64_MAX / SQLITE_FILES) : 0;
        found.changed_ns = MAX(found.changed_ns, part ? part->changed_ns : 0);
    }
    LIST_ADD(scan->list) = found;
    if (scan->list_n == (size_t)2 * DATABASE_SCAN_MAX)
        keep_newest(scan);
}

void database_scan_run(struct listing *listing, const struct database_history *history,
                       const atomic_bool *cancel, struct database_scan *ret)
{
    cleanup_free bool *was_database = mem_alloc(listing->entries_n, sizeof(*was_database));
    int64_t since_ms = history->scanned_ms;
    *ret = (struct database_scan){0};
    for (size_t i = 0; i < history->paths_n; i++) {
        const struct listing_entry *entry = listing_find(listing, history->paths[i]);
        if (entry)
            was_database[entry - listing->entries] = true;
        else
            since_ms = 0; /* its directory may have been renamed */
    }
    for (size_t i = 0; i < listing->entries_n && !*cancel; i++) {
        const struct listing_entry *entry = &listing->entries[i];
        const bool is_candidate = entry->changed_ns / 1000000 >= since_ms && entry->size > 0 &&
                                  entry->size % PAGE_MIN_BYTES == 0;
        if (S_ISREG(entry->mode) && (is_candidate || was_database[i]))
            scan_file(ret, listing, entry, was_database[i]);
    }
    keep_newest(ret);
}

void database_scan_release(struct database_scan *scan)
{
    for (size_t i = 0; i < scan->list_n; i++)
        free(scan->list[i].path);
    free(scan->list);
    *scan = (struct database_scan){0};
}
