/* SPDX-License-Identifier: Apache-2.0 */
/*
 * request - one request to the Engine API, from its route to its answer.
 *
 *     handler ─► docker_call ─► callback ─► … ─┬─► docker_answer, docker_refuse, docker_fail
 *                                              └─► docker_watch ─► http_stream … ─► docker_end
 *
 * A request is over when it is answered or ended, when the client of a watched one leaves, or when
 * the daemon stops. Then @release is called and the request is freed. Its calls and timers that are
 * still under way make no callback. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_REQUEST_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_REQUEST_H

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "node/frontend/docker/common/json.h"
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
    DOCKER_UPLOAD = 2,    /* the body is not JSON: it comes to on_data of docker_watch() */
    DOCKER_ANYTIME = 4,   /* also outside a cluster, where there is no store */
};

/* A table of routes ends with an empty one. The first that matches is taken. */
struct docker_route {
    const char *method;
    const char *path; /* "/containers/{}/json"; {} may span slashes, as names of images do */
    docker_step_cb handler;
    const char *verb; /* the caller must be allowed to call this one */
    unsigned flags;
};

struct docker_request {
    struct daemon *daemon;
    struct http_request *http; /* NULL after docker_fork() */
    const struct docker_route *route;
    struct caller caller;
    bool viewer;     /* it came through the read-only socket (read_only_socket.h) */
    int version;     /* 41 for /v1.41/ */
    char *name;      /* what stood for {} */
    json_t *body;    /* an object, empty if none was sent */
    json_t *filters; /* {"label": ["a=b"]}: see filters.h */
    struct docker_container *container; /* find_container.h */

    void *state; /* the handler's */
    docker_step_cb release;

    /* Private. */
    struct docker *docker;
    struct docker_request *prev, *next;
    struct docker_wait *waits;
    struct docker_search *search;
    struct http_events events;
};

/* Give @q a zeroed state of @size bytes, which is freed after @release. That may be NULL. */
void *docker_state(struct docker_request *q, size_t size, docker_step_cb release);

/* A parameter behind the '?', or "". */
const char *docker_query(const struct docker_request *q, const char *name);

/* True unless it is missing, empty, 0, no, false or none, in any case. */
bool docker_flag(const struct docker_request *q, const char *name);

/* Answer with @json, which is taken; NULL: no body. */
void docker_answer(struct docker_request *q, int status, json_t *json);

/* Answer with @body, which is taken, of media type @type. */
void docker_answer_bytes(struct docker_request *q, int status, const char *type, struct buf *body);

/* Answer {"message": …}. */
void docker_refuse(struct docker_request *q, int status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same, with the status that fits the code of @err. */
void docker_fail(struct docker_request *q, const struct err *err);

/* As http_watch(). @events are copied, may be NULL, and get @q as their argument; q->release takes
 * the place of on_close. False: the client has left, and @q is over. */
bool docker_watch(struct docker_request *q, const struct http_events *events);

/* Send @json, which is taken, as one line of a stream. Returns as http_write(). */
bool docker_write(struct docker_request *q, json_t *json);

/* End a stream, an upgrade or a fork. */
void docker_end(struct docker_request *q);

/* Cut the connection. */
void docker_abort(struct docker_request *q);

/* A request without a client and with the rights of @q, for work that outlives @q. */
struct docker_request *docker_fork(const struct docker_request *q);

/* Either @err is set, or @reply is, a record of the API method's reply type. Both are borrowed. */
typedef void (*docker_reply_cb)(struct docker_request *q, const struct err *err, const void *reply,
                                void *arg);

/* Call @verb with the rights of @q. @request is borrowed; NULL is an empty one. @cb comes later,
 * never from inside. It may be NULL, and then this also works in q->release. */
void docker_call(struct docker_request *q, const char *verb, const void *request,
                 docker_reply_cb cb, void *arg);

/* A docker_reply_cb that answers 204, or the error. */
void docker_on_done(struct docker_request *q, const struct err *err, const void *reply, void *arg);

/* Call @cb once: when one of @tables (a set of TABLE_BIT()) changes, or after @ms (negative:
 * never). */
void docker_after(struct docker_request *q, uint64_t tables, int64_t ms, docker_step_cb cb);

#endif
