/* SPDX-License-Identifier: Apache-2.0 */
/* The blocking parts of an agent: each is a job that owns copies of what it needs. */
#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/container/vm_options.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/trust/contents.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/agent/agent_steps.h"
#include "node/task/agent/kubelet.h"
#include "node/task/agent/task_container.h"
#include "node/task/agent/task_facts.h"
#include "node/task/agent/task_pod.h"
#include "node/task/container_poll.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/docker_socket.h"
#include "node/task/gates/init_gate.h"
#include "node/task/gates/lease_gate.h"
#include "node/task/health/image_healthcheck.h"
#include "node/task/health/inherited_ports.h"
#include "node/task/health/listening.h"
#include "node/task/history/task_history.h"
#include "node/task/quota/quota_keeper.h"
#include "node/task/reconcile.h"
#include "node/task/secret_mask.h"
#include "node/task/storage/file_conflicts.h"
#include "node/task/storage/kept_files.h"
#include "node/task/storage/replica_volumes.h"
#include "node/task/storage/slot_gate.h"
#include "node/task/storage/task_files.h"
#include "node/task/storage/task_storage.h"
#include "node/task/storage/watch_files.h"
#include "runtime/container/inspect/inspect.h"
#include "runtime/container/lifecycle/host_shutdown.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/container/mounts/memfile.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/mounts/scratch.h"
#include "runtime/container/oci/oci.h"
#include "runtime/container/quota_group.h"
#include "runtime/image/image.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"
#include "runtime/volume/files_copy.h"
#include "runtime/volume/volume.h"
#include "store/network/task_network.h"
#include "store/replication/replication.h"
#include "store/spec/docker_access.h"
#include "store/spec/options.h"
#include "store/spec/pre_start.h"
#include "store/storage/storage.h"
#include "store/storage/written_file.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <sys/stat.h>

struct agent_job {
    struct agent *agent;
    struct runtime *runtime;
    char id[AGENT_ID_BYTES];
    char *netns;
    bool shares; /* … which is another task's */
    int64_t partner_task;
    char *run_dir;
    char *quota_group;
    struct spec spec;
    char *hostname;
    char *address; /* in its first network, or NULL */
    char *node_address;
    char *image; /* the spec's, as this node has it */
    int64_t run;
    int64_t step; /* that is started (agent_steps.h) */
    bool skips_shared;
    bool restores; /* the start continues a checkpoint */
    bool starts;   /* a start, not what comes before one */
    int64_t deadline_ms;
    int64_t due_ms; /* of the end of its grace */
    int64_t grace_ms;
    struct container_stop stop;
    unsigned limits;            /* to change, of enum container_update_field */
    struct content_files files; /* configs and secrets */
    size_t volumes_n;
    struct volume *volumes; /* of each mount what the state says; zeroed: nothing */
    struct slot_owner owner;
    struct slot_owner replica; /* whose per-replica volumes it mounts: of a companion its host */
    struct stateful replica_volumes;
    struct task_facts facts;
    bool may_be_legacy;          /* see slot_mounts.h */
    struct earlier_task earlier; /* what the history is to say of it */
    struct kept_files kept;
    char *stack;
    struct service service; /* zeroed unless it mounts copies of files */
    bool *written;          /* task_files.written */
    struct task_storage storage;
    struct task_files beside; /* borrows from the above */
    atomic_bool cancelled;
    const atomic_bool *giving_up; /* the daemon's */
    struct err err;
    void (*done)(struct agent_job *job);
};

static void free_job(struct agent_job *job)
{
    record_release(&spec_type, &job->spec);
    content_files_release(&job->files);
    for (size_t i = 0; job->volumes && i < job->volumes_n; i++)
        record_release(&volume_type, &job->volumes[i]);
    free(job->volumes);
    record_release(&stateful_type, &job->replica_volumes);
    record_release(&task_facts_type, &job->facts);
    record_release(&service_type, &job->service);
    earlier_task_cleanup(&job->earlier);
    kept_files_cleanup(&job->kept);
    free(job->stack);
    free(job->written);
    task_storage_release(&job->storage);
    free(job->netns);
    free(job->run_dir);
    free(job->quota_group);
    free(job->hostname);
    free(job->address);
    free(job->node_address);
    free(job->image);
    free(job);
}

