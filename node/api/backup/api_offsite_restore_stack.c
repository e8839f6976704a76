/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite.restore_stack:
 *
 *     find a state that has the stack ─► try all changes on a copy ─► propose them one by one
 *
 * The restores come before the deploy, so that no task starts on an empty volume. Instead of the
 * last step, a dry run checks this node's disks, and then asks each other node that gets a volume.
 */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/backup/restore_call.h"
#include "node/api/deploy/stored_files.h"
#include "node/backup/restore/stack_data.h"
#include "node/backup/restore/stack_restore_check.h"
#include "node/backup/state/offsite_state.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/plan/foresee.h"
#include "node/security/trust/contents.h"
#include "store/offsite/data_operation.h"
#include "store/storage/volume_users.h"

enum {
    STATES_MAX = 60, /* that are searched for a stack that was removed */
    CHECK_WAIT_MS = 60000,
};

struct restoring {
    struct api_call *call;
    struct stack_restore_request request;
    struct backup_search search;
    struct offsite_state state;
    struct stack_copy copy;
    struct change_offsite_restore restores;
    struct change *changes;
    size_t changes_n, proposed;
    size_t deploy_at; /* in @changes; the restores are the one before */
    /* Of a dry run. */
    struct store *foreseen;
    struct stack_restore_check check;
    size_t asked; /* of check.others */
    struct err err;
};

/* Answer with the error, or with the restores as @store has them. */
static void finish(struct restoring *w, struct store *store)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    if (w->err.code != 0) {
        api_fail(w->call, &w->err);
    } else {
        backup_search_describe(&w->search, &reply.backup);
        for (size_t i = 0; i < w->restores.restores_n; i++) {
            cleanup_of(data_operation) struct data_operation row = {0};
            if (store_find(store, TABLE_OFFSITE_RESTORE, w->restores.restores[i].name, &row) == 0)
                restore_call_describe(store, &row, &LIST_ADD(reply.restores));
        }
        for (size_t i = 0; i < w->copy.deploy.services_n; i++)
            LIST_ADD(reply.services) =
                str_printf("%s.%s", w->request.as, w->copy.deploy.services[i].name);
        for (size_t i = 0; i < w->copy.notes_n; i++)
            LIST_ADD(reply.notes) = str_copy(w->copy.notes[i]);
        api_reply(w->call, &reply);
    }
    for (size_t i = 0; i < w->changes_n; i++)
        change_release(&w->changes[i]);
    free(w->changes);
    free(w->check.others);
    if (w->foreseen) {
        store_free(w->foreseen);
        store_free(w->check.foreseen);
    }
    record_release(&change_offsite_restore_type, &w->restores);
    stack_copy_wipe(&w->copy);
    offsite_state_release(&w->state);
    backup_search_release(&w->search);
    record_release(&stack_restore_request_type, &w->request);
    free(w);
}

/* --- finding the stack ------------------------------------------------------------------------ */

static const struct restic_snapshot *previous_state(const struct backup_search *search)
{
    const int64_t second_before_ms = search->found->time_ms - 1000;
    return *str_or_empty(search->selector.snapshot)
               ? NULL
               : backup_search_choose(search, search->path, second_before_ms);
}

static void work_find(void *arg)
{
    struct restoring *w = arg;
    const struct stack_restore_request *r = &w->request;
    struct backup_search *search = &w->search;
    if (backup_search_run(search, &w->err) < 0)
        return;
    for (int i = 0; i < STATES_MAX && search->found; i++) {
        w->err = (struct err){0};
        stack_copy_wipe(&w->copy);
        offsite_state_release(&w->state);
        if (offsite_state_fetch(&search->repository->restic, search->found, &w->state, &w->err) <
                0 ||
            stack_copy_read(w->state.store, &w->state.key, r->stack, r->as, r->with_jobs, &w->copy,
                            &w->err) == 0 ||
            w->err.reason != REASON_NO_SUCH_STACK)
            return;
        search->found = previous_state(search);
    }
    if (search->found)
        err_set_reason(&w->err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, r->stack,
                       "the last %d backups have no stack %.64s: use --at to go further back",
                       STATES_MAX, r->stack);
}

/* --- the changes ------------------------------------------------------------------------------ */

static void add_change(struct restoring *w, enum change_kind kind, const void *body)
{
    const struct record_type *type = change_type((int)kind);
    struct change *change = &LIST_ADD(w->changes);
    *change = (struct change){.kind = kind, .body = mem_alloc(1, type->size)};
    record_copy(type, body, change->body);
}

/* The service @name was stopped when it was backed up, and stays so for the same cause. */
static void add_stop(struct restoring *w, char *name)
{
    cleanup_of(service) struct service saved = {0};
    cleanup_free char *title = str_printf("%s.%s", w->request.stack, name);
    struct change_service_stop stop = {.stack = w->request.as, .service = name};
    if (store_find(w->state.store, TABLE_SERVICE, title, &saved) == 0)
        stop.cause = saved.stop_cause;
    add_change(w, CHANGE_SERVICE_STOP, &stop);
}

