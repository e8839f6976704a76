/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about git sources. */
#include "base/base.h"
#include "base/digest.h"
#include "base/offsite/offsite_ssh.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/automation/git/gitops.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/monitor/status/git_describe.h"
#include "node/plan/stack_comparison.h"
#include "node/security/auth/git_rights.h"
#include "node/security/trust/git_credentials.h"
#include "store/audit_trail.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/network/ui_site.h"
#include "store/owner.h"

#include <sys/param.h>

enum {
    WEBHOOK_SECRET_BYTES = 24,
    OUTPUT_LEVEL = 12, /* the feature level from which a leader answers git.list for other nodes */
    PROGRESS_MAX = 200,
};

/* A git.add or git.set that is being answered. */
struct setting {
    struct api_call *call;
    struct git_source old; /* or, for a new source, one whose credentials it shares */
    struct git_credentials credentials;
    struct change_git_set change;
    struct git_set_reply reply;
    bool new_key;
    bool new_secret;
};

static void setting_free(struct setting *s)
{
    record_release(&git_source_type, &s->old);
    record_release(&git_credentials_type, &s->credentials);
    record_release(&change_git_set_type, &s->change);
    record_release(&git_set_reply_type, &s->reply);
    free(s);
}

static int no_such_source(const char *name, struct err *err)
{
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_GIT_SOURCE, name,
                          "no such git source: %.64s (see 'wherry git ls')", name);
}

static bool is_admin(const struct caller *caller)
{
    return caller->trusted || caller->token.role == TOKEN_ADMIN;
}

/* --- the owner -------------------------------------------------------------------------------- */

struct token_search {
    const char *name;
    struct token found;
};

static void match_token(void *arg, const void *row)
{
    struct token_search *search = arg;
    const struct token *token = row;
    cleanup_free char *id = str_printf("%" PRId64, token->id);
    if (!search->found.id && token->kind == TOKEN_CALL &&
        (str_equal(token->name, search->name) || str_equal(id, search->name)))
        record_copy(&token_type, token, &search->found);
}

/* True if @a may do nothing that @b may not. Neither is an admin. */
static bool is_within(const struct token *a, const struct token *b)
{
    bool within = (b->stacks_n == 0 || a->stacks_n > 0) && (b->domains_n == 0 || a->domains_n > 0);
    for (size_t i = 0; i < a->stacks_n && b->stacks_n > 0; i++)
        within &= token_lists(b, a->stacks[i]);
    for (size_t i = 0; i < a->domains_n && b->domains_n > 0; i++)
        within &= names_include(b->domains, b->domains_n, a->domains[i]);
    return within;
}

/* The owner if the request names none; a zeroed token stands for an admin's rights. Whoever changes
 * a setting must not thereby give more rights to all who can push. */
static int default_owner(struct setting *s, struct token *ret, struct err *err)
{
    struct daemon *d = s->call->daemon;
    const struct caller *caller = &s->call->caller;
    cleanup_of(token) struct token old = {0};
    struct err why;
    if (git_source_owner(d->store, &s->old, daemon_now_ms(d), &old, &why) < 0)
        return err_set_reason(
            err, ERR_INVALID, REASON_GIT_TOKEN_REVOKED, s->old.name,
            "%.140s; choose its new rights with --as NAME, since all who can push get them",
            why.msg);
    if (old.role != TOKEN_ADMIN && is_admin(caller)) {
        record_copy(&token_type, &old, ret);
    } else if (old.role != TOKEN_ADMIN && !is_within(&caller->token, &old)) {
        cleanup_free char *rights = git_source_rights(&s->old);
        return err_set(
            err, ERR_INVALID,
            "the git source has the rights of %s, and you have more; to give yours to all "
            "who can push, add --as with your own name",
            rights);
    } else if (!caller->trusted) {
        record_copy(&token_type, &caller->token, ret);
    }
    return 0;
}

