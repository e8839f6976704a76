/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/docker_relay.h"

enum {
    DISCARD_MS = 100, /* between reads of output that nobody wants: it may be endless */
};

struct link {
    struct docker_request *fork; /* NULL: it has let go */
};

static void step(struct docker_request *fork);

static struct docker_request *fork_of(const struct docker_request *client)
{
    const struct link *link = client->state;
    return link->fork;
}

void docker_relay_release(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    if (r->client) {
        struct link *link = r->client->state;
        link->fork = NULL;
        docker_request_end(steal(&r->client));
    }
    if (r->session.session)
        docker_request_call(fork, "session.end", &r->session, NULL, NULL);
    session_request_cleanup(&r->session);
    buf_release(&r->pending);
}

void docker_relay_end(struct docker_request *fork, int code, const char *message)
{
    struct docker_relay *r = fork->state;
    if (message && r->client) {
        cleanup_free char *line = str_printf("wherry: %s%s", message, r->tty ? "\r\n" : "\n");
        cleanup_buf struct buf out = BUF_INIT;
        docker_stream_frame(&out, r->tty, DOCKER_STDERR, line, strlen(line));
        http_write(r->client->http, out.data, out.len);
    }
    r->ended = true;
    r->code = code;
    docker_relay_release(fork);
    r->on_end(fork);
}

static void read_again(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    r->reading = false;
    step(fork);
}

static void write_again(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    r->writing = false;
    step(fork);
}

static void show(struct docker_relay *r, struct bytes output)
{
    cleanup_buf struct buf out = BUF_INIT;
    const unsigned char *data = output.data, *piece;
    size_t len;
    while (output.len > 0) {
        int stream = shim_frames_next(&r->frames, &data, &output.len, &piece, &len);
        if (stream <= 0)
            break;
        if (stream == DOCKER_STDOUT ? r->output : r->errors)
            docker_stream_frame(&out, r->tty, stream, piece, len);
    }
    r->full = !http_write(r->client->http, out.data, out.len);
}

static void on_read(struct docker_request *fork, const struct err *err, const void *reply,
                    void *arg)
{
    const struct session_read_reply *got = reply;
    struct docker_relay *r = arg;
    if (r->ended)
        return;
    if (err && docker_stream_may_pass(err) && ++r->failures < DOCKER_RETRIES)
        return docker_request_after(fork, 0, DOCKER_RETRY_MS, read_again);
    if (err) {
        cleanup_free char *text = str_printf("lost the connection to the container: %s", err->msg);
        return docker_relay_end(fork, -1, text);
    }
    if (got->ended)
        return docker_relay_end(fork, got->has_code ? (int)got->code : -1, NULL);
    if (got->place != r->read_place) /* a gap, after which a frame begins */
        r->frames = (struct shim_frames){0};
    r->read_place = got->place + (int64_t)got->output.len;
    r->failures = 0;
    if (!r->client)
        return docker_request_after(fork, 0, DISCARD_MS, read_again);
    show(r, got->output);
    read_again(fork);
}

static void on_written(struct docker_request *fork, const struct err *err, const void *reply,
                       void *arg)
{
    const struct session_write_reply *done = reply;
    struct docker_relay *r = arg;
    if (r->ended)
        return;
    r->owes_write |= err || (done->early && !done->ended);
    if (err) /* the reader decides when to give up */
        return docker_request_after(fork, 0, DOCKER_RETRY_MS, write_again);
    size_t taken = (size_t)(done->taken - r->write_place);
    buf_consume(&r->pending, done->ended || taken > r->pending.len ? r->pending.len : taken);
    r->write_place = done->taken;
    r->input &= !done->ended;
    if (r->client)
        http_pause(r->client->http, r->pending.len >= SESSION_INPUT_MAX);
    write_again(fork);
}

static void write_input(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    size_t len = r->pending.len < SESSION_INPUT_MAX ? r->pending.len : SESSION_INPUT_MAX;
    struct session_write_request request = {.node_id = r->session.node_id,
                                            .session = r->session.session,
                                            .place = r->write_place,
                                            .input = {(unsigned char *)r->pending.data, len},
                                            .close = r->input_ended && r->closes_input &&
                                                     len == r->pending.len,
                                            .rows = r->rows,
                                            .columns = r->columns,
                                            .wait_ms = DOCKER_WAIT_MS};
    r->writing = true;
    r->owes_write = false;
    docker_request_call(fork, "session.write", &request, on_written, r);
}

