/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/volume/api_replication.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/api/deploy/storage_survey.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/copies_check.h"
#include "node/task/gates/volume_gate.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "store/level.h"
#include "store/replication/replication_text.h"
#include "store/storage/volume_users.h"

enum {
    FORWARD_MS = 30000,
};

/* Volumes that a service mounts together move together, so one that is held open keeps the others
 * from moving. Returns why, or NULL. */
static char *held_with(struct store *store, const struct volume *volume)
{
    struct service *services;
    size_t n;
    char *text = NULL;
    volume_users_list(store, volume->name, &services, &n);
    for (size_t i = 0; i < n; i++) {
        for (size_t m = 0; m < services[i].spec.mounts_n && !text; m++) {
            const struct mount_spec *mount = &services[i].spec.mounts[m];
            cleanup_of(volume) struct volume other = {0};
            if (mount->kind == MOUNT_VOLUME &&
                store_find(store, TABLE_VOLUME, str_or_empty(mount->source), &other) == 0 &&
                *str_or_empty(other.replication.handover_error))
                text =
                    str_printf("%s cannot move: %s", other.name, other.replication.handover_error);
        }
    }
    record_free_list(&service_type, services, n);
    return text;
}

void api_replication_describe(struct store *store, const struct volume *volume,
                              struct copies_info *ret)
{
    const struct replication *r = &volume->replication;
    cleanup_of(node) struct node second = {0};
    if (!volume_is_replicated(volume))
        return;
    store_get(store, TABLE_NODE, r->second_node_id, &second);
    const char *error = *str_or_empty(r->primary.error) ? r->primary.error : r->second.error;
    cleanup_free char *held =
        *str_or_empty(r->handover_error) ? str_copy(r->handover_error) : held_with(store, volume);
    *ret = (struct copies_info){.state = str_copy(replication_text_state(r)),
                                .second_node = str_copy(second.name),
                                .behind_ms = r->second_state == COPY_CURRENT ? 0 : r->behind_ms,
                                .percent = r->resync_percent,
                                .reserved_bytes = r->size_bytes,
                                .error = str_copy(held ? held : error),
                                .moving = r->move_to != 0,
                                .held = held != NULL,
                                .mounting = store_level(store) >= REPLICATION_STAMP_LEVEL &&
                                            !r->primary.mounted,
                                .verified_ms = r->verified_ms,
                                .failed = r->primary.failed};
}

static bool find_replicated(const struct daemon *d, const char *name, struct volume *ret)
{
    return d->store && store_find(d->store, TABLE_VOLUME, str_or_empty(name), ret) == 0 &&
           volume_is_replicated(ret);
}

/* No copy is in use, so a user may put other data in its place. */
static bool is_orphaned(const struct volume *volume)
{
    return volume->replication.phase == REPLICATION_UNDECIDED ||
           (replication_has_data(&volume->replication) && volume->home_node_id == 0);
}

bool api_replication_refuse(struct api_call *c, const char *name, const char *action)
{
    cleanup_of(volume) struct volume volume = {0};
    if (!find_replicated(c->daemon, name, &volume) || is_orphaned(&volume))
        return false;
    api_fail_with(c, ERR_UNSUPPORTED,
                  "volume %.100s has two copies, so it cannot %s: deploy it with 'copies: 1' first",
                  name, action);
    return true;
}

bool api_replication_refuse_unmounted(struct api_call *c, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    if (!find_replicated(c->daemon, name, &volume) || volume_gate_is_open(c->daemon, &volume))
        return false;
    api_fail_reason(c, ERR_UNAVAILABLE, REASON_VOLUME_UNAVAILABLE, name,
                    "volume %.100s is not mounted on %s: see 'wherry volume ls'", name,
                    c->daemon->name);
    return true;
}

/* Such as the one that a move left here before the volume was replicated. */
static bool has_old_directory(const struct daemon *d, const struct volume *volume)
{
    struct drbd_copy copy = {.minor = (int)volume->replication.minor};
    str_fill(copy.volume, sizeof(copy.volume), volume->name);
    return d->runtime && volume->home_node_id != d->id &&
           !drbd_copy_fs_is_mounted(d->runtime, &copy) &&
           drbd_copy_fs_has_source(d->runtime, &copy);
}

