/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_sync - keep a folder up to date with the file set (base/fs/fileset.h) that a deploy sent.
 *
 * A stamp outside the folder records the set that it got last: a line each for its digest and its
 * time, then the list. It is written after the merge (files_merge.h), and is what the next merge
 * starts from, also when the old set has long been pruned. The list also keeps the files of
 * other checkouts (files_checkout.h), whose last sets are in checkouts/ beside the stamp. Blocking;
 * any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_SYNC_H
#define WHERRY_RUNTIME_VOLUME_FILES_SYNC_H

#include "runtime/volume/files_merge.h"

struct files_sync {
    const char *digest;
    int64_t sent_ms;      /* a job that comes late with an older set does nothing; 0: not known */
    const char *checkout; /* that sent the set; may be NULL */
    const char *folder;   /* must exist */
    const char *stamp;    /* its path; the folder of it is made */
    /* The content was moved or restored to here, so it is newer than the set. Only an empty folder
     * is filled. */
    bool only_empty;
    int64_t restored_ms; /* an older stamp does not describe the folder's content; 0: any does */
    bool lacks_set;      /* with @only_empty: the content may be older than the set after all */
    bool marks;          /* see files_mark() */
    bool users_folder;   /* the folder itself keeps its owner and mode */
    image_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Bring the folder to the set, which is fetched if need be. Cheap when it is up to date. Calls with
 * the same stamp wait for each other. */
int files_sync(struct runtime *rt, const struct files_sync *sync, struct err *err);

/* True when the stamp at @path records the set @digest. */
bool files_stamp_is(const char *path, const char *digest);

/* Read the list in the stamp at @path. A missing or damaged stamp gives an empty set, with which a
 * merge takes every file for a program's. */
void files_stamp_read(const char *path, struct fileset *ret);

/* Read the stamp at @path for a merge to the set @new of @checkout: *@ret_old is where that merge
 * starts from, and *@ret_kept is what it leaves alone. */
void files_stamp_read_for(const char *path, const char *checkout, const struct fileset *new,
                          struct fileset *ret_old, struct fileset *ret_kept);

/* The path of the stamp of volume @name, which the caller frees. */
char *files_volume_stamp(const struct runtime *rt, const char *name);

/* Delete that stamp, so that a new volume of this name is filled again. */
int files_volume_forget(const struct runtime *rt, const char *name, struct err *err);

/* How many entries the folder @path has, counted up to @max; @max if it cannot be read. */
size_t files_count(const char *path, size_t max);

/* Write the set @digest into the empty @folder once, without a stamp. It is fetched if need be. */
int files_unpack(struct runtime *rt, const char *digest, const char *folder,
                 image_progress_cb progress, void *arg, struct err *err);

#endif
