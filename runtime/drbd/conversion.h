/* SPDX-License-Identifier: Apache-2.0 */
/*
 * conversion - convert an ordinary volume to a replicated one or back, by copying its files in
 * passes.
 *
 *     conversion_new() → conversion_copy_ahead() ... → (the writers stop) → conversion_finish()
 *
 * The source is never changed. What has been copied ahead is known only to this process, so another
 * one has to begin again. Any call may hang while the device is frozen. Blocking; one thread at a
 * time.
 */
#ifndef WHERRY_RUNTIME_DRBD_CONVERSION_H
#define WHERRY_RUNTIME_DRBD_CONVERSION_H

#include "runtime/drbd/drbd_copy.h"

struct conversion;

enum conversion_way {
    CONVERSION_IN,  /* from the ordinary volume into a new file system on the primary copy */
    CONVERSION_OUT, /* from the mounted copy into a new directory beside its image */
};

/* Create the empty target. Fails if there is no room for it, the volume has lost its data, or a
 * standalone container uses it. */
int conversion_new(struct runtime *rt, const struct drbd_copy *copy, enum conversion_way way,
                   struct conversion **ret, struct err *err);

/* Copy for about a second while tasks write. *@ret_percent is 100 only if little is left for the
 * last pass (base/tree/tree_passes.h). */
int conversion_copy_ahead(struct conversion *conversion, int *ret_percent, struct err *err);

/* Copy the rest, durably. Fails while a container could write to the volume. After a success, the
 * conversion can only be freed. */
int conversion_finish(struct conversion *conversion, struct err *err);

/* Free @conversion, which may be NULL. Until then, the copy cannot be unmounted. */
void conversion_free(struct conversion *conversion);

/* Return true if a target is there, whether or not it is complete. */
bool conversion_has_target(const struct runtime *rt, const struct drbd_copy *copy);

/* Unmount or delete the target of a conversion that has been freed. */
int conversion_discard(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Make the finished directory of CONVERSION_OUT, if there is one, the ordinary volume. */
int conversion_install(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
