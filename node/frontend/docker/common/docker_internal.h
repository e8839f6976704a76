/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_internal - what the core of the Engine API shares: listeners, router, requests and their
 * waits.
 *
 * A "wait" is an API call (docker_request_call()) or a timer (docker_request_after()) whose
 * callback is still to come.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_INTERNAL_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_INTERNAL_H

#include "node/frontend/docker/common/docker_container.h"

struct docker {
    struct daemon *daemon;
    struct http *socket;
    struct http *viewer_socket;
    struct http *port; /* NULL until this node has a certificate */
    struct site *site; /* NULL: no port is wanted */
    uv_timer_t timer;
    struct docker_request *requests;
    struct task_image *images; /* docker_task_images.h */
    size_t images_n;
};

struct docker_search {
    struct docker_container *all;
    size_t n;
    size_t asked; /* nodes that have not answered yet */
    docker_list_cb listed;
    char *text;
    docker_step_cb found;
    docker_list_cb measured;
};

/* A request without rights. @r may be NULL. */
struct docker_request *docker_request_new(struct docker *docker, struct http_request *r);

/* The token in the client's certificate, or "". The caller frees it. */
char *docker_client_token(const struct http_request *r);

/* Drop the calls and timers of @q. */
void docker_waits_cancel(struct docker_request *q);

/* Drop only the calls and timers of @q whose callback is @cb or @step. */
void docker_waits_drop(struct docker_request *q, docker_reply_cb cb, docker_step_cb step);

/* Free q->search and q->container. */
void docker_find_release(struct docker_request *q);

/* For struct http_config, with a struct docker as @arg. */
void docker_on_request(void *arg, struct http_request *r);
void docker_on_viewer_request(void *arg, struct http_request *r);
bool docker_is_upload(void *arg, const struct http_request *r);

#endif
