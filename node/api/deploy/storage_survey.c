/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/storage_survey.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "node/api/api.h"
#include "node/cluster/member/members.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/stack_comparison.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/watch_layers.h"
#include "runtime/drbd/drbd.h"
#include "runtime/image/image.h"
#include "runtime/volume/files_merge.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/layer_data.h"
#include "runtime/volume/volume.h"
#include "store/replication/replication.h"
#include "store/task/task_layer.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>

enum {
    WAIT_MS = 6000,
    LAYERS_MS = 3000,               /* of that, for the layers of tasks */
    NAMES_MAX = 256,                /* of images, and of volumes */
    ENTRIES_MAX = 100000,           /* files that are measured */
    COMPARED_BYTES_MAX = 256 << 20, /* of a directory that is compared with its deployed files */
};

/* --- this node -------------------------------------------------------------------------------- */

/* What one node is asked, and its answer. */
struct question {
    struct daemon *daemon;
    struct api_call *call; /* of another node that asks this one */
    struct asking *asking; /* else */
    int64_t node_id;
    struct survey_request request;
    struct survey_reply reply;
};

static void question_free(struct question *q)
{
    record_release(&survey_request_type, &q->request);
    record_release(&survey_reply_type, &q->reply);
    free(q);
}

static void survey_image(struct runtime *rt, const char *name, struct survey_reply *reply)
{
    const char *digest = strstr(name, "sha256:");
    struct image image = {0};
    struct err ignored;
    if (image_find(rt, name, &image, &ignored) < 0 &&
        (!digest || image_find(rt, digest, &image, &ignored) < 0))
        return;
    struct surveyed_image found = {.name = str_copy(name)};
    for (char **volume = image.volumes; volume && *volume; volume++)
        LIST_ADD(found.volumes) = str_copy(*volume);
    LIST_ADD(reply->images) = found;
    image_release(&image);
}

static void survey_volume(struct runtime *rt, const char *name, struct survey_reply *reply)
{
    cleanup_free char *path = volume_name_ok(name) ? volume_folder(rt, name) : NULL;
    struct volume_state volume = {.path = path};
    int64_t entries = ENTRIES_MAX;
    if (!path || volume_is_mounted(path)) /* a mount may hang */
        return;
    volume_measure(&volume, &entries);
    if (volume.size_bytes > 0)
        LIST_ADD(reply->volumes) = (struct surveyed_volume){str_copy(name), volume.size_bytes};
}

static void survey_directory(struct runtime *rt, const char *name, struct survey_reply *reply)
{
    cleanup_free char *path = volume_name_ok(name) ? volume_folder(rt, name) : NULL;
    if (!path || volume_is_mounted(path))
        return;
    cleanup_free char *stamp = files_volume_stamp(rt, name);
    cleanup_close int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_fileset struct fileset deployed = {0};
    int64_t bytes = 0;
    files_stamp_read(stamp, &deployed);
    for (size_t i = 0; i < deployed.n; i++)
        bytes += deployed.entries[i].size;
    if (fd >= 0 && deployed.n <= ENTRIES_MAX && bytes <= COMPARED_BYTES_MAX &&
        files_merge_has_only(fd, &deployed))
        LIST_ADD(reply->unchanged) = str_copy(name);
}

