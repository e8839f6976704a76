/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tarball - files of a container as a tar archive, and an archive into a container.
 *
 * Both sides are strangers': the files may change under us, the archive may say anything. So it is
 * done here, confined, with nothing in reach but the tree at descriptor 3 and the archive at
 * descriptor 4. The tree is a copy of the container's mounts on which devices cannot be opened, and
 * every path is resolved in it by openat2(RESOLVE_IN_ROOT): whatever its links say, and however
 * they change meanwhile, they lead inside.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_UNPACK_TARBALL_H
#define WHERRY_RUNTIME_IMAGE_HELPER_UNPACK_TARBALL_H

#include <stdbool.h>
#include <stdint.h>

struct err;

enum {
    TARBALL_TREE_FD = 3,
    TARBALL_ARCHIVE_FD = 4,
};

/* Before the confinement: have the tree at descriptor 3. With @root that is the /proc/PID of the
 * container's first process and @root the path of its root from there, of which all mounts are
 * copied; else (NULL) a detached mount (open_tree(2)). @first_id: of the range that the container's
 * user namespace has; 0: it has none. Archives have owners as the container sees them. Without
 * @mounts only the root itself is copied. */
int tarball_open_tree(const char *root, bool mounts, uint32_t first_id, struct err *err);

/* Say what is at @path: a line "look" with "KIND PARENT MODE SIZE LINK". With @time,
 * one "time" with the seconds of its last change too. */
int tarball_look(const char *path, bool time, struct err *err);

/* Write @path with all below it, under @name (NULL: its last name), to the archive. */
int tarball_out(const char *path, const char *name, int64_t max_bytes, struct err *err);

/* Write the tree, the writable layer of an overlay, as a layer of an image. */
int tarball_layer(int64_t max_bytes, struct err *err);

/* Let tarball_in() give files to these ids instead of 0:0. */
void tarball_set_owner(int64_t uid, int64_t gid);

/* Read the whole archive, and fail if it is invalid, cut off or too large for tarball_in(). */
int tarball_check(int64_t max_bytes, struct err *err);

/* Convert the archive to items (base/tree/tree_item.h). Descriptor 3 is a file in place of a tree:
 * about a MiB at a time is written to it, and then the question "items" is asked. */
int tarball_items(struct err *err);

/* Unpack the archive into the folder @path, which exists. @owners: keep the archive's, else all is
 * 0:0; @root: the folder itself takes what the archive says of it. What is a folder stays one;
 * devices are refused. */
int tarball_in(const char *path, bool owners, bool root, int64_t max_bytes, struct err *err);

#endif
