/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_source - the rows, changes and checks for git repositories that stacks are deployed from.
 *
 * A source is one such repository with its settings. It has one git_stack row for the stack of its
 * own name, and one for each preview. The diagram shows the states of that row, and the changes
 * that move it on. A "report" is the result of one poll of the repository.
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
 *   - A deploy runs with its own token, which is deleted when its row leaves "deploying" or begins
 *     again. So a deploy process that a former leader started can change nothing.
 *   - The stack's deploy marks the row as applied in the same change, so it is never repeated.
 *
 * A preview is a temporary stack for a branch that matches git_settings.previews. "Sealed" means
 * encrypted (struct sealed in store/model.h). A "finding" is a problem that the checks before a
 * deploy report. A commit with a dangerous finding is "held": it is not deployed until a user
 * forces it.
 */
#ifndef WHERRY_STORE_GIT_GIT_SOURCE_H
#define WHERRY_STORE_GIT_GIT_SOURCE_H

#include "store/model.h"

struct err;

enum {
    GIT_SAFE_DEFAULTS_LEVEL = 11, /* the feature level from which new sources get safe_defaults */
    /* The feature level from which git leaves rollbacks alone, and webhooks look for new images. */
    GIT_RECHECK_LEVEL = 11,
    GIT_REASON_LEVEL = 12, /* from this feature level on, the error of a poll has a reason code */
    GIT_SOURCES_MAX = 200,
    GIT_STACKS_MAX = 2000,   /* git_stack rows, including expired previews */
    GIT_INTERVAL_MS = 60000, /* the default time between polls */
    GIT_PREVIEWS_DEFAULT = 5,
    GIT_PREVIEWS_MAX = 50,
    GIT_PREVIEW_TTL_MS = 7 * 24 * 3600 * 1000,
    GIT_BRANCHES_MAX = 1000, /* branches that match a preview pattern */
    GIT_REF_MAX = 255,       /* bytes */
    GIT_SIZE_DEFAULT = 256 << 20,
    GIT_LOG_MAX = 4096,            /* bytes that are kept of a deploy's output */
    GIT_SETTINGS_MAX = 64 << 10,   /* bytes, encoded */
    GIT_CREDENTIALS_MAX = 8 << 10, /* bytes, sealed */
    GIT_DEPLOY_MS = 3600000,       /* the timeout of a deploy, with its builds but not its backup */
};

/* The user's settings for a source. Zero means the default. */
struct git_settings {
    char *url;
    char *branch; /* if this and @tag are "", the repository's default branch is used */
    char *tag;    /* a glob; the matching tag with the highest version is deployed */
    char *dir;    /* the directory of the Compose file in the repository */
    char **files; /* Compose files, relative to @dir */
    size_t files_n;
    char **profiles;
    size_t profiles_n;
    char **env; /* "KEY=VALUE", variables of the Compose file */
    size_t env_n;
    bool prune;           /* remove services that are no longer in the Compose file */
    int64_t interval_ms;  /* the time between polls */
    int64_t max_bytes;    /* the size limit of the fetched objects and the checkout together */
    char *username;       /* the user name that goes with the access token */
    char *ca;             /* PEM certificates to trust instead of the system's CAs */
    char *known_hosts;    /* ssh host keys; "": the first key that the server shows is pinned */
    char *previews;       /* a glob of branches; "": no previews */
    char *preview_domain; /* the domain below which previews get their host names */
    char **preview_files; /* replace @files for previews */
    size_t preview_files_n;
    int64_t preview_limit;                 /* the most previews at a time */
    int64_t preview_ttl_ms;                /* a preview's lifetime after its last commit */
    char **preview_env FIELD(.since = 11); /* replace @env for previews */
    size_t preview_env_n;
    bool preview_schedules FIELD(.since = 11); /* scheduled jobs run in previews too */
    /* For a repository that has a Dockerfile and no Compose file: */
    char *domain FIELD(.since = 12); /* the host name of its site; "": it has none */
    int64_t port FIELD(.since = 12); /* the port of that site; 0: the one that it exposes */
} RECORD(git_settings);

