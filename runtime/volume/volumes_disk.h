/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volumes_disk - check that the disk that holds DATA_DIR/volumes is still mounted.
 *
 * A volume that is created while the disk is unmounted would lie below the mount point, and be
 * hidden once the disk is back. storage_identity.h cannot tell, because a new volume has no record.
 * So a node remembers that the directory was on a file system of its own. Another disk in its place
 * is fine, and so are volumes that a person has copied off it. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUMES_DISK_H
#define WHERRY_RUNTIME_VOLUME_VOLUMES_DISK_H

struct err;
struct runtime;

/* Return 0 if volumes may be created and used, and record the disk. Otherwise fail with
 * ERR_UNAVAILABLE and REASON_STORAGE_MISSING, and a message that names the remedy. */
int volumes_disk_check(const struct runtime *rt, struct err *err);

/* Return true if @path is the directory of the volumes. */
bool volumes_disk_is_at(const struct runtime *rt, const char *path);

/* Forget the recorded disk, because a user has chosen to go on with the directory as it is now. */
int volumes_disk_accept(const struct runtime *rt, struct err *err);

#endif
