/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/checkpoint_archive.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "base/tree/tar_write.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/checkpoint.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/pod/table.h"
#include "runtime/files/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#define WORK_DIR "archive"

enum {
    RECOVER_MS = 300000,
    RECOVER_POLL_MS = 100,
};

/* The names in the archive, and below the working directory. */
static const struct {
    const char *name, *source;
} entries[] = {
    {"config.dump", "config.dump"},
    {"spec.dump", "spec.dump"},
    {"status.dump", "status.dump"},
    {"stats-dump", CHECKPOINT_WORK "/stats-dump"},
    {"dump.log", CHECKPOINT_WORK "/dump.log"},
    {"checkpoint", CHECKPOINT_IMAGES},
    {"rootfs-diff.tar", "rootfs-diff.tar"},
};

/* Takes @json. */
static int write_json(const char *dir, const char *name, json_t *json, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    cleanup_free char *text = json ? json_dumps(json, JSON_INDENT(2)) : NULL;
    json_decref(json);
    return text ? file_write_fast(path, text, strlen(text), 0600, err)
                : err_set(err, ERR_FAILED, "cannot describe the container in %s", name);
}

static json_t *time_json(int64_t ms)
{
    const time_t seconds = ms / 1000;
    char text[32];
    strftime(text, sizeof(text), "%FT%TZ", gmtime_r(&seconds, &(struct tm){0}));
    return json_string(text);
}

static int describe(struct runtime *rt, const struct cri_container *c, const char *dir,
                    struct err *err)
{
    const CRI(PodSandboxMetadata) *pod = c->sandbox->config->metadata;
    cleanup_free char *bundle = container_state_dir(rt, c->core_id);
    cleanup_free char *spec_path = str_printf("%s/config.json", bundle);
    json_t *spec = json_load_file(spec_path, 0, NULL);
    json_object_set_new(spec, "annotations",
                        json_pack("{s:s, s:s, s:s}", "io.kubernetes.cri.container-name",
                                  c->config->metadata->name, "io.kubernetes.cri.sandbox-name",
                                  pod->name, "io.kubernetes.cri.sandbox-namespace",
                                  pod->namespace_));
    if (write_json(dir, "spec.dump", spec, err) < 0 ||
        write_json(dir, "status.dump", json_pack("{s:I}", "CreatedAt", (json_int_t)c->created_ns),
                   err) < 0)
        return err->code;
    return write_json(dir, "config.dump",
                      json_pack("{s:s, s:s, s:s, s:s, s:s, s:o, s:o}", "id", c->id, "name",
                                c->config->metadata->name, "rootfsImageName",
                                c->config->image->image, "rootfsImageRef", c->image_id, "runtime",
                                oci_of(rt, c->core_id)->name, "createdTime",
                                time_json(c->created_ns / 1000000), "checkpointedTime",
                                time_json(clock_wall_ms())),
                      err);
}

static int save_layer(struct runtime *rt, const char *id, const char *dir, struct err *err)
{
    cleanup_free char *path = str_printf("%s/rootfs-diff.tar", dir);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return fd < 0 ? err_errno(err, errno, "create %s", path)
                  : copy_layer(rt, id, fd, INT64_MAX, NULL, NULL, err);
}

static int save_frozen(struct runtime *rt, const char *id, const char *dir, struct err *err)
{
    if (file_remove_tree(dir, err) < 0 || file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    /* The OCI runtime inherits the lock, and finishes its work even if this process dies. */
    cleanup_close int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0 || flock(lock, LOCK_EX) < 0)
        return err_errno(err, errno, "lock %s", dir);
    if (container_pause(rt, id, err) < 0)
        return err->code;
    int rv = checkpoint_dump(rt, id, dir, true, lock, err);
    if (rv == 0)
        rv = save_layer(rt, id, dir, err);
    container_resume(rt, id, &(struct err){0});
    return rv;
}

static int pack(const char *dir, int fd, struct err *err)
{
    struct tar_writer *tar =
        tar_writer_new(&(struct tar_options){.fd = fd, .max_bytes = INT64_MAX});
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(entries) && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", dir, entries[i].source);
        char *name = strrchr(path, '/');
        *name++ = '\0';
        cleanup_close int parent = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        rv = parent < 0 ? err_errno(err, errno, "open %s", path)
                        : tar_write_tree(tar, parent, name, entries[i].name, err);
    }
    if (rv == 0)
        rv = tar_writer_end(tar, err);
    tar_writer_free(tar);
    return rv;
}

static int publish(int fd, const char *parent, const char *location, struct err *err)
{
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    if (fsync(fd) < 0 || linkat(AT_FDCWD, path, AT_FDCWD, location, AT_SYMLINK_FOLLOW) < 0)
        return err_errno(err, errno, "write %.200s", location);
    return file_sync_dir(parent, err);
}

int cri_checkpoint_container(struct cri_call *call, const CRI(CheckpointContainerRequest) *request,
                             CRI(CheckpointContainerResponse) *response, struct err *err)
{
    (void)response;
    struct runtime *rt = call->cri->rt;
    cleanup_container struct cri_container *c = NULL;
    const char *location = request->location;
    if (cri_container_find(call->cri->pods, request->container_id, &c, err) < 0)
        return err->code;
    if (*location != '/')
        return err_set(err, ERR_INVALID, "the checkpoint's location must be an absolute path");
    if (c->sandbox->isolated)
        return err_set(err, ERR_UNSUPPORTED, "the handler %s cannot checkpoint containers",
                       c->sandbox->handler);
    cleanup_free char *parent = str_copy(location);
    strrchr(parent, '/')[1] = '\0';
    cleanup_close int fd = open(parent, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, errno, "create a file in %.200s", parent);
    /* CRIU is never interrupted, because that can harm the container. */
    const int64_t due_ms = clock_boot_ms() + 1000 * (int64_t)(int32_t)request->timeout;
    SCOPED_LOCK(&container_entry_of(c)->sandbox->busy);
    if (cri_container_status(c).state != CRI_RUNNING)
        return err_set(err, ERR_CONFLICT, "container %s is not running", c->id);
    cleanup_free char *dir = container_file_path(rt, c->core_id, WORK_DIR);
    int rv = save_frozen(rt, c->core_id, dir, err);
    if (rv == 0 && (rv = describe(rt, c, dir, err)) == 0 && (rv = pack(dir, fd, err)) == 0)
        rv = cri_call_check(call, err);
    file_remove_tree(dir, NULL);
    if (rv == 0 && request->timeout > 0 && request->timeout <= INT32_MAX &&
        clock_boot_ms() > due_ms)
        rv = err_set(err, ERR_TIMEOUT, "the checkpoint took longer than %d s",
                     (int)request->timeout);
    return rv < 0 ? rv : publish(fd, parent, location, err);
}

void checkpoint_archive_recover(struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_file_path(rt, id, WORK_DIR);
    cleanup_close int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int64_t due_ms = clock_boot_ms() + RECOVER_MS;
    struct err err;
    if (lock < 0)
        return;
    log_info("cri", "resuming container %.12s after an interrupted checkpoint", id);
    while (flock(lock, LOCK_EX | LOCK_NB) < 0 && clock_boot_ms() < due_ms)
        usleep(RECOVER_POLL_MS * 1000);
    if (container_resume(rt, id, &err) < 0 && err.code != ERR_NOTFOUND)
        log_error("cri", "cannot resume container %.12s: %s", id, err.msg);
    else
        file_remove_tree(dir, NULL);
}
