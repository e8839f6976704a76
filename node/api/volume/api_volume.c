/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume.*: the volumes of a machine. What the cluster's state says of them is read on the loop,
 * what the disk says by a job.
 *
 * The row of a volume that a service mounts outlives the folder: it says where its home is, and
 * there the next task finds an empty one.
 */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/volume/api_replication.h"
#include "node/api/volume/slot_volumes.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/auth/volume_rights.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/standalone/standalone.h"
#include "node/task/storage/kept_files.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_snapshot.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/spec/options.h"
#include "store/storage/storage.h"

enum {
    ELSEWHERE_MS = 60000,
    ENTRIES_MAX = 200000, /* files and folders that one call counts */
};

/* What the state says of one volume. */
struct known {
    char *name;
    char *stack; /* "" when it was removed */
    struct owner owner;
    bool home;
    bool is_left;    /* a directory of its name here is not the one that services use */
    char *folder;    /* a user's, which has its content */
    char *elsewhere; /* the member that is its home, when another is */
    char **services;
    size_t services_n;
    struct storage_use identity; /* without a key if it has none */
    struct copies_info copies;
    int64_t limit_bytes; /* of a volume with copies, which needs no quota */
};

struct work {
    struct api_call *call;
    struct runtime *runtime;
    char *node;
    char *name; /* NULL: all */
    bool all, dry_run, force, only_old;
    bool out_of_touch; /* our copy of the state may be old */
    struct known *known;
    size_t known_n;
    struct slot_volumes *slots;
    struct data_operation *operations;
    size_t operations_n;
    struct change_slot_forget forget; /* the slot volumes that it deleted */
    struct volume_list_reply reply;
    struct err err;
    void (*run)(struct work *w);
    int then;                           /* a kind of change to be proposed after it; 0: none */
    struct change_volume_create create; /* its body, when a volume is made */
    size_t pruned_n; /* of reply.volumes: those deleted whose rows are still to be removed */
};

/* --- what the state says ---------------------------------------------------------------------- */

static bool mounts(const struct spec *spec, const char *volume)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && str_equal(spec->mounts[i].source, volume))
            return true;
    return false;
}

static void add_services(struct known *k, const struct service *services, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        /* `docker rm -v` may get here before the news that the container's service is gone. */
        if (services[i].removed && spec_is_standalone(&services[i].spec))
            continue;
        if (!mounts(&services[i].spec, k->name))
            continue;
        k->is_left &= !mode_is_global(services[i].spec.mode);
        LIST_ADD(k->services) = str_printf("%s.%s", services[i].stack, services[i].name);
    }
}

static void read_state(struct work *w, struct daemon *d)
{
    struct volume *volumes = NULL;
    struct service *services = NULL;
    size_t n = 0, services_n = 0;
    if (!d->store)
        return;
    store_list(d->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &services, &services_n);
    store_list(d->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &w->operations, &w->operations_n);
    w->known = mem_alloc(n, sizeof(*w->known));
    for (size_t i = 0; i < n; i++) {
        struct known *k = &w->known[w->known_n++];
        struct stack stack;
        k->name = str_copy(str_or_empty(volumes[i].name));
        k->owner = owner_of_volume(d->store, &volumes[i]);
        k->home = volumes[i].home_node_id == d->id;
        k->is_left = !k->home && !volume_is_anywhere(&volumes[i]) &&
                     (volumes[i].home_node_id != 0 || *str_or_empty(volumes[i].home_name));
        k->identity.key = storage_key_of_volume(&volumes[i]);
        k->identity.marked = storage_mark_exists(d->store, d->name, k->identity.key);
        k->folder = k->home ? steal(&volumes[i].folder) : NULL;
        if (store_get(d->store, TABLE_STACK, volumes[i].stack_id, &stack) == 0) {
            k->stack = str_copy(stack.name);
            record_release(&stack_type, &stack);
        }
        struct node node;
        if (!k->home && store_get(d->store, TABLE_NODE, volumes[i].home_node_id, &node) == 0) {
            k->elsewhere = str_copy(node.name);
            record_release(&node_type, &node);
        }
        api_replication_describe(d->store, &volumes[i], &k->copies);
        if (k->home && k->copies.state)
            k->limit_bytes = volume_size(volumes[i].options, volumes[i].options_n);
        add_services(k, services, services_n);
    }
    record_free_list(&volume_type, volumes, n);
    record_free_list(&service_type, services, services_n);
    w->out_of_touch = !daemon_is_synced(d);
}

