/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file is one line of a fixed length, which is overwritten in place: a version, the number in
 * 19 digits, and "sealed" or "in-use".
 */
#include "runtime/drbd/drbd_stamp.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define STAMP_VERSION "1 "

static char *format_stamp(struct drbd_stamp stamp)
{
    return str_printf(STAMP_VERSION "%019" PRId64 " %s\n", stamp.number,
                      stamp.sealed ? "sealed" : "in-use");
}

struct drbd_stamp drbd_stamp_read(const struct runtime *rt, const struct drbd_copy *copy)
{
    const struct drbd_stamp unreadable = {.number = -1};
    cleanup_free char *path = drbd_copy_path(rt, copy, "stamp");
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    char text[64] = "";
    if (fd < 0 && errno == ENOENT)
        return (struct drbd_stamp){0};
    if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
        return unreadable;
    const struct drbd_stamp stamp = {.number = strtoll(text + strlen(STAMP_VERSION), NULL, 10),
                                     .sealed = str_ends(text, " sealed\n")};
    cleanup_free char *expected = format_stamp(stamp);
    const bool in_range = stamp.number > 0 && stamp.number < INT64_MAX / 2;
    return in_range && str_equal(text, expected) ? stamp : unreadable;
}

int drbd_stamp_write(const struct runtime *rt, const struct drbd_copy *copy,
                     struct drbd_stamp stamp, struct err *err)
{
    cleanup_free char *path = drbd_copy_path(rt, copy, "stamp");
    cleanup_free char *text = format_stamp(stamp);
    if (drbd_stamp_read(rt, copy).number <= 0)
        return file_write(path, text, strlen(text), 0600, err);
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || fd_write_all(fd, text, strlen(text)) < 0 || fdatasync(fd) < 0)
        return err_errno(err, errno, "write %s", path);
    return 0;
}

int drbd_stamp_seal(const struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    const int64_t number = drbd_stamp_read(rt, copy).number;
    if (number <= 0)
        return 0;
    if (drbd_copy_flush(rt, copy, err) < 0)
        return err->code;
    return drbd_stamp_write(rt, copy, (struct drbd_stamp){number, true}, err);
}
