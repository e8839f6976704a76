/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_copy - this node's copies of the project files that a deploy uploads, which
 * containers mount.
 *
 *     DATA_DIR/files/KEY.VERSION/data/       the files
 *                                stamp       which file set it has (files_sync.h)
 *                                users/ID    one for each container that mounts the copy
 *                                writable    some container may have written to it
 *                                written/SET a program was seen to change this version
 *
 * A "file set" is one uploaded version of the files, named by a digest (base/fs/fileset.h). A
 * "user" is a container that mounts a copy. KEY stands for the stack and the path in its Compose
 * file. Containers normally share one copy of a file set, and VERSION is the set's digest. A
 * container whose files are updated while it runs has a private copy, and VERSION is the
 * container's id. A copy is deleted with its last user, unless a program wrote to it: then the copy
 * is kept for the next container that mounts that version writable. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_COPY_H
#define WHERRY_RUNTIME_VOLUME_FILES_COPY_H

#include "runtime/image/image.h"

struct files_copy {
    const char *stack;
    const char *source; /* the path in the Compose file, such as "./html" */
    const char *digest; /* of the file set */
    const char *user;   /* the container's id */
    bool own;           /* not shared with other containers */
    bool writable;
    int64_t modified_ms;        /* the mtime to give its files, cut to whole seconds; 0: any */
    image_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Create or update the copy that @copy describes, and record that container @copy->user uses it.
 * *@ret_folder is the directory to mount; the caller frees it. */
int files_copy_take(struct runtime *rt, const struct files_copy *copy, char **ret_folder,
                    struct err *err);

/* Record @digests as the file sets that container @user has. Returns true if they differ from the
 * digests that were recorded before. */
bool files_copy_note(struct runtime *rt, const char *user, const char *digests);

/* Container @user is gone: delete the copies that nobody needs any more, large ones in the
 * background. */
void files_copy_release(struct runtime *rt, const char *user);

/* Return the folder of a copy of the set @digest in which a program changed a file, or NULL. The
 * caller frees the result. */
char *files_copy_written(struct runtime *rt, const char *stack, const char *source,
                         const char *digest);

/* Like files_copy_written(), but this also finds a copy in which the change has since been undone.
 */
char *files_copy_changed(struct runtime *rt, const struct files_copy *copy);

/* Note, durably, that the copy of @digest in @folder (from files_copy_take()) has changes. */
int files_copy_mark_changed(const char *folder, const char *digest, struct err *err);

enum {
    FILES_COPY_WATCHES = 4,
};

/* The input and the results of files_copy_check(). */
struct files_copy_check {
    int inotify_fd; /* in: gets a one-shot watch on each file, unless it is negative */
    bool exists;    /* this node has a copy */
    bool written;   /* a program has changed a copy */
    bool watched;   /* the next write will cause an inotify event */
    int watches[FILES_COPY_WATCHES]; /* the first watch descriptors */
    size_t watches_n;                /* counts all watches, so it may exceed the array */
};

/* Find out whether a program has changed a copy of @copy's stack, source and digest. If so, that is
 * noted on disk, and the copy counts as written from then on. */
void files_copy_check(struct runtime *rt, const struct files_copy *copy,
                      struct files_copy_check *check);

/* True when the inotify watch @descriptor may be one that @check added. Pure. */
bool files_copy_check_has(const struct files_copy_check *check, int descriptor);

#endif
