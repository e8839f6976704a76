/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/restore_origin.h"

#include "base/base.h"
#include "node/storage/transfer/transfer.h"
#include "node/task/agent/image_prefetch.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_copy.h"
#include "runtime/drbd/old_copy.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_archive.h"
#include "runtime/volume/volume_replace.h"
#include "runtime/volume/volume_snapshot.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_wanted(void *arg, const char *text)
{
    const struct restore_work *work = arg;
    (void)text;
    return !atomic_load(work->cancel);
}

static bool on_percent(void *arg, int64_t percent)
{
    struct restore_work *work = arg;
    if (work->in.row.phase == RESTORE_FETCHING)
        atomic_store(&work->percent, percent);
    return is_wanted(work, "");
}

struct local_fetch {
    const struct restore_work *work;
    bool is_in_annex; /* so it takes no room on the disk of the volumes */
};

static int ask_copy(const void *arg, bool writes, struct err *err)
{
    const struct local_fetch *fetch = arg;
    if (atomic_load(fetch->work->cancel))
        return err_set(err, ERR_CANCELED, "canceled");
    return writes && !fetch->is_in_annex ? volume_check_room(fetch->work->rt, 0, err) : 0;
}

static int copy_locally(const struct restore_work *work, const char *from, const char *to,
                        struct err *err)
{
    cleanup_free char *volumes = volume_folder(work->rt, "");
    struct stat here, there;
    const struct local_fetch fetch = {work, stat(volumes, &here) == 0 && stat(to, &there) == 0 &&
                                                here.st_dev != there.st_dev};
    return tree_copy_path(from, to, &(struct tree_guard){ask_copy, &fetch}, err);
}

static int open_transfer(struct restore_work *work, const char *path, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    return *work->transfer ? 0
                           : transfer_new(work->rt, work->exchanges, row->from_node_id, row->source,
                                          path, work->transfer, err);
}

static int fetch_move(struct restore_work *work, const char *path, struct err *err)
{
    for (size_t i = 0; i < work->in.images_n; i++)
        if (image_prefetch(work->rt, &work->in.images[i], is_wanted, work, err) < 0)
            return err_wrap(err, "get the image of its service");
    if (open_transfer(work, path, err) < 0)
        return err->code;
    return transfer_catch_up(*work->transfer, &(struct transfer_watch){on_percent, work}, err);
}

int restore_origin_finish_move(struct restore_work *work, struct err *err)
{
    if (!*work->transfer)
        return err_set(err, ERR_UNAVAILABLE,
                       "the copy was interrupted before the volume reached its new node");
    return transfer_finish(*work->transfer, work->in.row.id,
                           &(struct transfer_watch){on_percent, work}, err);
}

char *restore_origin_upload(const struct restore_work *work)
{
    return work->in.row.origin == ORIGIN_ARCHIVE
               ? str_printf("%s/upload/%s", work->rt->data_dir, work->in.row.source)
               : NULL;
}

static int fetch_archive(struct restore_work *work, const char *path, struct err *err)
{
    cleanup_free char *upload = restore_origin_upload(work);
    cleanup_close int fd = open(upload, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_NOTFOUND,
                       "the uploaded archive no longer exists: run the restore again");
    unlink(upload);
    return volume_archive_read(
        work->rt, &(struct volume_archive){fd, work->in.row.snapshot, is_wanted, work}, path, err);
}

static int fetch_snapshot(struct restore_work *work, const char *path, struct err *err)
{
    cleanup_free char *from = NULL;
    if (volume_snapshot_path(work->rt, work->in.row.storage, work->in.row.source, &from, err) < 0)
        return err->code;
    return copy_locally(work, from, path, err);
}

static int fetch_old_data(struct restore_work *work, const char *path, struct err *err)
{
    const struct data_operation *row = &work->in.row;
    if (row->from_node_id != row->node_id) {
        if (open_transfer(work, path, err) < 0)
            return err->code;
        transfer_expect_old_data(*work->transfer);
        return transfer_finish(*work->transfer, 0, &(struct transfer_watch){on_percent, work}, err);
    }
    cleanup_close int fd = old_copy_open(work->rt, row->source, err);
    cleanup_free char *from = str_printf("/proc/self/fd/%d", fd);
    if (fd < 0 || volume_check_idle(work->rt, row->source, NULL, false, err) < 0)
        return err->code;
    return copy_locally(work, from, path, err);
}

int restore_origin_fetch(struct restore_work *work, const char *path, struct err *err)
{
    static int (*const fetch[])(struct restore_work *, const char *, struct err *) = {
        [ORIGIN_MOVE] = fetch_move,
        [ORIGIN_ARCHIVE] = fetch_archive,
        [ORIGIN_SNAPSHOT] = fetch_snapshot,
        [ORIGIN_OLD_DATA] = fetch_old_data,
    };
    check(work->in.row.origin != ORIGIN_BACKUP);
    return fetch[work->in.row.origin](work, path, err);
}
