/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call - an API call in progress. It must be answered exactly once, now or later. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_CALL_CALL_H
#define WHERRY_NODE_CLUSTER_CALL_CALL_H

#include "cluster/api/api.h"
#include "cluster/rpc/wire.h"
#include "node/security/auth/rights.h"
#include "store/object_name.h"

#include "base/err.h"

struct audit_action;
struct callers;
struct daemon;
struct http_request;
struct server_call;
struct web;

/* A call that is being answered. */
struct api_call {
    struct daemon *daemon;
    /* Set by api.c: sends @reply and frees @c. */
    void (*answer)(struct api_call *c, struct reply *reply);
    /* The client call that gets the reply. If it is NULL, the reply goes to @http or to node @from.
     */
    struct server_call *server;
    struct http_request *http;
    /* Sends the reply to a call that came over HTTP. */
    void (*http_reply)(struct api_call *c, const struct reply *reply);
    void (*http_end)(struct api_call *c); /* if set, it is called when the call ends */
    const char *http_source;              /* the address of the HTTP client */
    char *http_identity; /* owned: who single sign-on says the client is; NULL: nobody */
    int64_t from;        /* the node that forwarded the call; 0: none */
    int64_t id;          /* the id from the request, which the reply repeats */
    bool has_request_id;
    unsigned char request_id[16]; /* stays the same when the client retries the request */
    uint32_t number;              /* identifies the call in the logs (audit_log.h) */
    int64_t begun_ms;             /* when the call arrived, by clock_boot_ms() */
    /* The state's Raft index before the request's first try; 0 if this is the first try. */
    int64_t begin;
    const struct verb *verb; /* the API method */
    void *work;              /* the handler's state, until the call is answered */
    struct caller caller;    /* the identity and role of the caller */
    bool local;              /* the call came over this machine's own socket */
    bool parts;              /* the caller accepts a long answer in several parts */
    bool brief;              /* the caller wants only the fields of a list that its tables show */
    bool counted;            /* the call counts toward the limit on open calls of node @from */
    bool bulk; /* the answer goes to node @from over the connection for large transfers */
    bool over; /* the call was aborted, so a later answer is dropped */
    struct audit_action *action; /* what the audit trail gets if the call succeeds; NULL: nothing */
    char container[40];          /* the ID of the container on this node that the call acts on */
    bool handed_on; /* another node or a change of the state does the work, and records it */
    /* Set while the call is in the list of callers.c, linked by @next and @prev. */
    struct callers *watcher;
    struct api_call *next, *prev;
    /* Set while the call is in the list of web.c, linked by @web_next and @web_prev. */
    struct web *web;
    struct api_call *web_next, *web_prev;
};

/* Answer with a record of the API method's reply type (borrowed) and free @c. A limited token
 * gets only its own rows (scope.h). */
void api_reply(struct api_call *c, const void *record);

/* Remove now from the lists of @reply, which owns them, the rows that api_reply() would leave out.
 * This is for a handler whose answer depends on what remains. */
void api_filter(struct api_call *c, void *reply);

/* Like api_reply(), for a record that another node has filtered and encoded for this caller. */
void api_reply_encoded(struct api_call *c, struct bytes body);

/* Answer with an error and free @c. */
void api_fail(struct api_call *c, const struct err *err);

/* Answer with the error @code and a printf-style message, and free @c. */
void api_fail_with(struct api_call *c, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Like api_fail_with(), but the error also has a @reason (enum reason) and the name of the @object,
 * which may be NULL. */
void api_fail_reason(struct api_call *c, int code, int reason, const char *object, const char *fmt,
                     ...) __attribute__((format(printf, 5, 6)));

#endif