static bool has_reflinks(const char *dir)
{
    cleanup_close int from = open(dir, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    cleanup_close int to = open(dir, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    return from >= 0 && to >= 0 && ioctl(to, FICLONE, from) == 0;
}

static void list_layers(struct question *q)
{
    const struct reconcile *reconcile = q->daemon->task->reconcile;
    const char *stack = q->request.layers_of;
    for (const struct agent_view *a = reconcile ? reconcile_agents(reconcile) : NULL; a;
         a = a->next)
        if (watch_layers_includes(a) && (str_equal(stack, "*") || str_equal(stack, a->task.stack)))
            LIST_ADD(q->reply.layers) = (struct task_layer){.task_id = a->task_id};
}

/* For those that there is no time for, the state has an older answer. */
static void survey_layers(struct runtime *rt, struct survey_reply *reply)
{
    const int64_t until_ms = clock_boot_ms() + LAYERS_MS;
    size_t n = 0;
    for (; n < reply->layers_n && clock_boot_ms() < until_ms; n++) {
        cleanup_free char *id = str_printf("t%" PRId64, reply->layers[n].task_id);
        layer_data_find(rt, id, &reply->layers[n].written);
    }
    reply->layers_n = n;
}

static void work_survey(void *arg)
{
    struct question *q = arg;
    const struct daemon *d = q->daemon;
    cleanup_free char *volumes = str_printf("%s/volumes", d->data_dir);
    struct statvfs disk;
    struct err why;
    if (statvfs(volumes, &disk) == 0 || statvfs(d->data_dir, &disk) == 0)
        q->reply.free_bytes = (int64_t)(disk.f_bavail * disk.f_frsize);
    q->reply.reflinks = has_reflinks(file_exists(volumes) ? volumes : d->data_dir);
    if (drbd_check(d->run_dir, &why) < 0)
        q->reply.no_copies = str_copy(why.msg);
    for (size_t i = 0; i < q->request.images_n; i++)
        survey_image(d->runtime, str_or_empty(q->request.images[i]), &q->reply);
    for (size_t i = 0; i < q->request.volumes_n; i++)
        survey_volume(d->runtime, str_or_empty(q->request.volumes[i]), &q->reply);
    for (size_t i = 0; i < q->request.directories_n; i++)
        survey_directory(d->runtime, str_or_empty(q->request.directories[i]), &q->reply);
    survey_layers(d->runtime, &q->reply);
}

static void survey_here(struct question *q, const struct survey_request *request,
                        void (*done)(void *arg))
{
    record_copy(&survey_request_type, request, &q->request);
    list_layers(q);
    daemon_job(q->daemon, POOL_CALLS, work_survey, done, q);
}

static void done_call(void *arg)
{
    struct question *q = arg;
    api_reply(q->call, &q->reply);
    question_free(q);
}

void api_storage_survey(struct api_call *c, const void *request)
{
    const struct survey_request *r = request;
    if (!c->daemon->runtime)
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and has no volumes", c->daemon->name);
    else if (r->images_n > NAMES_MAX || r->volumes_n > NAMES_MAX || r->directories_n > NAMES_MAX)
        api_fail_with(c, ERR_TOOBIG,
                      "cannot check this node's storage for the deploy: too many images or volumes "
                      "in one request (limit %d)",
                      NAMES_MAX);
    else
        survey_here(
            mem_copy(&(struct question){.daemon = c->daemon, .call = c}, sizeof(struct question)),
            r, done_call);
}

/* --- all nodes -------------------------------------------------------------------------------- */

struct asking {
    struct plan_facts *facts;
    size_t waiting;
    void (*cb)(void *arg);
    void *arg;
};

static void count_answer(struct asking *asking)
{
    if (--asking->waiting > 0)
        return;
    asking->cb(asking->arg);
    free(asking);
}

static void on_answered(void *arg)
{
    struct question *q = arg;
    plan_facts_add(q->asking->facts, q->node_id, &q->reply);
    count_answer(q->asking);
    question_free(q);
}

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    struct question *q = arg;
    struct err ignored = {0};
    if (err->code == 0 && reply_get_err(reply, &ignored) == 0 &&
        record_decode(&survey_reply_type, reply->body.data, reply->body.len, false, &q->reply,
                      &ignored) == 0) {
        on_answered(q);
        return;
    }
    count_answer(q->asking);
    question_free(q);
}

static void ask(struct daemon *d, struct asking *asking, int64_t node_id,
                const struct survey_request *request)
{
    cleanup_buf struct buf body = BUF_INIT;
    cleanup_free char *method = str_copy("storage.survey");
    struct question *q = mem_alloc(1, sizeof(*q));
    *q = (struct question){.daemon = d, .asking = asking, .node_id = node_id};
    asking->waiting++;
    if (node_id == d->id) {
        survey_here(q, request, on_answered);
        return;
    }
    record_encode(&survey_request_type, request, &body);
    struct call call = {.verb = method, .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, node_id, &call, WAIT_MS, on_reply, q);
}

static void add_name(char ***names, size_t *n, const char *name)
{
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*names)[i], name))
            return;
    if (*n < NAMES_MAX)
        ARRAY_ADD(*names, *n) = str_copy(name);
}

