/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cluster/quota_disk.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cluster/api/api_stack_usage.h"

static void add_name(struct buf *names, const char *name)
{
    buf_printf(names, "%s%s", names->len > 0 ? ", " : "", str_or_empty(name));
}

static void warn_of_nodes(const struct buf *names)
{
    if (names->len > 0)
        cli_warn("the kernel cannot enforce disk quotas on %s, so Wherry measures disk usage there "
                 "and stops tasks that exceed a quota; " DISK_QUOTA_HOW_TO,
                 names->data);
}

void quota_disk_warn_listed(const struct quota_list_reply *reply)
{
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < reply->quotas_n && names.len == 0; i++)
        for (size_t k = 0; k < reply->quotas[i].disk_watched_on_n; k++)
            add_name(&names, reply->quotas[i].disk_watched_on[k]);
    warn_of_nodes(&names);
}

void quota_disk_warn_set(struct cli *cli, const struct quota_info *quota)
{
    cleanup_of(stack_usage_reply) struct stack_usage_reply usage = {0};
    cleanup_buf struct buf names = BUF_INIT;
    const struct name_request request = {.name = quota->stacks_n > 0 ? quota->stacks[0] : NULL};
    struct err err;
    if (cli_call(cli, "stack.usage", &request, &usage, &err) < 0) {
        cli_warn("cannot tell which nodes' kernels enforce disk quotas: %s", err.msg);
        return;
    }
    for (size_t i = 0; i < usage.nodes_n; i++)
        if (!*str_or_empty(usage.nodes[i].error) && !usage.nodes[i].project_quotas)
            add_name(&names, usage.nodes[i].name);
    warn_of_nodes(&names);
}
