/* SPDX-License-Identifier: Apache-2.0 */
/* Answers requests for Docker features that Wherry lacks, and says what to use instead. */
#include "node/frontend/docker/common/routes.h"

static void no_plugins(struct docker_request *q)
{
    docker_request_answer(q, 200, json_array());
}

static void plugins(struct docker_request *q)
{
    docker_request_refuse(
        q, str_equal(http_method(q->http), "GET") ? 404 : 501,
        "plugins are not supported: networking, NFS volumes and logging are built in");
}

static void checkpoints(struct docker_request *q)
{
    docker_request_refuse(
        q, 501,
        "checkpoints are not supported through this API: use 'wherry container checkpoint'");
}

static void websocket(struct docker_request *q)
{
    docker_request_refuse(
        q, 501, "attaching over WebSocket is not supported: use POST /containers/ID/attach");
}

const struct docker_route docker_missing_routes[] = {
    {"GET", "/plugins", no_plugins, "cluster.status", DOCKER_ANYTIME},
    {NULL, "/plugins/{}", plugins, "cluster.status", DOCKER_ANYTIME | DOCKER_UPLOAD},
    {NULL, "/containers/{}/checkpoints", checkpoints, "cluster.status", DOCKER_ANYTIME},
    {"GET", "/containers/{}/attach/ws", websocket, "cluster.status", DOCKER_ANYTIME},
    {0},
};
