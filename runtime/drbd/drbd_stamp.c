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

static char *format_stamp(struct replica_stamp stamp)
{
    return str_printf(STAMP_VERSION "%019" PRId64 " %s\n", stamp.number,
                      stamp.sealed ? "sealed" : "in-use");
}

struct replica_stamp replica_stamp_read(const struct runtime *rt, const struct replica *replica)
{
    const struct replica_stamp unreadable = {.number = -1};
    cleanup_free char *path = replica_path(rt, replica, "stamp");
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    char text[64] = "";
    if (fd < 0 && errno == ENOENT)
        return (struct replica_stamp){0};
    if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
        return unreadable;
    const struct replica_stamp stamp = {.number = strtoll(text + strlen(STAMP_VERSION), NULL, 10),
                                        .sealed = str_ends(text, " sealed\n")};
    cleanup_free char *expected = format_stamp(stamp);
    const bool in_range = stamp.number > 0 && stamp.number < INT64_MAX / 2;
    return in_range && str_equal(text, expected) ? stamp : unreadable;
}

int replica_stamp_write(const struct runtime *rt, const struct replica *replica,
                        struct replica_stamp stamp, struct err *err)
{
    cleanup_free char *path = replica_path(rt, replica, "stamp");
    cleanup_free char *text = format_stamp(stamp);
    if (replica_stamp_read(rt, replica).number <= 0)
        return file_write(path, text, strlen(text), 0600, err);
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || fd_write_all(fd, text, strlen(text)) < 0 || fdatasync(fd) < 0)
        return err_errno(err, errno, "write %s", path);
    return 0;
}

int replica_stamp_seal(const struct runtime *rt, const struct replica *replica, struct err *err)
{
    const int64_t number = replica_stamp_read(rt, replica).number;
    if (number <= 0)
        return 0;
    if (replica_flush(rt, replica, err) < 0)
        return err->code;
    return replica_stamp_write(rt, replica, (struct replica_stamp){number, true}, err);
}