static int named_owner(struct setting *s, const char *name, struct token *ret, struct err *err)
{
    const struct caller *caller = &s->call->caller;
    struct token_search search = {.name = name};
    store_each(s->call->daemon->store, TABLE_TOKEN, match_token, &search);
    *ret = search.found;
    if (!is_admin(caller) && ret->id != caller->token.id)
        return err_set(err, ERR_DENIED,
                       "--as with another name than yours requires the admin role");
    if (!ret->id && !str_equal(name, GIT_AS_CLUSTER))
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_TOKEN, name,
            "no such token or user: %.64s (see 'wherry token ls' and 'wherry user ls')", name);
    return 0;
}

static int choose_owner(struct setting *s, const char *run_as, struct err *err)
{
    struct git_source *row = &s->change.source;
    cleanup_of(token) struct token token = {0};
    if ((*run_as ? named_owner(s, run_as, &token, err) : default_owner(s, &token, err)) < 0)
        return err->code;
    if (!token.id)
        return 0;
    row->owner_id = token.id;
    row->owner_is_user = token.is_user;
    row->owner =
        *str_or_empty(token.name) ? str_copy(token.name) : str_printf("%" PRId64, token.id);
    if (!git_source_suits(row, &token))
        return err_set(err, ERR_INVALID, "%s %s cannot deploy this stack", token_noun(&token),
                       row->owner);
    if (git_rights_check_previews(s->call->daemon->store, &token, row, err) < 0)
        return err->code;
    if (token.expires_ms != 0)
        LIST_ADD(s->reply.warnings) =
            str_printf("deploys will stop when %s %s expires; an admin can prevent that with "
                       "'wherry git set %s --as NAME'",
                       token_noun(&token), row->owner, str_or_empty(row->name));
    return 0;
}

/* --- credentials ------------------------------------------------------------------------------ */

/* The stacks of one repository need only one deploy key, and are then polled together. */
static void match_sibling(void *arg, const void *row)
{
    struct setting *s = arg;
    const struct git_source *other = row, *ours = &s->change.source;
    if (!s->old.id && other->owner_id == ours->owner_id && (other->has_key || other->has_token) &&
        str_equal(other->settings.url, ours->settings.url))
        record_copy(&git_source_type, other, &s->old);
}

static void inherit(char **field, const char *text)
{
    if (!*str_or_empty(*field)) {
        free(*field);
        *field = str_copy(text);
    }
}

static int share_credentials(struct setting *s, struct err *err)
{
    struct git_settings *settings = &s->change.source.settings;
    store_each(s->call->daemon->store, TABLE_GIT_SOURCE, match_sibling, s);
    if (git_credentials_open(s->call->daemon, &s->old, &s->credentials, err) < 0)
        return err->code;
    free(steal(&s->credentials.webhook_secret));
    inherit(&settings->username, s->old.settings.username);
    inherit(&settings->ca, s->old.settings.ca);
    inherit(&settings->known_hosts, s->old.settings.known_hosts);
    return 0;
}

/* Stored credentials must not go to another server, or open another repository to somebody else. */
static int keep_credentials(struct setting *s, enum git_transport transport, const char *host,
                            struct err *err)
{
    struct git_source *row = &s->change.source;
    cleanup_free char *old_host = NULL;
    enum git_transport old_transport;
    if (git_credentials_open(s->call->daemon, &s->old, &s->credentials, err) < 0 ||
        git_source_parse_url(s->old.settings.url, &old_transport, &old_host, err) < 0)
        return err->code;
    bool same_server = transport == old_transport && str_equal(host, old_host);
    bool may_reuse = is_admin(&s->call->caller) || row->owner_id == s->old.owner_id;
    if (!same_server && str_equal(row->settings.known_hosts, s->old.settings.known_hosts))
        free(steal(&row->settings.known_hosts));
    if (!same_server || !may_reuse)
        free(steal(&s->credentials.token));
    if (transport != GIT_SSH || !may_reuse)
        free(steal(&s->credentials.ssh_key));
    return 0;
}

