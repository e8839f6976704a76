/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_relay - makes sure that a request which reached a task gets a response, and that a
 * safe request is retried only once.
 *
 * When a server closes without a response, HAProxy often closes the client's connection too, or
 * sends REFUSED_STREAM, and logs nothing. The client then sends the request again. Version 2.6.12
 * does so for HTTP/2 and for all but the first request of a connection, 3.0 whenever it has reused
 * the server's connection (abort_keep_alive in http_ana.c). No option turns that off. So the last
 * attempt of every request has a new HTTP/1.1 connection on both sides, through a second frontend,
 * the "relay". Each route (a web address of a service) has two backends, rN and tN, where N is the
 * route's number:
 *
 *     frontend ─► backend rN ─ GET, HEAD, OPTIONS: first attempt, pooled ─────────────► task
 *                     └ their retry, and all other requests ─► relay ─► backend tN ─► task
 *
 * rN has the route's rules, log and counters. Its tasks have weight 0, so that a retry can only go
 * to the relay; the first attempt goes to the task whose "turn" it is in a weighted round robin,
 * which turns.map lists. tN balances by weight, and tries another task only if it cannot connect.
 *
 * That costs two new connections. So while a route is busy, and its pooled connections are too
 * young for a task to close them, a small POST goes "direct" like a GET. It is retried too, because
 * only that keeps HAProxy from closing the client's connection. But once it may have reached a
 * task, its retry goes to the server "refusal", which is the relay without the name of a route, and
 * answers 502. Its task may be one that closes connections unannounced, so the route's POSTs then
 * take the relay for a minute.
 *
 * With "prefer: site", tasks at other sites (locations of nodes) are backups. They have no turns,
 * and weight 1 in tN, whose first attempt then goes by turns too. So only a failed connection leads
 * to them. A sticky route's backups have weight 0 instead, because HAProxy sets no cookie after
 * use-server.
 *
 * gRPC takes the relay only when it cannot connect: HTTP/1.1 loses the status of a call that fails
 * before its first message. haproxy_answer.h handles failed gRPC calls, and failures in the
 * middle of an upload.
 *
 * After a reload, the old process's requests reach the new process's relay, where backends have
 * other numbers. So the PROXY header names the route by a digest of its address (relay.map). Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_RELAY_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_RELAY_H

#include "node/network/ingress/haproxy_config.h"

/* The name of the relay among the servers of a backend rN. */
#define HAPROXY_RELAY "relay"

/* The name of the server by which a backend rN has the relay answer with 502. */
#define HAPROXY_RELAY_REFUSAL "refusal"

/* The suffix that HAProxy's variable txn.task (the task that got the request) gets if the relay
 * itself has answered with 502. */
#define HAPROXY_RELAY_FAILED ":failed"

/* Append the lines that each public frontend needs. They set txn.task for a relayed request. */
void haproxy_relay_put_sender(struct buf *out);

/* Append the relay's frontend, and the stick table "streams". The table has a key "TASK:PORT" for
 * each connection to a task that carries a websocket or server-sent events. */
void haproxy_relay_put_frontend(const struct haproxy_machine *machine, struct buf *out);

/* Append the lines of backend r@number that choose between a task and the relay, and its servers
 * that are not tasks. @spec is NULL for a spare backend, which is kept ready for a later route.
 * @http2 says whether the route's tasks may speak HTTP/2. @jailed is as for
 * haproxy_relay_put_server(). */
void haproxy_relay_put_choice(const struct route_spec *spec, size_t number, bool http2, bool jailed,
                              struct buf *out);

/* Append the line of backend t@number that picks the first task, if turns.map has turns for it. */
void haproxy_relay_put_first_attempt(size_t number, struct buf *out);

/* Return the weight that a backup task has in the backend tN of a route with @spec. */
int haproxy_relay_backup_weight(const struct route_spec *spec);

/* Append the rule that gives relayed requests their timeout, if @spec has one. @condition is empty,
 * or begins with " if". */
void haproxy_relay_put_timeout(const struct route_spec *spec, const char *condition,
                               struct buf *out);

/* Append the server line by which a backend reaches the relay. @jailed says whether HAProxy runs in
 * its chroot. */
void haproxy_relay_put_server(bool jailed, struct buf *out);

/* Append the lines of relay.map for backend @number, which serves @address. */
void haproxy_relay_put_address(const char *address, size_t number, struct buf *out);

/* Append the lines of turns.map for backend @number: "rN COUNT", then "TURN:rN SERVER". Each of
 * the @n servers has turns in proportion to its weight, spread evenly, except for backups. If a
 * backup has a nonzero weight, the line "tN COUNT" follows. */
void haproxy_relay_put_turns(const struct haproxy_server *servers, size_t n, size_t number,
                             struct buf *out);

#endif
