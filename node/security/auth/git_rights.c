/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/git_rights.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/address_rights.h"
#include "store/level.h"
#include "store/owner.h"

static int check_name(const struct caller *caller, const char *name, struct err *err)
{
    if (caller_holds(caller, str_or_empty(name)))
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_GIT_SOURCE, str_or_empty(name),
                          "no such git source: %.64s (see 'wherry git ls')", str_or_empty(name));
}

int git_rights_check_previews(struct store *store, const struct token *token,
                              const struct git_source *source, struct err *err)
{
    const struct git_settings *s = &source->settings;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_free char *shared = git_source_previews_name(source->name);
    cleanup_free char *hosts = str_printf("*.%s", str_or_empty(s->preview_domain));
    if (token->stacks_n == 0 || !*str_or_empty(s->previews))
        return 0;
    if (store_level(store) < OWNER_LEVEL)
        return err_set(err, ERR_DENIED,
                       "previews with a token that is limited to stacks require version 0.11 on "
                       "all nodes");
    if (store_find(store, TABLE_STACK, shared, &stack) == 0 && !token_lists(token, shared))
        return err_set(err, ERR_DENIED,
                       "cannot enable previews: they need the name %.80s, which another stack has; "
                       "rename that stack "
                       "or the git source",
                       shared);
    return address_rights_check_domain(store, token, source->name, hosts, err);
}

int git_rights_check(struct store *store, const struct caller *caller, int kind, const void *body,
                     struct err *err)
{
    if (kind == CHANGE_GIT_ACT)
        return check_name(caller, ((const struct change_git_act *)body)->name, err);
    const struct git_source *source = &((const struct change_git_set *)body)->source;
    cleanup_of(git_source) struct git_source old = {0};
    if (check_name(caller, source->name, err) < 0)
        return ERR_NOTFOUND;
    store_find(store, TABLE_GIT_SOURCE, str_or_empty(source->name), &old);
    if (source->owner_id != caller->token.id)
        return err_set(err, ERR_DENIED, "--as requires the admin role");
    /* The checkout is in the leader's memory. */
    if (source->settings.max_bytes > GIT_SIZE_DEFAULT &&
        source->settings.max_bytes > old.settings.max_bytes)
        return err_set(err, ERR_DENIED, "a --max-size above %dm requires the admin role",
                       GIT_SIZE_DEFAULT >> 20);
    return 0;
}
