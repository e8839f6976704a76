/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_time - parse the --at option that selects a backup, and describe the selected backup.
 */
#ifndef WHERRY_CLI_COMMON_BACKUP_TIME_H
#define WHERRY_CLI_COMMON_BACKUP_TIME_H

#include "cluster/api/api_offsite_restore.h"

#define BACKUP_TIME_HELP "latest, \"2 hours ago\", 2026-11-27 10:00, or a backup's ID"

/* Parse @text as a snapshot ID or as the end of a time (moment.h), and store it in @ret. NULL means
 * "latest". ret->snapshot is borrowed from @text. Pure, except that it uses the local time zone. */
int backup_time_parse(const char *text, int64_t now_ms, struct backup_selector *ret,
                      struct err *err);

/* Describe @backup like "backup 1a2b3c4d of 2026-11-27 10:00:05 (2h ago)". The caller frees the
 * result. */
char *backup_time_describe(const struct chosen_backup *backup, int64_t now_ms);

#endif
