/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about users and their logins. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/callers.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "store/git/git_stack.h"
#include "store/network/ui_site.h"
#include "store/user.h"

#include <openssl/crypto.h>

enum {
    INVITATION_MS = 7 * 24 * 3600 * 1000,
    /* Single sign-on renews such a login unnoticed, for as long as it knows the person. */
    SIGN_ON_MS = 12 * 3600 * 1000,
};

/* A secret on its way into the state. */
struct user_work {
    struct api_call *call;
    char *secret;
    struct invite_reply invited;
};

static void user_work_free(struct user_work *work)
{
    if (work->secret)
        OPENSSL_cleanse(work->secret, strlen(work->secret));
    free(work->secret);
    record_release(&invite_reply_type, &work->invited);
    free(work);
}

/* --- invitations ------------------------------------------------------------------------------ */

static void on_invited(void *arg, const struct change_result *result)
{
    struct user_work *work = arg;
    if (result->err.code != 0)
        api_fail(work->call, &result->err);
    else
        api_reply(work->call, &work->invited);
    user_work_free(work);
}

static int read_role(const char *name, enum token_role *ret, struct err *err)
{
    for (unsigned i = 0; token_role_names[i]; i++)
        if (str_equal(token_role_names[i], name)) {
            *ret = (enum token_role)i;
            return 0;
        }
    if (!*name)
        return err_set(err, ERR_INVALID, "a new user needs a role: admin, deployer or viewer");
    return err_set(err, ERR_INVALID, "invalid role '%.40s': expected admin, deployer or viewer",
                   name);
}

static int check_sign_on(struct store *store, const char *identity, struct err *err)
{
    cleanup_free char *auth_service = ui_site_auth_service(store);
    if (!*str_or_empty(identity) || auth_service)
        return 0;
    return err_set(err, ERR_INVALID,
                   "an identity needs single sign-on: first run 'wherry ui publish' with "
                   "--forward-auth");
}

/* The secret of the user's own row is thrown away. */
static int draft_user(struct api_call *c, const struct invite_request *r,
                      struct change_user_invite *change, struct err *err)
{
    const struct token given = {.name = r->name,
                                .kind = TOKEN_CALL,
                                .stacks = r->stacks,
                                .stacks_n = r->stacks_n,
                                .domains = r->domains,
                                .domains_n = r->domains_n,
                                .identity = r->identity};
    record_copy(&token_type, &given, &change->user);
    change->is_new = *str_or_empty(r->role) || r->stacks_n > 0 || r->domains_n > 0 ||
                     *str_or_empty(r->identity) || r->ttl_ms != 0;
    if (!change->is_new)
        return 0;
    if (check_sign_on(c->daemon->store, r->identity, err) < 0 ||
        read_role(str_or_empty(r->role), &change->user.role, err) < 0)
        return err->code;
    cleanup_free char *secret = api_token_draft(c, r->ttl_ms, &change->user, err);
    return secret ? 0 : err->code;
}