static void on_done(void *arg)
{
    struct agent_job *job = arg;
    struct agent *a = job->agent;
    a->view.busy = false;
    a->fetching = NULL;
    if (!a->view.daemon->stopping)
        job->done(job);
    free_job(job);
    if (!a->view.daemon->stopping)
        agent_step(a);
}

static void read_volumes(struct agent_job *job, struct store *store)
{
    job->volumes_n = job->spec.mounts_n;
    job->volumes = mem_alloc(job->volumes_n, sizeof(*job->volumes));
    for (size_t i = 0; i < job->volumes_n; i++) {
        const struct mount_spec *m = &job->spec.mounts[i];
        if (m->kind != MOUNT_VOLUME || !*str_or_empty(m->source) ||
            store_find(store, TABLE_VOLUME, m->source, &job->volumes[i]) < 0)
            job->volumes[i] = (struct volume){0};
    }
}

static void read_written_files(struct agent_job *job, const struct daemon *d)
{
    job->written = mem_alloc(job->spec.mounts_n, sizeof(bool));
    for (size_t i = 0; i < job->spec.mounts_n; i++) {
        const struct mount_spec *m = &job->spec.mounts[i];
        if (!written_file_may_have_home(&job->spec, m))
            continue;
        cleanup_free char *name = written_file_name(job->stack, m->source);
        cleanup_of(host_path) struct host_path row = {0};
        job->written[i] = store_find(d->store, TABLE_HOST_PATH, name, &row) == 0 &&
                          written_file_has_home(&row, m->digest, d->name);
    }
}

/* A companion is part of the replica whose network it shares. */
static void read_replica(struct agent_job *job, const struct agent_view *a)
{
    const struct agent_view *host = agent_view_host(a);
    const struct agent_view *owner = host && !spec_is_standalone(&a->spec) ? host : a;
    /* Not for every partner: a companion of an earlier release may store data by its hostname. */
    const bool is_pod = owner->spec.stateful.on || owner->spec.domains_n > 0;
    const bool is_named = is_pod && !*str_or_empty(a->spec.hostname);
    job->hostname = is_named ? task_container_hostname(&owner->spec, &owner->task)
                             : task_container_hostname(&a->spec, &a->task);
    job->replica = slot_owner_of(&owner->task, &owner->spec);
    if (str_equal(owner->task.stack, a->task.stack))
        record_copy(&stateful_type, &owner->spec.stateful, &job->replica_volumes);
    if (a->spec.expand)
        task_facts_of(&(struct task_place){.task = &a->task,
                                           .owner = &owner->task,
                                           .owner_spec = &owner->spec,
                                           .node_name = a->daemon->name,
                                           .node_address = job->node_address},
                      &job->facts);
}

static bool on_progress(void *arg, const char *text);

static struct agent_job *new_job(struct agent *a, void (*done)(struct agent_job *), bool spec)
{
    check(!a->view.busy);
    struct agent_job *job = mem_alloc(1, sizeof(*job));
    job->agent = a;
    job->runtime = a->view.daemon->runtime;
    memcpy(job->id, a->view.id, sizeof(job->id));
    job->netns = str_copy(a->view.netns);
    job->shares = a->view.task.network_task != 0;
    job->partner_task = a->view.task.partner_task;
    job->run_dir = str_copy(a->view.daemon->run_dir);
    job->run = a->view.run;
    job->restores = gates_have_trait(&a->view, TRAIT_RESUMES);
    job->done = done;
    job->giving_up = &a->view.daemon->giving_up;
    job->deadline_ms = lease_gate_deadline_ms(&a->view);
    job->due_ms = a->view.due_ms;
    job->grace_ms = agent_view_grace_ms(&a->view);
    if (spec) {
        job->quota_group = quota_group_of(&a->view);
        record_copy(&spec_type, &a->view.spec, &job->spec);
        read_volumes(job, a->view.daemon->store);
        task_storage_read(a->view.daemon, &a->view.spec, a->view.task.run > 0,
                          agent_view_waits_for_storage(&a->view), &job->storage);
        job->stack = str_copy(str_or_empty(a->view.task.stack));
        if (a->view.phase == AGENT_CREATE ||
            (a->view.phase == AGENT_START && a->view.spec.pre_start_n > 0))
            kubelet_add_service_variables(a->view.daemon->store, job->stack, &job->spec);
        for (size_t i = 0; i < job->spec.mounts_n && job->service.id == 0; i++)
            if (mount_travels(&job->spec.mounts[i]))
                store_get(a->view.daemon->store, TABLE_SERVICE, a->view.task.service_id,
                          &job->service);
        read_written_files(job, a->view.daemon);
        job->owner = slot_owner_of(&a->view.task, &a->view.spec);
        job->beside = (struct task_files){.runtime = job->runtime,
                                          .service = &job->service,
                                          .node_id = a->view.daemon->id,
                                          .stack = job->stack,
                                          .id = job->id,
                                          .spec = &job->spec,
                                          .volumes = job->volumes,
                                          .written = job->written,
                                          .progress = on_progress,
                                          .arg = job};
        const struct agent_view *host = agent_view_host(&a->view);
        if (host)
            task_pod_follow_scratch(&job->spec, &host->spec);
        job->skips_shared = a->view.phase == AGENT_START && init_gate_skips_shared(&a->view);
        const struct task *task = host ? &host->task : &a->view.task;
        if (task->addresses_n > 0)
            job->address = str_copy(task->addresses[0].address);
        char ip[INET_ADDRSTRLEN];
        /* Every container has IPv4, also on a node that has none. */
        const struct in_addr node = a->view.daemon->ip.s_addr
                                        ? a->view.daemon->ip
                                        : netname_peer_hop((uint32_t)a->view.daemon->id);
        inet_ntop(AF_INET, &node, ip, sizeof(ip));
        job->node_address = str_copy(ip);
        read_replica(job, &a->view);
    }
    a->view.busy = true;
    return job;
}

