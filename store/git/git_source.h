/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_source - the rows, changes and checks for git repositories that stacks are deployed from.
 *
 * A source has one git_stack row for the stack of its own name, and one for each preview.
 *
 *     GIT_REPORT          GIT_BEGIN               GIT_END
 *   ─────────────► pending ─────────► deploying ─────────► deployed, or failed
 *   a new commit      ▲                   │
 *                     └───────────────────┘ a newer commit, new settings, or a pause
 *
 *   a preview, from any state ──► removing ── GIT_PREVIEW ──► expired, or no row
 *
 * Three rules keep commits in order across leaders:
 *   - A report is refused if another one was applied since its poll began.
 *   - A deploy runs with a token of its own, which is deleted when its row leaves "deploying" or
 *     begins again. The child of a deposed leader can therefore change nothing.
 *   - The stack's deploy marks the row as applied in the same change, so it is never repeated.
 *
 * A preview is a temporary stack for a branch that matches git_settings.previews. "Sealed" means
 * encrypted (struct sealed in store/model.h).
 */
#ifndef WHERRY_STORE_GIT_GIT_SOURCE_H
#define WHERRY_STORE_GIT_GIT_SOURCE_H

#include "store/model.h"

struct err;

enum {
    GIT_SAFE_DEFAULTS_LEVEL = 11,
    GIT_RECHECK_LEVEL = 11, /* from which rollbacks hold, and webhooks look for new images */
    GIT_SOURCES_MAX = 200,
    GIT_STACKS_MAX = 2000, /* rows, with those of expired previews */
    GIT_INTERVAL_MS = 60000,
    GIT_PREVIEWS_DEFAULT = 5,
    GIT_PREVIEWS_MAX = 50,
    GIT_PREVIEW_TTL_MS = 7 * 24 * 3600 * 1000,
    GIT_BRANCHES_MAX = 1000, /* that match a preview pattern */
    GIT_REF_MAX = 255,       /* bytes */
    GIT_SIZE_DEFAULT = 256 << 20,
    GIT_LOG_MAX = 4096,            /* bytes that are kept of a deploy's output */
    GIT_SETTINGS_MAX = 64 << 10,   /* bytes, encoded */
    GIT_CREDENTIALS_MAX = 8 << 10, /* bytes, sealed */
    GIT_DEPLOY_MS = 3600000,       /* a deploy may take so long, with its builds */
};

/* What the user chose. Zero means the default. */
struct git_settings {
    char *url;
    char *branch; /* without @tag, "": the repository's default branch */
    char *tag;    /* a glob; the matching tag with the highest version is deployed */
    char *dir;    /* of the Compose file, in the repository */
    char **files; /* Compose files, from @dir */
    size_t files_n;
    char **profiles;
    size_t profiles_n;
    char **env; /* "KEY=VALUE", variables of the Compose file */
    size_t env_n;
    bool prune;
    int64_t interval_ms;
    int64_t max_bytes; /* of the fetched objects and the checkout together */
    char *username;    /* that goes with the token */
    char *ca;          /* PEM to trust instead of the system's */
    char *known_hosts; /* of ssh; "": the first key that the server shows is pinned */
    char *previews;    /* a glob of branches; "": no previews */
    char *preview_domain;
    char **preview_files; /* replace @files for previews */
    size_t preview_files_n;
    int64_t preview_limit;
    int64_t preview_ttl_ms;                /* from a preview's last commit */
    char **preview_env FIELD(.since = 11); /* replace @env for previews */
    size_t preview_env_n;
    bool preview_schedules FIELD(.since = 11); /* their scheduled jobs run */
} RECORD(git_settings);

