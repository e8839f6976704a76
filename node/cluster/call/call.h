/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call - an API call in progress. It must be answered exactly once, now or later. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_CALL_CALL_H
#define WHERRY_NODE_CLUSTER_CALL_CALL_H

#include "cluster/api/api.h"
#include "cluster/rpc/wire.h"
#include "node/security/auth/rights.h"

#include "base/err.h"

#include <stdbool.h>

struct callers;
struct daemon;
struct http_request;
struct server_call;
struct web;

/* A call that is being answered. */
struct api_call {
    struct daemon *daemon;
    void (*answer)(struct api_call *c, struct reply *reply); /* api.c: send it, and free @c */
    struct server_call *server; /* where the reply goes; NULL: to @http, or to node @from */
    struct http_request *http;
    void (*http_reply)(struct api_call *c, const struct reply *reply);
    void (*http_end)(struct api_call *c);
    const char *http_source; /* the address it came from */
    int64_t from;            /* the node that forwarded it, 0: none */
    int64_t id;
    bool has_request_id;
    unsigned char request_id[16];
    uint32_t number;  /* for logs (audit_log.h) */
    int64_t begun_ms; /* … by clock_boot_ms() */
    int64_t begin;    /* index of the state before the request's first try; 0: this is it */
    const struct verb *verb;
    void *work;              /* the handler's state, until the call is answered */
    struct caller caller;    /* who calls */
    bool local;              /* over this machine's own socket */
    bool parts;              /* the caller takes a long answer in parts */
    bool brief;              /* … and wants only the fields of a list that its tables show */
    bool counted;            /* it counts toward the limit on open calls of @from */
    bool bulk;               /* its answer goes over the bulk connection to @from */
    bool over;               /* it was aborted, so a later answer is dropped */
    struct callers *watcher; /* callers.c: with the list it is in */
    struct api_call *next, *prev;
    struct web *web; /* web.c: with the list it is in */
    struct api_call *web_next, *web_prev;
};

/* Answer with a record of the API method's reply type (borrowed) and free @c. */
void api_reply(struct api_call *c, const void *record);

/* Answer with an error and free @c. */
void api_fail(struct api_call *c, const struct err *err);

/* As api_fail with err_set(). */
void api_fail_with(struct api_call *c, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* As api_fail_with, with a @reason (enum reason) and the name of the @object, which may be NULL. */
void api_fail_reason(struct api_call *c, int code, int reason, const char *object, const char *fmt,
                     ...) __attribute__((format(printf, 5, 6)));

/* The parts of "stack", "stack.service" or "stack.service.3". A part that is not given is NULL, or
 * 0 for @slot, the replica's number. */
struct object_name {
    char *stack;
    char *service;
    int64_t slot;
};
/* Split @text into *@ret, which the caller releases. ERR_INVALID gives the expected form. */
int object_name_parse(const char *text, struct object_name *ret, struct err *err);
/* Free the parts of @name, and zero it. */
void object_name_release(struct object_name *name);

#endif
