/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/archive_download.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_store.h"
#include "runtime/image/registry_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>

int archive_download(struct runtime *rt, const char *url, const char *path,
                     image_progress_cb progress, void *arg, struct err *err)
{
    cleanup_free char *room = str_printf("%lld", (long long)image_store_room(rt));
    cleanup_free char *directory = str_copy(path);
    cleanup_close int settings = -1;
    if (file_mkdirs(dirname(directory), 0700, err) < 0 ||
        download_settings(url, &settings, err) < 0)
        return err->code;
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, errno, "create %s", path);
    struct image_helper_job job = {.argv = (const char *[]){"request", "-", room, NULL},
                                   .input_fd = settings,
                                   .second_fd = fd,
                                   .label = "download",
                                   .progress = progress,
                                   .progress_arg = arg};
    return image_helper_run(rt, &job, err) < 0 ? err_wrap(err, "download the archive") : 0;
}
