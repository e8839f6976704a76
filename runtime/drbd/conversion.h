/* SPDX-License-Identifier: Apache-2.0 */
/*
 * conversion - convert an ordinary volume to a replicated one or back, by copying its files
 * in passes.
 *
 *     conversion_new() → conversion_copy_ahead() ... → (the writers stop) → conversion_finish()
 *
 * Here @copy is this node's DRBD replica of the volume (drbd_copy.h). The "target" is the new file
 * system or directory that receives the files; the source is never changed. Progress is kept only
 * in memory, so after a restart the conversion has to begin again. Any call may hang while I/O on
 * the DRBD device is frozen. Blocking; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_DRBD_CONVERSION_H
#define WHERRY_RUNTIME_DRBD_CONVERSION_H

#include "runtime/drbd/drbd_copy.h"

struct conversion;

enum conversion_way {
    CONVERSION_IN,  /* from the ordinary volume into a new file system on the primary replica */
    CONVERSION_OUT, /* from the mounted replica into a new directory beside its disk image */
};

/* Begin a conversion, and create its empty target. Fails if there is no room for the target, if the
 * volume has lost its data, or if a standalone container uses the volume. */
int conversion_new(struct runtime *rt, const struct drbd_copy *copy, enum conversion_way way,
                   struct conversion **ret, struct err *err);

/* Copy files for about a second, while tasks may still write to the volume. Sets *@ret_percent to
 * the progress, which is 100 only if little is left for the last pass
 * (base/tree/tree_passes.h). */
int conversion_copy_ahead(struct conversion *conversion, int *ret_percent, struct err *err);

/* Copy the remaining changes, and sync them to disk. Fails if a container could still write to the
 * volume. After a success, only conversion_free() may be called. */
int conversion_finish(struct conversion *conversion, struct err *err);

/* Free @conversion, which may be NULL. The replica cannot be unmounted before this call. */
void conversion_free(struct conversion *conversion);

/* Return true if @copy has the target of a conversion, whether or not the target is complete. */
bool conversion_has_target(const struct runtime *rt, const struct drbd_copy *copy);

/* Unmount or delete the target of a conversion that has been freed. */
int conversion_discard(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* If a CONVERSION_OUT has left a finished directory, install that directory as the ordinary volume.
 */
int conversion_install(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
