/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses changes that would take a stack beyond a quota. */
#include "store/apply/quota/apply_quota.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/quota/old_versions.h"
#include "store/level.h"
#include "store/quota/cluster_resource_limits.h"
#include "store/quota/quota_demand.h"
#include "store/resource_owner.h"

#include <sys/param.h>

/* An automatic rollback is not here: it must be able to restore what ran before. */
static const char *stack_that_may_grow(const struct change *change)
{
    if (change->kind == CHANGE_STACK_DEPLOY)
        return ((const struct change_stack_deploy *)change->body)->name;
    if (change->kind == CHANGE_SERVICE_SCALE)
        return ((const struct change_service_scale *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_STOP)
        return ((const struct change_service_stop *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_RESTART)
        return ((const struct change_service_restart *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_ROLLBACK)
        return ((const struct change_service_rollback *)change->body)->stack;
    if (change->kind == CHANGE_CONTENT_ADD)
        return ((const struct change_content_add *)change->body)->content.stack;
    return change->kind == CHANGE_SOLO_ACT ? SOLO_STACK : NULL;
}

static bool may_take_shares(struct store *store, const struct change *change)
{
    return store_level(store) >= QUOTA_SHARES_LEVEL &&
           (change->kind == CHANGE_STACK_DEPLOY || change->kind == CHANGE_SERVICE_ROLLBACK ||
            change->kind == CHANGE_CONTENT_ADD);
}

static void add_default_shares(struct quota_cover *cover)
{
    struct stack_quota quota = {.name = str_copy(cover->stack),
                                .limits = quota_default_shares(cover)};
    LIST_ADD(quota.stacks) = str_copy(cover->stack);
    LIST_ADD(cover->quotas) = quota;
}

void quota_gate_open(struct apply *apply, const struct change *change, struct quota_gate *ret_gate)
{
    struct store *store = apply->store;
    const char *stack = stack_that_may_grow(change);
    *ret_gate = (struct quota_gate){.stack = stack};
    const bool has_quotas =
        store_count(store, TABLE_STACK_QUOTA) > 0 && change->kind != CHANGE_CONTENT_ADD;
    if (!*str_or_empty(stack) || (!has_quotas && !may_take_shares(store, change)))
        return;
    quota_cover_get(store, stack, &ret_gate->cover);
    if (may_take_shares(store, change) && stack_has_tenant(store, ret_gate->cover.stack))
        add_default_shares(&ret_gate->cover);
    for (size_t i = 0; i < ret_gate->cover.quotas_n; i++)
        ret_gate->before[i] = quota_demand_for(store, &ret_gate->cover.quotas[i], stack);
}

static int refuse(const struct quota_gate *gate, const struct stack_quota *quota,
                  const char *excess, struct err *err)
{
    const bool is_preview = !str_equal(gate->stack, gate->cover.stack);
    if (quota->id == 0)
        return err_set_reason(err, ERR_DENIED, REASON_QUOTA_EXCEEDED, quota->name,
                              "this would exceed the default limits of stack %s%s: %s; an admin "
                              "can raise them with 'wherry cluster quota set'",
                              quota->name, is_preview ? " and its previews" : "", excess);
    return err_set_reason(
        err, ERR_DENIED, REASON_QUOTA_EXCEEDED, quota->name,
        "this would exceed the quota of %s %s%s: %s; use less, or ask an admin to "
        "raise the quota or remove what is no longer used",
        quota_kind_names[quota->kind], quota->name, is_preview ? ", which its previews share" : "",
        excess);
}

int quota_gate_close(struct apply *apply, struct quota_gate *gate, int rv, struct err *err)
{
    for (size_t i = 0; i < gate->cover.quotas_n && rv == 0; i++) {
        const struct stack_quota *quota = &gate->cover.quotas[i];
        struct quota_amounts after = quota_demand_for(apply->store, quota, gate->stack);
        const int64_t most = MAX(quota->limits.secrets_bytes, gate->before[i].secrets_bytes);
        while (quota->limits.secrets_bytes > 0 && after.secrets_bytes > most &&
               old_versions_drop_one(apply, gate->stack))
            after = quota_demand_for(apply->store, quota, gate->stack);
        cleanup_buf struct buf excess = BUF_INIT;
        if (quota_excess_text(&quota->limits, &after, &gate->before[i], &excess))
            rv = refuse(gate, quota, excess.data, err);
    }
    record_release(&quota_cover_type, &gate->cover);
    return rv;
}

bool quota_refuses_run(struct apply *apply, const struct service *service, char **ret_why)
{
    cleanup_free char *title = NULL;
    const int64_t runs = quota_runs_of(apply->store, service);
    /* The first run is counted already, unless the job is a finished one-off. */
    if (runs == 0 && !quota_is_finished_one_off(apply->store, service))
        return false;
    const int64_t needed =
        runs > 0 ? quota_tasks_of(apply->store, service) / runs : service->spec.replicas;
    if (quota_tasks_left(apply->store, service, &title) >= needed)
        return false;
    *ret_why = str_printf("the quota of %s has no room for another run", title);
    return true;
}