static void add_deploy(struct restoring *w)
{
    const struct deploy_request *r = &w->copy.deploy;
    cleanup_free struct deploy_service *services = mem_alloc(r->services_n, sizeof(*services));
    for (size_t i = 0; i < r->services_n; i++)
        services[i] = (struct deploy_service){r->services[i].name, r->services[i].spec};
    w->deploy_at = w->changes_n;
    cleanup_buf struct buf text = BUF_INIT;
    struct change_stack_deploy change = {.name = r->name,
                                         .project = r->project,
                                         .by_deployer = w->copy.by_deployer,
                                         .services = services,
                                         .services_n = r->services_n,
                                         .own_networks = r->own_networks,
                                         .own_networks_n = r->own_networks_n,
                                         .own_volumes = r->own_volumes,
                                         .own_volumes_n = r->own_volumes_n,
                                         .source = r->source};
    stored_files_attach(w->call->daemon, r, &text, &change);
    add_change(w, CHANGE_STACK_DEPLOY, &change);
    record_release(&sealed_project_type, &change.stored);
}

/* A standalone one that still exists is used as it is now. Those that are gone are created again,
 * and count as the stack's while the specs are given their versions. */
static int add_contents(struct restoring *w)
{
    struct daemon *d = w->call->daemon;
    struct deploy_request *deploy = &w->copy.deploy;
    cleanup_content_adds struct content_adds adds = {0};
    const size_t own_n = deploy->contents_n;
    for (size_t i = 0; i < w->copy.shared_n; i++) {
        const struct content *shared = &w->copy.shared[i];
        cleanup_of(content) struct content newest = {0};
        if (store_newest_content(d->store, shared->kind, shared->base, &newest) < 0)
            record_copy(&content_type, shared, &LIST_ADD(deploy->contents));
    }
    if (contents_resolve(d, deploy, &adds, &w->err) < 0)
        return w->err.code;
    for (size_t i = 0; i < adds.n; i++) {
        struct content *content = &adds.changes[i].content;
        for (size_t k = own_n; k < deploy->contents_n; k++)
            if (deploy->contents[k].kind == content->kind &&
                str_equal(deploy->contents[k].base, content->base))
                free(steal(&content->stack));
        add_change(w, CHANGE_CONTENT_ADD, &adds.changes[i]);
    }
    return 0;
}

/* The name that a copy's volume gets may be that of another stack's. */
static int check_volumes_unused(struct restoring *w)
{
    const struct deploy_request *deploy = &w->copy.deploy;
    for (size_t i = 0; i < deploy->own_volumes_n && w->err.code == 0; i++) {
        const struct data_operation row = {.kind = OFFSITE_VOLUME,
                                           .destination = deploy->own_volumes[i].name};
        struct service *users;
        size_t n;
        volume_users_list(w->call->daemon->store, row.destination, &users, &n);
        for (const struct service *s = users; n > 0 && s < users + n; s++)
            if (data_operation_is_mounted(&row, s->stack, s->name, 0, &s->spec))
                err_set_reason(&w->err, ERR_EXISTS, REASON_IN_USE, row.destination,
                               "cannot restore into volume %.100s, which %.40s.%.40s uses: choose "
                               "another stack name with --as",
                               row.destination, s->stack, s->name);
        record_free_list(&service_type, users, n);
    }
    return w->err.code;
}

static int plan(struct restoring *w)
{
    const struct stack_data data = {.state = w->state.store,
                                    .now = w->call->daemon->store,
                                    .search = &w->search,
                                    .request = &w->request};
    if ((!str_equal(w->request.stack, w->request.as) && check_volumes_unused(w) < 0) ||
        add_contents(w) < 0)
        return w->err.code;
    stack_data_plan(&data, &w->copy, &w->restores);
    add_change(w, CHANGE_OFFSITE_RESTORE, &w->restores);
    add_deploy(w);
    for (size_t i = 0; i < w->copy.stopped_n; i++)
        add_stop(w, w->copy.stopped[i]);
    return 0;
}

static void on_canceled(void *arg, const struct change_result *result)
{
    struct restoring *w = arg;
    (void)result;
    finish(w, w->call->daemon->store);
}

static void propose_next(struct restoring *w);

static void on_proposed(void *arg, const struct change_result *result)
{
    struct restoring *w = arg;
    struct daemon *d = w->call->daemon;
    w->err = result->err;
    if (w->err.code == 0 && ++w->proposed < w->changes_n) {
        propose_next(w);
    } else if (w->err.code != 0 && w->err.code != ERR_UNKNOWN && w->proposed == w->deploy_at &&
               !d->stopping) {
        w->restores.operation = RESTORE_OP_CANCEL;
        propose_change_by(d->member->propose, w->call->caller.name, CHANGE_OFFSITE_RESTORE,
                          &w->restores, PROPOSE_TIMEOUT_MS, on_canceled, w);
    } else {
        finish(w, d->store);
    }
}

static void propose_next(struct restoring *w)
{
    const struct change *change = &w->changes[w->proposed];
    propose_change_for(w->call->daemon->member->propose, &w->call->caller, change->kind,
                       change->body, NULL, PROPOSE_TIMEOUT_MS, on_proposed, w);
}