struct git_source {
    int64_t id;
    char *name;       /* of its stack too */
    int64_t revision; /* counts the changes of its settings and credentials */
    struct git_settings settings;
    struct sealed credentials; /* a struct git_credentials; empty: there are none */
    char *public_key;          /* of a generated deploy key */
    bool has_key;
    bool has_token;
    bool has_webhook;
    int64_t owner_id; /* the token whose rights it has; 0: those of an admin */
    char *owner;      /* that token's name, or its ID */
    bool paused;
    int64_t requests; /* counts the requests to poll now */
    int64_t answered; /* how many of those the last report has answered */
    int64_t reports;  /* counts reports, and changes that make a poll under way useless */
    char *listing;    /* a digest of the refs of the last report; "": report in any case */
    char *problem;    /* of the last poll */
    int64_t waiting;  /* branches that have no preview because of the limit */
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
    bool safe_defaults FIELD(.since = 11); /* its updates start first and roll back by default */
} RECORD(git_source);

enum git_state {
    GIT_PENDING,
    GIT_DEPLOYING,
    GIT_DEPLOYED,
    GIT_FAILED,
    GIT_REMOVING,
    GIT_EXPIRED, /* nothing is left of the preview; the next commit brings it back */
} WORDS(git_state);

/* What the next deploy of a row is for. */
enum git_attempt {
    GIT_NEW_COMMIT, /* it leaves a rollback alone unless the commit changes the stack */
    GIT_RETRY,      /* a user wants the commit deployed, although it was rolled back */
    GIT_RECHECK,    /* the commit is applied, but one of its tags may have a new image */
} WORDS(git_attempt);

struct git_stack {
    int64_t id;
    char *name;   /* of the stack */
    char *source; /* its name */
    char *host;   /* of a preview; "": this is the source's own stack */
    enum git_state state;
    int64_t since_ms;   /* in that state */
    char *ref;          /* "refs/heads/main" */
    char *commit;       /* the newest of @ref; "": not known yet */
    int64_t commit_ms;  /* when it was first seen */
    char *subject;      /* of @commit, once it was fetched */
    char *deployed;     /* the last commit that was applied to the stack */
    char *deployed_ref; /* "": the next commit need not follow from @deployed */
    bool applied;       /* @commit is applied; what is left is to wait for the services */
    bool adopt;         /* the next deploy takes over a stack from elsewhere */
    bool forced;        /* the next deploy is not held for dangerous findings */
    int64_t token_id;   /* of the deploy under way */
    char *error;        /* of the last attempt; it stays until one succeeds */
    int64_t retries;    /* attempts in a row that failed for a reason that may pass */
    char *log;
    bool owns_stack; /* a preview has created the stack of its name */
    char **volumes;  /* that it has created */
    size_t volumes_n;
    bool taken_over; /* somebody else has deployed a stack of its name */
    bool expires;    /* it is removed for its age, and its branch still exists */
    int64_t created_index;
    int64_t modified_index;
    bool held FIELD(.since = 11);       /* @error is a dangerous finding, which a user may accept */
    char **warnings FIELD(.since = 11); /* of the last deploy that was applied */
    size_t warnings_n;
    int64_t applied_index FIELD(.since = 11); /* of the deploy of @deployed */
    enum git_attempt attempt FIELD(.since = 11);
    bool is_called FIELD(.since = 11);    /* a webhook has come during the deploy under way */
    bool awaits_image FIELD(.since = 11); /* @error is an image that CI may still be building */
    char *yielded FIELD(.since = 11);     /* why a preview was last stopped (preview_yield.h) */
    bool rewritten FIELD(.since = 11);    /* @error is a force push, so @commit was not checked */
} RECORD(git_stack);

/* Add a source, or replace the one at @expected_revision (ERR_CONFLICT). Its commit is deployed
 * again if the settings could change the result. Only the name, settings, credentials and owner of
 * @source are read. */
struct change_git_set {
    struct git_source source;
    int64_t expected_revision; /* 0: there must be none */
    bool adopt;
} RECORD(change_git_set);

enum git_action {
    GIT_POLL,  /* a webhook: poll, retry a commit that was not applied, and look for new images */
    GIT_SYNC,  /* the same, and retry whatever has failed */
    GIT_FORCE, /* poll, and deploy the newest commit whatever came before */
    GIT_PAUSE,
    GIT_RESUME,
    GIT_REMOVE, /* its stack stays; its previews are removed */
} WORDS(git_action);

