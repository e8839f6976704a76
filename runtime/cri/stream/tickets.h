/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tickets - exec, attach and port-forward requests ("tickets") that wait for their client
 * to connect.
 *
 * Exec, Attach and PortForward only return a URL with a random token. Any local process can reach
 * the streaming server, so that token is the only credential: it works once, and expires after
 * TICKET_LIFE_MS. The caller is responsible for locking.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_TICKETS_H
#define WHERRY_RUNTIME_CRI_STREAM_TICKETS_H

#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    TICKETS_MAX = 1000,
    TICKET_LIFE_MS = 60000,
    TICKET_PORTS_MAX = 32,
    TICKET_PATH_MAX = 48, /* with the final 0 */
};

enum ticket_kind {
    TICKET_EXEC,
    TICKET_ATTACH,
    TICKET_PORT_FORWARD,
};

struct ticket {
    enum ticket_kind kind;
    char *id;    /* the container's ID in Wherry's runtime, or the sandbox's ID */
    char **argv; /* for exec: the command, NULL-terminated */
    bool wants_stdin, wants_stdout, wants_stderr, tty;
    bool stdin_once;                  /* for attach: close the container's stdin when input ends */
    uint16_t ports[TICKET_PORTS_MAX]; /* for WebSocket; SPDY streams name their own */
    size_t ports_n;

    char path[TICKET_PATH_MAX]; /* "/exec/TOKEN", padded with zeros */
    int64_t expires_ms;
    struct ticket *next;
};

/* A list of tickets. A zeroed struct is an empty list. */
struct tickets {
    struct ticket *first;
};

/* Free @ticket and its strings. NULL is fine. */
void ticket_free(struct ticket *ticket);

/* Free all tickets in the list. */
void tickets_release(struct tickets *tickets);

/* Add @ticket to the list, take ownership of it, and set its path. If the list already has
 * TICKETS_MAX tickets, frees @ticket and returns ERR_NOSPACE. */
int tickets_add(struct tickets *tickets, struct ticket *ticket, int64_t now_ms, struct err *err);

/* Remove the ticket for @path and return it; NULL if there is none. */
struct ticket *tickets_take(struct tickets *tickets, const char *path, int64_t now_ms);

#endif
