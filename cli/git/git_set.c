/* SPDX-License-Identifier: Apache-2.0 */
/* git add, set and webhook. */
#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/compose/compose_reader.h"
#include "cli/git/git.h"
#include "cli/text/secret_input.h"

enum {
    TOKEN_MAX = 2048,
    FILE_MAX = 32 << 10,
};

struct set_options {
    const char *url, *branch, *tag, *dir, *username, *ssh_key, *ca, *known_hosts, *max_size;
    const char *previews, *preview_domain, *run_as, *domain;
    struct arg_texts files, profiles, env, preview_files, preview_env;
    struct arg_number preview_limit, port;
    int64_t interval_ms, preview_ttl_ms;
    bool token_stdin, new_key, prune, no_prune, adopt, detach, schedules, no_schedules;
};

static void set_text(char **field, const char *given)
{
    if (!given)
        return;
    free(*field);
    *field = str_copy(given);
}

/* One empty value clears the list. */
static void set_list(char ***list, size_t *n, const struct arg_texts *given)
{
    while (given->n > 0 && *n > 0)
        free((*list)[--*n]);
    for (size_t i = 0; i < given->n; i++)
        if (*given->items[i])
            ARRAY_ADD(*list, *n) = str_copy(given->items[i]);
}

static int set_from_file(char **field, const char *path, struct err *err)
{
    if (!path)
        return 0;
    free(steal(field));
    if (*path)
        return text_file_read_trimmed(path, FILE_MAX, field, err);
    *field = str_copy("");
    return 0;
}

static int apply_options(const struct set_options *o, struct git_set_request *r, struct err *err)
{
    struct git_settings *s = &r->settings;
    set_text(&s->url, o->url);
    set_text(&s->branch, o->branch ?: (o->tag ? "" : NULL));
    set_text(&s->tag, o->tag ?: (o->branch ? "" : NULL));
    set_text(&s->dir, o->dir);
    set_text(&s->username, o->username);
    set_text(&s->previews, o->previews);
    set_text(&s->preview_domain, o->preview_domain);
    set_text(&s->domain, o->domain);
    set_text(&r->run_as, o->run_as);
    set_list(&s->files, &s->files_n, &o->files);
    set_list(&s->profiles, &s->profiles_n, &o->profiles);
    set_list(&s->env, &s->env_n, &o->env);
    set_list(&s->preview_files, &s->preview_files_n, &o->preview_files);
    set_list(&s->preview_env, &s->preview_env_n, &o->preview_env);
    s->preview_schedules = (s->preview_schedules || o->schedules) && !o->no_schedules;
    s->prune = (s->prune || o->prune) && !o->no_prune;
    s->interval_ms = o->interval_ms ?: s->interval_ms;
    s->preview_ttl_ms = o->preview_ttl_ms ?: s->preview_ttl_ms;
    s->preview_limit = o->preview_limit.given ? o->preview_limit.value : s->preview_limit;
    s->port = o->port.given ? o->port.value : s->port;
    r->new_key = o->new_key;
    r->adopt = o->adopt;
    if (o->preview_limit.given && o->preview_limit.value == 0)
        return err_set(err, ERR_INVALID,
                       "the preview limit cannot be 0; to switch previews off, use --previews ''");
    if (o->max_size && !compose_size(o->max_size, &s->max_bytes))
        return err_set(err, ERR_INVALID, "invalid size '%.40s': expected a value such as 500m",
                       o->max_size);
    if (git_source_check_settings(s, err) < 0 || set_from_file(&s->ca, o->ca, err) < 0 ||
        set_from_file(&s->known_hosts, o->known_hosts, err) < 0 ||
        set_from_file(&r->ssh_key, o->ssh_key, err) < 0)
        return err->code;
    return o->token_stdin ? secret_read("Access token", TOKEN_MAX, &r->token, err) : 0;
}

static int call(struct cli *cli, const char *method, const struct git_set_request *request,
                struct git_set_reply *ret, struct err *err)
{
    if (cli_call(cli, method, request, ret, err) < 0)
        return err->code;
    for (size_t i = 0; i < ret->warnings_n; i++)
        cli_warn("warning: %s", ret->warnings[i]);
    if (*str_or_empty(ret->public_key) && !cli->json)
        printf("Add this key to the repository as a read-only deploy key:\n\n%.*s\n\n"
               "Then run 'wherry git sync %s'.\n",
               (int)strcspn(ret->public_key, "\n"), ret->public_key, request->name);
    if (cli->json)
        cli_print_json_one(cli, &git_set_reply_type, ret);
    return 0;
}

