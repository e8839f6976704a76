/* SPDX-License-Identifier: Apache-2.0 */
/*
 * server_name - the host names and the TLS certificate of this node's HTTP server.
 *
 * The certificate is the user's own (--http-cert), which is read again when its files change. Else
 * it is the node's, signed again with the names and addresses added, and kept in DATA/http.crt so
 * that a browser's exception outlives a restart. A node without the CA's key (a witness, a locked
 * one) shows its plain certificate instead. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_SERVER_NAME_H
#define WHERRY_NODE_FRONTEND_WEB_SERVER_NAME_H

#include <stdbool.h>

struct daemon;
struct err;
struct site;
struct ssl_st;

/* For a server at @listen. Fails when a name or the user's certificate cannot be used. */
int server_name_new(struct daemon *d, const char *listen, struct site **ret_site, struct err *err);

/* Free it; its TLS sessions live on. */
void server_name_free(struct site *site);

/* True when @name is one of ours, in any case. */
bool server_name_has_name(const struct site *site, const char *name);

/* Show the node's certificate even when the user gave one. */
void server_name_use_members(struct site *site);

/* True when it speaks TLS: with the user's certificate, or where other machines reach it. */
bool server_name_has_tls(const struct site *site);

/* False while it needs a certificate and has none, as before the machine joins a cluster. */
bool server_name_is_ready(struct site *site);

/* A TLS session with the newest certificate. It must have been ready once. */
struct ssl_st *server_name_new_tls(struct site *site);

#endif
