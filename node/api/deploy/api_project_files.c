/* SPDX-License-Identifier: Apache-2.0 */
/* files.*: the files beside a Compose file (cluster/api/api_project_files.h). Jobs do all work on
 * the disk.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/list.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/volume_files.h"
#include "node/image/local/fileset_sync.h"
#include "node/security/auth/stack_access.h"
#include "node/security/auth/visible_rows.h"
#include "runtime/common/peers.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/files_copy.h"
#include "runtime/volume/files_sync.h"
#include "scheduler/placement/device_fit.h"
#include "scheduler/placement/filter.h"
#include "store/level.h"
#include "store/owner.h"
#include "store/storage/storage.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    USES_MAX = 2000, /* keeps the reply within one message */
};

/* Of "HOST:PATH". */
static void split_origin(const char *origin, char **ret_host, char **ret_path)
{
    const char *colon = strstr(str_or_empty(origin), ":/");
    if (!colon)
        return;
    *ret_host = str_printf("%.*s", (int)(colon - origin), origin);
    *ret_path = str_copy(colon + 1);
}

static void describe_copy(struct store *store, const struct service *s, const struct mount_spec *m,
                          struct files_use *use)
{
    cleanup_of(stack) struct stack stack = {0};
    if (!m->read_only || *m->source != '.' ||
        store_get(store, TABLE_STACK, s->stack_id, &stack) < 0)
        return;
    split_origin(stack.project, &use->host, &use->project);
    if (use->project)
        use->path = str_printf("%s/%s", use->project, m->source);
}

static char *node_name(struct store *store, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(store, TABLE_NODE, id, &node) == 0 ? steal(&node.name) : NULL;
}

static void describe_volume(struct store *store, const struct mount_spec *m, struct files_use *use)
{
    cleanup_of(volume) struct volume v = {0};
    if (store_find(store, TABLE_VOLUME, m->source, &v) < 0)
        return;
    const char *device = str_or_empty(pair_get(v.options, v.options_n, "device"));
    const char *subpath = str_or_empty(m->subpath);
    const char *folder = *str_or_empty(v.folder) ? v.folder : device;
    if (*folder != '/' || storage_of_volume(&v) != STORAGE_VOLUME) {
        split_origin(v.source, &use->host, &use->path);
        return;
    }
    use->node = node_name(store, v.home_node_id);
    use->path = str_printf("%s%s%s", folder, *subpath ? "/" : "", subpath);
}

/* The path is the called node's, unless all tasks of @s run elsewhere. */
static void describe_host_path(struct daemon *d, const struct service *s,
                               const struct mount_spec *m, struct files_use *use)
{
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &n);
    int64_t node_id = n > 0 ? tasks[0].node_id : d->id;
    for (size_t i = 0; i < n; i++)
        node_id = tasks[i].node_id == d->id ? d->id : node_id;
    record_free_list(&task_type, tasks, n);
    use->node = node_name(d->store, node_id);
    use->path = str_copy(m->source);
}

static void add_mount(struct daemon *d, const struct service *s, const struct mount_spec *m,
                      struct files_look_reply *reply)
{
    struct files_use use = {.service = str_printf("%s.%s", s->stack, s->name),
                            .writes = !m->read_only};
    enum storage_class storage = storage_of_mount(m, NULL);
    if (storage == STORAGE_COPY)
        describe_copy(d->store, s, m, &use);
    else if (storage == STORAGE_VOLUME && use.writes)
        describe_volume(d->store, m, &use);
    else if (storage == STORAGE_HOST && use.writes)
        describe_host_path(d, s, m, &use);
    if (use.path)
        LIST_ADD(reply->uses) = use;
    else
        record_release(&files_use_type, &use);
}

/* List these paths in @reply->uses, for all stacks that the caller of @c may see. Loop thread. */
static void files_uses_list(const struct api_call *c, struct files_look_reply *reply)
{
    struct service *services;
    size_t n;
    visible_rows_list(c->daemon->store, &c->caller, TABLE_SERVICE, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        if (s->removed)
            continue;
        for (size_t k = 0; k < s->spec.mounts_n && reply->uses_n < USES_MAX; k++)
            add_mount(c->daemon, s, &s->spec.mounts[k], reply);
    }
    record_free_list(&service_type, services, n);
}

enum {
    FILES_LEVEL = 9,
    SPECS_MAX = 1000, /* as many as a stack has services */
    UPLOAD_ID_BYTES = 8,
};

struct work {
    struct api_call *call;
    struct daemon *daemon;
    void *request; /* both owned, of the API method's types */
    void *reply;
    struct volume volume;
    bool touched[FILES_PARTS_MAX];
    struct err err;
};

