/* SPDX-License-Identifier: Apache-2.0 */
/* backup now, verify and prune: request jobs, and wait until each has run. */
#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cli/backup/access_options.h"
#include "cli/backup/append_only_prune.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/target_list.h"
#include "cli/common/cli.h"
#include "cli/text/progress.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <unistd.h>

enum {
    CA_FILE_MAX = 1 << 20, /* a system's whole bundle fits */
    KEEP_DAYS = 30,
    KEEP_DAYS_MAX = 36500,
    POLL_MS = 1000,
    PAUSE_MS = 100,     /* at least, between two polls of a busy cluster */
    PROGRESS_MS = 3000, /* for a node to say how far it is */
    OUTAGE_MS = 120000, /* that the cluster may not answer, as during an election */
};

struct run_options {
    const char *target;
    bool detach;
    bool read_all;
    bool accept_loss;
    int64_t timeout_ms;
    const char *repo;
    const char *ca_file;
    struct arg_number keep_days;
    struct access_options access;
};

struct awaited {
    struct offsite_job_info info; /* as last seen; of an ended one, with its error */
    int64_t index;                /* of the request */
    bool ended;
    bool announced, announced_wait;
};

struct waiting {
    struct cli *cli;
    struct awaited *jobs;
    size_t jobs_n;
    struct progress progress;
};

static void waiting_release(struct waiting *w)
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

