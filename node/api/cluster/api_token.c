/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs about tokens. The secret is drawn here and told once; the state has its hash. */
#include "base/base.h"
#include "base/reason.h"
#include "cluster/pki/identity.h"
#include "node/api/api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/network/mesh/routing.h"
#include "store/level.h"

#include <openssl/crypto.h>

enum {
    DAY_MS = 24 * 3600 * 1000,
    TTL_DAYS_MAX = 36500,
};

/* A secret on its way into the state. */
struct token_work {
    struct api_call *call;
    struct token_reply reply;
    token_made_cb cb;
};

static void work_free(struct token_work *work)
{
    OPENSSL_cleanse(work->reply.token, strlen(work->reply.token));
    record_release(&token_reply_type, &work->reply);
    free(work);
}

static void on_written(void *arg, const struct change_result *result)
{
    struct token_work *work = arg;
    work->reply.id = result->id;
    work->cb(work->call, &result->err, &work->reply);
    work_free(work);
}

/* Return a new secret, or NULL. Its hashes go to @ret_hash and @ret_ca. */
static char *draw_secret(struct api_call *c, enum token_kind kind, struct bytes *ret_hash,
                         struct bytes *ret_ca, struct err *err)
{
    char *text;
    unsigned char ca_hash[32];
    unsigned char secret_hash[32];
    if (token_make(c->daemon->identity, kind, &text, err) < 0)
        return NULL;
    check(token_parse(text, &kind, ca_hash, secret_hash, err) == 0);
    bytes_set(ret_hash, secret_hash, sizeof(secret_hash));
    bytes_set(ret_ca, ca_hash, sizeof(ca_hash));
    return text;
}

/* The work for a token like @like, whose secret @text is taken. */
static struct token_work *work_new(struct api_call *c, const struct token *like, char *text,
                                   token_made_cb cb)
{
    struct token copy;
    record_copy(&token_type, like, &copy);
    struct token_work *work = mem_alloc(1, sizeof(*work));
    char *address = like->kind == TOKEN_JOIN ? routing_join_address(c->daemon->mesh) : NULL;
    *work =
        (struct token_work){.call = c,
                            .reply = {.token = text,
                                      .address = address ? address : str_copy(c->daemon->address),
                                      .address6 = address ? NULL : str_copy(c->daemon->address6),
                                      .expires_ms = token_end_ms(&copy),
                                      .name = steal(&copy.name),
                                      .kind = copy.kind,
                                      .role = copy.role,
                                      .once = copy.once,
                                      .stacks = copy.stacks,
                                      .stacks_n = copy.stacks_n},
                            .cb = cb};
    copy.stacks = NULL;
    copy.stacks_n = 0;
    record_release(&token_type, &copy);
    return work;
}

/* --- make ------------------------------------------------------------------------------------- */

char *api_token_draft(struct api_call *c, int64_t ttl_ms, struct token *token, struct err *err)
{
    struct daemon *d = c->daemon;
    char title[80];
    if (ttl_ms < 0 || ttl_ms > (int64_t)TTL_DAYS_MAX * DAY_MS) {
        err_set(err, ERR_INVALID, "the time to live must be between 0 and %d days", TTL_DAYS_MAX);
        return NULL;
    }
    const int64_t now = daemon_now_ms(d), state_ms = store_time_ms(d->store);
    caller_title(&c->caller, title, sizeof(title));
    token->created_by = str_printf("%.80s%s%s", d->name, *title ? ", " : "", title);
    token->expires_ms = token_expiry_ms(ttl_ms ? now + ttl_ms : 0, now, state_ms);
    token->created_ms = state_ms > now ? state_ms : now;
    return draw_secret(c, token->kind, &token->hash, &token->ca, err);
}

bool api_token_make(struct api_call *c, const struct token_request *r, token_made_cb cb,
                    struct err *err)
{
    cleanup_of(change_token_create) struct change_token_create change = {0};
    const struct token rights = {.name = r->name,
                                 .kind = r->kind,
                                 .role = r->role,
                                 .stacks = r->stacks,
                                 .stacks_n = r->stacks_n,
                                 .domains = r->domains,
                                 .domains_n = r->domains_n,
                                 .witness = r->witness,
                                 .once = r->once};
    record_copy(&token_type, &rights, &change.token);
    if (r->kind == TOKEN_CALL && str_starts(str_or_empty(r->name), LOGIN_TOKEN_PREFIX) &&
        store_level(c->daemon->store) >= AUDIT_LEVEL)
        change.token.login_of = author_person(c->caller.name);
    const int64_t ttl_ms = r->ttl_ms == 0 && r->kind == TOKEN_JOIN ? DAY_MS : r->ttl_ms;
    char *text = api_token_draft(c, ttl_ms, &change.token, err);
    if (text)
        propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_TOKEN_CREATE, &change,
                           NULL, PROPOSE_TIMEOUT_MS, on_written,
                           work_new(c, &change.token, text, cb));
    return text != NULL;
}

