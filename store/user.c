/* SPDX-License-Identifier: Apache-2.0 */
#include "store/user.h"

#include "base/base.h"
#include "base/reason.h"

#include <strings.h>

struct user_search {
    const char *name, *identity; /* one of them */
    int64_t now_ms;
    struct token *found;
    int rv;
};

static bool is_same_identity(const char *a, const char *b)
{
    return strchr(a, '@') ? strcasecmp(a, b) == 0 : str_equal(a, b);
}

static void match_user(void *arg, const void *row)
{
    struct user_search *search = arg;
    const struct token *token = row;
    const char *wanted = search->name ?: search->identity;
    if (search->rv == 0 || !token->is_user || !*wanted ||
        !(search->name ? str_equal(str_or_empty(token->name), wanted)
                       : is_same_identity(str_or_empty(token->identity), wanted)) ||
        (token->expires_ms != 0 && token->expires_ms <= search->now_ms))
        return;
    record_copy(&token_type, token, search->found);
    search->rv = 0;
}

int user_find(struct store *store, const char *name, int64_t now_ms, struct token *ret,
              struct err *err)
{
    struct user_search search = {.name = name, .now_ms = now_ms, .found = ret, .rv = ERR_NOTFOUND};
    store_each(store, TABLE_TOKEN, match_user, &search);
    return search.rv == 0 ? 0
                          : err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_USER, name,
                                           "no such user: %.80s (see 'wherry user ls')", name);
}

int user_find_by_identity(struct store *store, const char *identity, int64_t now_ms,
                          struct token *ret)
{
    struct user_search search = {
        .identity = identity, .now_ms = now_ms, .found = ret, .rv = ERR_NOTFOUND};
    store_each(store, TABLE_TOKEN, match_user, &search);
    return search.rv;
}

char *user_rights_text(const struct token *token)
{
    struct buf text = BUF_INIT;
    buf_printf(&text, "the %s role", token_role_names[token->role]);
    for (size_t i = 0; i < token->stacks_n; i++)
        buf_printf(&text, "%s%s", i ? ", " : " for ", token->stacks[i]);
    for (size_t i = 0; i < token->domains_n; i++)
        buf_printf(&text, "%s%s", i ? ", " : " at ", token->domains[i]);
    return buf_take(&text);
}