bool api_replication_remove(struct api_call *c, const struct volume_remove_request *request)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node node = {0};
    if (!c->daemon->waiters || !find_replicated(c->daemon, request->volume, &volume))
        return false;
    store_find(c->daemon->store, TABLE_NODE, str_or_empty(request->node), &node);
    bool here = !*str_or_empty(request->node) || node.id == c->daemon->id;
    if (here && !request->row_only && has_old_directory(c->daemon, &volume))
        return false;
    if (node.id != 0 && node.id == volume.replication.second_node_id)
        api_fail_with(c, ERR_CONFLICT,
                      "cannot remove only the second copy, on %s, of volume %.100s: deploy the "
                      "volume with 'copies: 1' instead",
                      node.name, volume.name);
    else if (*str_or_empty(request->node) && (node.id == 0 || node.id != volume.home_node_id))
        return false;
    else if (node.id != 0 && !request->row_only && volume.replication.second_node_id != 0)
        api_fail_with(c, ERR_CONFLICT,
                      "%.40s has the primary copy of volume %.80s, which cannot be removed alone: "
                      "leave out --node to delete both copies",
                      node.name, volume.name);
    else
        api_propose(c, CHANGE_VOLUME_REMOVE,
                    &(struct change_volume_remove){volume.name, volume.home_node_id});
    return true;
}

/* --- volume.home ------------------------------------------------------------------------------ */

struct moving {
    struct api_call *call;
    struct change_volume_home change; /* owned */
    struct plan_facts facts;
};

static void on_move_surveyed(void *arg)
{
    cleanup_free struct moving *m = arg;
    struct daemon *d = m->call->daemon;
    struct err err;
    if (d->stopping)
        api_fail_with(m->call, ERR_UNAVAILABLE, "this node is shutting down");
    else if (copies_check_move(d->store, m->change.name, m->change.to_node_id, &m->facts, &err) < 0)
        api_fail(m->call, &err);
    else
        api_propose(m->call, CHANGE_VOLUME_HOME, &m->change);
    free(m->change.name);
    plan_facts_release(&m->facts);
}

/* True, having refused @c, when no current copy is there to move from. */
static bool refuse_move(struct api_call *c, const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    cleanup_of(node) struct node home = {0};
    bool usable = store_get(c->daemon->store, TABLE_NODE, volume->home_node_id, &home) == 0 &&
                  home.status == NODE_UP && !r->primary.failed;
    if (usable || !replication_has_data(r) || r->second_state == COPY_CURRENT)
        return false;
    api_fail_reason(c, ERR_UNAVAILABLE, REASON_VOLUME_UNAVAILABLE, volume->name,
                    "volume %.100s cannot move: its primary copy is unavailable, and no other is "
                    "current; see 'wherry status'",
                    volume->name);
    return true;
}

bool api_replication_move(struct api_call *c, const struct change_volume_home *change)
{
    cleanup_of(volume) struct volume volume = {0};
    if (!find_replicated(c->daemon, change->name, &volume) ||
        change->to_node_id == volume.home_node_id)
        return false;
    if (refuse_move(c, &volume))
        return true;
    if (change->to_node_id == volume.replication.second_node_id)
        return false;
    struct moving *m = mem_alloc(1, sizeof(*m));
    *m = (struct moving){.call = c, .change = *change};
    m->change.name = str_copy(change->name);
    storage_survey_run(c->daemon, &(struct deploy_request){0}, &m->facts, on_move_surveyed, m);
    return true;
}

/* --- volume.promote --------------------------------------------------------------------------- */

struct promotion {
    struct api_call *call;
    struct volume volume;
    bool accept_loss;
    struct drbd_copy drbd; /* id 0: this node has none */
    struct drbd_copy_info info;
    bool usable, has_directory;
    struct volume_promote_reply reply;
};

static void finish(struct promotion *p, const struct err *err)
{
    if (err && err->code != 0)
        api_fail(p->call, err);
    else
        api_reply(p->call, &p->reply);
    record_release(&volume_type, &p->volume);
    free(p);
}

static void on_promoted(void *arg, const struct change_result *result)
{
    struct promotion *p = arg;
    p->reply.done = true;
    finish(p, &result->err);
}

/* The copy that a user may promote on this node, besides those of an undecided volume. */
static const struct volume_copy *candidate(const struct promotion *p)
{
    const struct replication *r = &p->volume.replication;
    return p->volume.home_node_id == p->call->daemon->id && r->primary.rolled_back ? &r->primary
                                                                                   : &r->second;
}

