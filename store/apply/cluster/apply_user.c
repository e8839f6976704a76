/* SPDX-License-Identifier: Apache-2.0 */
/* Users: invited, logged in and logged out. Each is a token, and so is each of its logins. */
#include "store/apply/cluster/apply_token.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/git/apply_git.h"
#include "store/apply/quota/apply_quota.h"
#include "store/user.h"

static int check_identity(struct apply *apply, const struct token *user, struct err *err)
{
    const char *identity = str_or_empty(user->identity);
    cleanup_of(token) struct token other = {0};
    bool valid = strlen(identity) <= USER_IDENTITY_MAX;
    for (const unsigned char *c = (const unsigned char *)identity; *c; c++)
        valid &= *c > ' ' && *c != 0x7f;
    if (!valid)
        return err_set(err, ERR_INVALID,
                       "invalid identity: expected an email address or a user name of at most %d "
                       "bytes, without spaces",
                       USER_IDENTITY_MAX);
    if (user_find_by_identity(apply->store, identity, apply->now_ms, &other) == 0 &&
        other.id != user->id)
        return err_set(err, ERR_EXISTS, "user %s already has the identity %.120s", other.name,
                       identity);
    return 0;
}

/* Only the fields of a secret are taken from @given. */
static int insert_secret(struct apply *apply, const struct token *user, const struct token *given,
                         bool is_invitation, struct err *err)
{
    const bool ends_with_user =
        user->expires_ms != 0 && (given->expires_ms == 0 || given->expires_ms > user->expires_ms);
    const struct token row = {.kind = TOKEN_CALL,
                              .role = TOKEN_VIEWER,
                              .created_by = given->created_by,
                              .hash = given->hash,
                              .ca = given->ca,
                              .expires_ms = ends_with_user ? user->expires_ms : given->expires_ms,
                              .user_id = user->id,
                              .is_invitation = is_invitation};
    return apply_token_insert(apply, &row, err);
}

/* Delete all but the newest @kept invitations, or logins, of the user @id. */
static void keep_newest(struct apply *apply, int64_t id, bool invitations, size_t kept)
{
    struct token *tokens;
    size_t n, seen = 0;
    store_list(apply->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = n; i-- > 0;)
        if (tokens[i].user_id == id && tokens[i].is_invitation == invitations && ++seen > kept)
            apply_delete(apply, TABLE_TOKEN, tokens[i].id);
    record_free_list(&token_type, tokens, n);
}

static int create_user(struct apply *apply, const struct token *given, struct token *ret,
                       struct err *err)
{
    struct token user = *given; /* borrows */
    user.kind = TOKEN_CALL;
    user.is_user = true;
    if (!token_name_is_valid(str_or_empty(user.name)))
        return err_set(err, ERR_INVALID,
                       "invalid user name '%.80s': use at most 63 letters, digits, '_', '.' and "
                       "'-', and not only digits",
                       str_or_empty(user.name));
    if (check_identity(apply, &user, err) < 0 || apply_token_insert(apply, &user, err) < 0)
        return err->code;
    cleanup_free char *rights = user_rights_text(&user);
    apply_event(apply, "user", user.name, "created with %.200s", rights);
    return apply_get(apply, TABLE_TOKEN, apply->made, ret, err);
}

int apply_user_invite(struct apply *apply, const struct change_user_invite *change, struct err *err)
{
    const char *name = str_or_empty(change->user.name);
    cleanup_of(token) struct token user = {0};
    const bool exists = user_find(apply->store, name, apply->now_ms, &user, err) == 0;
    if (exists && change->is_new)
        return err_set_reason(err, ERR_EXISTS, REASON_TOKEN_EXISTS, name,
                              "user %s already exists: for a new link, leave out the options; to "
                              "change its rights, run 'wherry user set'",
                              name);
    if (!exists && !change->is_new)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_USER, name,
                              "no such user: %.80s; to create one, add --role", name);
    if (!exists && create_user(apply, &change->user, &user, err) < 0)
        return err->code;
    /* A link would get around the second factor. */
    if (*str_or_empty(user.identity) && exists)
        return err_set(err, ERR_INVALID, "user %s logs in by single sign-on, and needs no link",
                       name);
    if (!*str_or_empty(user.identity)) {
        keep_newest(apply, user.id, true, 0);
        if (insert_secret(apply, &user, &change->invitation, true, err) < 0)
            return err->code;
        apply_event(apply, "user", name, "invited");
    }
    apply->made = user.id;
    return 0;
}

