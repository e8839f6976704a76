/* SPDX-License-Identifier: Apache-2.0 */
/*
 * target_set - the output of `backup target set` and `backup target key`: the JSON result and the
 * recovery key file.
 */
#ifndef WHERRY_CLI_BACKUP_TARGET_SET_H
#define WHERRY_CLI_BACKUP_TARGET_SET_H

#include "cluster/api/api_offsite.h"

/* The result that --json prints. */
struct target_set_result {
    struct offsite_set_reply target;
    char *recovery_key; /* "" if the key is in a file, or if only settings were changed */
} RECORD(target_set_result);

/* Write @key durably to a new file that only its owner can read. If @path already holds this key,
 * the call succeeds. If it holds anything else, the file is left alone and the call fails with
 * ERR_EXISTS. */
int target_set_write_key(const char *path, const char *key, struct err *err);

#endif
