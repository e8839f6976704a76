/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci_internal - a request to the registry, and the steps that its files share.
 *
 * oci.c checks the path and the login, passes the read barrier, and calls a handler. Each step ends
 * by answering, which frees the request, or by naming the next. The next is skipped if the client
 * has left, or if q->err is set: that is the answer then.
 */
#ifndef WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_INTERNAL_H
#define WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_INTERNAL_H

#include "base/buf.h"
#include "base/err.h"
#include "node/frontend/http/http.h"
#include "node/image/registry/blob_holders.h"
#include "runtime/image/image_upload.h"
#include "store/pushed_image.h"

struct oci_request;

typedef void (*oci_step_cb)(struct oci_request *q);

struct oci_request {
    /* Loop only. */
    struct http_request *http; /* NULL: the client has left */
    bool busy;                 /* with a job or a call */
    bool viewer;
    bool sending; /* the answer has begun */
    oci_step_cb work, next;
    oci_step_cb on_client; /* more of the body has come, or there is room for the answer */
    struct buf in;         /* of the body, not handled yet */
    bool whole;
    const char *unknown, *invalid; /* the error codes for ERR_NOTFOUND and ERR_INVALID */

    /* The job's, while there is one. */
    struct daemon *daemon;
    char *name;       /* "shop" */
    char *repository; /* "docker.io/library/shop" */
    char *last;       /* of the path: a tag, a digest or an upload */
    char *filter;
    struct buf data;
    struct held_blob blob;
    int64_t offset, end;
    struct image_upload upload;
    struct pushed *rows;
    size_t rows_n;
    struct err err;
};

/* Run @work on a thread, then @next. */
void oci_work(struct oci_request *q, oci_step_cb work, oci_step_cb next);

/* Call @verb with the client's token, then @next with the encoded reply in q->data. */
void oci_call(struct oci_request *q, const char *verb, const void *request, oci_step_cb next);

/* Add a header to the answer. */
void oci_header(struct oci_request *q, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Answer with q->data as @type, or without a body if that is NULL. */
void oci_answer(struct oci_request *q, int status, const char *type);

/* Answer with an error. @code is one of the specification's. */
void oci_refuse(struct oci_request *q, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Free it, after its answer has ended. */
void oci_free(struct oci_request *q);

/* Put @digest, which may be NULL, into q->blob. False: it is not one, and @q is answered. */
bool oci_take_digest(struct oci_request *q, const char *digest);

/* Read q->rows: the repository's tags with @mark ':', its manifests with '@'. */
void oci_read_rows(struct oci_request *q, char mark);

/* Read the digits at *@text and advance past them. -1: there are none, or too many. */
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