/* Editors on Windows add carriage returns, and ssh refuses a key without a final newline. */
static int take_key(struct setting *s, const char *key, struct err *err)
{
    static const char openssh[] = "b3BlbnNzaC1rZXktdjE", no_cipher[] = "AAAAABG5vbmU";
    const char *begin = strstr(key, "-----BEGIN"), *body = strstr(key, openssh);
    struct buf clean = BUF_INIT;
    if (!begin)
        return err_set(err, ERR_INVALID,
                       "the SSH key is not a private key; use the file without '.pub'");
    if (body ? !str_starts(body + strlen(openssh), no_cipher) : strstr(key, "ENCRYPTED") != NULL)
        return err_set(
            err, ERR_INVALID,
            "cannot use an SSH key that has a passphrase; omit --ssh-key to have a key generated");
    for (const char *c = begin; *c; c++)
        if (*c != '\r')
            buf_putc(&clean, *c);
    buf_putc(&clean, '\n');
    free(s->credentials.ssh_key);
    s->credentials.ssh_key = buf_take(&clean);
    return 0;
}

static void generate_key(struct setting *s)
{
    unsigned char seed[OFFSITE_SSH_SEED_SIZE];
    cleanup_free char *comment = str_printf("wherry-%.63s", str_or_empty(s->change.source.name));
    random_bytes(seed, sizeof(seed));
    free(steal(&s->credentials.ssh_key));
    offsite_ssh_key(seed, comment, &s->credentials.ssh_key, &s->change.source.public_key);
    explicit_bzero(seed, sizeof(seed));
    s->new_key = true;
}

static int set_login(struct setting *s, const struct git_set_request *r,
                     enum git_transport transport, struct err *err)
{
    const char *token = str_or_empty(r->token), *key = str_or_empty(r->ssh_key);
    if (*token && transport != GIT_HTTPS)
        return err_set(err, ERR_INVALID,
                       "a git access token requires an https:// URL; over ssh, use a deploy key");
    if ((*key || r->new_key) && transport != GIT_SSH)
        return err_set(err, ERR_INVALID,
                       "a deploy key requires an ssh URL, such as git@HOST:OWNER/NAME.git");
    if (*token) {
        free(s->credentials.token);
        s->credentials.token = str_copy(token);
    } else if (s->old.has_token && !s->credentials.token) {
        LIST_ADD(s->reply.warnings) =
            str_copy("the stored access token was dropped, because the server or the source's "
                     "owner has changed; set one with --token-stdin");
    }
    if (*key)
        return take_key(s, key, err);
    if (transport == GIT_SSH && (r->new_key || !s->credentials.ssh_key))
        generate_key(s);
    else if (transport == GIT_SSH)
        s->change.source.public_key = str_copy(s->old.public_key);
    return 0;
}

/* --- add and set ------------------------------------------------------------------------------ */

static int prepare(struct setting *s, const struct git_set_request *r, bool add, struct err *err)
{
    struct daemon *d = s->call->daemon;
    struct git_source *row = &s->change.source;
    cleanup_free char *host = NULL;
    enum git_transport transport;
    row->name = str_copy(str_or_empty(r->name));
    record_copy(&git_settings_type, &r->settings, &row->settings);
    s->change.adopt = r->adopt;
    if (!add && (!caller_holds(&s->call->caller, row->name) ||
                 store_find(d->store, TABLE_GIT_SOURCE, row->name, &s->old) < 0))
        return no_such_source(row->name, err);
    s->change.expected_revision = s->old.revision;
    row->safe_defaults = add && store_level(d->store) >= GIT_SAFE_DEFAULTS_LEVEL;
    if (git_source_check_settings(&row->settings, err) < 0 ||
        git_source_parse_url(row->settings.url, &transport, &host, err) < 0 ||
        choose_owner(s, str_or_empty(r->run_as), err) < 0 ||
        (add ? share_credentials(s, err) : keep_credentials(s, transport, host, err)) < 0 ||
        set_login(s, r, transport, err) < 0)
        return err->code;
    return git_credentials_seal(d, &s->credentials, row, err);
}

