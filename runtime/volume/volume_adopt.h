/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_adopt - turn a directory of a container that does not run into a volume.
 *
 * A volume appears whole, by a rename, or not at all, and every call may be repeated after a crash.
 * What was in the volume before is kept as NAME.replaced-N. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_ADOPT_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_ADOPT_H

#include "runtime/volume/old_data.h"

struct err;
struct runtime;

/* Rename the directory @path, which is among the volumes, to volume @name. Fine if it is gone. */
int volume_adopt_directory(struct runtime *rt, const char *path, const char *name, struct err *err);

/* Make volume @name of what container @id has at @target, which may be moved out of its writable
 * layer. Does nothing if the container never wrote there. */
int volume_adopt_layer(struct runtime *rt, const char *id, const char *target, const char *name,
                       struct err *err);

/* Fill the volume at @path, if it is empty, with what container @id has at @target. For containers
 * with a user namespace, whose start does not do that. */
int volume_fill_from(struct runtime *rt, const char *id, const char *target, const char *path,
                     struct err *err);

#endif
