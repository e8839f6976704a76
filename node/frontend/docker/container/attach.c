/* SPDX-License-Identifier: Apache-2.0 */
/* Attaching to a container, which may start later, and the size of its terminal. */
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/docker_logs.h"
#include "node/frontend/docker/container/docker_relay.h"

enum {
    RESIZE_MS = 1000, /* a shim drops the unread messages of a client that has left */
};

struct attached {
    struct docker_relay relay;
    char container[DOCKER_ID_TEXT];
};

static struct docker_request *fork_relay(const struct docker_request *q,
                                         const struct docker_relay *relay)
{
    struct docker_request *fork = docker_request_fork(q);
    struct attached *a = docker_request_state(fork, sizeof(*a), docker_relay_release);
    a->relay = *relay;
    a->relay.on_end = docker_request_end;
    str_fill(a->container, sizeof(a->container), q->container->id);
    return fork;
}

/* Only now is the client answered: it starts the container next. */
static void on_attached(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct session_started *started = reply;
    const struct spec *spec = &q->container->spec;
    (void)arg;
    if (err)
        return docker_request_fail(q, err);
    bool tty = started->tty || spec->options.tty;
    bool once = spec->solo.stdin_once && !tty;
    struct docker_relay relay = {.tty = tty,
                                 .input = docker_request_flag(q, "stdin") &&
                                          (started->has_input || spec->options.stdin_open),
                                 .output = docker_request_flag(q, "stdout"),
                                 .errors = docker_request_flag(q, "stderr"),
                                 .closes_input = once,
                                 .ends_with_input = !once};
    if (tty)
        docker_detach_parse(docker_request_query(q, "detachKeys"), &relay.detach, NULL);
    json_auto_t *actor = docker_event_actor(q);
    docker_event(q, "container", "attach", q->container->task.stack, actor);
    struct docker_request *fork = fork_relay(q, &relay);
    docker_relay_connect(fork, q);
    docker_relay_start(fork, started);
}

static void attach(struct docker_request *q)
{
    struct docker_container *c = q->container;
    bool logs = docker_request_flag(q, "logs"), stream = docker_request_flag(q, "stream");
    bool has_run = c->task.run > 0 || c->info.run > 0;
    struct attach_request request = {.node = c->node,
                                     .container = c->local,
                                     .place = logs ? ATTACH_FROM_KEPT : ATTACH_FROM_NOW,
                                     .lossless = true};
    struct docker_detach keys;
    struct err err;
    if (docker_detach_parse(docker_request_query(q, "detachKeys"), &keys, &err) < 0) {
        docker_request_fail(q, &err);
    } else if (logs && (!stream || (has_run && !docker_request_flag(q, "stdin")))) {
        docker_logs_attached(q);
    } else if (stream) {
        docker_request_call(q, "attach.start", &request, on_attached, NULL);
    } else if (docker_request_watch(q, NULL)) {
        docker_stream_begin_output(q, c->spec.options.tty, true);
        docker_request_end(q);
    }
}

static void on_attached_to_resize(struct docker_request *q, const struct err *err,
                                  const void *reply, void *arg)
{
    const int64_t *size = arg;
    if (err && err->code == ERR_NOTFOUND)
        return docker_request_refuse(q, 409, "container %s is not running", q->container->id);
    if (err)
        return docker_request_fail(q, err);
    struct docker_request *fork = fork_relay(q, &(struct docker_relay){.outlives_client = true});
    docker_relay_resize(fork, size[0], size[1]);
    docker_request_after(fork, 0, RESIZE_MS, docker_request_end);
    docker_relay_start(fork, reply);
    docker_request_answer(q, 200, NULL);
}

static void resize(struct docker_request *q)
{
    struct docker_container *c = q->container;
    struct attach_request request = {
        .node = c->node, .container = c->local, .place = ATTACH_FROM_NOW};
    int64_t *size = docker_request_state(q, 2 * sizeof(*size), NULL);
    bool done = false;
    if (!docker_relay_read_size(q, &size[0], &size[1]))
        return;
    for (struct docker_request *fork = NULL;
         (fork = docker_stream_next_of(q, fork, docker_relay_release));) {
        const struct attached *a = fork->state;
        if (a->relay.client && str_equal(a->container, c->id) &&
            docker_stream_same_caller(q, fork)) {
            docker_relay_resize(fork, size[0], size[1]);
            done = true;
        }
    }
    if (done)
        docker_request_answer(q, 200, NULL);
    else
        docker_request_call(q, "attach.start", &request, on_attached_to_resize, size);
}

const struct docker_route docker_attach_routes[] = {
    {"POST", "/containers/{}/attach", attach, "attach.start", DOCKER_CONTAINER},
    {"POST", "/containers/{}/resize", resize, "attach.start", DOCKER_CONTAINER},
    {0},
};
