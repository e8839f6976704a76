/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about the jobs of off-site backups, and the snapshots that they have saved. */
#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/api/daemon_state_for_api.h"
#include "node/backup/offsite/offsite.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/restore/backup_search.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/common/daemon.h"
#include "node/monitor/status/offsite_report.h"
#include "store/offsite/offsite_drill.h"
#include "store/offsite/offsite_gaps.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/offsite_path.h"

enum {
    READERS_MAX = 8, /* each is a restic process */
};

static int find_target(struct store *store, const char *name, struct offsite_target *ret,
                       struct err *err)
{
    name = *str_or_empty(name) ? name : OFFSITE_DEFAULT_NAME;
    if (store_find(store, TABLE_OFFSITE_TARGET, name, ret) == 0)
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, name,
                          "no such backup target: %.64s (see 'wherry backup target ls')", name);
}

/* True when the user's @name means @item, which may be one node's part of a volume, "NAME@NODE". */
static bool is_named(const char *name, const char *item, const char *stack)
{
    return str_equal(name, item) || (*name && str_equal(name, stack)) ||
           (str_starts(item, name) && item[strlen(name)] == '@');
}

/* The state does not say whose disk is full. Such a node does not learn of a request, except that
 * a leader takes the one for a prune (space.h). */
static void note_full_disk(struct daemon *d, struct offsite_job_info *job)
{
    cleanup_of(node) struct node node = {0};
    if (job->blocked || store_find(d->store, TABLE_NODE, str_or_empty(job->node), &node) < 0 ||
        (job->kind == OFFSITE_PRUNE && consensus_leader(d->consensus) == node.id))
        return;
    cleanup_free char *lack = space_describe_lack(d, node.id);
    if (lack)
        job->blocked = str_printf("the disk of its node %s is full (%s): free space there, or "
                                  "move a volume to another node",
                                  node.name, lack);
}

void api_offsite_list(struct api_call *c, const void *request)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply reply = {0};
    (void)request;
    offsite_report(c->daemon->store, &c->caller, daemon_now_ms(c->daemon), &reply);
    for (size_t i = 0; i < reply.jobs_n; i++)
        note_full_disk(c->daemon, &reply.jobs[i]);
    api_reply(c, &reply);
}

/* --- requests --------------------------------------------------------------------------------- */

struct requesting {
    struct api_call *call;
    const struct offsite_target *target; /* while the jobs are chosen */
    struct offsite_item *items;
    size_t items_n;
    struct offsite_run_reply reply;
};

static void requesting_end(struct requesting *q, const struct err *err)
{
    if (err->code != 0)
        api_fail(q->call, err);
    else
        api_reply(q->call, &q->reply);
    record_free_list(&offsite_item_type, q->items, q->items_n);
    record_release(&offsite_run_reply_type, &q->reply);
    free(q);
}

static void add_job(struct offsite_run_reply *reply, enum offsite_kind kind, const char *item)
{
    item = str_or_empty(item);
    for (size_t i = 0; i < reply->jobs_n; i++)
        if (reply->jobs[i].kind == kind && str_equal(reply->jobs[i].item, item))
            return;
    LIST_ADD(reply->jobs) = (struct offsite_job_key){.kind = kind, .item = str_copy(item)};
}

/* "backup: false" yields only to the item's own name. */
static void add_item(struct requesting *q, const struct offsite_item *item, bool by_own_name)
{
    if (!offsite_path_is_covered(q->target, item))
        LIST_ADD(q->reply.skipped) =
            str_printf("target %s does not get host path %s", q->target->name, item->item);
    else if (str_equal(item->schedule, OFFSITE_OFF) && !by_own_name)
        LIST_ADD(q->reply.skipped) = str_printf("%s has 'backup: false'", item->item);
    else if (item->node_id == 0 && !*str_or_empty(item->lost_node))
        LIST_ADD(q->reply.skipped) = str_printf("%s has no data yet", item->item);
    else
        add_job(&q->reply, item->kind, item->item);
}

static bool is_data_of(const struct caller *caller, const struct offsite_item *item)
{
    return (item->kind == OFFSITE_VOLUME || item->kind == OFFSITE_FILE) &&
           caller_sees(caller, str_or_empty(item->stack));
}

/* With a NULL @stack, those of all stacks. */
static void add_gaps(struct requesting *q, const char *stack)
{
    struct offsite_gap *gaps;
    size_t n;
    offsite_gaps_list(q->call->daemon->store, stack, &gaps, &n);
    for (size_t i = 0; i < n; i++)
        if (gaps[i].is_written && caller_sees(&q->call->caller, gaps[i].stack))
            LIST_ADD(q->reply.skipped) =
                str_printf("%s of %s is not backed up", gaps[i].what, gaps[i].user);
    record_free_list(&offsite_gap_type, gaps, n);
}

