/* SPDX-License-Identifier: Apache-2.0 */
/* The files of ADD --checksum. buildah downloads each in a build of its own, and we check it. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/open_inside.h"

#include <dirent.h>
#include <fcntl.h>

#define DOWNLOAD "localhost/download"

static int verify(const struct build *b, const struct build_download *download, struct err *err)
{
    cleanup_free char *path = str_printf("/work/" BUILD_FILES "/%s", download->directory);
    cleanup_close int root = open(b->root, O_PATH | O_CLOEXEC);
    cleanup_close int directory = open_inside(root, path, O_PATH | O_DIRECTORY);
    struct dirent **names = NULL;
    char digest[DIGEST_TEXT] = "";
    int n = scandirat(directory, ".", &names, NULL, NULL);
    for (int i = 0; i < n; i++) {
        cleanup_close int fd = build_open_file(directory, names[i]->d_name);
        if (fd >= 0 && n == 3) /* with "." and ".." */
            digest_file_text(fd, digest, err);
        free(names[i]);
    }
    free(names);
    if (!*digest)
        return err_set(err, ERR_FAILED,
                       "the URL must end in a file name to save the download under");
    if (!str_equal(digest, download->digest))
        return err_set(err, ERR_FAILED,
                       "checksum mismatch: the downloaded file has the checksum %s", digest);
    return 0;
}

static int fetch(struct build *b, const struct build_download *download, struct err *err)
{
    cleanup_free char *file =
        str_printf("--file=/work/" BUILD_FILES "/%s.Dockerfile", download->directory);
    cleanup_free char *output =
        str_printf("--output=type=local,dest=/work/" BUILD_FILES "/%s", download->directory);
    char context[] = "/work/" BUILD_FILES "/" BUILD_EMPTY;
    char *command[] = {"build",          "--quiet",    "--isolation=rootless",
                       "--network=host", "--no-cache", "--tag",
                       DOWNLOAD,         file,         output,
                       context,          NULL};
    if (build_command(b, command, false, err) < 0 ||
        build_command(b, (char *[]){"rmi", DOWNLOAD, NULL}, false, err) < 0)
        return err->code;
    return verify(b, download, err);
}

int build_download(struct build *b, struct err *err)
{
    for (size_t i = 0; i < b->downloads_n; i++) {
        build_say(b, "downloading %.200s", b->downloads[i].step->rest);
        if (fetch(b, &b->downloads[i], err) < 0) {
            b->current = b->downloads[i].step;
            return build_blame(b, err);
        }
    }
    return 0;
}
