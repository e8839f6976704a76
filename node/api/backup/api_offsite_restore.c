/* SPDX-License-Identifier: Apache-2.0 */
/* offsite.restore, offsite.restores, volume.operations and offsite.cancel. */
#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/backup/restore_call.h"
#include "node/backup/restore/restore_work.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/plan/foresee.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_drill.h"
#include "store/offsite/offsite_items.h"
#include "store/replication/replication.h"
#include "store/storage/file_volume.h"
#include "store/storage/volume_operation.h"

enum {
    FORWARD_MS = 10 * 60 * 1000,
};

bool restore_call_is_forwarded(struct api_call *c, const void *request)
{
    struct daemon *d = c->daemon;
    return d->witness && call_goes_on(c, offsite_coordinator(d->store), request, FORWARD_MS);
}

char *restore_call_clean_path(const char *path)
{
    cleanup_free char *absolute = str_printf("/%s", str_or_empty(path));
    cleanup_free char *clean = host_path_clean(absolute);
    return str_copy(clean + (*clean == '/'));
}

void restore_call_describe(struct store *store, const struct data_operation *row,
                           struct restore_info *ret)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(node) struct node from = {0};
    store_get(store, TABLE_NODE, row->node_id, &node);
    store_get(store, TABLE_NODE, row->from_node_id, &from);
    *ret = (struct restore_info){.id = row->id,
                                 .kind = str_copy(offsite_kind_names[row->kind]),
                                 .name = str_copy(row->destination),
                                 .source = str_copy(row->source),
                                 .path = str_copy(row->entry),
                                 .stack = str_copy(row->stack),
                                 .backup = {.target = str_copy(row->target),
                                            .snapshot = str_copy(row->snapshot),
                                            .time_ms = row->snapshot_ms,
                                            .method = str_copy(offsite_method_names[row->method])},
                                 .size_bytes = row->bytes,
                                 .phase = str_copy(offsite_restore_phase_names[row->phase]),
                                 .status = data_operation_status(store, row),
                                 .percent = row->percent,
                                 .waits_for_user = data_operation_waits_for_user(store, row),
                                 .node = steal(&node.name),
                                 .service = str_copy(row->service),
                                 .kept = str_copy(row->kept),
                                 .note = str_copy(row->note),
                                 .reason = str_copy(row->reason),
                                 .error = str_copy(row->error),
                                 .failures = row->failures,
                                 .created_ms = row->created_ms,
                                 .updated_ms = row->updated_ms,
                                 .origin = str_copy(data_origin_names[row->origin]),
                                 .from_node = steal(&from.name),
                                 .code = row->code,
                                 .no_other_data = row->fresh};
}

static void list_restores(struct api_call *c, bool only_backups)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    struct data_operation *rows;
    size_t n;
    volume_operations_list(c->daemon->store, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (!only_backups || rows[i].origin == ORIGIN_BACKUP)
            restore_call_describe(c->daemon->store, &rows[i], &LIST_ADD(reply.restores));
    record_free_list(&data_operation_type, rows, n);
    api_reply(c, &reply);
}

void api_offsite_restores(struct api_call *c, const void *request)
{
    (void)request;
    list_restores(c, true);
}

void api_volume_operations(struct api_call *c, const void *request)
{
    (void)request;
    list_restores(c, false);
}

struct canceling {
    struct api_call *call;
    struct restore_cancel_reply reply;
};

static void on_canceled(void *arg, const struct change_result *result)
{
    struct canceling *c = arg;
    if (result->err.code != 0)
        api_fail(c->call, &result->err);
    else
        api_reply(c->call, &c->reply);
    record_release(&restore_cancel_reply_type, &c->reply);
    free(c);
}

/* It takes over the reply of @c. */
static void propose_cancel(const struct canceling *c, enum change_kind kind, const void *change)
{
    struct api_call *call = c->call;
    propose_request(call->daemon->member->propose, &call->caller, kind, change,
                    call->has_request_id ? call->request_id : NULL, call->begin, PROPOSE_TIMEOUT_MS,
                    on_canceled, mem_copy(c, sizeof(*c)));
}

static bool is_job_of(const struct offsite_job *job, const char *name, const char *item,
                      const struct offsite_item *items, size_t n)
{
    const char *own = offsite_drill_volume(job->kind, job->item) ?: str_or_empty(job->item);
    for (size_t i = 0; i < n && *own; i++)
        if (str_equal(items[i].item, own) && str_equal(items[i].stack, name))
            return true;
    return str_equal(own, item) || (str_starts(own, item) && own[strlen(item)] == '@');
}

