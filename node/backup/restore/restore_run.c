/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/restore_run.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/tree/tree_passes.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/restore/restore_work.h"
#include "node/backup/state/offsite_file.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/storage/transfer/transfer.h"
#include "node/task/agent/image_prefetch.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/gates/volume_gate.h"
#include "node/task/reconcile.h"
#include "node/task/secret_mask.h"
#include "store/deploy/deploy_history.h"
#include "store/offsite/data_operation.h"
#include "store/storage/file_volume.h"
#include "store/storage/volume_move.h"
#include "store/storage/volume_users.h"

enum {
    TRIES = 3,
    LOAD_TRIES = 2,
    RETRY_FIRST_MS = 2000,
    RETRY_MAX_MS = 60000,
    PROGRESS_MS = 2000,
    REPORT_AGAIN_MS = 1000,
};

struct restore_run {
    struct daemon *daemon;
    restore_wake_cb wake;
    char *name;
    bool abandoned;
    struct transfer *transfer;
    /* The step that runs, or whose result is still to be reported. */
    struct restore_work *work;
    struct offsite_repository *repository;
    atomic_bool cancel;
    bool busy;
    struct err err;

    bool proposing;
    bool proposes_result;
    /* A report of this process has been accepted, so the state is not an old one. */
    bool confirmed;
    bool emptied; /* this process has emptied the database or reset the files, and not yet loaded
                     anything */
    int64_t retry_ms, report_ms, ended_ms; /* boot time */
};

static void drop_work(struct restore_run *run)
{
    check(!run->busy);
    if (run->work) {
        record_release(&restore_input_type, &run->work->in);
        secret_mask_free(run->work->mask);
        free(run->work->note);
    }
    free(steal(&run->work));
}

static void cancel_job(struct restore_run *run)
{
    atomic_store(&run->cancel, true);
    if (run->repository)
        atomic_store(&run->repository->cancel, true);
}

bool restore_run_end(struct restore_run *run)
{
    cancel_job(run);
    if (run->busy || run->proposing)
        return false;
    drop_work(run);
    transfer_free(run->transfer, !run->abandoned);
    free(run->name);
    free(run);
    return true;
}

void restore_run_abandon(struct restore_run *run)
{
    run->abandoned = true;
    restore_run_end(run);
}

static void on_idle(struct restore_run *run)
{
    if (run->abandoned)
        restore_run_end(run);
    else
        run->wake(run->daemon);
}

/* --- reports ---------------------------------------------------------------------------------- */

static void on_reported(void *arg, const struct change_result *result)
{
    struct restore_run *run = arg;
    run->proposing = false;
    run->confirmed |= result->err.code == 0;
    if (result->err.code != 0)
        run->report_ms = clock_boot_ms() + REPORT_AGAIN_MS;
    else if (run->proposes_result)
        drop_work(run);
    on_idle(run);
}

static void report(struct restore_run *run, struct data_operation *next, bool is_result)
{
    struct daemon *d = run->daemon;
    const struct change_offsite_restore change = {
        .operation = RESTORE_OP_REPORT, .node_id = d->id, .restores = next, .restores_n = 1};
    run->proposing = true;
    run->proposes_result = is_result;
    propose_change(d->member->propose, CHANGE_OFFSITE_RESTORE, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_reported, run);
}

static void report_phase(struct restore_run *run, const struct data_operation *row,
                         enum offsite_restore_phase phase, int64_t percent)
{
    struct data_operation next = *row; /* borrows */
    next.phase = phase;
    next.percent = percent;
    report(run, &next, false);
}

static void report_progress(struct restore_run *run, const struct data_operation *row)
{
    int64_t percent = atomic_load(&run->work->percent);
    if (run->repository) {
        const int64_t total = atomic_load(&run->repository->total_bytes);
        percent = total > 0 ? atomic_load(&run->repository->done_bytes) / (total / 100 + 1) : 0;
    }
    if (percent <= row->percent || percent > 99)
        return;
    run->report_ms = clock_boot_ms() + PROGRESS_MS;
    report_phase(run, row, row->phase, percent);
}

