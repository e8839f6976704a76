/* SPDX-License-Identifier: Apache-2.0 */
/* stack.rollback_data: begin a rollback with data (store/deploy/data_rollback.h). */
#include "base/base.h"
#include "node/api/backup/restore_call.h"
#include "node/api/deploy/deploy_checks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "store/deploy/data_rollback.h"

static void reply_restores(struct api_call *c, const struct change_result *result)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    struct data_operation *rows;
    size_t n;
    store_list(c->daemon->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].created_index == result->index)
            restore_call_describe(c->daemon->store, &rows[i], &LIST_ADD(reply.restores));
    record_free_list(&data_operation_type, rows, n);
    if (result->err.code != 0)
        api_fail(c, &result->err);
    else if (reply.restores_n == 0)
        api_fail_with(c, ERR_UNKNOWN,
                      "the rollback has begun, but this node cannot follow it: see 'wherry backup "
                      "restores'");
    else
        api_reply(c, &reply);
}

static void on_begun(void *arg, const struct change_result *result)
{
    reply_restores(arg, result);
}

static void on_rollback_checked(struct deploying *w)
{
    struct api_call *c = w->call;
    cleanup_of(change_offsite_restore) struct change_offsite_restore change = {0};
    const struct restore_rollback rollback = {
        .to = w->plan.restores, .stack_revision = w->expected_revision, .by = c->caller.name};
    data_rollback_begin(&w->rollback.backup, w->request.name, &rollback, &change);
    deploying_free(w);
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_OFFSITE_RESTORE, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_begun, c);
}

void api_rollback_data(struct api_call *c, const void *request)
{
    struct change_result result;
    /* Built again, a repeated request might be the next rollback. */
    if (c->has_request_id && store_request(c->daemon->store, c->request_id, &result))
        reply_restores(c, &result);
    else
        deploy_checks_run_rollback(c, request, true, false, on_rollback_checked);
}