/* Returns false, and leaves @call open, if no job of the stack @name or of @item is running. */
static bool cancel_backups(struct api_call *call, const char *name, const char *item)
{
    struct canceling c = {.call = call};
    struct offsite_item *items;
    struct offsite_job *jobs;
    size_t items_n, jobs_n;
    offsite_items_list(call->daemon->store, &items, &items_n);
    store_list(call->daemon->store, TABLE_OFFSITE_JOB, BY_NONE, 0, &jobs, &jobs_n);
    for (size_t i = 0; i < jobs_n; i++)
        if (jobs[i].running.index != 0 && is_job_of(&jobs[i], name, item, items, items_n))
            LIST_ADD(c.reply.backups) = steal(&jobs[i].name);
    record_free_list(&offsite_job_type, jobs, jobs_n);
    record_free_list(&offsite_item_type, items, items_n);
    if (c.reply.backups_n == 0)
        return false;
    propose_cancel(&c, CHANGE_OFFSITE_CANCEL,
                   &(struct change_offsite_cancel){c.reply.backups, c.reply.backups_n});
    return true;
}

/* Conversions count only if no move or restore is active, and backups after those. If nothing is
 * active, the operations that have failed are dismissed. */
void api_offsite_cancel(struct api_call *c, const void *request)
{
    const struct restore_cancel_request *r = request;
    cleanup_of(
        change_offsite_restore) struct change_offsite_restore active = {.operation =
                                                                            RESTORE_OP_CANCEL},
                                                              conversions = active,
                                                              failed = {.operation =
                                                                            RESTORE_OP_REMOVE};
    enum offsite_kind kind;
    cleanup_free char *item = backup_search_item(r->name, &kind);
    struct data_operation *rows;
    size_t n;
    volume_operations_list(c->daemon->store, &rows, &n);
    for (size_t i = 0; i < n && *item; i++) {
        struct data_operation *row = &rows[i];
        struct change_offsite_restore *to = data_operation_is_active(row) ? &active : &failed;
        if (row->phase == RESTORE_DONE ||
            !(str_equal(row->destination, item) || str_equal(row->stack, r->name) ||
              str_equal(row->destination, r->name)))
            continue;
        if (row->origin != ORIGIN_CONVERSION)
            LIST_ADD(to->restores) =
                (struct data_operation){.name = steal(&row->name), .fresh = r->start_empty};
        else if (store_level(c->daemon->store) >= REPLICATION_AHEAD_LEVEL)
            LIST_ADD(conversions.restores) = (struct data_operation){
                .origin = ORIGIN_CONVERSION, .destination = steal(&row->destination)};
    }
    record_free_list(&data_operation_type, rows, n);
    const struct change_offsite_restore *change = active.restores_n > 0        ? &active
                                                  : conversions.restores_n > 0 ? &conversions
                                                                               : &failed;
    if (change == &failed && r->backups && *item && cancel_backups(c, r->name, item))
        return;
    if (change->restores_n == 0)
        api_fail_with(c, ERR_NOTFOUND,
                      "%.130s is not being %srestored, moved or converted (see 'wherry status')",
                      item, r->backups ? "backed up, " : "");
    else
        propose_cancel(&(struct canceling){.call = c}, CHANGE_OFFSITE_RESTORE, change);
}

/* --- one volume ------------------------------------------------------------------------------- */

struct restoring {
    struct api_call *call;
    struct backup_search search;
    struct data_operation row;
    int64_t node_id;
    struct volume_restore_request request;
    /* For a dry run: the state with the restore, and what its node checks. */
    struct store *foreseen;
    struct restore_work work;
    struct err err;
};

static void free_restoring(struct restoring *w)
{
    backup_search_release(&w->search);
    record_release(&data_operation_type, &w->row);
    record_release(&volume_restore_request_type, &w->request);
    record_release(&restore_input_type, &w->work.in);
    if (w->foreseen)
        store_free(w->foreseen);
    free(w);
}

/* Answer with the error, or with the row as @store has it. */
static void finish(struct restoring *w, struct store *store)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, w->row.destination);
    if (w->err.code == 0 && store_find(store, TABLE_OFFSITE_RESTORE, name, &row) < 0)
        err_set(&w->err, ERR_UNKNOWN,
                "the request was not confirmed, but the restore may have begun: see 'wherry backup "
                "restores'");
    if (w->err.code != 0) {
        api_fail(w->call, &w->err);
    } else {
        backup_search_describe(&w->search, &reply.backup);
        restore_call_describe(store, &row, &LIST_ADD(reply.restores));
        api_reply(w->call, &reply);
    }
    free_restoring(w);
}

static void on_created(void *arg, const struct change_result *result)
{
    struct restoring *w = arg;
    w->err = result->err;
    finish(w, w->call->daemon->store);
}

/* Under another name, or after a deploy, another service has to load the dump. */
static void choose_loader(void *arg, const void *service)
{
    struct data_operation *row = arg;
    const struct service *s = service;
    if (s->removed || s->spec.backup.dump_n == 0 ||
        !data_operation_is_mounted(row, s->stack, s->name, 0, &s->spec))
        return;
    free(row->service);
    row->service = str_printf("%s.%s", s->stack, s->name);
}

