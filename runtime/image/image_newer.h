/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_newer - check whether a tag points to a new image, and whether newer version tags exist.
 * Any thread.
 *
 * Tags are compared as format/image_tag_version.h says. An image that was created before the
 * running one is never newer, whatever its tag. Images that give no real date are compared by their
 * tags alone.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H

#include "runtime/image/format/image_name.h"
#include "runtime/image/format/image_tag_version.h"
#include "runtime/image/image.h"

#include <stdatomic.h>

struct runtime;

enum {
    IMAGE_CANDIDATES_MAX = 8, /* for each step: reading a date counts against a registry's limit */
};

/* For each enum image_step the highest tags, in descending order and ended by "". */
struct image_candidates {
    char tags[IMAGE_STEP_NONE][IMAGE_CANDIDATES_MAX][IMAGE_TAG_MAX + 1];
};

/* The newest tag for each step; "": none. */
struct image_versions {
    char major[IMAGE_TAG_MAX + 1];
    char minor[IMAGE_TAG_MAX + 1];
    char patch[IMAGE_TAG_MAX + 1];
    bool undecided; /* all candidates of a step were older images, and there may be more */
};

/* The architectures that matter to a service, as lists such as "amd64,arm64". */
struct image_usage {
    char required[IMAGE_ARCHITECTURES_SIZE]; /* an image that lacks one is not an update yet */
    char possible[IMAGE_ARCHITECTURES_SIZE]; /* a change for any other is not an update */
};

/* Note @tag in @candidates if it is a higher version than @current. Pure. */
void image_candidates_add(struct image_candidates *candidates, const char *current,
                          const char *tag);

/* Ask the registry for newer versions of the tag of @ref, up to a step of @largest, that have
 * what @usage requires. A tag that is not a version has none. Blocks, for two minutes a request at
 * most or until @cancel is set. */
int image_newer_versions(struct runtime *rt, const struct image_ref *ref, enum image_step largest,
                         const struct image_usage *usage, const atomic_bool *cancel,
                         struct image_versions *ret, struct err *err);

/* The tag of @ref has moved to @digest. ERR_CONFLICT when that image is older. Blocks likewise. */
int image_newer_check_moved(struct runtime *rt, const struct image_ref *ref, const char *digest,
                            const atomic_bool *cancel, struct err *err);

/* The tag of @ref has moved to @digest. Is that an update for @usage? Blocks likewise. */
int image_newer_is_update(struct runtime *rt, const struct image_ref *ref, const char *digest,
                          const struct image_usage *usage, const atomic_bool *cancel, bool *ret,
                          struct err *err);

/* Ask what the tag of @ref stands for. That is the digest of @ref if it is still the tag's, or that
 * of one of the tag's platforms. Blocks likewise. */
int image_newer_digest(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                       char ret[IMAGE_DIGEST_SIZE], struct err *err);

#endif
