/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_follow - the options and progress output shared by the commands that restore volumes or
 * stacks from off-site backups.
 *
 * The cluster handles the move of a volume to another node as a kind of restore, so the command
 * that moves volumes uses these functions too.
 */
#ifndef WHERRY_CLI_COMMON_RESTORE_FOLLOW_H
#define WHERRY_CLI_COMMON_RESTORE_FOLLOW_H

#include "cli/common/backup_time.h"
#include "cli/common/cli.h"

#include <stdio.h>

enum {
    RESTORE_CALL_MS = 10 * 60 * 1000, /* timeout of a call that waits for the backup target */
};

/* The values of the command-line options with the same names. Each command accepts only some.
 * @force sets aside an unrelated volume of the same name on the destination node. @start_empty is
 * the old spelling of 'wherry volume abandon --force'. */
struct restore_options {
    const char *at, *target, *from, *path, *node, *as;
    bool force, files_only, with_jobs, dry_run, detach, start_empty;
    int64_t timeout_ms;
};

#define RESTORE_OPTION(...) ARG_OPTION(struct restore_options, __VA_ARGS__)
#define RESTORE_OPTIONS                                                                            \
    RESTORE_OPTION(ARG_TEXT, at, 0, "at", "TIME", BACKUP_TIME_HELP),                               \
        RESTORE_OPTION(ARG_TEXT, target, 0, "target", "NAME", "read from this backup target"),     \
        RESTORE_OPTION(ARG_FLAG, files_only, 0, "files-only", NULL,                                \
                       "restore a database's files instead of its dump"),                          \
        RESTORE_OPTION(ARG_FLAG, dry_run, 0, "dry-run", NULL, "only show what would be restored"), \
        RESTORE_OPTION(ARG_FLAG, detach, 'd', "detach", NULL, "do not wait for the restore"),      \
        RESTORE_OPTION(ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",                         \
                       "stop waiting after this time")

/* Print that @what is being restored. If @lists is set, also print which backup each volume comes
 * from. Unless the options say otherwise, show the progress until the restores of @reply have ended
 * or wait for the user. Fails if a restore has failed or keeps failing. The restores continue even
 * if the caller exits. */
int restore_follow(struct cli *cli, const struct restore_options *o, const char *what,
                   struct restore_list_reply *reply, bool lists, struct err *err);

/* Wait for the restores or volume moves listed in @started, and show their progress on @out. */
int restore_await(struct cli *cli, struct restore_list_reply *started, int64_t timeout_ms,
                  FILE *out, struct err *err);

/* Cancel the restore or move of @name. If neither is active and @backups is set, cancel the running
 * backups of @name instead. */
int restore_cancel(struct cli *cli, const struct restore_options *o, char *name, bool backups,
                   struct err *err);

/* Return the name to show for what is restored: "VOLUME[/PATH]", an image's short digest, or "the
 * cluster". The caller frees it. */
char *restore_title(const struct restore_info *restore);

#endif