struct git_source {
    int64_t id;
    char *name;       /* also the name of its stack */
    int64_t revision; /* counts the changes of its settings and credentials */
    struct git_settings settings;
    struct sealed credentials; /* a struct git_credentials; empty: there are none */
    char *public_key;          /* of a generated deploy key */
    bool has_key;
    bool has_token;
    bool has_webhook;
    int64_t owner_id; /* the token whose rights its deploys have; 0: an admin's rights */
    char *owner;      /* that token's name, or its ID */
    bool owner_is_user FIELD(.since = 12);
    bool paused;
    int64_t requests; /* counts the requests to poll now */
    int64_t answered; /* how many of those requests the last report has answered */
    int64_t reports;  /* counts reports, and changes that make a poll under way useless */
    char *listing;    /* a digest of the last reported refs; "": the next poll must report */
    char *problem;    /* the error of the last poll */
    int64_t waiting;  /* branches that have no preview because of the limit */
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
    /* By default, its updates start new tasks before they stop old ones, and roll back on failure.
     */
    bool safe_defaults FIELD(.since = 11);
    char *reason FIELD(.since = 12); /* of @problem (base/reason.h); "": it has none of its own */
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
    GIT_NEW_COMMIT, /* a new commit; a rollback stays unless the commit changes the stack */
    GIT_RETRY,      /* a user wants the commit deployed, although it was rolled back */
    GIT_RECHECK,    /* the commit is applied, but an image tag may point to a new image */
} WORDS(git_attempt);

struct git_stack {
    int64_t id;
    char *name;   /* of the stack */
    char *source; /* the name of its git source */
    char *host;   /* a preview's host name; "": this is the source's own stack */
    enum git_state state;
    int64_t since_ms;   /* when it entered @state */
    char *ref;          /* "refs/heads/main" */
    char *commit;       /* the newest commit of @ref; "": not known yet */
    int64_t commit_ms;  /* when @commit was first seen */
    char *subject;      /* the subject line of @commit, once it was fetched */
    char *deployed;     /* the last commit that was applied to the stack */
    char *deployed_ref; /* the ref of @deployed; "": the next commit need not descend from it */
    bool applied;       /* @commit is applied; what is left is to wait for the services */
    bool adopt;         /* the next deploy may take over a stack of another project */
    bool forced;        /* the next deploy goes ahead despite dangerous findings */
    int64_t token_id;   /* the token of the deploy under way */
    char *error;        /* why the last attempt failed; kept until an attempt succeeds */
    int64_t retries;    /* attempts in a row that failed with a temporary error */
    char *log;          /* the output of the last deploy */
    bool owns_stack;    /* a preview has created the stack of its name */
    char **volumes;     /* the volumes that the preview has created */
    size_t volumes_n;
    bool taken_over; /* somebody else has deployed a stack of its name */
    bool expires;    /* the preview is removed for its age, though its branch still exists */
    int64_t created_index;
    int64_t modified_index;
    bool held FIELD(.since = 11);       /* @error is a dangerous finding, which a user may accept */
    char **warnings FIELD(.since = 11); /* of the last deploy that was applied */
    size_t warnings_n;
    int64_t applied_index FIELD(.since = 11); /* the Raft index of the deploy of @deployed */
    enum git_attempt attempt FIELD(.since = 11);
    bool is_called FIELD(.since = 11);    /* a webhook arrived during the current deploy */
    bool awaits_image FIELD(.since = 11); /* @error is a missing image that CI may yet push */
    char *yielded FIELD(.since = 11);     /* why a preview was stopped to free quota */
    bool rewritten FIELD(.since = 11);    /* @error is a force push, so @commit was not checked */
    bool canceled FIELD(.since = 12); /* it is in GIT_FAILED because a user canceled its deploy */
} RECORD(git_stack);

/* Add or replace a source. Fails with ERR_CONFLICT if its revision is not @expected_revision. Its
 * commit is deployed again if the settings could change the result. Only the name, settings,
 * credentials and owner of
 * @source are read. */
struct change_git_set {
    struct git_source source;
    bool new_webhook_secret FIELD(.since = 12); /* for the event */
    int64_t expected_revision;                  /* 0: the source must not exist yet */
    bool adopt;                                 /* take over an existing stack of another project */
} RECORD(change_git_set);

enum git_action {
    GIT_POLL,  /* a webhook: poll, retry a commit that was not applied, and look for new images */
    GIT_SYNC,  /* do all that GIT_POLL does, and also retry failed deploys */
    GIT_FORCE, /* poll, and deploy the newest commit even if it is held or was rolled back */
    GIT_PAUSE,
    GIT_RESUME,
    GIT_REMOVE, /* remove the source and its previews, but keep its stack */
    GIT_CANCEL, /* end the deploy of one of its stacks, and do not try that commit again */
} WORDS(git_action);

