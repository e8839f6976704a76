/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens: made, given another secret, taken back. */
#include "store/apply/cluster/apply_token.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "store/apply/quota/apply_quota.h"
#include "store/audit_trail.h"
#include "store/level.h"
#include "store/network/service_names.h"
#include "store/user.h"

static int check_hash(const struct bytes *hash, struct err *err)
{
    if (hash->len == DIGEST_BYTES)
        return 0;
    return err_set(err, ERR_INVALID, "the token hash must be %d bytes, not %zu", DIGEST_BYTES,
                   hash->len);
}

static int check_unused(struct apply *apply, const struct bytes *hash, struct err *err)
{
    char hex[DIGEST_HEX + 1];
    cleanup_of(token) struct token token = {0};
    hex_encode(hash->data, DIGEST_BYTES, hex);
    if (store_find(apply->store, TABLE_TOKEN, hex, &token) < 0)
        return 0;
    return err_set(err, ERR_EXISTS, "this token already exists");
}

static int check_domains(const struct token *token, struct err *err)
{
    if (token->domains_n > TOKEN_STACKS_MAX)
        return err_set(err, ERR_TOOBIG, "too many domains (limit %d)", TOKEN_STACKS_MAX);
    if (token->domains_n > 0 && (token->stacks_n == 0 || token->role != TOKEN_DEPLOYER))
        return err_set(err, ERR_INVALID, "--domain requires --role deployer and --stack");
    for (size_t i = 0; i < token->domains_n; i++)
        if (!service_name_is_valid(str_or_empty(token->domains[i])))
            return err_set(err, ERR_INVALID,
                           "invalid domain '%.80s': expected a name such as example.com",
                           str_or_empty(token->domains[i]));
    return 0;
}

int apply_token_check_scope(const struct token *token, struct err *err)
{
    if (token->stacks_n > TOKEN_STACKS_MAX)
        return err_set(err, ERR_TOOBIG, "too many stacks (limit %d)", TOKEN_STACKS_MAX);
    if (token->stacks_n > 0 && (token->kind != TOKEN_CALL || token->role == TOKEN_ADMIN))
        return err_set(
            err, ERR_INVALID,
            "only deployers and viewers can be limited to stacks; an admin has full access");
    for (size_t i = 0; i < token->stacks_n; i++)
        if (!name_is_valid(str_or_empty(token->stacks[i])))
            return err_set(err, ERR_INVALID, "invalid stack name '%.80s'",
                           str_or_empty(token->stacks[i]));
    return check_domains(token, err);
}

static int check_token(const struct token *token, struct err *err)
{
    const char *name = str_or_empty(token->name);
    if (*name && !token_name_is_valid(name))
        return err_set(err, ERR_INVALID,
                       "invalid token name '%.80s': use at most 63 letters, digits, '_', '.' and "
                       "'-', and not only digits",
                       name);
    if (token->expires_ms < 0)
        return err_set(err, ERR_INVALID, "a token cannot expire before 1970");
    if (token->kind == TOKEN_JOIN && token->role != TOKEN_ADMIN)
        return err_set(
            err, ERR_INVALID,
            "roles only apply to API tokens; a join token is for a regular node or a witness");
    if (token->kind == TOKEN_CALL && token->witness)
        return err_set(err, ERR_INVALID, "only a join token can be for a witness");
    if (token->kind == TOKEN_CALL && token->once)
        return err_set(err, ERR_INVALID, "only a join token can be single-use");
    if (strlen(str_or_empty(token->created_by)) > TOKEN_MAKER_MAX ||
        strlen(str_or_empty(token->login_of)) > TOKEN_MAKER_MAX)
        return err_set(err, ERR_TOOBIG, "the name of the token's creator is too long");
    return apply_token_check_scope(token, err);
}

/* Delete those that have expired, and see whether there is room, and nobody has @name. */
static int make_room(struct apply *apply, const char *name, struct err *err)
{
    struct token *tokens;
    size_t n;
    size_t live = 0;
    int rv = 0;
    store_list(apply->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        if (tokens[i].expires_ms != 0 && tokens[i].expires_ms <= apply->now_ms)
            apply_delete(apply, TABLE_TOKEN, tokens[i].id);
        else if (*name && str_equal(tokens[i].name, name) && tokens[i].is_user)
            rv = err_set_reason(err, ERR_EXISTS, REASON_TOKEN_EXISTS, name,
                                "%s is the name of a user; choose another name", name);
        else if (*name && str_equal(tokens[i].name, name))
            rv = err_set_reason(err, ERR_EXISTS, REASON_TOKEN_EXISTS, name,
                                "token %s already exists; choose another name, or run 'wherry "
                                "token rotate %s' to replace its secret",
                                name, name);
        else
            live++;
    }
    if (rv == 0 && live >= TOKENS_MAX)
        rv = err_set(err, ERR_TOOBIG,
                     "too many tokens (limit %d); see 'wherry token ls' and remove some",
                     TOKENS_MAX);
    record_free_list(&token_type, tokens, n);
    return rv;
}