static const struct known *find_known(const struct work *w, const char *name)
{
    for (size_t i = 0; i < w->known_n; i++)
        if (strcmp(w->known[i].name, name) == 0)
            return &w->known[i];
    return NULL;
}

static void set_missing(struct work *w)
{
    const struct known *k = find_known(w, w->name);
    if (k && k->elsewhere)
        err_set_reason(&w->err, ERR_NOTFOUND, REASON_VOLUME_ON_OTHER_NODE, w->name,
                       "no such volume: %.130s on %.63s: it is on %.63s; add --node %.63s", w->name,
                       w->node, k->elsewhere, k->elsewhere);
    else
        err_set_reason(&w->err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, w->name,
                       "no such volume: %.130s on %.63s (see 'wherry volume ls')", w->name,
                       w->node);
}

/* --- the course of a call --------------------------------------------------------------------- */

static void on_work(void *arg)
{
    struct work *w = arg;
    w->run(w);
}

static void work_end(struct work *w)
{
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else if (w->call->verb->reply == &empty_type)
        api_reply(w->call, &(struct empty){0});
    else
        api_reply(w->call, &w->reply);
    record_release(&volume_list_reply_type, &w->reply);
    for (size_t i = 0; i < w->known_n; i++) {
        for (size_t s = 0; s < w->known[i].services_n; s++)
            free(w->known[i].services[s]);
        free(w->known[i].services);
        free(w->known[i].stack);
        free(w->known[i].folder);
        free(w->known[i].identity.key);
        free(w->known[i].elsewhere);
        free(w->known[i].name);
        record_release(&copies_info_type, &w->known[i].copies);
    }
    slot_volumes_free(w->slots);
    record_free_list(&data_operation_type, w->operations, w->operations_n);
    record_release(&change_slot_forget_type, &w->forget);
    free(w->known);
    free(w->node);
    free(w->name);
    record_release(&change_volume_create_type, &w->create);
    free(w);
}

static bool remove_pruned_row(struct work *w);

/* The state may say of a volume what was asked for already, or need it still. */
static void on_stated(void *arg, const struct change_result *result)
{
    struct work *w = arg;
    if (result->err.code != 0 && result->err.code != ERR_EXISTS &&
        result->err.code != ERR_NOTFOUND && result->err.code != ERR_CONFLICT)
        w->err = result->err;
    if (!remove_pruned_row(w))
        work_end(w);
}

/* The cluster's state can be told of volumes now. */
static bool is_in_touch(struct daemon *d)
{
    return d->store && d->member->propose && daemon_is_synced(d);
}

/* Otherwise the volume would still be listed, and keep its home. False: none is left. */
static bool remove_pruned_row(struct work *w)
{
    struct daemon *d = w->call->daemon;
    while (w->pruned_n > 0 && w->err.code == 0 && !d->stopping && is_in_touch(d)) {
        const struct volume_info *v = &w->reply.volumes[--w->pruned_n];
        if (!v->home)
            continue;
        propose_request(d->member->propose, &w->call->caller, CHANGE_VOLUME_REMOVE,
                        &(struct change_volume_remove){v->name, d->id}, NULL, 0, PROPOSE_TIMEOUT_MS,
                        on_stated, w);
        return true;
    }
    return false;
}

static void on_done(void *arg)
{
    struct work *w = arg;
    struct daemon *d = w->call->daemon;
    const struct change_volume_remove removed = {.name = w->name, .home_node_id = d->id};
    if (kept_files_sum(d).directories > 0)
        kept_files_count(d);
    if (w->forget.volumes_n > 0 && !d->stopping && is_in_touch(d) &&
        store_level(d->store) >= SLOT_DATA_LEVEL)
        propose_change_by(d->member->propose, w->call->caller.name, CHANGE_SLOT_FORGET, &w->forget,
                          PROPOSE_TIMEOUT_MS, on_stated, w);
    else if (remove_pruned_row(w))
        return;
    else if (w->err.code != 0 || w->then == 0 || d->stopping)
        work_end(w);
    else
        propose_request(d->member->propose, &w->call->caller, (enum change_kind)w->then,
                        w->then == CHANGE_VOLUME_CREATE ? (const void *)&w->create : &removed, NULL,
                        0, PROPOSE_TIMEOUT_MS, on_stated, w);
}

