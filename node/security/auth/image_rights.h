/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_rights - which images a token that is limited to stacks may run or build on.
 *
 * An image that was built or pushed for a stack holds that stack's code (store/owner.h).
 * An image that a limited token builds gets a name with the prefix CONFINED_IMAGES, and can only be
 * used by its digest.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_IMAGE_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_IMAGE_RIGHTS_H

#include "base/record/record.h"

struct caller;
struct err;
struct spec;
struct store;

/* A copy of a caller's restrictions, so that a build can check images without the store. */
struct image_rights {
    bool is_limited; /* the caller's token is limited to stacks */
    char **denied;   /* the names of the images that belong to other stacks */
    size_t denied_n;
} RECORD(image_rights);

/* Fill @ret with the images that @caller may not use for @stack. Release @ret with
 * record_release(). */
void image_rights_read(struct store *store, const struct caller *caller, const char *stack,
                       struct image_rights *ret);

/* Return ERR_DENIED with REASON_NOT_OWNER if @rights exclude @image. Any thread may call this. */
int image_rights_check(const struct image_rights *rights, const char *image, struct err *err);

/* Return ERR_DENIED if @spec uses an image that @caller may not use. Image repositories that the
 * deployed @service of @stack already uses are always allowed. */
int image_rights_check_spec(struct store *store, const struct caller *caller, const char *stack,
                            const char *service, const struct spec *spec, struct err *err);

#endif