static void run(struct agent *a, void (*work)(void *), void (*done)(struct agent_job *), bool spec)
{
    daemon_job(a->view.daemon, POOL_GENERAL, work, on_done, new_job(a, done, spec));
}

/* --- fetch ----------------------------------------------------------------------------------- */

static bool on_progress(void *arg, const char *text)
{
    struct agent_job *job = arg;
    (void)text;
    return !atomic_load(&job->cancelled) && !atomic_load(job->giving_up);
}

/* What the service is bound to is found by its digest, whatever name it has here: another image of
 * the same name is not it. */
static int find_image(struct agent_job *job, const struct spec *spec)
{
    const char *ref = task_container_image(spec);
    const char *refs[] = {ref, strstr(str_or_empty(spec->image_digest), "sha256:")};
    free(steal(&job->image));
    int rv = ERR_NOTFOUND;
    for (size_t i = 0; i < ARRAY_SIZE(refs) && refs[i] && rv == ERR_NOTFOUND; i++) {
        struct image image = {0};
        job->err = (struct err){0};
        rv = image_find(job->runtime, refs[i], &image, &job->err);
        if (rv == ERR_CORRUPT) {
            log_warn("image", "%s", job->err.msg);
            job->err = (struct err){0};
            rv = image_heal(job->runtime, refs[i], on_progress, job, &job->err);
        } else {
            image_release(&image);
        }
        if (rv == 0)
            job->image = str_copy(refs[i]);
    }
    return rv;
}

/* What was got by its digest has the service's own name here too: where the registry is gone,
 * others ask what it stood for. */
static void name_image(struct agent_job *job, const struct spec *spec)
{
    struct err err;
    if (*str_or_empty(spec->built.source))
        return; /* its digest is the deployer's word, and must not decide what a name stands for */
    if (*str_or_empty(spec->image_digest) &&
        image_name_bound(job->runtime, spec->image_digest, str_or_empty(spec->image), &err) < 0)
        log_info("image", "%.100s: %s", spec->image, err.msg);
}

static struct volume_mount mount_of(const struct volume *v)
{
    return (struct volume_mount){.type = pair_get(v->options, v->options_n, "type"),
                                 .device = pair_get(v->options, v->options_n, "device"),
                                 .options = pair_get(v->options, v->options_n, "o")};
}

/* Call this before anything touches a host path of the task, or creates or fills a volume. */
static int probe_mounts(struct agent_job *job)
{
    for (size_t i = 0; i < job->spec.mounts_n; i++) {
        const struct mount_spec *m = &job->spec.mounts[i];
        bool on_host = m->kind == MOUNT_BIND && !mount_travels(m);
        if (mount_probe(on_host ? m->source : job->volumes[i].folder, &job->err) < 0)
            return job->err.code;
        const struct volume *v = &job->volumes[i];
        const struct volume_mount mount = mount_of(v);
        if (v->id && volume_unmount_outdated(job->runtime, v->name, &mount, &job->err) < 0)
            return job->err.code;
    }
    return task_storage_check(job->runtime, &job->storage, &job->err);
}

