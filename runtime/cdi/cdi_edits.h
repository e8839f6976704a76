/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cdi_edits - compare the container edits of a CDI file with what this machine has now.
 *
 * A file goes stale when a driver is updated or not loaded yet. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CDI_CDI_EDITS_H
#define WHERRY_RUNTIME_CDI_CDI_EDITS_H

#include <jansson.h>
#include <stdbool.h>

struct err;

/* Called with each path before it is examined, so that a watch on it misses no change. Its last
 * component may be a glob(7) pattern. With @content, what the file holds matters too. */
struct cdi_observer {
    void (*on_path)(void *arg, const char *path, bool content);
    void *arg;
};

/* Call @observer, which may be NULL. */
void cdi_observe(const struct cdi_observer *observer, const char *path, bool content);

/* Check that this machine has everything that @edits (a "containerEdits" of cdi_file.h, or NULL)
 * needs, and fill in the missing fields. Device nodes get type, major, minor, fileMode, and
 * "hostGid" if the machine has the file; bind mounts get the option that makes them one. The error
 * names what is missing or unsupported. */
int cdi_edits_complete(json_t *edits, const struct cdi_observer *observer, struct err *err);

/* True when @edits, which may be NULL, has a hook with the hookName @stage. */
bool cdi_edits_have_hook(const json_t *edits, const char *stage);

/* Append the lists of @more, which may be NULL, to those of @edits. */
void cdi_edits_append(json_t *edits, json_t *more);

#endif
