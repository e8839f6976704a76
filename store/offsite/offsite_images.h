/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_images - list the images and file sets that have to be backed up because no registry is
 * known to have them.
 *
 * An image is left out only when a registry resolved its name at a deploy. So the list has what was
 * built, loaded or pushed to the cluster, and also images whose origin the state does not know.
 * A pushed tag is listed even if no service uses it.
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_IMAGES_H
#define WHERRY_STORE_OFFSITE_OFFSITE_IMAGES_H

#include "base/record/record.h"

struct store;

struct offsite_image {
    char *item;      /* "sha256:HEX": its digest, or with @by_tag the hash of its name */
    char *reference; /* "NAME@DIGEST", or with @by_tag the name as the service has it */
    char *tag;       /* the name that a current service knows it by; "": none */
    char **services; /* that need it now, "shop.web"; none: only a revision or a tag has it */
    size_t services_n;
    char *stack; /* "": several stacks need it */
    /* No deploy pinned it to a digest. The name may stand for other content later, so it is saved
     * with every backup of the state, not just once. */
    bool by_tag;
    bool is_files;  /* a file set (base/fs/fileset.h) */
    bool is_unique; /* built, pushed or a file set: it is certain that no registry has it */
} RECORD(offsite_image);

/* List them, each once and sorted by item. With @stack, only what that stack needs; NULL: all. Free
 * the list with record_free_list(). */
void offsite_images_list(struct store *store, const char *stack, struct offsite_image **ret,
                         size_t *ret_n);

/* Get the one called @item. ERR_NOTFOUND: the state does not need it. */
int offsite_images_find(struct store *store, const char *item, struct offsite_image *ret);

#endif
