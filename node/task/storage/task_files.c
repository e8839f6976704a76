/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/task_files.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "node/common/volume_files.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/volume/files_copy.h"
#include "runtime/volume/volume.h"
#include "store/storage/written_file.h"

bool task_files_has(const struct task_files *task, size_t i)
{
    const struct volume *v = &task->volumes[i];
    return mount_travels(&task->spec->mounts[i]) || *str_or_empty(v->folder) ||
           *str_or_empty(v->files);
}

static int64_t modified_ms(const struct task_files *task, const char *digest)
{
    for (size_t i = 0; task->service && i < task->service->files_times_n; i++)
        if (str_equal(task->service->files_times[i].digest, digest))
            return task->service->files_times[i].modified_ms;
    return 0;
}

static int check_changes_kept(const struct task_files *task, const struct files_copy *copy,
                              struct err *err)
{
    struct files_copy_check check = {.inotify_fd = -1};
    files_copy_check(task->runtime, copy, &check);
    if (check.written)
        return 0;
    cleanup_free char *name = written_file_name(copy->stack, copy->source);
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, name,
                          "the task's changes to %.70s are gone; to start without them, run "
                          "'wherry volume abandon %.100s'",
                          copy->source, name);
}

static int take_copy(const struct task_files *task, size_t i, char **ret_folder, struct err *err)
{
    const struct mount_spec *m = &task->spec->mounts[i];
    const struct files_copy copy = {.stack = task->stack,
                                    .source = str_or_empty(m->source),
                                    .digest = m->digest,
                                    .user = task->id,
                                    .own = task_files_are_live(task->spec),
                                    .writable = !m->read_only,
                                    .modified_ms = modified_ms(task, m->digest),
                                    .progress = task->progress,
                                    .arg = task->arg};
    if (task->written && task->written[i] && check_changes_kept(task, &copy, err) < 0)
        return err->code;
    int rv = files_copy_take(task->runtime, &copy, ret_folder, err);
    return rv < 0 ? err_wrap(err, "%.80s", copy.source) : 0;
}

/* Rights are checked by mount.in_place, so naming the volume alone must not reach the directory. */
static int make_folder(const struct task_files *task, const struct mount_spec *m,
                       const struct volume *v, struct err *err)
{
    if (!m->in_place)
        return err_set(
            err, ERR_DENIED,
            "cannot mount volume %.100s by name: mount its host directory %.100s instead", v->name,
            v->folder);
    if (v->home_node_id != task->node_id)
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot mount volume %.100s: it is a host directory on another node",
                       v->name);
    if (file_exists(v->folder))
        return 0;
    int rv = file_mkdirs(v->folder, 0755, err);
    return rv < 0 ? rv : file_sync_parent(v->folder, err);
}

static int take_volume(const struct task_files *task, const struct mount_spec *m,
                       const struct volume *v, char **ret_folder, struct err *err)
{
    cleanup_free char *listed = NULL;
    int rv = *str_or_empty(v->folder) ? make_folder(task, m, v, err) : 0;
    if (rv == 0)
        rv = volume_ensure(task->runtime, v->name, &listed, err);
    if (rv == 0)
        rv = volume_files_update(task->runtime, v,
                                 task->needs_newest ? VOLUME_FILES_BESIDE_WRITERS
                                                    : VOLUME_FILES_IF_POSSIBLE,
                                 task->progress, task->arg, err);
    if (rv == 0)
        *ret_folder = volume_files_folder(task->runtime, v);
    return rv;
}

/* @subpath without links, if they stay in @folder; else as it is. volume_subpath() follows none, so
 * a link that changes meanwhile leads nowhere. */
static char *resolve_links(const char *folder, const char *subpath)
{
    cleanup_free char *path = str_printf("%s/%s", folder, subpath);
    cleanup_free char *real_folder = realpath(folder, NULL);
    cleanup_free char *real = realpath(path, NULL);
    const char *part = real && real_folder ? fileset_below(real, real_folder) : NULL;
    return str_copy(*str_or_empty(part) ? part : subpath);
}

static bool follows_links(const struct mount_spec *m)
{
    return m->read_only && *str_or_empty(m->subpath);
}

int task_files_mount(const struct task_files *task, size_t i, char **ret_path, struct err *err)
{
    const struct mount_spec *m = &task->spec->mounts[i];
    cleanup_free char *folder = NULL;
    int rv = mount_travels(m) ? take_copy(task, i, &folder, err)
                              : take_volume(task, m, &task->volumes[i], &folder, err);
    if (rv < 0)
        return rv;
    if (*str_or_empty(m->subpath)) {
        cleanup_free char *subpath =
            follows_links(m) ? resolve_links(folder, m->subpath) : str_copy(m->subpath);
        return volume_subpath(folder, subpath, ret_path, err);
    }
    *ret_path = steal(&folder);
    return 0;
}

int task_files_follow_links(const struct task_files *task, char *const *paths, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < task->spec->mounts_n && rv == 0; i++) {
        const struct mount_spec *m = &task->spec->mounts[i];
        if (task_files_has(task, i) && follows_links(m) && paths[i] && m->step == 0)
            rv = subpath_set_source(task->runtime, task->id, m->target, paths[i], err);
    }
    return rv;
}

int task_files_prepare(const struct task_files *task, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < task->spec->mounts_n && rv == 0; i++) {
        cleanup_free char *path = NULL;
        if (task_files_has(task, i))
            rv = task_files_mount(task, i, &path, err);
    }
    return rv;
}

bool task_files_are_live(const struct spec *spec)
{
    return *str_or_empty(spec->on_change) && spec->mounts_n > 0;
}

bool task_files_note(const struct task_files *task)
{
    cleanup_buf struct buf digests = BUF_INIT;
    if (!task_files_are_live(task->spec))
        return false;
    for (size_t i = 0; i < task->spec->mounts_n; i++)
        buf_puts(&digests, str_or_empty(task->spec->mounts[i].digest));
    return files_copy_note(task->runtime, task->id, str_or_empty(digests.data));
}
