/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_fill - what the image has where a volume is mounted, as the volume's first content.
 *
 * As Docker does it: a volume that is empty gets a copy of the image's folder, with owners, modes,
 * times, links and extended attributes, and the folder's own owner and mode; so a program that does
 * not run as root may write to it.
 *
 * The volume's directory is never replaced, because other containers may have it mounted. The copy
 * is made beside it (inside it, if it is a mount), synced, and then moved in entry by entry. The
 * next call finishes a move that a power cut interrupted, so the container starts on a whole copy.
 *
 * The root is hostile: it is looked into without following links out of it. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_VOLUME_FILL_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_VOLUME_FILL_H

struct err;

/* Fill the volume at @folder with what is at @target below @root_fd. Fine when there is no such
 * folder, or something is in the volume already. */
int volume_fill(int root_fd, const char *target, const char *folder, struct err *err);

/* Finish a fill of the volume at @folder that was interrupted while it was moved in, or delete a
 * copy that was never complete. Cheap when there is neither. */
int volume_fill_finish(const char *folder, struct err *err);

/* The volume at @folder was deleted: delete what an interrupted fill left beside it. */
int volume_fill_discard(const char *folder, struct err *err);

#endif
