/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_transfer - streams archives in pieces between a client and an upload on any node, and
 * runs the jobs that create or read them. An "upload" is a temporary archive on a node, whether the
 * client sent it or is going to download it.
 *
 * @q is the Docker API request (docker_request.h), and @then is its next step. q->state must begin
 * with a struct docker_transfer. On failure the client gets an error, and @then is not called. Loop
 * thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_TRANSFER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_TRANSFER_H

#include "node/frontend/docker/common/docker_stream.h"

struct docker_transfer {
    char node[64];            /* the node that has the upload and runs the job */
    char upload[40];          /* the upload's id; "" while there is none */
    char job[40];             /* the job's id */
    char digest[DIGEST_TEXT]; /* the digest of the image that the job created, if any */

    /* Private. */
    int64_t offset;
    struct buf piece;
    bool whole;
    docker_step_cb then;
};

/* Store the body of @q as an upload on the transfer's node, then call @then. This calls
 * docker_request_watch(), so @q ends if its client disconnects.
 */
void docker_transfer_receive(struct docker_request *q, docker_step_cb then);

/* Call the API method @verb with @request to start a container job on the transfer's node. Call
 * @then when the job has succeeded. */
void docker_transfer_job(struct docker_request *q, const char *verb, const void *request,
                         docker_step_cb then);

/* Answer @q with the archive that the job wrote. */
void docker_transfer_send_upload(struct docker_request *q);

/* Delete the upload and free the buffer. Call this from the release function of @q. */
void docker_transfer_release(struct docker_request *q);

#endif
