/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log - a reader's walk over the files of all runs kept, oldest first:
 *
 *     1.log.2 → 1.log.1 → 1.log → 2.log → …
 *
 * Files are renamed under the reader and the oldest deleted, so a place is a file's identity and an
 * offset, never a name. The identity mixes inode and birth time: a new file may get the inode of
 * one just deleted.
 */
#include "runtime/container/inspect/log.h"

#include "base/base.h"
#include "base/container/log_filter.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/shim/protocol.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CHUNK_MIN = 32768, /* room for the longest line the shim writes */
    CHUNK_MAX = 4 << 20,
    BLOCK = 65536,
    SEARCHED_MAX = 8 << 20,
    SOUGHT_MAX = 64 << 20,
    TRIMMED_MAX = 1 << 20, /* of a file that is cut: its end has to be copied */
};

struct log_file {
    int fd;
    int64_t id;
    int64_t size;
    int age; /* how often it was rotated */
};

/* The files of one run, oldest first. */
struct run_files {
    struct log_file file[SHIM_LOG_FILES_MAX];
    size_t n;
};

static void run_files_release(struct run_files *files)
{
    for (size_t i = 0; i < files->n; i++)
        close(files->file[i].fd);
    files->n = 0;
}

static int64_t identity(int fd, int64_t *ret_size)
{
    struct statx st;
    if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_SIZE | STATX_BTIME, &st) < 0)
        return 0;
    *ret_size = (int64_t)st.stx_size;
    uint64_t born = (uint64_t)st.stx_btime.tv_sec * 1000000000u + st.stx_btime.tv_nsec;
    if (!(st.stx_mask & STATX_BTIME))
        born = 0;
    uint64_t id = (st.stx_ino ^ (born * 0x9e3779b97f4a7c15u)) & INT64_MAX;
    return id ? (int64_t)id : 1;
}

static char *log_file_name(int64_t run, int age)
{
    return str_printf(age ? "%lld.log.%d" : "%lld.log", (long long)run, age);
}

/* Open the files of @run. Newest first: a rotation in between then shows one twice, which is
 * dropped, and hides only the newest, which is found the next time. */
static void open_run(int dir_fd, int64_t run, struct run_files *ret_files)
{
    struct run_files newest_first = {.n = 0};
    /* A rotation under way, or cut short, leaves a gap of one. */
    for (int age = 0, missing = 0; age < SHIM_LOG_FILES_MAX && missing < 2; age++) {
        cleanup_free char *name = log_file_name(run, age);
        struct log_file file = {.fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)};
        if (file.fd < 0) {
            missing++;
            continue;
        }
        missing = 0;
        file.age = age;
        file.id = identity(file.fd, &file.size);
        bool seen = file.id == 0;
        for (size_t i = 0; i < newest_first.n; i++)
            seen = seen || newest_first.file[i].id == file.id;
        if (seen)
            close(file.fd);
        else
            newest_first.file[newest_first.n++] = file;
    }
    ret_files->n = newest_first.n;
    for (size_t i = 0; i < newest_first.n; i++)
        ret_files->file[i] = newest_first.file[newest_first.n - 1 - i];
}

