/* SPDX-License-Identifier: Apache-2.0 */
/*
 * old_data - the one place for data that was replaced or left behind on this node.
 *
 * Such data is an ordinary volume that no service mounts, so users can look into it and back it up.
 * A note in DATA_DIR/volumes/.old says what it was and why it is there. Only a user deletes it.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_OLD_DATA_H
#define WHERRY_RUNTIME_VOLUME_OLD_DATA_H

#include "base/record/record.h"

#define VOLUME_REPLACED ".replaced-" /* and a number */
#define VOLUME_OLD      ".old-"      /* likewise, of a volume with two copies */

struct runtime;

struct old_note {
    char *volume; /* whose data it was */
    char *reason; /* for people: "replaced by backup 1f2e3d4c" */
    int64_t since_ms;
    bool was_copied; /* it was copied to or from another node, not replaced */
    /* If set, only this path of the volume was kept, under its last component. */
    char *entry;
} RECORD(old_note);

/* Return an unused name for old data of @volume, which the caller frees. */
char *old_data_name(const struct runtime *rt, const char *volume);

/* Note durably that the volume @name is about to get the data of @volume, for this @reason. If the
 * two names are equal, it has been copied to or from another node. */
int old_data_note(const struct runtime *rt, const char *name, const char *volume,
                  const char *reason, struct err *err);

/* As old_data_note(), if @name gets only the relative path @entry of @volume. "" stands for all. */
int old_data_note_entry(const struct runtime *rt, const char *name, const char *volume,
                        const char *entry, const char *reason, struct err *err);

/* If @name has one of the forms in which any release keeps old data, return the length of the name
 * that it was made from. Otherwise return 0. Pure. */
size_t old_data_stem(const char *name);

/* Fill @ret for the volume @name. Without a note, it says what the name and the directory tell. */
void old_data_read(const struct runtime *rt, const char *name, struct old_note *ret);

/* Delete the note of the volume @name, if it has one. */
void old_data_forget(const struct runtime *rt, const char *name);

#endif