static void put_new(struct apply *apply, const struct token *made)
{
    cleanup_of(token) struct token token;
    record_copy(&token_type, made, &token);
    token.id = apply->made = apply_next_id(apply);
    token.created_ms = apply->now_ms;
    token.created_index = 0;
    apply_put(apply, TABLE_TOKEN, &token);
}

int apply_token_add(struct apply *apply, const struct change_token_add *change, struct err *err)
{
    if (check_hash(&change->token.hash, err) < 0 || check_token(&change->token, err) < 0 ||
        check_unused(apply, &change->token.hash, err) < 0)
        return err->code;
    put_new(apply, &change->token);
    return 0;
}

/* What people call it in events: its name, or its id. */
static char *title(const struct token *token, int64_t id)
{
    const char *name = str_or_empty(token->name);
    return *name ? str_copy(name) : str_printf("%" PRId64, id);
}

static void note(struct apply *apply, const struct token *token, int64_t id, const char *what)
{
    char *object = title(token, id);
    const char *role = token->kind == TOKEN_CALL ? token_role_names[token->role]
                       : token->witness          ? "witness"
                                                 : "node";
    cleanup_free char *rights = user_rights_text(token);
    /* Older nodes have to write the same event. */
    if (store_level(apply->store) < AUDIT_LEVEL)
        apply_event(apply, "token", object, "%s (%s, %s)", what, token_kind_names[token->kind],
                    role);
    else if (str_equal(what, "made") && token->kind == TOKEN_CALL)
        apply_event(apply, "token", object, "created with %.200s", rights);
    else if (str_equal(what, "made"))
        apply_event(apply, "token", object, "created to let a %s join", role);
    else
        apply_event(apply, "token", object, "%s", what);
    free(object);
}

int apply_token_insert(struct apply *apply, const struct token *token, struct err *err)
{
    if (check_hash(&token->hash, err) < 0 || check_token(token, err) < 0 ||
        check_unused(apply, &token->hash, err) < 0 ||
        make_room(apply, str_or_empty(token->name), err) < 0 ||
        apply_quota_follow_token(apply, token, err) < 0)
        return err->code;
    put_new(apply, token);
    return 0;
}

int apply_token_create(struct apply *apply, const struct change_token_create *change,
                       struct err *err)
{
    if (apply_token_insert(apply, &change->token, err) < 0)
        return err->code;
    note(apply, &change->token, apply->made, "made");
    return 0;
}

int apply_token_rotate(struct apply *apply, const struct change_token_rotate *change,
                       struct err *err)
{
    cleanup_of(token) struct token token = {0};
    if (check_hash(&change->hash, err) < 0 || check_unused(apply, &change->hash, err) < 0 ||
        apply_get(apply, TABLE_TOKEN, change->token_id, &token, err) < 0)
        return err->code;
    if (token.expires_ms != 0 && token.expires_ms <= apply->now_ms)
        return err_set(err, ERR_DENIED, "this token has expired; create a new one");
    bytes_set(&token.hash, change->hash.data, change->hash.len);
    bytes_set(&token.ca, change->ca.data, change->ca.len);
    token.used_by = 0;
    apply->made = token.id;
    apply_put(apply, TABLE_TOKEN, &token);
    note(apply, &token, token.id, "secret rotated");
    return 0;
}

int apply_token_remove(struct apply *apply, const struct change_token_remove *change,
                       struct err *err)
{
    cleanup_of(token) struct token token = {0};
    if (apply_get(apply, TABLE_TOKEN, change->token_id, &token, err) < 0)
        return err->code;
    apply_delete(apply, TABLE_TOKEN, change->token_id);
    return 0;
}

int apply_token_delete(struct apply *apply, const struct change_token_delete *change,
                       struct err *err)
{
    cleanup_of(token) struct token token = {0};
    if (apply_get(apply, TABLE_TOKEN, change->token_id, &token, err) < 0)
        return err->code;
    if (token.is_user &&
        apply_user_logout(apply, &(struct change_user_logout){.user_id = token.id}, err) < 0)
        return err->code;
    apply_delete(apply, TABLE_TOKEN, change->token_id);
    if (token.is_user)
        apply_event(apply, "user", token.name, "removed");
    else
        note(apply, &token, token.id, "revoked");
    return 0;
}
