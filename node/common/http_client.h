/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_client - one request from the daemon to a server outside the cluster: HTTP, or mail by SMTP.
 *
 * The daemon does not link libcurl. A confined wherry-image makes the request
 * (runtime/image_helper/http_or_mail_request.h). It follows no redirect, and uses the HTTP proxies
 * of the daemon's environment. Blocking: for jobs (job.h).
 */
#ifndef WHERRY_NODE_COMMON_HTTP_CLIENT_H
#define WHERRY_NODE_COMMON_HTTP_CLIENT_H

#include "base/buf.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct err;

/* All text is UTF-8 and borrowed. Only @url is needed. */
struct http_client_request {
    const char *url;            /* http, https; with @mail_to smtp, smtps */
    const char *method;         /* NULL: GET, or POST with a body */
    const char *const *headers; /* "Name: value"; ends with NULL */
    const char *body;           /* of mail: the whole message, with CRLF */
    const char *username;
    const char *password;
    const char *ca;       /* PEM to trust besides the system's */
    bool only_ca;         /* … or instead of them */
    bool any_certificate; /* do not verify the server; only for probes that send no secret */
    const char *address;  /* connect to this IP address, without DNS or a proxy */
    const char *mail_from;
    const char *const *mail_to; /* ends with NULL */
    bool mail_plain;            /* smtp:// needs no TLS, nor without @ca a valid certificate */
    int64_t timeout_ms;         /* for all of it; 0: 30 s */
    const atomic_bool *cancel;  /* give up once this is true */
};

struct http_client_response {
    int status;
    struct buf body;    /* at most 1 MiB; of mail: the recipients that were refused, and why */
    struct buf headers; /* for http_client_header() */
};

/* Send @request. Returns 0 when an HTTP answer of any status came, or the mail was taken; the
 * zeroed @ret_answer has it then. ERR_UNAVAILABLE: the server did not get it; ERR_UNKNOWN: it may
 * have. Messages name no more of the URL than its host. */
int http_client_send(const struct http_client_request *request,
                     struct http_client_response *ret_answer, struct err *err);

/* The value of the first header @name, whatever its case. Borrowed; NULL: there is none. */
const char *http_client_header(const struct http_client_response *answer, const char *name);

/* Free what @answer owns and zero it. */
void http_client_answer_release(struct http_client_response *answer);
#define cleanup_outgoing __attribute__((cleanup(http_client_answer_release)))

#endif