struct change_git_act {
    char *name;
    enum git_action action;
} RECORD(change_git_act);

struct git_ref {
    char *name; /* "refs/heads/main" */
    char *commit;
} RECORD(git_ref);

/* What a poll found. With a @problem the refs are not looked at. */
struct change_git_report {
    int64_t source_id;
    int64_t expected_reports;
    int64_t requests; /* of the source when the poll began */
    char *problem;
    char *known_hosts; /* to pin, if there are none yet */
    char *listing;
    struct git_ref ref;
    struct git_ref *branches; /* for previews */
    size_t branches_n;
} RECORD(change_git_report);

/* A deploy begins, and its token is created. Result id: the token's. */
struct change_git_begin {
    int64_t stack_id;
    int64_t expected_index;
    struct bytes hash; /* these two as in struct token */
    struct bytes ca;
} RECORD(change_git_begin);

struct git_outcome {
    char *error; /* "": success */
    bool retry;  /* the error may pass */
    bool moved;  /* the ref has another commit by now, so nothing was tried */
    char *subject;
    char *log;
    bool held FIELD(.since = 11); /* these two as in struct git_stack */
    char **warnings FIELD(.since = 11);
    size_t warnings_n;
    bool awaits_image FIELD(.since = 11); /* likewise */
    bool unchanged FIELD(.since = 11);    /* it had nothing new, so the stack was left alone */
    bool rewritten FIELD(.since = 11);    /* as in struct git_stack */
} RECORD(git_outcome);

/* ERR_CONFLICT unless the deploy with that token is still the row's. */
struct change_git_end {
    int64_t stack_id;
    int64_t token_id;
    struct git_outcome outcome;
} RECORD(change_git_end);

/* The next step in the removal of a preview: it begins because its time is up, or, for one that is
 * being removed, it is finished or has the @error. With @yields, the preview is only stopped. */
struct change_git_preview {
    int64_t stack_id;
    int64_t expected_index;
    char *error;
    char *yields FIELD(.since = 11); /* why */
} RECORD(change_git_preview);

/* Credentials under the next cluster key. */
struct git_resealed {
    int64_t source_id;
    struct bytes before; /* the sealed bytes that they replace */
    struct sealed credentials;
} RECORD(git_resealed);

enum git_transport {
    GIT_HTTPS,
    GIT_HTTP,
    GIT_SSH,
};

/* The transport of @url, and its "host[:port]" as a new string. @ret_host may be NULL. ERR_INVALID
 * says how a URL looks. Pure. */
int git_url_parse(const char *url, enum git_transport *ret_transport, char **ret_host,
                  struct err *err);

/* ERR_INVALID names the first setting that is wrong. Pure. */
int git_settings_check(const struct git_settings *settings, struct err *err);

/* True for a name, or with @glob a pattern, that is safe to pass to git as a ref. Pure. */
bool git_ref_is_valid(const char *name, bool glob);

/* "main" of "refs/heads/main", "v1" of "refs/tags/v1". Borrowed. Pure. */
const char *git_ref_short(const char *ref);

/* Order tags by version, like strcmp(): v1.9 < v1.10-rc1 < v1.10. Pure. */
int git_tag_compare(const char *a, const char *b);

/* The identity (stack.project) of a stack that the source @name deploys, as a new string. Pure. */
char *git_project(const char *name);

/* The name that stands for all previews of the source @name, as a new string. It is that of the age
 * key which they share. Pure. */
char *git_previews_name(const char *name);

/* True for the row of a preview. */
static inline bool git_stack_is_preview(const struct git_stack *row)
{
    return row->host && *row->host;
}

/* True if the stack of that name, should it exist, is the preview. */
static inline bool git_stack_is_live_preview(const struct git_stack *row)
{
    return git_stack_is_preview(row) && !row->taken_over && row->state != GIT_EXPIRED;
}

#endif
