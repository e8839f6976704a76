/* SPDX-License-Identifier: Apache-2.0 */
#include "store/user.h"

#include "base/base.h"
#include "base/reason.h"

struct user_search {
    const char *name, *identity; /* one of them */
    int64_t now_ms;
    struct token *found;
    int rv;
};

static void match_user(void *arg, const void *row)
{
    struct user_search *search = arg;
    const struct token *token = row;
    const char *wanted = search->name ?: search->identity;
    if (search->rv == 0 || !token->is_user || !*wanted ||
        !str_equal(str_or_empty(search->name ? token->name : token->identity), wanted) ||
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
