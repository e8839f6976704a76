/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci_internal - the state of a request to the cluster's image registry, and helpers for its
 * handlers.
 *
 * oci.c checks the path and the login, waits until this node's copy of the cluster's state is
 * current, and calls a handler. A handler runs in steps. Each step ends by answering, which frees
 * the request, or by naming the next step. The next step is skipped if the client has left. It is
 * also skipped if q->err is set, and the client then gets that error.
 */
#ifndef WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_INTERNAL_H
#define WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_INTERNAL_H

#include "base/buf.h"
#include "base/err.h"
#include "node/frontend/http/http.h"
#include "node/image/registry/holders.h"
#include "runtime/image/image_upload.h"
#include "store/pushed.h"

struct oci_request;

typedef void (*oci_step_cb)(struct oci_request *q);

/* A route below /v2/. A path that begins with '/' follows a name, and '*' is one word. */
struct oci_endpoint {
    const char *path, *methods;
    bool writes;
    oci_step_cb handler;
    const char *unknown; /* the error code for ERR_NOTFOUND */
};

/* The last row has no path. */
extern const struct oci_endpoint oci_endpoints[];

struct oci_request {
    /* Only the loop thread uses these fields. */
    struct http_request *http;     /* NULL: the client has left */
    bool busy;                     /* a background job or an API call is in progress */
    bool viewer;                   /* the client's token has the read-only viewer role */
    bool sending;                  /* the answer has begun */
    oci_step_cb work, next;        /* the step that runs on a thread, and the step after it */
    oci_step_cb on_client;         /* called when more of the body arrives, or more can be sent */
    struct buf in;                 /* bytes of the body that are not handled yet */
    bool whole;                    /* the entire body has arrived */
    const char *unknown, *invalid; /* the error codes for ERR_NOTFOUND and ERR_INVALID */

    /* While a background job runs, only its thread may use the fields below. */
    struct daemon *daemon;
    char *name;            /* "shop" */
    char *repository;      /* "docker.io/library/shop" */
    char *last;            /* the last segment of the path: a tag, a digest or an upload id */
    char *filter;          /* the artifactType by which a list of referrers is filtered */
    struct buf data;       /* the bytes in hand: received, to be sent, or an API method's reply */
    struct held_blob blob; /* the digest that the request is about, and a node that has it */
    int64_t offset, end;   /* the range of @blob still to send; in a list, @offset indexes @rows */
    struct image_upload upload; /* the blob that the client is uploading */
    struct pushed *rows;        /* the repository's tags or manifests, from oci_read_rows() */
    size_t rows_n;
    struct err err;
};

/* Run @work on a thread, then @next. */
void oci_work(struct oci_request *q, oci_step_cb work, oci_step_cb next);

/* Call the API method @verb with the client's token, then @next with the encoded reply in q->data.
 */
void oci_call(struct oci_request *q, const char *verb, const void *request, oci_step_cb next);

/* Add a header to the answer. */
void oci_header(struct oci_request *q, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Answer with q->data as a body of the media type @type, or without a body if @type is NULL. */
void oci_answer(struct oci_request *q, int status, const char *type);

/* Answer with an error. @code is an error code of the OCI distribution specification. */
void oci_refuse(struct oci_request *q, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Free @q, after its answer has ended. */
void oci_free(struct oci_request *q);

/* Put @digest, which may be NULL, into q->blob. If @digest is not a valid digest, answer @q with an
 * error and return false. */
bool oci_take_digest(struct oci_request *q, const char *digest);

/* Fill q->rows with the repository's tags if @mark is ':', or with its manifests if @mark is '@'.
 */
void oci_read_rows(struct oci_request *q, char mark);

/* Return the decimal number at *@text, and advance *@text past it. Returns -1 if there are no
 * digits, or too many. */
int64_t oci_number(const char **text);

/* The handlers, in oci_blob.c, oci_manifest.c and oci_list.c. */
void oci_blob_get(struct oci_request *q);
void oci_upload_begin(struct oci_request *q);
void oci_upload_resume(struct oci_request *q);
void oci_manifest_get(struct oci_request *q);
void oci_manifest_put(struct oci_request *q);
void oci_manifest_delete(struct oci_request *q);
void oci_referrers(struct oci_request *q);
void oci_tags(struct oci_request *q);
void oci_catalog(struct oci_request *q);

#endif
