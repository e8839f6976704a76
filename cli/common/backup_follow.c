/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/backup_follow.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <sys/param.h>
#include <unistd.h>

enum {
    POLL_MS = 1000,
    PAUSE_MS = 100, /* at least, between two polls of a busy cluster */
    PAUSE_MAX_MS = 30000,
    PAUSE_SHARE = 50,   /* without a terminal, a pause is this fraction of the wait so far */
    PROGRESS_MS = 3000, /* for a node to say how far it is */
    OUTAGE_MS = 120000, /* that the cluster may not answer, as during an election */
};

struct awaited_job {
    struct offsite_job_info info; /* as last seen; of an ended one, with its error */
    int64_t index;                /* of the request */
    bool ended;
    bool announced, announced_wait;
};

void backup_follow_release(struct backup_follow *w)
{
    for (size_t i = 0; i < w->jobs_n; i++)
        record_release(&offsite_job_info_type, &w->jobs[i].info);
    free(w->jobs);
}

static const char *name_of(const struct offsite_job_key *key)
{
    return *str_or_empty(key->item) ? key->item : offsite_kind_names[key->kind];
}

static bool is_job(const struct offsite_job_info *info, const char *target, enum offsite_kind kind,
                   const char *name)
{
    return info->kind == kind && str_equal(info->target, target) && str_equal(info->name, name);
}

