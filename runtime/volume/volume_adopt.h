/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_adopt - turn a directory of a stopped container into a volume.
 *
 * A volume appears whole, by a rename, or not at all, and every call may be repeated after a crash.
 * What was in the volume before is kept as NAME.replaced-N. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_ADOPT_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_ADOPT_H

#include "runtime/volume/old_data.h"

struct err;
struct runtime;

/* Rename the directory @path, which is in DATA_DIR/volumes, to volume @name. It is not an error if
 * @path no longer exists. */
int volume_adopt_directory(struct runtime *rt, const char *path, const char *name, struct err *err);

/* Create volume @name as a copy of the open directory @from. */
int volume_adopt_copy(struct runtime *rt, int from, const char *name, struct err *err);

/* Create volume @name from the files that container @id has at the path @target. The files may be
 * moved out of the container's writable layer. Does nothing if the container never wrote there. */
int volume_adopt_layer(struct runtime *rt, const char *id, const char *target, const char *name,
                       struct err *err);

/* Fill the volume at @path, if it is empty, with what container @id has at @target. This is for
 * containers with a user namespace, whose volumes are not filled when they start. */
int volume_fill_from(struct runtime *rt, const char *id, const char *target, const char *path,
                     struct err *err);

#endif