/* NULL: @c was answered, or goes on. */
static struct work *begin(struct api_call *c, const char *node, const char *volume,
                          const void *request, void (*run)(struct work *w))
{
    struct daemon *d = c->daemon;
    if (call_elsewhere(c, node, request, ELSEWHERE_MS))
        return NULL;
    if (!d->runtime) {
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and has no volumes", d->name);
        return NULL;
    }
    struct work *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->runtime = d->runtime;
    w->node = str_copy(d->name);
    w->name = *str_or_empty(volume) ? str_copy(volume) : NULL;
    w->run = run;
    w->slots = slot_volumes_read(d);
    read_state(w, d);
    return w;
}

static void go(struct work *w)
{
    daemon_job(w->call->daemon, POOL_GENERAL, on_work, on_done, w);
}

/* --- what the disk says ----------------------------------------------------------------------- */

/* It has held data here, and that is not there now. */
static bool is_lost(const struct work *w, char *name)
{
    const struct known *k = find_known(w, name);
    if (!k)
        return storage_identity_is_lost(w->runtime, &(struct storage_use){.key = name});
    return k->identity.key && storage_identity_is_lost(w->runtime, &k->identity);
}

/* Add those to the list of @n @volumes whose home is here, and whose directory has gone, or is a
 * user's directory that no task has mounted yet. */
static void add_lost(const struct work *w, struct volume_state **volumes, size_t *n)
{
    for (size_t i = 0; i < w->known_n; i++) {
        char *name = w->known[i].name;
        size_t at = 0;
        if (!w->known[i].home || (w->name && !str_equal(w->name, name)))
            continue;
        while (at < *n && strcmp((*volumes)[at].name, name) < 0)
            at++;
        if ((at < *n && str_equal((*volumes)[at].name, name)) ||
            !(*str_or_empty(w->known[i].folder) || is_lost(w, name)))
            continue;
        *volumes = mem_resize(*volumes, ++*n, sizeof(**volumes));
        memmove(*volumes + at + 1, *volumes + at, (*n - 1 - at) * sizeof(**volumes));
        (*volumes)[at] =
            (struct volume_state){.name = str_copy(name), .path = volume_folder(w->runtime, name)};
    }
}

/* Data that was replaced or left behind (runtime/volume/old_data.h). */
static bool is_old(const struct work *w, const struct volume_state *v)
{
    const struct known *k = find_known(w, v->name);
    if (k)
        return k->is_left && v->users_n == 0 && !volume_is_mounted(v->path);
    return old_data_stem(v->name) > 0 || (slot_volume_is_name(v->name) && v->users_n == 0 &&
                                          !slot_volumes_needed(w->slots, v->name));
}

static void describe_old(const struct work *w, struct volume_info *out)
{
    cleanup_of(old_note) struct old_note note;
    const bool is_slot = slot_volume_is_name(out->name) && old_data_stem(out->name) == 0;
    const char *why = is_slot ? slot_volumes_why_unique(w->slots, out->name) : NULL;
    old_data_read(w->runtime, out->name, &note);
    out->old = (struct old_data_info){.reason = str_copy(why ?: note.reason),
                                      .volume = is_slot && !out->slot ? NULL : steal(&note.volume),
                                      .since_ms = note.since_ms,
                                      .entry = steal(&note.entry)};
}

static void describe(struct work *w, struct volume_state *v, struct volume_info *out)
{
    const struct known *k = find_known(w, v->name);
    *out = (struct volume_info){
        .name = str_copy(v->name),
        .node = str_copy(w->node),
        .path = str_copy(v->path),
        .size_bytes = v->size_bytes,
        .size_cut = v->size_cut,
        .limit_bytes = k && k->limit_bytes ? k->limit_bytes : v->limit_bytes,
        .anonymous = storage_is_container_volume(v->name),
        .stack = k ? str_copy(k->stack) : NULL,
        .home = k && k->home,
        .created_ms = v->created_ms,
        .status = str_copy(is_lost(w, v->name) ? VOLUME_MISSING : VOLUME_AVAILABLE)};
    if (k && k->home)
        record_copy(&copies_info_type, &k->copies, &out->copies);
    out->users = mem_alloc(v->users_n, sizeof(*out->users));
    for (size_t i = 0; i < v->users_n; i++)
        out->users[out->users_n++] = str_copy(v->users[i]);
    out->services = mem_alloc(k ? k->services_n : 0, sizeof(*out->services));
    for (size_t i = 0; k && i < k->services_n; i++)
        out->services[out->services_n++] = str_copy(k->services[i]);
    slot_volumes_describe(w->slots, out);
    if (is_old(w, v))
        describe_old(w, out);
}

