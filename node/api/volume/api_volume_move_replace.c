/* SPDX-License-Identifier: Apache-2.0 */
/* volume.move and volume.replace: check an operation on data (store/offsite/offsite.h), and begin
 * it. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/backup/restore_call.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/foresee.h"
#include "node/storage/transfer/transfer.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/volume.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/storage/volume_move.h"

struct beginning {
    struct api_call *call;
    struct restore_list_reply reply;
    struct err err;
    /* Of a move. */
    struct change_volume_move move;
    bool dry_run;
    struct node to;
    struct store *before, *after;
    /* Of a restore. */
    struct data_operation row;
    struct node from;
};

/* Add the services of @volume that will be interrupted, for which the caller may want to wait. */
static void add_interrupted(struct store *store, const char *volume, struct restore_list_reply *to)
{
    cleanup_of(moving_services) struct moving_services moving;
    volume_move_services(store, volume, &moving);
    for (size_t i = 0; i < moving.list_n; i++) {
        const struct service *s = &moving.list[i];
        cleanup_free char *name = str_printf("%s.%s", s->stack, s->name);
        bool is_new = !mode_is_job(s->spec.mode) && !spec_is_standalone(&s->spec);
        for (size_t k = 0; k < to->services_n; k++)
            is_new &= !str_equal(to->services[k], name);
        if (is_new && volume_move_interrupts(store, s))
            LIST_ADD(to->services) = steal(&name);
    }
}

static void answer_beginning(struct beginning *b)
{
    if (b->err.code != 0)
        api_fail(b->call, &b->err);
    else
        api_reply(b->call, &b->reply);
    record_release(&restore_list_reply_type, &b->reply);
    record_release(&change_volume_move_type, &b->move);
    record_release(&node_type, &b->to);
    record_release(&data_operation_type, &b->row);
    record_release(&node_type, &b->from);
    free(b);
}

static void on_begun(void *arg, const struct change_result *result)
{
    struct beginning *b = arg;
    struct store *store = b->call->daemon->store;
    struct data_operation *rows = NULL;
    size_t n = 0;
    b->err = result->err;
    if (b->err.code == 0)
        store_list(store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (rows[i].id != result->id && rows[i].group != result->id)
            continue;
        restore_call_describe(store, &rows[i], &LIST_ADD(b->reply.restores));
        add_interrupted(store, rows[i].destination, &b->reply);
    }
    record_free_list(&data_operation_type, rows, n);
    if (b->err.code == 0 && b->reply.restores_n == 0)
        err_set(&b->err, ERR_UNKNOWN,
                "the volume's move or restore was not confirmed, but it may have begun: see "
                "'wherry status'");
    answer_beginning(b);
}

static void propose_operation(struct beginning *b, enum change_kind kind, const void *change)
{
    propose_change_for(b->call->daemon->member->propose, &b->call->caller, kind, change, NULL,
                       PROPOSE_TIMEOUT_MS, on_begun, b);
}

/* Clients treat a cluster that is still being upgraded like one of the older release. */
static int get_node(struct daemon *d, const char *name, struct node *ret, struct err *err)
{
    if (store_level(d->store) < TRANSFER_LEVEL)
        return err_set_reason(err, ERR_UNSUPPORTED, REASON_UNKNOWN_METHOD, NULL,
                              "moving or restoring a volume like this needs all nodes to be "
                              "upgraded (see 'wherry machine upgrade')");
    if (store_find(d->store, TABLE_NODE, name, ret) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, name,
                              "no such node: %.80s (see 'wherry node ls')", name);
    return 0;
}

/* --- volume.move ------------------------------------------------------------------------------ */

/* Returns false if @name is neither a service nor a stack. */
static bool add_volumes_of(struct store *store, const char *name, struct change_volume_move *move)
{
    cleanup_of(moving_services) struct moving_services all = {0};
    bool found = false;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &all.list, &all.list_n);
    for (size_t i = 0; i < all.list_n; i++) {
        const struct service *s = &all.list[i];
        cleanup_free char *title = str_printf("%s.%s", s->stack, s->name);
        if (s->removed || (!str_equal(name, s->stack) && !str_equal(name, title)))
            continue;
        found = true;
        for (size_t k = 0; k < s->spec.mounts_n; k++) {
            const struct mount_spec *m = &s->spec.mounts[k];
            cleanup_of(volume) struct volume v = {0};
            if (m->kind == MOUNT_VOLUME &&
                store_find(store, TABLE_VOLUME, str_or_empty(m->source), &v) == 0 &&
                !volume_is_anywhere(&v) && v.home_node_id != 0 && v.home_node_id != move->node_id)
                LIST_ADD(move->volumes) = steal(&v.name);
        }
    }
    return found;
}

