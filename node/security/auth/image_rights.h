/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_rights - which images a token that is limited to stacks may run or build on.
 *
 * An image that was built or pushed for a stack holds that stack's code (store/resource_owner.h).
 * What a limited token builds is listed below CONFINED_IMAGES, and is only ever used by its digest.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_IMAGE_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_IMAGE_RIGHTS_H

#include "base/record/record.h"

struct caller;
struct err;
struct spec;
struct store;

/* What a build needs to know, so that it can ask without the store. */
struct image_rights {
    bool is_limited;
    char **denied; /* kept names of images */
    size_t denied_n;
} RECORD(image_rights);

/* Fill @ret with what @caller may not use for @stack. Release it with record_release(). */
void image_rights_read(struct store *store, const struct caller *caller, const char *stack,
                       struct image_rights *ret);

/* Return ERR_DENIED with REASON_NOT_OWNER if @rights exclude @image. Any thread may call this. */
int image_rights_check(const struct image_rights *rights, const char *image, struct err *err);

/* Check the images of @spec, except for the repositories that @service of @stack has already. */
int image_rights_check_spec(struct store *store, const struct caller *caller, const char *stack,
                            const char *service, const struct spec *spec, struct err *err);

#endif
