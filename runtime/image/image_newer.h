/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_newer - check whether a tag points to a new image, and whether newer version tags exist.
 * Any thread.
 *
 * Tags are compared as format/image_tag.h says. A "step" is the size of an update: major,
 * minor or patch. An image that was created before the running image is never newer, whatever its
 * tag. Images that give no real date are compared by their tags alone.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H

#include "runtime/image/format/image_name.h"
#include "runtime/image/format/image_tag.h"
#include "runtime/image/image.h"

#include <stdatomic.h>

struct runtime;

enum {
    IMAGE_CANDIDATES_MAX = 8, /* per step; each look-up counts against a registry's rate limit */
};

/* The highest tags for each enum image_step, in descending order and terminated by "". */
struct image_candidates {
    char tags[IMAGE_STEP_NONE][IMAGE_CANDIDATES_MAX][IMAGE_TAG_MAX + 1];
};

/* The newest tag for each step; "": none. */
struct image_versions {
    char major[IMAGE_TAG_MAX + 1];
    char minor[IMAGE_TAG_MAX + 1];
    char patch[IMAGE_TAG_MAX + 1];
    bool undecided; /* every candidate of some step was rejected, but a lower tag might qualify */
};

/* The architectures that matter to a service, as lists such as "amd64,arm64". */
struct architecture_needs {
    /* An image that lacks any of these architectures does not count as an update yet. */
    char required[IMAGE_ARCHITECTURES_SIZE];
    /* A change counts as an update only if it affects one of these architectures. */
    char possible[IMAGE_ARCHITECTURES_SIZE];
};

/* Note @tag in @candidates if it is a higher version than @current. Pure. */
void image_candidates_add(struct image_candidates *candidates, const char *current,
                          const char *tag);

/* Ask the registry for newer versions of the tag of @ref that have the architectures that @usage
 * requires. Steps larger than @largest are ignored. A tag that is not a version has no newer
 * versions. Blocks for at most two minutes per request, or until *@cancel is set. */
int image_newer_versions(struct runtime *rt, const struct image_ref *ref, enum image_step largest,
                         const struct architecture_needs *usage, const atomic_bool *cancel,
                         struct image_versions *ret, struct err *err);

/* Check the image @digest, to which the tag of @ref now points. Returns ERR_CONFLICT if it is older
 * than the image @ref. Blocks like image_newer_versions(). */
int image_newer_check_moved(struct runtime *rt, const struct image_ref *ref, const char *digest,
                            const atomic_bool *cancel, struct err *err);

/* Set *@ret to whether the image @digest, to which the tag of @ref now points, is an update for the
 * architectures in @usage. Blocks like image_newer_versions(). */
int image_newer_is_update(struct runtime *rt, const struct image_ref *ref, const char *digest,
                          const struct architecture_needs *usage, const atomic_bool *cancel,
                          bool *ret, struct err *err);

/* Ask the registry for the digest that the tag of @ref points to, and store it in @ret. If the tag
 * points to an index that contains the digest of @ref, store the digest of @ref instead. Blocks
 * like image_newer_versions(). */
int image_newer_digest(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                       char ret[IMAGE_DIGEST_SIZE], struct err *err);

/* Ask the registry for the VOLUMEs of the image with the digest of @ref, without pulling it. The
 * caller frees the *@ret_n paths and their array. Blocks until the boot time @until_ms at most. */
int image_declared_volumes(struct runtime *rt, const struct image_ref *ref,
                           const atomic_bool *cancel, int64_t until_ms, char ***ret_paths,
                           size_t *ret_n, struct err *err);

#endif
