/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_restore - the options, progress display and summary that 'cluster restore --from' and
 * 'machine add --restore' share. Both commands rebuild a cluster from its off-site backups.
 */
#ifndef WHERRY_CLI_BACKUP_CLUSTER_RESTORE_H
#define WHERRY_CLI_BACKUP_CLUSTER_RESTORE_H

#include "cli/backup/access_options.h"
#include "cli/common/cli.h"
#include "cluster/api/api_cluster_restore.h"

enum {
    CLUSTER_RESTORE_CALL_MS = 1800000, /* RPC timeout; a stalled target fails the call sooner */
};

struct cluster_restore_options {
    const char *url;     /* the repository that holds the backups */
    const char *at;      /* --at: a time, or the ID of a backup of the cluster's state */
    const char *cluster; /* --cluster: which cluster to restore, if the repository has several */
    bool keep_tokens;    /* --keep-tokens: keep the old cluster's client tokens and CA */
};

/* Rows of an option table, for a struct @s with a member "struct cluster_restore_options restore"
 * and a member "struct access_options access". Each command adds its own option for the URL. */
#define CLUSTER_RESTORE_OPTIONS(s)                                                                 \
    ARG_OPTION(s, ARG_TEXT, restore.at, 0, "at", "TIME",                                           \
               "restore the last backups before TIME, or the state with this ID"),                 \
        ARG_OPTION(s, ARG_TEXT, restore.cluster, 0, "cluster", "ID",                               \
                   "which cluster to restore, if the target has several"),                         \
        ARG_OPTION(s, ARG_FLAG, restore.keep_tokens, 0, "keep-tokens", NULL,                       \
                   "keep the old cluster's client tokens and its CA"),                             \
        ACCESS_OPTIONS(s)

/* Fail with ERR_INVALID if a restore or access option is given without a URL, or if the URL is the
 * path of a regular file. @url_option is the name of the URL's option, for the message. */
int cluster_restore_check_unused(const struct cluster_restore_options *options,
                                 const struct access_options *access, const char *url_option,
                                 struct err *err);

/* Read the options and their files into the zeroed @request. */
int cluster_restore_read(const struct cluster_restore_options *options,
                         const struct access_options *access,
                         struct cluster_restore_request *request, struct err *err);

/* Wipe the secrets, and release @request. */
void cluster_restore_request_wipe(struct cluster_restore_request *request);
#define cleanup_restore_request __attribute__((cleanup(cluster_restore_request_wipe)))

/* Encode @request as one line, to send to the standard input of another wherry process. Free the
 * line with secret_free(). */
char *cluster_restore_request_format(const struct cluster_restore_request *request);

/* Read a line made by cluster_restore_request_format() from standard input, and decode it into
 * *@ret. */
int cluster_restore_request_receive(struct cluster_restore_request *ret, struct err *err);

/* Print what was or would be restored, and the notes. */
void cluster_restore_print(const struct cluster_restore_info *info);

/* Start the restores and show their progress, until all services run or nothing has changed for
 * @timeout_ms (0: the default). Then print the summary, unless --json is given, and set the exit
 * status if something is missing. @ret_info may be NULL; otherwise the caller releases *@ret_info.
 */
int cluster_restore_start(struct cli *cli, int64_t timeout_ms,
                          struct cluster_restore_info *ret_info, struct err *err);

#endif