int backup_follow_request(struct backup_follow *w, const struct offsite_run_request *request,
                          bool is_first, struct err *err)
{
    cleanup_of(offsite_run_reply) struct offsite_run_reply reply = {0};
    if (cli_call(w->cli, "offsite.request", request, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.skipped_n && is_first; i++)
        cli_warn("skipped: %s", reply.skipped[i]);
    for (size_t i = 0; i < reply.jobs_n; i++)
        LIST_ADD(w->jobs) = (struct awaited_job){.info = {.target = str_copy(request->target),
                                                          .kind = reply.jobs[i].kind,
                                                          .name = str_copy(name_of(&reply.jobs[i])),
                                                          .requested = true},
                                                 .index = reply.index};
    return 0;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void fail_job(struct awaited_job *job, const char *why)
{
    char *error = str_copy(why);
    free(job->info.error);
    job->info.error = error;
    job->info.state = BACKUP_FAILED;
    job->ended = true;
}

static void update_job(struct awaited_job *job, const struct offsite_list_reply *list)
{
    for (size_t i = 0; i < list->jobs_n; i++) {
        const struct offsite_job_info *seen = &list->jobs[i];
        if (!is_job(seen, job->info.target, job->info.kind, job->info.name))
            continue;
        record_release(&offsite_job_info_type, &job->info);
        record_copy(&offsite_job_info_type, seen, &job->info);
        job->ended = seen->run_index > job->index;
        if (!job->ended && *str_or_empty(seen->blocked))
            fail_job(job, seen->blocked);
        else if (!job->ended && !seen->requested)
            fail_job(job, "the target was replaced");
        return;
    }
    fail_job(job, "it or its target was removed");
}

static void fetch_steps(const struct backup_follow *w, struct offsite_progress_reply *all)
{
    for (size_t i = 0; i < w->jobs_n; i++) {
        const struct offsite_job_info *info = &w->jobs[i].info;
        bool is_new = !w->jobs[i].ended && info->running;
        for (size_t k = 0; k < i && is_new; k++)
            is_new = w->jobs[k].ended || !w->jobs[k].info.running ||
                     !str_equal(w->jobs[k].info.node, info->node);
        cleanup_of(offsite_progress_reply) struct offsite_progress_reply one = {0};
        struct err ignored;
        if (is_new)
            cli_call_within(w->cli, "offsite.progress",
                            &(struct offsite_progress_request){.node = info->node}, &one,
                            PROGRESS_MS, &ignored);
        for (size_t k = 0; k < one.steps_n; k++) {
            LIST_ADD(all->steps) = one.steps[k];
            one.steps[k] = (struct offsite_step){0};
        }
    }
}

static void put_step(const struct offsite_job_info *info, const struct offsite_progress_reply *all,
                     struct buf *out)
{
    char done[UNITS_TEXT], total[UNITS_TEXT];
    buf_printf(out, "running on %s", str_or_empty(info->node));
    for (size_t i = 0; i < all->steps_n; i++) {
        const struct offsite_step *s = &all->steps[i];
        if (!is_job(info, s->target, s->job.kind, name_of(&s->job)))
            continue;
        buf_printf(out, ", %s", str_or_empty(s->step));
        if (s->total_bytes > 0)
            buf_printf(out, " %s of %s", units_size(s->done_bytes, done),
                       units_size(s->total_bytes, total));
    }
}

/* A log gets a line when a job has to wait and when it begins; a terminal shows those that have not
 * ended. */
static void show_progress(struct backup_follow *w)
{
    cleanup_of(offsite_progress_reply) struct offsite_progress_reply steps = {0};
    cleanup_free char **lines = mem_alloc(w->jobs_n, sizeof(*lines));
    size_t n = 0;
    if (w->progress.terminal)
        fetch_steps(w, &steps);
    for (size_t i = 0; i < w->jobs_n; i++) {
        struct awaited_job *job = &w->jobs[i];
        cleanup_buf struct buf line = BUF_INIT;
        if (job->ended)
            continue;
        const bool waits = *str_or_empty(job->info.waits_for);
        buf_printf(&line, "%s to %s: ", job->info.name, job->info.target);
        if (job->info.running)
            put_step(&job->info, &steps, &line);
        else
            buf_printf(&line, "waiting%s%s", waits ? " for " : "",
                       str_or_empty(job->info.waits_for));
        if (w->progress.terminal)
            lines[n++] = buf_take(&line);
        else if ((job->info.running && !job->announced) || (waits && !job->announced_wait))
            fprintf(stderr, "%s\n", line.data);
        job->announced |= job->info.running;
        job->announced_wait |= waits;
    }
    if (w->progress.terminal)
        progress_show(&w->progress, lines, n);
    for (size_t i = 0; i < n; i++)
        free(lines[i]);
}

/* Returns how many jobs have not ended, or an error. */
static int poll_jobs(struct backup_follow *w, int64_t *index, struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    struct wait_reply moved;
    int left = 0;
    if (cli_call(w->cli, "cluster.wait",
                 &(struct wait_request){.after = *index, .wait_ms = POLL_MS}, &moved, err) < 0 ||
        cli_call(w->cli, "offsite.list", &(struct empty){0}, &list, err) < 0)
        return err->code;
    *index = moved.index;
    for (size_t i = 0; i < w->jobs_n; i++) {
        if (!w->jobs[i].ended)
            update_job(&w->jobs[i], &list);
        left += !w->jobs[i].ended;
    }
    return left;
}

/* The daemon limits the CPU time of its deploys, which hours of fast polls would use up. */
static int64_t pause_ms(const struct backup_follow *w, int64_t waited_ms, int64_t timeout_ms)
{
    const int64_t slow_ms = w->progress.terminal ? 0 : MIN(waited_ms / PAUSE_SHARE, PAUSE_MAX_MS);
    return MAX(timeout_ms > 0 ? MIN(slow_ms, timeout_ms - waited_ms) : slow_ms, PAUSE_MS);
}

static int poll_until_ended(struct backup_follow *w, int64_t timeout_ms, struct err *err)
{
    int64_t begun_ms = clock_boot_ms(), heard_ms = begun_ms, index = 0;
    for (;;) {
        int left = poll_jobs(w, &index, err);
        int64_t now_ms = clock_boot_ms();
        if (left == 0)
            return 0;
        if (left < 0 && (!cli_may_retry(left) || now_ms - heard_ms > OUTAGE_MS))
            return err_wrap(err, "stopped waiting, but the backup jobs continue in the cluster");
        if (timeout_ms > 0 && now_ms - begun_ms >= timeout_ms)
            return err_set(
                err, ERR_TIMEOUT,
                "timed out, but the backup jobs continue in the cluster: see 'wherry backup ls'");
        if (left > 0) {
            heard_ms = now_ms;
            if (!w->cli->quiet)
                show_progress(w);
        }
        const int64_t sleep_ms = left < 0 ? POLL_MS : pause_ms(w, now_ms - begun_ms, timeout_ms);
        usleep((useconds_t)sleep_ms * 1000);
    }
}

int backup_follow_wait(struct backup_follow *w, int64_t timeout_ms, struct err *err)
{
    progress_init(&w->progress, stderr);
    const int rv = w->jobs_n > 0 ? poll_until_ended(w, timeout_ms, err) : 0;
    progress_clear(&w->progress);
    progress_end(&w->progress);
    return rv;
}

/* --- the result ------------------------------------------------------------------------------- */

static bool is_all_verified(const struct backup_follow *w, const char *target)
{
    for (const struct awaited_job *job = w->jobs; job < w->jobs + w->jobs_n; job++)
        if (str_equal(job->info.target, target) &&
            (!job->ended || *str_or_empty(job->info.error) || *str_or_empty(job->info.untested)))
            return false;
    return true;
}

static void put_outcome(const struct backup_follow *w, const struct offsite_job_info *info,
                        struct buf *out)
{
    char size[UNITS_TEXT], added[UNITS_TEXT];
    if (info->kind == OFFSITE_DRILL && *str_or_empty(info->storage))
        buf_printf(out, "%s: verified at %s", info->storage, info->target);
    else if (info->kind == OFFSITE_DRILL)
        buf_printf(out, "%s: %s", info->target,
                   is_all_verified(w, info->target) ? "verified" : "the repository is intact");
    else if (info->kind == OFFSITE_PRUNE)
        buf_printf(out, "%s: %s", info->target, *str_or_empty(info->note) ? "checked" : "pruned");
    else if (!*str_or_empty(info->snapshot))
        buf_printf(out, "%s: nothing to save", info->name);
    else
        buf_printf(out, "%s: saved to %s as %.8s (%s%s%s, %s new)", info->name, info->target,
                   info->snapshot, offsite_method_names[info->method],
                   info->method == OFFSITE_NONE ? "" : ", ", units_size(info->bytes, size),
                   units_size(info->added_bytes, added));
    if (*str_or_empty(info->note))
        buf_printf(out, "; %s", info->note);
}

static void print_outcome(const struct backup_follow *w, const struct offsite_job_info *info)
{
    cleanup_buf struct buf line = BUF_INIT, clean = BUF_INIT;
    if (*str_or_empty(info->error)) {
        cli_warn("%s failed for target %s: %s", info->name, info->target, info->error);
        return;
    }
    if (*str_or_empty(info->untested)) {
        cli_warn("warning: the backup of %s at target %s was not tested: %s", info->storage,
                 info->target, info->untested);
        return;
    }
    put_outcome(w, info, &line);
    text_clean(line.data, &clean);
    if (!w->cli->json && !w->cli->quiet)
        puts(clean.data);
    if (*str_or_empty(info->inconsistency))
        cli_warn("warning: the backup of %s is not of one moment, and may not restore: %s",
                 info->name, info->inconsistency);
    else if (*str_or_empty(info->live_advice))
        cli_warn("warning: %s has a %s database, which was copied live and may not restore; %s",
                 info->name, info->live_database, info->live_advice);
}

static void print_json(const struct backup_follow *w)
{
    cleanup_free struct offsite_job_info *infos = mem_alloc(w->jobs_n, sizeof(*infos));
    for (size_t i = 0; i < w->jobs_n; i++)
        infos[i] = w->jobs[i].info; /* borrows */
    cli_print_json(w->cli, &offsite_job_info_type, infos, w->jobs_n);
}

void backup_follow_conclude(const struct backup_follow *w, bool detached)
{
    if (w->cli->json)
        print_json(w);
    else if (detached && !w->cli->quiet)
        printf("Requested %zu job%s: see 'wherry backup ls'.\n", w->jobs_n,
               plural((int64_t)w->jobs_n));
    for (size_t i = 0; i < w->jobs_n; i++) {
        if (!w->jobs[i].ended)
            continue;
        print_outcome(w, &w->jobs[i].info);
        if (*str_or_empty(w->jobs[i].info.error))
            w->cli->exit_status = err_exit_status(ERR_FAILED);
    }
}

/* A deploy from git or the web UI has an alarm as its time limit, which a large backup would
 * exceed. */
static int wait_with_alarm_paused(struct backup_follow *w, struct err *err)
{
    const unsigned left_s = alarm(0);
    const int rv = backup_follow_wait(w, left_s > 0 ? DEPLOY_BACKUP_MAX_MS : 0, err);
    alarm(left_s);
    return rv;
}

int backup_follow_for_deploy(struct cli *cli, const struct deploy_backup *backup,
                             int64_t *ret_index, struct err *err)
{
    cleanup_backup_follow struct backup_follow w = {.cli = cli};
    cleanup_free char **names = mem_alloc(backup->volumes_n, sizeof(*names));
    for (size_t i = 0; i < backup->volumes_n; i++)
        names[i] = backup->volumes[i].name;
    const struct offsite_run_request request = {
        .target = backup->target, .names = names, .names_n = backup->volumes_n};
    int rv = 0;
    if (backup_follow_request(&w, &request, false, err) < 0 || wait_with_alarm_paused(&w, err) < 0)
        return err_wrap(err, "nothing was deployed");
    for (size_t i = 0; i < w.jobs_n; i++) {
        const struct offsite_job_info *info = &w.jobs[i].info;
        print_outcome(&w, info);
        *ret_index = w.jobs[i].index;
        if (*str_or_empty(info->error))
            rv =
                err_set_reason(err, ERR_FAILED, REASON_BACKUP_REQUIRED, info->name,
                               "nothing was deployed, because %.100s could not be backed up; to go "
                               "on without a backup, set backup-before-deploy to false",
                               info->name);
    }
    fflush(stdout);
    return rv;
}
