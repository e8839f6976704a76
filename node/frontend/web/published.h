/* SPDX-License-Identifier: Apache-2.0 */
/*
 * published - serves the web UI, the API and git's webhooks to this node's ingress, while they are
 * published under a host name (store/network/ui_site.h).
 *
 *     browser ─► HAProxy: TLS, single sign-on ─► a socket that only HAProxy can open ─► web.h
 *
 * So the client's address and identity in the headers come from our own ingress. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_PUBLISHED_H
#define WHERRY_NODE_FRONTEND_WEB_PUBLISHED_H

struct daemon;

/* Start following the ingress, which must have been started. It ends with the daemon. */
void published_start(struct daemon *d);

#endif
