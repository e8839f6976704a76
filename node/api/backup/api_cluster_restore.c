/* SPDX-License-Identifier: Apache-2.0 */
/* API methods that bring a whole cluster back from an off-site backup. */
#include "base/base.h"
#include "node/api/api.h"
#include "node/backup/restore/cluster_restore.h"
#include "node/common/daemon.h"
#include "store/offsite/restored_cluster.h"

static void answer(struct api_call *c, const struct err *err)
{
    struct cluster_restore_info *info = steal(&c->work);
    if (err->code != 0)
        api_fail(c, err);
    else
        api_reply(c, info);
    record_release(&cluster_restore_info_type, info);
    free(info);
}

static void on_token(struct api_call *c, const struct err *err, const struct token_reply *token)
{
    struct cluster_restore_info *info = c->work;
    if (err->code == 0)
        info->join_token = str_copy(token->token);
    answer(c, err);
}

static void on_restored(void *arg, const struct err *failed, struct cluster_restore_info *restored)
{
    struct api_call *c = arg;
    struct cluster_restore_info *info = c->work = mem_copy(restored, sizeof(*restored));
    struct err err = *failed;
    *restored = (struct cluster_restore_info){0};
    if (err.code != 0 || !info->cluster) {
        answer(c, &err);
        return;
    }
    info->address = str_copy(c->daemon->address);
    if (!api_token_make(c, &(struct token_request){.kind = TOKEN_JOIN}, on_token, &err))
        answer(c, &err);
}

void api_cluster_restore(struct api_call *c, const void *request)
{
    cluster_restore_begin(c->daemon, request, on_restored, c);
}

void api_cluster_restore_start(struct api_call *c, const void *request)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    (void)request;
    if (restored_cluster_find(c->daemon->store, &row) < 0 || row.phase != RESTORE_HELD)
        api_reply(c, &(struct empty){0});
    else
        api_propose(c, CHANGE_OFFSITE_RESTORE,
                    &(struct change_offsite_restore){.operation = RESTORE_OP_RELEASE});
}

void api_cluster_restore_status(struct api_call *c, const void *request)
{
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    struct err err;
    (void)request;
    if (cluster_restore_describe(c->daemon->store, &info, &err) < 0)
        api_fail(c, &err);
    else
        api_reply(c, &info);
}
