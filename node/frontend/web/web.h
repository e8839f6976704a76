/* SPDX-License-Identifier: Apache-2.0 */
/*
 * web - the HTTP API: the same verbs as for the command line, and what monitors ask.
 *
 *     POST /v1/VERB          {"field": …}: the verb's request, its reply as JSON
 *     GET  /v1/VERB?field=…  the same of a request without lists; a change should be sent by POST
 *     GET  /v1/openapi.json  all of that described (OpenAPI 3.0), made of the table of verbs
 *          /v2/…             the registry (oci.h)
 *     GET  /metrics          Prometheus' text format
 *     GET  /healthz          this daemon answers
 *     GET  /readyz           … and its member is in touch with its cluster
 *
 * Who shows a token is its caller; over a unix socket without one the machine itself is. By default
 * it listens on 127.0.0.1:7480, for this machine; other addresses speak TLS (server_name.h).
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_WEB_H
#define WHERRY_NODE_FRONTEND_WEB_WEB_H

#include "base/err.h"

#include <stdbool.h>

struct daemon;
struct http_request;
struct web;

#define WEB_LISTEN "127.0.0.1:7480"

/* Listen as d->options.http says. A port that is taken is an error only where it was asked for. */
int web_start(struct daemon *d, struct err *err);

/* Serve the ingress at the Unix socket @path (published.h). That has neither the registry nor the
 * metrics, and always needs a token. End *@ret_web with web_free(). */
int web_publish(struct daemon *d, const char *path, struct web **ret_web, struct err *err);

/* End it: who waits is told so. Its memory is gone some turns of the loop later. */
void web_free(struct web *web);

/* Answer with an error as JSON: its name, and what it says. */
void web_refuse(struct http_request *r, const struct err *err);

/* Answer @r if it asks for the web page or logs in to it (ui_files.c). False: it does not. The page
 * may learn the @identity that single sign-on has confirmed, which may be NULL. */
bool web_ui_files(struct daemon *d, struct http_request *r, const char *identity);

/* What is at /metrics (metrics.c), and at /v1/openapi.json (openapi.c). With @node_only, the
 * metrics say how this node is, and nothing of other nodes or of stacks. */
void web_metrics(struct daemon *d, struct http_request *r, bool node_only);
void web_openapi(struct http_request *r);

#endif
