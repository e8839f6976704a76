/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_follow - request backups, drills or prunes, wait until each has run, and show the results.
 *
 *     cleanup_backup_follow struct backup_follow w = {.cli = cli};
 *     backup_follow_request(), for each target -> backup_follow_wait() -> backup_follow_conclude()
 */
#ifndef WHERRY_CLI_COMMON_BACKUP_FOLLOW_H
#define WHERRY_CLI_COMMON_BACKUP_FOLLOW_H

#include "cli/common/cli.h"
#include "cli/text/progress.h"
#include "cluster/api/api_offsite.h"

struct backup_follow {
    struct cli *cli;
    struct awaited_job *jobs;
    size_t jobs_n;
    struct progress progress;
};

/* Send @request, and add its jobs to @w. If it @is_first, warn of the data that it skips. */
int backup_follow_request(struct backup_follow *w, const struct offsite_run_request *request,
                          bool is_first, struct err *err);

/* Show the progress until all jobs have ended, well or not. A @timeout_ms of 0 means no limit. */
int backup_follow_wait(struct backup_follow *w, int64_t timeout_ms, struct err *err);

/* Print the results of the jobs that have ended, and set the exit status if one has failed. Set
 * @detached if nobody has waited. */
void backup_follow_conclude(const struct backup_follow *w, bool detached);

/* Free what @w owns. */
void backup_follow_release(struct backup_follow *w);
#define cleanup_backup_follow __attribute__((cleanup(backup_follow_release)))

/* Make the @backup that the plan of a deploy asks for, and show its progress and results. Set
 * *@ret_index to the deploy's backup_index. Fails if a volume could not be backed up. A pending
 * alarm(2) is paused meanwhile, and the wait is then limited to DEPLOY_BACKUP_MAX_MS. */
int backup_follow_for_deploy(struct cli *cli, const struct deploy_backup *backup,
                             int64_t *ret_index, struct err *err);

#endif