static void fetch_image(struct agent_job *job, const struct spec *spec)
{
    int rv = find_image(job, spec);
    if (rv != ERR_NOTFOUND)
        return;
    bool never = spec->pull_policy == PULL_NEVER;
    bool built = *str_or_empty(spec->built.source);
    struct image_pull_options options = {.platform = spec->platform,
                                         .peers_only = never || built,
                                         .is_repeated = true,
                                         .progress = on_progress,
                                         .arg = job};
    job->err = (struct err){0};
    if (image_pull_with(job->runtime, task_container_image(spec), &options, &job->err) == 0)
        name_image(job, spec);
    else if (built && job->err.code == ERR_NOTFOUND)
        err_set(&job->err, ERR_NOTFOUND,
                "no node has the built image; run 'wherry deploy' to rebuild it");
    else if (never)
        err_wrap(&job->err, "pull_policy is never");
    if (job->err.code != 0 && job->err.reason == REASON_NONE)
        job->err.reason = REASON_PULL_FAILED;
}

static void work_fetch(void *arg)
{
    struct agent_job *job = arg;
    if (!on_progress(job, "")) {
        err_set(&job->err, ERR_CANCELED, "the image is no longer needed");
        return;
    }
    if (probe_mounts(job) < 0 || task_files_prepare(&job->beside, &job->err) < 0)
        return;
    for (size_t step = 0; step <= job->spec.pre_start_n && job->err.code == 0; step++) {
        const struct spec wanted = pre_start_image(&job->spec, step);
        if (wanted.image)
            fetch_image(job, &wanted);
    }
}

static void done_fetch(struct agent_job *job)
{
    /* After a conflict, the task waits at a gate and then fetches again. */
    if (!file_conflicts_resolve(job->agent->view.daemon, &job->err))
        agent_on_fetched(job->agent, &job->err);
}

void agent_run_fetch(struct agent *a)
{
    struct agent_job *job = new_job(a, done_fetch, true);
    job->beside.needs_newest = a->view.run == 0;
    a->fetching = job;
    const struct tenant tenant =
        tenant_of_stack(a->view.daemon->store, str_or_empty(a->view.task.stack));
    daemon_job_for(a->view.daemon, &tenant, POOL_PULLS, work_fetch, on_done, job);
}

void agent_cancel_fetch(struct agent *a)
{
    if (a->fetching)
        atomic_store(&a->fetching->cancelled, true);
}

/* --- create ---------------------------------------------------------------------------------- */

/* An anonymous volume of a job or a single container is named after the container. */
static char *volume_name(const struct agent_job *job, const struct mount_spec *mount, size_t i)
{
    if (*str_or_empty(mount->source))
        return str_copy(mount->source);
    return str_printf("%s-%zu", job->id, i);
}

/* The folder of a bind mount, made where there is nothing. */
static int make_source(const char *path, struct err *err)
{
    struct stat st;
    if (stat(path, &st) == 0)
        return 0;
    return file_mkdirs(path, 0755, err);
}

/* A step may write a file where a later container has a subpath, so no directory is made early. */
static bool is_mounted_later(const struct agent_job *job, const struct mount_spec *mount)
{
    return job->spec.pre_start_n > 0 &&
           (!job->starts || !pre_start_has(&job->spec, job->step, mount->step, mount->target));
}

/* Its folder, with mounted there what its options say; or the part of it that is asked for. */
static int prepare_volume(struct agent_job *job, size_t i, const char *name, char **ret_path)
{
    const struct volume *v = &job->volumes[i];
    const char *subpath = str_or_empty(job->spec.mounts[i].subpath);
    const struct volume_mount mount = mount_of(v);
    int rv = volume_ensure(job->runtime, name, ret_path, &job->err);
    if (rv == 0 && !replication_uses_directory(v) && !volume_is_mounted(*ret_path))
        rv = err_set(&job->err, ERR_UNAVAILABLE, "volume %.100s is not mounted", name);
    if (rv == 0 && !volume_is_replicated(v))
        rv = volume_limit(job->runtime, name, volume_size(v->options, v->options_n), &job->err);
    if (rv == 0 && *str_or_empty(mount.type)) {
        rv = volume_mount(*ret_path, &mount, &job->err);
        if (rv < 0)
            rv = err_set_from(&job->err, &job->err, ERR_UNAVAILABLE, "volume %.100s: %.150s", name,
                              job->err.msg);
    }
    if (rv == 0 && *subpath) {
        cleanup_free char *whole = *ret_path;
        *ret_path = NULL;
        if (is_mounted_later(job, &job->spec.mounts[i]))
            *ret_path = str_printf("%s/%s", whole, subpath);
        else
            rv = volume_subpath(whole, subpath, ret_path, &job->err);
    }
    return rv;
}

