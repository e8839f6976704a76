/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_dir - which entries of the data directory are Wherry's.
 *
 * The directory may hold a user's files too. The daemon and uninstall tell Wherry's by their names,
 * and delete what is below them. So neither works on a directory in which a user has had one of
 * these names first. The empty file "lock", which every release creates, marks a directory as
 * Wherry's. These functions block, and any thread may call them.
 */
#ifndef WHERRY_NODE_STORAGE_DISK_DATA_DIR_H
#define WHERRY_NODE_STORAGE_DISK_DATA_DIR_H

#include <stdbool.h>

struct err;

/* Return true if a daemon of any release may create the entry @name. */
bool data_dir_uses(const char *name);

/* Return true if the entry @name stays when the volumes are kept. */
bool data_dir_goes_with_volumes(const char *name);

/* Fail with ERR_INVALID, and name the entries, if no daemon has used @path and it has a user's data
 * under names that Wherry uses. A directory that does not exist passes. */
int data_dir_check(const char *path, struct err *err);

/* Check @path, create it if need be, and mark it as Wherry's. */
int data_dir_claim(const char *path, struct err *err);

#endif
