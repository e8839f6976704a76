/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/earlier_tasks.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cluster/rpc/client.h"

enum {
    ANSWER_MS = 5000,
};

static int compare_newest_first(const void *left, const void *right)
{
    const struct task_info *a = left, *b = right;
    const int order = strcmp(str_or_empty(a->service), str_or_empty(b->service));
    const int64_t a_id = a->id ?: INT64_MAX, b_id = b->id ?: INT64_MAX; /* 0 is yet to come */
    if (order != 0)
        return order;
    if (a->slot != b->slot)
        return a->slot < b->slot ? -1 : 1;
    return a_id != b_id ? (a_id > b_id ? -1 : 1) : b->earlier - a->earlier;
}

static void sort_unique(struct task_list_reply *list)
{
    size_t n = 1;
    if (list->tasks_n == 0)
        return;
    qsort(list->tasks, list->tasks_n, sizeof(*list->tasks), compare_newest_first);
    for (size_t i = 1; i < list->tasks_n; i++) {
        if (list->tasks[i].id != 0 && list->tasks[i].id == list->tasks[n - 1].id)
            task_info_cleanup(&list->tasks[i]);
        else
            list->tasks[n++] = list->tasks[i];
    }
    list->tasks_n = n;
}

static int ask_node(struct client *client, struct kept_logs_request request,
                    struct task_list_reply *tasks, struct err *err)
{
    struct task_list_reply kept;
    int rv = cli_call_client(client, "logs.kept", &request, &kept, ANSWER_MS, err);
    /* Releases before 0.11.0 keep only the logs of stopped services, and 0.8.0 keeps none. */
    if (rv < 0 && err->reason == REASON_UNKNOWN_FIELD) {
        request.all = false;
        rv = cli_call_client(client, "logs.kept", &request, &kept, ANSWER_MS, err);
    }
    if (rv < 0)
        return rv == ERR_UNSUPPORTED || (rv == ERR_INVALID && !request.name) ? 0 : rv;
    for (size_t i = 0; i < kept.tasks_n; i++) {
        kept.tasks[i].earlier = true;
        LIST_ADD(tasks->tasks) = kept.tasks[i];
    }
    free(kept.tasks);
    return 0;
}

void earlier_tasks_add(struct cli *cli, char *const *names, size_t names_n, bool quietly,
                       struct task_list_reply *tasks)
{
    cleanup_of(node_list_reply) struct node_list_reply nodes = {0};
    struct client *client = NULL; /* cli_call() would try a dead node through every other one */
    struct err err;
    if (cli_call(cli, "node.list", &(struct empty){0}, &nodes, &err) < 0 && !quietly)
        cli_warn("earlier tasks are not shown: %s", err.msg);
    for (size_t i = 0; i < nodes.nodes_n; i++) {
        struct kept_logs_request request = {.node = nodes.nodes[i].name, .all = true};
        if (str_equal(nodes.nodes[i].role, "witness"))
            continue;
        int rv = str_equal(nodes.nodes[i].status, "up")
                     ? 0
                     : err_set(&err, ERR_UNAVAILABLE, "the node is down");
        if (rv == 0 && !client)
            rv = cli_connect(cli, &client, &err);
        for (size_t k = 0; k < names_n && rv == 0; k++) {
            request.name = names[k];
            rv = ask_node(client, request, tasks, &err);
        }
        if (rv == ERR_TIMEOUT)
            client_close(steal(&client));
        if (rv < 0 && !quietly)
            cli_warn("any earlier tasks on %s are not shown: %s", request.node, err.msg);
    }
    client_close(client);
    sort_unique(tasks);
}