/* Fill @paths, of each mount, with the folders of its volumes. */
static int prepare_mounts(struct agent_job *job, char **paths)
{
    int rv = probe_mounts(job);
    for (size_t i = 0; i < job->spec.mounts_n && rv == 0; i++) {
        const struct mount_spec *m = &job->spec.mounts[i];
        if (*str_or_empty(m->per_replica)) {
            rv = replica_volume_path(job->runtime, &job->replica, &job->replica_volumes, m,
                                     !is_mounted_later(job, m), &paths[i], &job->err);
            continue;
        }
        if (job->owner.kept && storage_of_mount(m, NULL) == STORAGE_SLOT)
            continue; /* slot_gate.h */
        if (task_files_has(&job->beside, i)) {
            rv = task_files_mount(&job->beside, i, &paths[i], &job->err);
        } else if (m->kind == MOUNT_VOLUME) {
            cleanup_free char *name = volume_name(job, m, i);
            rv = prepare_volume(job, i, name, &paths[i]);
        } else if (mount_is_docker_socket(m)) {
            paths[i] = docker_socket_source(job->run_dir, &job->spec, m);
        } else if (m->create_source) {
            rv = make_source(m->source, &job->err);
        }
    }
    return rv;
}

static int prepare_netns(struct agent_job *job)
{
    bool shared = *str_or_empty(job->spec.network_of);
    return job->spec.options.network_host || shared ? 0
                                                    : network_netns_create(job->netns, &job->err);
}

/* Configs and secrets, as files in memory. */
static int place_files(struct agent_job *job, bool *ret_changed)
{
    *ret_changed = false;
    struct memfile *files = mem_alloc(job->files.n, sizeof(*files));
    for (size_t i = 0; i < job->files.n; i++)
        files[i] = (struct memfile){.data = job->files.files[i].data.data,
                                    .len = job->files.files[i].data.len,
                                    .uid = job->files.files[i].uid,
                                    .gid = job->files.files[i].gid,
                                    .mode = job->files.files[i].mode};
    int rv = job->files.n == 0 ? 0
                               : memfiles_place(job->runtime, job->id, files, job->files.n,
                                                ret_changed, &job->err);
    free(files);
    return rv;
}

/* Where they are, NULL-terminated; free with free_paths(). */
static char **file_paths(struct agent_job *job)
{
    const size_t n = job->spec.configs_n + job->spec.secrets_n;
    char **paths = mem_alloc(n + 1, sizeof(*paths));
    for (size_t i = 0; i < n; i++)
        paths[i] = memfile_path(job->runtime, job->id, i);
    return paths;
}

static void free_paths(char **paths)
{
    for (size_t i = 0; paths[i]; i++)
        free(paths[i]);
    free(paths);
}

/* A sidecar has those of its partner, unless that is in another stack. */
static const char *scratch_owner(const struct agent_job *job)
{
    return job->shares && !*str_or_empty(job->spec.network_stack) ? basename(job->netns) : job->id;
}

static struct container_of parts_of(const struct agent_job *job, char *const *paths,
                                    char *const *files)
{
    return (struct container_of){.spec = &job->spec,
                                 .id = job->id,
                                 .image = job->image,
                                 .hostname = job->hostname,
                                 .address = job->address,
                                 .node_address = job->node_address,
                                 .facts = &job->facts,
                                 .netns = job->netns,
                                 .docker_resolver = task_network_is_like_docker(
                                     &job->spec, runtime_oci_version(job->runtime)),
                                 .partner_task = job->partner_task,
                                 .mount_sources = paths,
                                 .volumes = job->volumes,
                                 .file_sources = files,
                                 .step = job->step,
                                 .scratch_owner = scratch_owner(job)};
}

