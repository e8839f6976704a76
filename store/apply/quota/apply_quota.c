/* SPDX-License-Identifier: Apache-2.0 */
/* Quotas: set, removed, and granted to nodes. */
#include "store/apply/quota/apply_quota.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_division.h"

/* --- limits ------------------------------------------------------------------------------------
 */

static int merge_limit(int64_t *limit, int64_t given, int64_t least, int64_t most,
                       const char *range, struct err *err)
{
    if (given != 0 && given != QUOTA_UNLIMITED && (given < least || given > most))
        return err_set(err, ERR_INVALID, "invalid quota: %s", range);
    if (given != 0)
        *limit = given == QUOTA_UNLIMITED ? 0 : given;
    return 0;
}

static int merge_shares(struct quota_amounts *limits, const struct quota_amounts *given,
                        struct err *err)
{
    const char *range =
        "networks, volumes, ports, hosts and services must be between 1 and 1000000";
    if (merge_limit(&limits->networks, given->networks, 1, 1000000, range, err) < 0 ||
        merge_limit(&limits->volumes, given->volumes, 1, 1000000, range, err) < 0 ||
        merge_limit(&limits->ports, given->ports, 1, 1000000, range, err) < 0 ||
        merge_limit(&limits->hosts, given->hosts, 1, 1000000, range, err) < 0 ||
        merge_limit(&limits->services, given->services, 1, 1000000, range, err) < 0)
        return err->code;
    return merge_limit(&limits->secrets_bytes, given->secrets_bytes, 64 << 10, CONTENTS_BYTES_MAX,
                       "secrets must be between 64k and 64m", err);
}

static int merge_limits(struct quota_amounts *limits, const struct quota_amounts *given,
                        struct err *err)
{
    const int64_t mib = 1 << 20, pib = INT64_C(1) << 50;
    if (merge_limit(&limits->memory_bytes, given->memory_bytes, 16 * mib, pib,
                    "memory must be between 16m and 1024t", err) < 0 ||
        merge_limit(&limits->cpu_milli, given->cpu_milli, 10, 100000000,
                    "cpus must be between 0.01 and 100000", err) < 0 ||
        merge_limit(&limits->disk_bytes, given->disk_bytes, mib, pib,
                    "disk must be between 1m and 1024t", err) < 0 ||
        merge_limit(&limits->tasks, given->tasks, 1, 1000000, "tasks must be between 1 and 1000000",
                    err) < 0 ||
        merge_limit(&limits->processes, given->processes, 16, 4000000,
                    "processes must be between 16 and 4000000", err) < 0 ||
        merge_shares(limits, given, err) < 0)
        return err->code;
    if (record_equal(&quota_amounts_type, limits, &(struct quota_amounts){0}))
        return err_set(
            err, ERR_INVALID,
            "a quota needs at least one limit; to remove it, run 'wherry cluster quota rm'");
    return 0;
}

/* --- stacks ------------------------------------------------------------------------------------
 */

/* The kernel's limits nest, so two tokens' quotas cannot share a stack. */
static int add_token_stacks(struct apply *apply, struct stack_quota *quota,
                            const struct token *token, struct err *err)
{
    for (size_t i = 0; i < token->stacks_n; i++) {
        cleanup_of(quota_cover) struct quota_cover cover = {0};
        if (quota_scope_lists(quota, token->stacks[i]))
            continue;
        quota_scope_cover_get(apply->store, token->stacks[i], &cover);
        if (!str_equal(cover.stack, token->stacks[i]))
            return err_set(
                err, ERR_INVALID,
                "cannot set a quota for stack %s: it is a preview, and shares the quotas of %s",
                token->stacks[i], cover.stack);
        for (size_t k = 0; k < cover.quotas_n; k++)
            if (cover.quotas[k].kind == QUOTA_TOKEN)
                return err_set(err, ERR_CONFLICT,
                               "stack %s is already under the quota of token %s; a stack can be "
                               "under only one token's quota",
                               cover.stack, cover.quotas[k].name);
        if (quota->stacks_n == TOKEN_STACKS_MAX)
            return err_set(err, ERR_TOOBIG, "too many stacks for the quota of token %s (limit %d)",
                           quota->name, TOKEN_STACKS_MAX);
        LIST_ADD(quota->stacks) = str_copy(token->stacks[i]);
    }
    return 0;
}

static int cover_token(struct apply *apply, struct stack_quota *quota, struct err *err)
{
    struct token *tokens;
    size_t n, i = 0;
    int rv;
    store_list(apply->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    while (i < n && !(*quota->name && str_equal(tokens[i].name, quota->name)))
        i++;
    if (i == n)
        rv = err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TOKEN, quota->name,
                            "no such token: %.64s (see the names in 'wherry token ls')",
                            quota->name);
    else if (tokens[i].stacks_n == 0 && tokens[i].is_user)
        rv = err_set(err, ERR_INVALID,
                     "user %s is not limited to stacks, so it cannot have a quota; first run "
                     "'wherry user set --stack STACK %s'",
                     quota->name, quota->name);
    else if (tokens[i].stacks_n == 0)
        rv = err_set(err, ERR_INVALID,
                     "token %s is not limited to stacks, so it cannot have a quota; create a token "
                     "with 'wherry token create --role deployer --stack STACK'",
                     quota->name);
    else
        rv = add_token_stacks(apply, quota, &tokens[i], err);
    record_free_list(&token_type, tokens, n);
    return rv;
}

