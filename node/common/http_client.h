/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_client - sends one HTTP request or one mail (SMTP) to a server outside the cluster.
 *
 * The daemon does not link libcurl. The helper program wherry-image makes the request in a sandbox
 * (runtime/image_helper/request.h). It follows no redirect, and uses the HTTP proxies
 * of the daemon's environment. Sending blocks, so do it in a background job (job.h).
 */
#ifndef WHERRY_NODE_COMMON_HTTP_CLIENT_H
#define WHERRY_NODE_COMMON_HTTP_CLIENT_H

#include "base/buf.h"

#include <stdatomic.h>
#include <stdint.h>

struct err;

/* All text is UTF-8 and borrowed. Only @url is required. */
struct http_client_request {
    const char *url;            /* http or https; smtp or smtps if @mail_to is set */
    const char *method;         /* NULL means GET, or POST if there is a body */
    const char *const *headers; /* "Name: value"; ends with NULL */
    const char *body;           /* for mail, the whole message with CRLF line ends */
    const char *username;
    const char *password;
    const char *ca;       /* PEM certificates to trust in addition to the system's */
    bool only_ca;         /* trust only @ca, and not the system's certificates */
    bool any_certificate; /* do not verify the server; only for probes that send no secret */
    const char *address;  /* connect to this IP address, without DNS or a proxy */
    const char *mail_from;
    const char *const *mail_to; /* ends with NULL */
    /* Allow smtp:// without TLS. If the server does offer TLS, its certificate is verified only if
     * @ca is set. */
    bool mail_plain;
    int64_t timeout_ms;        /* for the whole request; 0 means 30 s */
    const atomic_bool *cancel; /* give up once this is true */
};

struct http_client_response {
    int status;
    struct buf body;    /* at most 1 MiB; for mail, lists the refused recipients and the reasons */
    struct buf headers; /* for http_client_header() */
};

/* Send @request. Returns 0 and fills @ret_answer, which must be zeroed, if an HTTP response of any
 * status arrived or the server accepted the mail. Returns ERR_UNAVAILABLE if the server did not get
 * the request, and ERR_UNKNOWN if the server may have got it. Error messages contain only the host
 * of the URL. */
int http_client_send(const struct http_client_request *request,
                     struct http_client_response *ret_answer, struct err *err);

/* Return the value (borrowed) of the first header called @name, ignoring case, or NULL if there is
 * no such header. */
const char *http_client_header(const struct http_client_response *answer, const char *name);

/* Free what @answer owns and zero it. */
void http_client_answer_release(struct http_client_response *answer);
#define cleanup_outgoing __attribute__((cleanup(http_client_answer_release)))

#endif