static void create_container(struct agent_job *job, char *const *paths)
{
    struct container_spec spec;
    char **files = file_paths(job);
    if (find_image(job, &job->spec) == 0)
        image_healthcheck_fill(job->runtime, job->image, &job->spec.health);
    const struct container_of parts = parts_of(job, paths, files);
    task_container(&parts, &spec);
    task_pod_add_scratch(job->runtime, &parts, &spec);
    job->err = (struct err){0};
    int rv = spec_is_standalone(&job->spec)
                 ? 0
                 : slot_mounts_add(job->runtime, &job->owner, &spec, &job->err);
    if (rv == 0)
        rv = container_create(job->runtime, &spec, &job->err);
    if (rv == ERR_EXISTS && container_is_damaged(job->runtime, job->id)) {
        log_warn("node", "the files of %s were corrupt: recreating it", job->id);
        job->err = (struct err){0};
        if (container_remove(job->runtime, job->id, &job->err) == 0)
            container_create(job->runtime, &spec, &job->err);
    } else if (rv == ERR_EXISTS) {
        job->err = (struct err){0};
    }
    record_release(&container_spec_type, &spec);
    free_paths(files);
}

static void work_create(void *arg)
{
    struct agent_job *job = arg;
    size_t n = job->spec.mounts_n;
    char **paths = mem_alloc(n, sizeof(*paths));
    bool changed;
    if (prepare_netns(job) == 0 && prepare_mounts(job, paths) == 0 &&
        place_files(job, &changed) == 0)
        create_container(job, paths);
    if (job->err.code == 0)
        earlier_task_note(job->runtime, job->id, &job->earlier);
    /* It is there before the first start, so that a disk quota covers it from then on. */
    if (job->err.code == 0 && job->spec.pre_start_n > 0)
        scratch_make_parent(job->runtime, job->id, &job->err);
    if (job->err.code == 0 && job->spec.scratch_n > 0)
        scratch_make_parent(job->runtime, scratch_owner(job), &job->err);
    for (size_t i = 0; i < n; i++)
        free(paths[i]);
    free(paths);
}

static void done_create(struct agent_job *job)
{
    agent_on_created(job->agent, &job->err);
}

/* The files were opened, or could not be: then it fails before it begins. */
static void work_failed(void *arg)
{
    (void)arg;
}

void agent_run_create(struct agent *a)
{
    struct agent_job *job = new_job(a, done_create, true);
    task_history_describe(&a->view, &job->earlier);
    bool opened = contents_of(a->view.daemon, &a->view.spec, &job->files, &job->err) == 0;
    daemon_job(a->view.daemon, POOL_GENERAL, opened ? work_create : work_failed, on_done, job);
}

/* --- another content of its files ------------------------------------------------------------ */

static void work_files(void *arg)
{
    struct agent_job *job = arg;
    const char *signal = str_or_empty(job->spec.on_change);
    int number = *signal ? container_signal_number(signal) : 0;
    bool changed;
    struct err err;
    if (docker_socket_remount(job->runtime, job->run_dir, job->id, &job->spec, &err) < 0)
        log_warn("node", "%s must be restarted to reach the Docker API: %s", job->id, err.msg);
    if (probe_mounts(job) == 0 && task_files_prepare(&job->beside, &job->err) == 0 &&
        place_files(job, &changed) == 0 && (task_files_note(&job->beside) || changed) && number > 0)
        container_signal(job->runtime, job->id, number, &job->err);
}

static void done_files(struct agent_job *job)
{
    watch_files_on_start(&job->agent->view); /* they may be new ones */
    file_conflicts_resolve(job->agent->view.daemon, &job->err);
    agent_on_filed(job->agent, &job->err);
}

void agent_run_files(struct agent *a)
{
    struct agent_job *job = new_job(a, done_files, true);
    job->beside.needs_newest = true;
    bool opened = contents_of(a->view.daemon, &a->view.spec, &job->files, &job->err) == 0;
    daemon_job(a->view.daemon, POOL_GENERAL, opened ? work_files : work_failed, on_done, job);
}

/* --- start, stop, remove --------------------------------------------------------------------- */