/* A stack's services, secrets and images are in the state. */
static int add_named(struct requesting *q, const char *given, struct err *err)
{
    enum offsite_kind kind;
    cleanup_free char *name = backup_search_item(given, &kind);
    const struct caller *caller = &q->call->caller;
    cleanup_of(stack) struct stack stack = {0};
    bool sees_state = caller_sees(caller, "");
    bool found = (sees_state && str_equal(name, OFFSITE_STATE_NAME)) ||
                 (caller_sees(caller, name) &&
                  store_find(q->call->daemon->store, TABLE_STACK, name, &stack) == 0);
    add_gaps(q, name);
    if (found && sees_state)
        add_job(&q->reply, OFFSITE_STATE, "");
    for (size_t i = 0; i < q->items_n; i++) {
        const struct offsite_item *item = &q->items[i];
        if (!is_data_of(caller, item) ||
            (!is_named(name, item->item, item->stack) && !offsite_item_is_written_by(item, name)))
            continue;
        add_item(q, item, is_named(name, item->item, ""));
        found = true;
    }
    if (found)
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, name,
                          "no stack or volume named '%.100s' is backed up (see 'wherry backup ls')",
                          given);
}

static void add_drills(struct requesting *q, const struct offsite_target *target)
{
    const size_t first = q->items_n;
    offsite_drill_add(q->call->daemon->store, target, &q->items, &q->items_n);
    for (size_t i = first; i < q->items_n; i++)
        add_job(&q->reply, OFFSITE_DRILL, q->items[i].item);
}

static int choose_jobs(struct requesting *q, const struct offsite_target *target,
                       const struct offsite_run_request *r, struct err *err)
{
    if (r->action != OFFSITE_ACTION_BACKUP && r->names_n > 0)
        return err_set(err, ERR_INVALID,
                       "only a backup can be limited to stacks or volumes; verifying and pruning "
                       "cover the whole target");
    q->target = target;
    offsite_items_list(q->call->daemon->store, &q->items, &q->items_n);
    if (r->action != OFFSITE_ACTION_BACKUP) {
        add_job(&q->reply, r->action == OFFSITE_ACTION_PRUNE ? OFFSITE_PRUNE : OFFSITE_DRILL, "");
        if (r->action == OFFSITE_ACTION_VERIFY)
            add_drills(q, target);
        return 0;
    }
    for (size_t i = 0; i < r->names_n; i++)
        if (add_named(q, str_or_empty(r->names[i]), err) < 0)
            return err->code;
    if (r->names_n > 0)
        return 0;
    add_gaps(q, NULL);
    if (caller_sees(&q->call->caller, ""))
        add_job(&q->reply, OFFSITE_STATE, "");
    for (size_t i = 0; i < q->items_n; i++)
        if (is_data_of(&q->call->caller, &q->items[i]))
            add_item(q, &q->items[i], false);
    return 0;
}

static void on_requested(void *arg, const struct change_result *result)
{
    struct requesting *q = arg;
    q->reply.index = result->index;
    requesting_end(q, &result->err);
}

void api_offsite_request(struct api_call *c, const void *request)
{
    const struct offsite_run_request *r = request;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    struct requesting *q = mem_alloc(1, sizeof(*q));
    struct err err = {0};
    q->call = c;
    if (find_target(c->daemon->store, r->target, &target, &err) < 0 ||
        choose_jobs(q, &target, r, &err) < 0 || q->reply.jobs_n == 0) {
        requesting_end(q, &err);
        return;
    }
    struct change_offsite_request change = {.target = target.name,
                                            .jobs = q->reply.jobs,
                                            .jobs_n = q->reply.jobs_n,
                                            .read_all = r->read_all,
                                            .accept_loss = r->accept_loss};
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_OFFSITE_REQUEST, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_requested, q);
}

/* --- progress --------------------------------------------------------------------------------- */

void api_offsite_progress(struct api_call *c, const void *request)
{
    const struct offsite_progress_request *r = request;
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    cleanup_of(offsite_progress_reply) struct offsite_progress_reply reply = {0};
    if (call_elsewhere(c, r->node, r, 0))
        return;
    offsite_report(c->daemon->store, &c->caller, daemon_now_ms(c->daemon), &report);
    for (size_t i = 0; i < report.jobs_n; i++) {
        const struct offsite_job_info *job = &report.jobs[i];
        const char *item = *str_or_empty(job->storage) ? job->name : "";
        struct offsite_progress progress;
        if (offsite_progress_get(c->daemon, job->target, job->kind, item, &progress))
            LIST_ADD(reply.steps) = (struct offsite_step){.target = str_copy(job->target),
                                                          .job = {job->kind, str_copy(item)},
                                                          .step = str_copy(progress.step),
                                                          .done_bytes = progress.done_bytes,
                                                          .total_bytes = progress.total_bytes};
    }
    api_reply(c, &reply);
}

