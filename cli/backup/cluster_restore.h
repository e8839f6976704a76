/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_restore - the options, progress display and summary that 'cluster restore --from' and
 * 'machine add --restore' share.
 */
#ifndef WHERRY_CLI_BACKUP_CLUSTER_RESTORE_H
#define WHERRY_CLI_BACKUP_CLUSTER_RESTORE_H

#include "cli/backup/access_options.h"
#include "cli/common/cli.h"
#include "cluster/api/api_cluster_restore.h"

enum {
    CLUSTER_RESTORE_CALL_MS = 1800000, /* the node gives up earlier if the target stalls */
};

struct cluster_restore_options {
    const char *url;
    const char *at;
    const char *cluster;
    bool keep_tokens;
};

/* Rows of an option table, for a struct @s with a member "struct cluster_restore_options restore"
 * and one "struct access_options access". The command names the option for the URL itself. */
#define CLUSTER_RESTORE_OPTIONS(s)                                                                 \
    ARG_OPTION(s, ARG_TEXT, restore.at, 0, "at", "TIME",                                           \
               "restore the last backups before TIME, or the state with this ID"),                 \
        ARG_OPTION(s, ARG_TEXT, restore.cluster, 0, "cluster", "ID",                               \
                   "which cluster to restore, if the target has several"),                         \
        ARG_OPTION(s, ARG_FLAG, restore.keep_tokens, 0, "keep-tokens", NULL,                       \
                   "keep the old cluster's client tokens and its CA"),                             \
        ACCESS_OPTIONS(s)

/* Without a URL, fail with ERR_INVALID if any other of these options is given, because they require
 * @url_option. A file in place of the URL counts as no URL. */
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

/* @request as one line, for another Wherry's standard input. Free it with secret_free(). */
char *cluster_restore_request_format(const struct cluster_restore_request *request);

/* Read such a line from standard input. */
int cluster_restore_request_receive(struct cluster_restore_request *ret, struct err *err);

/* Print what was or would be restored, and the notes. */
void cluster_restore_print(const struct cluster_restore_info *info);

/* Start the restores and show their progress, until all services run or nothing has changed for
 * @timeout_ms (0: the default). Then print the summary, unless --json is given, and set the exit
 * status if something is missing. *@ret_info may be NULL; else the caller releases it. */
int cluster_restore_start(struct cli *cli, int64_t timeout_ms,
                          struct cluster_restore_info *ret_info, struct err *err);

#endif