static struct work *work_new(struct api_call *c, const void *request)
{
    struct work *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->daemon = c->daemon;
    w->request = mem_alloc(1, c->verb->request->size);
    w->reply = mem_alloc(1, c->verb->reply->size);
    record_copy(c->verb->request, request, w->request);
    return w;
}

static void on_done(void *arg)
{
    struct work *w = arg;
    const struct verb *verb = w->call->verb;
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, w->reply);
    record_free_list(verb->request, w->request, 1);
    record_free_list(verb->reply, w->reply, 1);
    record_release(&volume_type, &w->volume);
    free(w);
}

static bool on_progress(void *arg, const char *text)
{
    struct work *w = arg;
    (void)text;
    return !atomic_load(&w->daemon->giving_up);
}

/* False after @c was refused. @stack is NULL for calls that are about none. */
static bool may_serve(struct api_call *c, const char *stack, bool needs_disk)
{
    struct daemon *d = c->daemon;
    struct err denied;
    if (stack && stack_access_check(&c->caller, stack, &denied) < 0)
        api_fail(c, &denied);
    else if (d->witness && needs_disk) /* "unavailable" makes a context turn to its next node */
        api_fail_with(c, ERR_UNAVAILABLE, "%s is a witness and stores no files: use another node",
                      d->name);
    else if (store_level(d->store) < FILES_LEVEL)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "sending files requires all nodes to be upgraded; see 'wherry node ls' for "
                      "their versions");
    else
        return true;
    return false;
}

static int64_t wait_ms(int64_t bytes)
{
    return FILES_CALL_MS +
           (bytes > 0 && bytes <= FILESET_BYTES_MAX ? bytes / FILES_BYTES_PER_MS : 0);
}

/* --- look ------------------------------------------------------------------------------------- */

static void list_volumes(struct store *store, const char *stack, struct files_look_reply *reply)
{
    struct volume *volumes;
    size_t n;
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    reply->volumes = mem_alloc(n, sizeof(*reply->volumes));
    for (size_t i = 0; i < n; i++) {
        struct volume *v = &volumes[i];
        cleanup_of(node) struct node home = {0};
        if (!str_starts(v->name, stack) || !volume_may_be_of_stack(store, v, stack))
            continue;
        bool member = store_get(store, TABLE_NODE, v->home_node_id, &home) == 0;
        reply->volumes[reply->volumes_n++] =
            (struct files_volume){.name = steal(&v->name),
                                  .home = str_copy(member ? home.name : v->home_name),
                                  .folder = steal(&v->folder),
                                  .moved_from = steal(&v->moved_from),
                                  .files = volume_lacks_deploy(v) ? NULL : steal(&v->files)};
    }
    record_free_list(&volume_type, volumes, n);
}

static void list_services(struct store *store, const char *name, struct files_look_reply *reply)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    if (store_find(store, TABLE_STACK, name, &stack) < 0)
        return;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    reply->services = mem_alloc(n, sizeof(*reply->services));
    for (size_t i = 0; i < n; i++) {
        const struct files_service view = {.name = services[i].name,
                                           .mounts = services[i].spec.mounts,
                                           .mounts_n = services[i].spec.mounts_n};
        if (!services[i].removed)
            record_copy(&files_service_type, &view, &reply->services[reply->services_n++]);
    }
    record_free_list(&service_type, services, n);
}

static bool has_resources(const struct spec *spec, const struct node *node)
{
    size_t found = 0;
    for (size_t i = 0; i < spec->resources_n; i++)
        for (size_t k = 0; k < node->resources_n; k++)
            found += str_equal(spec->resources[i].name, node->resources[k].name) &&
                     spec->resources[i].count <= node->resources[k].count;
    return found == spec->resources_n;
}

/* A stale CDI file is soon generated again, so its devices count. */
static bool is_suitable(const struct spec *spec, const struct node *node)
{
    struct err why;
    return !node->witness && filter_machine(spec, node) == NOT_REFUSED &&
           has_resources(spec, node) &&
           (device_fit(spec, node, &why) || why.code == ERR_UNAVAILABLE);
}

static void list_suitable(struct store *store, const struct files_look_request *request,
                          struct files_look_reply *reply)
{
    struct node *nodes;
    size_t n;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < request->specs_n && i < SPECS_MAX; i++) {
        struct files_suitable suitable = {0};
        for (size_t k = 0; k < n; k++)
            if (is_suitable(&request->specs[i], &nodes[k]))
                LIST_ADD(suitable.nodes) = str_copy(nodes[k].name);
        LIST_ADD(reply->suitable) = suitable;
    }
    record_free_list(&node_type, nodes, n);
}

