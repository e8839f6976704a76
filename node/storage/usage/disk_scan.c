/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_scan.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/quota.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/deleted_files.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/mounts/scratch.h"
#include "runtime/drbd/drbd_copy.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

enum {
    ID_SIZE = 24,
    LIMIT_MIN_BYTES = 1024, /* 0 would be no limit */
};

static const char *container_of(const struct scanned_task *task, char id[ID_SIZE])
{
    snprintf(id, ID_SIZE, "t%" PRId64, task->id);
    return id;
}

struct disk_part *disk_parts_find(const struct disk_parts *parts, const char *path)
{
    for (size_t i = 0; i < parts->n; i++)
        if (str_equal(parts->all[i].path, path))
            return &parts->all[i];
    return NULL;
}

void disk_parts_release(struct disk_parts *parts)
{
    for (size_t i = 0; i < parts->n; i++) {
        free(parts->all[i].path);
        free(parts->all[i].writers);
    }
    free(parts->all);
    *parts = (struct disk_parts){0};
}

/* --- which parts there are -------------------------------------------------------------------- */

static struct disk_part *add_part(struct disk_scan *s, const char *path)
{
    struct disk_part *part = disk_parts_find(&s->parts, path);
    if (!part) {
        part = &ARRAY_ADD(s->parts.all, s->parts.n);
        *part = (struct disk_part){.path = str_copy(path)};
    }
    return part;
}

static void add_user(struct disk_part *part, const struct scanned_task *task, bool writes)
{
    part->in_use |= task->runs;
    part->awaited |= task->waits && writes;
    if (writes)
        LIST_ADD(part->writers) = task->id;
}

/* False for a mounted volume, which is on another disk. Its server is not asked: it may be gone. */
static bool is_local(const char *volumes, const char *path)
{
    const int flags = AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC;
    struct statx top, st;
    return statx(AT_FDCWD, volumes, 0, STATX_MNT_ID, &top) == 0 &&
           statx(AT_FDCWD, path, flags, STATX_MNT_ID, &st) == 0 && st.stx_mnt_id == top.stx_mnt_id;
}

static bool is_named_volume(const struct disk_scan *s, const char *name)
{
    for (size_t i = 0; i < s->volumes_n; i++)
        if (str_equal(s->volumes[i], name))
            return true;
    return false;
}

/* Slot volumes begin with "_STACK." (store/storage/slot_data.h), and a job's with its
 * container's ID. */
static bool is_own_volume(const struct disk_scan *s, const char *name)
{
    char id[ID_SIZE];
    if (name[0] == '_' && str_starts(name + 1, s->stack) && name[1 + strlen(s->stack)] == '.')
        return true;
    for (size_t i = 0; name[0] == 't' && i < s->tasks_n; i++)
        if (str_starts(name, container_of(&s->tasks[i], id)) && name[strlen(id)] == '-')
            return true;
    return is_named_volume(s, name);
}

static void add_volumes(struct disk_scan *s, const char *volumes)
{
    DIR *dir = opendir(volumes);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));) {
        if (!is_own_volume(s, e->d_name))
            continue;
        cleanup_free char *path = str_printf("%s%s", volumes, e->d_name);
        if (is_local(volumes, path))
            add_part(s, path)->may_join = true;
    }
    closedir(dir);
}

static void add_mount(struct disk_scan *s, const char *volumes, const struct scanned_task *task,
                      const struct container_mount *mount)
{
    cleanup_free char *files = str_printf("%s/files/", s->data_dir);
    cleanup_free char *path = str_copy(str_or_empty(mount->source));
    cleanup_free char *containers = str_printf("%s/containers/", s->data_dir);
    if (str_starts(path, containers) &&
        strstr(path + strlen(containers), "/" CONTAINER_DIR_TEMP "/")) {
        /* A scratch directory, which may be its partner's. */
        *strchrnul(strchrnul(path + strlen(containers), '/') + 1, '/') = '\0';
    } else if (str_starts(path, volumes)) {
        *strchrnul(path + strlen(volumes), '/') = '\0';
        if (!is_local(volumes, path))
            return;
    } else if (!str_starts(path, files)) {
        return;
    }
    if (!mount->read_only || str_starts(path, files) || disk_parts_find(&s->parts, path))
        add_user(add_part(s, path), task, !mount->read_only);
}

