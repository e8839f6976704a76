/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port-forward: ports of a task on this machine, wherever the task runs.
 *
 * The main thread has the local sockets. A second one, the dialer, has each new connection made in
 * the task, one after the other, and finds the task's successor when it is gone; connections that
 * stand are carried by relays (relays.h), for each task that there was.
 */
#include "cli/container/port_forward.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/port_listen.h"
#include "cli/container/relays.h"
#include "cli/container/session.h"
#include "cli/text/terminal.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

enum {
    OPEN_MAX_HERE = 240,  /* further ones wait until some end */
    SUCCESSOR_MS = 15000, /* a connection waits so long for a task that runs */
    PAUSE_MS = 250,
    CONNECT_MS = 20000,
    END_MS = 2000,
};

struct forward_options {
    struct arg_texts addresses;
    const char *node;
};

struct forward {
    struct cli *cli;     /* the dialer's, once it runs */
    const char *name;    /* NULL: the web UI */
    int64_t web_node_id; /* whose web UI it is */
    const char *node;
    struct port_listener *listeners;
    size_t listeners_n;
    struct session_target target; /* the dialer's, too */
    int64_t last_number;
    pthread_mutex_t lock; /* over all that follows */
    pthread_cond_t news;
    struct relay *waiting;   /* for the dialer */
    size_t waiting_n;        /* … and what it has in hand */
    struct relays **carried; /* the last one is of target */
    size_t carried_n;
};

/* --- the task ----------------------------------------------------------------------------------
 */

/* What is connected from now on belongs to another tunnel. */
static void carry_anew(struct forward *f)
{
    struct relays *relays = relays_new(f->cli, f->target.title);
    pthread_mutex_lock(&f->lock);
    if (f->carried_n > 0)
        relays_retire(f->carried[f->carried_n - 1]);
    LIST_ADD(f->carried) = relays;
    pthread_mutex_unlock(&f->lock);
}

static struct relays *current(struct forward *f)
{
    pthread_mutex_lock(&f->lock);
    struct relays *relays = f->carried[f->carried_n - 1];
    pthread_mutex_unlock(&f->lock);
    return relays;
}

/* Who is it now? */
static int find_target(struct forward *f, struct err *err)
{
    struct session_target target;
    if (!f->name)
        return 0;
    int rv = session_target_find(f->cli, f->name, f->node, &target, err);
    if (rv < 0)
        return rv;
    if (str_equal(f->target.title, target.title) && f->target.task_id == target.task_id) {
        session_target_release(&target);
        return 0;
    }
    if (f->target.title)
        cli_warn("%s is gone; forwarding new connections to %s", f->target.title, target.title);
    session_target_release(&f->target);
    f->target = target;
    carry_anew(f);
    return 0;
}

/* Have a connection made; port 0: only see whether it could be. */
static int connect_there(struct forward *f, int64_t number, int port, int64_t *ret_node,
                         struct err *err)
{
    if (!relays_good(current(f)))
        carry_anew(f);
    struct port_connect_request request = {.task_id = f->target.task_id,
                                           .container = f->target.container,
                                           .node = (char *)(uintptr_t)f->node,
                                           .tunnel = relays_tunnel(current(f)),
                                           .connection = number,
                                           .port = port};
    struct port_connect_reply reply;
    int rv = cli_call_within(f->cli, f->name ? "port.connect" : "page.connect", &request, &reply,
                             CONNECT_MS, err);
    if (rv < 0)
        return rv;
    *ret_node = reply.node_id;
    record_release(&port_connect_reply_type, &reply);
    return 0;
}

/* The CLI turns to another node when its node fails, and a tunnel belongs to one node. */
static int connect_relay(struct forward *f, const struct relay *r, int64_t *ret_node,
                         struct err *err)
{
    int rv = connect_there(f, r->number, r->port, ret_node, err);
    if (rv < 0 || f->name)
        return rv;
    bool moved = f->web_node_id != 0 && f->web_node_id != *ret_node;
    if (moved) {
        carry_anew(f);
        rv = connect_there(f, r->number, r->port, ret_node, err);
    }
    f->web_node_id = *ret_node;
    return rv;
}