/* A command that is repeated follows the move that is under way. A script that moves the volumes of
 * a service one by one finds that the second has come along. */
static bool add_known_move(struct beginning *b, struct store *store, const struct volume *volume)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, volume->name);
    store_find(store, TABLE_OFFSITE_RESTORE, name, &row);
    const bool has_come =
        row.came_along && row.phase == RESTORE_DONE && volume->home_node_id == b->to.id;
    if (row.origin != ORIGIN_MOVE || row.node_id != b->to.id ||
        !(has_come || data_operation_is_active(&row)))
        return false;
    restore_call_describe(store, &row, &LIST_ADD(b->reply.restores));
    add_interrupted(store, volume->name, &b->reply);
    return true;
}

static int add_named(struct beginning *b, const char *name, struct change_volume_move *named)
{
    struct store *store = b->call->daemon->store;
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(slot_data) struct slot_data slot = {0};
    if (slot_volume_is_name(name) && data_operation_find_slot(store, name, &slot) == 0)
        return err_set(&b->err, ERR_INVALID,
                       "cannot move this volume by itself, because it moves with its task: run "
                       "'wherry service move %s %s'",
                       slot.name, b->to.name);
    if (store_find(store, TABLE_VOLUME, name, &volume) == 0 || !add_volumes_of(store, name, named))
        LIST_ADD(named->volumes) = str_copy(name);
    return 0;
}

static int read_move(struct beginning *b, const struct volume_move_request *r)
{
    struct store *store = b->call->daemon->store;
    if (r->names_n == 0 || r->names_n > VOLUME_MOVE_MAX)
        return err_set(&b->err, ERR_INVALID, "invalid number of volumes to move: expected 1 to %d",
                       VOLUME_MOVE_MAX);
    if (get_node(b->call->daemon, str_or_empty(r->to), &b->to, &b->err) < 0)
        return b->err.code;
    b->dry_run = r->dry_run;
    b->move = (struct change_volume_move){.node_id = b->to.id, .force = r->force};
    cleanup_of(change_volume_move) struct change_volume_move named = b->move;
    for (size_t i = 0; i < r->names_n; i++)
        if (add_named(b, str_or_empty(r->names[i]), &named) < 0)
            return b->err.code;
    if (named.volumes_n == 0)
        return err_set(&b->err, ERR_INVALID,
                       "nothing to move: %.100s has no named volumes on nodes other than %s",
                       r->names[0], b->to.name);
    for (size_t i = 0; i < named.volumes_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (store_find(store, TABLE_VOLUME, named.volumes[i], &volume) < 0 ||
            !add_known_move(b, store, &volume))
            LIST_ADD(b->move.volumes) = steal(&named.volumes[i]);
    }
    return 0;
}

/* Returns the running tasks that the move ends, as "shop.db.1 " for each. */
static char *list_ended(const struct beginning *b)
{
    struct buf names = BUF_INIT;
    struct task *tasks;
    size_t n;
    buf_putc(&names, ' ');
    store_list(b->before, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(task) struct task then = {0};
        if (t->desired == DESIRED_RUN && t->state == TASK_RUNNING &&
            store_get(b->after, TABLE_TASK, t->id, &then) == 0 && then.desired == DESIRED_END)
            buf_printf(&names, "%s.%s.%" PRId64 " ", t->stack, t->service, t->slot);
    }
    record_free_list(&task_type, tasks, n);
    return buf_take(&names);
}

