/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_sync - keep a folder up to date with the file set (base/fs/fileset.h) that a deploy
 * sent.
 *
 * The "stamp" is a file outside the folder that records the last set that the folder received: one
 * line for the set's digest, one for its time, then the list of its files. The stamp is written
 * after each merge (files_merge.h), and the next merge starts from it, even if the old set
 * has been pruned. The list also includes the files that other Git checkouts of the project
 * deployed (files_checkout.h). The last set of each checkout is in checkouts/ beside the
 * stamp. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_SYNC_H
#define WHERRY_RUNTIME_VOLUME_FILES_SYNC_H

#include "runtime/volume/files_merge.h"

struct files_sync {
    const char *digest;
    /* When the set was deployed, or 0 if that is not known. If the stamp is newer, the sync does
     * nothing. */
    int64_t sent_ms;
    const char *checkout; /* the checkout that sent the set; may be NULL */
    const char *folder;   /* must exist */
    const char *stamp;    /* the stamp's path; its directory is created */
    /* Fill the folder only if it is empty. This is for content that was moved or restored to this
     * node, and so is newer than the set. */
    bool only_empty;
    int64_t restored_ms; /* a stamp from before this time is discarded; 0: none is */
    /* With @only_empty: existing content may be older than the set, so no stamp is written for it.
     */
    bool lacks_set;
    bool has_writers;  /* as for files_merge() */
    bool is_optional;  /* a failed merge is no error if the folder has been filled before */
    bool marks;        /* call files_merge_mark() after the merge */
    bool users_folder; /* the folder is a user's own, so it keeps its owner and mode */
    image_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Update @sync->folder to the file set @sync->digest, which is fetched if necessary. This is cheap
 * if the folder is up to date. Calls with the same stamp wait for each other. */
int files_sync(struct runtime *rt, const struct files_sync *sync, struct err *err);

/* True when the stamp at @path records the set @digest. */
bool files_stamp_is(const char *path, const char *digest);

/* Read the list in the stamp at @path. A missing or damaged stamp gives an empty set, with which a
 * merge treats every existing file as written by a program. */
void files_stamp_read(const char *path, struct fileset *ret);

/* Read the stamp at @path for a merge to the set @new of @checkout: *@ret_old gets the set that the
 * merge starts from, and *@ret_kept the files of other checkouts, which the merge leaves alone. */
void files_stamp_read_for(const char *path, const char *checkout, const struct fileset *new,
                          struct fileset *ret_old, struct fileset *ret_kept);

/* The path of the stamp of volume @name, which the caller frees. */
char *files_volume_stamp(const struct runtime *rt, const char *name);

/* Delete the stamp of volume @name, so that a new volume of this name is filled again. */
int files_volume_forget(const struct runtime *rt, const char *name, struct err *err);

/* Count the entries of the folder @path, up to @max. Returns @max if the folder cannot be read. */
size_t files_count(const char *path, size_t max);

/* Write the set @digest into the empty @folder once, without a stamp. The set is fetched if
 * necessary. */
int files_unpack(struct runtime *rt, const char *digest, const char *folder,
                 image_progress_cb progress, void *arg, struct err *err);

#endif
