/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_images - list the images and file sets that have to be backed up because no registry is
 * known to have them.
 *
 * A file set is a bundle of project files that is distributed like an image (base/fs/fileset.h). An
 * image is left out only when a registry resolved its name at a deploy. So the list has what was
 * built, loaded or pushed to the cluster, and also images whose origin the state does not know.
 * A pushed tag is listed even if no service uses it.
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_IMAGES_H
#define WHERRY_STORE_OFFSITE_OFFSITE_IMAGES_H

#include "base/record/record.h"

struct store;

struct offsite_image {
    char *item;      /* "sha256:HEX": the digest, or if @by_tag is set, the hash of the name */
    char *reference; /* "NAME@DIGEST", or if @by_tag is set, the name in the service's spec */
    char *tag;       /* the name that a current service knows it by; "": none */
    /* The services that need the image now, such as "shop.web". Empty if only an old revision or a
     * pushed tag refers to it. */
    char **services;
    size_t services_n;
    char *stack; /* the stack that needs the image; "": several stacks, or none */
    /* No deploy pinned the image to a digest. The name may stand for other content later, so the
     * image is saved with every backup of the state, not just once. */
    bool by_tag;
    bool is_files;  /* this is a file set, not an image */
    bool is_unique; /* no external registry has it, because it was built, pushed or is a file set */
} RECORD(offsite_image);

/* List the images and file sets to back up, each once and sorted by @item. If @stack is not NULL,
 * list only what that stack needs. Free the list with record_free_list(). */
void offsite_images_list(struct store *store, const char *stack, struct offsite_image **ret,
                         size_t *ret_n);

/* Get the entry of offsite_images_list() whose item is @item. Returns ERR_NOTFOUND if the list has
 * no such entry. */
int offsite_images_find(struct store *store, const char *item, struct offsite_image *ret);

#endif
