/* SPDX-License-Identifier: Apache-2.0 */
/*
 * buildkit - tell clients that expect BuildKit what to do instead.
 *
 * If /grpc fails, buildx silently starts a privileged BuildKit container, and `docker build` ends
 * with status 0 and no image. So the connection is accepted, and every gRPC call on it fails with
 * a message that buildx shows. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_BUILDKIT_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_BUILDKIT_H

struct docker_request;

#define DOCKER_NO_BUILDKIT                                                                         \
    "BuildKit is not supported: build with DOCKER_BUILDKIT=0, or use 'wherry image build'"

/* The handler of POST /grpc. */
void buildkit_refuse(struct docker_request *q);

#endif
