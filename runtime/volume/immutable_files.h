/* SPDX-License-Identifier: Apache-2.0 */
/*
 * immutable_files - find a file whose attribute 'i' or 'a' (chattr(1)) would make an exchange
 * (volume_exchange.h) fail. Not even root can rename or delete such a file, or an entry
 * of such a directory. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_IMMUTABLE_FILES_H
#define WHERRY_RUNTIME_VOLUME_IMMUTABLE_FILES_H

struct err;
struct volume_exchange;

/* Fail with ERR_DENIED, and name the file, if @exchange would have to move one. The old files go to
 * the disk of the directory @kept_in; NULL: they stay on their own. Files in subdirectories count
 * only if the old files must be copied and deleted. This changes nothing. */
int immutable_files_check(const struct volume_exchange *exchange, const char *kept_in,
                          struct err *err);

#endif