static void add_container(struct disk_scan *s, const char *volumes, const struct scanned_task *task)
{
    cleanup_record struct container_record record = {0};
    char id[ID_SIZE];
    if (container_record_load(s->runtime, container_of(task, id), &record, NULL) < 0)
        return;
    cleanup_free char *upper = container_file_path(s->runtime, id, "upper");
    cleanup_free char *logs = container_file_path(s->runtime, id, "log");
    struct disk_part *layer = add_part(s, upper);
    layer->may_join = layer->is_layer = true;
    add_user(layer, task, true);
    add_user(add_part(s, logs), task, true);
    cleanup_free char *temp = container_file_path(s->runtime, id, CONTAINER_DIR_TEMP);
    if (file_exists(temp)) {
        struct disk_part *part = add_part(s, temp);
        part->may_join = true;
        add_user(part, task, true);
    }
    for (size_t i = 0; i < record.spec.mounts_n; i++)
        add_mount(s, volumes, task, &record.spec.mounts[i]);
}

/* --- how large they are ----------------------------------------------------------------------- */

/* Overlayfs renames between a layer and the directory "work" beside it. */
static char *work_of(const struct disk_part *layer)
{
    return str_printf("%.*s/work", (int)(strrchr(layer->path, '/') - layer->path), layer->path);
}

static void leave_project(const struct disk_part *part)
{
    cleanup_free char *work = part->is_layer ? work_of(part) : NULL;
    if (work)
        disk_project_leave(work);
    disk_project_leave(part->path);
}

static void measure_part(struct disk_scan *s, struct disk_part *part)
{
    enum project_state state = s->project && s->project_quotas && part->may_join
                                   ? disk_project_state(part->path, s->project)
                                   : PROJECT_NONE;
    if (state == PROJECT_STRAY && part->awaited && !part->in_use)
        leave_project(part);
    part->may_join &= state != PROJECT_OWN;
    part->joined = state == PROJECT_JOINED;
    if (!part->joined)
        tree_size_add(part->path, &s->cancel, &part->size);
}

static bool is_watched(const struct disk_part *part)
{
    return !part->joined && part->writers_n > 0 && (part->in_use || part->awaited) &&
           !str_equal(strrchr(part->path, '/'), "/log");
}

/* They go to the task's logs, which are never joined. */
static void add_deleted_files(struct disk_scan *s, const struct scanned_task *task)
{
    char id[ID_SIZE];
    cleanup_free char *logs = container_file_path(s->runtime, container_of(task, id), "log");
    struct disk_part *part = disk_parts_find(&s->parts, logs);
    if (part && task->runs)
        deleted_files_add(s->runtime, id, &part->size);
}

/* Each copy of a volume with two copies has its whole size reserved. */
static int64_t replicas_bytes(const struct disk_scan *s)
{
    cleanup_free struct drbd_copy *copies = NULL;
    size_t n = 0;
    int64_t bytes = 0;
    if (s->volumes_n > 0)
        drbd_copy_list(s->runtime, &copies, &n);
    for (size_t i = 0; i < n; i++)
        if (is_named_volume(s, copies[i].volume))
            bytes += drbd_copy_inspect(s->runtime, &copies[i]).bytes;
    return bytes;
}

/* Sets @used, and returns what of it is outside the project. */
static struct disk_amount add_up(struct disk_scan *s)
{
    struct disk_amount outside = {.bytes = replicas_bytes(s)}, inside = {0};
    s->watched = false;
    for (size_t i = 0; i < s->parts.n; i++) {
        outside.bytes += s->parts.all[i].size.bytes;
        outside.files += s->parts.all[i].size.files;
        s->watched |= is_watched(&s->parts.all[i]);
    }
    if (s->project && s->project_quotas)
        disk_project_used(s->data_dir, s->project, &inside.bytes, &inside.files);
    s->used = (struct disk_amount){outside.bytes + inside.bytes, outside.files + inside.files};
    return outside;
}