/* The real scheduler says whether they can start again. */
static void work_foresee(void *arg)
{
    struct beginning *b = arg;
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    cleanup_free char *ended = list_ended(b);
    foresee_tasks(b->before, b->after, NULL, &plan);
    for (size_t i = 0; i < plan.items_n && b->err.code == 0; i++) {
        const struct plan_item *item = &plan.items[i];
        cleanup_free char *name = str_printf(" %s ", str_or_empty(item->object));
        if (str_equal(item->action, "wait") && strstr(ended, name))
            err_set_reason(
                &b->err, ERR_FAILED, REASON_VOLUME_MOVE_FAILED, item->object,
                "%s could not run on %s (%s); to move the volume anyway, stop the service first",
                item->object, b->to.name, str_or_empty(item->detail));
    }
}

/* Begin the move in the copy of the state, and describe the operations that it has added there. */
static void describe_dry_run(struct beginning *b)
{
    struct daemon *d = b->call->daemon;
    struct data_operation *old, *rows;
    size_t old_n, n;
    store_list(b->before, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &old, &old_n);
    foresee_apply(b->before, daemon_now_ms(d), CHANGE_VOLUME_MOVE, &b->move, &b->err);
    store_list(b->before, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        bool is_new = true;
        for (size_t k = 0; k < old_n; k++)
            is_new &= old[k].id != rows[i].id;
        if (!is_new)
            continue;
        restore_call_describe(b->before, &rows[i], &LIST_ADD(b->reply.restores));
        add_interrupted(b->before, rows[i].destination, &b->reply);
    }
    record_free_list(&data_operation_type, old, old_n);
    record_free_list(&data_operation_type, rows, n);
}

static void done_foresee(void *arg)
{
    struct beginning *b = arg;
    if (b->dry_run && b->err.code == 0)
        describe_dry_run(b);
    store_free(b->before);
    store_free(b->after);
    if (b->err.code == 0 && (b->call->daemon->stopping || b->call->over))
        err_set(&b->err, ERR_UNAVAILABLE, "the request was canceled");
    if (b->err.code != 0 || b->dry_run)
        answer_beginning(b);
    else
        propose_operation(b, CHANGE_VOLUME_MOVE, &b->move);
}

void api_volume_move(struct api_call *c, const void *request)
{
    struct daemon *d = c->daemon;
    struct beginning *b = mem_alloc(1, sizeof(*b));
    b->call = c;
    if (read_move(b, request) < 0 || b->move.volumes_n == 0) {
        answer_beginning(b);
        return;
    }
    struct change_volume_move foreseen = b->move; /* borrows */
    foreseen.foreseen = true;
    b->before = store_copy(d->store);
    b->after = store_copy(d->store);
    if (foresee_apply(b->after, daemon_now_ms(d), CHANGE_VOLUME_MOVE, &foreseen, &b->err) < 0)
        done_foresee(b);
    else
        daemon_job(d, POOL_CALLS, work_foresee, done_foresee, b);
}

/* --- volume.replace --------------------------------------------------------------------------- */

static int read_origin(const struct volume_replace_request *r, struct data_operation *row,
                       struct err *err)
{
    const char *const sources[] = {[ORIGIN_ARCHIVE] = r->upload,
                                   [ORIGIN_SNAPSHOT] = r->snapshot,
                                   [ORIGIN_OLD_DATA] = r->old_data};
    int given = 0;
    for (size_t i = 0; i < ARRAY_SIZE(sources); i++)
        if (*str_or_empty(sources[i]) && given++ == 0)
            row->origin = (enum data_origin)i;
    row->source = str_copy(sources[row->origin]);
    row->snapshot = str_copy(r->digest);
    if (row->origin == ORIGIN_OLD_DATA)
        row->entry = str_copy(r->entry);
    return given == 1 ? 0
                      : err_set(err, ERR_INVALID,
                                "invalid restore source: expected exactly one archive, snapshot or "
                                "old volume");
}

static bool is_used_there(struct store *store, const struct data_operation *row, const char *volume)
{
    cleanup_of(restore_place) struct restore_place place;
    data_operation_place(store, row, &place);
    return place.node_id == row->from_node_id && str_equal(place.storage, volume);
}

/* Old data stays where it is if its volume has no home any more. Each node has its own volumes of a
 * global service. */
