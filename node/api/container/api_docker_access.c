/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about how Docker's tools reach this node (cluster/api/api_docker_access.h). */
#include "base/base.h"
#include "cluster/pki/identity.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/docker_socket.h"

struct linking {
    struct api_call *call;
    char *path;
    struct err err;
};

static void work_link(void *arg)
{
    struct linking *w = arg;
    const struct daemon *d = w->call->daemon;
    docker_socket_link(d->data_dir, d->run_dir, w->path, &w->err);
}

static void done_link(void *arg)
{
    struct linking *w = arg;
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, &(struct empty){0});
    free(w->path);
    free(w);
}

void api_docker_link(struct api_call *c, const void *request)
{
    const struct docker_link_request *r = request;
    struct linking w = {.call = c, .path = str_copy(str_or_empty(r->path))};
    daemon_job(c->daemon, POOL_CALLS, work_link, done_link, mem_copy(&w, sizeof(w)));
}

void api_docker_inspect(struct api_call *c, const void *request)
{
    const struct daemon *d = c->daemon;
    const char *listen = str_or_empty(d->options.docker_tls);
    cleanup_of(docker_access) struct docker_access reply = {
        .ca = str_copy(identity_ca_cert(d->identity))};
    (void)request;
    reply.address = daemon_address_for(d, listen);
    api_reply(c, &reply);
}