/* Append the volumes with project files that @service mounts, and that @deploy no longer has. */
static void list_dropped_directories(struct store *store, const struct deploy_request *deploy,
                                     const struct service *service, struct survey_request *request)
{
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        bool stays = mount->kind != MOUNT_VOLUME;
        for (size_t k = 0; k < deploy->own_volumes_n; k++)
            stays |= str_equal(deploy->own_volumes[k].name, mount->source);
        if (!stays && store_find(store, TABLE_VOLUME, str_or_empty(mount->source), &volume) == 0 &&
            *str_or_empty(volume.files) && !*str_or_empty(volume.folder) &&
            !volume_is_replicated(&volume))
            add_name(&request->directories, &request->directories_n, volume.name);
    }
}

static void list_names(struct store *store, const struct deploy_request *deploy,
                       struct survey_request *request)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *kept = NULL;
    size_t n = 0;
    for (size_t i = 0; i < deploy->services_n; i++)
        add_name(&request->images, &request->images_n,
                 plan_facts_image_name(&deploy->services[i].spec));
    if (store_find(store, TABLE_STACK, str_or_empty(deploy->name), &stack) == 0)
        store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &kept, &n);
    for (size_t i = 0; i < n; i++) {
        add_name(&request->images, &request->images_n, plan_facts_image_name(&kept[i].spec));
        list_dropped_directories(store, deploy, &kept[i], request);
    }
    record_free_list(&service_type, kept, n);
    for (size_t i = 0; i < deploy->own_volumes_n; i++) {
        const char *name = str_or_empty(deploy->own_volumes[i].name);
        cleanup_of(volume) struct volume volume = {0};
        if (deploy->own_volumes[i].copies == REPLICATION_COPIES &&
            store_find(store, TABLE_VOLUME, name, &volume) == 0 && !volume_is_replicated(&volume))
            add_name(&request->volumes, &request->volumes_n, name);
    }
}

static bool has_same_mounts(const struct spec *a, const struct spec *b)
{
    bool same = a->mounts_n == b->mounts_n;
    for (size_t i = 0; i < a->mounts_n && same; i++) {
        struct mount_spec mount = a->mounts[i]; /* shallow */
        mount.digest = b->mounts[i].digest;
        same = record_equal(&mount_spec_type, &mount, &b->mounts[i]);
    }
    return same;
}

bool storage_survey_is_needed(struct store *store, const struct deploy_request *deploy)
{
    for (size_t i = 0; i < deploy->services_n; i++) {
        const struct deploy_spec *new = &deploy->services[i];
        cleanup_of(service) struct service old = {0};
        /* A new service may be the new name of one that is removed. */
        if (store_find_service(store, str_or_empty(deploy->name), str_or_empty(new->name), &old) < 0
                ? deploy->prune && store_count(store, TABLE_SLOT_DATA) > 0
                : !spec_has_same_image(&old.spec, &new->spec) ||
                      !has_same_mounts(&old.spec, &new->spec))
            return true;
    }
    return false;
}

void storage_survey_run(struct daemon *d, const struct deploy_request *deploy,
                        struct plan_facts *facts, void (*cb)(void *arg), void *arg)
{
    cleanup_of(survey_request) struct survey_request request = {0};
    struct asking *asking = mem_alloc(1, sizeof(*asking));
    struct standings standings;
    *asking = (struct asking){.facts = facts, .waiting = 1, .cb = cb, .arg = arg};
    list_names(d->store, deploy, &request);
    standings_read(d, &standings);
    facts->voters = shape_strength(standings.all, standings.n, d->id);
    for (size_t i = 0; i < standings.nodes_n; i++) {
        const struct node *node = &standings.nodes[i];
        struct survey_request own = request; /* shallow */
        own.layers_of = node->level >= TASK_LAYER_LEVEL ? deploy->name : NULL;
        own.directories_n = own.layers_of ? request.directories_n : 0;
        if (!node->witness && node->status == NODE_UP && node->level >= REPLICATION_LEVEL)
            ask(d, asking, node->id, &own);
    }
    standings_release(&standings);
    count_answer(asking);
}

void storage_survey_layers(struct daemon *d, int64_t node_id, struct plan_facts *facts,
                           void (*cb)(void *arg), void *arg)
{
    cleanup_of(node) struct node node = {0};
    struct asking *asking = mem_alloc(1, sizeof(*asking));
    *asking = (struct asking){.facts = facts, .waiting = 1, .cb = cb, .arg = arg};
    if (store_get(d->store, TABLE_NODE, node_id, &node) == 0 && !node.witness &&
        node.status == NODE_UP && node.level >= TASK_LAYER_LEVEL)
        ask(d, asking, node_id, &(struct survey_request){.layers_of = (char[]){"*"}});
    count_answer(asking);
}
