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

/* Set *@ret_site to the names and the certificate for a server at the address @listen. Free it with
 * server_name_free(). Returns 0, or a negative code if an --http-name or the user's certificate
 * cannot be used. */
int server_name_new(struct daemon *d, const char *listen, struct site **ret_site, struct err *err);

/* Free it; its TLS sessions live on. */
void server_name_free(struct site *site);

/* True when @name is one of ours, in any case. */
bool server_name_has_name(const struct site *site, const char *name);

/* Present the node's own certificate to clients, even if the user gave one with --http-cert. */
void server_name_use_members(struct site *site);

/* Return true if the server must use TLS: the user gave a certificate, or other machines can reach
 * its address. */
bool server_name_has_tls(const struct site *site);

/* False while it needs a certificate and has none, as before the machine joins a cluster. */
bool server_name_is_ready(struct site *site);

/* Return a new OpenSSL session with the newest certificate, which the caller owns. Call it only if
 * the server uses TLS and server_name_is_ready() has returned true. */
struct ssl_st *server_name_new_tls(struct site *site);

#endif