static int request_jobs(struct waiting *w, const struct offsite_run_request *request, bool is_first,
                        struct err *err)
{
    cleanup_of(offsite_run_reply) struct offsite_run_reply reply = {0};
    if (cli_call(w->cli, "offsite.request", request, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.skipped_n && is_first; i++)
        cli_warn("skipped: %s", reply.skipped[i]);
    for (size_t i = 0; i < reply.jobs_n; i++)
        LIST_ADD(w->jobs) = (struct awaited){.info = {.target = str_copy(request->target),
                                                      .kind = reply.jobs[i].kind,
                                                      .name = str_copy(name_of(&reply.jobs[i])),
                                                      .requested = true},
                                             .index = reply.index};
    return 0;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void fail_job(struct awaited *job, const char *why)
{
    char *error = str_copy(why);
    free(job->info.error);
    job->info.error = error;
    job->info.state = BACKUP_FAILED;
    job->ended = true;
}

static void update_job(struct awaited *job, const struct offsite_list_reply *list)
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

static void fetch_steps(const struct waiting *w, struct offsite_progress_reply *all)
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
static void show_progress(struct waiting *w)
{
    cleanup_of(offsite_progress_reply) struct offsite_progress_reply steps = {0};
    cleanup_free char **lines = mem_alloc(w->jobs_n, sizeof(*lines));
    size_t n = 0;
    if (w->progress.terminal)
        fetch_steps(w, &steps);
    for (size_t i = 0; i < w->jobs_n; i++) {
        struct awaited *job = &w->jobs[i];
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
static int poll_jobs(struct waiting *w, int64_t *index, struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    struct wait_reply moved;
    int left = 0;
    if (cli_call(w->cli, "cluster.wait",
                 &(struct wait_request){.after = *index, .wait_ms = POLL_MS}, &moved, err) < 0 ||
        target_list_fetch(w->cli, &list, err) < 0)
        return err->code;
    *index = moved.index;
    for (size_t i = 0; i < w->jobs_n; i++) {
        if (!w->jobs[i].ended)
            update_job(&w->jobs[i], &list);
        left += !w->jobs[i].ended;
    }
    return left;
}

static int wait_for_jobs(struct waiting *w, int64_t timeout_ms, struct err *err)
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
        usleep((left < 0 ? POLL_MS : PAUSE_MS) * 1000);
    }
}

/* --- the result ------------------------------------------------------------------------------- */

static bool is_all_verified(const struct waiting *w, const char *target)
{
    for (const struct awaited *job = w->jobs; job < w->jobs + w->jobs_n; job++)
        if (str_equal(job->info.target, target) &&
            (!job->ended || *str_or_empty(job->info.error) || *str_or_empty(job->info.untested)))
            return false;
    return true;
}

static void put_outcome(const struct waiting *w, const struct offsite_job_info *info,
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

static void print_outcome(const struct waiting *w, const struct offsite_job_info *info)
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

static void print_json(const struct waiting *w)
{
    cleanup_free struct offsite_job_info *infos = mem_alloc(w->jobs_n, sizeof(*infos));
    for (size_t i = 0; i < w->jobs_n; i++)
        infos[i] = w->jobs[i].info; /* borrows */
    cli_print_json(w->cli, &offsite_job_info_type, infos, w->jobs_n);
}

static void conclude(const struct waiting *w, bool detached)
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

static int run_jobs(struct cli *cli, const struct run_options *o,
                    struct offsite_run_request *request, struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    __attribute__((cleanup(waiting_release))) struct waiting w = {.cli = cli};
    int rv = target_list_require(cli, o->target, &list, err);
    /* Release 0.9.0 took these words for the name of a file. */
    if (rv < 0 && !o->target && request->names_n == 0 &&
        (rv == ERR_UNSUPPORTED || err->reason == REASON_NO_SUCH_TARGET)) {
        struct err cause = *err;
        return err_set_from(
            err, &cause, rv,
            "%s; to write the cluster's state to a file, run 'wherry cluster backup save ./%s'",
            cause.msg, cli->command->name);
    }
    for (size_t i = 0; i < list.targets_n && rv == 0; i++) {
        request->target = list.targets[i].name;
        rv = request_jobs(&w, request, i == 0, err);
    }
    if (rv < 0)
        return rv;
    progress_init(&w.progress, stderr);
    if (!o->detach && w.jobs_n > 0)
        rv = wait_for_jobs(&w, o->timeout_ms, err);
    progress_clear(&w.progress);
    progress_end(&w.progress);
    if (rv == 0 || !cli->json)
        conclude(&w, o->detach);
    return rv;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define RUN_OPTIONS                                                                                \
    ARG_OPTION(struct run_options, ARG_TEXT, target, 0, "target", "NAME",                          \
               "use only this target (default: all)"),                                             \
        ARG_OPTION(struct run_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),      \
        ARG_OPTION(struct run_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",         \
                   "stop waiting after this long (default: never)")

static int run_now(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct run_options *o = options;
    struct offsite_run_request request = {
        .names = words, .names_n = (size_t)words_n, .accept_loss = o->accept_loss};
    if (o->accept_loss && words_n == 0)
        return err_set(err, ERR_INVALID, "--accept-loss requires the name of a volume or stack");
    return run_jobs(cli, options, &request, err);
}

const struct command command_backup_now = {
    .name = "now",
    .usage = "[OPTIONS] [STACK|VOLUME...]",
    .summary = "back up to the off-site targets now",
    .details = "Back up everything, or the named stacks and volumes, and wait until the backups\n"
               "are verified. A stack's backup includes the cluster state. A volume with\n"
               "'backup: false' is backed up only if you name it.\n\n"
               "The exit status is 1 if any backup failed. If you interrupt the command, the\n"
               "backups go on.",
    .examples = "  wherry backup now\n"
                "  wherry backup now shop && wherry deploy\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct run_options, ARG_FLAG, accept_loss, 0, "accept-loss", NULL,
                       "go on without a disk that was mounted inside a volume"),
            RUN_OPTIONS,
            ARG_END,
        },
    .options_size = sizeof(struct run_options),
    .words_max = -1,
    .json = true,
    .quiet = true,
    .run = run_now,
};

static int run_verify(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct run_options *o = options;
    struct offsite_run_request request = {
        .action = OFFSITE_ACTION_VERIFY, .read_all = o->read_all, .accept_loss = o->accept_loss};
    if (words_n > 0)
        return err_set(err, ERR_INVALID,
                       "unexpected argument '%.60s': use --target for one target, or 'wherry "
                       "cluster backup inspect' for a file",
                       words[0]);
    return run_jobs(cli, o, &request, err);
}

const struct command command_backup_verify = {
    .name = "verify",
    .usage = "[OPTIONS]",
    .summary = "test that the off-site backups can be restored",
    .details = "Run the weekly drill now: check each repository, read a part of its data, and\n"
               "restore one volume to a temporary directory. Also check each SQLite database, and\n"
               "load each dump into a scratch container. Nothing that runs is touched.\n"
               "The exit status is 1 if a drill failed.\n\n"
               "Damage is reported, and never repaired. A damaged target is not pruned until a\n"
               "drill passes, which reads at least the data that the failed one read.",
    .examples = "  wherry backup verify\n"
                "  wherry backup verify --read-all\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct run_options, ARG_FLAG, read_all, 0, "read-all", NULL,
                       "download and check all data"),
            ARG_OPTION(struct run_options, ARG_FLAG, accept_loss, 0, "accept-loss", NULL,
                       "give up missing backups, so that a prune may delete their data"),
            RUN_OPTIONS,
            ARG_END,
        },
    .options_size = sizeof(struct run_options),
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_verify,
};

static int delete_expired(struct cli *cli, const struct local_prune *prune, const char *target,
                          struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    if (target_list_require(cli, target, &list, err) < 0)
        return err->code;
    const int deleted = local_prune_run(prune, list.targets, err);
    if (deleted >= 0 && !cli->quiet && !cli->json)
        printf("%s: pruned; deleted %d of %zu expired backups%s\n", target, deleted,
               list.targets->expired_n,
               (size_t)deleted < list.targets->expired_n ? ", because of --keep-days" : "");
    return deleted < 0 ? deleted : 0;
}

/* The cluster's own prune comes first, since it checks the repository. */
static int prune_from_here(struct cli *cli, struct run_options o,
                           struct offsite_run_request *request, struct err *err)
{
    cleanup_access struct offsite_access access = {0};
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    const int64_t days = o.keep_days.given ? o.keep_days.value : KEEP_DAYS;
    const bool quiet = cli->quiet;
    if (o.detach)
        return err_set(err, ERR_INVALID, "--repo cannot be combined with --detach");
    if (days < 0 || days > KEEP_DAYS_MAX)
        return err_set(err, ERR_INVALID, "--keep-days must be 0 to %d", KEEP_DAYS_MAX);
    if (!o.access.key_file)
        return err_set(err, ERR_INVALID, "--repo requires --key-file, with the recovery key");
    /* For SFTP, restic logs in as the user's own ssh would. */
    if (access_options_read(&o.access, o.repo, &access, err) < 0 ||
        (!str_starts(o.repo, "sftp:") && offsite_access_check(&access, err) < 0) ||
        target_list_require(cli, o.target, &list, err) < 0)
        return err->code;
    cleanup_free char *ca = NULL;
    if (access_options_read_ca("--ca", o.ca_file, CA_FILE_MAX, &ca, err) < 0)
        return err->code;
    const struct local_prune prune = {
        .access = &access, .ca = ca, .keep_within_ms = days * 24 * 3600 * 1000};
    const struct offsite_target_info *target = local_prune_find_target(&prune, &list, err);
    if (!target)
        return err->code;
    o.target = target->name;
    cli->quiet = true;
    const int rv = run_jobs(cli, &o, request, err);
    cli->quiet = quiet;
    return rv < 0 || cli->exit_status != 0 ? rv : delete_expired(cli, &prune, o.target, err);
}

static int run_prune(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    struct offsite_run_request request = {.action = OFFSITE_ACTION_PRUNE};
    const struct run_options *o = options;
    (void)words_n;
    (void)words;
    if (o->repo)
        return prune_from_here(cli, *o, &request, err);
    if (o->access.key_file || o->ca_file || o->keep_days.given)
        return err_set(err, ERR_INVALID, "--key-file, --ca and --keep-days require --repo");
    return run_jobs(cli, options, &request, err);
}

const struct command command_backup_prune = {
    .name = "prune",
    .usage = "[OPTIONS]",
    .summary = "delete off-site backups that are past their retention",
    .details = "Delete the backups that the target's --keep options do not cover, and free their\n"
               "space. This also happens automatically. It waits for running backups first.\n"
               "A target that is damaged is not pruned.\n\n"
               "At an append-only target, the nodes only mark backups as expired. --repo deletes\n"
               "them with this machine's restic. URL is any way to the same repository that can\n"
               "delete. Its credentials come from the environment, as for 'wherry backup target\n"
               "set', or from your SSH configuration. No node gets them.",
    .examples =
        "  wherry backup prune\n"
        "  wherry backup prune --key-file recovery.key --repo sftp:me@nas:/srv/restic/home\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct run_options, ARG_TEXT, repo, 0, "repo", "URL",
                       "prune an append-only target from this machine"),
            ARG_OPTION(struct run_options, ARG_TEXT, access.key_file, 0, "key-file", "FILE",
                       "with --repo, read the recovery key from FILE"),
            ARG_OPTION(struct run_options, ARG_TEXT, ca_file, 0, "ca", "FILE",
                       "with --repo, trust the certificates in FILE"),
            ARG_OPTION(struct run_options, ARG_NUMBER, keep_days, 0, "keep-days", "N",
                       "with --repo, delete nothing of the last N days (default 30)"),
            RUN_OPTIONS,
            ARG_END,
        },
    .options_size = sizeof(struct run_options),
    .json = true,
    .quiet = true,
    .run = run_prune,
};
