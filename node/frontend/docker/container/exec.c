/* SPDX-License-Identifier: Apache-2.0 */
/* `docker exec`. Each command is tracked by a forked request (docker_request_fork()) on the node
 * that was called, from its creation until a few minutes after it ends. */
#include "base/digest.h"
#include "base/reason.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/container/docker_relay.h"

enum {
    KEPT_MS = 5 * 60 * 1000, /* before its start, and after its end */
    START_MS = 30000,        /* for a container that is being started */
    START_LOOK_MS = 50,
    EXECS_MAX = 1024,
    EVENT_COMMAND_MAX = 1024, /* bytes */
    STATUS_LOST = 125,
    STATUS_NOT_STARTED = 126,
    STATUS_NOT_FOUND = 127,
};

struct exec {
    struct docker_relay relay;
    char id[DOCKER_ID_TEXT];
    char container[DOCKER_ID_TEXT];
    struct exec_request request;
    bool started;
    char *stack;
    json_t *actor; /* of its events */
};

static void release(struct docker_request *fork)
{
    struct exec *e = fork->state;
    docker_relay_release(fork);
    exec_request_cleanup(&e->request);
    free(e->stack);
    json_decref(e->actor);
}

static void record_command(const struct docker_request *fork, const char *action)
{
    const struct exec *e = fork->state;
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s:", action);
    for (size_t i = 0; i < e->request.argv_n && text.len < EVENT_COMMAND_MAX; i++)
        buf_printf(&text, " %.*s", EVENT_COMMAND_MAX, e->request.argv[i]);
    json_auto_t *valid = docker_json_text(text.data); /* the cut may have split a character */
    docker_event(fork, "container", json_string_value(valid), e->stack, e->actor);
}

static void forget_unstarted(struct docker_request *fork)
{
    const struct exec *e = fork->state;
    if (!e->started)
        docker_request_end(fork);
}

static void on_end(struct docker_request *fork)
{
    struct exec *e = fork->state;
    json_object_set_new(docker_json_get(e->actor, "Attributes"), "exitCode",
                        json_sprintf("%d", e->relay.code < 0 ? STATUS_LOST : e->relay.code));
    docker_event(fork, "container", "exec_die", e->stack, e->actor);
    json_decref(steal(&e->actor)); /* the record is kept for minutes, and this is most of it */
    docker_request_after(fork, 0, KEPT_MS, docker_request_end);
}

/* At the limit the oldest one that does not run makes way. Sessions limit those that run. */
static void make_room(const struct docker_request *q)
{
    struct docker_request *oldest = NULL;
    size_t n = 0;
    for (struct docker_request *fork = NULL; (fork = docker_stream_next_of(q, fork, release));
         n++) {
        const struct exec *e = fork->state;
        if (!oldest && (!e->started || e->relay.ended))
            oldest = fork;
    }
    if (n >= EXECS_MAX && oldest)
        docker_request_end(oldest);
}

static void read_size(struct docker_request *fork, const json_t *body)
{
    const json_t *size = docker_json_get(body, "ConsoleSize");
    docker_relay_resize(fork, json_integer_value(json_array_get(size, 0)),
                        json_integer_value(json_array_get(size, 1)));
}

static void read_exec(const struct docker_request *q, struct exec *e)
{
    unsigned char raw[DIGEST_BYTES];
    const json_t *body = q->body;
    bool tty = docker_json_bool(body, "Tty");
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), e->id);
    str_fill(e->container, sizeof(e->container), q->container->id);
    e->stack = str_copy(q->container->task.stack);
    e->actor = docker_event_actor(q);
    json_object_set_new(docker_json_get(e->actor, "Attributes"), "execID", json_string(e->id));
    e->relay = (struct docker_relay){.input = docker_json_bool(body, "AttachStdin"),
                                     .output = docker_json_bool(body, "AttachStdout"),
                                     .errors = docker_json_bool(body, "AttachStderr"),
                                     .closes_input = !tty,
                                     .on_end = on_end};
    e->request =
        (struct exec_request){.node = str_copy(q->container->node),
                              .container = str_copy(q->container->local),
                              .name = str_printf("%.*s", SESSION_NAME_LEN, e->id),
                              .user = str_copy(docker_json_string(body, "User")),
                              .working_dir = str_copy(docker_json_string(body, "WorkingDir")),
                              .tty = tty,
                              .stdin_open = e->relay.input,
                              .privileged = docker_json_bool(body, "Privileged")};
    docker_json_read_strings(docker_json_get(body, "Cmd"), &e->request.argv, &e->request.argv_n);
    docker_json_read_strings(docker_json_get(body, "Env"), &e->request.environment,
                             &e->request.environment_n);
}

static void ask_state(struct docker_request *q);

