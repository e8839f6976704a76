/* SPDX-License-Identifier: Apache-2.0 */
/*
 * annex - room for a restore's files on the disk of a user's directory, when the node's own disk is
 * too small for them.
 *
 * An annex is the directory TOP/.wherry-restores/NAME, where TOP is the top of that disk, so files
 * can be renamed between the two. Old files stay there, and DATA_DIR/volumes has a symbolic link to
 * them, which counts as a volume.
 *
 * Other users may be able to rename what is in TOP, and a container may have TOP mounted. So an
 * annex is used only through a descriptor, and no link in it is followed. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_ANNEX_H
#define WHERRY_RUNTIME_VOLUME_ANNEX_H

struct err;

#define ANNEXES ".wherry-restores" /* backups and restores leave a directory of this name alone */

/* Return the top directory of the mount or subvolume that has @path, or would have it if it
 * existed. The result has no links, and the caller frees it. */
char *annex_top(const char *path);

/* Return the path for a new annex on the disk of @directory, whose name begins with @name. Nothing
 * is created. The caller frees it. */
char *annex_name(const char *directory, const char *name);

/* Create the annex @path, durably. */
int annex_create(const char *path, struct err *err);

/* Open the annex @path, and return the descriptor. Fails unless only root can enter it. */
int annex_open(const char *path, struct err *err);

/* Delete the annex @path with its files. A missing one is fine. */
int annex_remove(const char *path, struct err *err);

/* Make @link a link to the old files in the annex @path, durably. Does nothing if @link exists. */
int annex_link(const char *path, const char *link, struct err *err);

/* If @link is from annex_link(), return the path of its annex, which the caller frees. Otherwise
 * return NULL. */
char *annex_of_link(const char *link);

/* Open the old files of the annex @path, and return the descriptor. */
int annex_open_old(const char *path, struct err *err);

#endif
