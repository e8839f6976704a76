/* SPDX-License-Identifier: Apache-2.0 */
/* The egress rules that admins set for stacks and for the deployer role. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "store/network/egress.h"

static int check_name(const char *name, struct err *err)
{
    if (str_equal(name, EGRESS_FOR_DEPLOYERS))
        return 0;
    if (!str_starts(name, EGRESS_FOR_STACK))
        return err_set(err, ERR_INVALID,
                       "only the deployer role can have an egress rule: viewers deploy nothing, "
                       "and admins can remove any rule");
    name += strlen(EGRESS_FOR_STACK);
    return name_is_valid(name) ? 0 : err_set(err, ERR_INVALID, "invalid stack name '%.80s'", name);
}

static int put_policy(struct apply *apply, const struct change_egress_set *change,
                      const struct egress_policy *old, const char *title, struct err *err)
{
    cleanup_egress_rule struct egress_rule rule;
    struct egress_policy row = *old; /* borrows */
    if (egress_rule_parse(change->allow, change->allow_n, &rule, err) < 0)
        return err->code;
    if (!old->id && store_count(apply->store, TABLE_EGRESS_POLICY) >= EGRESS_POLICIES_MAX)
        return err_set(err, ERR_TOOBIG, "too many egress rules (limit %d)", EGRESS_POLICIES_MAX);
    row.name = change->name;
    row.allow = change->allow;
    row.allow_n = change->allow_n;
    if (record_equal(&egress_policy_type, &row, old))
        return 0;
    if (!row.id)
        row.id = apply_next_id(apply);
    apply_put(apply, TABLE_EGRESS_POLICY, &row);
    const bool of_stack = str_starts(row.name, EGRESS_FOR_STACK);
    apply_event(apply, of_stack ? "stack" : "token", strchr(row.name, ':') + 1,
                "egress rule for %s set to %.300s", title, rule.text);
    return 0;
}

static int remove_policy(struct apply *apply, const struct egress_policy *old, const char *title,
                         struct err *err)
{
    if (!old->id)
        return err_set(err, ERR_NOTFOUND, "%s has no egress rule (see 'wherry network egress ls')",
                       title);
    apply_delete(apply, TABLE_EGRESS_POLICY, old->id);
    apply_event(apply, str_starts(old->name, EGRESS_FOR_STACK) ? "stack" : "token",
                strchr(old->name, ':') + 1, "egress rule for %s removed", title);
    return 0;
}

int apply_egress_set(struct apply *apply, const struct change_egress_set *change, struct err *err)
{
    cleanup_of(egress_policy) struct egress_policy old = {0};
    if (check_name(str_or_empty(change->name), err) < 0)
        return err->code;
    cleanup_free char *title = egress_policy_title(change->name);
    store_find(apply->store, TABLE_EGRESS_POLICY, change->name, &old);
    int rv = change->allow_n > 0 ? put_policy(apply, change, &old, title, err)
                                 : remove_policy(apply, &old, title, err);
    if (rv < 0)
        return rv;
    /* Also after a removal, which can put a stack under the role's policy. */
    struct service *services;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    rv = egress_check_services(apply->store, services, n, err);
    record_free_list(&service_type, services, n);
    return rv;
}
