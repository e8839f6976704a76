/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stream_server - the TCP server that a kubelet connects to for exec, attach and port forwarding.
 *
 * One thread reads the HTTP requests of all new connections, and sleeps while there are none. A
 * connection gets a thread of its own only for a valid token. Any thread may call these functions.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_STREAM_SERVER_H
#define WHERRY_RUNTIME_CRI_STREAM_STREAM_SERVER_H

#include <stdbool.h>

struct client;
struct err;
struct stream_server;
struct ticket;

enum {
    STREAM_SESSIONS_MAX = 512,
    STREAM_REQUESTS_MAX = 128, /* unfinished HTTP requests; one more drops the oldest */
    STREAM_REQUEST_MS = 10000,
};

/* Runs one session on its thread. It must return soon after client->stopping is set. */
typedef void stream_serve_cb(void *arg, struct client *client, const struct ticket *ticket);

/* Listen on @address, "IP:PORT"; port 0 is any free one. */
int stream_server_open(const char *address, stream_serve_cb *serve, void *arg,
                       struct stream_server **ret_server, struct err *err);

/* End all sessions and free @server. False if a session is still blocked after some seconds: then
 * nothing is freed, and whatever it uses must stay too. NULL is fine. */
bool stream_server_close(struct stream_server *server);

/* Take over @ticket, and return the URL at which it can be used once. The caller frees that.
 * ERR_NOSPACE if too many tickets wait. */
int stream_server_offer(struct stream_server *server, struct ticket *ticket, char **ret_url,
                        struct err *err);

#endif
