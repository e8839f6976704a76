/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_time - parse the --at option that selects a backup, and describe the selected backup.
 */
#ifndef WHERRY_CLI_COMMON_BACKUP_TIME_H
#define WHERRY_CLI_COMMON_BACKUP_TIME_H

#include "cluster/api/api_offsite_restore.h"

#define BACKUP_TIME_HELP "latest, \"2 hours ago\", 2026-11-27 10:00, or a backup's ID"

/* Read @text into the time or the snapshot of @ret; NULL is "latest". A date without a time means
 * the end of that day. ret->snapshot is borrowed from @text. Pure, but for the time zone. */
int backup_time_parse(const char *text, int64_t now_ms, struct backup_selector *ret,
                      struct err *err);

/* "backup 1a2b3c4d of 2026-11-27 10:00:05 (2h ago)", as a new string. */
char *backup_time_describe(const struct chosen_backup *backup, int64_t now_ms);

#endif