static bool has_loader(struct store *store, const struct data_operation *row)
{
    cleanup_of(service) struct service s = {0};
    return store_find(store, TABLE_SERVICE, row->service, &s) == 0 && !s.removed &&
           data_operation_is_mounted(row, s.stack, s.name, 0, &s.spec);
}

static void work_check(void *arg)
{
    struct restoring *w = arg;
    restore_work_check(&w->work, w->search.found, &w->err);
}

static void done_check(void *arg)
{
    struct restoring *w = arg;
    finish(w, w->foreseen);
}

/* Only the node that would carry out the restore knows its disks. */
static void check_on_node(struct restoring *w)
{
    struct daemon *d = w->call->daemon;
    struct restore_input *in = &w->work.in;
    cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, w->row.destination);
    cleanup_of(node) struct node node = {0};
    cleanup_of(restore_place) struct restore_place place = {0};
    if (w->err.code == 0 && store_find(w->foreseen, TABLE_OFFSITE_RESTORE, name, &in->row) == 0)
        data_operation_place(w->foreseen, &in->row, &place);
    const bool is_up =
        store_get(d->store, TABLE_NODE, place.node_id, &node) == 0 && node.status == NODE_UP;
    if (is_up && call_goes_on(w->call, node.id, &w->request, FORWARD_MS)) {
        free_restoring(w);
    } else if (!is_up || node.id != d->id) {
        finish(w, w->foreseen);
    } else {
        free(in->row.storage);
        in->row.storage = steal(&place.storage);
        store_find(w->foreseen, TABLE_VOLUME, str_or_empty(in->row.storage), &in->volume);
        in->entry = file_volume_entry(w->foreseen, &in->volume);
        w->work.rt = d->runtime;
        w->work.restic = &w->search.repository->restic;
        offsite_jobs_run(d, work_check, done_check, w);
    }
}

static void done_search(void *arg)
{
    struct restoring *w = arg;
    struct daemon *d = w->call->daemon;
    struct data_operation *row = &w->row;
    if (w->err.code == 0 && (d->stopping || w->call->over))
        err_set(&w->err, ERR_UNAVAILABLE, "the request was canceled");
    if (w->err.code != 0) {
        finish(w, d->store);
        return;
    }
    row->target = str_copy(w->search.repository->target.name);
    snapshot_selection_apply(row, w->search.found);
    if (w->request.files_only || *row->entry)
        free(steal(&row->service));
    if (*str_or_empty(row->service) && !has_loader(d->store, row))
        store_each(d->store, TABLE_SERVICE, choose_loader, row);
    const struct change_offsite_restore change = {
        .operation = RESTORE_OP_CREATE, .node_id = w->node_id, .restores = row, .restores_n = 1};
    if (!w->request.dry_run) {
        propose_change_for(d->member->propose, &w->call->caller, CHANGE_OFFSITE_RESTORE, &change,
                           NULL, PROPOSE_TIMEOUT_MS, on_created, w);
        return;
    }
    w->foreseen = store_copy(d->store);
    foresee_apply(w->foreseen, daemon_now_ms(d), CHANGE_OFFSITE_RESTORE, &change, &w->err);
    check_on_node(w);
}

static void work_search(void *arg)
{
    struct restoring *w = arg;
    backup_search_run(&w->search, &w->err);
}

static int read_request(struct restoring *w, const struct volume_restore_request *r)
{
    cleanup_of(node) struct node node = {0};
    enum offsite_kind kind, source_kind;
    w->row = (struct data_operation){
        .kind = OFFSITE_VOLUME,
        .phase = RESTORE_FETCHING,
        .destination = backup_search_item(r->volume, &kind),
        .source = backup_search_item(*str_or_empty(r->from) ? r->from : r->volume, &source_kind),
        .entry = restore_call_clean_path(r->path)};
    if (kind != OFFSITE_VOLUME || source_kind != OFFSITE_VOLUME)
        return err_set(&w->err, ERR_INVALID,
                       "cannot restore a project file as a volume: download it with 'wherry backup "
                       "get', and deploy it");
    if (*str_or_empty(r->node) &&
        store_find(w->call->daemon->store, TABLE_NODE, r->node, &node) < 0)
        return err_set_reason(&w->err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, r->node,
                              "no such node: %.80s (see 'wherry node ls')", r->node);
    w->node_id = node.id;
    return backup_search_init(&w->search, w->call->daemon, &r->backup, OFFSITE_VOLUME,
                              w->row.source, &w->err);
}

void api_offsite_restore(struct api_call *c, const void *request)
{
    const struct volume_restore_request *r = request;
    if (restore_call_is_forwarded(c, request))
        return;
    struct restoring *w = mem_alloc(1, sizeof(*w));
    *w = (struct restoring){.call = c};
    record_copy(&volume_restore_request_type, r, &w->request);
    if (read_request(w, r) < 0)
        finish(w, c->daemon->store);
    else
        offsite_jobs_run(c->daemon, work_search, done_search, w);
}
