/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_mounts - upload the local files and directories that the services of a Compose file mount.
 *
 * The containers may run on other machines, so a mount such as "./html:/srv" cannot simply be a
 * bind mount. The Compose reader gives such mounts the kind MOUNT_FILES, and leaves the digest of
 * their content empty. Here each path is classified (local_mounts_classify.c) as a copy that every
 * node of the service gets, as a volume, or as a bind mount. It is then compared with what the
 * cluster has (local_mounts_compare.c) and uploaded. The project's mounts are then rewritten to
 * match (local_mounts_rewrite.c).
 *
 * A checkout is one working copy of the project's directory. A finding is a risk that is recorded
 * in the project, such as an upload that would lose data.
 */
#ifndef WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_H
#define WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

struct cli;

struct local_mounts_options {
    bool yes;    /* replace and delete files in the cluster without asking */
    bool strict; /* the deploy is refused if there is a finding, so do not ask then */
    /* Fail if a volume's node is unreachable, since the upload might then overwrite files that a
     * container has changed. */
    bool keep_changed;
    bool keep_data; /* upload nothing into volumes that already exist */
    bool mirror;    /* also delete files that were uploaded from other checkouts */
    /* A stable name for the checkout if its directory is temporary, or else NULL. */
    const char *checkout;
};

/* Upload the paths that @project mounts, and rewrite its mounts for the deploy. Asks the user first
 * if the upload would lose data. Prints a line for each path that has something to report, and adds
 * findings to @project. If the project mounts no paths, the cluster is not called. */
int local_mounts_prepare(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct err *err);

/* After the deploy of @project, wait until the files that a program had changed too are replaced.
 * This covers the services with 'on-change: signal'. The new tasks of others wait themselves. */
int local_mounts_await(struct cli *cli, const struct compose_project *project, int64_t timeout_ms,
                       struct err *err);

/* Like local_mounts_prepare(), but upload nothing and do not prompt. Adds a line for each mount to
 * @notes. The questions that the user would be asked are added to @notes as warnings. */
int local_mounts_dry_run(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct plan_reply *notes,
                         struct err *err);

/* Append the items and warnings of @notes to @plan. */
void local_mounts_add_notes(struct plan_reply *plan, const struct plan_reply *notes);

#endif