/* The socket may have been forwarded by ssh, or mounted into a container. */
static void work_here(void *arg)
{
    struct work *w = arg;
    const struct files_look_request *r = w->request;
    struct files_look_reply *reply = w->reply;
    struct stat st;
    reply->here = mount_probe(r->folder, NULL) == 0 && stat(str_or_empty(r->folder), &st) == 0 &&
                  (int64_t)st.st_dev == r->device && (int64_t)st.st_ino == r->inode &&
                  file_born_ms(AT_FDCWD, r->folder) == r->born_ms;
}

void api_files_look(struct api_call *c, const void *request)
{
    const struct files_look_request *r = request;
    const char *stack = str_or_empty(r->stack);
    struct daemon *d = c->daemon;
    if (!may_serve(c, stack, r->sends))
        return;
    struct work *w = work_new(c, request);
    struct files_look_reply *reply = w->reply;
    reply->node = str_copy(d->name);
    reply->members_all =
        (int64_t)fileset_sync_members(d->store, &reply->members, &reply->members_n);
    list_volumes(d->store, stack, reply);
    list_services(d->store, stack, reply);
    list_suitable(d->store, r, reply);
    reply->level = store_level(d->store);
    if (r->sends)
        files_uses_list(c, reply);
    if (c->local && c->caller.trusted)
        daemon_job(d, POOL_CALLS, work_here, on_done, w);
    else
        on_done(w);
}

static void work_path(void *arg)
{
    struct work *w = arg;
    const struct files_path_request *r = w->request;
    struct files_path_reply *reply = w->reply;
    struct stat st;
    reply->missing =
        mount_probe(r->path, NULL) == 0 && lstat(str_or_empty(r->path), &st) < 0 && errno == ENOENT;
}

void api_files_path(struct api_call *c, const void *request)
{
    const struct files_path_request *r = request;
    if (!call_elsewhere(c, r->node, r, 0))
        daemon_job(c->daemon, POOL_CALLS, work_path, on_done, work_new(c, r));
}

/* --- offer, put, fetch ------------------------------------------------------------------------ */

static void begin_set(struct api_call *c, const struct files_request *r, enum job_pool pool,
                      job_work_cb work)
{
    bool valid = fileset_is_digest(r->digest) && r->blobs_n <= FILESET_BLOBS_MAX;
    for (size_t i = 0; i < r->blobs_n && valid; i++)
        valid = fileset_is_digest(r->blobs[i].digest) && r->blobs[i].size > 0 &&
                r->blobs[i].size <= FILESET_BYTES_MAX;
    if (!valid)
        api_fail_with(c, ERR_INVALID,
                      "invalid file upload: expected valid digests, and sizes and a blob count "
                      "within the limits");
    else if (may_serve(c, NULL, true))
        daemon_job(c->daemon, pool, work, on_done, work_new(c, r));
}

static void work_offer(void *arg)
{
    struct work *w = arg;
    const struct files_request *r = w->request;
    struct files_offer_reply *reply = w->reply;
    image_store_sweep_once(w->daemon->runtime);
    reply->listed = image_fileset_have(w->daemon->runtime, r->digest);
    reply->missing = mem_alloc(r->blobs_n, sizeof(*reply->missing));
    for (size_t i = 0; i < r->blobs_n; i++)
        if (image_blob_size(w->daemon->runtime, r->blobs[i].digest) != r->blobs[i].size)
            record_copy(&files_blob_type, &r->blobs[i], &reply->missing[reply->missing_n++]);
}

void api_files_offer(struct api_call *c, const void *request)
{
    begin_set(c, request, POOL_CALLS, work_offer);
}

static void work_put(void *arg)
{
    struct work *w = arg;
    const struct files_request *r = w->request;
    cleanup_free struct image_blob *blobs = mem_alloc(r->blobs_n, sizeof(*blobs));
    cleanup_close int fd = -1;
    unsigned char id[UPLOAD_ID_BYTES];
    if (hex_decode(str_or_empty(r->upload), id, sizeof(id))) {
        cleanup_free char *path = str_printf("%s/upload/%s", w->daemon->data_dir, r->upload);
        fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        unlink(path);
    }
    for (size_t i = 0; i < r->blobs_n; i++) {
        str_fill(blobs[i].digest, sizeof(blobs[i].digest), r->blobs[i].digest);
        blobs[i].size = r->blobs[i].size;
    }
    if (fd >= 0)
        image_fileset_put(w->daemon->runtime, r->digest, fd, blobs, r->blobs_n, &w->err);
    else
        err_set(&w->err, ERR_NOTFOUND, "the upload no longer exists on the node; try again");
}

void api_files_put(struct api_call *c, const void *request)
{
    begin_set(c, request, POOL_COPIES, work_put);
}

static void work_fetch(void *arg)
{
    struct work *w = arg;
    const struct files_request *r = w->request;
    image_fileset_fetch(w->daemon->runtime, r->digest, on_progress, w, &w->err);
}

