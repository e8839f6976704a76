/* SPDX-License-Identifier: Apache-2.0 */
/* backup now, verify and prune: request jobs, and wait until each has run. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/backup/access_options.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/local_prune.h"
#include "cli/backup/target_list.h"
#include "cli/common/backup_follow.h"

enum {
    CA_FILE_MAX = 1 << 20, /* a system's whole bundle fits */
    KEEP_DAYS = 30,
    KEEP_DAYS_MAX = 36500,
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

static int run_jobs(struct cli *cli, const struct run_options *o,
                    struct offsite_run_request *request, struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    cleanup_backup_follow struct backup_follow w = {.cli = cli};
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
        rv = backup_follow_request(&w, request, i == 0, err);
    }
    if (rv < 0)
        return rv;
    if (!o->detach)
        rv = backup_follow_wait(&w, o->timeout_ms, err);
    if (rv == 0 || !cli->json)
        backup_follow_conclude(&w, o->detach);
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
