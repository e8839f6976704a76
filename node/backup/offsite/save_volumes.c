/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claim (claim.h) that backs up one changed file, or volumes that the same services
 * write to.
 *
 *     inspect() ──► DRAFTS ──► DUMPS ──► HOLD ──► UPLOADS
 *                   draft()    dump()    hold()   upload()
 *
 * Writers are stopped from HOLD until the copies are made, or until the volumes that have no copy
 * are uploaded. A volume that fails is reported at once, and the others go on.
 */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/backup/offsite/capture.h"
#include "node/backup/offsite/item_tasks.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/secret_mask.h"
#include "node/task/sleep/sleep.h"
#include "node/task/storage/volume_hold.h"
#include "store/quota/quota_scope.h"
#include "store/storage/slot_data.h"

enum {
    TASK_WAIT_MS = 2 * 60000, /* for a task that can run the dump */
    QUIET_WAIT_MS = 10 * 60000,
    HOLD_MAX_MS = 60 * 60000,
};

enum stage {
    STAGE_DRAFTS,
    STAGE_DUMPS,
    STAGE_HOLD,
    STAGE_UPLOADS,
};

struct saving {
    enum stage stage;
    struct capture *captures; /* one for each job */
    struct capture *current;  /* that the work is about; NULL: all */
    int64_t waiting_ms;       /* since when it has waited for a task; 0: it does not */
    struct volume_hold *hold;
    int64_t held_ms;
    char **sleepers; /* the containers of writers that are frozen */
    size_t sleepers_n;
};

/* --- work ------------------------------------------------------------------------------------- */

static int do_inspect(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    capture_wake(claim, s->sleepers, s->sleepers_n);
    return capture_inspect(claim, s->captures, claim->jobs_n, err);
}

static int do_draft(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    return capture_draft(claim, s->current, err);
}

static int do_dump(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    return capture_dump(claim, s->current, err);
}

static int do_forgo_dump(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    (void)err;
    capture_forgo_dump(claim, s->current);
    return 0;
}

static int do_copy(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    (void)err;
    capture_copy(claim, s->captures, claim->jobs_n);
    return 0;
}

static int do_upload(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    return capture_upload(claim, s->current, err);
}

/* --- ends ------------------------------------------------------------------------------------- */

static void end(const struct saving *s, struct capture *c, const struct err *err)
{
    struct change_offsite_end *report = &c->job->end;
    c->err = *err;
    /* A failed run has a method only if it has stopped a service, which delays its retry. */
    if (err->code == 0 || (c->needs_hold && s->held_ms != 0))
        report->run.method = c->is_live ? OFFSITE_LIVE : c->method;
    if (err->code == 0 && c->method == OFFSITE_NONE)
        report->run.note = str_copy("it has no data yet");
    if (err->code == 0 && c->lacks_dump) {
        free(report->run.note);
        report->run.note =
            str_printf("it has no dump, because %s keeps failing", c->job->item.dump_service);
    }
    if (err->code != 0)
        claim_reject(c->job);
    claim_end(c->job, err);
}

static void end_all(const struct claim *claim, const struct err *err)
{
    struct saving *s = claim->data;
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++)
        if (!c->job->ended)
            end(s, c, c->err.code != 0 ? &c->err : err);
}

/* A slot's old directory is deleted file by file after a move, which a live backup would not see.
 */
static int check_unmoved(const struct claim *claim, const struct capture *c, struct err *err)
{
    const struct offsite_item *item = &c->job->item;
    struct offsite_item *items;
    size_t n;
    bool found = false;
    if (c->copy || !slot_volume_is_name(item->storage))
        return 0;
    offsite_items_list(claim->daemon->store, &items, &n);
    for (size_t i = 0; i < n; i++)
        found |= items[i].node_id == item->node_id && str_equal(items[i].storage, item->storage);
    record_free_list(&offsite_item_type, items, n);
    return found ? 0
                 : err_set_reason(err, ERR_CONFLICT, REASON_BACKUP_INTERRUPTED, item->item,
                                  "the volume was moved or removed during the backup");
}

static bool is_about_target(const struct err *err)
{
    return err->reason == REASON_TARGET_UNREACHABLE || err->reason == REASON_TARGET_DENIED ||
           err->reason == REASON_TARGET_LOCKED;
}

static void take_result(struct claim *claim, struct saving *s, const struct err *result)
{
    struct capture *current = steal(&s->current);
    struct err err = *result;
    if (claim_is_canceled(claim, &err) || (err.code != 0 && (!current || is_about_target(&err)))) {
        end_all(claim, &err);
        return;
    }
    if (current && err.code == 0 && s->stage == STAGE_UPLOADS)
        check_unmoved(claim, current, &err);
    if (current && (err.code != 0 || s->stage == STAGE_UPLOADS))
        end(s, current, &err);
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++)
        if (!c->job->ended && (c->err.code != 0 || c->method == OFFSITE_NONE))
            end(s, c, &c->err);
}

