/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_stream - helpers for the streaming responses of the Engine API. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_STREAM_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_STREAM_H

#include "node/frontend/docker/common/docker_request.h"

#define DOCKER_SECOND_NS 1000000000LL

enum docker_stream {
    DOCKER_STDOUT = 1,
    DOCKER_STDERR = 2,
    DOCKER_FAILURE = 3, /* clients show it as an error of the daemon */
};

enum {
    DOCKER_WAIT_MS = 20000, /* of one call that waits for news */
    DOCKER_RETRY_MS = 1000,
    DOCKER_RETRIES = 50, /* so a stream outlives the restart of another node's daemon */
};

/* Append the @len bytes at @data to @out as output of @stream (enum docker_stream). They get
 * Docker's frame header unless @tty is set. */
void docker_stream_frame(struct buf *out, bool tty, int stream, const void *data, size_t len);

/* Send the HTTP headers for such output. Call docker_request_watch() on @q first. With @raw, the
 * connection carries raw bytes in both directions from then on. */
void docker_stream_begin_output(struct docker_request *q, bool tty, bool raw);

/* True if @err is temporary, as when a node could not be reached. */
bool docker_stream_may_pass(const struct err *err);

/* Parse "1700000000.5" or an RFC 3339 time into nanoseconds since 1970; "" gives 0. Returns false
 * if @text is invalid. */
bool docker_stream_parse_time(const char *text, int64_t *ret_ns);

/* Parse the query parameters "since" and "until" likewise. If one is invalid, answer @q with an
 * error and return false. */
bool docker_stream_read_period(struct docker_request *q, int64_t *ret_since_ns,
                               int64_t *ret_until_ns);

/* Iterate over the open requests of the server of @q whose release function is @kind. Pass NULL as
 * @after for the first, and then the previous result. Returns NULL after the last. */
struct docker_request *docker_stream_next_of(const struct docker_request *q,
                                             const struct docker_request *after,
                                             docker_step_cb kind);

/* True when both have the same rights. */
bool docker_stream_same_caller(const struct docker_request *a, const struct docker_request *b);

#endif
