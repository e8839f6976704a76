/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stream_server - the TCP server that a kubelet connects to for exec, attach and port forwarding.
 *
 * One thread reads the HTTP requests of all new connections, and sleeps while there are none. A
 * connection gets its own thread only if its URL has the token of a pending request (a "ticket",
 * see tickets.h). Any thread may call these functions.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_STREAM_SERVER_H
#define WHERRY_RUNTIME_CRI_STREAM_STREAM_SERVER_H

struct client;
struct err;
struct stream_server;
struct ticket;

enum {
    STREAM_SESSIONS_MAX = 512,
    STREAM_REQUESTS_MAX = 128, /* unfinished HTTP requests; one more drops the oldest */
    STREAM_REQUEST_MS = 10000, /* the time that a client has to send its HTTP request */
};

/* Runs one session on its thread. It must return soon after client->stopping is set. */
typedef void stream_serve_cb(void *arg, struct client *client, const struct ticket *ticket);

/* Listen on @address, "IP:PORT"; port 0 picks any free port. */
int stream_server_open(const char *address, stream_serve_cb *serve, void *arg,
                       struct stream_server **ret_server, struct err *err);

/* End all sessions and free @server, which may be NULL. Returns false if a session is still blocked
 * after some seconds. In that case nothing is freed, and the caller must not free anything that the
 * session uses. */
bool stream_server_close(struct stream_server *server);

/* Take ownership of @ticket, and set *@ret_url to the URL at which the ticket can be used once. The
 * caller frees the URL. Returns ERR_NOSPACE if too many tickets are waiting. */
int stream_server_offer(struct stream_server *server, struct ticket *ticket, char **ret_url,
                        struct err *err);

#endif
