/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stats/cadvisor_labels.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/grpc/grpc_socket.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/cri/stream/upgrade.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#define CONTAINERS "/containers/"

enum {
    CLIENT_TIMEOUT_S = 2,
    RETRY_US = 100000,
};

struct cadvisor_labels {
    struct cri *cri;
    struct grpc_socket listener;
    pthread_t thread;
};

static void put_field(struct buf *out, const char *name, const char *value)
{
    if (out->data[out->len - 1] != '{')
        buf_putc(out, ',');
    buf_put_json(out, name);
    buf_putc(out, ':');
    buf_put_json(out, value);
}

static void describe(const struct cri_container *container, struct buf *out)
{
    const CRI(ContainerConfig) *config = container->config;
    const CRI(PodSandboxMetadata) *pod = container->sandbox->config->metadata;
    const char *restarts = CRI_MAP_GET(config, annotations, "io.kubernetes.container.restartCount");
    cleanup_free char *name = str_printf("k8s_%s_%s_%s_%s_%u", config->metadata->name, pod->name,
                                         pod->namespace_, pod->uid, config->metadata->attempt);
    buf_printf(out, "{\"pid\":%d", (int)cri_container_status(container).pid);
    put_field(out, "name", name);
    put_field(out, "image",
              *config->image->user_specified_image ? config->image->user_specified_image
                                                   : config->image->image);
    buf_puts(out, ",\"labels\":{");
    for (size_t i = 0; i < config->n_labels; i++)
        put_field(out, config->labels[i]->key, config->labels[i]->value);
    buf_puts(out, "},\"annotations\":{");
    if (restarts)
        put_field(out, "io.kubernetes.container.restartCount", restarts);
    buf_puts(out, "}}");
}

static void answer(struct cri *cri, const char *path, struct buf *out)
{
    cleanup_container struct cri_container *container = NULL;
    cleanup_buf struct buf body = BUF_INIT;
    if (str_equal(path, "/info")) /* without a storage driver, cAdvisor measures no files */
        buf_puts(&body, "{}");
    else if (str_starts(path, CONTAINERS) &&
             cri_container_find(cri->pods, path + strlen(CONTAINERS), &container, NULL) == 0)
        describe(container, &body);
    if (body.len == 0)
        upgrade_refuse("404 Not Found", "no such container", out);
    else
        buf_printf(out,
                   "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n"
                   "Connection: close\r\n\r\n%s",
                   body.len, body.data);
}

/* Only root can connect, so a slow client may keep the others waiting. */
static void serve_client(struct cri *cri, int fd)
{
    const struct timeval timeout = {.tv_sec = CLIENT_TIMEOUT_S};
    struct upgrade *request = upgrade_new();
    cleanup_buf struct buf out = BUF_INIT;
    char data[1024];
    size_t used;
    int rv = 0;
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    for (ssize_t n; rv == 0 && (n = read(fd, data, sizeof(data))) > 0;)
        rv = upgrade_feed(request, data, (size_t)n, &used);
    if (rv == 1)
        answer(cri, upgrade_path(request), &out);
    else
        upgrade_refuse("400 Bad Request", "this socket is for cAdvisor, and does not serve the CRI",
                       &out);
    fd_write_all(fd, out.data, out.len);
    upgrade_free(request);
}

static void *serve(void *arg)
{
    const struct cadvisor_labels *labels = arg;
    struct pollfd listener = {.fd = labels->listener.fd, .events = POLLIN};
    while (poll(&listener, 1, -1) < 0 || !(listener.revents & POLLHUP)) {
        cleanup_close int fd = accept4(listener.fd, NULL, NULL, SOCK_CLOEXEC);
        if (fd >= 0)
            serve_client(labels->cri, fd);
        else if (errno != EAGAIN) /* out of descriptors */
            usleep(RETRY_US);
    }
    return NULL;
}

struct cadvisor_labels *cadvisor_labels_start(struct cri *cri)
{
    const char *path = cri->options.cadvisor_socket;
    struct err err;
    if (str_equal(path, "off"))
        return NULL;
    cleanup_free struct cadvisor_labels *labels = mem_alloc(1, sizeof(*labels));
    labels->cri = cri;
    if (grpc_socket_bind(&labels->listener, path, &err) == 0) {
        const int errnum = listen(labels->listener.fd, SOMAXCONN) < 0
                               ? errno
                               : pthread_create(&labels->thread, NULL, serve, labels);
        if (errnum == 0)
            return steal(&labels);
        err_errno(&err, errnum, "listen on %s", path);
        grpc_socket_release(&labels->listener);
    }
    log_warn("cri", "/metrics/cadvisor will have no labels for containers: %s",
             err.code == ERR_BUSY ? "another program, probably CRI-O, has its socket" : err.msg);
    return NULL;
}

void cadvisor_labels_stop(struct cadvisor_labels *labels)
{
    if (!labels)
        return;
    shutdown(labels->listener.fd, SHUT_RDWR);
    pthread_join(labels->thread, NULL);
    grpc_socket_release(&labels->listener);
    free(labels);
}