/* The reply comes from the row: if this call is a retry, the first try's secrets were stored. */
static void on_set(void *arg, const struct change_result *result)
{
    struct setting *s = arg;
    struct daemon *d = s->call->daemon;
    cleanup_of(git_source) struct git_source row = {0};
    cleanup_of(git_credentials) struct git_credentials stored = {0};
    struct err err = result->err;
    if (err.code == 0 && store_get(d->store, TABLE_GIT_SOURCE, result->id, &row) < 0)
        no_such_source(s->change.source.name, &err);
    if (err.code != 0 || git_credentials_open(d, &row, &stored, &err) < 0) {
        api_fail(s->call, &err);
    } else {
        s->reply.public_key = s->new_key ? steal(&row.public_key) : NULL;
        s->reply.webhook_secret = s->new_secret ? steal(&stored.webhook_secret) : NULL;
        s->reply.webhook_path = row.has_webhook ? str_printf(GIT_HOOK_PATH "%s", row.name) : NULL;
        cleanup_free char *url = row.has_webhook ? ui_site_url(s->call->daemon->store) : NULL;
        s->reply.webhook_url = url ? str_printf("%s%s", url, s->reply.webhook_path) : NULL;
        api_reply(s->call, &s->reply);
    }
    setting_free(s);
}

static struct setting *setting_new(struct api_call *c)
{
    struct setting *s = mem_alloc(1, sizeof(*s));
    s->call = c;
    return s;
}

/* Propose the change of @s, unless its preparation ended with @rv and @err. */
static void submit(struct setting *s, int rv, const struct err *err)
{
    struct api_call *c = s->call;
    if (rv < 0)
        api_fail(c, err);
    if (rv < 0 || !api_may_change(c, CHANGE_GIT_SET, &s->change))
        setting_free(s);
    else
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_GIT_SET, &s->change,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_set, s);
}

void api_git_add(struct api_call *c, const void *request)
{
    struct setting *s = setting_new(c);
    struct err err;
    submit(s, prepare(s, request, true, &err), &err);
}

void api_git_set(struct api_call *c, const void *request)
{
    struct setting *s = setting_new(c);
    struct err err;
    submit(s, prepare(s, request, false, &err), &err);
}

static int prepare_webhook(struct setting *s, const struct git_webhook_request *r, struct err *err)
{
    struct daemon *d = s->call->daemon;
    struct git_source *row = &s->change.source;
    unsigned char secret[WEBHOOK_SECRET_BYTES];
    const char *name = str_or_empty(r->name);
    if (store_find(d->store, TABLE_GIT_SOURCE, name, row) < 0)
        return no_such_source(name, err);
    if (!is_admin(&s->call->caller) && row->owner_id != s->call->caller.token.id)
        return err_set(err, ERR_DENIED,
                       "only an admin or whoever set up git source %s can change its webhook",
                       name);
    if (git_credentials_open(d, row, &s->credentials, err) < 0)
        return err->code;
    s->change.expected_revision = row->revision;
    s->new_secret = !r->remove;
    s->change.new_webhook_secret = s->new_secret && store_level(d->store) >= AUDIT_LEVEL;
    record_release(&sealed_type, &row->credentials);
    free(steal(&s->credentials.webhook_secret));
    if (s->new_secret) {
        random_bytes(secret, sizeof(secret));
        s->credentials.webhook_secret = mem_alloc(2 * sizeof(secret) + 1, 1);
        hex_encode(secret, sizeof(secret), s->credentials.webhook_secret);
    }
    return git_credentials_seal(d, &s->credentials, row, err);
}

void api_git_webhook(struct api_call *c, const void *request)
{
    struct setting *s = setting_new(c);
    struct err err;
    submit(s, prepare_webhook(s, request, &err), &err);
}

