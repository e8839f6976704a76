/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site - the names that this member's HTTP server goes by, and its certificate.
 *
 * The certificate is the user's own (--http-cert), which is read again when its files change. Else
 * it is the member's, signed again with the names and addresses added, and kept in DATA/http.crt so
 * that a browser's exception outlives a restart. A member without the CA's key (a witness, a locked
 * one) shows its plain certificate instead. Loop thread.
 */
#ifndef WHERRY_NODE_HTTP_SITE_H
#define WHERRY_NODE_HTTP_SITE_H

#include <stdbool.h>

struct daemon;
struct err;
struct site;
struct ssl_st;

/* For a server at @listen. Fails when a name or the user's certificate cannot be used. */
int site_new(struct daemon *d, const char *listen, struct site **ret_site, struct err *err);

/* Free it; its TLS sessions live on. */
void site_free(struct site *site);

/* True when @name is one of ours, in any case. */
bool site_has_name(const struct site *site, const char *name);

/* Show the member's certificate even when the user gave one. */
void site_use_members(struct site *site);

/* True when it speaks TLS: with the user's certificate, or where other machines reach it. */
bool site_has_tls(const struct site *site);

/* False while it needs a certificate and has none, as before the machine joins a cluster. */
bool site_is_ready(struct site *site);

/* A TLS session with the newest certificate. It must have been ready once. */
struct ssl_st *site_new_tls(struct site *site);

#endif