struct change_git_act {
    char *name;
    enum git_action action FIELD(.newer = GIT_CANCEL, .newer_since = 12);
    char *stack FIELD(.since = 12);  /* for GIT_CANCEL: the source's own stack, or a preview */
    char *commit FIELD(.since = 12); /* as in struct git_sync_request */
} RECORD(change_git_act);

struct git_ref {
    char *name; /* "refs/heads/main" */
    char *commit;
} RECORD(git_ref);

/* What a poll found. If @problem is set, the refs are ignored. */
struct change_git_report {
    int64_t source_id;
    int64_t expected_reports; /* git_source.reports when the poll began */
    int64_t requests;         /* git_source.requests when the poll began */
    char *problem;
    char *known_hosts; /* ssh host keys to pin, if the source has none yet */
    char *listing;     /* a digest of the refs */
    struct git_ref ref;
    struct git_ref *branches; /* for previews */
    size_t branches_n;
    char *reason FIELD(.since = 12); /* of @problem */
} RECORD(change_git_report);

/* Begin a deploy, and create its token. The change's result is the ID of the token. */
struct change_git_begin {
    int64_t stack_id;       /* the ID of the git_stack row */
    int64_t expected_index; /* that row's modified_index when the sender read it */
    struct bytes hash;      /* @hash and @ca are as in struct token */
    struct bytes ca;
} RECORD(change_git_begin);

struct git_outcome {
    char *error; /* "": success */
    bool retry;  /* the error may be temporary */
    bool moved;  /* the ref has another commit by now, so nothing was tried */
    char *subject;
    char *log;
    bool held FIELD(.since = 11); /* @error is a dangerous finding, which a user may accept */
    char **warnings FIELD(.since = 11);
    size_t warnings_n;
    bool awaits_image FIELD(.since = 11); /* @error is a missing image that CI may yet push */
    bool unchanged FIELD(.since = 11);    /* nothing was new, so the stack was left alone */
    bool rewritten FIELD(.since = 11);    /* @error is a force push */
} RECORD(git_outcome);

/* End a deploy, and record its outcome. Fails with ERR_CONFLICT unless @token_id is the token of
 * the row's current deploy. */
struct change_git_end {
    int64_t stack_id;
    int64_t token_id;
    struct git_outcome outcome;
} RECORD(change_git_end);

/* Begin the removal of a preview that has expired. If the preview is already being removed, finish
 * the removal, or record @error if that is set. If @yields is set, the preview is only stopped, to
 * free quota (preview_yield.h). */
struct change_git_preview {
    int64_t stack_id;
    int64_t expected_index;
    char *error;
    char *yields FIELD(.since = 11); /* the reason for stopping the preview */
} RECORD(change_git_preview);

/* A source's credentials, encrypted again with the next cluster key. */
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

/* Parse @url into its transport and its "host[:port]", which the caller frees. @ret_host may be
 * NULL. Fails with ERR_INVALID and a message that shows the valid forms. Pure. */
int git_source_parse_url(const char *url, enum git_transport *ret_transport, char **ret_host,
                         struct err *err);

/* Validate @settings. Fails with ERR_INVALID and a message that names the first wrong setting.
 * Pure. */
int git_source_check_settings(const struct git_settings *settings, struct err *err);

/* Return true if @name is safe to pass to git as a ref. With @glob, it may contain wildcards. Pure.
 */
bool git_ref_is_valid(const char *name, bool glob);

/* Return "main" for "refs/heads/main", and "v1" for "refs/tags/v1". The result points into @ref.
 * Pure. */
const char *git_ref_short(const char *ref);

/* Order tags by version, like strcmp(): v1.9 < v1.10-rc1 < v1.10. Pure. */
int git_tag_compare(const char *a, const char *b);

/* The identity (stack.project) of a stack that the source @name deploys, as a new string. Pure. */
char *git_source_project(const char *name);

/* Return the name that stands for all previews of the source @name, as a new string. The encryption
 * key (an age key) that the previews share has this name. Pure. */
char *git_source_previews_name(const char *name);

/* True for the row of a preview. */
static inline bool git_stack_is_preview(const struct git_stack *row)
{
    return row->host && *row->host;
}

/* True if @row is a preview that has not expired, and whose stack nobody has taken over. */
static inline bool git_stack_is_live_preview(const struct git_stack *row)
{
    return git_stack_is_preview(row) && !row->taken_over && row->state != GIT_EXPIRED;
}

#endif
