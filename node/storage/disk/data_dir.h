/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_dir - which entries of the data directory are Wherry's.
 *
 * The directory may hold a user's files too. The daemon and the uninstaller recognize Wherry's
 * entries by their names, and delete what is below them. So both refuse a directory in which a user
 * already had an entry with one of these names. The empty file "lock", which every release creates,
 * marks a directory as Wherry's. These functions block, and any thread may call them.
 */
#ifndef WHERRY_NODE_STORAGE_DISK_DATA_DIR_H
#define WHERRY_NODE_STORAGE_DISK_DATA_DIR_H

struct err;

/* Return true if a daemon of any release may create the entry @name. */
bool data_dir_uses(const char *name);

/* Return true if the entry @name must stay when Wherry is uninstalled but its volumes are kept. */
bool data_dir_goes_with_volumes(const char *name);

/* Check that Wherry may use @path as its data directory. Returns ERR_INVALID if no daemon has used
 * @path yet and it holds a user's data under names that Wherry uses. The error lists those names. A
 * directory that does not exist passes. */
int data_dir_check(const char *path, struct err *err);

/* Check @path with data_dir_check(), create it if necessary, and mark it as Wherry's. */
int data_dir_claim(const char *path, struct err *err);

#endif
