/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_certificates - certificates of sites, as the rest of the daemon uses them.
 *
 * The leader keeps a row with a certificate for every https host (issuing.h), and every node serves
 * what the rows have. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_SITE_CERTIFICATES_H
#define WHERRY_NODE_NETWORK_ACME_SITE_CERTIFICATES_H

#include "node/network/acme/site_cert.h"
#include "node/security/trust/site_key.h"

struct caller;
struct content_adds;
struct daemon;
struct deploy_request;
struct health_reply;

/* Begin, on a node that is not a witness. */
void sites_start(struct daemon *d);

/* The name of the certificate for @route, which has https: its host or a wildcard. Free it. */
char *sites_certificate_name(struct daemon *d, const struct route_spec *route);

/* Read the certificate to serve for @route into the zeroed @ret, if there is one. While its own is
 * being ordered, a valid one for the wildcard above is better than a stand-in. */
void sites_served(struct daemon *d, const struct route_spec *route, struct certificate *ret);

/* Append the chain and key of @row to @out, which the caller wipes. ERR_UNAVAILABLE while this node
 * is locked. */
int sites_pem(struct daemon *d, const struct certificate *row, struct buf *out, struct err *err);

/* site_keys_open() by this node's cluster key. */
int sites_open(struct daemon *d, struct site_keys *keys, struct err *err);

/* Give @keys a new site key, account key and site CA. */
void sites_new_keys(struct daemon *d, struct site_keys *keys);

/* The change that stores @keys, in the same turn of the loop as sites_open(). It borrows them. */
struct change_issuer_set sites_close(struct daemon *d, struct site_keys *keys);

/* Open @secret and read it as a certificate for @host. */
int sites_read_secret(struct daemon *d, const struct content *secret, const char *host,
                      struct site_cert *ret, struct err *err);

/* Why this node does not answer for the zone of DNS-01; NULL: all is well. Borrowed. */
const char *sites_zone_problem(const struct daemon *d);

/* --- sites_status.c --------------------------------------------------------------------------- */

/* The certificate of @host in a few words: "until 2027-03-01", or what is missing. Free it. */
char *sites_state(struct daemon *d, const char *host);

/* True when @row was signed by the site CA and that has expired, so that nobody accepts it. */
bool sites_ca_has_expired(struct daemon *d, const struct certificate *row);

/* Add the certificates that need attention, and that @caller may see, to @to. */
void sites_diagnose(struct daemon *d, const struct caller *caller, struct health_reply *to);

/* Refuse a deploy whose own certificate is unusable, or whose wildcard cannot get one. Its secrets
 * are in the state or among @adds. */
int sites_check_deploy(struct daemon *d, const struct deploy_request *request,
                       const struct content_adds *adds, struct err *err);

#endif