/* --- the dialer --------------------------------------------------------------------------------
 */

static void dial(struct forward *f, struct relay *r)
{
    int64_t node_id, until_ms = clock_boot_ms() + SUCCESSOR_MS;
    struct err err;
    int rv = connect_relay(f, r, &node_id, &err);
    /* It may have been replaced, or its node be lost; what follows may take a moment to listen. */
    bool anew = false;
    while ((rv == ERR_NOTFOUND || cli_may_retry(rv) || (anew && rv == ERR_FAILED)) &&
           clock_boot_ms() < until_ms) {
        anew = true;
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
        rv = find_target(f, &err);
        if (rv == 0)
            rv = connect_relay(f, r, &node_id, &err);
    }
    if (rv == 0) {
        relays_add(current(f), node_id, r);
        return;
    }
    cli_warn("port %d of %s: %s", r->port, f->target.title, err.msg);
    relay_free(r);
}

static void *run_dialer(void *arg)
{
    struct forward *f = arg;
    for (;;) {
        pthread_mutex_lock(&f->lock);
        while (!f->waiting)
            pthread_cond_wait(&f->news, &f->lock);
        struct relay *r = f->waiting;
        f->waiting = r->next;
        pthread_mutex_unlock(&f->lock);
        r->next = NULL;
        dial(f, r);
        pthread_mutex_lock(&f->lock);
        f->waiting_n--;
        pthread_mutex_unlock(&f->lock);
        terminal_wake();
    }
    return NULL;
}

/* --- the local sockets -------------------------------------------------------------------------
 */

static void take_new(struct forward *f, const struct port_listener *listener)
{
    int fd = port_accept(listener);
    if (fd < 0)
        return;
    struct relay *r = relay_new(++f->last_number, fd, listener->there);
    pthread_mutex_lock(&f->lock);
    struct relay **link = &f->waiting;
    while (*link)
        link = &(*link)->next;
    *link = r;
    f->waiting_n++;
    pthread_cond_signal(&f->news);
    pthread_mutex_unlock(&f->lock);
}

/* Fill *@fds: the signals, the listeners, and what is carried. */
static size_t watch_all(struct forward *f, int watch_fd, struct pollfd **fds)
{
    size_t first = 1 + f->listeners_n, n = first;
    *fds = mem_resize(*fds, n, sizeof(**fds));
    (*fds)[0] = (struct pollfd){.fd = watch_fd, .events = POLLIN};
    pthread_mutex_lock(&f->lock);
    for (size_t i = 0; i < f->carried_n; i++)
        n = relays_watch(f->carried[i], fds, n);
    bool room = n - first + f->waiting_n < OPEN_MAX_HERE;
    pthread_mutex_unlock(&f->lock);
    for (size_t i = 0; i < f->listeners_n; i++)
        (*fds)[1 + i] = (struct pollfd){.fd = room ? f->listeners[i].fd : -1, .events = POLLIN};
    return n;
}

static void serve_all(struct forward *f, const struct pollfd *fds)
{
    for (size_t i = 0; i < f->listeners_n; i++)
        if (fds[1 + i].revents)
            take_new(f, &f->listeners[i]);
    fds += 1 + f->listeners_n;
    pthread_mutex_lock(&f->lock);
    size_t kept = 0;
    for (size_t i = 0; i < f->carried_n; i++) {
        fds = relays_serve(f->carried[i], fds);
        if (!relays_are_over(f->carried[i]))
            f->carried[kept++] = f->carried[i];
    }
    f->carried_n = kept;
    pthread_mutex_unlock(&f->lock);
}

/* Until a signal ends us. */
static void run(struct forward *f, int watch_fd)
{
    struct pollfd *fds = NULL;
    for (bool over = false; !over;) {
        size_t n = watch_all(f, watch_fd, &fds);
        if (poll(fds, n, -1) < 0)
            continue;
        char number;
        while (read(watch_fd, &number, 1) == 1)
            over = over || (number != 0 && number != SIGWINCH);
        serve_all(f, fds);
    }
    free(fds);
}

