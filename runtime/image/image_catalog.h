/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_catalog - the list of image names that were pushed to the cluster, which the daemon
 * keeps up to date.
 *
 * For these names the catalog is the registry: no external registry is asked to resolve a tag, and
 * the blobs come from other nodes. "HOST/shop:2" means "shop:2" if shop was pushed to HOST. In
 * memory only; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_CATALOG_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_CATALOG_H

#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"

struct image_candidates;

struct image_catalog_entry {
    char *name; /* normalized, with a tag or a digest */
    char *digest;
    char *architectures; /* a list such as "amd64,arm64" */
    char *host;          /* the HOST that the image was pushed to */
    int64_t pushed_ms;
};

/* The result of a look-up in the catalog. */
struct image_listing {
    struct image_ref ref; /* without HOST, and with the digest */
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    int64_t pushed_ms;
};

/* Replace the catalog. Takes ownership of @entries and their strings, which must not be NULL. */
void image_catalog_set(struct runtime *rt, struct image_catalog_entry *entries, size_t n);

/* Free @n entries and their array. */
void image_catalog_free(struct image_catalog_entry *entries, size_t n);

/* Look up @ref by its digest or, if it has none, by its tag. Returns false if the image was not
 * pushed to the cluster. */
bool image_catalog_find(struct runtime *rt, const struct image_ref *ref, struct image_listing *ret);

/* Parse the image name @name, and look it up with image_catalog_find(). */
bool image_catalog_lookup(struct runtime *rt, const char *name, struct image_listing *ret);

/* Add to @candidates the pushed tags of the repository of @listed that are newer than its tag. */
void image_catalog_versions(struct runtime *rt, const struct image_listing *listed,
                            struct image_candidates *candidates);

/* True if the tag of @listed was assigned to a different image on this node after the push, so that
 * the local image hides the pushed image. Blocks. */
bool image_catalog_hides(struct runtime *rt, const struct image_listing *listed);

/* Update this node's images after the normalized @name was pushed to or removed from the cluster.
 * If the pushed image is on this node, point the name at it; otherwise remove the name. Images that
 * services and containers need are kept. Blocks. */
int image_catalog_follow(struct runtime *rt, const char *name, struct err *err);

/* True if a pushed tag points to the local manifest @digest, or to an index that contains the
 * manifest. Blocks. */
bool image_catalog_tags(struct runtime *rt, const char *digest);

/* True if this node stores the manifest @digest on behalf of the cluster's registry, and not merely
 * because the node pulled the image. Blocks. */
bool image_catalog_holds(struct runtime *rt, const char *digest);

#endif
