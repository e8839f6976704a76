/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sites - gives the rest of the daemon access to the TLS certificates of web sites.
 *
 * The leader keeps a row (a record in the cluster's state) with a certificate for every https host
 * (renewal_loop.h), and every node serves the certificates in those rows. Loop thread.
 *
 * The "site CA" is the cluster's own CA for web sites. The "site key" encrypts the certificates'
 * private keys, and is itself encrypted with the cluster key. To "open" keys is to decrypt them,
 * and to "close" them is to encrypt them for storage. A "route" is a web address of a service. A
 * node is "locked" while it lacks the cluster key.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_SITES_H
#define WHERRY_NODE_NETWORK_ACME_SITES_H

#include "node/network/acme/site_cert.h"
#include "node/security/trust/site_keys.h"

struct caller;
struct content_adds;
struct daemon;
struct deploy_request;
struct health_reply;

/* Start the loop that issues certificates, and the name server for DNS-01 challenges. Do not call
 * this on a witness (a node that only votes). */
void sites_start(struct daemon *d);

/* Return the name of the certificate for the https route @route, which is either the route's host
 * or a wildcard. The caller frees it. */
char *sites_certificate_name(struct daemon *d, const struct route_spec *route);

/* Read the certificate to serve for @route into the zeroed @ret, if there is one. While the host's
 * own certificate is being ordered, a valid wildcard certificate that covers the host is preferred
 * to the temporary certificate from the site CA. */
void sites_served(struct daemon *d, const struct route_spec *route, struct certificate *ret);

/* Append the chain and the private key of @row to @out, which the caller must wipe. Returns
 * ERR_UNAVAILABLE while this node is locked. */
int sites_pem(struct daemon *d, const struct certificate *row, struct buf *out, struct err *err);

/* Read the site keys into the zeroed @keys, and decrypt them with this node's cluster key. See
 * site_keys_open(). */
int sites_open(struct daemon *d, struct site_keys *keys, struct err *err);

/* Generate a new site key, ACME account key and site CA in @keys. */
void sites_new_keys(struct daemon *d, struct site_keys *keys);

/* Encrypt @keys, and return the change that stores them. The change borrows from @keys. Call this
 * in the same turn of the event loop as sites_open(). */
struct change_issuer_set sites_close(struct daemon *d, struct site_keys *keys);

/* Decrypt @secret, and parse it into @ret as a certificate for @host. */
int sites_read_secret(struct daemon *d, const struct content *secret, const char *host,
                      struct site_cert *ret, struct err *err);

/* If this node cannot serve the DNS zone for DNS-01 challenges, return the reason. Otherwise return
 * NULL. Borrowed. */
const char *sites_zone_problem(const struct daemon *d);

/* --- certificate_status.c
 * --------------------------------------------------------------------------- */

/* Return a short status of the certificate for @host, such as "until 2027-03-01" or what is
 * missing. The caller frees it. */
char *sites_state(struct daemon *d, const char *host);

/* Return true if the dates of @row include the present, and so do those of the site CA if that has
 * signed it. */
bool sites_is_valid_now(struct daemon *d, const struct certificate *row);

/* Add a finding to @to for each certificate that needs attention and that @caller may see. */
void sites_diagnose(struct daemon *d, const struct caller *caller, struct health_reply *to);

/* Return an error if @request supplies an unusable certificate, or has a wildcard host for which no
 * certificate can be ordered. The request's secrets are looked up in @adds and in the cluster's
 * state. */
int sites_check_deploy(struct daemon *d, const struct deploy_request *request,
                       const struct content_adds *adds, struct err *err);

#endif
