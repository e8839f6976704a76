/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/relays.h"

#include "base/base.h"
#include "base/digest.h"
#include "cli/common/cli.h"
#include "cli/common/line.h"
#include "cli/text/terminal.h"
#include "cluster/rpc/client.h"

#include <poll.h>
#include <pthread.h>

enum {
    WAIT_MS = 20000,
    ANSWER_MS = 20000,      /* above the wait */
    SEND_BYTES = 512 << 10, /* in one call */
    SEND_LEAST = 8 << 10,   /* … of each relay that has so much */
};

struct relays {
    const struct cli *cli;
    char *title;
    char tunnel[PORT_NAME_LEN + 1];
    pthread_mutex_t lock; /* over all that follows */
    pthread_cond_t news;
    int64_t node_id;
    struct relay *list;
    size_t watched; /* the first so many were there at relays_watch() */
    bool wake;      /* the call that reads is to ask anew */
    bool lost;
    bool retired;
    int threads;
};

static bool never(void *arg)
{
    (void)arg;
    return false;
}

static struct relay *find(const struct relays *all, int64_t number)
{
    for (struct relay *r = all->list; r; r = r->next)
        if (r->number == number)
            return r;
    return NULL;
}

/* The calls end for good: so do the connections. */
static void lose(struct relays *all, const struct err *err)
{
    bool any = false;
    for (struct relay *r = all->list; r; r = r->next) {
        any = any || !r->gone;
        relay_break(r);
    }
    if (any && !all->lost)
        cli_warn("connections to %s were lost: %s", all->title, err->msg);
    all->lost = true;
}

/* Both threads end then. */
static bool is_done(const struct relays *all)
{
    return all->retired && !all->list;
}

static void end_thread(struct relays *all, struct line *line)
{
    all->threads--;
    pthread_mutex_unlock(&all->lock);
    line_close(line);
    terminal_wake();
}

/* --- from there --------------------------------------------------------------------------------
 */

static bool has_halves(const struct relays *all)
{
    for (const struct relay *r = all->list; r; r = r->next)
        if (!r->gone)
            return true;
    return false;
}

static void build_read(struct relays *all, struct port_read_request *request)
{
    size_t n = 0;
    for (struct relay *r = all->list; r; r = r->next)
        n++;
    *request = (struct port_read_request){.node_id = all->node_id,
                                          .tunnel = all->tunnel,
                                          .connections = mem_alloc(n, sizeof(struct port_place)),
                                          .wait_ms = WAIT_MS};
    for (struct relay *r = all->list; r; r = r->next)
        if (!r->gone)
            request->connections[request->connections_n++] = relay_ask(r);
}

static void *run_reader(void *arg)
{
    struct relays *all = arg;
    struct line line = {.cli = all->cli, .is_over = never};
    pthread_mutex_lock(&all->lock);
    while (!is_done(all)) {
        struct port_read_request request;
        struct port_read_reply reply;
        struct err err;
        if (!has_halves(all)) {
            pthread_cond_wait(&all->news, &all->lock);
            continue;
        }
        build_read(all, &request);
        pthread_mutex_unlock(&all->lock);
        int rv = line_call(&line, "port.read", &request, &reply, WAIT_MS + ANSWER_MS, &err);
        free(request.connections);
        pthread_mutex_lock(&all->lock);
        for (size_t i = 0; rv == 0 && i < reply.connections_n; i++) {
            struct relay *r = find(all, reply.connections[i].connection);
            if (r)
                relay_put(r, &reply.connections[i]);
        }
        if (rv == 0)
            record_release(&port_read_reply_type, &reply);
        else
            lose(all, &err);
        pthread_cond_broadcast(&all->news); /* there may be room for input */
        terminal_wake();
    }
    end_thread(all, &line);
    return NULL;
}

/* --- to there ----------------------------------------------------------------------------------
 */

/* What there is to send; false: nothing. */
static bool build_write(struct relays *all, struct port_write_request *request)
{
    size_t n = 0, busy = 1;
    for (struct relay *r = all->list; r; r = r->next) {
        n++;
        busy += r->in.len > 0;
    }
    size_t each = SEND_BYTES / busy > SEND_LEAST ? SEND_BYTES / busy : SEND_LEAST;
    *request =
        (struct port_write_request){.node_id = all->node_id,
                                    .tunnel = all->tunnel,
                                    .connections = mem_alloc(n + 1, sizeof(struct port_input)),
                                    .wake = all->wake};
    for (struct relay *r = all->list; r; r = r->next) {
        struct port_input *in = &request->connections[request->connections_n];
        request->connections_n += relay_give(r, each, in);
    }
    all->wake = false;
    if (request->connections_n > 0 || request->wake)
        return true;
    free(request->connections);
    return false;
}

static void note_taken(struct relays *all, const struct port_write_request *request,
                       const struct port_write_reply *reply)
{
    for (size_t i = 0; i < request->connections_n; i++) {
        const struct port_input *sent = &request->connections[i];
        const struct port_taken *taken = NULL;
        struct relay *r = find(all, sent->connection);
        for (size_t k = 0; k < reply->connections_n && !taken; k++)
            if (reply->connections[k].connection == sent->connection)
                taken = &reply->connections[k];
        if (r)
            relay_taken(r, sent, taken);
    }
}

