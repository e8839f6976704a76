/* SPDX-License-Identifier: Apache-2.0 */
/* The ping and version requests, which clients send first. */
#include "node/frontend/docker/common/routes.h"

#include <sys/utsname.h>

static void ping(struct docker_request *q)
{
    struct buf body = BUF_INIT;
    buf_puts(&body, "OK");
    http_add_header(q->http, "Builder-Version", "1");
    http_add_header(q->http, "Swarm", q->daemon->waiters ? "active/manager" : "inactive");
    docker_request_answer_bytes(q, 200, "text/plain; charset=utf-8", &body);
}

/* Tools compare Version with Docker's releases, so ours is a component. */
static void version(struct docker_request *q)
{
    cleanup_of(node) struct node self = {0};
    struct utsname machine;
    uname(&machine);
    daemon_describe(q->daemon, &self);
    json_t *details = json_pack(
        "{so so ss ss ss ss ss ss}", "ApiVersion", json_sprintf("1.%d", DOCKER_API_MAX),
        "MinAPIVersion", json_sprintf("1.%d", DOCKER_API_MIN), "Os", "linux", "Arch", self.arch,
        "KernelVersion", machine.release, "GitCommit", "", "GoVersion", "", "BuildTime", "");
    json_t *all =
        json_pack("{ss s{so} s[{ss ss so} {ss ss s{}}]}", "Version", DOCKER_ENGINE_VERSION,
                  "Platform", "Name", json_sprintf("Wherry %s", self.version), "Components", "Name",
                  "Engine", "Version", DOCKER_ENGINE_VERSION, "Details", details, "Name", "Wherry",
                  "Version", self.version, "Details");
    json_object_update(all, details);
    docker_request_answer(q, 200, all);
}

const struct docker_route docker_version_routes[] = {
    {"GET", "/_ping", ping, "cluster.status", DOCKER_ANYTIME},
    {"HEAD", "/_ping", ping, "cluster.status", DOCKER_ANYTIME},
    {"GET", "/version", version, "cluster.status", DOCKER_ANYTIME},
    {0},
};