static int send_and_follow(struct cli *cli, const char *method, const struct set_options *o,
                           struct git_set_request *request, struct err *err)
{
    cleanup_of(git_set_reply) struct git_set_reply reply = {0};
    if (apply_options(o, request, err) < 0 || call(cli, method, request, &reply, err) < 0)
        return err->code;
    if (o->detach || cli->json || *str_or_empty(reply.public_key) ||
        git_follow(cli, request->name, err) == 0)
        return 0;
    if (err->code == ERR_FAILED)
        cli_warn("git source %s was saved, but is not deployed yet; temporary errors are retried, "
                 "and otherwise push a new commit, or change its settings with 'wherry git set %s'",
                 request->name, request->name);
    return err->code;
}

static int start_from_stored(struct cli *cli, const char *name, struct git_set_request *request,
                             struct err *err)
{
    cleanup_of(git_source_info) struct git_source_info source = {0};
    if (git_get(cli, name, &source, err) < 0)
        return err->code;
    request->name = str_copy(name);
    record_copy(&git_settings_type, &source.settings, &request->settings);
    return 0;
}

#define OPTION(...) ARG_OPTION(struct set_options, __VA_ARGS__)
#define SHARED_OPTIONS                                                                             \
    OPTION(ARG_TEXT, branch, 'b', "branch", "BRANCH",                                              \
           "deploy this branch (default: the repository's default)"),                              \
        OPTION(ARG_TEXT, tag, 0, "tag", "PATTERN",                                                 \
               "deploy the highest release among the matching tags, such as 'v*'"),                \
        OPTION(ARG_TEXT, dir, 0, "dir", "DIRECTORY",                                               \
               "directory of the Compose file or the manifests in the repository"),                \
        OPTION(ARG_TEXTS, files, 'f', "file", "FILE",                                              \
               "Compose file or Kubernetes manifests in that directory; repeatable"),              \
        OPTION(ARG_TEXTS, profiles, 0, "profile", "NAME",                                          \
               "also enable the services of this profile (repeatable)"),                           \
        OPTION(ARG_TEXTS, env, 'e', "env", "KEY=VALUE",                                            \
               "set a Compose variable, which viewers can read (repeatable)"),                     \
        OPTION(ARG_TEXT, domain, 0, "domain", "HOST",                                              \
               "without a Compose file: serve the Dockerfile's image at this name"),               \
        OPTION(ARG_NUMBER, port, 0, "port", "PORT",                                                \
               "the port that it listens on (default: its EXPOSE)"),                               \
        OPTION(ARG_FLAG, prune, 0, "prune", NULL,                                                  \
               "remove services that are no longer in the file"),                                  \
        OPTION(ARG_FLAG, adopt, 0, "adopt", NULL,                                                  \
               "take over a stack that was deployed from elsewhere"),                              \
        OPTION(ARG_FLAG, token_stdin, 0, "token-stdin", NULL,                                      \
               "read an access token for https from standard input"),                              \
        OPTION(ARG_TEXT, username, 'u', "username", "USER",                                        \
               "user name for that token (default: git)"),                                         \
        OPTION(ARG_TEXT, ca, 0, "ca", "FILE", "trust this CA for the server (PEM)"),               \
        OPTION(ARG_TEXT, ssh_key, 0, "ssh-key", "FILE",                                            \
               "private deploy key (default: generate one)"),                                      \
        OPTION(ARG_TEXT, known_hosts, 0, "known-hosts", "FILE",                                    \
               "the server's host keys (default: pin the first one seen)"),                        \
        OPTION(ARG_DURATION, interval_ms, 0, "interval", "DURATION",                               \
               "time between polls (default 1m)"),                                                 \
        OPTION(ARG_TEXT, max_size, 0, "max-size", "SIZE",                                          \
               "limit for the download and the checkout together (default 256m)"),                 \
        OPTION(ARG_TEXT, previews, 0, "previews", "PATTERN",                                       \
               "deploy each matching branch as a preview, such as 'feature/*'"),                   \
        OPTION(ARG_TEXT, preview_domain, 0, "preview-domain", "DOMAIN",                            \
               "serve previews at BRANCH.DOMAIN"),                                                 \
        OPTION(ARG_TEXTS, preview_files, 0, "preview-file", "FILE",                                \
               "Compose file for previews, instead of --file (repeatable)"),                       \
        OPTION(ARG_TEXTS, preview_env, 0, "preview-env", "KEY=VALUE",                              \
               "set a Compose variable for previews, instead of all --env (repeatable)"),          \
        OPTION(ARG_FLAG, schedules, 0, "preview-schedules", NULL,                                  \
               "run scheduled jobs in previews too"),                                              \
        OPTION(ARG_NUMBER, preview_limit, 0, "preview-limit", "NUMBER",                            \
               "maximum number of previews (default 5)"),                                          \
        OPTION(ARG_DURATION, preview_ttl_ms, 0, "preview-ttl", "DURATION",                         \
               "remove a preview this long after its last commit (default 7d)"),                   \
        OPTION(ARG_TEXT, run_as, 0, "as", "NAME",                                                  \
               "deploy with the rights of this user or token, or of " GIT_AS_CLUSTER),             \
        OPTION(ARG_FLAG, detach, 'd', "detach", NULL, "do not wait for the deploy")

