/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_image - read what the operating system image (deploy/os/) says about itself and
 * this boot.
 *
 * It reads a few bytes from the read-only root and from /run, so the loop thread may call it.
 */
#ifndef WHERRY_NODE_COMMON_OS_IMAGE_H
#define WHERRY_NODE_COMMON_OS_IMAGE_H

#include "store/node/node_os_image.h"

/* Fill @ret_image with the version and update status of the system whose files are below @root.
 * Pass "" for the running system. Fields that are missing or invalid are left empty. Release
 * @ret_image with record_release(). */
void os_image_read(const char *root, struct node_os_image *ret_image);

/* Return true if the system below @root is on trial: it has booted an update that is not confirmed
 * yet, so a reboot would return to the previous version. */
bool os_image_is_on_trial(const char *root);

#endif