static void work_find(void *arg)
{
    struct promotion *p = arg;
    const struct daemon *d = p->call->daemon;
    const struct replication *r = &p->volume.replication;
    cleanup_free struct drbd_copy *all = NULL;
    size_t n;
    drbd_copy_list(d->runtime, &all, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(all[i].volume, p->volume.name) && all[i].id > p->drbd.id &&
            (r->phase == REPLICATION_UNDECIDED || all[i].id == candidate(p)->id))
            p->drbd = all[i];
    if (p->drbd.id != 0)
        p->info = drbd_copy_inspect(d->runtime, &p->drbd);
    p->usable = p->info.exists && drbd_copy_is_usable(d->runtime, &p->drbd);
    str_fill(p->drbd.volume, sizeof(p->drbd.volume), p->volume.name);
    p->has_directory = drbd_copy_fs_has_source(d->runtime, &p->drbd);
}

static void done_find(void *arg)
{
    struct promotion *p = arg;
    struct daemon *d = p->call->daemon;
    const struct replication *r = &p->volume.replication;
    /* A directory is there only if the volume was restored, or its conversion did not finish. */
    bool restored = p->has_directory && is_orphaned(&p->volume);
    bool filled =
        r->phase == REPLICATION_UNDECIDED || r->behind_ms > 0 || candidate(p)->rolled_back;
    bool row_knows_age = r->behind_ms > 0 && !candidate(p)->rolled_back;
    struct err err = {0};
    p->reply.written_ms = restored ? 0 : row_knows_age ? r->behind_ms : p->info.written_ms;
    if (d->stopping)
        err_set(&err, ERR_UNAVAILABLE, "%s is shutting down", d->name);
    else if (restored && p->usable)
        err_set(&err, ERR_CONFLICT,
                "cannot promote: %s has volume %.60s both as a directory and as an image in "
                "volumes/.copies; move the unwanted one out of the data directory",
                d->name, p->volume.name);
    else if (!restored && !p->info.exists)
        err_set(&err, ERR_NOTFOUND, "%s has no copy of volume %.100s", d->name, p->volume.name);
    else if (!restored && (!p->usable || !filled))
        err_set(&err, ERR_CORRUPT,
                "the copy of volume %.100s on %s was still catching up, and cannot be used",
                p->volume.name, d->name);
    if (err.code != 0 || !p->accept_loss) {
        finish(p, &err);
        return;
    }
    const struct change_copy change = {.volume_id = p->volume.id,
                                       .operation = COPY_OP_FORCE,
                                       .node_id = d->id,
                                       .copy_id = restored ? 0 : p->drbd.id,
                                       .generation = r->generation,
                                       .number = p->info.bytes};
    propose_change_by(d->member->propose, p->call->caller.name, CHANGE_COPY, &change,
                      PROPOSE_TIMEOUT_MS, on_promoted, p);
}

static int check_promotion(const struct daemon *d, const struct volume *volume, struct err *err)
{
    const struct replication *r = &volume->replication;
    cleanup_of(node) struct node home = {0};
    if (!d->runtime)
        return err_set(err, ERR_UNSUPPORTED, "%s is a witness and has no volumes", d->name);
    if (r->phase == REPLICATION_UNDECIDED)
        return 0;
    if (!replication_has_data(r))
        return err_set(err, ERR_INVALID,
                       "cannot promote a copy: volume %.130s does not have two copies",
                       volume->name);
    if (r->second_node_id == d->id && r->second_state == COPY_CURRENT)
        return err_set(err, ERR_CONFLICT,
                       "no need to promote the copy on %s, which is up to date: run 'wherry volume "
                       "move %.60s %s'",
                       d->name, volume->name, d->name);
    if (store_get(d->store, TABLE_NODE, volume->home_node_id, &home) == 0 &&
        home.status == NODE_UP && !r->primary.failed)
        return err_set(err, ERR_CONFLICT,
                       "cannot promote a copy of volume %.100s, because its primary copy is on %s, "
                       "which is up: use 'wherry volume "
                       "move'",
                       volume->name, home.name);
    return 0;
}

void api_volume_promote(struct api_call *c, const void *request)
{
    const struct volume_promote_request *r = request;
    struct daemon *d = c->daemon;
    cleanup_of(volume) struct volume volume = {0};
    const char *name = str_or_empty(r->volume);
    struct err err;
    if (call_elsewhere(c, r->node, r, FORWARD_MS))
        return;
    if (store_find(d->store, TABLE_VOLUME, name, &volume) < 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, name,
                        "no such volume: %.130s (see 'wherry volume ls')", name);
    } else if (check_promotion(d, &volume, &err) < 0) {
        api_fail(c, &err);
    } else {
        struct promotion *p = mem_alloc(1, sizeof(*p));
        *p = (struct promotion){.call = c, .accept_loss = r->accept_loss};
        record_copy(&volume_type, &volume, &p->volume);
        daemon_job(d, POOL_CALLS, work_find, done_find, p);
    }
}