static void start_step(struct agent_job *job, char *const *paths)
{
    const struct spec own = pre_start_image(&job->spec, (size_t)job->step);
    if (find_image(job, own.image ? &own : &job->spec) < 0)
        return;
    char **files = file_paths(job);
    const struct container_of parts = parts_of(job, paths, files);
    task_pod_start_step(job->runtime, &parts, job->run, &job->err);
    free_paths(files);
}

static void start_prepared(struct agent_job *job, char *const *paths)
{
    size_t files = job->spec.configs_n + job->spec.secrets_n;
    if (!memfiles_are_there(job->runtime, job->id, files)) {
        err_set(&job->err, ERR_NOTFOUND, "its configs and secrets must be written again");
        return;
    }
    if (!vm_options_are_set(&job->spec.options) && !job->restores &&
        container_set_deadline(job->runtime, job->id, job->deadline_ms, &job->err) < 0)
        return;
    if (task_files_follow_links(&job->beside, paths, &job->err) < 0)
        return;
    task_storage_note(job->runtime, &job->storage);
    task_files_note(&job->beside);
    image_healthcheck_fill_for(job->runtime, job->id, &job->spec.health);
    if (quota_group_set(job->runtime, job->id, job->quota_group, &job->err) < 0)
        return;
    if (job->step != 0)
        start_step(job, paths);
    else if ((job->restores ? container_restore : container_start)(job->runtime, job->id, job->run,
                                                                   &job->err) == 0)
        host_shutdown_prepare_halt(job->runtime, job->id, job->grace_ms);
}

static void work_start(void *arg)
{
    struct agent_job *job = arg;
    size_t n = job->spec.mounts_n;
    char **paths = mem_alloc(n, sizeof(*paths)); /* what is mounted may have gone */
    job->starts = true;
    if ((job->restores || task_pod_next_step(job->runtime, job->id, &job->spec, job->skips_shared,
                                             &job->step, &job->err) == 0) &&
        prepare_mounts(job, paths) == 0 &&
        task_pod_prepare_scratch(job->runtime, job->id, scratch_owner(job), &job->spec, job->step,
                                 &job->err) == 0)
        start_prepared(job, paths);
    for (size_t i = 0; i < n; i++)
        free(paths[i]);
    free(paths);
}

static void done_start(struct agent_job *job)
{
    if (job->err.code != 0) {
        struct secret_mask *mask = secret_mask_new(job->agent->view.daemon, &job->agent->view.spec);
        secret_mask_error(mask, &job->err);
        secret_mask_free(mask);
    }
    job->agent->view.step = job->step;
    if (job->step != 0 && job->err.code != 0)
        agent_steps_describe(job->agent, job->err.msg, sizeof(job->err.msg));
    health_learn(&job->agent->health, &job->spec.health);
    watch_files_on_start(&job->agent->view);
    agent_on_started(job->agent, &job->err);
}

/* A boot or a restore can take minutes, and must not keep other tasks from starting and stopping.
 * Its deadline is written here, because the lease is renewed while the job waits. */
static void run_boot(struct agent *a)
{
    struct daemon *d = a->view.daemon;
    struct agent_job *job = new_job(a, done_start, true);
    int rv = container_set_deadline(job->runtime, job->id, job->deadline_ms, &job->err);
    daemon_job(d, POOL_BOOTS, rv == 0 ? work_start : work_failed, on_done, job);
}

void agent_run_start(struct agent *a)
{
    if (vm_options_are_set(&a->view.spec.options) || gates_have_trait(&a->view, TRAIT_RESUMES))
        run_boot(a);
    else
        run(a, work_start, done_start, true);
}

static void work_signal(void *arg)
{
    struct agent_job *job = arg;
    container_stop(job->runtime, job->id, job->due_ms, &job->stop, &job->err);
}

static void done_signal(struct agent_job *job)
{
    agent_on_signalled(job->agent, &job->err, &job->stop);
}

void agent_run_signal(struct agent *a)
{
    run(a, work_signal, done_signal, false);
}

static void work_limits(void *arg)
{
    struct agent_job *job = arg;
    const struct resources *limits = &job->spec.limits;
    const struct container_spec to = {.cpu_milli = limits->cpu_milli,
                                      .memory_bytes = limits->memory_bytes,
                                      .pids_max = limits->pids};
    container_update(job->runtime, job->id,
                     CONTAINER_UPDATE_CPU | CONTAINER_UPDATE_MEMORY | CONTAINER_UPDATE_PIDS, &to,
                     &job->err);
}