/* --- the kernel's limit ----------------------------------------------------------------------- */

static void limit_project(struct disk_scan *s, struct disk_amount outside)
{
    int64_t bytes = s->allowance.bytes - outside.bytes, files = s->allowance.files - outside.files;
    struct err err;
    if (disk_project_limit(s->data_dir, s->project,
                           bytes > LIMIT_MIN_BYTES ? bytes : LIMIT_MIN_BYTES, files > 1 ? files : 1,
                           &err) < 0) {
        log_warn("node", "disk quota of stack %s: %s", s->stack, err.msg);
        s->watched = true;
    }
}

static void join_project(struct disk_scan *s, struct disk_part *part)
{
    cleanup_free char *work = part->is_layer ? work_of(part) : NULL;
    struct err err;
    limit_project(s, (struct disk_amount){0}); /* the part is about to count inside */
    if (disk_project_join(part->path, s->project, &err) == 0 &&
        (!work || disk_project_join(work, s->project, &err) == 0)) {
        part->joined = true;
        part->size = (struct tree_size){0};
        return;
    }
    log_warn("node", "disk quota of stack %s: %s", s->stack, err.msg);
    leave_project(part);
}

/* A container cannot even start in a full project, and its owner needs one to delete files. */
static void join_parts(struct disk_scan *s)
{
    if (s->allowance.bytes - s->used.bytes < s->margin.bytes ||
        s->allowance.files - s->used.files < s->margin.files)
        return;
    for (size_t i = 0; i < s->parts.n && !atomic_load(&s->cancel); i++) {
        struct disk_part *part = &s->parts.all[i];
        if (part->may_join && !part->joined && part->awaited && !part->in_use &&
            part->size.special == 0)
            join_project(s, part);
    }
}

/* --- a scan ----------------------------------------------------------------------------------- */

bool disk_scan_has_project_quotas(const char *data_dir)
{
    cleanup_free char *volumes = str_printf("%s/volumes", data_dir);
    cleanup_free char *containers = str_printf("%s/containers", data_dir);
    struct stat top, a, b;
    return disk_quota_check(data_dir, "", NULL) == 0 && stat(data_dir, &top) == 0 &&
           stat(volumes, &a) == 0 && stat(containers, &b) == 0 && a.st_dev == top.st_dev &&
           b.st_dev == top.st_dev;
}

static int64_t read_cpu_ns(const struct disk_scan *s)
{
    int64_t sum = 0;
    for (size_t i = 0; i < s->tasks_n; i++) {
        struct container_stats stats;
        char id[ID_SIZE];
        if (s->tasks[i].runs &&
            container_stats(s->runtime, container_of(&s->tasks[i], id), &stats, NULL) == 0)
            sum += stats.cpu_ns;
    }
    return sum;
}

void disk_scan_run(struct disk_scan *s)
{
    cleanup_free char *volumes = str_printf("%s/volumes/", s->data_dir);
    int64_t cpu_ns = s->project ? read_cpu_ns(s) : 0;
    s->skipped = cpu_ns == s->cpu_ns;
    s->cpu_ns = cpu_ns;
    if (s->skipped)
        return;
    s->project_quotas = disk_scan_has_project_quotas(s->data_dir);
    add_volumes(s, volumes);
    for (size_t i = 0; i < s->tasks_n; i++)
        add_container(s, volumes, &s->tasks[i]);
    bool watched = false;
    for (size_t i = 0; i < s->parts.n; i++) {
        measure_part(s, &s->parts.all[i]);
        watched |= is_watched(&s->parts.all[i]) && s->parts.all[i].in_use;
    }
    for (size_t i = 0; i < s->tasks_n && watched; i++)
        add_deleted_files(s, &s->tasks[i]);
    add_up(s);
    if (!s->project || !s->project_quotas || atomic_load(&s->cancel))
        return;
    join_parts(s);
    limit_project(s, add_up(s));
}

void disk_scan_free(struct disk_scan *s)
{
    while (s->volumes_n > 0)
        free(s->volumes[--s->volumes_n]);
    free(s->volumes);
    free(s->tasks);
    free(s->stack);
    disk_parts_release(&s->parts);
    free(s);
}