static void set_text(char **field, const char *text)
{
    free(*field);
    *field = str_copy(text);
}

static bool is_hopeless(const struct data_operation *row, const struct err *err)
{
    if (row->phase != RESTORE_FETCHING)
        return row->origin == ORIGIN_MOVE; /* its tasks can run again at once */
    if (row->origin == ORIGIN_BACKUP)
        return err->code == ERR_NOTFOUND || err->code == ERR_NOSPACE ||
               err->reason == REASON_STORAGE_MISSING;
    return err->code != ERR_UNAVAILABLE || err->reason == REASON_STORAGE_MISSING;
}

void restore_run_apply_failure(struct data_operation *row, const struct err *err)
{
    row->failures++;
    row->percent = 0;
    const bool gives_up =
        !row->fresh && (is_hopeless(row, err) ||
                        row->failures >= (row->phase == RESTORE_LOADING ? LOAD_TRIES : TRIES));
    data_operation_set_error(row, err);
    if (row->rollback.is_applied && !row->undoing) {
        cleanup_free char *text =
            str_printf("%s; the services were rolled back, so run 'wherry volume restore %s --at "
                       "%.8s%s', or deploy the newer release again",
                       err->msg, row->destination, str_or_empty(row->snapshot),
                       row->phase == RESTORE_LOADING ? " --files-only" : "");
        set_text(&row->error, text);
    } else if (row->phase == RESTORE_LOADING) {
        cleanup_free char *text = str_printf("%s; restore the files instead with --files-only, or "
                                             "get the dump with 'wherry backup get --dump %s'",
                                             err->msg, str_or_empty(row->source));
        set_text(&row->error, text);
    }
    if (row->phase == RESTORE_FETCHING || row->origin == ORIGIN_MOVE) {
        row->phase = gives_up ? RESTORE_FAILED : RESTORE_FETCHING;
        return;
    }
    row->phase = RESTORE_EXCHANGING;
    row->undoing |= gives_up;
}

/* Return true if the phase of @row changes when its whole group is ready. */
static bool follows_group(const struct data_operation *row)
{
    return row->origin == ORIGIN_MOVE || data_operation_awaits_rollback(row);
}

static void apply_success(const struct restore_run *run, struct data_operation *row)
{
    const struct restore_work *work = run->work;
    if (row->phase == RESTORE_FETCHING && !work->loads)
        free(steal(&row->service));
    if (row->phase == RESTORE_FETCHING || work->next == RESTORE_DONE) {
        free(steal(&row->error));
        free(steal(&row->reason));
        row->failures = row->code = 0;
    }
    if (work->note)
        set_text(&row->note, work->note);
    if (work->has_kept)
        set_text(&row->kept, run->name);
    row->percent = work->next == RESTORE_DONE || follows_group(row) ? 100 : 0;
    if (!follows_group(row))
        row->phase = work->next;
}

static void on_file_recorded(void *arg, const struct change_result *result)
{
    struct restore_run *run = arg;
    run->proposing = false;
    if (result->err.code == 0)
        record_release(&change_file_written_type, &run->work->in.file);
    else
        run->report_ms = clock_boot_ms() + REPORT_AGAIN_MS;
    on_idle(run);
}

