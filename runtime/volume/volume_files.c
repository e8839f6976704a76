/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_files.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/open_inside.h"
#include "base/text/utf8.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file's owner can set any time, but a date in JavaScript ends here. */
static const int64_t TIME_MAX_S = 8640000000000;

static char *escape_name(const char *name)
{
    struct buf text = BUF_INIT;
    for (const unsigned char *c = (const unsigned char *)name; *c;) {
        const size_t len = utf8_len(c);
        if (len == 0 || *c < ' ' || *c == 0x7f || (c[0] == '\\' && c[1] == 'x')) {
            buf_printf(&text, "\\x%02x", *c++);
        } else {
            buf_append(&text, c, len);
            c += len;
        }
    }
    return buf_take(&text);
}

/* Returns NULL if an escape is invalid. */
static char *unescape_path(const char *path)
{
    cleanup_buf struct buf raw = BUF_INIT;
    buf_puts(&raw, "./");
    for (const char *c = path; *c; c++) {
        unsigned char byte = (unsigned char)*c;
        if (str_starts(c, "\\x")) {
            if (!c[2] || !hex_decode((char[]){c[2], c[3], '\0'}, &byte, 1) || byte == 0)
                return NULL;
            c += 3;
        }
        buf_putc(&raw, (char)byte);
    }
    return buf_take(&raw);
}

static int open_confined(int top, const char *path, int flags, struct err *err)
{
    const struct open_how how = {
        .flags = (unsigned)flags | O_CLOEXEC,
        .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV,
    };
    cleanup_free char *raw = unescape_path(path);
    if (!raw)
        return err_set(err, ERR_INVALID, "invalid path '%.150s'", path);
    const int fd = open_resolved(top, raw, &how);
    if (fd >= 0)
        return fd;
    if (errno == ELOOP)
        return err_set(err, ERR_INVALID, "'%.150s' leads through a link, which is not followed",
                       path);
    if (errno == EXDEV)
        return err_set(err, ERR_INVALID, "'%.150s' leads out of the volume", path);
    return err_errno(err, errno, "open '%.150s'", path);
}

/* These are restic's words, which the listing of a backup has too. */
static const char *type_of(mode_t mode)
{
    return S_ISREG(mode)    ? "file"
           : S_ISDIR(mode)  ? "dir"
           : S_ISLNK(mode)  ? "symlink"
           : S_ISFIFO(mode) ? "fifo"
           : S_ISSOCK(mode) ? "socket"
           : S_ISCHR(mode)  ? "chardev"
                            : "dev";
}

static int read_entries(DIR *dir, struct volume_files *list)
{
    for (;;) {
        struct stat st;
        errno = 0;
        const struct dirent *entry = readdir(dir);
        if (!entry)
            return errno == 0 ? 0 : -1;
        if (str_equal(entry->d_name, ".") || str_equal(entry->d_name, ".."))
            continue;
        if (list->files_n == VOLUME_FILES_MAX) {
            list->cut = true;
            return 0;
        }
        if (fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
            if (errno == ENOENT)
                continue;
            return -1;
        }
        const int64_t seconds = MAX(-TIME_MAX_S, MIN(st.st_mtim.tv_sec, TIME_MAX_S - 1));
        LIST_ADD(list->files) = (struct volume_file){
            .name = escape_name(entry->d_name),
            .type = type_of(st.st_mode),
            .size_bytes = S_ISREG(st.st_mode) ? st.st_size : 0,
            .modified_ms = seconds * 1000 + st.st_mtim.tv_nsec / 1000000,
        };
    }
}

int volume_files_list(int top, const char *path, struct volume_files *ret, struct err *err)
{
    struct volume_files list = {0};
    const int fd = open_confined(top, path, O_RDONLY | O_DIRECTORY, err);
    if (fd < 0)
        return fd;
    DIR *dir = fdopendir(fd);
    const int rv =
        dir && read_entries(dir, &list) == 0 ? 0 : err_errno(err, errno, "list '%.150s'", path);
    if (dir)
        closedir(dir);
    else
        close(fd);
    if (rv < 0)
        volume_files_release(&list);
    else
        *ret = list;
    return rv;
}

void volume_files_release(struct volume_files *files)
{
    for (size_t i = 0; i < files->files_n; i++)
        free(files->files[i].name);
    free(files->files);
}

/* Opening a FIFO or a device has effects, so the type is checked first, and then that very inode
 * is opened. O_NONBLOCK keeps a lease on the file from holding up this thread. */
static int open_regular(int top, const char *path, struct err *err)
{
    struct stat st;
    cleanup_close int at = open_confined(top, path, O_PATH, err);
    if (at < 0)
        return at;
    if (fstat(at, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "'%.150s' is not a regular file", path);
    cleanup_free char *inode = str_printf("/proc/self/fd/%d", at);
    const int fd = open(inode, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open '%.150s'", path) : fd;
}

/* "FILE/CHANGE". The time of birth is part of FILE because inode numbers are reused. */
static char *stamp_of(int fd, int64_t *ret_size_bytes)
{
    struct statx st;
    if (statx(fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &st) < 0)
        return NULL;
    *ret_size_bytes = (int64_t)st.stx_size;
    return str_printf("%llx.%llx.%x/%llx.%x.%llx", st.stx_ino, st.stx_btime.tv_sec,
                      st.stx_btime.tv_nsec, st.stx_ctime.tv_sec, st.stx_ctime.tv_nsec, st.stx_size);
}

int volume_files_read(int top, const char *path, int64_t offset, const char *stamp,
                      struct volume_piece *ret, struct err *err)
{
    int64_t size_bytes, size_after_bytes;
    if (offset < 0 || (offset > 0 && !*stamp))
        return err_set(err, ERR_INVALID, "invalid offset: start at 0, and pass that piece's stamp");
    cleanup_close int fd = open_regular(top, path, err);
    if (fd < 0)
        return fd;
    cleanup_free char *before = stamp_of(fd, &size_bytes);
    if (!before)
        return err_errno(err, errno, "read '%.150s'", path);
    if (*stamp && strncmp(stamp, before, strcspn(before, "/") + 1) != 0)
        return err_set(err, ERR_CONFLICT, "'%.150s' was replaced while it was read: try again",
                       path);
    const size_t wanted = (size_t)MIN(MAX(size_bytes - offset, 0), VOLUME_PIECE_BYTES);
    cleanup_free unsigned char *data = mem_alloc(1, wanted + 1);
    const ssize_t len = pread(fd, data, wanted, offset);
    cleanup_free char *after = len < 0 ? NULL : stamp_of(fd, &size_after_bytes);
    if (!after)
        return err_errno(err, errno, "read '%.150s'", path);
    *ret = (struct volume_piece){.len = (size_t)len,
                                 .size_bytes = size_bytes,
                                 .changed = !str_equal(after, *stamp ? stamp : before)};
    ret->data = steal(&data);
    ret->stamp = steal(&before);
    return 0;
}
