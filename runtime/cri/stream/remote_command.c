/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/remote_command.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/cri/stream/client.h"
#include "runtime/cri/stream/command.h"
#include "runtime/cri/stream/terminal_size.h"
#include "runtime/cri/stream/tickets.h"
#include "runtime/cri/stream/upgrade.h"

enum {
    INPUT_BYTES = 64 << 10, /* the client is not read while more than this waits */
    FIRST_SIZE_MS = 250,    /* so that a command can start with the right size of its terminal */
};

/* Numbered as in WebSocket; the shim numbers stdout and stderr alike. */
enum channel {
    CHANNEL_STDIN,
    CHANNEL_STDOUT,
    CHANNEL_STDERR,
    CHANNEL_ERROR,
    CHANNEL_RESIZE,
    CHANNELS,
};

static const char *const stream_types[CHANNELS] = {"stdin", "stdout", "stderr", "error", "resize"};

struct session {
    struct client *client;
    const struct ticket *ticket;
    struct {
        bool wanted, open, reset;
        uint32_t stream;
    } channels[CHANNELS];
    struct command command;
    struct terminal_size size;
    bool input_ended;
};

/* --- the client's streams --------------------------------------------------------------------- */

static void send_on(struct session *s, enum channel channel, const void *data, size_t len)
{
    if (s->channels[channel].wanted && s->channels[channel].open && !s->channels[channel].reset)
        client_send(s->client, s->channels[channel].stream, data, len);
}

static void on_output(void *arg, int stream, const unsigned char *data, size_t len)
{
    struct session *s = arg;
    send_on(s, stream == 1 || s->ticket->tty ? CHANNEL_STDOUT : CHANNEL_STDERR, data, len);
}

static void end_input(struct session *s)
{
    const struct ticket *t = s->ticket;
    if (t->wants_stdin && !s->input_ended && !t->tty && (t->kind == TICKET_EXEC || t->stdin_once))
        s->command.close_input = true;
    s->input_ended = true;
}

static void on_open(struct session *s, const struct mux_event *event)
{
    struct mux *mux = s->client->mux;
    for (size_t i = 0; i < CHANNELS; i++) {
        if (!s->channels[i].open && strcmp(event->headers->type, stream_types[i]) == 0) {
            s->channels[i].open = true;
            s->channels[i].stream = event->stream;
            mux->ops->accept(mux, event->stream);
            return;
        }
    }
    mux->ops->reset(mux, event->stream);
}

static void on_data(struct session *s, enum channel channel, const struct mux_event *event)
{
    if (channel == CHANNEL_STDIN && !s->input_ended) {
        buf_append(&s->command.input, event->data, event->len);
    } else if (channel == CHANNEL_RESIZE && terminal_size_feed(&s->size, event->data, event->len)) {
        s->command.resize = true;
        s->command.rows = s->size.rows;
        s->command.columns = s->size.columns;
    }
}

static void on_event(void *arg, const struct mux_event *event)
{
    struct session *s = arg;
    if (event->kind == MUX_OPEN) {
        on_open(s, event);
        return;
    }
    for (enum channel i = 0; i < CHANNELS; i++) {
        if (!s->channels[i].open || s->channels[i].stream != event->stream)
            continue;
        s->channels[i].reset = s->channels[i].reset || event->kind == MUX_RESET;
        if (s->channels[i].wanted && event->kind == MUX_DATA)
            on_data(s, i, event);
        else if (s->channels[i].wanted && i == CHANNEL_STDIN)
            end_input(s);
    }
}

static void set_up_channels(struct session *s)
{
    const struct ticket *t = s->ticket;
    const struct stream_protocol *protocol = s->client->protocol;
    s->channels[CHANNEL_STDIN].wanted = t->wants_stdin;
    s->channels[CHANNEL_STDOUT].wanted = t->wants_stdout;
    s->channels[CHANNEL_STDERR].wanted = t->wants_stderr;
    s->channels[CHANNEL_ERROR].wanted = true;
    s->channels[CHANNEL_RESIZE].wanted = t->tty && (protocol->websocket || protocol->version >= 3);
    if (!protocol->websocket)
        return;
    for (uint32_t i = 0; i < CHANNELS; i++) {
        s->channels[i].open = true;
        s->channels[i].stream = i;
    }
    /* Clients take an empty message on the first channel that we write to as the start. */
    send_on(s,
            t->wants_stdout   ? CHANNEL_STDOUT
            : t->wants_stderr ? CHANNEL_STDERR
                              : CHANNEL_ERROR,
            "", 0);
}

static bool has_all_streams(const struct session *s)
{
    for (size_t i = 0; i < CHANNELS; i++)
        if (s->channels[i].wanted && !s->channels[i].open)
            return false;
    return true;
}

static bool has_size(const struct session *s)
{
    return !s->channels[CHANNEL_RESIZE].wanted || s->command.resize;
}

/* --- the session ------------------------------------------------------------------------------ */

/* Wait once for the client and the shim, and move what can be moved. */
static void step(struct session *s, int64_t until_ms)
{
    struct pollfd fds[CLIENT_FDS + 1];
    fds[CLIENT_FDS] = command_poll(&s->command, client_has_room(s->client));
    client_wait(s->client, fds, ARRAY_SIZE(fds), command_input_pending(&s->command) < INPUT_BYTES,
                until_ms);
    if (s->client->input_done)
        end_input(s);
    if (fds[CLIENT_FDS].revents)
        command_receive(&s->command, on_output, s);
    command_send(&s->command);
}

