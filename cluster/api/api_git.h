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
 * that is deployed from another branch of that repository.
 */
#ifndef WHERRY_CLUSTER_API_API_GIT_H
#define WHERRY_CLUSTER_API_API_GIT_H

#include "store/git/git_source.h"

/* The request of git.add and git.set. git.set replaces all settings, but keeps the credentials that
 * are not given. The source deploys with the rights of the caller, but gets more rights than it had
 * only through @run_as. If the URL uses ssh and there is
 * no key, a deploy key is generated. */
struct git_set_request {
    char *name FIELD(.scope = SCOPE_BY_METHOD);
    struct git_settings settings;
    char *token FIELD(.secret = true);   /* an access token or password, for https */
    char *ssh_key FIELD(.secret = true); /* a private key without a passphrase */
    bool new_key;                        /* replace the deploy key with a generated one */
    bool adopt;                          /* take over a stack that was deployed from elsewhere */
    /* The name of a user or token whose rights the source gets, or GIT_AS_CLUSTER. Only admins may
     * name others than themselves. */
    char *run_as;
} RECORD(git_set_request);

/* git.webhook: generate a new webhook secret. The source's settings and owner do not change. */
struct git_webhook_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE);
    bool remove; /* delete the webhook secret instead */
} RECORD(git_webhook_request);

#define GIT_AS_CLUSTER ":cluster" /* an admin's rights, which depend on no token */
#define GIT_HOOK_PATH  "/hooks/git/"

struct git_set_reply {
    char *public_key;     /* set if this call generated a deploy key */
    char *webhook_secret; /* set if this call generated the secret; no other call shows it */
    char *webhook_path;   /* the webhook's URL path on the HTTP API of any node */
    char **warnings;
    size_t warnings_n;
    char *webhook_url; /* its whole URL, if the web UI is published */
} RECORD(git_set_reply);

struct git_stack_info {
    char *name;
    char *branch; /* the name of the branch or tag */
    char *host;   /* the host name of a preview */
    enum git_state state;
    int64_t since_ms;
    char *commit;   /* the newest commit */
    char *subject;  /* the first line of that commit's message */
    char *deployed; /* the commit that was last deployed */
    char *error;
    char *log;          /* the end of the last deploy's output; only if the request has a name */
    int64_t expires_ms; /* when a preview expires */
    /* The deploy was refused because of a dangerous finding. A forced git.sync overrides that. */
    bool held;
    char **warnings; /* the warnings of the last deploy that was applied */
    size_t warnings_n;
    /* The stack was rolled back after its last deploy. @deployed is then the commit that runs now.
     */
    bool rolled_back;
    bool awaits_image; /* the deploy failed because an image is missing, and is being retried */
    bool lacks_site;   /* the preview is deployed, but no service answers at @host */
    bool canceled;     /* the deploy failed because it was canceled with stack.cancel */
    /* What the commit waits for, as in "waits for its services to become healthy", or else the last
     * line of @output. "": no deploy is under way. */
    char *progress;
    char
        *output; /* the end of the output of the deploy under way; only if the request has a name */
} RECORD(git_stack_info);

struct git_source_info {
    char *name FIELD(.scope = SCOPE_OWN_STACK);
    struct git_settings settings;
    /* "paused", "stopped" (its token is gone), "error" (the poll fails), or else the state of
     * @stack */
    char *state;
    char *error; /* the last error of the owner's token, the poll or the deploy */
    bool paused;
    bool polling; /* a poll was requested and has not ended yet */
    char *owner;  /* the token whose rights the source has; "": it has an admin's rights */
    char *public_key;
    bool has_key;
    bool has_token;
    char *webhook_path; /* "": it has no webhook secret */
    struct git_stack_info stack;
    struct git_stack_info *previews;
    size_t previews_n;
    int64_t waiting; /* the number of branches that have no preview because of the preview limit */
    int64_t created_ms;
    /* Updates start the new task first and roll back on failure, unless the Compose file says
     * otherwise. */
    bool safe_defaults;
    char *rights; /* whose rights it has: "user ann", "token ci" or "admin" */
    char *reason; /* of @error (base/reason.h), if that is of the poll and has one; otherwise "" */
} RECORD(git_source_info);

/* The reply of git.list: all sources, or only the source that the request names. */
struct git_list_reply {
    struct git_source_info *sources;
    size_t sources_n;
} RECORD(git_list_reply);

/* Poll now, and retry a failed deploy. The reply does not wait for either. */
struct git_sync_request {
    char *name;
    bool force;   /* deploy even after a force push or a rollback, or despite a dangerous finding */
    char *commit; /* refuse unless this is the newest commit that is known; "": any */
} RECORD(git_sync_request);

#endif
