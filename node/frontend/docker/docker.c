/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/docker.h"

#include "base/fs/file.h"
#include "base/log.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/docker_task_images.h"
#include "node/frontend/web/server_name.h"
#include "node/task/docker_socket.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

enum {
    LOOK_MS = 1000, /* for a certificate, until the machine is a node */
    AGAIN_MS = 60000,
};

/* The token in it is what counts. */
static int accept_any_issuer(int verified, X509_STORE_CTX *chain)
{
    (void)verified;
    (void)chain;
    return 1;
}

static struct ssl_st *new_tls(void *arg)
{
    const struct docker *docker = arg;
    SSL *tls = server_name_new_tls(docker->site);
    check(tls && SSL_set_min_proto_version(tls, TLS1_3_VERSION) == 1);
    SSL_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, accept_any_issuer);
    SSL_set_num_tickets(tls, 0);
    return tls;
}

char *docker_client_token(const struct http_request *r)
{
    const X509 *cert = http_tls(r) ? SSL_get0_peer_certificate(http_tls(r)) : NULL;
    char token[256] = "";
    if (cert)
        X509_NAME_get_text_by_NID(X509_get_subject_name(cert), NID_description, token,
                                  sizeof(token));
    return str_copy(token);
}

static int listen_at(struct docker *docker, const char *address, struct http **ret, struct err *err)
{
    const bool tls = ret == &docker->port, viewer = ret == &docker->viewer_socket;
    struct http_config config = {.loop = &docker->daemon->loop,
                                 .listen = address,
                                 .new_tls = tls ? new_tls : NULL,
                                 .is_upload = docker_is_upload,
                                 .on_request =
                                     viewer ? docker_on_viewer_request : docker_on_request,
                                 .flat_errors = true,
                                 .arg = docker};
    return http_start(&config, ret, err);
}

static void on_timer(uv_timer_t *timer)
{
    struct docker *docker = timer->data;
    struct err err;
    if (!server_name_is_ready(docker->site))
        return;
    uv_timer_stop(timer);
    if (listen_at(docker, docker->daemon->options.docker_tls, &docker->port, &err) == 0)
        return;
    log_warn("docker", "--docker-tls: %s; trying again in a minute", err.msg);
    uv_timer_start(timer, on_timer, AGAIN_MS, LOOK_MS);
}

static int open_port(struct docker *docker, struct err *err)
{
    const struct node_options *o = &docker->daemon->options;
    /* With the names of the HTTP API, both share one certificate. */
    bool shared = o->http && !str_equal(o->http, "off") && !http_is_local_address(o->http);
    if (str_starts(o->docker_tls, "unix:") || http_check_address(o->docker_tls, err) < 0)
        return err_set(err, ERR_INVALID,
                       "invalid --docker-tls: expected an address like 0.0.0.0:2376");
    if (server_name_new(docker->daemon, shared ? o->http : "0.0.0.0:0", &docker->site, err) < 0)
        return err->code;
    server_name_use_members(docker->site);
    uv_timer_start(&docker->timer, on_timer, 0, LOOK_MS);
    return 0;
}

/* With "--run /run" our socket would take the place of Docker's. */
static int open_socket(struct docker *docker, const char *path, struct http **ret, struct err *err)
{
    cleanup_free char *address = str_printf("unix:%s", path);
    if (str_equal(path, "/run/docker.sock"))
        return err_set(err, ERR_EXISTS,
                       "cannot create the socket %s, because that path belongs to Docker: use a "
                       "separate directory for --run",
                       path);
    if (listen_at(docker, address, ret, err) < 0)
        return err->code;
    /* As for the daemon's own socket, the group root is not enough. */
    struct stat st;
    if (stat(path, &st) == 0 && st.st_gid == 0)
        chmod(path, 0600);
    return 0;
}

/* Every user of a container that mounts this socket may read through it. Its directory keeps the
 * host's users out. */
static int open_viewer_socket(struct docker *docker, const char *path, struct err *err)
{
    cleanup_free char *dir = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    if (file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    if (chmod(dir, 0700) < 0)
        return err_errno(err, errno, "chmod %s", dir);
    if (open_socket(docker, path, &docker->viewer_socket, err) < 0)
        return err->code;
    return chmod(path, 0666) < 0 ? err_errno(err, errno, "chmod %s", path) : 0;
}

int docker_start(struct daemon *d, struct err *err)
{
    struct docker *docker = mem_alloc(1, sizeof(*docker));
    cleanup_free char *path = docker_socket_path(d->run_dir);
    cleanup_free char *viewer_path = docker_socket_viewer_path(d->run_dir);
    struct err failed;
    docker->daemon = d;
    d->docker = docker;
    uv_timer_init(&d->loop, &docker->timer);
    docker->timer.data = docker;
    if (open_viewer_socket(docker, viewer_path, &failed) < 0)
        log_warn("docker", "%s", failed.msg);
    if (open_socket(docker, path, &docker->socket, &failed) < 0 ||
        docker_socket_relink(d->data_dir, d->run_dir, &failed) < 0)
        log_warn("docker", "%s", failed.msg);
    return d->options.docker_tls ? open_port(docker, err) : 0;
}

void docker_free(struct docker *docker)
{
    if (!docker)
        return;
    while (docker->requests) {
        if (docker->requests->events.on_close)
            docker_request_abort(docker->requests);
        else
            docker_request_refuse(docker->requests, 503, "this node is shutting down");
    }
    if (docker->socket)
        http_stop(docker->socket);
    if (docker->viewer_socket)
        http_stop(docker->viewer_socket);
    if (docker->port)
        http_stop(docker->port);
    if (docker->site)
        server_name_free(docker->site);
    docker_task_images_release(docker);
    uv_close((uv_handle_t *)&docker->timer, free_closed);
}
