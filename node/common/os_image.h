/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_image - read what the operating system image (deploy/os/) says about itself and this boot.
 *
 * It reads a few bytes from the read-only root and from /run, so the loop thread may call it.
 */
#ifndef WHERRY_NODE_COMMON_OS_IMAGE_H
#define WHERRY_NODE_COMMON_OS_IMAGE_H

#include "store/node/node_os_image.h"

/* Describe the system whose files are below @root, which is "" for the running one. What is missing
 * or invalid is left empty. Release @ret_image with record_release(). */
void os_image_read(const char *root, struct node_os_image *ret_image);

/* True while the system below @root is booted on trial. */
bool os_image_is_on_trial(const char *root);

#endif