static void done_limits(struct agent_job *job)
{
    agent_on_limited(job->agent, &job->err);
}

void agent_run_limits(struct agent *a)
{
    struct agent_job *job = new_job(a, done_limits, true);
    job->limits = a->limits_due;
    daemon_job(a->view.daemon, POOL_GENERAL, work_limits, on_done, job);
}

static void work_kill(void *arg)
{
    struct agent_job *job = arg;
    container_kill(job->runtime, job->id, &job->err);
}

static void done_kill(struct agent_job *job)
{
    agent_on_killed(job->agent, &job->err);
}

void agent_run_kill(struct agent *a)
{
    run(a, work_kill, done_kill, false);
}

static void work_remove(void *arg)
{
    struct agent_job *job = arg;
    if (job->may_be_legacy && slot_mounts_rescue(job->runtime, &job->owner, job->id, &job->err) < 0)
        return;
    earlier_task_keep(job->runtime, job->id, &job->earlier);
    if (kept_files_save(job->runtime, job->id, &job->kept, &job->err) < 0 ||
        container_remove(job->runtime, job->id, &job->err) < 0 ||
        (!job->shares && network_netns_remove(job->netns, &job->err) < 0) ||
        memfiles_remove(job->runtime, job->id, &job->err) < 0 ||
        slot_mounts_remove_own(job->runtime, job->id, &job->err) < 0)
        return;
    files_copy_release(job->runtime, job->id);
    for (size_t i = 0; i < job->spec.mounts_n; i++) {
        const struct mount_spec *m = &job->spec.mounts[i];
        if (m->kind != MOUNT_VOLUME || *str_or_empty(m->source))
            continue;
        cleanup_free char *name = volume_name(job, m, i);
        if (volume_remove(job->runtime, name, &job->err) < 0)
            return;
    }
}

static void done_remove(struct agent_job *job)
{
    task_history_finish(job->agent->view.daemon, &job->earlier);
    kept_files_finish(job->agent->view.daemon, &job->kept);
    watch_files_on_removed(&job->agent->view);
    agent_on_removed(job->agent, &job->err);
}

void agent_run_remove(struct agent *a)
{
    struct agent_job *job = new_job(a, done_remove, true);
    job->may_be_legacy = job->owner.kept && a->view.run > 0 && slot_gate_may_be_legacy(&a->view);
    task_history_begin(&a->view, &job->earlier);
    kept_files_begin(&a->view, &job->kept);
    daemon_job(a->view.daemon, POOL_GENERAL, work_remove, on_done, job);
}

/* --- polls ------------------------------------------------------------------------------------ */

static void done_look(const struct container_look *look)
{
    struct agent *a = look->arg;
    const bool runs = look->err.code == 0 && look->state.status == CONTAINER_RUNNING;
    a->view.busy = false;
    if (a->view.daemon->stopping)
        return;
    if (runs && look->ports)
        listening_on_checked(&a->health, look->ports);
    if (runs && look->sockets)
        inherited_ports_on_read(&a->health, look->sockets);
    agent_on_looked(a, &look->err, &look->state);
    agent_step(a);
}

void agent_run_look(struct agent *a)
{
    struct container_look look = {.id = a->view.id, .done = done_look, .arg = a};
    check(!a->view.busy);
    a->view.busy = true;
    look.ports = listening_check_new(&a->health);
    look.sockets = inherited_ports_question(&a->health);
    container_poll_add(a->view.daemon->task->looks, &look);
}

/* --- jobs of gates, hooks and owners ---------------------------------------------------------- */

struct other_job {
    struct agent *agent;
    job_work_cb work;
    job_done_cb done;
    void *arg;
};

static void work_other(void *arg)
{
    const struct other_job *job = arg;
    job->work(job->arg);
}

static void done_other(void *arg)
{
    cleanup_free struct other_job *job = arg;
    job->agent->view.busy = false;
    job->done(job->arg);
    agent_step(job->agent);
}

void agent_run_job(struct agent *a, enum job_pool pool, job_work_cb work, job_done_cb done,
                   void *arg)
{
    const struct other_job job = {.agent = a, .work = work, .done = done, .arg = arg};
    check(!a->view.busy);
    a->view.busy = true;
    daemon_job(a->view.daemon, pool, work_other, done_other, mem_copy(&job, sizeof(job)));
}