int apply_user_set(struct apply *apply, const struct change_user_set *change, struct err *err)
{
    const struct token *given = &change->user;
    cleanup_of(token) struct token old = {0};
    if (store_get(apply->store, TABLE_TOKEN, given->id, &old) < 0 || !old.is_user ||
        old.modified_index != given->modified_index)
        return err_set(err, ERR_CONFLICT, "user %.63s was modified concurrently; try again",
                       str_or_empty(given->name));
    struct token user = old; /* borrows */
    user.role = given->role;
    user.stacks = given->stacks;
    user.stacks_n = given->stacks_n;
    user.domains = given->domains;
    user.domains_n = given->domains_n;
    user.identity = given->identity;
    if (record_equal(&token_type, &user, &old))
        return 0;
    if (apply_token_check_scope(&user, err) < 0 || check_identity(apply, &user, err) < 0 ||
        apply_quota_follow_token(apply, &user, err) < 0)
        return err->code;
    apply_put(apply, TABLE_TOKEN, &user);
    apply_git_restart_deploys_of(apply, user.id);
    const char *identity = str_or_empty(user.identity);
    if (*identity) /* a link would get around the second factor */
        keep_newest(apply, user.id, true, 0);
    cleanup_free char *rights = user_rights_text(&user), *before = user_rights_text(&old);
    if (!str_equal(rights, before))
        apply_event(apply, "user", user.name, "now has %.200s", rights);
    if (!str_equal(identity, str_or_empty(old.identity)))
        apply_event(apply, "user", user.name, "now logs in %s%.200s",
                    *identity ? "as " : "with links", identity);
    return 0;
}

int apply_user_login(struct apply *apply, const struct change_user_login *change, struct err *err)
{
    cleanup_of(token) struct token user = {0}, invitation = {0};
    store_get(apply->store, TABLE_TOKEN, change->login.user_id, &user);
    store_get(apply->store, TABLE_TOKEN, change->invitation_id, &invitation);
    const bool is_invited = invitation.is_invitation && invitation.user_id == user.id;
    if (!user.is_user || (change->invitation_id ? !is_invited : !*str_or_empty(user.identity)))
        return err_set_reason(err, ERR_DENIED, REASON_INVALID_TOKEN, NULL, USER_INVITATION_INVALID);
    keep_newest(apply, user.id, true, 0);
    keep_newest(apply, user.id, false, USER_LOGINS_MAX - 1);
    if (insert_secret(apply, &user, &change->login, false, err) < 0)
        return err->code;
    apply_event(apply, "user", user.name, "logged in from %s",
                str_or_empty(change->login.created_by));
    return 0;
}

int apply_user_logout(struct apply *apply, const struct change_user_logout *change, struct err *err)
{
    cleanup_of(token) struct token user = {0}, login = {0};
    if (apply_get(apply, TABLE_TOKEN, change->user_id, &user, err) < 0)
        return err->code;
    if (change->login_id == 0) {
        keep_newest(apply, user.id, true, 0);
        keep_newest(apply, user.id, false, 0);
        apply_event(apply, "user", str_or_empty(user.name), "logged out everywhere");
        return 0;
    }
    if (store_get(apply->store, TABLE_TOKEN, change->login_id, &login) < 0 ||
        login.user_id != user.id)
        return err_set(err, ERR_NOTFOUND,
                       "user %s has no login %" PRId64 " (see 'wherry user ls %s')",
                       str_or_empty(user.name), change->login_id, str_or_empty(user.name));
    apply_delete(apply, TABLE_TOKEN, login.id);
    apply_event(apply, "user", user.name, "logged out from %s", str_or_empty(login.created_by));
    return 0;
}

void apply_users_log_out(struct apply *apply)
{
    struct token *tokens;
    size_t n;
    store_list(apply->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++)
        if (tokens[i].user_id != 0)
            apply_delete(apply, TABLE_TOKEN, tokens[i].id);
    record_free_list(&token_type, tokens, n);
}