/* --- a dry run -------------------------------------------------------------------------------- */

static void ask_next_node(struct restoring *w);

/* Say which node @why is about. */
static void take_answer(struct restoring *w, int64_t node_id, const struct err *why)
{
    cleanup_of(node) struct node node = {0};
    store_get(w->foreseen, TABLE_NODE, node_id, &node);
    w->err = *why;
    if (why->code != 0)
        err_wrap(&w->err, "%.40s", str_or_empty(node.name));
}

static void on_node_checked(void *arg, const struct err *err, const struct reply *reply)
{
    struct restoring *w = arg;
    const int64_t node_id = w->check.others[w->asked++];
    struct err why = *err;
    if (why.code == 0)
        reply_get_err(reply, &why);
    take_answer(w, node_id, &why);
    /* The restore itself would wait for that node. */
    if (err->code != 0) {
        LIST_ADD(w->copy.notes) = str_printf("the room was not checked on %s", w->err.msg);
        w->err = (struct err){0};
    }
    ask_next_node(w);
}

static void ask_next_node(struct restoring *w)
{
    if (w->err.code == 0 && (w->call->daemon->stopping || w->call->over))
        err_set(&w->err, ERR_UNAVAILABLE, "the request was canceled");
    if (w->err.code != 0 || w->call->from != 0 || w->asked == w->check.others_n)
        finish(w, w->foreseen);
    else
        call_also_ask(w->call, w->check.others[w->asked], &w->request, CHECK_WAIT_MS,
                      on_node_checked, w);
}

static void work_check(void *arg)
{
    struct restoring *w = arg;
    foresee_rest(w->check.foreseen, NULL);
    stack_restore_check_run(&w->check, &w->err);
}

static void done_check(void *arg)
{
    struct restoring *w = arg;
    const struct err why = w->err;
    if (w->call->from == 0)
        take_answer(w, w->check.node_id, &why);
    ask_next_node(w);
}

/* Takes @foreseen. */
static void begin_check(struct restoring *w, struct store *foreseen)
{
    struct daemon *d = w->call->daemon;
    w->foreseen = foreseen;
    w->check = (struct stack_restore_check){.rt = d->runtime,
                                            .node_id = d->id,
                                            .foreseen = store_copy(foreseen),
                                            .restores = &w->restores,
                                            .search = &w->search};
    offsite_jobs_run(d, work_check, done_check, w);
}

/* --- the call --------------------------------------------------------------------------------- */

static void done_find(void *arg)
{
    struct restoring *w = arg;
    struct daemon *d = w->call->daemon;
    if (w->err.code == 0 && (d->stopping || w->call->over))
        err_set(&w->err, ERR_UNAVAILABLE, "the request was canceled");
    if (w->err.code != 0 || plan(w) < 0) {
        finish(w, d->store);
        return;
    }
    struct store *copy = store_copy(d->store);
    for (size_t i = 0; i < w->changes_n && w->err.code == 0; i++)
        foresee_apply(copy, daemon_now_ms(d), w->changes[i].kind, w->changes[i].body, &w->err);
    if (w->err.code == 0 && w->request.dry_run) {
        begin_check(w, copy);
        return;
    }
    if (w->err.code != 0)
        finish(w, copy);
    else
        propose_next(w);
    store_free(copy);
}

static int check_request(struct store *store, const struct stack_restore_request *r,
                         struct err *err)
{
    cleanup_of(stack) struct stack stack = {0};
    if (!name_is_valid(str_or_empty(r->stack)) || !name_is_valid(r->as))
        return err_set(err, ERR_INVALID,
                       "invalid stack name: use lowercase letters, digits, '_' and '-'");
    if (str_equal(r->stack, SOLO_STACK))
        return err_set(err, ERR_INVALID, "standalone containers cannot be restored as a stack");
    if (store_find(store, TABLE_STACK, r->as, &stack) == 0)
        return err_set_reason(
            err, ERR_EXISTS, REASON_STACK_EXISTS, r->as,
            "stack %s already exists: use --as NAME for a copy, or 'wherry volume "
            "restore' for its data",
            r->as);
    return 0;
}

void api_offsite_restore_stack(struct api_call *c, const void *request)
{
    if (restore_call_is_forwarded(c, request))
        return;
    struct restoring *w = mem_alloc(1, sizeof(*w));
    struct stack_restore_request *r = &w->request;
    w->call = c;
    w->restores.operation = RESTORE_OP_CREATE;
    record_copy(&stack_restore_request_type, request, r);
    if (!*str_or_empty(r->as)) {
        free(r->as);
        r->as = str_copy(str_or_empty(r->stack));
    }
    if (check_request(c->daemon->store, r, &w->err) < 0 ||
        backup_search_init(&w->search, c->daemon, &r->backup, OFFSITE_STATE, "", &w->err) < 0)
        finish(w, c->daemon->store);
    else
        offsite_jobs_run(c->daemon, work_find, done_find, w);
}
