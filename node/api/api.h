/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api - what this member does when it is called.
 *
 * One table of verbs (cluster/api/methods.h) behind every carrier: the local socket, nng and the
 * bus. A handler gets its decoded request, borrowed for the time of the call, and answers now or
 * later, exactly once, with api_reply() or api_fail(). Handlers are grouped by noun in api_*.c.
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_API_H
#define WHERRY_NODE_API_API_H

#include "node/cluster/call/call.h"

struct daemon;
struct server_call;

/* The carriers' entrances. */
void api_on_call(void *arg, struct server_call *handle, const struct call *call, bool local);
void api_on_member_call(struct daemon *d, int64_t from, const void *data, size_t len);

/* Serve @c, which a carrier made with all it knows of it; @call is borrowed for the time of the
 * function. */
void api_begin(struct api_call *c, const struct call *call);

/* A verb by its name; NULL: there is none. */
const struct verb *api_verb(const char *name);

/* Serve @call, whose caller is known. */
void api_dispatch(struct api_call *c, const struct call *call);

/* All verbs. */
const struct verb *api_verbs(size_t *ret_n);

/* Answer with an error now; whoever serves @c answers later all the same, which goes nowhere. */
void api_cut(struct api_call *c, const struct err *err);

/* Close the caller's connection without an answer and free @c. */
void api_hang_up(struct api_call *c);

/* Propose a change for @c; when it is applied, answer with an empty record, or with the refusal. */
void api_propose(struct api_call *c, int kind, const void *body);

/* May the caller of @c have this change made? False: @c was answered with why not. */
bool api_may_change(struct api_call *c, int kind, const void *body);

/* Make a token of a kind with rights as in @request, on behalf of @c, and say so: the reply has
 * everything but the address, or an error; both are borrowed. False: @err says why not. */
typedef void (*token_made_cb)(struct api_call *c, const struct err *err,
                              const struct token_reply *reply);
bool api_token_make(struct api_call *c, const struct token_request *request, token_made_cb cb,
                    struct err *err);

/* Give @token, which has its kind, a new secret, its maker and its end after @ttl_ms (0: none).
 * Returns the secret, which the caller frees, or NULL with @err. */
char *api_token_draft(struct api_call *c, int64_t ttl_ms, struct token *token, struct err *err);

/* Return the URL at which other machines reach the web UI, without a final slash, or NULL if they
 * do not. The caller frees it. */
char *api_page_public_url(struct daemon *d);

/* False after @c failed: what is mounted at volume @name by its options is not in its folder. */
bool api_volume_is_folder(struct api_call *c, const char *name);

/* Read the node whose name or ID is @name. If there is none, fail @c and return false. */
bool api_get_node(struct api_call *c, const char *name, struct node *ret);

/* Fill @info with what is known of @node, whose labels become its own. */
void api_node_describe(struct daemon *d, struct node *node, struct node_info *info);

/* Delete what uploads of an earlier process left. */
void api_clean_uploads(struct daemon *d);

/* --- handlers by noun ------------------------------------------------------------------------- */

/* One for each API method. */
#define X(name, request_record, reply_record, handler, flags)                                      \
    void handler(struct api_call *c, const void *request);
API_METHODS(X)
#undef X

#endif
