/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the changes that add and remove notifiers, and that record the alerts sent to them. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"

static int check_notifier(struct apply *apply, const struct notifier *n, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (!name_is_valid(str_or_empty(n->name)))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use lowercase letters, digits and '-'",
                       str_or_empty(n->name));
    for (size_t i = 0; i < n->rules.stacks_n; i++)
        if (!name_is_valid(str_or_empty(n->rules.stacks[i])))
            return err_set(err, ERR_INVALID, "invalid stack name '%.64s'",
                           str_or_empty(n->rules.stacks[i]));
    if (n->address.data.len > NOTIFIER_ADDRESS_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the notifier's URL, secret and CA are too large (limit %d bytes in total)",
                       NOTIFIER_ADDRESS_MAX);
    if (apply_get(apply, TABLE_CLUSTER, 1, &cluster, err) < 0)
        return err->code;
    if (n->address.generation != cluster.keys.generation)
        return err_set(err, ERR_CONFLICT, "the cluster key was changed concurrently; try again");
    return 0;
}

int apply_notifier_add(struct apply *apply, const struct change_notifier_add *change,
                       struct err *err)
{
    cleanup_of(notifier) struct notifier old = {0};
    struct notifier row = change->notifier; /* borrows */
    if (check_notifier(apply, &row, err) < 0)
        return err->code;
    bool exists = store_find(apply->store, TABLE_NOTIFIER, row.name, &old) == 0;
    if (exists && !change->replace && old.address.data.len > 0)
        return err_set_reason(err, ERR_EXISTS, REASON_NOTIFIER_EXISTS, row.name,
                              "notifier %s already exists; use another --name, or --replace",
                              row.name);
    if (!exists && store_count(apply->store, TABLE_NOTIFIER) >= NOTIFIERS_MAX)
        return err_set(err, ERR_TOOBIG, "too many notifiers (limit %d)", NOTIFIERS_MAX);
    row.id = apply->made = exists ? old.id : apply_next_id(apply);
    row.created_index = old.created_index;
    row.delivery = old.delivery;
    apply_put(apply, TABLE_NOTIFIER, &row);
    apply_event(apply, "cluster", row.name, "notifier %s", exists ? "replaced" : "added");
    return 0;
}

int apply_notifier_remove(struct apply *apply, const struct change_notifier_remove *change,
                          struct err *err)
{
    cleanup_of(notifier) struct notifier row = {0};
    if (store_find(apply->store, TABLE_NOTIFIER, str_or_empty(change->name), &row) < 0)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_NOTIFIER, str_or_empty(change->name),
            "no such notifier: %.64s (see 'wherry cluster notify ls')", str_or_empty(change->name));
    apply_delete(apply, TABLE_NOTIFIER, row.id);
    apply_event(apply, "cluster", row.name, "notifier removed");
    return 0;
}

int apply_notifier_mark(struct apply *apply, const struct change_notifier_mark *change,
                        struct err *err)
{
    cleanup_of(notifier) struct notifier old = {0};
    if (apply_get(apply, TABLE_NOTIFIER, change->notifier_id, &old, err) < 0)
        return err->code;
    if (old.delivery.stamp != change->expected_stamp)
        return err_set(
            err, ERR_CONFLICT,
            "notifier %s: the delivery was not recorded, because another node updated it first",
            old.name);
    if (change->delivery.alerts_n > NOTIFIER_ALERTS_MAX)
        return err_set(err, ERR_TOOBIG, "notifier %s: too many alerts to keep track of", old.name);
    struct notifier row = old; /* borrows */
    row.delivery = change->delivery;
    apply_put(apply, TABLE_NOTIFIER, &row);
    return 0;
}