/* The dispatcher filters by the stack, which may be gone. Containers have no mark of theirs. */
static void describe_for_tenant(const struct owner *owner, struct volume_info *info)
{
    free(info->stack);
    info->stack = str_copy(owner->stack);
    while (info->users_n > 0)
        free(info->users[--info->users_n]);
}

static void work_list(struct work *w)
{
    struct volume_state *volumes;
    size_t n;
    int64_t entries = ENTRIES_MAX;
    if (volume_list(w->runtime, w->name, true, &volumes, &n, &w->err) < 0)
        return;
    add_lost(w, &volumes, &n);
    if (n == 0 && w->name)
        set_missing(w);
    w->reply.volumes = mem_alloc(n, sizeof(*w->reply.volumes));
    for (size_t i = 0; i < n; i++) {
        const struct known *k = find_known(w, volumes[i].name);
        const struct owner owner = k ? k->owner : volume_rights_owner(NULL, volumes[i].name);
        if (!volume_rights_sees(&w->call->caller, &owner))
            continue;
        if (k && *str_or_empty(k->folder)) {
            free(volumes[i].path);
            volumes[i].path = str_copy(k->folder);
        }
        if (k && *str_or_empty(k->copies.state) && drbd_copy_fs_is_frozen(volumes[i].path))
            volumes[i].size_cut = true;
        else
            volume_measure(&volumes[i], &entries);
        struct volume_info *info = &w->reply.volumes[w->reply.volumes_n++];
        describe(w, &volumes[i], info);
        if (caller_is_limited(&w->call->caller))
            describe_for_tenant(&owner, info);
    }
    volume_list_free(volumes, n);
}

void api_volume_list(struct api_call *c, const void *request)
{
    const struct volume_request *r = request;
    struct work *w = begin(c, r->node, NULL, r, work_list);
    if (w)
        go(w);
}

