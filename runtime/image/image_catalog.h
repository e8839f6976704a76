/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_catalog - the list of image names that were pushed to the cluster, which the daemon keeps
 * up to date.
 *
 * For these names the catalog is the registry: nobody else is asked what a tag stands for, and the
 * content comes from peers. "HOST/shop:2" means "shop:2" if shop was pushed to HOST. In memory
 * only; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_CATALOG_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_CATALOG_H

#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"

struct image_candidates;

struct image_catalog_entry {
    char *name; /* normalized, with a tag or a digest */
    char *digest;
    char *architectures;
    char *host;
    int64_t pushed_ms;
};

struct image_listing {
    struct image_ref ref; /* without HOST, and with the digest */
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    int64_t pushed_ms;
};

/* Replace the catalog. @entries and their strings, none of them NULL, are taken. */
void image_catalog_set(struct runtime *rt, struct image_catalog_entry *entries, size_t n);

/* Free @n entries and their array. */
void image_catalog_free(struct image_catalog_entry *entries, size_t n);

/* Look up the digest of @ref, or else its tag. False: it was not pushed. */
bool image_catalog_find(struct runtime *rt, const struct image_ref *ref, struct image_listing *ret);

/* The same for a name that is not parsed yet. */
bool image_catalog_lookup(struct runtime *rt, const char *name, struct image_listing *ret);

/* Add to @candidates the pushed tags of the repository of @listed that are newer than its tag. */
void image_catalog_versions(struct runtime *rt, const struct image_listing *listed,
                            struct image_candidates *candidates);

/* True when this machine gave the tag of @listed to another image after the push. Blocks. */
bool image_catalog_hides(struct runtime *rt, const struct image_listing *listed);

/* Call this after the normalized @name was pushed or removed. It points the name at the pushed
 * image if that is on this node, and otherwise removes the name. Images that services and
 * containers need are kept. Blocks. */
int image_catalog_follow(struct runtime *rt, const char *name, struct err *err);

/* True when a pushed tag stands for this machine's manifest @digest, or for its index. Blocks. */
bool image_catalog_tags(struct runtime *rt, const char *digest);

/* True when this machine has the manifest @digest as one of the registry's copies, and not merely
 * because it has pulled it. Blocks. */
bool image_catalog_holds(struct runtime *rt, const char *digest);

#endif