static bool wait_until(struct session *s, bool (*is_so)(const struct session *), int64_t ms)
{
    int64_t until_ms = clock_boot_ms() + ms;
    while (!is_so(s) && !s->client->input_done && !s->client->stopping &&
           clock_boot_ms() < until_ms) {
        client_flush(s->client);
        step(s, until_ms);
    }
    return is_so(s);
}

static int start(struct session *s, struct runtime *rt, struct err *err)
{
    const struct ticket *t = s->ticket;
    if (!wait_until(s, has_all_streams, CLIENT_OPEN_MS))
        return err_set(err, ERR_TIMEOUT,
                       "the client did not open all streams (stdin, stdout, stderr) in time");
    client_flush(s->client);
    if (t->kind == TICKET_ATTACH)
        return command_attach(&s->command, rt, t->id, err);
    wait_until(s, has_size, FIRST_SIZE_MS);
    const struct exec_spec spec = {.argv = (const char *const *)t->argv,
                                   .tty = t->tty,
                                   .stdin_open = t->wants_stdin,
                                   .rows = s->size.rows,
                                   .columns = s->size.columns};
    return command_exec(&s->command, rt, t->id, &spec, err);
}

/* True when an attached client has no reason to stay. */
static bool is_detached(const struct session *s)
{
    const struct ticket *t = s->ticket;
    if (t->kind != TICKET_ATTACH || !s->input_ended || !command_input_delivered(&s->command))
        return false;
    return s->client->gone || (s->command.has_input && (!t->stdin_once || t->tty));
}

/* How long the process may take for the next piece of what a departed client has sent. */
static int64_t grace_ms(const struct ticket *t)
{
    if (!t->wants_stdin || (t->kind == TICKET_EXEC && t->tty))
        return 0;
    /* Nobody else will end the container's input. */
    return t->stdin_once && !t->tty ? CLIENT_IDLE_MS : CLIENT_GRACE_MS;
}

static int relay(struct session *s, struct err *err)
{
    int64_t until_ms = 0;
    uint64_t taken = 0;
    while (s->command.state == COMMAND_RUNNING && !is_detached(s)) {
        if (s->client->stopping)
            return err_set(err, ERR_UNAVAILABLE, "the container runtime is shutting down");
        client_flush(s->client);
        if (s->client->gone && (until_ms == 0 || taken != s->command.taken)) {
            taken = s->command.taken;
            until_ms = clock_boot_ms() + grace_ms(s->ticket);
        }
        if (until_ms != 0 && clock_boot_ms() >= until_ms)
            return err_set(err, ERR_CANCELED, "the session was ended, because the client is gone");
        step(s, until_ms);
    }
    if (s->command.state != COMMAND_LOST)
        return 0;
    if (s->ticket->kind == TICKET_ATTACH && !s->command.welcome)
        return err_set(err, ERR_BUSY,
                       "cannot attach: too many clients are attached, or the container has exited");
    return err_set(err, ERR_FAILED,
                   "lost the connection to the process's shim (its supervisor), so its exit status "
                   "is unknown");
}

/* From version 4 on, the result is a Status object of the Kubernetes API. Before, it is a message,
 * and success is silence. */
static void send_result(struct session *s, const struct err *failure)
{
    bool is_exec = s->ticket->kind == TICKET_EXEC;
    int code = is_exec ? s->command.exit_code : 0;
    cleanup_buf struct buf message = BUF_INIT, status = BUF_INIT;
    if (failure)
        buf_printf(&message, "cannot %s container: %s", is_exec ? "execute in" : "attach to",
                   failure->msg);
    else if (code != 0)
        buf_printf(&message, "command terminated with non-zero exit code: %d", code);
    if (s->client->protocol->version < 4) {
        if (message.len > 0)
            send_on(s, CHANNEL_ERROR, message.data, message.len);
        return;
    }
    buf_printf(&status, "{\"metadata\":{},\"status\":\"%s\"", message.len ? "Failure" : "Success");
    if (message.len > 0) {
        buf_puts(&status, ",\"message\":");
        buf_put_json(&status, message.data);
    }
    if (failure)
        buf_puts(&status, ",\"reason\":\"InternalError\",\"code\":500");
    else if (code != 0)
        buf_printf(&status,
                   ",\"reason\":\"NonZeroExitCode\","
                   "\"details\":{\"causes\":[{\"reason\":\"ExitCode\",\"message\":\"%d\"}]}",
                   code);
    buf_putc(&status, '}');
    send_on(s, CHANNEL_ERROR, status.data, status.len);
}

void remote_command_serve(struct client *client, const struct ticket *ticket, struct runtime *rt)
{
    struct session s = {.client = client, .ticket = ticket};
    struct err err;
    client->on_event = on_event;
    client->arg = &s;
    set_up_channels(&s);
    bool ok = start(&s, rt, &err) == 0 && relay(&s, &err) == 0;
    send_result(&s, ok ? NULL : &err);
    command_release(&s.command);
    for (size_t i = 0; i < CHANNELS; i++)
        if (s.channels[i].open && !s.channels[i].reset)
            client->mux->ops->end(client->mux, s.channels[i].stream);
    client_finish(client);
}
