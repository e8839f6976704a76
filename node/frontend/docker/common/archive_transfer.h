/* SPDX-License-Identifier: Apache-2.0 */
/*
 * archive_transfer - streams archives in pieces between a client and an upload on any node, and
 * runs the jobs that create or read them. The request's state begins with a struct docker_transfer.
 * A failure answers the request. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_ARCHIVE_TRANSFER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_ARCHIVE_TRANSFER_H

#include "node/frontend/docker/common/stream.h"

struct docker_transfer {
    char node[64];
    char upload[40];
    char job[40];
    char digest[DIGEST_TEXT]; /* of a job's image */

    /* Private. */
    int64_t offset;
    struct buf piece;
    bool whole;
    docker_step_cb then;
};

/* Make the body of @q an upload on the transfer's node, then call @then. @q is watched from now on.
 */
void docker_receive(struct docker_request *q, docker_step_cb then);

/* Call @verb, which begins a container.job on that node, and @then when the job has succeeded. */
void docker_container_job(struct docker_request *q, const char *verb, const void *request,
                          docker_step_cb then);

/* Answer with the archive that the job wrote. */
void docker_send_upload(struct docker_request *q);

/* For the release function: deletes the upload. */
void docker_transfer_release(struct docker_request *q);

#endif
