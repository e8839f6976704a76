/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cdi_edits - compare the container edits of a CDI file with what this machine has now.
 *
 * In the Container Device Interface (CDI), "edits" are the device nodes, mounts, variables and
 * hooks that a container needs to use a device. A CDI file may not match the machine if a driver
 * was updated or is not loaded yet. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CDI_CDI_EDITS_H
#define WHERRY_RUNTIME_CDI_CDI_EDITS_H

#include <jansson.h>

struct err;

/* on_path() is called before each path is examined, so that the caller can watch the path without
 * missing a change. The last component of @path may be a glob(7) pattern. If @content is true,
 * changes to the file's content matter too. */
struct cdi_observer {
    void (*on_path)(void *arg, const char *path, bool content);
    void *arg;
};

/* Call @observer, which may be NULL. */
void cdi_observe(const struct cdi_observer *observer, const char *path, bool content);

/* Check that this machine has everything that @edits (a "containerEdits" of cdi_file.h, or NULL)
 * needs, and fill in the missing fields. Device nodes get type, major, minor, fileMode, and
 * "hostGid" if the machine has the file; bind mounts get their bind option if it is missing. The
 * error names what is missing or unsupported. */
int cdi_edits_complete(json_t *edits, const struct cdi_observer *observer, struct err *err);

/* True when @edits, which may be NULL, has a hook with the hookName @stage. */
bool cdi_edits_have_hook(const json_t *edits, const char *stage);

/* Append each list in @more to the list of the same name in @edits. @more may be NULL. */
void cdi_edits_append(json_t *edits, json_t *more);

#endif