static bool has_invitation(struct daemon *d, const char *name)
{
    cleanup_of(token) struct token user = {0};
    struct token *tokens;
    size_t n;
    bool found = false;
    if (user_find(d->store, name, daemon_now_ms(d), &user, NULL) < 0)
        return false;
    store_list(d->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (const struct token *t = tokens; t < tokens + n; t++)
        found |= t->user_id == user.id && t->is_invitation &&
                 !caller_token_is_over(d->store, t, daemon_now_ms(d));
    record_free_list(&token_type, tokens, n);
    return found;
}

static int draft_invitation(struct user_work *work, const struct invite_request *r,
                            struct change_user_invite *change, struct err *err)
{
    struct api_call *c = work->call;
    cleanup_free char *url = api_page_public_url(c->daemon);
    if (!url)
        return err_set(err, ERR_INVALID,
                       "other people cannot reach the web UI yet: first run 'wherry ui publish "
                       "HOST'");
    work->invited = (struct invite_reply){.name = str_copy(r->name), .url = str_printf("%s/", url)};
    if (*str_or_empty(r->identity))
        return 0;
    work->invited.replaces = has_invitation(c->daemon, str_or_empty(r->name));
    change->invitation.kind = TOKEN_CALL;
    const int64_t ttl_ms = r->ttl_ms > 0 && r->ttl_ms < INVITATION_MS ? r->ttl_ms : INVITATION_MS;
    work->secret = api_token_draft(c, ttl_ms, &change->invitation, err);
    if (!work->secret)
        return err->code;
    /* Behind the '#' it reaches no log, and a chat's preview does not use it up. */
    work->invited.link = str_printf("%s/#/invite/%s", url, work->secret);
    work->invited.expires_ms = token_end_ms(&change->invitation);
    return 0;
}

void api_user_invite(struct api_call *c, const void *request)
{
    cleanup_of(change_user_invite) struct change_user_invite change = {0};
    struct user_work *work = mem_copy(&(struct user_work){.call = c}, sizeof(*work));
    struct change_result refusal = {0};
    if (draft_user(c, request, &change, &refusal.err) < 0 ||
        draft_invitation(work, request, &change, &refusal.err) < 0)
        on_invited(work, &refusal);
    else
        propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_USER_INVITE, &change,
                           NULL, PROPOSE_TIMEOUT_MS, on_invited, work);
}

/* --- a person's own login --------------------------------------------------------------------- */

static void on_logged_in(void *arg, const struct change_result *result)
{
    struct user_work *work = arg;
    if (result->err.code != 0)
        api_fail(work->call, &result->err);
    else
        api_reply(work->call, &(struct login_reply){work->secret});
    user_work_free(work);
}