static int place_old_data(struct store *store, const struct node *node,
                          struct change_offsite_restore *change, struct err *err)
{
    struct data_operation *row = change->restores;
    cleanup_of(slot_data) struct slot_data slot = {0};
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node home = {0};
    if (data_operation_node_name(row))
        return 0;
    if (offsite_item_is_slot(row->destination)) {
        if (data_operation_find_slot(store, row->destination, &slot) == 0 && slot.slot == 0) {
            cleanup_free char *name = row->destination;
            row->destination = str_printf("%s@%s", name, node->name);
        }
        return 0;
    }
    store_find(store, TABLE_VOLUME, row->destination, &volume);
    if (store_get(store, TABLE_NODE, volume.home_node_id, &home) < 0)
        change->node_id = node->id;
    else if (home.status != NODE_UP)
        return err_set_reason(
            err, ERR_CONFLICT, REASON_VOLUME_UNAVAILABLE, volume.name,
            "cannot restore: volume %.60s is on %.40s, which is down; if that node is lost, run "
            "'wherry node rm %.40s' first",
            volume.name, home.name, home.name);
    return 0;
}

/* What a restore of one path has set aside must replace only that path, whoever asks. */
static void work_read_entry(void *arg)
{
    struct beginning *b = arg;
    cleanup_of(old_note) struct old_note note;
    old_data_read(b->call->daemon->runtime, b->row.source, &note);
    if (!*str_or_empty(note.entry))
        return;
    if (*str_or_empty(b->row.entry) && !str_equal(b->row.entry, note.entry))
        err_set(&b->err, ERR_INVALID,
                "invalid entry '%.50s': the old data %.80s has only '%.50s'; omit the entry",
                b->row.entry, b->row.source, note.entry);
    free(b->row.entry);
    b->row.entry = steal(&note.entry);
}

static void begin_from_old_data(void *arg)
{
    struct beginning *b = arg;
    struct daemon *d = b->call->daemon;
    struct change_offsite_restore change = {
        .operation = RESTORE_OP_CREATE, .restores = &b->row, .restores_n = 1};
    if (b->err.code == 0 && (d->stopping || b->call->over))
        err_set(&b->err, ERR_UNAVAILABLE, "the request was canceled");
    if (b->err.code == 0 && place_old_data(d->store, &b->from, &change, &b->err) == 0)
        propose_operation(b, CHANGE_OFFSITE_RESTORE, &change);
    else
        answer_beginning(b);
}

void api_volume_replace(struct api_call *c, const void *request)
{
    const struct volume_replace_request *r = request;
    struct daemon *d = c->daemon;
    cleanup_of(data_operation) struct data_operation row = {.phase = RESTORE_FETCHING,
                                                            .needs_empty = !r->force};
    cleanup_of(node) struct node node = {0};
    struct err err;
    if (get_node(d, *str_or_empty(r->node) ? r->node : d->name, &node, &err) < 0 ||
        read_origin(r, &row, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (node.status != NODE_UP) {
        api_fail_with(c, ERR_UNAVAILABLE, "node %s is down", node.name);
        return;
    }
    row.destination = backup_search_item(r->volume, &row.kind);
    row.from_node_id = node.id;
    const bool is_old_data = row.origin == ORIGIN_OLD_DATA;
    if (!is_old_data && !api_volume_is_folder(c, r->volume))
        return;
    /* Only the node with the old data has its note. */
    if (is_old_data && store_level(d->store) >= VOLUME_REPLACE_ENTRY_LEVEL &&
        call_elsewhere(c, node.name, r, PROPOSE_TIMEOUT_MS))
        return;
    struct beginning *b = mem_alloc(1, sizeof(*b));
    b->call = c;
    record_copy(&data_operation_type, &row, &b->row);
    record_copy(&node_type, &node, &b->from);
    const struct change_offsite_restore change = {
        .operation = RESTORE_OP_CREATE, .restores = &row, .restores_n = 1};
    if (is_old_data && node.id == d->id && d->runtime && volume_name_ok(row.source))
        daemon_job(d, POOL_CALLS, work_read_entry, begin_from_old_data, b);
    else if (is_old_data)
        begin_from_old_data(b);
    else if (is_used_there(d->store, &row, r->volume))
        propose_operation(b, CHANGE_OFFSITE_RESTORE, &change);
    else
        answer_beginning(b);
}
