/* SPDX-License-Identifier: Apache-2.0 */
/* volume.pack, volume.unpack, volume.home: a volume's content to elsewhere. */
#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/volume/api_replication.h"
#include "node/common/daemon.h"
#include "node/frontend/session/container_job.h"
#include "runtime/common/tree_size.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_archive.h"
#include "runtime/volume/volume_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>

enum {
    FORWARD_MS = 30000,
};

/* The archive's size is known only once it is written, so the amount is an estimate. */
static void explain_no_room(struct container_job *job, int64_t room_bytes)
{
    const struct volume_copy_request *r = job->request;
    cleanup_free char *path = NULL;
    struct tree_size size = {0};
    if (*str_or_empty(r->snapshot)) {
        if (volume_snapshot_path(job->runtime, r->volume, r->snapshot, &path, &(struct err){0}) < 0)
            return;
    } else {
        cleanup_free char *folder = volume_folder(job->runtime, r->volume);
        path = str_printf("%s/.", folder); /* old data may be a link */
    }
    tree_size_add(path, NULL, &size);
    err_set(&job->err, ERR_NOSPACE,
            "not enough space in %.*s for the archive: about %" PRId64 " MB more is needed",
            (int)MIN(strrchr(job->upload_path, '/') - job->upload_path, 130), job->upload_path,
            (MAX(size.bytes - room_bytes, 0) >> 20) + 1);
}

static void run_pack(struct container_job *job)
{
    const struct volume_copy_request *r = job->request;
    cleanup_close int fd =
        open(job->upload_path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    struct stat st;
    if (fd < 0) {
        if (err_errno(&job->err, errno, "create a file for the archive") == ERR_NOSPACE)
            explain_no_room(job, container_job_room(job));
        return;
    }
    const struct volume_archive archive = {fd, NULL, container_job_progress, job};
    const int64_t room_bytes = container_job_room(job);
    const int rv =
        volume_archive_write(job->runtime, r->volume, r->snapshot, &archive, room_bytes, &job->err);
    if (rv == ERR_NOSPACE)
        explain_no_room(job, room_bytes);
    if (rv == 0 && digest_file_text(fd, job->digest, &job->err) == 0 && fstat(fd, &st) == 0)
        job->size = st.st_size;
}

static void run_unpack(struct container_job *job)
{
    const struct volume_copy_request *r = job->request;
    cleanup_close int fd = open(job->upload_path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    const struct volume_archive archive = {fd, r->digest, container_job_progress, job};
    if (fd < 0)
        err_set(&job->err, ERR_NOTFOUND, "the archive no longer exists: start again");
    else
        volume_archive_restore(job->runtime, r->volume, &archive, r->replace, &job->err);
}

static bool is_named(struct api_call *c, const char *volume)
{
    if (volume_name_ok(str_or_empty(volume)))
        return true;
    api_fail_with(c, ERR_INVALID,
                  "invalid volume name '%.100s': use letters, digits, '_', '.' and '-'",
                  str_or_empty(volume));
    return false;
}

/* False after @c was refused, because the volume is a user's own folder. */
static bool is_ours(struct api_call *c, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    if (!c->daemon->store ||
        store_find(c->daemon->store, TABLE_VOLUME, str_or_empty(name), &volume) < 0 ||
        !*str_or_empty(volume.folder) || volume.home_node_id == 0)
        return true;
    api_fail_with(
        c, ERR_UNSUPPORTED,
        "volume %.70s is the host directory %.100s: copy or restore it with your own tools", name,
        volume.folder);
    return false;
}

bool api_volume_is_folder(struct api_call *c, const char *name)
{
    struct volume *volumes = NULL;
    size_t n = 0;
    bool mounted = false;
    if (c->daemon->store)
        store_list(c->daemon->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++)
        mounted |= str_equal(volumes[i].name, name) &&
                   pair_get(volumes[i].options, volumes[i].options_n, "type");
    record_free_list(&volume_type, volumes, n);
    if (mounted)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "volume %.130s has a 'type' option: its data is in the mounted file system, "
                      "not in the volume",
                      name);
    return !mounted && is_ours(c, name);
}

void api_volume_pack(struct api_call *c, const void *request)
{
    const struct volume_copy_request *r = request;
    if (is_named(c, r->volume) && is_ours(c, r->volume) &&
        container_route_node(c, request, FORWARD_MS) &&
        !api_replication_refuse_unmounted(c, r->volume))
        container_job_start(c, request, NULL, NULL, true, run_pack);
}

void api_volume_unpack(struct api_call *c, const void *request)
{
    const struct volume_copy_request *r = request;
    if (is_named(c, r->volume) && api_volume_is_folder(c, r->volume) &&
        !api_replication_refuse(c, r->volume, "be restored") &&
        container_route_node(c, request, FORWARD_MS))
        container_job_start(c, request, NULL, str_or_empty(r->upload), false, run_unpack);
}

static bool find_member(struct api_call *c, const char *name, int64_t *ret)
{
    struct node node;
    if (store_find(c->daemon->store, TABLE_NODE, str_or_empty(name), &node) < 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NODE, str_or_empty(name),
                        "no such node: %.80s (see 'wherry node ls')", str_or_empty(name));
        return false;
    }
    *ret = node.id;
    record_release(&node_type, &node);
    return true;
}

void api_volume_home(struct api_call *c, const void *request)
{
    const struct volume_home_request *r = request;
    struct change_volume_home change = {.name = r->volume};
    if (is_named(c, r->volume) && api_volume_is_folder(c, r->volume) &&
        (!*str_or_empty(r->from) || find_member(c, r->from, &change.from_node_id)) &&
        find_member(c, *str_or_empty(r->to) ? r->to : c->daemon->name, &change.to_node_id) &&
        !api_replication_move(c, &change))
        api_propose(c, CHANGE_VOLUME_HOME, &change);
}