static char *describe_client(const struct api_call *c, const char *browser)
{
    char *text = str_printf("%s%s%.40s", c->http_reply ? c->http_source : "a client",
                            *browser ? ", " : "", browser);
    for (char *at = text; *at; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    return text;
}

void api_page_login(struct api_call *c, const void *request)
{
    const struct login_request *r = request;
    const struct caller *caller = &c->caller;
    if (r->dry_run && caller->is_logging_in) {
        api_reply(c, &(struct login_reply){0});
        return;
    }
    cleanup_of(change_user_login) struct change_user_login change = {
        .invitation_id = caller->login_id,
        .login = {.kind = TOKEN_CALL, .user_id = caller->token.id}};
    struct user_work *work = mem_copy(&(struct user_work){.call = c}, sizeof(*work));
    struct change_result refusal = {0};
    if (caller->is_logging_in)
        work->secret =
            api_token_draft(c, caller->login_id ? 0 : SIGN_ON_MS, &change.login, &refusal.err);
    else
        err_set(&refusal.err, ERR_INVALID, "a login needs an invitation as its token");
    if (!work->secret) {
        on_logged_in(work, &refusal);
        return;
    }
    free(change.login.created_by);
    change.login.created_by = describe_client(c, str_or_empty(r->browser));
    callers_done(c); /* the end of its invitation must not cut the call */
    propose_change_by(c->daemon->member->propose, caller->name, CHANGE_USER_LOGIN, &change,
                      PROPOSE_TIMEOUT_MS, on_logged_in, work);
}

static void on_logged_out(void *arg, const struct change_result *result)
{
    if (result->err.code != 0)
        api_fail(arg, &result->err);
    else
        api_reply(arg, &(struct empty){0});
}

void api_page_logout(struct api_call *c, const void *request)
{
    const struct change_user_logout change = {c->caller.token.id, c->caller.login_id};
    (void)request;
    if (change.login_id == 0) {
        api_fail_with(
            c, ERR_INVALID,
            "only a user's login can log out; an admin revokes a token with 'wherry token rm'");
        return;
    }
    callers_done(c);
    propose_change_by(c->daemon->member->propose, c->caller.name, CHANGE_USER_LOGOUT, &change,
                      PROPOSE_TIMEOUT_MS, on_logged_out, c);
}

/* --- what admins do --------------------------------------------------------------------------- */

/* Moves what @user owns into @info. */
static void describe_user(struct daemon *d, struct token *user, const struct token *tokens,
                          size_t n, struct user_info *info)
{
    *info = (struct user_info){.name = steal(&user->name),
                               .role = str_copy(token_role_names[user->role]),
                               .stacks = steal(&user->stacks),
                               .stacks_n = user->stacks_n,
                               .domains = steal(&user->domains),
                               .domains_n = user->domains_n,
                               .identity = steal(&user->identity),
                               .created_by = steal(&user->created_by),
                               .created_ms = user->created_ms,
                               .expires_ms = token_end_ms(user)};
    user->stacks_n = user->domains_n = 0;
    for (const struct token *t = tokens; t < tokens + n; t++) {
        if (t->user_id != user->id || caller_token_is_over(d->store, t, daemon_now_ms(d)))
            continue;
        if (t->is_invitation)
            info->invited_until_ms = token_end_ms(t);
        else
            LIST_ADD(info->logins) =
                (struct login_info){t->id, str_copy(t->created_by), t->created_ms, token_end_ms(t)};
    }
}

/* False: @c was answered. */
static bool find_user(struct api_call *c, const char *name, struct token *ret)
{
    struct err err;
    if (user_find(c->daemon->store, str_or_empty(name), daemon_now_ms(c->daemon), ret, &err) == 0)
        return true;
    api_fail(c, &err);
    return false;
}

void api_user_list(struct api_call *c, const void *request)
{
    const char *name = str_or_empty(((const struct name_request *)request)->name);
    struct daemon *d = c->daemon;
    cleanup_of(user_list_reply) struct user_list_reply reply = {0};
    cleanup_of(token) struct token named = {0};
    struct token *tokens;
    size_t n;
    if (*name && !find_user(c, name, &named))
        return;
    store_list(d->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (struct token *t = tokens; t < tokens + n; t++)
        if (*name ? t->id == named.id
                  : t->is_user && !caller_token_is_over(d->store, t, daemon_now_ms(d)))
            describe_user(d, t, tokens, n, &LIST_ADD(reply.users));
    record_free_list(&token_type, tokens, n);
    reply.url = ui_site_url(d->store);
    reply.forward_auth = ui_site_auth_service(d->store);
    api_reply(c, &reply);
}

void api_user_logout(struct api_call *c, const void *request)
{
    const struct logout_request *r = request;
    cleanup_of(token) struct token user = {0};
    if (find_user(c, r->name, &user))
        api_propose(c, CHANGE_USER_LOGOUT, &(struct change_user_logout){user.id, r->login_id});
}

/* A user.set or user.remove that is being answered. */
struct user_change {
    struct api_call *call;
    const struct token *user; /* as it will be; only until the change is proposed */
    bool removes;
    struct user_change_reply reply;
};

static void note_git_source(void *arg, const void *row)
{
    struct user_change *u = arg;
    const struct git_source *source = row;
    if (source->owner_id != u->user->id)
        return;
    if (u->removes || !git_source_suits(source, u->user))
        LIST_ADD(u->reply.warnings) =
            str_printf("git source %s no longer deploys, because it has the rights of user %s; "
                       "give it others with 'wherry git set %s --as NAME'",
                       source->name, u->user->name, source->name);
    else
        LIST_ADD(u->reply.warnings) =
            str_printf("git source %s deploys as user %s, so all who can push to it now have %s",
                       source->name, u->user->name, u->reply.rights);
}

/* Its creator is "NODE, user NAME", perhaps followed by a login (api_token_draft()). */
static bool was_created_by(const struct token *token, const struct token *user)
{
    const char *comma = strstr(str_or_empty(token->created_by), ", ");
    cleanup_free char *creator = author_person(comma ? comma + strlen(", ") : "");
    cleanup_free char *title = str_printf("user %s", user->name);
    return str_equal(creator, title);
}

static void note_creation(struct user_change *u, const struct token *t)
{
    struct daemon *d = u->call->daemon;
    if ((t->user_id != 0 && !t->is_invitation) || t->user_id == u->user->id ||
        t->id == u->user->id || t->used_by != 0 || !was_created_by(t, u->user) ||
        caller_token_is_over(d->store, t, daemon_now_ms(d)))
        return;
    cleanup_of(token) struct token invited = {0};
    cleanup_free char *name =
        *str_or_empty(t->name) ? str_copy(t->name) : str_printf("%" PRId64, t->id);
    cleanup_free char *rights =
        t->kind == TOKEN_CALL ? user_rights_text(t) : str_copy("the right to add nodes");
    if (!t->is_invitation)
        LIST_ADD(u->reply.warnings) =
            str_printf("%s created %s %s, which still has %s; to end that, run 'wherry %s rm %s'",
                       u->user->name, token_noun(t), name, rights, token_noun(t), name);
    else if (store_get(d->store, TABLE_TOKEN, t->user_id, &invited) == 0)
        LIST_ADD(u->reply.warnings) =
            str_printf("%s has seen the invitation of user %s, which still works; to replace it, "
                       "run 'wherry user invite %s'",
                       u->user->name, invited.name, invited.name);
}

static void note_creations(struct user_change *u)
{
    struct token *tokens;
    size_t n;
    store_list(u->call->daemon->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++)
        note_creation(u, &tokens[i]);
    record_free_list(&token_type, tokens, n);
}

static void on_user_changed(void *arg, const struct change_result *result)
{
    cleanup_free struct user_change *u = arg;
    if (result->err.code != 0)
        api_fail(u->call, &result->err);
    else
        api_reply(u->call, &u->reply);
    record_release(&user_change_reply_type, &u->reply);
}

static void propose_user_change(struct user_change *u, int kind, const void *change)
{
    struct api_call *c = u->call;
    callers_done(c); /* the caller may be that user */
    propose_change_for(c->daemon->member->propose, &c->caller, kind, change, NULL,
                       PROPOSE_TIMEOUT_MS, on_user_changed, mem_copy(u, sizeof(*u)));
}

/* @user borrows from @r. */
static int edit_user(struct store *store, const struct user_set_request *r, struct token *user,
                     struct err *err)
{
    if (*str_or_empty(r->role) && read_role(r->role, &user->role, err) < 0)
        return err->code;
    if (user->role == TOKEN_ADMIN)
        user->stacks_n = user->domains_n = 0;
    if (r->set_stacks) {
        user->stacks = r->stacks;
        user->stacks_n = r->stacks_n;
    }
    if (r->set_domains) {
        user->domains = r->domains;
        user->domains_n = r->domains_n;
    } else if (user->domains_n > 0 && (user->role != TOKEN_DEPLOYER || user->stacks_n == 0)) {
        return err_set(err, ERR_INVALID,
                       "only a deployer with stacks can have domains: add --no-domains");
    }
    if (!r->set_identity || str_equal(str_or_empty(r->identity), str_or_empty(user->identity)))
        return 0;
    user->identity = r->identity;
    return check_sign_on(store, r->identity, err);
}

void api_user_set(struct api_call *c, const void *request)
{
    const struct user_set_request *r = request;
    struct store *store = c->daemon->store;
    cleanup_of(token) struct token old = {0};
    struct err err;
    if (!find_user(c, r->name, &old))
        return;
    struct change_user_set change = {old}; /* borrows */
    if (edit_user(store, r, &change.user, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct user_change u = {c, &change.user, .reply.rights = user_rights_text(&change.user)};
    cleanup_free char *before = user_rights_text(&old);
    if (!str_equal(before, u.reply.rights))
        store_each(store, TABLE_GIT_SOURCE, note_git_source, &u);
    if (old.role == TOKEN_ADMIN && change.user.role != TOKEN_ADMIN)
        note_creations(&u);
    propose_user_change(&u, CHANGE_USER_SET, &change);
}

void api_user_remove(struct api_call *c, const void *request)
{
    cleanup_of(token) struct token user = {0};
    struct user_change u = {c, &user, .removes = true};
    if (!find_user(c, ((const struct name_request *)request)->name, &user))
        return;
    store_each(c->daemon->store, TABLE_GIT_SOURCE, note_git_source, &u);
    note_creations(&u);
    propose_user_change(&u, CHANGE_TOKEN_DELETE, &(struct change_token_delete){user.id});
}