/* --- list ------------------------------------------------------------------------------------- */

/* Returns true if @stack is being deployed. */
static bool add_output(struct daemon *d, bool is_whole, struct git_stack_info *stack)
{
    if (stack->state != GIT_DEPLOYING)
        return false;
    cleanup_free char *output = d->gitops ? gitops_output(d->gitops, stack->name) : NULL;
    const char *end = output ? strrchr(output, '\n') : NULL, *line = end;
    while (line && line > output && line[-1] != '\n')
        line--;
    if (line && !stack->progress)
        stack->progress = str_printf("%.*s", (int)MIN(end - line, PROGRESS_MAX), line);
    if (is_whole)
        stack->output = steal(&output);
    return true;
}

/* A git.list whose answer from the state waits for a better one. */
struct listing {
    struct api_call *call;
    struct git_list_reply reply;
};

static void on_leader_listed(void *arg, const struct err *failed, const struct reply *reply)
{
    cleanup_free struct listing *l = arg;
    struct err err;
    if (failed->code == 0 && reply_get_err(reply, &err) == 0)
        api_reply_encoded(l->call, reply->body);
    else
        api_reply(l->call, &l->reply);
    record_release(&git_list_reply_type, &l->reply);
}

/* Only the leader has the output of the deploys under way. */
static void ask_leader(struct api_call *c, const void *request, struct git_list_reply *own)
{
    struct daemon *d = c->daemon;
    const int64_t leader = consensus_leader(d->consensus);
    if (c->from != 0 || leader == 0 || leader == d->id || store_level(d->store) < OUTPUT_LEVEL) {
        api_reply(c, own);
        return;
    }
    call_also_ask(c, leader, request, 0, on_leader_listed,
                  mem_copy(&(struct listing){c, *own}, sizeof(struct listing)));
    *own = (struct git_list_reply){0};
}

void api_git_list(struct api_call *c, const void *request)
{
    const char *name = str_or_empty(((const struct name_request *)request)->name);
    cleanup_of(git_list_reply) struct git_list_reply reply = {0};
    struct daemon *d = c->daemon;
    struct git_source *rows;
    struct err err;
    bool is_deploying = false;
    size_t n;
    store_list(d->store, TABLE_GIT_SOURCE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (*name && !str_equal(rows[i].name, name))
            continue;
        struct git_source_info *source = &LIST_ADD(reply.sources);
        git_describe_source(d->store, &rows[i], daemon_now_ms(d), *name, source);
        is_deploying |= add_output(d, *name, &source->stack);
        for (size_t k = 0; k < source->previews_n; k++)
            is_deploying |= add_output(d, *name, &source->previews[k]);
    }
    record_free_list(&git_source_type, rows, n);
    api_filter(c, &reply);
    if (*name && reply.sources_n == 0 && no_such_source(name, &err) < 0)
        api_fail(c, &err);
    else if (is_deploying)
        ask_leader(c, request, &reply);
    else
        api_reply(c, &reply);
}

/* --- the rest --------------------------------------------------------------------------------- */

static void act(struct api_call *c, const struct name_request *r, enum git_action action)
{
    api_propose(c, CHANGE_GIT_ACT, &(struct change_git_act){r->name, .action = action});
}

void api_git_sync(struct api_call *c, const void *request)
{
    const struct git_sync_request *r = request;
    api_propose(c, CHANGE_GIT_ACT,
                &(struct change_git_act){.name = r->name,
                                         .action = r->force ? GIT_FORCE : GIT_SYNC,
                                         .commit = r->commit});
}

void api_git_pause(struct api_call *c, const void *request)
{
    act(c, request, GIT_PAUSE);
}

void api_git_resume(struct api_call *c, const void *request)
{
    act(c, request, GIT_RESUME);
}

void api_git_remove(struct api_call *c, const void *request)
{
    act(c, request, GIT_REMOVE);
}
