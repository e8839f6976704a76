/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_overwrite - replace the contents (volume_exchange.h) of a directory that
 * has other file systems mounted in it.
 *
 * Files cannot be renamed across file systems, so all files are copied out, deleted, and the new
 * ones copied in. The function names call this an "overwrite". Each call may be repeated after a
 * crash. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_OVERWRITE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_OVERWRITE_H

#include "runtime/volume/volume_exchange.h"

#include <stdint.h>

/* Return true if other file systems are mounted in the directory of @exchange, or were when the
 * exchange began. */
bool volume_overwrite_is_needed(const struct volume_exchange *exchange);

/* Fail if one of the mounts cannot be written to. Otherwise add the size of their files to *@bytes.
 */
int volume_overwrite_check(const struct volume_exchange *exchange, int64_t *bytes, struct err *err);

/* Copy the old contents to WORK/old, and replace them with a copy of WORK/new. WORK is
 * @exchange->work. */
int volume_overwrite_run(const struct volume_exchange *exchange, struct err *err);

/* Delete the new contents, and copy the old contents back from WORK/old. */
int volume_overwrite_undo(const struct volume_exchange *exchange, struct err *err);

/* Delete what is in the directory @fd, except for mount points and the directories above them. */
int volume_overwrite_clear(int fd, struct err *err);

#endif
