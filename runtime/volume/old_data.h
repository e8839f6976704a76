/* SPDX-License-Identifier: Apache-2.0 */
/*
 * old_data - the one place for data that was replaced or left behind on this node.
 *
 * Such data is an ordinary volume that no service mounts, so users can look into it and back it up.
 * A note in DATA_DIR/volumes/.old says what it was and why it is there. Only a user deletes it.
 * A volume may be moved off a data disk that has no room for its note. That goes into
 * DATA_DIR/old-notes instead. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_OLD_DATA_H
#define WHERRY_RUNTIME_VOLUME_OLD_DATA_H

#include "base/record/record.h"

#define VOLUME_REPLACED ".replaced-" /* a name suffix, followed by a number */
#define VOLUME_OLD      ".old-"      /* the suffix for old data of a replicated volume */
#define VOLUME_FILES    ".files-"    /* the suffix for files from a container's writable layer */

struct runtime;

struct old_note {
    char *volume; /* the volume that the data came from */
    char *reason; /* for people: "replaced by backup 1f2e3d4c" */
    int64_t since_ms;
    bool was_copied; /* the data was copied to or from another node, not replaced */
    /* If set, only this path of the volume was kept, and it is stored under its base name. */
    char *entry;
    int64_t bytes; /* its size, if that was measured */
} RECORD(old_note);

/* Return an unused name for old data of @volume, which the caller frees. */
char *old_data_name(const struct runtime *rt, const char *volume);

/* Like old_data_name(), with another @suffix than VOLUME_REPLACED. */
char *old_data_name_with(const struct runtime *rt, const char *volume, const char *suffix);

/* Durably store @note for the volume @name. */
int old_data_write(const struct runtime *rt, const char *name, const struct old_note *note,
                   struct err *err);

/* Note durably that the volume @name is about to get the data of @volume, for this @reason. If the
 * two names are equal, the note says that the volume was copied to or from another node. */
int old_data_note(const struct runtime *rt, const char *name, const char *volume,
                  const char *reason, struct err *err);

/* Like old_data_note(), but @name gets only the relative path @entry of @volume. An empty @entry
 * means the whole volume. */
int old_data_note_entry(const struct runtime *rt, const char *name, const char *volume,
                        const char *entry, const char *reason, struct err *err);

/* If @name has the form VOLUME.replaced-N, VOLUME.old-N or _TASK.files-N, return its length
 * without that suffix. Otherwise return 0. Pure. */
size_t old_data_stem(const char *name);

/* Return true if @name has the last of those forms. Pure. */
bool old_data_is_of_layer(const char *name);

/* Read the note of the volume @name into @ret. If there is no note, @ret is derived from @name and
 * the directory's ctime. */
void old_data_read(const struct runtime *rt, const char *name, struct old_note *ret);

/* Delete the note of the volume @name, if it has one. */
void old_data_forget(const struct runtime *rt, const char *name);

#endif
