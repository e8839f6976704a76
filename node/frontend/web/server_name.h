/* SPDX-License-Identifier: Apache-2.0 */
/*
 * server_name - the host names and the TLS certificate of this node's HTTP server.
 *
 * If the user gives a certificate (--http-cert), the server uses it, and reloads it when its files
 * change. Otherwise the node's certificate is signed again with the server's names and addresses
 * added. The result is kept in DATA/http.crt, so that a browser's security exception survives a
 * restart. A node without the CA's key (a voting-only witness, or a node whose keys are still
 * locked) presents its node certificate unchanged.
 *
 * A struct site holds the names and the certificate of one server. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_SERVER_NAME_H
#define WHERRY_NODE_FRONTEND_WEB_SERVER_NAME_H

struct daemon;
struct err;
struct site;
struct ssl_st;

/* Set *@ret_site to the names and the certificate for a server at the address @listen. Free it with
 * server_name_free(). Returns 0, or a negative code if an --http-name or the user's certificate
 * cannot be used. */
int server_name_new(struct daemon *d, const char *listen, struct site **ret_site, struct err *err);

/* Free @site. The TLS sessions that were created from it stay valid. */
void server_name_free(struct site *site);

/* Return true if @name is one of the server's host names, ignoring case. */
bool server_name_has_name(const struct site *site, const char *name);

/* Present the certificate that this node has as a member of the cluster, even if the user gave one
 * with --http-cert. */
void server_name_use_members(struct site *site);

/* Return true if the server must use TLS: the user gave a certificate, or other machines can reach
 * its address. */
bool server_name_has_tls(const struct site *site);

/* Return false while the server needs a certificate and has none, for example before the machine
 * joins a cluster. */
bool server_name_is_ready(struct site *site);

/* Return a new OpenSSL session with the newest certificate, which the caller owns. Call it only if
 * the server uses TLS and server_name_is_ready() has returned true. */
struct ssl_st *server_name_new_tls(struct site *site);

#endif