static int run_add(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(git_set_request) struct git_set_request request = {
        .name = str_copy(words[0]), .settings.url = str_copy(words[1])};
    (void)words_n;
    return send_and_follow(cli, "git.add", options, &request, err);
}

const struct command git_add = {
    .name = "add",
    .usage = "[OPTION]... NAME URL",
    .summary = "deploy a stack from a repository, now and at every push",
    .details = "Deploy the stack NAME from the Compose file in a git repository, and again for\n"
               "each new commit. URL is https://HOST/PATH, ssh://USER@HOST/PATH or\n"
               "USER@HOST:PATH. For ssh, a deploy key is generated and printed. Your sources\n"
               "with the same URL share their key or token.\n\n"
               "A repository with a Dockerfile and no Compose file becomes the service 'web',\n"
               "with the variables of --env. It has no named volumes.\n\n"
               "Deploys have your rights, and stop when you lose them.",
    .examples = "  wherry git add shop https://git.example.com/shop.git --branch main\n"
                "  wherry git add blog git@git.example.com:me/stacks.git --dir blog\n"
                "  wherry git add api https://git.example.com/api.git --tag 'v*' --token-stdin\n"
                "  wherry git add app https://git.example.com/app.git --domain app.example.com\n",
    .options = (const struct arg_option[]){SHARED_OPTIONS, ARG_END},
    .options_size = sizeof(struct set_options),
    .words_min = 2,
    .words_max = 2,
    .json = true,
    .run = run_add,
};

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(git_set_request) struct git_set_request request = {0};
    (void)words_n;
    if (start_from_stored(cli, words[0], &request, err) < 0)
        return err->code;
    return send_and_follow(cli, "git.set", options, &request, err);
}

const struct command git_set = {
    .name = "set",
    .usage = "[OPTION]... NAME",
    .summary = "change a git source",
    .details = "Change the given settings, and keep the others. An empty value resets a\n"
               "setting, and a repeatable option replaces its whole list. From then on, the\n"
               "source deploys with your rights, but it gets more than it had only with --as.\n"
               "If you are an admin, it keeps a deployer's rights. If its user or token is\n"
               "gone, --as is required. Only admins may name others than themselves.",
    .examples = "  wherry git set shop --dir deploy\n"
                "  wherry git set shop --previews '*' --preview-domain preview.example.com\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_TEXT, url, 0, "url", "URL", "the repository"),
            SHARED_OPTIONS,
            OPTION(ARG_FLAG, no_prune, 0, "no-prune", NULL,
                   "keep services that are no longer in the file"),
            OPTION(ARG_FLAG, no_schedules, 0, "no-preview-schedules", NULL,
                   "do not run scheduled jobs in previews"),
            OPTION(ARG_FLAG, new_key, 0, "new-key", NULL, "generate a new deploy key"),
            ARG_END,
        },
    .options_size = sizeof(struct set_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_set,
};

struct webhook_options {
    bool remove;
};

static int run_webhook(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct webhook_options *o = options;
    cleanup_of(git_set_reply) struct git_set_reply reply = {0};
    (void)words_n;
    if (cli_call(cli, "git.webhook", &(struct git_webhook_request){words[0], o->remove}, &reply,
                 err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &git_set_reply_type, &reply);
    else if (!o->remove && *str_or_empty(reply.webhook_url))
        printf("Add a webhook for push events to the repository:\n\n"
               "  URL:     %s\n"
               "  Secret:  %s\n\n"
               "The secret is not shown again.\n",
               reply.webhook_url, str_or_empty(reply.webhook_secret));
    else if (!o->remove)
        printf("Add a webhook for push events to the repository:\n\n"
               "  URL:     https://NODE:PORT%s\n"
               "  Secret:  %s\n\n"
               "NODE:PORT is the HTTP API of any node. For a host name, run 'wherry ui publish'.\n"
               "The secret is not shown again.\n",
               str_or_empty(reply.webhook_path), str_or_empty(reply.webhook_secret));
    return 0;
}

const struct command git_webhook = {
    .name = "webhook",
    .usage = "[--rm] [--json] NAME",
    .summary = "create or replace the secret of a webhook",
    .details = "A webhook of GitHub, GitLab, Bitbucket, Forgejo, Gitea or Gogs makes the leader\n"
               "poll at once. Polling continues, so a lost webhook only delays a commit.\n"
               "CI can call it after it has pushed an image: it also retries a commit that\n"
               "could not be deployed, and looks for new images under moving tags.",
    .examples = "  wherry git webhook shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct webhook_options, ARG_FLAG, remove, 0, "rm", NULL,
                       "delete the secret, and refuse webhooks"),
            ARG_END,
        },
    .options_size = sizeof(struct webhook_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_webhook,
};