static void reply_with(struct api_call *c, const struct err *err, const struct token_reply *reply)
{
    if (err->code != 0)
        api_fail(c, err);
    else
        api_reply(c, reply);
}

void api_token(struct api_call *c, const void *request)
{
    struct err err;
    if (!api_token_make(c, request, reply_with, &err))
        api_fail(c, &err);
}

/* --- list ------------------------------------------------------------------------------------- */

/* Moves what @t owns into @info. */
static void describe(struct token *t, int64_t now_ms, struct token_info *info)
{
    const char *role = t->kind == TOKEN_CALL ? token_role_names[t->role]
                       : t->witness          ? "witness"
                                             : "member";
    *info = (struct token_info){.id = t->id,
                                .name = steal(&t->name),
                                .kind = str_copy(token_kind_names[t->kind]),
                                .role = str_copy(role),
                                .stacks = t->stacks,
                                .stacks_n = t->stacks_n,
                                .domains = steal(&t->domains),
                                .domains_n = t->domains_n,
                                .created_by = steal(&t->created_by),
                                .created_ms = t->created_ms,
                                .expires_ms = token_end_ms(t),
                                .once = t->once,
                                .used = t->used_by != 0,
                                .expired = t->expires_ms != 0 && token_end_ms(t) <= now_ms};
    t->stacks = NULL;
    t->stacks_n = t->domains_n = 0;
}

void api_token_list(struct api_call *c, const void *request)
{
    struct token_list_reply reply = {0};
    struct token *tokens;
    (void)request;
    size_t n;
    store_list(c->daemon->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    reply.tokens = mem_alloc(n, sizeof(*reply.tokens));
    for (size_t i = 0; i < n; i++)
        if (!token_is_of_user(&tokens[i]))
            describe(&tokens[i], daemon_now_ms(c->daemon), &reply.tokens[reply.tokens_n++]);
    record_free_list(&token_type, tokens, n);
    api_reply(c, &reply);
    record_release(&token_list_reply_type, &reply);
}

/* --- remove and rotate ------------------------------------------------------------------------ */

/* By id or name. False: @c was answered. */
static bool find_token(struct api_call *c, const char *name, struct token *ret)
{
    struct token *tokens;
    size_t n;
    size_t at = 0;
    char id[24];
    store_list(c->daemon->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (; at < n; at++) {
        snprintf(id, sizeof(id), "%lld", (long long)tokens[at].id);
        if (*name && !token_is_of_user(&tokens[at]) &&
            (str_equal(tokens[at].name, name) || strcmp(id, name) == 0))
            break;
    }
    bool found = at < n;
    if (found)
        record_copy(&token_type, &tokens[at], ret);
    record_free_list(&token_type, tokens, n);
    if (!found)
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TOKEN, name,
                        "no such token: %.80s (see 'wherry token ls')", name);
    return found;
}

void api_token_remove(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct token token;
    if (!find_token(c, str_or_empty(r->name), &token))
        return;
    struct change_token_delete change = {.token_id = token.id};
    record_release(&token_type, &token);
    api_propose(c, CHANGE_TOKEN_DELETE, &change);
}

void api_token_rotate(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct token token;
    struct err err;
    if (!find_token(c, str_or_empty(r->name), &token))
        return;
    struct change_token_rotate change = {.token_id = token.id};
    char *text = draw_secret(c, token.kind, &change.hash, &change.ca, &err);
    if (text)
        propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_TOKEN_ROTATE, &change,
                           NULL, PROPOSE_TIMEOUT_MS, on_written,
                           work_new(c, &token, text, reply_with));
    else
        api_fail(c, &err);
    bytes_set(&change.hash, NULL, 0);
    bytes_set(&change.ca, NULL, 0);
    record_release(&token_type, &token);
}
