/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_mounts - upload the local files and directories that the services of a Compose file mount.
 *
 * The reader leaves them as MOUNT_FILES without a digest. Here each path is classified as a copy, a
 * volume or a bind mount (local_mounts_sources.c), compared with what the cluster has
 * (local_mounts_compare.c) and sent, and the project's mounts are rewritten to match
 * (local_mounts_rewrite.c).
 */
#ifndef WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_H
#define WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

struct cli;

struct local_mounts_options {
    bool yes;             /* replace and delete without asking */
    bool strict;          /* do not ask if the deploy will be refused for a dangerous finding */
    bool keep_changed;    /* fail if it is unknown whether a container has changed a volume */
    bool keep_data;       /* send nothing into volumes that exist */
    bool mirror;          /* also delete files that other checkouts sent */
    const char *checkout; /* its lasting name, if the directory is a temporary one; else NULL */
};

/* Upload what @project mounts, and make it ready to deploy. Asks first if that would lose data.
 * Prints a line for each path that has something to report, and adds its findings to @project. A
 * project that mounts no paths makes no call. */
int local_mounts_prepare(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct err *err);

/* The same without sending or asking. Adds a line for each mount to @notes, and the questions as
 * warnings. */
int local_mounts_dry_run(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct plan_reply *notes,
                         struct err *err);

/* Append the items and warnings of @notes to @plan. */
void local_mounts_add_notes(struct plan_reply *plan, const struct plan_reply *notes);

#endif
