/* SPDX-License-Identifier: Apache-2.0 */
/* api_user - the requests and replies about users, their logins, and the published web UI. */
#ifndef WHERRY_CLUSTER_API_API_USER_H
#define WHERRY_CLUSTER_API_API_USER_H

#include "store/model.h"

struct publish_request {
    char *host;           /* "": stop publishing */
    bool cluster_ca;      /* the site CA signs its certificate, even for a public name */
    char *forward_auth;   /* "STACK.SERVICE"; "": no single sign-on */
    char *provider;       /* "authelia", "authentik" or "oauth2-proxy" */
    int64_t port;         /* of that service; 0: the provider's usual one */
    bool no_forward_auth; /* turn single sign-on off; without either, it stays as it is */
} RECORD(publish_request);

struct publish_reply {
    char *url;
    bool cluster_ca;    /* browsers trust its certificate only if they have the site CA */
    char *forward_auth; /* the service for single sign-on; "": none */
    char **warnings;    /* what else the change has done, and what is left to do */
    size_t warnings_n;
} RECORD(publish_reply);

/* With only a name, an existing user gets a new link. */
struct invite_request {
    char *name;
    char *role;    /* "admin", "deployer" or "viewer" */
    char **stacks; /* as in struct token */
    size_t stacks_n;
    char **domains; /* as in struct token */
    size_t domains_n;
    char *identity; /* what single sign-on calls the user, who then gets no link */
    int64_t ttl_ms; /* of the user; 0: for ever */
} RECORD(invite_request);

struct invite_reply {
    char *name;
    char *url;          /* of the web UI */
    char *link;         /* works once; "" for a user with an identity */
    int64_t expires_ms; /* of @link */
    bool replaces;      /* an earlier link was still unused, and works no more */
} RECORD(invite_reply);

struct login_info {
    int64_t id;
    char *client; /* its address and browser, when it logged in */
    int64_t created_ms;
    int64_t expires_ms; /* 0: never */
} RECORD(login_info);

struct user_info {
    char *name;
    char *role;
    char **stacks; /* none: all */
    size_t stacks_n;
    char **domains;
    size_t domains_n;
    char *identity;
    char *created_by;
    int64_t created_ms;
    int64_t expires_ms;       /* 0: never */
    int64_t invited_until_ms; /* 0: it has no open invitation */
    struct login_info *logins;
    size_t logins_n;
} RECORD(user_info);

struct user_list_reply {
    struct user_info *users;
    size_t users_n;
    char *url;          /* of the published web UI; "": it is not published */
    char *forward_auth; /* the service for single sign-on; "": none */
} RECORD(user_list_reply);

/* Change a user in place. What is not given stays, but an admin has neither stacks nor domains. */
struct user_set_request {
    char *name;
    char *role;      /* "": as it is */
    bool set_stacks; /* replace them with @stacks; none: all */
    char **stacks;
    size_t stacks_n;
    bool set_domains; /* replace them with @domains; none: any free name */
    char **domains;
    size_t domains_n;
    bool set_identity; /* replace it with @identity; "": the user logs in with links */
    char *identity;
} RECORD(user_set_request);

/* The reply of user.set and user.remove. */
struct user_change_reply {
    char *rights;    /* of a changed user, as in "the deployer role for blog" */
    char **warnings; /* what became of its git sources, and the access it made that still works */
    size_t warnings_n;
} RECORD(user_change_reply);

struct logout_request {
    char *name;
    int64_t login_id; /* 0: all logins, and the invitation */
} RECORD(logout_request);

struct login_request {
    char *browser; /* "Firefox on Android" */
    bool dry_run;  /* only check that the invitation still works */
} RECORD(login_request);

struct login_reply {
    char *token;
} RECORD(login_reply);

#endif