static void on_state(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_list_reply *list = reply;
    const char *state = !err && list->containers_n == 1 ? list->containers[0].state : "";
    const int64_t *until_ms = arg;
    if (err && err->code != ERR_NOTFOUND)
        return docker_request_fail(q, err);
    const bool sleeps = docker_container_sleeps(q->container, state); /* the command starts it */
    if (!sleeps && !str_equal(state, "running"))
        return docker_request_refuse(q, 409, "container %s is %s", q->container->id,
                                     str_equal(state, "paused") ? "paused: unpause it first"
                                                                : "not running");
    /* A container counts as running a moment before it has a process. */
    if (!sleeps && list->containers[0].pid == 0 && clock_boot_ms() < *until_ms)
        return docker_request_after(q, 0, START_LOOK_MS, ask_state);
    struct docker_detach keys;
    struct err bad;
    if (docker_detach_parse(docker_json_string(q->body, "DetachKeys"), &keys, &bad) < 0)
        return docker_request_fail(q, &bad);
    make_room(q);
    struct docker_request *fork = docker_request_fork(q);
    struct exec *e = docker_request_state(fork, sizeof(*e), release);
    read_exec(q, e);
    if (e->request.tty)
        e->relay.detach = keys;
    if (e->request.argv_n == 0) {
        docker_request_end(fork);
        return docker_request_refuse(q, 400, "No exec command specified");
    }
    read_size(fork, q->body);
    docker_request_after(fork, 0, KEPT_MS, forget_unstarted);
    record_command(fork, "exec_create");
    docker_request_answer(q, 201, json_pack("{ss}", "Id", e->id));
}

static void ask_state(struct docker_request *q)
{
    struct container_request request = {q->container->node, q->container->local};
    docker_request_call(q, "container.list", &request, on_state, q->state);
}

static void create(struct docker_request *q)
{
    struct err err = {0};
    swarm_json_expect_strings(q->body, "Cmd", &err);
    swarm_json_expect_strings(q->body, "Env", &err);
    swarm_json_list(q->body, "Env", &err);
    swarm_json_text(q->body, "User", &err);
    swarm_json_text(q->body, "WorkingDir", &err);
    if (err.code)
        return docker_request_fail(q, &err);
    *(int64_t *)docker_request_state(q, sizeof(int64_t), NULL) = clock_boot_ms() + START_MS;
    ask_state(q);
}

/* NULL: @q was refused. */
static struct docker_request *find(struct docker_request *q)
{
    for (struct docker_request *fork = NULL; (fork = docker_stream_next_of(q, fork, release));) {
        const struct exec *e = fork->state;
        if (str_equal(e->id, q->name) && docker_stream_same_caller(q, fork))
            return fork;
    }
    docker_request_refuse(q, 404, "No such exec instance: %s", q->name);
    return NULL;
}

/* @q is the fork itself, or a client that waits only for the start. */
static void on_started(struct docker_request *q, const struct err *err, const void *reply,
                       void *fork)
{
    if (q != fork && err)
        docker_request_refuse(q, err->code == ERR_DENIED ? 403 : 500, "%s", err->msg);
    else if (q != fork)
        docker_request_answer(q, 200, NULL);
    if (!err)
        return docker_relay_start(fork, reply);
    bool missing = reason_is_missing_command(reason_of_failed_start(err));
    docker_relay_end(fork, missing ? STATUS_NOT_FOUND : STATUS_NOT_STARTED, err->msg);
}

static void start(struct docker_request *q)
{
    struct docker_request *fork = find(q);
    if (!fork)
        return;
    struct exec *e = fork->state;
    bool detach = docker_json_bool(q->body, "Detach");
    if (e->started)
        return docker_request_refuse(q, 409, "exec command %s has already been started", e->id);
    e->started = true;
    record_command(fork, "exec_start");
    read_size(fork, q->body);
    e->request.rows = e->relay.rows;
    e->request.columns = e->relay.columns;
    e->request.stdin_open &= !detach;
    e->relay.tty = docker_json_bool(q->body, "Tty");
    /* Nobody can return to a shell, so it is hung up when its client leaves. */
    e->relay.outlives_client = !e->request.tty || !e->request.stdin_open;
    if (!detach)
        docker_relay_connect(fork, q);
    docker_request_call(detach ? q : fork, "exec.start", &e->request, on_started, fork);
}

static void resize(struct docker_request *q)
{
    struct docker_request *fork = find(q);
    int64_t rows, columns;
    if (!fork || !docker_relay_read_size(q, &rows, &columns))
        return;
    docker_relay_resize(fork, rows, columns);
    docker_request_answer(q, 200, NULL);
}

static void inspect(struct docker_request *q)
{
    const struct docker_request *fork = find(q);
    if (!fork)
        return;
    const struct exec *e = fork->state;
    const struct exec_request *r = &e->request;
    const struct docker_relay *relay = &e->relay;
    json_t *code =
        relay->ended ? json_integer(relay->code < 0 ? STATUS_LOST : relay->code) : json_null();
    json_t *process =
        json_pack("{sb sb so so so}", "tty", r->tty, "privileged", r->privileged, "user",
                  docker_json_text(r->user), "entrypoint", docker_json_text(r->argv[0]),
                  "arguments", docker_json_strings(r->argv + 1, r->argv_n - 1));
    docker_request_answer(
        q, 200,
        json_pack("{ss ss sb so so sb sb sb sb ss si}", "ID", e->id, "ContainerID", e->container,
                  "Running", e->started && !relay->ended, "ExitCode", code, "ProcessConfig",
                  process, "OpenStdin", r->stdin_open, "OpenStdout", relay->output, "OpenStderr",
                  relay->errors, "CanRemove", false, "DetachKeys", "", "Pid", 0));
}

const struct docker_route docker_exec_routes[] = {
    {"POST", "/containers/{}/exec", create, "exec.start", DOCKER_CONTAINER},
    {"POST", "/exec/{}/start", start, "exec.start", 0},
    {"POST", "/exec/{}/resize", resize, "exec.start", 0},
    {"GET", "/exec/{}/json", inspect, "exec.start", 0},
    {0},
};