static void report_result(struct restore_run *run, const struct data_operation *row)
{
    struct change_file_written *file = &run->work->in.file;
    if (run->err.code == 0 && row->phase == RESTORE_FETCHING && row->origin != ORIGIN_MOVE &&
        data_operation_awaits_backup(run->daemon->store, row)) {
        if (row->percent < 100 && !follows_group(row))
            report_phase(run, row, RESTORE_FETCHING, 100);
        return;
    }
    if (run->err.code == 0 && file->digest && !run->work->note) {
        file->node_id = run->daemon->id;
        run->proposing = true;
        propose_change(run->daemon->member->propose, CHANGE_FILE_WRITTEN, file, NULL,
                       PROPOSE_TIMEOUT_MS, on_file_recorded, run);
        return;
    }
    cleanup_of(data_operation) struct data_operation next;
    record_copy(&data_operation_type, row, &next);
    if (run->err.code == 0) {
        apply_success(run, &next);
    } else {
        restore_run_apply_failure(&next, &run->err);
        const int64_t delay_ms = (int64_t)RETRY_FIRST_MS << (row->failures < 8 ? row->failures : 8);
        if (next.undoing == row->undoing)
            run->retry_ms = clock_boot_ms() + (delay_ms < RETRY_MAX_MS ? delay_ms : RETRY_MAX_MS);
    }
    report(run, &next, true);
}

/* --- jobs ------------------------------------------------------------------------------------- */

static void on_work(void *arg)
{
    struct restore_run *run = arg;
    const enum offsite_restore_phase phase = run->work->in.row.phase;
    if (phase == RESTORE_FETCHING)
        restore_work_fetch(run->work, &run->err);
    else if (phase == RESTORE_EXCHANGING)
        restore_work_exchange(run->work, &run->err);
    else
        restore_work_load(run->work, &run->err);
}

static void on_done(void *arg)
{
    struct restore_run *run = arg;
    const struct restore_work *work = run->work;
    run->busy = false;
    run->report_ms = 0;
    run->emptied = run->err.code == 0 && work->next == RESTORE_LOADING;
    offsite_repository_free(steal(&run->repository));
    run->ended_ms = clock_boot_ms();
    if (run->err.code != 0 || work->in.row.origin != ORIGIN_MOVE)
        transfer_free(steal(&run->transfer), !run->abandoned);
    if (run->err.code != 0 && atomic_load(&run->cancel))
        drop_work(run);
    else if (run->err.code != 0)
        log_warn("restore", "%s: %s", work->in.row.destination, run->err.msg);
    on_idle(run);
}

/* Returns true if the service that is to load the dump of @row still has its volume. */
static bool read_loader(struct store *store, const struct data_operation *row, struct service *ret)
{
    return store_find(store, TABLE_SERVICE, str_or_empty(row->service), ret) == 0 &&
           !ret->removed && data_operation_is_mounted(row, ret->stack, ret->name, 0, &ret->spec);
}

/* The dump is loaded by the service as the rollback of @row is going to define it. */
static void read_former_loader(struct store *store, const struct data_operation *row,
                               struct dump_loader *ret)
{
    cleanup_of(stack) struct stack stack = {0};
    const char *dot = strchr(str_or_empty(row->service), '.');
    if (!dot || store_find(store, TABLE_STACK, row->stack, &stack) < 0)
        return;
    cleanup_history struct deploy_history history =
        deploy_history_read(store, &stack, clock_wall_ms());
    const struct recorded_service *then =
        deploy_record_find(deploy_history_find(&history, row->rollback.to), dot + 1);
    if (then)
        dump_loader_of(&then->spec.backup, ret);
}

static struct restore_input *prepare(struct restore_run *run, const struct data_operation *row)
{
    struct store *store = run->daemon->store;
    cleanup_of(service) struct service loader = {0};
    run->work = mem_alloc(1, sizeof(*run->work));
    run->work->rt = run->daemon->runtime;
    run->work->exchanges = blobs_exchanges(run->daemon->images->blobs);
    run->work->transfer = &run->transfer;
    run->work->cancel = &run->cancel;
    run->err = (struct err){0};
    atomic_store(&run->cancel, false);
    struct restore_input *in = &run->work->in;
    record_copy(&data_operation_type, row, &in->row);
    store_find(store, TABLE_VOLUME, str_or_empty(row->storage), &in->volume);
    if (row->origin == ORIGIN_MOVE) /* that is a directory of the node which it leaves */
        free(steal(&in->volume.folder));
    in->entry = file_volume_entry(store, &in->volume);
    if (row->kind == OFFSITE_IMAGE)
        offsite_images_find(store, row->destination, &in->image);
    if (row->kind == OFFSITE_FILE)
        offsite_file_find(store, row->destination, &in->file);
    if (data_operation_awaits_rollback(row))
        read_former_loader(store, row, &in->loader);
    else if (read_loader(store, row, &loader))
        dump_loader_of(&loader.spec.backup, &in->loader);
    return in;
}