static void step(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    struct session_read_request request = {r->session.node_id, r->session.session, r->read_place,
                                           DOCKER_WAIT_MS};
    if (!r->session.session)
        return;
    if (!r->writing && (r->pending.len > 0 || r->owes_write))
        write_input(fork);
    bool left = !r->client && !r->outlives_client;
    if (!r->writing && (left || (r->input_ended && r->ends_with_input)))
        return docker_relay_end(fork, -1, NULL);
    if (!r->reading && !r->full) {
        r->reading = true;
        docker_request_call(fork, "session.read", &request, on_read, r);
    }
}

/* A session that nobody asks about ends, and we do not read while the client does not. */
static void keep_alive(struct docker_request *fork)
{
    struct docker_relay *r = fork->state;
    if (r->ended)
        return;
    r->owes_write |= r->full;
    docker_request_after(fork, 0, DOCKER_WAIT_MS, keep_alive);
    step(fork);
}

void docker_relay_start(struct docker_request *fork, const struct session_started *started)
{
    struct docker_relay *r = fork->state;
    r->session = (struct session_request){started->node_id, str_copy(started->session)};
    r->read_place = started->place;
    keep_alive(fork);
}

void docker_relay_resize(struct docker_request *fork, int64_t rows, int64_t columns)
{
    struct docker_relay *r = fork->state;
    if (rows <= 0 || columns <= 0 || rows > UINT16_MAX || columns > UINT16_MAX)
        return;
    r->rows = rows;
    r->columns = columns;
    r->owes_write = true;
    docker_request_after(fork, 0, 0, step);
}

static void on_data(void *client, const void *data, size_t len)
{
    struct docker_relay *r = fork_of(client)->state;
    if (!r->input)
        return;
    if (r->detach.n == 0)
        buf_append(&r->pending, data, len);
    else if (docker_detach_scan(&r->detach, data, len, &r->pending))
        return docker_request_end(client);
    http_pause(r->client->http, r->pending.len >= SESSION_INPUT_MAX);
    step(fork_of(client));
}

static void end_input(struct docker_relay *r)
{
    r->owes_write |= r->input && r->closes_input && !r->input_ended;
    r->input_ended = r->input;
}

static void on_data_end(void *client)
{
    end_input(fork_of(client)->state);
    step(fork_of(client));
}

static void on_room(void *client)
{
    struct docker_relay *r = fork_of(client)->state;
    r->full = false;
    step(fork_of(client));
}

/* The last input of a client that has left was not taken in time. */
static void give_up(struct docker_request *fork)
{
    const struct docker_relay *r = fork->state;
    if (r->session.session)
        docker_relay_end(fork, -1, NULL);
}

static void on_client_gone(struct docker_request *client)
{
    struct docker_request *fork = fork_of(client);
    if (!fork)
        return;
    struct docker_relay *r = fork->state;
    r->client = NULL;
    r->full = false;
    end_input(r);
    docker_request_after(fork, 0, 0, step);
    if (!r->outlives_client)
        docker_request_after(fork, 0, DOCKER_WAIT_MS, give_up);
}

void docker_relay_connect(struct docker_request *fork, struct docker_request *client)
{
    struct http_events events = {
        .on_data = on_data, .on_data_end = on_data_end, .on_room = on_room};
    struct docker_relay *r = fork->state;
    struct link *link = docker_request_state(client, sizeof(*link), on_client_gone);
    link->fork = fork;
    r->client = client;
    if (docker_request_watch(client, &events))
        docker_stream_begin_output(client, r->tty, true);
}

static bool read_side(const char *text, int64_t *ret)
{
    char *end;
    *ret = strtoll(text, &end, 10);
    return *text && !*end && *ret >= 0 && *ret <= UINT16_MAX;
}

bool docker_relay_read_size(struct docker_request *q, int64_t *ret_rows, int64_t *ret_columns)
{
    if (read_side(docker_request_query(q, "h"), ret_rows) &&
        read_side(docker_request_query(q, "w"), ret_columns))
        return true;
    docker_request_refuse(
        q, 400, "invalid terminal size: h (rows) and w (columns) must be numbers from 0 to 65535");
    return false;
}
