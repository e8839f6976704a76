/* SPDX-License-Identifier: Apache-2.0 */
/*
 * csrf - keeps other sites from using the API through a visitor's browser.
 *
 * Host    A site can point its own name at our address (DNS rebinding), and then read whatever
 *         needs no token. So a browser must call us by an address or by one of our names.
 * Origin  Changes and websockets must come from our own page. Another port of this host is another
 *         site: applications are published there.
 *
 * Clients that are not browsers may send any Host, as they could in release 0.8.0. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_CSRF_H
#define WHERRY_NODE_FRONTEND_WEB_CSRF_H

struct err;
struct http_request;
struct site;

/* Return ERR_DENIED if the request @r breaks one of the rules above, and otherwise 0. @site has
 * this server's names, and is NULL behind the ingress, which has checked the host. */
int csrf_check(const struct site *site, const struct http_request *r, struct err *err);

#endif
