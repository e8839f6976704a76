/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_relay - carries the input and output of a "session", which is an exec or an attach on any
 * node (cluster/api/api_exec.h), to and from a client's raw connection.
 *
 *     client's request ◄──► fork, whose state begins with a struct docker_relay ◄──► session
 *
 * The "fork" is a request without a client, from docker_request_fork(). The session belongs to it,
 * because a command may outlive its client. If one side reads slowly, the relay stops reading from
 * the other side. Loop thread.
 *
 * Fill in the public fields of the fork's state, and call docker_relay_connect() if there
 * is a client. Call docker_relay_start() once the session exists.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_RELAY_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_RELAY_H

#include "node/frontend/docker/common/docker_stream.h"
#include "node/frontend/docker/container/docker_detach.h"
#include "runtime/shim/message.h"

struct docker_relay {
    bool tty;
    bool input, output, errors;  /* the streams that the client wants */
    bool closes_input;           /* when the client's input ends, close the process's stdin */
    bool ends_with_input;        /* when the client's input ends, end the session */
    bool outlives_client;        /* keep the session running after the client has left */
    struct docker_detach detach; /* the detach keys; zeroed if there are none */
    docker_step_cb on_end;       /* called with the fork when the relay ends; may end the fork */
    bool ended;
    int code; /* the exit status once @ended is set, or -1 if it is unknown */

    /* Private. */
    struct docker_request *client;
    struct session_request session;
    struct shim_frames frames;
    int64_t read_place, write_place;
    struct buf pending; /* input that the session has not accepted yet */
    int64_t rows, columns;
    bool input_ended;
    bool owes_write, reading, writing, full;
    int failures;
};

/* Take over the connection of @client, which has no state yet. If the client has left, its request
 * is freed before this returns. */
void docker_relay_connect(struct docker_request *fork, struct docker_request *client);

/* Begin to relay the input and output of the session that @started describes. */
void docker_relay_start(struct docker_request *fork, const struct session_started *started);

/* End the relay with exit status @code, and call on_end. The client is shown @message unless that
 * is NULL. */
void docker_relay_end(struct docker_request *fork, int code, const char *message);

/* Set the terminal's size, now or once the session has started. An invalid size is ignored. */
void docker_relay_resize(struct docker_request *fork, int64_t rows, int64_t columns);

/* End the client's request and the session, and free the buffers. Call it from the release function
 * of @fork. */
void docker_relay_release(struct docker_request *fork);

/* Read the terminal's size from the query parameters h and w. If they are invalid, answer @q with
 * an error and return false. */
bool docker_relay_read_size(struct docker_request *q, int64_t *ret_rows, int64_t *ret_columns);

#endif
