/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_import - `docker import`: creates an image from a tar archive of a root file system. Loop
 * thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_IMPORT_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_IMPORT_H

struct docker_request;

/* Handle POST /images/create with the parameter fromSrc, which is "-" if the archive is the
 * request's body. The parameters repo and tag name the image. This answers @q, now or later, also
 * on failure. */
void docker_import(struct docker_request *q);

#endif