static int compare_runs(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

/* The runs that have log files, ascending. The caller frees the array. */
static int64_t *list_runs(int dir_fd, size_t *ret_n)
{
    int64_t *runs = mem_alloc(1, sizeof(*runs));
    size_t n = 0;
    int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    for (struct dirent *e; dir && (e = readdir(dir));) {
        int64_t run = strtoll(e->d_name, NULL, 10);
        if (run <= 0)
            continue;
        ARRAY_ADD(runs, n) = run;
    }
    if (dir)
        closedir(dir);
    qsort(runs, n, sizeof(*runs), compare_runs);
    size_t unique = 0;
    for (size_t i = 0; i < n; i++) {
        if (unique == 0 || runs[unique - 1] != runs[i])
            runs[unique++] = runs[i];
    }
    *ret_n = unique;
    return runs;
}

char *log_kept_path(const struct runtime *rt, const char *name)
{
    return str_printf("%s/stopped/%s", rt->data_dir, name);
}

static int open_logs(struct runtime *rt, const char *id, struct err *err)
{
    if (!container_record_id_ok(id))
        return err_set(err, ERR_INVALID, "invalid container ID '%s'", str_or_empty(id));
    cleanup_free char *data = container_data_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" SHIM_DIR_LOG, data);
    cleanup_free char *kept = log_kept_path(rt, id);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        fd = open(kept, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_CONTAINER, id,
                              "no such container: %s", id);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

/* The file the cursor is in, or where the walk goes on if that one is gone; the index may be
 * files->n: nothing there. */
static size_t find_place(const struct run_files *files, struct log_cursor *cursor)
{
    for (size_t i = 0; i < files->n && cursor->file; i++) {
        if (files->file[i].id == cursor->file && cursor->offset <= files->file[i].size)
            return i;
    }
    cursor->offset = 0;
    cursor->file = files->n ? files->file[0].id : 0;
    return 0;
}

/* Append whole lines of @file from @cursor on, at most @max bytes. Returns how many. @final: nobody
 * writes to it any more, so bytes without an end are given up. */
static size_t read_lines(const struct log_file *file, struct log_cursor *cursor, size_t max,
                         bool final, struct buf *out)
{
    char *to = buf_reserve(out, max + 1);
    ssize_t n = pread(file->fd, to, max, cursor->offset);
    if (n <= 0) {
        to[0] = '\0';
        return 0;
    }
    char *last = memrchr(to, '\n', (size_t)n);
    size_t whole = last ? (size_t)(last - to) + 1 : 0;
    to[whole] = '\0';
    out->len += whole;
    cursor->offset += (int64_t)whole;
    if (whole == 0 && (final || (size_t)n == max))
        cursor->offset += n;
    return whole;
}

/* Move on to the file after @at in this run, or to the next run. False when there is none. */
static bool next_file(const struct run_files *files, size_t at, const int64_t *runs, size_t runs_n,
                      struct log_cursor *cursor)
{
    if (at + 1 < files->n) {
        cursor->file = files->file[at + 1].id;
        cursor->offset = 0;
        return true;
    }
    for (size_t i = 0; i < runs_n; i++) {
        if (runs[i] > cursor->run) {
            *cursor = (struct log_cursor){.run = runs[i]};
            return true;
        }
    }
    return false;
}

/* Whether anything is after @cursor, which may move to the file where it is. */
static bool has_more(int dir_fd, struct log_cursor *cursor)
{
    size_t runs_n;
    cleanup_free int64_t *runs = list_runs(dir_fd, &runs_n);
    for (;;) {
        struct run_files files;
        open_run(dir_fd, cursor->run, &files);
        size_t at = find_place(&files, cursor);
        bool more = at < files.n && files.file[at].size > cursor->offset;
        bool last = at + 1 >= files.n && (runs_n == 0 || runs[runs_n - 1] <= cursor->run);
        bool moved = !more && !last && next_file(&files, at, runs, runs_n, cursor);
        if (more && last) {
            /* An unfinished line alone is nothing to come back for at once. */
            char tail;
            more = pread(files.file[at].fd, &tail, 1, files.file[at].size - 1) == 1 && tail == '\n';
        }
        run_files_release(&files);
        if (!moved)
            return more;
    }
}

int log_read_cri(struct runtime *rt, const char *id, struct log_cursor *cursor, size_t max_bytes,
                 struct buf *out, bool *ret_more, struct err *err)
{
    cleanup_close int dir_fd = open_logs(rt, id, err);
    if (dir_fd < 0)
        return dir_fd;
    size_t room = max_bytes < CHUNK_MIN ? CHUNK_MIN : max_bytes > CHUNK_MAX ? CHUNK_MAX : max_bytes;
    size_t runs_n;
    /* Runs are listed before files are opened: a run that another follows is written no more. */
    cleanup_free int64_t *runs = list_runs(dir_fd, &runs_n);
    if (cursor->run == 0 && runs_n > 0)
        *cursor = (struct log_cursor){.run = runs[0]};
    bool going = cursor->run > 0;
    while (going && room >= CHUNK_MIN / 2) {
        struct run_files files;
        open_run(dir_fd, cursor->run, &files);
        size_t at = find_place(&files, cursor);
        bool final = at + 1 < files.n || (runs_n > 0 && runs[runs_n - 1] > cursor->run);
        int64_t before = cursor->offset;
        size_t got = at < files.n ? read_lines(&files.file[at], cursor, room, final, out) : 0;
        room -= got;
        if (cursor->offset == before)
            going = next_file(&files, at, runs, runs_n, cursor);
        run_files_release(&files);
    }
    *ret_more = cursor->run > 0 && has_more(dir_fd, cursor);
    return 0;
}

int log_search(struct runtime *rt, const char *id, struct log_filter *filter,
               struct log_cursor *cursor, size_t max_bytes, struct buf *out, bool *ret_more,
               struct err *err)
{
    cleanup_buf struct buf chunk = BUF_INIT;
    bool more = true;
    for (size_t searched = 0; more && searched < SEARCHED_MAX; searched += BLOCK) {
        /* The next call knows nothing of a line's first parts, so try to end between lines. */
        const size_t slack = log_filter_is_open(filter) ? 2 : 1;
        if (out->len >= slack * max_bytes || searched >= slack * SEARCHED_MAX / 2)
            break;
        chunk.len = 0;
        if (log_read_cri(rt, id, cursor, BLOCK, &chunk, &more, err) < 0)
            return err->code;
        log_filter_add(filter, chunk.data, chunk.len, out);
        more &= !filter->is_past;
    }
    log_filter_flush(filter, out);
    *ret_more = more;
    return 0;
}

/* True for the last part of a line: "TIME STREAM F text". */
static bool is_full_line(const char *line, const char *end)
{
    const char *stream = memchr(line, ' ', (size_t)(end - line));
    const char *tag = stream ? memchr(stream + 1, ' ', (size_t)(end - stream - 1)) : NULL;
    return tag && tag + 1 < end && tag[1] == 'F';
}

/* A walk backwards over a log. */
struct seek {
    int64_t lines;             /* that are still wanted */
    struct log_filter *filter; /* NULL: each line counts */
    int64_t bytes;             /* that the filter has looked at */
};

/* Count the record from @line to @end. Returns true if it is the last one that is not wanted. */
static bool ends_seek(struct seek *seek, const char *line, const char *end)
{
    if (!seek->filter)
        return is_full_line(line, end) && --seek->lines < 0;
    const enum log_verdict verdict = log_filter_judge(seek->filter, line, (size_t)(end - line) - 1);
    seek->bytes += end - line;
    return verdict == LOG_TOO_EARLY ||
           (verdict == LOG_MATCHES && is_full_line(line, end) && --seek->lines < 0);
}

/* Return the end of the last line of @file that is not wanted, or -1 when it has none. */
static int64_t seek_in_file(const struct log_file *file, struct seek *seek)
{
    cleanup_free char *block = mem_alloc(BLOCK, 1);
    int64_t end = file->size; /* everything from here on was counted */
    while (end > 0 && seek->bytes < SOUGHT_MAX) {
        int64_t from = end > BLOCK ? end - BLOCK : 0;
        ssize_t n = pread(file->fd, block, (size_t)(end - from), from);
        if (n != end - from)
            return -1;
        char *stop = block + n; /* end of the line looked at */
        for (;;) {
            char *before =
                stop - block > 1 ? memrchr(block, '\n', (size_t)(stop - block - 1)) : NULL;
            char *line = before ? before + 1 : block;
            if (!before && from > 0)
                break;
            if (stop > line && stop[-1] == '\n' && ends_seek(seek, line, stop))
                return from + (stop - block);
            stop = line;
            if (stop == block)
                break;
        }
        end = stop - block == n ? from : from + (stop - block);
    }
    return -1;
}

int log_seek_tail(struct runtime *rt, const char *id, int64_t lines, struct log_cursor *cursor,
                  struct err *err)
{
    return log_seek_matches(rt, id, NULL, lines, cursor, err);
}

int log_seek_matches(struct runtime *rt, const char *id, struct log_filter *filter, int64_t lines,
                     struct log_cursor *cursor, struct err *err)
{
    struct seek seek = {.lines = lines, .filter = filter};
    cleanup_close int dir_fd = open_logs(rt, id, err);
    if (dir_fd < 0)
        return dir_fd;
    size_t runs_n;
    cleanup_free int64_t *runs = list_runs(dir_fd, &runs_n);
    struct log_cursor place = {0};
    for (size_t i = runs_n; i-- > 0 && place.file == 0;) {
        struct run_files files;
        open_run(dir_fd, runs[i], &files);
        for (size_t f = files.n; f-- > 0;) {
            int64_t offset = seek_in_file(&files.file[f], &seek);
            if (offset >= 0) {
                place =
                    (struct log_cursor){.run = runs[i], .file = files.file[f].id, .offset = offset};
                break;
            }
        }
        run_files_release(&files);
    }
    *cursor = place;
    return 0;
}

int log_read_run_tail(struct runtime *rt, const char *id, int64_t run, int64_t lines,
                      struct buf *out, struct err *err)
{
    cleanup_close int dir_fd = open_logs(rt, id, err);
    struct run_files files;
    struct seek seek = {.lines = lines};
    int64_t offset = -1;
    if (dir_fd < 0)
        return dir_fd;
    open_run(dir_fd, run, &files);
    size_t first = files.n;
    while (first > 0 && offset < 0)
        offset = seek_in_file(&files.file[--first], &seek);
    for (size_t f = first; f < files.n; f++) {
        struct log_cursor cursor = {.offset = f == first && offset > 0 ? offset : 0};
        read_lines(&files.file[f], &cursor, BLOCK, true, out);
    }
    run_files_release(&files);
    return 0;
}

int64_t log_bytes(struct runtime *rt, const char *id)
{
    struct err err;
    cleanup_close int dir_fd = open_logs(rt, id, &err);
    size_t runs_n = 0;
    int64_t bytes = 0;
    cleanup_free int64_t *runs = dir_fd < 0 ? NULL : list_runs(dir_fd, &runs_n);
    for (size_t i = 0; i < runs_n; i++) {
        struct run_files files;
        open_run(dir_fd, runs[i], &files);
        for (size_t f = 0; f < files.n; f++)
            bytes += files.file[f].size;
        run_files_release(&files);
    }
    return bytes;
}

int log_keep(struct runtime *rt, const char *id, const char *name, struct err *err)
{
    cleanup_free char *data = container_data_dir(rt, id);
    cleanup_free char *from = str_printf("%s/" SHIM_DIR_LOG, data);
    cleanup_free char *to = log_kept_path(rt, name);
    cleanup_free char *folder = str_printf("%s/stopped", rt->data_dir);
    if (!container_record_id_ok(name))
        return err_set(err, ERR_INVALID, "invalid log name '%s'", name);
    if (!file_exists(from))
        return file_exists(to) ? err_set(err, ERR_EXISTS, "the log of %s is kept already", id)
                               : file_mkdirs(folder, 0700, err) ?: file_mkdirs(to, 0700, err);
    const int rv = file_mkdirs(folder, 0700, err) ?: file_remove_tree(to, err);
    if (rv < 0)
        return rv;
    return rename(from, to) == 0 ? 0 : err_errno(err, errno, "move %s to %s", from, to);
}

/* Replace @file by the whole lines among its last @bytes. It is deleted first, and closed, because
 * the disk may be full. */
static int cut_file(const char *path, struct log_file *file, int64_t bytes, struct err *err)
{
    const int64_t wanted = bytes < TRIMMED_MAX ? bytes : TRIMMED_MAX;
    cleanup_free char *end = mem_alloc((size_t)wanted + 1, 1);
    const ssize_t n = pread(file->fd, end, (size_t)wanted + 1, file->size - wanted - 1);
    const char *newline = n > 1 ? memchr(end, '\n', (size_t)n) : NULL;
    close(file->fd);
    if (unlink(path) < 0)
        return err_errno(err, errno, "delete %s", path);
    return newline ? file_write_fast(path, newline + 1, (size_t)(end + n - newline - 1), 0600, err)
                   : 0;
}

int log_trim(struct runtime *rt, const char *name, int64_t max_bytes, struct err *err)
{
    cleanup_free char *dir = log_kept_path(rt, name);
    cleanup_close int dir_fd = open_logs(rt, name, err);
    size_t runs_n;
    int rv = 0;
    if (dir_fd < 0)
        return dir_fd;
    cleanup_free int64_t *runs = list_runs(dir_fd, &runs_n);
    for (size_t i = runs_n; i-- > 0;) {
        struct run_files files;
        open_run(dir_fd, runs[i], &files);
        for (size_t f = files.n; f-- > 0;) {
            struct log_file *file = &files.file[f];
            cleanup_free char *base = log_file_name(runs[i], file->age);
            cleanup_free char *path = str_printf("%s/%s", dir, base);
            if (file->size <= max_bytes) {
                max_bytes -= file->size;
                close(file->fd);
            } else {
                rv = cut_file(path, file, max_bytes, err) ?: rv;
                max_bytes = 0;
            }
        }
    }
    return rv;
}

void log_list_kept(struct runtime *rt, void (*cb)(void *arg, const char *name), void *arg)
{
    cleanup_free char *path = log_kept_path(rt, "");
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));)
        if (container_record_id_ok(e->d_name))
            cb(arg, e->d_name);
    closedir(dir);
}

int log_discard(struct runtime *rt, const char *name, struct err *err)
{
    check(container_record_id_ok(name));
    cleanup_free char *path = log_kept_path(rt, name);
    return file_remove_tree(path, err);
}
