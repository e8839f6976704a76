/* SPDX-License-Identifier: Apache-2.0 */
/*
 * target_list - the cluster's backup targets and their jobs, as commands fetch and show them.
 *
 * A target is a place for off-site backups: a restic repository, such as one in an S3 bucket. A job
 * is recurring work for one target, such as backing up one volume.
 */
#ifndef WHERRY_CLI_BACKUP_TARGET_LIST_H
#define WHERRY_CLI_BACKUP_TARGET_LIST_H

#include "cluster/api/api_offsite.h"

struct cli;

/* Set @err to say that the node is too old for off-site backups. Returns ERR_UNSUPPORTED. */
int target_list_too_old(struct err *err);

/* Set @err to say that there is no target @name. Returns ERR_NOTFOUND. */
int target_list_no_such(const char *name, struct err *err);

/* Fetch the targets and jobs. Fails with ERR_UNSUPPORTED if the node is too old to support off-site
 * backups. */
int target_list_fetch(struct cli *cli, struct offsite_list_reply *ret, struct err *err);

/* As target_list_fetch(), but keep only the target @name unless @name is NULL. Fails with
 * ERR_NOTFOUND if no target is left. */
int target_list_require(struct cli *cli, const char *name, struct offsite_list_reply *ret,
                        struct err *err);

/* Format @keep like "24 hourly, 7 daily, 4 weekly, 6 monthly", omitting counts of zero. The caller
 * frees the result. */
char *target_list_retention(const struct offsite_retention *keep);

#endif
