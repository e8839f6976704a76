/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_newer - has a tag moved, and are there newer versions beside it? Any thread.
 *
 * A version is one to four numbers with dots, perhaps after a "v" and before a variant:
 * "1.27.3-alpine". Only tags of the same form are compared, so that one is followed by
 * "1.27.4-alpine", but not by "1.28", "1.27.4" or "1.28.0-rc1".
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_NEWER_H

#include "runtime/image/format/image_name.h"

#include <stdatomic.h>

struct runtime;

/* The newest tags whose first, second, or a later number is the first to differ; "": none. */
struct image_versions {
    char major[IMAGE_TAG_MAX + 1];
    char minor[IMAGE_TAG_MAX + 1];
    char patch[IMAGE_TAG_MAX + 1];
};

/* Note @tag in @versions if it is a newer version of @current. Pure. */
void image_versions_add(struct image_versions *versions, const char *current, const char *tag);

/* Ask the registry for newer versions of the tag of @ref; a tag that is no version has none.
 * Blocks, for two minutes at most or until @cancel is set. */
int image_newer_versions(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                         struct image_versions *ret, struct err *err);

/* Ask what the tag of @ref stands for. That is the digest of @ref if it is still the tag's, or that
 * of one of the tag's platforms. Blocks likewise. */
int image_newer_digest(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                       char ret[IMAGE_DIGEST_SIZE], struct err *err);

#endif