void api_files_fetch(struct api_call *c, const void *request)
{
    const struct files_request *r = request;
    if (!call_elsewhere(c, r->node, r, wait_ms(r->bytes)))
        begin_set(c, r, POOL_COPIES, work_fetch);
}

/* --- compare ---------------------------------------------------------------------------------- */

static void on_change(void *arg, const char *path, enum files_change change)
{
    struct work *w = arg;
    const struct files_compare_request *r = w->request;
    struct files_compare_reply *reply = w->reply;
    struct files_paths *paths = change == FILES_WRITTEN   ? &reply->written
                                : change == FILES_DELETED ? &reply->deleted
                                                          : &reply->conflicts;
    if (paths->count++ < FILES_NAMED_MAX) {
        LIST_ADD(paths->first) = str_copy(path);
    }
    for (size_t i = 0; i < r->parts_n; i++) {
        if (w->touched[i] || !fileset_below(path, str_or_empty(r->parts[i])))
            continue;
        w->touched[i] = true;
        LIST_ADD(reply->parts) = str_copy(str_or_empty(r->parts[i]));
    }
}

static void list_kept(int root_fd, const struct fileset *kept, struct files_paths *paths)
{
    for (size_t i = 0; i < kept->n; i++)
        if (kept->entries[i].kind != FILESET_FOLDER &&
            files_merge_has(root_fd, &kept->entries[i]) && paths->count++ < FILES_NAMED_MAX)
            LIST_ADD(paths->first) = str_copy(kept->entries[i].path);
}

static void work_compare_volume(void *arg)
{
    struct work *w = arg;
    const struct files_compare_request *r = w->request;
    struct runtime *rt = w->daemon->runtime;
    cleanup_free struct image_files *files = mem_alloc(1, sizeof(*files));
    cleanup_free char *folder = volume_files_folder(rt, &w->volume);
    cleanup_free char *stamp = files_volume_stamp(rt, w->volume.name);
    cleanup_close int fd = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_fileset struct fileset old = {0};
    struct err ignored;
    if (fd < 0)
        return; /* no task has made it yet */
    /* The deploy before may be only a moment old. If its files are lost, this one repairs that. */
    volume_files_update(rt, &w->volume, VOLUME_FILES_BESIDE_WRITERS, on_progress, w, &ignored);
    if (r->list.len > 0)
        fileset_parse((const char *)r->list.data, r->list.len, &files->set, &w->err);
    else if (image_fileset_fetch(rt, r->digest, on_progress, w, &w->err) == 0)
        image_fileset_open(rt, r->digest, files, &w->err);
    if (w->err.code == 0) {
        cleanup_fileset struct fileset kept = {0};
        files_stamp_read_for(stamp, r->checkout, &files->set, &old, &kept);
        files_merge_foresee(fd, &old, &files->set, on_change, w);
        list_kept(fd, &kept, &((struct files_compare_reply *)w->reply)->kept);
    }
    fileset_release(&files->set);
}

static void work_compare_copies(void *arg)
{
    struct work *w = arg;
    const struct files_compare_request *r = w->request;
    cleanup_free char *folder = files_copy_written(w->daemon->runtime, str_or_empty(r->stack),
                                                   str_or_empty(r->source), r->digest);
    if (folder)
        on_change(w, folder, FILES_CONFLICT);
}

void api_files_compare(struct api_call *c, const void *request)
{
    const struct files_compare_request *r = request;
    const char *stack = str_or_empty(r->stack), *volume = str_or_empty(r->volume);
    struct daemon *d = c->daemon;
    if (!may_serve(c, stack, true) || call_elsewhere(c, r->node, r, wait_ms(r->bytes)))
        return;
    struct work *w = work_new(c, r);
    if (!fileset_is_digest(r->digest) || r->parts_n > FILES_PARTS_MAX)
        err_set(&w->err, ERR_INVALID,
                "cannot compare the project's files with the deployed ones: their digest is "
                "invalid, or too many mounts use them (limit %d)",
                FILES_PARTS_MAX);
    else if (*volume && (store_find(d->store, TABLE_VOLUME, volume, &w->volume) < 0 ||
                         !volume_may_be_of_stack(d->store, &w->volume, stack) ||
                         (w->volume.home_node_id && w->volume.home_node_id != d->id)))
        err_set(&w->err, ERR_NOTFOUND, "stack %.63s has no volume %.100s on %.63s", stack, volume,
                d->name);
    else
        rights_check_volume(&c->caller, &w->volume, &w->err);
    if (w->err.code != 0)
        on_done(w);
    else
        daemon_job(d, POOL_COPIES, *volume ? work_compare_volume : work_compare_copies, on_done, w);
}
