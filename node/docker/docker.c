/* SPDX-License-Identifier: Apache-2.0 */
#include "node/docker/docker.h"

#include "base/log.h"
#include "node/docker/internal.h"

int docker_start(struct daemon *d, struct err *err)
{
    struct docker *docker = mem_alloc(1, sizeof(*docker));
    cleanup_free char *listen = str_printf("unix:%s/docker.sock", d->run_dir);
    struct http_config config = {.loop = &d->loop,
                                 .listen = listen,
                                 .is_upload = docker_is_upload,
                                 .on_request = docker_on_request,
                                 .flat_errors = true,
                                 .patience_ms = 3600 * 1000, /* for `docker logs | less` */
                                 .arg = docker};
    struct err failed;
    (void)err;
    docker->daemon = d;
    d->docker = docker;
    if (http_start(&config, &docker->socket, &failed) < 0)
        log_warn("docker", "Docker's tools cannot call this member: %s", failed.msg);
    return 0;
}

void docker_free(struct docker *docker)
{
    if (!docker)
        return;
    while (docker->requests) {
        if (docker->requests->events.on_close)
            docker_abort(docker->requests);
        else
            docker_refuse(docker->requests, 503, "this member is stopping");
    }
    if (docker->socket)
        http_stop(docker->socket);
    free(docker);
}
