/* SPDX-License-Identifier: Apache-2.0 */
/*
 * moment - a directory tree as it was at one moment, on any file system, while its programs go on.
 *
 * A moment is a listing of the tree (listing.h), and a shadow (shadow.h) of each file that has
 * changed since the last backup. restic reads it through a view (view.h). It does not open the
 * other files, because it finds them unchanged in its parent snapshot.
 *
 *     moment_new()
 *     moment_survey()
 *     if moment_needs_draft():   moment_begin_draft(), save the view, moment_end_draft(),
 *                                moment_survey()
 *     moment_take()
 *     save the view, and then ask for moment_flaw()
 *
 * A "draft" is a backup of the live files. It is made first if too much has changed to copy it all,
 * and then counts as the last backup.
 *
 * If restic opens a file without a shadow after all, it gets the original. Should that have
 * changed, the moment has a "flaw", as it has if a file could not be copied: it can still be read,
 * but is not of one moment. Blocking; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_MOMENT_MOMENT_H
#define WHERRY_RUNTIME_MOMENT_MOMENT_H

#include "runtime/moment/listing.h"
#include "runtime/volume/volume_capture.h"

struct moment;
struct moment_file;

#define MOMENT_ONLY_KEPT INT64_MAX

/* Everything is borrowed until the moment is freed. */
struct moment_request {
    /* The tree is @capture.from, and the shadows go into the directory @capture.to. */
    struct volume_capture capture;
    char *const *only; /* as in struct listing_request */
    size_t only_n;
    /* The last backup has the files that changed before this time of the node's clock. With
     * MOMENT_ONLY_KEPT, the moment has only the files of moment_keep(), and the rest is live. */
    int64_t since_ms;
    /* Optional. While the writers are frozen, it returns a flaw if a later pause would be better,
     * and otherwise NULL. The flaw is freed. */
    char *(*find_obstacle)(void *arg);
    void *arg;
};

/* Create a moment that has read nothing yet. */
struct moment *moment_new(const struct moment_request *request);

/* Free @moment, which may be NULL. The files of its shadows stay. Does not block. */
void moment_free(struct moment *moment);

/* Sync the tree's file systems, list the tree, and forget any flaw. */
int moment_survey(struct moment *moment, struct err *err);

/* Return the latest listing. It is borrowed until the next survey or moment_take(). */
struct listing *moment_listing(const struct moment *moment);

/* Give the file at @path a shadow even if it has not changed. */
void moment_keep(struct moment *moment, const char *path);

/* Return true if the survey has found more changed data than should be copied. */
bool moment_needs_draft(const struct moment *moment);

/* From now on, remember what is read of large files, and do not count their changes as flaws. */
void moment_begin_draft(struct moment *moment);

/* Record that the repository has the draft. */
void moment_end_draft(struct moment *moment);

/* Capture the @n surveyed trees at the same moment. Unless none of them has just changed, the
 * containers that can write to them are frozen for at most VOLUME_CAPTURE_PAUSE_MAX_MS in all.
 * Returns the longest pause. What goes wrong becomes a flaw. */
int64_t moment_take(struct runtime *rt, struct moment *const *moments, size_t n);

/* Return how long ago the moment was. */
int64_t moment_age_ms(const struct moment *moment);

/* Return why @moment is not of one moment, as a phrase, or NULL if it is. The text is borrowed. */
const char *moment_flaw(const struct moment *moment);

/* Return true if moment_take() has made a shadow of the regular file @entry at the moment itself.
 * That can be so despite a flaw in other files. */
bool moment_has(const struct moment *moment, const struct listing_entry *entry);

/* Let the regular file @entry, for which moment_has() is true, have the contents of the file @fd
 * instead. @fd is borrowed until the next survey. */
void moment_substitute(struct moment *moment, const struct listing_entry *entry, int fd);

/* Survey the tree again, and return true if it may have changed since the last survey began. */
bool moment_has_changed(struct moment *moment);

/* --- for the view ----------------------------------------------------------------------------- */

/* Return @entry as restic must see it. A file whose next change might not show in its change time
 * gets a time that it never has, so that the next backup reads it again. */
struct listing_entry moment_describe(const struct moment *moment,
                                     const struct listing_entry *entry);

/* Return true if some shadow has blocks that are only in the draft. */
bool moment_uses_draft(const struct moment *moment);

/* How to read the files of the draft. */
struct moment_draft {
    /* Return a reader of the file at @path in the draft. */
    void *(*open)(void *arg, const char *path);
    /* Read exactly @len bytes at @offset. The offsets usually grow. */
    int (*read)(void *reader, char *ret, size_t len, int64_t offset, struct err *err);
    void (*close)(void *reader);
    void *arg;
};

/* Open the regular file @entry. @draft is borrowed, and may be NULL unless moment_uses_draft().
 * Returns NULL and sets errno if it fails. */
struct moment_file *moment_open(struct moment *moment, const struct listing_entry *entry,
                                const struct moment_draft *draft);

/* Read up to @len bytes at @offset. Returns their number, or a negative error code. */
int64_t moment_read(struct moment_file *file, char *ret, size_t len, int64_t offset,
                    struct err *err);

/* Free @file, which may be NULL. */
void moment_close(struct moment_file *file);

#endif