/* --- stages ----------------------------------------------------------------------------------- */

static void find_sleepers(const struct daemon *d, const struct offsite_item *item, struct saving *s)
{
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next)
        if (sleep_is_resting(a) && !sleep_is_stopped(a) &&
            volume_hold_applies(a, item->storage, true))
            LIST_ADD(s->sleepers) = str_copy(a->id);
}

static void inspect(struct claim *claim)
{
    struct daemon *d = claim->daemon;
    struct saving *s = claim->data = mem_alloc(1, sizeof(*s));
    const struct due_query query = claim_query(d, &claim->target);
    struct err err;
    s->captures = mem_alloc(claim->jobs_n, sizeof(*s->captures));
    for (size_t i = 0; i < claim->jobs_n; i++) {
        struct capture *c = &s->captures[i];
        c->job = &claim->jobs[i];
        c->job->step = "checking";
        c->is_idle = item_tasks_are_idle(d, &c->job->item);
        if (item_source_read(d, &c->job->item, &c->job->row.good, &c->source, &err) < 0 ||
            due_jobs_check(&query, &c->job->item, &err) < 0)
            end(s, c, &err);
        else
            find_sleepers(d, &c->job->item, s);
    }
    if (claim_is_canceled(claim, &err))
        end_all(claim, &err);
    else
        claim_run(claim, do_inspect);
}

/* True when no draft is left. */
static bool draft(struct claim *claim, struct saving *s)
{
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++) {
        if (c->job->ended || !c->needs_draft)
            continue;
        c->job->step = "uploading";
        s->current = c;
        claim_run(claim, do_draft);
        return false;
    }
    return true;
}

/* The text of a dump can be larger than the data. */
static int64_t dump_limit(struct store *store, const char *stack)
{
    cleanup_of(quota_cover) struct quota_cover cover;
    int64_t least = 0;
    quota_scope_cover_get(store, stack, &cover);
    for (size_t i = 0; i < cover.quotas_n; i++) {
        const int64_t bytes = cover.quotas[i].limits.disk_bytes;
        least = bytes > 0 && (least == 0 || bytes < least) ? bytes : least;
    }
    return 2 * least;
}

/* The command is the service's newest, since adding it need not replace the tasks. */
static int prepare_dump(struct daemon *d, struct capture *c, const struct agent_view *a,
                        struct err *err)
{
    const char *name = c->job->item.dump_service;
    cleanup_of(service) struct service service = {0};
    store_find(d->store, TABLE_SERVICE, name, &service);
    if (!a || service.spec.backup.dump_n == 0)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_DUMP_FAILED, name,
                              "no task of %s is running that could make the dump: see 'wherry why "
                              "%s'",
                              name, name);
    record_copy(&backup_spec_type, &service.spec.backup, &c->backup);
    c->dump_max_bytes = dump_limit(d->store, service.stack);
    str_fill(c->container, sizeof(c->container), a->id);
    c->mask = secret_mask_new(d, &a->spec);
    return 0;
}

/* True when no dump is left. */
static bool dump(struct claim *claim, struct saving *s)
{
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++) {
        struct err err;
        if (c->job->ended || c->method != OFFSITE_DUMP || c->dump)
            continue;
        /* It needs a backup most, and the deploy of its fix may wait for one. */
        if (c->moment && item_tasks_keep_failing(claim->daemon, &c->job->item)) {
            s->waiting_ms = 0;
            claim->service_wait_ms = 0;
            s->stage = STAGE_DRAFTS;
            s->current = c;
            claim_run(claim, do_forgo_dump);
            return false;
        }
        s->waiting_ms = s->waiting_ms ? s->waiting_ms : clock_boot_ms();
        if (claim->service_wait_ms == 0)
            claim->service_wait_ms = s->waiting_ms;
        bool overdue = clock_boot_ms() - s->waiting_ms >= TASK_WAIT_MS;
        const struct agent_view *a = item_tasks_find_dumper(claim->daemon, &c->job->item, overdue);
        c->job->step = a ? "dumping" : "waiting for a running task";
        if (!a && !overdue && !item_tasks_are_idle(claim->daemon, &c->job->item))
            return false;
        s->waiting_ms = 0;
        if (prepare_dump(claim->daemon, c, a, &err) < 0) {
            end(s, c, &err);
            continue;
        }
        s->current = c;
        claim_run(claim, do_dump);
        return false;
    }
    return true;
}

static void take_hold(struct claim *claim, struct saving *s)
{
    cleanup_free const char **volumes = NULL;
    cleanup_free char *purpose = NULL;
    size_t n = 0;
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++) {
        if (c->job->ended || !c->needs_hold)
            continue;
        ARRAY_ADD(volumes, n) = c->job->item.storage;
        c->job->step = "stopping its services";
        if (!purpose)
            purpose = str_printf("the backup of volume %s", c->job->item.item);
    }
    if (n == 0)
        return;
    s->hold = volume_hold_take(claim->daemon, volumes, n, true, purpose);
    s->held_ms = clock_boot_ms();
    if (claim->service_wait_ms == 0)
        claim->service_wait_ms = s->held_ms;
}