static void start(struct restore_run *run)
{
    run->busy = true;
    run->emptied = false;
    offsite_jobs_run(run->daemon, on_work, on_done, run);
}

static void list_images(struct store *store, struct restore_input *in)
{
    cleanup_of(moving_services) struct moving_services moving;
    volume_move_services(store, in->row.destination, &moving);
    for (size_t i = 0; i < moving.list_n; i++)
        if (volume_move_interrupts(store, &moving.list[i]))
            image_prefetch_list(&moving.list[i].spec, &in->images, &in->images_n);
}

static void start_fetch(struct restore_run *run, const struct data_operation *row)
{
    struct daemon *d = run->daemon;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    struct restore_input *in = prepare(run, row);
    if (row->origin == ORIGIN_MOVE && !run->transfer)
        list_images(d->store, in);
    if (row->origin != ORIGIN_BACKUP) {
        start(run);
        return;
    }
    if (store_find(d->store, TABLE_OFFSITE_TARGET, str_or_empty(row->target), &target) < 0)
        err_set_reason(&run->err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, row->target,
                       "no such backup target: %.64s", str_or_empty(row->target));
    if (run->err.code != 0 ||
        offsite_repository_open(d, &target, 0, &run->repository, &run->err) < 0) {
        report_result(run, row);
        return;
    }
    run->work->restic = &run->repository->restic;
    start(run);
}

static bool may_exchange(struct daemon *d, const struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    if (row->origin != ORIGIN_MOVE &&
        store_find(d->store, TABLE_VOLUME, str_or_empty(row->storage), &volume) == 0 &&
        !volume_gate_is_open(d, &volume))
        return false;
    return !data_operation_awaits_backup(d->store, row) && restore_gate_is_quiet(d, row->id);
}

/* The task on this node that has started on the emptied directory. One that has just begun to
 * start again counts too, or a crash loop would never be noticed. */
static const struct agent_view *find_loader(struct daemon *d, const struct data_operation *row)
{
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next) {
        const struct task *t = &a->task;
        cleanup_free char *title = str_printf("%s.%s", t->stack, t->service);
        const bool is_starting = a->phase == AGENT_START && a->run > 0;
        if (str_equal(title, row->service) && !a->row_gone && t->desired == DESIRED_RUN &&
            !a->ending && a->phase <= AGENT_DONE && a->phase != AGENT_RETRY &&
            (a->phase >= AGENT_RUN || (is_starting && a->busy)) &&
            data_operation_is_mounted(row, t->stack, t->service, t->slot, &a->spec))
            return a;
    }
    return NULL;
}

static enum dump_load_task condition_of(const struct agent_view *a)
{
    if (!a || a->phase != AGENT_RUN || a->state != TASK_RUNNING ||
        a->health->status == HEALTH_STARTING)
        return LOADER_STARTING;
    if (a->health->status == HEALTH_NONE)
        return LOADER_RUNNING;
    return a->health->status == HEALTH_HEALTHY ? LOADER_HEALTHY : LOADER_UNHEALTHY;
}

/* A removed service may be deployed again, and status asks for that. But one that has given its
 * volume up is not going to load it, and those that mount it now would wait for good. */