static _Noreturn void forward_until_signal(struct forward *f, int watch_fd)
{
    pthread_t dialer;
    fflush(stdout);
    check(pthread_create(&dialer, NULL, run_dialer, f) == 0);
    run(f, watch_fd);
    for (size_t i = 0; i < f->carried_n; i++)
        relays_end(f->carried[i], END_MS);
    /* The threads may be in the midst of calls: nobody waits for them. */
    _exit(0);
}

int port_forward_check_web_ui(struct cli *cli, struct err *err)
{
    char tunnel[PORT_NAME_LEN + 1] = "";
    cleanup_of(port_connect_reply) struct port_connect_reply reply = {0};
    memset(tunnel, '0', PORT_NAME_LEN);
    return cli_call(cli, "page.connect", &(struct port_connect_request){.tunnel = tunnel}, &reply,
                    err);
}

void port_forward_web_ui(struct cli *cli, struct port_listener *listener)
{
    struct forward f = {.cli = cli,
                        .listeners = listener,
                        .listeners_n = 1,
                        .target.title = str_copy("the web UI")};
    pthread_mutex_init(&f.lock, NULL);
    pthread_cond_init(&f.news, NULL);
    carry_anew(&f);
    forward_until_signal(&f, terminal_watch());
}

/* --- the command -------------------------------------------------------------------------------
 */

static int listen_all(struct forward *f, const struct arg_texts *addresses, int n, char **words,
                      struct err *err)
{
    static const char *here = "127.0.0.1";
    const char *const *names = addresses->n ? addresses->items : &here;
    size_t names_n = addresses->n ? addresses->n : 1;
    f->listeners = mem_alloc((size_t)n * names_n, sizeof(*f->listeners));
    for (int i = 0; i < n; i++) {
        struct port_pair pair;
        int rv = port_pair_parse(words[i], &pair, err);
        for (size_t k = 0; k < names_n && rv == 0; k++) {
            rv = port_listen(names[k], &pair, &f->listeners[f->listeners_n], err);
            f->listeners_n += rv == 0;
        }
        if (rv < 0)
            return rv;
    }
    return 0;
}

static int run_port_forward(struct cli *cli, const void *options, int words_n, char **words,
                            struct err *err)
{
    const struct forward_options *o = options;
    struct forward f = {.cli = cli, .name = words[0], .node = o->node};
    int64_t node_id;
    int rv = listen_all(&f, &o->addresses, words_n - 1, words + 1, err);
    if (rv < 0)
        return rv;
    pthread_mutex_init(&f.lock, NULL);
    pthread_cond_init(&f.news, NULL);
    if ((rv = find_target(&f, err)) < 0 || (rv = connect_there(&f, 0, 0, &node_id, err)) < 0)
        return rv;
    int watch_fd = terminal_watch(); /* from now on ctrl-c is for us */
    for (size_t i = 0; i < f.listeners_n; i++)
        printf("%s -> port %d of %s\n", f.listeners[i].address, f.listeners[i].there,
               f.target.title);
    forward_until_signal(&f, watch_fd);
}

const struct command command_port_forward = {
    .name = "port-forward",
    .usage = "[--address ADDRESS] [--node NAME] TASK | SERVICE | CONTAINER [LOCAL:]PORT...",
    .summary = "forward local ports to a task",
    .details = "Listen on local ports and forward each TCP connection to a port of a task on any\n"
               "node. For a service, the first running task is used. The port does not need to\n"
               "be published, and this works even if the program listens only on 127.0.0.1.\n\n"
               "LOCAL defaults to PORT; ':80' picks a free local port and prints it. If the task\n"
               "is replaced or moved, new connections go to its replacement. Requires permission\n"
               "to run commands in the container. Press ctrl-c to stop.",
    .examples = "  wherry service port-forward shop.db 5432\n"
                "  wherry service port-forward web.2 8080:80 9090:9090\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct forward_options, ARG_TEXTS, addresses, 0, "address", "ADDRESS",
                       "listen on this address instead of 127.0.0.1 (repeatable)"),
            ARG_OPTION(struct forward_options, ARG_TEXT, node, 0, "node", "NAME",
                       "node that has the container"),
            ARG_END,
        },
    .options_size = sizeof(struct forward_options),
    .words_min = 2,
    .words_max = -1,
    .run = run_port_forward,
};