static void hold(struct claim *claim, struct saving *s)
{
    bool copies = false;
    if (s->hold && !volume_hold_is_quiet(s->hold))
        return;
    claim->service_wait_ms = 0;
    s->stage = STAGE_UPLOADS;
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++) {
        if (c->job->ended || (!c->moment && !c->uses_reflinks && !c->needs_hold))
            continue;
        c->job->step = "copying";
        copies = true;
    }
    if (copies)
        claim_run(claim, do_copy);
}

static void upload(struct claim *claim, struct saving *s)
{
    struct capture *next = NULL;
    for (struct capture *c = s->captures; c < s->captures + claim->jobs_n; c++) {
        if (c->job->ended)
            continue;
        c->job->step = "waiting for its turn";
        if (!next || (c->in_place && !next->in_place))
            next = c;
    }
    if (!next || !next->in_place)
        volume_hold_release(steal(&s->hold));
    /* Services that are stopped do not wait for the turn. */
    if (!next || (claim->is_aside && !next->in_place))
        return;
    next->job->step = next->in_place ? "uploading while its services are stopped" : "uploading";
    s->current = next;
    claim_run(claim, do_upload);
}

static void step(struct claim *claim, const struct err *result)
{
    struct saving *s = claim->data;
    if (!s) {
        inspect(claim);
        return;
    }
    take_result(claim, s, result);
    if (s->stage == STAGE_DRAFTS && draft(claim, s))
        s->stage = STAGE_DUMPS;
    if (s->stage == STAGE_DUMPS && dump(claim, s)) {
        s->stage = STAGE_HOLD;
        take_hold(claim, s);
    }
    if (s->stage == STAGE_HOLD)
        hold(claim, s);
    if (s->stage == STAGE_UPLOADS && !claim->work)
        upload(claim, s);
}

/* --- what must not go on ---------------------------------------------------------------------- */

static int check_hold(const struct saving *s, struct err *err)
{
    int64_t held_ms = s->hold ? clock_boot_ms() - s->held_ms : 0;
    if (s->stage == STAGE_HOLD && held_ms > QUIET_WAIT_MS)
        return err_set(
            err, ERR_TIMEOUT,
            "the services or jobs that write to the volume did not stop within %d minutes",
            QUIET_WAIT_MS / 60000);
    if (held_ms > HOLD_MAX_MS)
        return err_set(err, ERR_TIMEOUT,
                       "the backup was canceled after keeping its services stopped for %d minutes: "
                       "set a 'dump' command, or free "
                       "enough space on the node for a copy of the volume",
                       HOLD_MAX_MS / 60000);
    return 0;
}

/* The fields of @c that workers write are final once there is a current one. */
static int check_capture(const struct claim *claim, const struct capture *c, struct err *err)
{
    const struct saving *s = claim->data;
    const struct offsite_item *item = &c->job->item;
    const struct due_query query = claim_query(claim->daemon, &claim->target);
    bool uploading = s->stage == STAGE_UPLOADS && s->current;
    if (c->job->ended || (uploading && c->copy))
        return 0;
    if (item_source_check_row(claim->daemon, &c->source, err) < 0 ||
        due_jobs_check(&query, item, err) < 0) {
        err->reason = REASON_BACKUP_INTERRUPTED;
        return err_wrap(err, "canceled because of volume %.100s", item->item);
    }
    if (uploading && c->method == OFFSITE_STOP && !c->needs_hold &&
        !item_tasks_are_idle(claim->daemon, item))
        return err_set_reason(
            err, ERR_CANCELED, REASON_BACKUP_INTERRUPTED, item->item,
            "%s was started during the backup of its files, so the backup was canceled",
            item->dump_service);
    return 0;
}

static void watch(struct claim *claim)
{
    struct saving *s = claim->data;
    struct err err;
    int rv = claim_is_canceled(claim, &err) ? err.code : check_hold(s, &err);
    for (size_t i = 0; i < claim->jobs_n && rv == 0; i++)
        rv = check_capture(claim, &s->captures[i], &err);
    if (rv == 0)
        return;
    claim_cancel(claim, &err);
    volume_hold_release(steal(&s->hold));
}

static void release(struct claim *claim)
{
    struct saving *s = claim->data;
    volume_hold_release(s->hold);
    for (size_t i = 0; i < claim->jobs_n; i++)
        capture_release(&s->captures[i]);
    for (size_t i = 0; i < s->sleepers_n; i++)
        free(s->sleepers[i]);
    free(s->sleepers);
    free(s->captures);
    free(s);
}

const struct claim_ops save_volumes_ops = {.step = step, .watch = watch, .release = release};
