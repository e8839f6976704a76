/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/restore_room.h"

#include "base/base.h"
#include "runtime/common/tree_size.h"
#include "runtime/volume/annex.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_overwrite.h"
#include "runtime/volume/volume_replace.h"

#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

enum {
    ANNEX_SLACK_BYTES = 1 << 20, /* for its directories */
};

static int64_t measure_old_files(const struct volume_exchange *exchange)
{
    cleanup_free char *path = str_printf("%s/%s", exchange->directory, exchange->entry);
    cleanup_free char *annexes = str_printf("%s/" ANNEXES, path);
    struct tree_size all = {0}, kept = {0};
    struct stat st;
    if (lstat(path, &st) == 0 && S_ISREG(st.st_mode))
        return st.st_blocks * S_BLKSIZE;
    tree_size_add(path, NULL, &all);
    tree_size_add(annexes, NULL, &kept);
    return all.bytes - kept.bytes;
}

static int64_t free_bytes_of(const char *path)
{
    struct statvfs fs;
    return statvfs(path, &fs) < 0 || fs.f_blocks == 0 ? INT64_MAX / 2
                                                      : (int64_t)(fs.f_bavail * fs.f_frsize);
}

static bool is_same_disk(const char *a, const char *b)
{
    struct stat x, y;
    return stat(a, &x) < 0 || stat(b, &y) < 0 || x.st_dev == y.st_dev;
}

static int64_t megabytes(int64_t bytes)
{
    return (bytes >> 20) + 1;
}

int restore_room_choose(const struct restore_room *room, bool *ret_uses_annex, struct err *err)
{
    const struct volume_exchange *exchange = &room->exchange;
    cleanup_free char *volumes = volume_folder(room->rt, "");
    cleanup_free char *top = annex_top(exchange->directory);
    cleanup_free char *real = realpath(exchange->directory, NULL);
    const int64_t least_bytes = room->may_be_less ? 0 : room->bytes;
    *ret_uses_annex = false;
    if (is_same_disk(top, volumes))
        return least_bytes > 0 ? volume_check_room(room->rt, least_bytes, err) : 0;

    const int64_t old_bytes = measure_old_files(exchange), there_bytes = free_bytes_of(top);
    const int64_t here_bytes = volume_room(room->rt);
    const bool is_inside = str_equal(top, real);
    const bool has_annex = room->allows_annex && (!is_inside || room->allows_annex_inside) &&
                           !volume_overwrite_is_needed(exchange);
    const int64_t annex_lacks = least_bytes + ANNEX_SLACK_BYTES - there_bytes;
    const int64_t here_lacks = least_bytes + old_bytes - here_bytes;
    /* The service sees an annex inside its volume, so that is the last resort. */
    const bool crowds = room->bytes + old_bytes > (is_inside ? here_bytes : here_bytes / 2);
    *ret_uses_annex = has_annex && crowds && annex_lacks <= 0 &&
                      (room->bytes <= there_bytes || room->bytes + old_bytes > here_bytes);
    if (*ret_uses_annex)
        return 0;
    if (least_bytes - old_bytes > there_bytes)
        return err_set(err, ERR_NOSPACE,
                       "not enough space in %.100s: at least %" PRId64 " MB more is needed", top,
                       megabytes(least_bytes - old_bytes - there_bytes));
    if (here_lacks > 0 && has_annex)
        return err_set(err, ERR_NOSPACE,
                       "not enough space for the new files and the old ones, which are kept: free "
                       "%" PRId64 " MB in %.60s, or %" PRId64 " MB in %.60s",
                       megabytes(annex_lacks), top, megabytes(here_lacks), volumes);
    return volume_check_room(room->rt, least_bytes + old_bytes, err);
}
