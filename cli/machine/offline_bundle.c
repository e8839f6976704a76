/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/offline_bundle.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "cli/common/cli.h"
#include "cli/common/image_transfer.h"
#include "cli/container/untar.h"
#include "cli/machine/bundle_delta.h"
#include "cli/machine/script.h"
#include "cli/service/project.h"

#include <errno.h>
#include <fcntl.h>

int offline_bundle_unpack(const char *path, const char *since, const char *root, struct err *err)
{
    cleanup_free char *format = str_printf("%s/format", root);
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_close int made = -1;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open %.150s", path);
    if (file_mkdirs(root, 0700, err) < 0 ||
        (bundle_delta_detect(fd) && bundle_delta_apply(path, since, root, &made, err) < 0))
        return err->code;
    if (untar(made < 0 ? fd : made, root, ".", false, err) < 0)
        return err_wrap(err,
                        err->code == ERR_NOSPACE
                            ? "unpack %.100s (set TMPDIR to use another directory)"
                            : "%.100s is corrupt or not a bundle",
                        path);
    if (file_read(format, 100, &text, err) < 0 || !str_equal(text.data, BUNDLE_FORMAT))
        return err_set(err, ERR_UNSUPPORTED, "%.100s is not a bundle, or is from a newer release",
                       path);
    return script_local(LIST("verify", root), NULL, err) < 0 ? err_wrap(err, "%.100s", path) : 0;
}

static int load_images(struct cli *cli, const char *root, struct err *err)
{
    for (size_t i = 0;; i++) {
        cleanup_free char *path = str_printf("%s/images/%zu.tar", root, i);
        cleanup_free char *upload = NULL;
        cleanup_of(job_reply) struct job_reply job = {0};
        if (!file_exists(path))
            return 0;
        if (image_upload(cli, path, &upload, err) < 0 ||
            cli_call(cli, "image.load", &(struct image_load_request){.upload = upload}, &job, err) <
                0 ||
            image_follow_job(cli, job.job, NULL, upload, err) < 0)
            return err_wrap(err, "load the bundle's images");
    }
}

/* A bundle must not have this user's own files sent to the cluster. */
static int check_mounts(const struct spec *spec, const char *root, struct err *err)
{
    cleanup_free char *inside = realpath(root, NULL);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const char *source = str_or_empty(spec->mounts[i].source);
        if (spec->mounts[i].kind != MOUNT_FILES)
            continue;
        cleanup_free char *path = str_printf("%s/project/%s", root, source);
        cleanup_free char *real = realpath(path, NULL);
        if (!inside || *source != '.' || strstr(source, "../") ||
            (real && !fileset_below(real, inside)))
            return err_set(err, ERR_CORRUPT, "the bundle mounts %.100s but does not contain it",
                           source);
    }
    return 0;
}

int offline_bundle_deploy(struct cli *cli, const char *root, struct err *err)
{
    cleanup_free char *path = str_printf("%s/stack", root);
    cleanup_buf struct buf bytes = BUF_INIT;
    cleanup_of(compose_project) struct compose_project project = {0};
    if (file_read(path, RECORD_MEMORY_MAX, &bytes, err) < 0 ||
        record_decode(&compose_project_type, bytes.data, bytes.len, true, &project, err) < 0)
        return err_wrap(err, "read the bundle's stack (is it from a newer release?)");
    if (!project.name || project.builds_n > 0)
        return err_set(err, ERR_CORRUPT, "the bundle's stack is corrupt, so it cannot be deployed");
    for (size_t i = 0; i < project.services_n; i++)
        if (check_mounts(&project.services[i].spec, root, err) < 0)
            return err->code;
    cleanup_free char *mark = str_printf("%s/manifests", root);
    project.manifests = file_exists(mark);
    for (size_t i = 0; i < project.services_n; i++) {
        cleanup_free char *lacks = str_printf("%s/lacks-restart.%zu", root, i);
        project.services[i].lacks_restart = file_exists(lacks);
    }
    free(project.file);
    project.file = str_printf("%s/project/compose.yaml", root);
    return load_images(cli, root, err) < 0 ? err->code
                                           : project_deploy(cli, &project, "a bundle", err);
}
