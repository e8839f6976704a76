/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_request - one request to the Engine API, from its route to its answer.
 *
 *     handler ─► _call ─► callback ─► … ─┬─► _answer, _refuse or _fail
 *                                        └─► _watch ─► http_stream … ─► _end
 *
 * The Engine API is Docker's HTTP API. An "API method" or "verb" is a call of Wherry's own API,
 * which a handler makes to do the work. Handlers do not block: they continue in callbacks
 * ("steps").
 *
 * A request is over when it is answered or ended, when its client disconnects after
 * docker_request_watch(), or when the daemon stops. Then @release is called and the request is
 * freed. The callbacks of its pending calls and timers are never run. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_REQUEST_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_REQUEST_H

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "node/frontend/docker/common/docker_json.h"
#include "node/frontend/http/http.h"
#include "node/security/auth/rights.h"

#define DOCKER_ENGINE_VERSION "28.3.0" /* the release of Docker that has DOCKER_API_MAX */

enum {
    DOCKER_API_MIN = 22, /* 1.22, which the skopeo of Debian 12 insists on */
    DOCKER_API_MAX = 51,
};

struct docker_request;

typedef void (*docker_step_cb)(struct docker_request *q);

enum docker_route_flags {
    DOCKER_CONTAINER = 1, /* the path names a container: q->container is set, or 404 answered */
    DOCKER_UPLOAD =
        2, /* the body is not JSON, and is streamed to on_data of docker_request_watch() */
    DOCKER_ANYTIME = 4, /* the route also works outside a cluster, where there is no store */
};

/* A table of routes ends with an empty entry. The first route that matches is used. */
struct docker_route {
    const char *method;
    const char *path; /* "/containers/{}/json"; {} may span slashes, as names of images do */
    docker_step_cb handler;
    const char *verb; /* the API method that the client must be allowed to call */
    unsigned flags;
};

struct docker_request {
    struct daemon *daemon;
    struct http_request *http; /* NULL after docker_request_fork() */
    const struct docker_route *route;
    struct caller caller;
    bool viewer;                        /* it came through the read-only socket (docker_viewer.h) */
    int version;                        /* 41 for /v1.41/ */
    char *name;                         /* the part of the path that matched {} */
    json_t *body;                       /* an object, empty if none was sent */
    json_t *filters;                    /* {"label": ["a=b"]}: see docker_filter.h */
    struct docker_container *container; /* docker_container.h */

    void *state; /* the handler's own data; see docker_request_state() */
    docker_step_cb release;

    /* Private. */
    struct docker *docker;
    struct docker_request *prev, *next;
    struct docker_wait *waits;
    struct docker_search *search;
    struct http_events events;
};

/* Allocate @size zeroed bytes as q->state, and return them. When @q ends, @release is called,
 * unless it is NULL, and then the state is freed. */
void *docker_request_state(struct docker_request *q, size_t size, docker_step_cb release);

/* Return the query parameter @name, or "" if it is missing. */
const char *docker_request_query(const struct docker_request *q, const char *name);

/* Return true unless the query parameter @name is missing, empty, 0, no, false or none, in any
 * case. */
bool docker_request_flag(const struct docker_request *q, const char *name);

/* Answer @q with @json, or without a body if @json is NULL. Takes ownership of @json. */
void docker_request_answer(struct docker_request *q, int status, json_t *json);

/* Answer @q with @body, whose media type is @type. Takes ownership of the content of @body. */
void docker_request_answer_bytes(struct docker_request *q, int status, const char *type,
                                 struct buf *body);

/* Answer @q with @status and the formatted error text as {"message": …}. */
void docker_request_refuse(struct docker_request *q, int status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Answer @q with the message of @err, and the HTTP status that fits its code. */
void docker_request_fail(struct docker_request *q, const struct err *err);

/* Register callbacks for the connection of @q, as http_watch() does. @events is copied and may be
 * NULL. The callbacks get @q as their argument, and q->release is called instead of on_close.
 * Returns false if the client has already left; @q has then been freed. */
bool docker_request_watch(struct docker_request *q, const struct http_events *events);

/* Send @json as one line of a streamed response. Takes ownership of @json. Returns the result of
 * http_write(). */
bool docker_request_write(struct docker_request *q, json_t *json);

/* End and free @q, which is a streamed response, an upgraded connection, or from
 * docker_request_fork(). */
void docker_request_end(struct docker_request *q);

/* Close the client's connection without completing the response, and free @q. */
void docker_request_abort(struct docker_request *q);

/* Return a new request that has the rights of @q but no client, for work that outlives @q. */
struct docker_request *docker_request_fork(const struct docker_request *q);

/* Receives the result of docker_request_call(): @err on failure, or else @reply, which points to
 * the API method's reply struct. Both are borrowed. */
typedef void (*docker_reply_cb)(struct docker_request *q, const struct err *err, const void *reply,
                                void *arg);

/* Call the API method @verb with the rights of @q. @request is borrowed, and NULL means an empty
 * request. @cb is never called before this function returns. If @cb is NULL, this function may also
 * be used in q->release. */
void docker_request_call(struct docker_request *q, const char *verb, const void *request,
                         docker_reply_cb cb, void *arg);

/* A docker_reply_cb that answers 204, or the error. */
void docker_request_on_done(struct docker_request *q, const struct err *err, const void *reply,
                            void *arg);

/* Call @cb once: when one of @tables (a set of TABLE_BIT()) changes, or after @ms (negative:
 * never). */
void docker_request_after(struct docker_request *q, uint64_t tables, int64_t ms, docker_step_cb cb);

#endif