static bool has_lost_loader(struct store *store, const struct data_operation *row)
{
    cleanup_of(service) struct service loader = {0};
    struct service *users;
    size_t n;
    if (read_loader(store, row, &loader))
        return false;
    bool is_lost = loader.id != 0 && !loader.removed;
    volume_users_list(store, str_or_empty(row->storage), &users, &n);
    for (size_t i = 0; i < n; i++)
        is_lost |= !users[i].removed &&
                   data_operation_is_mounted(row, users[i].stack, users[i].name, 0, &users[i].spec);
    record_free_list(&service_type, users, n);
    return is_lost;
}

static void start_load(struct restore_run *run, const struct data_operation *row)
{
    const struct agent_view *a = find_loader(run->daemon, row);
    if (!a && has_lost_loader(run->daemon->store, row)) {
        prepare(run, row);
        err_set(&run->err, ERR_CONFLICT, "cannot load the dump: %.100s no longer mounts the volume",
                str_or_empty(row->service));
        report_result(run, row);
    }
    if (!a)
        return;
    struct restore_input *in = prepare(run, row);
    in->container = str_copy(a->id);
    run->work->mask = secret_mask_new(run->daemon, &a->spec);
    if (!a->spec.options.network_host && a->task.network_task == 0)
        in->netns = str_copy(a->netns);
    start(run);
}

/* --- steps ------------------------------------------------------------------------------------ */

static bool is_current(const struct restore_work *work, const struct data_operation *row)
{
    return work->in.row.phase == row->phase && work->in.row.undoing == row->undoing;
}

static void start_next(struct restore_run *run, const struct data_operation *row, bool may_fetch)
{
    /* Meanwhile a move keeps its copy up to date. */
    const bool copies_again = row->origin == ORIGIN_MOVE && row->phase != RESTORE_EXCHANGING &&
                              clock_boot_ms() >= run->ended_ms + TREE_PASSES_REST_MS;
    if (follows_group(row) && row->percent == 100 && !copies_again)
        return;
    if (row->phase == RESTORE_FETCHING) {
        if (may_fetch)
            start_fetch(run, row);
    } else if (row->phase == RESTORE_LOADING && run->emptied) {
        start_load(run, row);
    } else if (row->phase == RESTORE_LOADING || !run->confirmed) {
        report_phase(run, row, RESTORE_EXCHANGING, 0);
    } else if (may_exchange(run->daemon, row)) {
        prepare(run, row);
        start(run);
    }
}

void restore_run_step(struct restore_run *run, const struct data_operation *row, bool may_fetch)
{
    const int64_t now = clock_boot_ms();
    /* The last pass of a move continues the one that is running. */
    if (run->work && run->busy && row->origin != ORIGIN_MOVE &&
        (!is_current(run->work, row) ||
         (row->phase == RESTORE_LOADING && !find_loader(run->daemon, row))))
        cancel_job(run);
    if (run->work && run->busy && row->phase == RESTORE_LOADING)
        atomic_store(&run->work->task, condition_of(find_loader(run->daemon, row)));
    if (run->proposing || now < run->report_ms)
        return;
    if (run->work && !run->busy && !is_current(run->work, row))
        drop_work(run);
    if (run->work && run->busy && is_current(run->work, row))
        report_progress(run, row);
    else if (run->work && !run->busy)
        report_result(run, row);
    else if (!run->work && now >= run->retry_ms)
        start_next(run, row, may_fetch);
}

struct restore_run *restore_run_new(struct daemon *d, const struct data_operation *row,
                                    restore_wake_cb wake)
{
    struct restore_run *run = mem_alloc(1, sizeof(*run));
    run->daemon = d;
    run->wake = wake;
    run->name = restore_work_name(row);
    return run;
}

const char *restore_run_name(const struct restore_run *run)
{
    return run->name;
}

bool restore_run_is_fetching(const struct restore_run *run)
{
    return run->repository != NULL;
}