/* --- snapshots -------------------------------------------------------------------------------- */

struct listing {
    struct api_call *call;
    struct tenant tenant;
    struct offsite_repository *repository;
    char *name;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
    struct err err;
};

static void work_list(void *arg)
{
    struct listing *l = arg;
    restic_snapshots(&l->repository->restic, NULL, &l->snapshots, &l->snapshots_n, &l->err);
}

/* A restic before 0.17 records no size, but the job knows that of its last backup. */
static int64_t size_of(struct store *store, const char *target, const struct restic_snapshot *s,
                       const char *item)
{
    cleanup_of(offsite_job) struct offsite_job job = {0};
    const enum offsite_kind kind = str_starts(s->path, "/files/") ? OFFSITE_FILE : OFFSITE_VOLUME;
    if (s->bytes > 0)
        return s->bytes;
    if (offsite_job_find(store, target, kind, item, &job) == 0 &&
        str_equal(job.good.snapshot, s->id))
        return job.good.bytes;
    return strtoll(restic_snapshot_tag(s, "bytes"), NULL, 10);
}

static void add_snapshot(const struct listing *l, const struct offsite_target *target,
                         const struct restic_snapshot *s, struct offsite_snapshots_reply *reply)
{
    const char *stack = restic_snapshot_tag(s, "stack");
    cleanup_free char *item = offsite_item_of_path(s->path);
    if (!item || !is_named(l->name, item, stack) ||
        !offsite_snapshot_counts(target, l->repository->cluster, s->id, s->cluster, s->time_ms))
        return;
    const int64_t bytes = size_of(l->call->daemon->store, target->name, s, item);
    LIST_ADD(reply->snapshots) =
        (struct offsite_snapshot_info){.target = str_copy(target->name),
                                       .id = str_copy(s->id),
                                       .name = steal(&item),
                                       .stack = str_copy(stack),
                                       .node = str_copy(restic_snapshot_tag(s, "node")),
                                       .at_ms = s->time_ms,
                                       .method = str_copy(restic_snapshot_tag(s, "method")),
                                       .bytes = bytes};
}

static void done_list(void *arg)
{
    struct listing *l = arg;
    struct daemon *d = l->call->daemon;
    cleanup_of(offsite_snapshots_reply) struct offsite_snapshots_reply reply = {0};
    cleanup_of(offsite_target) struct offsite_target target = {0};
    fair_share_give(&d->verbs->snapshot_readers, &l->tenant);
    /* A run may have been rejected meanwhile, so the row is read again. */
    if (l->err.code == 0 && !d->stopping)
        find_target(d->store, l->repository->target.name, &target, &l->err);
    for (size_t i = l->snapshots_n; i > 0 && target.id != 0; i--)
        add_snapshot(l, &target, &l->snapshots[i - 1], &reply);
    if (d->stopping)
        api_fail_with(l->call, ERR_UNAVAILABLE, "this node is shutting down");
    else if (l->err.code != 0)
        api_fail(l->call, &l->err);
    else
        api_reply(l->call, &reply);
    record_free_list(&restic_snapshot_type, l->snapshots, l->snapshots_n);
    offsite_repository_free(l->repository);
    free(l->name);
    free(l);
}

void api_offsite_snapshots(struct api_call *c, const void *request)
{
    const struct offsite_snapshots_request *r = request;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    struct daemon *d = c->daemon;
    struct listing l = {.call = c, .tenant = tenant_of_token(d->store, &c->caller.token)};
    d->verbs->snapshot_readers.places = READERS_MAX;
    if (!fair_share_has_room(&d->verbs->snapshot_readers, &l.tenant)) {
        api_fail_with(c, ERR_BUSY, "too many requests are reading backup targets; try again");
        return;
    }
    if (find_target(d->store, r->target, &target, &l.err) < 0 ||
        offsite_repository_open(d, &target, 0, &l.repository, &l.err) < 0) {
        api_fail(c, &l.err);
        return;
    }
    enum offsite_kind kind;
    l.name = backup_search_item(r->name, &kind);
    fair_share_take(&d->verbs->snapshot_readers, &l.tenant);
    offsite_jobs_run(d, work_list, done_list, mem_copy(&l, sizeof(l)));
}
