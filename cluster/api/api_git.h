/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_git - stacks that are deployed from git repositories, and their previews.
 *
 * The methods, as request -> reply:
 *
 *     git.add      git_set_request -> git_set_reply
 *     git.set      git_set_request -> git_set_reply
 *     git.webhook  git_webhook_request -> git_set_reply
 *     git.list     name_request -> git_list_reply
 *     git.sync     git_sync_request -> empty
 *     git.pause    name_request -> empty
 *     git.resume   name_request -> empty
 *     git.remove   name_request -> empty
 *
 * A "source" is a repository that the cluster polls and deploys. A "preview" is a further stack
 * that is deployed from another branch of it.
 */
#ifndef WHERRY_CLUSTER_API_API_GIT_H
#define WHERRY_CLUSTER_API_API_GIT_H

#include "store/git/git_source.h"

/* git.add, and git.set, which replaces all settings but keeps the credentials that are not given.
 * The source gets the rights of the caller. An ssh URL without a key gets a generated one. */
struct git_set_request {
    char *name;
    struct git_settings settings;
    char *token FIELD(.secret = true);   /* or password, for https */
    char *ssh_key FIELD(.secret = true); /* a private key without a passphrase */
    bool new_key;                        /* replace the deploy key with a generated one */
    bool adopt;                          /* take over a stack that was deployed from elsewhere */
    /* For admins: the token whose rights it gets instead, or GIT_AS_CLUSTER. */
    char *run_as;
} RECORD(git_set_request);

/* git.webhook: generate a new secret. The settings and the owner stay. */
struct git_webhook_request {
    char *name;
    bool remove; /* delete it instead */
} RECORD(git_webhook_request);

#define GIT_AS_CLUSTER ":cluster" /* an admin's rights, which depend on no token */
#define GIT_HOOK_PATH  "/hooks/git/"

struct git_set_reply {
    char *public_key;     /* if this call generated a deploy key */
    char *webhook_secret; /* if it generated one; no other call shows it */
    char *webhook_path;   /* on the HTTP API of any node */
    char **warnings;
    size_t warnings_n;
} RECORD(git_set_reply);

struct git_stack_info {
    char *name;
    char *branch; /* or tag */
    char *host;   /* of a preview */
    enum git_state state;
    int64_t since_ms;
    char *commit;   /* the newest one */
    char *subject;  /* its first line */
    char *deployed; /* the commit that the stack last got */
    char *error;
    char *log;          /* the end of the last deploy's output; only if the request has a name */
    int64_t expires_ms; /* of a preview */
    bool held;          /* it has failed for a dangerous finding, which a forced sync accepts */
    char **warnings;    /* of the last deploy that was applied */
    size_t warnings_n;
    bool rolled_back;  /* since it was deployed; @deployed is then the commit that runs instead */
    bool awaits_image; /* it has failed for a missing image, and is being retried */
    bool lacks_site;   /* a preview that is deployed, but has no site at @host */
} RECORD(git_stack_info);

struct git_source_info {
    char *name;
    struct git_settings settings;
    /* "paused", "stopped" (its token is gone), "error" (the poll fails), or that of @stack */
    char *state;
    char *error; /* the last one: of its token, the poll or the deploy */
    bool paused;
    bool polling; /* a poll was requested and has not ended yet */
    char *owner;  /* the token whose rights it has; "": an admin's */
    char *public_key;
    bool has_key;
    bool has_token;
    char *webhook_path; /* "": it has no webhook secret */
    struct git_stack_info stack;
    struct git_stack_info *previews;
    size_t previews_n;
    int64_t waiting; /* branches that have no preview because of the limit */
    int64_t created_ms;
    bool safe_defaults; /* its updates start first and roll back, unless the file says otherwise */
} RECORD(git_source_info);

/* git.list: all sources, or the one of that name. */
struct git_list_reply {
    struct git_source_info *sources;
    size_t sources_n;
} RECORD(git_list_reply);

/* Poll now, and retry a failed deploy. The reply does not wait for either. */
struct git_sync_request {
    char *name;
    bool force; /* deploy even after a force push or a rollback, or if the commit is held */
} RECORD(git_sync_request);

#endif
