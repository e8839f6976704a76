/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rights - who calls, and what he may do.
 *
 * A caller is either the machine itself (its own socket, or a member that speaks for its own) and
 * may do everything, or whoever holds a call token, and may do what its role and scope say. The
 * rights are looked at twice: when a member takes a call, by its verb, and where a change is
 * proposed to raft, by the change; so a member that a call passed through gains nothing by it.
 *
 *     role       may
 *     viewer     read
 *     deployer   also deploy, scale and remove stacks, and work with images
 *     admin      also the rest
 *
 * A token that is for some stacks only sees no others: what it asks for of them is not there. Bind
 * mounts reach everything on a machine, its keys too, and so do some options of containers
 * (host_access.h): only an admin deploys them, or what leads into them (shared_access.h).
 *
 * Pure functions of their arguments and the store. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_RIGHTS_H

#include "cluster/api/methods.h"
#include "store/store.h"

struct api_call;
struct scope;

typedef void (*api_handler)(struct api_call *c, const void *request);

struct verb {
    const char *name;
    const struct record_type *request;
    const struct record_type *reply;
    api_handler handler;
    unsigned flags;
    const struct scope *scope; /* NULL unless it has VERB_SCOPED */
};

struct caller {
    bool trusted;       /* the machine's own; else: */
    char *secret;       /* the token as it was shown, to be shown again where the call is served */
    struct token token; /* its row; for a login or an invitation, that of its user */
    int64_t login_id;   /* the row of that login or invitation; 0: it showed neither */
    bool is_logging_in; /* it has only an invitation or an identity */
    char **previews;    /* of the stacks that the token is limited to, when the call came */
    size_t previews_n;
    /* The author of its changes (store/author.h). No name: the node's own routine work. */
    char name[AUTHOR_NAME_SIZE];
    char commit[AUTHOR_COMMIT_SIZE];
};

/* True for verbs that change nothing. */
bool verb_only_reads(const struct verb *verb);

/* Free what it owns. */
void caller_release(struct caller *caller);

/* A copy, which owns what it has. */
void caller_copy(const struct caller *from, struct caller *to);

/* How events and lists call it: "token ci", "token 12", "user ann"; "" for the machine itself.
 * Written to @out.
 */
void caller_title(const struct caller *caller, char *out, size_t size);

/* True for a token with the deployer role. */
bool caller_is_deployer(const struct caller *caller);

/* True for a token that is limited to stacks. */
bool caller_is_limited(const struct caller *caller);

/* True if @stack is its own: it may deploy it, and use its things in its other stacks. */
bool caller_holds(const struct caller *caller, const char *stack);

/* True when it may know of @stack and operate it. That includes the previews of those it holds. */
bool caller_sees(const struct caller *caller, const char *stack);

/* Return what a limited token can do to get something for @stack that only an admin can grant. */
const char *rights_grant_advice(struct store *store, const char *stack);

/* Fill @ret_caller from the @text of a call token. @now_ms is wall time; a token is over when that
 * or the state's time is past its end. ERR_INVALID: it is no token, ERR_DENIED: it is not known
 * here, or not good for calls. */
int caller_from_token(struct store *store, const char *text, int64_t now_ms,
                      struct caller *ret_caller, struct err *err);

/* As caller_from_token(), for page.login only. @text must be an invitation, or else be empty with
 * the @identity of a user, which our own ingress has confirmed. @identity may be NULL. */
int caller_from_invitation(struct store *store, const char *text, const char *identity,
                           int64_t now_ms, struct caller *ret_caller, struct err *err);

/* True when the row that @caller was made from is still as it was and not over, and no other stack
 * has taken the name of one of its previews. */
bool caller_is_valid(struct store *store, const struct caller *caller, int64_t now_ms);

/* Set @err to the reason why caller_is_valid() is false, and return its code. A user who was only
 * changed gets ERR_CONFLICT, so that its browser keeps the login. */
int caller_explain_invalid(struct store *store, const struct caller *caller, int64_t now_ms,
                           struct err *err);

/* True when the end of @token has come, by @now_ms or by the state's time. */
bool caller_token_is_over(struct store *store, const struct token *token, int64_t now_ms);

/* May it call @verb? ERR_DENIED says which role it takes. */
int rights_check_verb(const struct caller *caller, const struct verb *verb, struct err *err);

/* May it have this change made? ERR_DENIED says why not; ERR_NOTFOUND: it is about a stack that is
 * not there for it. */
int rights_check_change(struct store *store, const struct caller *caller, int kind,
                        const void *body, struct err *err);

/* May it run commands in, and attach to, the container of @task, which runs @spec? A deployer may,
 * where it is no more than a deployer could have deployed: going into a container with the
 * machine's folders, devices or namespaces is to be on the machine. @privileged: with all
 * capabilities, which requires admin. */
int rights_check_enter(struct store *store, const struct caller *caller, const struct task *task,
                       const struct spec *spec, bool privileged, struct err *err);

/* May @caller reach the content of @volume? ERR_DENIED if it is on the host (host_access.h). */
int rights_check_volume(const struct caller *caller, const struct volume *volume, struct err *err);

/* ERR_DENIED if @caller is limited to stacks and @spec, of @service, uses a standalone secret.
 * Secrets are found by their versions, so call this after contents_resolve(). */
int rights_check_secrets(struct store *store, const struct caller *caller, const char *service,
                         const struct spec *spec, struct err *err);

/* The normalized names that @caller may not give to an image, because the next deploy of an
 * admin's service would run it. NULL-terminated, or NULL; free with image_strings_free(). */
char **rights_reserved_images(struct store *store, const struct caller *caller);

/* ERR_DENIED if @name is one of those. */
int rights_check_image_name(struct store *store, const struct caller *caller, const char *name,
                            struct err *err);

/* ERR_DENIED if @caller may not push to the repository of the image @name. */
int rights_check_push(struct store *store, const struct caller *caller, const char *name,
                      struct err *err);

#endif