void api_volume_inspect(struct api_call *c, const void *request)
{
    const struct volume_request *r = request;
    if (!*str_or_empty(r->volume)) {
        api_fail_with(c, ERR_INVALID, "no volume specified");
        return;
    }
    struct err err;
    if (volume_rights_check_read(c->daemon->store, &c->caller, r->volume, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct work *w = begin(c, r->node, r->volume, r, work_list);
    if (w)
        go(w);
}

/* --- create ----------------------------------------------------------------------------------- */

static struct pair *copy_pairs(const struct pair *from, size_t n)
{
    struct pair *to = mem_alloc(n, sizeof(*to));
    for (size_t i = 0; i < n; i++)
        record_copy(&pair_type, &from[i], &to[i]);
    return to;
}

static void work_create(struct work *w)
{
    const struct volume *v = &w->create.volume;
    const int64_t size = volume_size(v->options, v->options_n);
    char *path = NULL;
    if ((size == 0 || volume_can_limit(w->runtime, &w->err) == 0) &&
        volume_ensure(w->runtime, w->name, &path, &w->err) == 0 && size > 0)
        volume_limit(w->runtime, w->name, size, &w->err);
    free(path);
}

void api_volume_create(struct api_call *c, const void *request)
{
    const struct volume_request *r = request;
    if (storage_is_container_volume(str_or_empty(r->volume)) ||
        !volume_name_ok(str_or_empty(r->volume))) {
        api_fail_with(c, ERR_INVALID,
                      "invalid volume name '%.140s': use 1 to 128 of a-z, A-Z, 0-9, _ . -; names "
                      "such as t1-0 and c-web-0 are reserved",
                      str_or_empty(r->volume));
        return;
    }
    struct err err = {0};
    if (volume_options_check(r->options, r->options_n, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (r->row_only && c->daemon->waiters) {
        const struct change_volume_create row = {{.name = r->volume,
                                                  .options = r->options,
                                                  .options_n = r->options_n,
                                                  .labels = r->labels,
                                                  .labels_n = r->labels_n}};
        api_propose(c, CHANGE_VOLUME_CREATE, &row);
        return;
    }
    struct work *w = begin(c, r->node, r->volume, r, work_create);
    if (!w)
        return;
    if (r->options_n + r->labels_n > 0 && !is_in_touch(c->daemon)) {
        err_set(&w->err, ERR_UNAVAILABLE,
                "volume options and labels are stored in the cluster, and this node is not "
                "connected to one");
        work_end(w);
        return;
    }
    if (is_in_touch(c->daemon) && !slot_volume_is_name(r->volume)) {
        struct volume *v = &w->create.volume;
        *v = (struct volume){.name = str_copy(r->volume),
                             .options = copy_pairs(r->options, r->options_n),
                             .options_n = r->options_n,
                             .labels = copy_pairs(r->labels, r->labels_n),
                             .labels_n = r->labels_n};
        v->home_node_id = volume_is_anywhere(v) ? 0 : c->daemon->id;
        w->then = CHANGE_VOLUME_CREATE;
    }
    go(w);
}

/* --- remove ----------------------------------------------------------------------------------- */

static int check_unused(const struct volume_state *v, struct err *err)
{
    if (v->users_n == 0)
        return 0;
    bool task = v->users[0][0] == 't';
    return err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, v->name,
                          "volume %.130s is in use by container %.40s%s: %s first", v->name,
                          v->users[0], v->users_n > 1 ? " and others" : "",
                          task ? "remove its service" : "run 'wherry container rm' on it");
}

/* It is being read, or is about to become a volume's home. */
static bool is_in_operation(const struct work *w, const char *name)
{
    for (size_t i = 0; i < w->operations_n; i++) {
        const struct data_operation *row = &w->operations[i];
        if (data_operation_is_active(row) && str_equal(row->source, name) &&
            (row->origin == ORIGIN_MOVE || row->origin == ORIGIN_OLD_DATA))
            return true;
    }
    return false;
}

/* May the data go that the cluster's services have here? */
static int check_state(const struct work *w, const char *name, struct err *err)
{
    const struct known *k = find_known(w, name);
    if (!w->force && slot_volumes_needed(w->slots, name))
        return err_set(
            err, ERR_CONFLICT,
            "volume %.130s contains the current data of a service: use --force to remove it anyway",
            name);
    if (is_in_operation(w, name))
        return err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, name,
                              "a move or restore needs volume %.130s: see 'wherry status'", name);
    if (!k || w->force)
        return 0;
    if (k->home && k->services_n > 0)
        return err_set(err, ERR_CONFLICT,
                       "volume %.100s contains the data of service %.80s, which is pinned to this "
                       "node: use --force to remove it anyway",
                       name, k->services[0]);
    if (w->out_of_touch)
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot check whether volume %.100s is needed: this node has lost contact "
                       "with the cluster; use --force to remove it anyway",
                       name);
    return 0;
}

/* A volume takes its snapshots along when that is meant. */
static int check_snapshots(const struct work *w, const char *name, struct err *err)
{
    struct volume_snapshot *list;
    size_t n;
    int rv = volume_snapshots(w->runtime, name, &list, &n, err);
    if (rv == 0 && n > 0 && !w->force)
        rv = err_set(err, ERR_CONFLICT,
                     "volume %.100s has %zu snapshot%s, which would be deleted too: remove them "
                     "first, or use --force",
                     name, n, n == 1 ? "" : "s");
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = volume_snapshot_remove(w->runtime, name, list[i].name, err);
    volume_snapshots_free(list, n);
    return rv;
}

/* The state is told of slot volumes, so that no task waits for them. */
static void note_removed(struct work *w, const char *name)
{
    if (w->err.code != 0 || w->dry_run || !slot_volume_is_name(name))
        return;
    if (!w->forget.node)
        w->forget.node = str_copy(w->node);
    LIST_ADD(w->forget.volumes) = str_copy(name);
}

/* A new volume of that name starts empty, also one that is a user's directory. */
static void remove_volume(struct work *w, const char *name)
{
    const struct known *k = find_known(w, name);
    if (volume_remove(w->runtime, name, &w->err) == 0 && k && k->identity.key)
        storage_identity_forget(w->runtime, k->identity.key, k->identity.marked, &w->err);
}

static void work_remove(struct work *w)
{
    struct volume_state *volumes;
    size_t n;
    if (volume_list(w->runtime, w->name, false, &volumes, &n, &w->err) < 0)
        return;
    add_lost(w, &volumes, &n);
    if (n == 0)
        set_missing(w);
    else if (w->only_old && !is_old(w, &volumes[0]))
        err_set(&w->err, ERR_CONFLICT, "volume %.130s is in use again", w->name);
    else if (check_unused(&volumes[0], &w->err) == 0 && check_state(w, w->name, &w->err) == 0 &&
             check_snapshots(w, w->name, &w->err) == 0)
        remove_volume(w, w->name);
    volume_list_free(volumes, n);
    note_removed(w, w->name);
}

/* Between the making of a volume and that of its container nobody is seen to use it. */
static bool may_delete(struct api_call *c)
{
    if (!c->daemon->task->standalone || !standalone_is_creating(c->daemon->task->standalone))
        return true;
    api_fail_with(c, ERR_BUSY, "a container is being created on this node: try again");
    return false;
}

void api_volume_remove(struct api_call *c, const void *request)
{
    const struct volume_remove_request *r = request;
    if (!*str_or_empty(r->volume)) {
        api_fail_with(c, ERR_INVALID, "no volume specified");
        return;
    }
    struct err err;
    if (volume_rights_check_request(c->daemon->store, &c->caller, r, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!r->only_old && api_replication_remove(c, r))
        return;
    if (r->row_only && c->daemon->waiters) {
        cleanup_of(node) struct node home = {0};
        store_find(c->daemon->store, TABLE_NODE, str_or_empty(r->node), &home);
        api_propose(c, CHANGE_VOLUME_REMOVE, &(struct change_volume_remove){r->volume, home.id});
        return;
    }
    struct work *w = call_elsewhere(c, r->node, r, ELSEWHERE_MS) || !may_delete(c)
                         ? NULL
                         : begin(c, NULL, r->volume, r, work_remove);
    if (!w)
        return;
    w->force = r->force;
    w->only_old = r->only_old;
    w->then = is_in_touch(c->daemon) ? CHANGE_VOLUME_REMOVE : 0;
    go(w);
}

/* --- prune ------------------------------------------------------------------------------------ */

/* True if a later copy of this slot volume is known to be there. */
static bool is_superseded(const struct work *w, const char *name)
{
    cleanup_of(old_note) struct old_note note;
    old_data_read(w->runtime, name, &note);
    return note.was_copied && !slot_volumes_why_unique(w->slots, name);
}

static bool may_prune(const struct work *w, const struct volume_state *v)
{
    const struct known *k = find_known(w, v->name);
    struct err ignored;
    if (v->users_n > 0 || (k && k->copies.state) || is_in_operation(w, v->name) ||
        check_snapshots(w, v->name, &ignored) < 0)
        return false;
    if (slot_volume_is_name(v->name))
        return !slot_volumes_needed(w->slots, v->name) &&
               !slot_volumes_await_recovery(w->slots, v->name) &&
               (w->all || is_superseded(w, v->name));
    return (storage_is_container_volume(v->name) && !k && !is_old(w, v)) ||
           (w->all && (!k || k->services_n == 0));
}

static void work_prune(struct work *w)
{
    struct volume_state *volumes;
    size_t n;
    int64_t entries = ENTRIES_MAX;
    if (w->all && w->known_n > 0 && w->out_of_touch) {
        err_set(&w->err, ERR_UNAVAILABLE,
                "cannot check which volumes services need: this node has lost contact with the "
                "cluster; omit --all to remove only anonymous volumes");
        return;
    }
    if (volume_list(w->runtime, NULL, false, &volumes, &n, &w->err) < 0)
        return;
    w->reply.volumes = mem_alloc(n, sizeof(*w->reply.volumes));
    for (size_t i = 0; i < n && w->err.code == 0; i++) {
        if (!may_prune(w, &volumes[i]))
            continue;
        volume_measure(&volumes[i], &entries);
        describe(w, &volumes[i], &w->reply.volumes[w->reply.volumes_n++]);
        if (!w->dry_run)
            remove_volume(w, volumes[i].name);
        note_removed(w, volumes[i].name);
    }
    w->pruned_n = w->dry_run ? 0 : w->reply.volumes_n;
    volume_list_free(volumes, n);
}

void api_volume_prune(struct api_call *c, const void *request)
{
    const struct volume_prune_request *r = request;
    struct work *w = call_elsewhere(c, r->node, r, ELSEWHERE_MS) || !may_delete(c)
                         ? NULL
                         : begin(c, NULL, NULL, r, work_prune);
    if (!w)
        return;
    w->all = r->all;
    w->dry_run = r->dry_run;
    go(w);
}