static int cover_stack(struct apply *apply, struct stack_quota *quota, struct err *err)
{
    cleanup_free char *counts_as = quota_scope_stack_of(apply->store, quota->name);
    if (!name_is_valid(quota->name))
        return err_set(err, ERR_INVALID, "invalid stack name '%.80s'", quota->name);
    if (!str_equal(counts_as, quota->name))
        return err_set(
            err, ERR_INVALID,
            "cannot set a quota for stack %s: it is a preview, and shares the quotas of %s",
            quota->name, counts_as);
    LIST_ADD(quota->stacks) = str_copy(quota->name);
    return 0;
}

static int find(struct apply *apply, enum quota_kind kind, const char *name,
                struct stack_quota *ret_quota)
{
    cleanup_free char *title = quota_scope_title(kind, name);
    return store_find(apply->store, TABLE_STACK_QUOTA, title, ret_quota);
}

int apply_quota_follow_token(struct apply *apply, const struct token *token, struct err *err)
{
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    if (find(apply, QUOTA_TOKEN, token->name, &quota) < 0)
        return 0;
    if (token->stacks_n == 0)
        return err_set(err, ERR_INVALID,
                       "%s %s has a quota, so it must be limited to stacks: add --stack, or "
                       "first run 'wherry cluster "
                       "quota rm --token %s'",
                       token_noun(token), quota.name, quota.name);
    if (add_token_stacks(apply, &quota, token, err) < 0)
        return err->code;
    apply_put(apply, TABLE_STACK_QUOTA, &quota);
    return 0;
}

/* --- set and remove ----------------------------------------------------------------------------
 */

static int create(struct apply *apply, const struct change_quota_set *change,
                  struct stack_quota *quota, struct err *err)
{
    if (store_count(apply->store, TABLE_STACK_QUOTA) >= QUOTAS_MAX)
        return err_set(err, ERR_TOOBIG, "too many quotas (limit %d)", QUOTAS_MAX);
    quota->id = apply_next_id(apply);
    quota->kind = change->kind;
    quota->name = str_copy(str_or_empty(change->name));
    return quota->kind == QUOTA_TOKEN ? cover_token(apply, quota, err)
                                      : cover_stack(apply, quota, err);
}

int apply_quota_set(struct apply *apply, const struct change_quota_set *change, struct err *err)
{
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    cleanup_buf struct buf text = BUF_INIT;
    if (find(apply, change->kind, change->name, &quota) < 0 &&
        create(apply, change, &quota, err) < 0)
        return err->code;
    if (merge_limits(&quota.limits, &change->limits, err) < 0)
        return err->code;
    apply->made = quota.id;
    apply_put(apply, TABLE_STACK_QUOTA, &quota);
    quota_limits_text(&quota.limits, &text);
    apply_event(apply, quota_kind_names[quota.kind], quota.name, "quota set: %s", text.data);
    return 0;
}

int apply_quota_remove(struct apply *apply, const struct change_quota_remove *change,
                       struct err *err)
{
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    const char *name = str_or_empty(change->name);
    if (find(apply, change->kind, name, &quota) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_QUOTA, name,
                              "%s %.64s has no quota (see 'wherry cluster quota ls')",
                              quota_kind_names[change->kind], name);
    apply_delete(apply, TABLE_STACK_QUOTA, quota.id);
    apply_event(apply, quota_kind_names[quota.kind], quota.name, "quota removed");
    return 0;
}

/* --- grants ------------------------------------------------------------------------------------
 */

static bool node_is_up(struct apply *apply, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(apply->store, TABLE_NODE, node_id, &node) == 0 && node.status == NODE_UP;
}

static int64_t within(int64_t value, int64_t least, int64_t most)
{
    value = value > most ? most : value;
    return value < least ? least : value;
}

/* A node that is down loses its grant, because its tasks need the memory where they go next. */
static void grant(struct apply *apply, struct stack_quota *quota, int64_t node_id,
                  const struct quota_claim *claim)
{
    int64_t had = 0, left = quota->limits.memory_bytes;
    size_t kept = 0;
    for (size_t i = 0; i < quota->grants_n; i++) {
        struct quota_grant *other = &quota->grants[i];
        if (other->node_id == node_id)
            had = other->memory_bytes;
        if (other->node_id == node_id || !node_is_up(apply, other->node_id)) {
            record_release(&quota_grant_type, other);
            continue;
        }
        left -= other->memory_bytes;
        quota->grants[kept++] = *other;
    }
    quota->grants_n = kept;
    if (claim->release)
        return;
    struct quota_grant given = claim->wanted;
    given.node_id = node_id;
    given.used_bytes = within(given.used_bytes, 0, INT64_C(1) << 50);
    /* Tasks that ran before the quota keep what they use, even if nothing is left. */
    const int64_t least = had == 0 ? quota_division_memory_kept(given.used_bytes) : 0;
    given.memory_bytes = within(given.memory_bytes, least, had > left ? had : left);
    given.error = str_printf("%.*s", QUOTA_ERROR_MAX, str_or_empty(given.error));
    LIST_ADD(quota->grants) = given;
}

int apply_quota_claim(struct apply *apply, const struct change_quota_claim *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (node.status != NODE_UP)
        return err_set(err, ERR_CONFLICT, "cannot grant quota memory to node %s: the node is down",
                       node.name);
    for (size_t i = 0; i < change->claims_n; i++) {
        cleanup_of(stack_quota) struct stack_quota quota = {0};
        if (store_get(apply->store, TABLE_STACK_QUOTA, change->claims[i].quota_id, &quota) < 0)
            continue;
        grant(apply, &quota, node.id, &change->claims[i]);
        apply_put(apply, TABLE_STACK_QUOTA, &quota);
    }
    return 0;
}
