/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import - `docker import`: an image from a tar archive of a root file system. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_IMPORT_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_IMPORT_H

struct docker_request;

/* The handler of POST /images/create with fromSrc. */
void docker_import(struct docker_request *q);

#endif
