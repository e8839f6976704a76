/* SPDX-License-Identifier: Apache-2.0 */
/* In place of the sockets of cluster/rpc: the calls of commands, and the daemon's inbox. */
#include "world.h"

#include "cluster/rpc/client_internal.h"
#include "cluster/rpc/server.h"
#include "cluster/rpc/wire.h"

#include <sys/eventfd.h>
#include <unistd.h>
#include <uv.h>

/* --- the daemon's side ------------------------------------------------------------------------ */

struct server {
    struct server_config config;
};

struct server_call {
    struct sim_process *caller;
    int64_t life;
    int64_t number; /* of the message, which its answer repeats */
    bool local;
};

static struct server *the_server;
static uv_poll_t inbox;
static int inbox_users;

static void on_call(const struct message *m)
{
    const struct server_call handle = {&world->processes[m->from], m->life, m->number,
                                       m->number % 2 != 0};
    cleanup_of(call) struct call call = {0};
    struct err err;
    check(record_decode(&call_type, m->data, m->len, false, &call, &err) == 0);
    if (the_server)
        the_server->config.on_call(the_server->config.arg, mem_copy(&handle, sizeof(handle)), &call,
                                   handle.local);
}

static void on_inbox(uv_poll_t *poll, int status, int events)
{
    (void)poll, (void)status, (void)events;
    for (struct message *m; (m = queue_take(&me->inbox));) {
        if (m->kind == MESSAGE_CALL)
            on_call(m);
        else
            bus_on_message(m);
        message_free(m);
    }
}

void inbox_open(struct uv_loop_s *loop)
{
    if (inbox_users++ > 0)
        return;
    const int fd = eventfd(0, EFD_CLOEXEC); /* it only gives the loop something to watch */
    check(uv_poll_init(loop, &inbox, fd) == 0);
    uv_poll_start(&inbox, UV_READABLE, on_inbox);
    fiber_report_inbox(fd);
}

void inbox_close(void)
{
    if (--inbox_users > 0)
        return;
    fiber_report_inbox(-1);
    uv_close((uv_handle_t *)&inbox, NULL);
}

int server_start(const struct server_config *config, struct server **ret_server, struct err *err)
{
    (void)err;
    *ret_server = the_server = mem_alloc(1, sizeof(*the_server));
    the_server->config = *config;
    world->machines[me->machine].takes_calls = true;
    inbox_open(config->loop);
    return 0;
}

int server_listen_remote(struct server *server, const char *listen, const struct identity *identity,
                         struct err *err)
{
    (void)server, (void)listen, (void)identity, (void)err;
    world->machines[me->machine].takes_remote_calls = true;
    return 0;
}

void server_stop(struct server *server, void (*on_stopped)(void *arg), void *arg)
{
    struct machine *machine = &world->machines[me->machine];
    check(server == the_server && !on_stopped && !arg);
    machine->takes_calls = machine->takes_remote_calls = false;
    free(steal(&the_server));
    inbox_close();
}

static void answer(struct server_call *handle, enum message_kind kind, const struct buf *data)
{
    if (handle->caller->pid && handle->caller->life == handle->life)
        process_post(handle->caller, message_new(kind, handle->number, data->data, data->len));
    free(handle);
}

void server_reply(struct server_call *handle, const struct reply *reply)
{
    cleanup_buf struct buf data = BUF_INIT;
    record_encode(&reply_type, reply, &data);
    answer(handle, MESSAGE_REPLY, &data);
}

void server_hang_up(struct server_call *handle)
{
    answer(handle, MESSAGE_HANG_UP, &(struct buf){0});
}

const char *server_source(const struct server_call *handle)
{
    return handle->local ? "" : "10.0.0.200";
}

int server_socket(const struct server_call *handle)
{
    (void)handle;
    return -1;
}

/* Each call has a connection of its own, so there is none to end later. */
void server_tag(struct server_call *handle, int64_t tag)
{
    (void)handle, (void)tag;
}

void server_end_if(struct server *server, bool (*is_over)(void *arg, int64_t tag), void *arg)
{
    (void)server, (void)is_over, (void)arg;
}

/* --- a command's side ------------------------------------------------------------------------- */

struct client_unix {
    int machine;
};

struct client_nng {
    int machine;
};

static int check_listens(int machine, bool local, struct err *err)
{
    const struct machine *m = machine >= 0 ? &world->machines[machine] : NULL;
    if (m && (local ? m->takes_calls : m->takes_remote_calls))
        return 0;
    return err_set(err, ERR_UNAVAILABLE, "no daemon listens on n%d", machine + 1);
}

/* The answer to a call that has timed out may arrive during a later one. */
static bool has_answer(int64_t number)
{
    while (me->inbox.first && me->inbox.first->number != number)
        message_free(queue_take(&me->inbox));
    return me->inbox.first;
}

static int exchange(int machine, bool local, const struct call *call, int64_t deadline_ms,
                    struct buf *ret_reply, struct err *err)
{
    static int64_t calls;
    const int64_t number = 2 * ++calls + local;
    cleanup_buf struct buf data = BUF_INIT;
    fiber_sleep(1);
    if (check_listens(machine, local, err) < 0)
        return err->code;
    struct sim_process *daemon = &world->processes[machine];
    const int64_t life = daemon->life, until_ms = deadline_ms - BOOTED_MS;
    record_encode(&call_type, call, &data);
    process_post(daemon, message_new(MESSAGE_CALL, number, data.data, data.len));
    while (!has_answer(number) && daemon->pid && daemon->life == life && world->now_ms < until_ms)
        fiber_await(until_ms);
    struct message *m = queue_take(&me->inbox);
    const bool answered = m && m->kind == MESSAGE_REPLY;
    if (answered)
        buf_append(ret_reply, m->data, m->len);
    if (m)
        message_free(m);
    if (str_equal(call->verb, me->freezes_after))
        fiber_sleep(60000);
    return answered ? 0
                    : err_set(err, ERR_UNKNOWN,
                              "n%d did not answer; the request may still complete", machine + 1);
}

int client_unix_open(const char *path, struct client_unix **ret, struct err *err)
{
    (void)path;
    if (check_listens(me->machine, true, err) < 0)
        return err->code;
    *ret = mem_copy(&(struct client_unix){me->machine}, sizeof(**ret));
    return 0;
}

void client_unix_close(struct client_unix *carrier)
{
    free(carrier);
}

int client_unix_exchange(struct client_unix *carrier, const struct call *call, int64_t deadline_ms,
                         struct buf *ret_reply, struct err *err)
{
    return exchange(carrier->machine, true, call, deadline_ms, ret_reply, err);
}

int client_nng_open(const char *address, const unsigned char ca_hash[32], struct client_nng **ret,
                    struct err *err)
{
    (void)ca_hash;
    if (check_listens(machine_at(address), false, err) < 0)
        return err->code;
    *ret = mem_copy(&(struct client_nng){machine_at(address)}, sizeof(**ret));
    return 0;
}

void client_nng_close(struct client_nng *carrier)
{
    free(carrier);
}

int client_nng_exchange(struct client_nng *carrier, const struct call *call, int64_t deadline_ms,
                        struct buf *ret_reply, struct err *err)
{
    return exchange(carrier->machine, false, call, deadline_ms, ret_reply, err);
}