static void *run_writer(void *arg)
{
    struct relays *all = arg;
    struct line line = {.cli = all->cli, .is_over = never};
    pthread_mutex_lock(&all->lock);
    while (!is_done(all)) {
        struct port_write_request request;
        struct port_write_reply reply;
        struct err err;
        if (!build_write(all, &request)) {
            pthread_cond_wait(&all->news, &all->lock);
            continue;
        }
        pthread_mutex_unlock(&all->lock);
        int rv = line_call(&line, "port.write", &request, &reply, ANSWER_MS, &err);
        pthread_mutex_lock(&all->lock);
        if (rv == 0) {
            note_taken(all, &request, &reply);
            record_release(&port_write_reply_type, &reply);
        } else {
            lose(all, &err);
        }
        for (size_t i = 0; i < request.connections_n; i++)
            free(request.connections[i].input.data);
        free(request.connections);
        terminal_wake();
    }
    end_thread(all, &line);
    return NULL;
}

/* --- the local sockets -------------------------------------------------------------------------
 */

size_t relays_watch(struct relays *all, struct pollfd **fds, size_t n)
{
    pthread_mutex_lock(&all->lock);
    all->watched = 0;
    for (const struct relay *r = all->list; r; r = r->next) {
        short events = relay_events(r);
        ARRAY_ADD(*fds, n) = (struct pollfd){.fd = events ? r->fd : -1, .events = events};
        all->watched++;
    }
    pthread_mutex_unlock(&all->lock);
    return n;
}

const struct pollfd *relays_serve(struct relays *all, const struct pollfd *fds)
{
    pthread_mutex_lock(&all->lock);
    for (struct relay **link = &all->list; *link;) {
        struct relay *r = *link;
        /* Those that came since then are behind the others. */
        relay_serve(r, all->watched > 0 ? fds++->revents : 0);
        all->watched -= all->watched > 0;
        all->wake = all->wake || relay_goes_on(r);
        if (r->gone && r->fd < 0) {
            *link = r->next;
            relay_free(r);
        } else {
            link = &r->next;
        }
    }
    pthread_cond_broadcast(&all->news);
    pthread_mutex_unlock(&all->lock);
    return fds;
}

/* --- beginning and end -------------------------------------------------------------------------
 */

struct relays *relays_new(const struct cli *cli, const char *title)
{
    struct relays *all = mem_alloc(1, sizeof(*all));
    unsigned char bytes[PORT_NAME_LEN / 2];
    pthread_t thread;
    random_bytes(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), all->tunnel);
    all->cli = cli;
    all->title = str_copy(title);
    all->threads = 2;
    pthread_mutex_init(&all->lock, NULL);
    pthread_cond_init(&all->news, NULL);
    check(pthread_create(&thread, NULL, run_reader, all) == 0);
    pthread_detach(thread);
    check(pthread_create(&thread, NULL, run_writer, all) == 0);
    pthread_detach(thread);
    return all;
}

char *relays_tunnel(struct relays *all)
{
    return all->tunnel;
}

void relays_add(struct relays *all, int64_t node_id, struct relay *r)
{
    pthread_mutex_lock(&all->lock);
    struct relay **link = &all->list;
    while (*link)
        link = &(*link)->next;
    *link = r; /* behind those that relays_watch() has seen */
    all->node_id = node_id;
    pthread_cond_broadcast(&all->news);
    pthread_mutex_unlock(&all->lock);
    terminal_wake();
}

void relays_retire(struct relays *all)
{
    pthread_mutex_lock(&all->lock);
    all->retired = true;
    pthread_cond_broadcast(&all->news);
    pthread_mutex_unlock(&all->lock);
}

bool relays_are_over(struct relays *all)
{
    pthread_mutex_lock(&all->lock);
    bool over = is_done(all) && all->threads == 0;
    pthread_mutex_unlock(&all->lock);
    if (over) {
        pthread_cond_destroy(&all->news);
        pthread_mutex_destroy(&all->lock);
        free(all->title);
        free(all);
    }
    return over;
}

bool relays_good(struct relays *all)
{
    pthread_mutex_lock(&all->lock);
    bool good = !all->lost;
    pthread_mutex_unlock(&all->lock);
    return good;
}

void relays_end(struct relays *all, int64_t timeout_ms)
{
    struct client *client;
    struct empty empty;
    struct err ignored;
    pthread_mutex_lock(&all->lock);
    struct port_request request = {.node_id = all->node_id, .tunnel = all->tunnel};
    bool any = has_halves(all);
    all->lost = true; /* and nothing is said of it */
    pthread_mutex_unlock(&all->lock);
    if (!any || cli_connect(all->cli, &client, &ignored) < 0)
        return;
    if (cli_call_client(client, "port.end", &request, &empty, timeout_ms, &ignored) == 0)
        record_release(&empty_type, &empty);
    client_close(client);
}
