/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/full_disk.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/resolve.h"

#include <unistd.h>

enum {
    POLL_US = 200000,
};

/* False: the command is going to refuse @word. */
static bool add_services(struct cli *cli, char *word, bool removing, struct halt_request *request)
{
    struct service_list_reply list;
    struct err err;
    cleanup_free char *resolved = NULL;
    if (!*word ||
        (!removing && resolve_name(cli, word, RESOLVE_STACK_OR_SERVICE, &resolved, &err) < 0))
        return false;
    struct filter_request filter = {.name = resolved ? resolved : word};
    const char *dot = strchr(filter.name, '.');
    if ((dot && strchr(dot + 1, '.')) || cli_brief(cli, "service.list", &filter, &list, &err) < 0)
        return false;
    request->services =
        mem_resize(request->services, request->services_n + list.services_n + 1, sizeof(char *));
    for (size_t i = 0; i < list.services_n; i++)
        if (removing || dot || !str_ends(list.services[i].mode, "-job"))
            request->services[request->services_n++] = steal(&list.services[i].name);
    record_release(&service_list_reply_type, &list);
    return true;
}

/* Nodes of 0.11.0 refuse the field "removing". They keep no files anyway. */
static int ask_to_halt(struct cli *cli, struct halt_request request, struct halt_reply *reply,
                       struct err *err)
{
    const int rv = cli_call(cli, "service.halt", &request, reply, err);
    if (rv == 0 || !request.removing)
        return rv;
    request.removing = false;
    return cli_call(cli, "service.halt", &request, reply, err);
}

/* Ask every full node once, also those that are done: they keep waiting for the command that
 * way. True when all are done. */
static bool ask_all(struct cli *cli, struct node_list_reply *nodes, struct halt_request request,
                    bool first)
{
    bool done = true;
    for (size_t i = 0; i < nodes->nodes_n; i++) {
        struct node_info *node = &nodes->nodes[i];
        struct halt_reply reply;
        struct err err;
        if (!node->disk_full || !str_equal(node->status, "up"))
            continue;
        request.node = node->name;
        if (ask_to_halt(cli, request, &reply, &err) < 0) {
            cli_warn(
                "the disk on %s is full, and its tasks cannot be stopped until space is freed: %s",
                node->name, err.msg);
            node->disk_full = false;
            continue;
        }
        if (first && reply.tasks > 0)
            cli_warn("the disk on %s is full: stopping %" PRId64 " task%s there first", node->name,
                     reply.tasks, reply.tasks == 1 ? "" : "s");
        done = done && reply.done;
    }
    return done;
}

static void halt(struct cli *cli, struct node_list_reply *nodes, int n, char **words, bool removing,
                 int64_t timeout_ms)
{
    struct halt_request request = {.removing = removing};
    int64_t deadline_ms = clock_boot_ms() + timeout_ms;
    bool go = true; /* "rm" goes on after a wrong name; "stop" does nothing then */
    for (int i = 0; i < n && go; i++)
        go = add_services(cli, words[i], removing, &request) || removing;
    for (bool first = true; go && request.services_n > 0; first = false) {
        go = !ask_all(cli, nodes, request, first) && clock_boot_ms() < deadline_ms;
        usleep(POLL_US);
    }
    record_release(&halt_request_type, &request);
}

void full_disk_stop(struct cli *cli, int n, char **words, bool removing, int64_t timeout_ms)
{
    struct node_list_reply nodes;
    struct err err;
    bool stale = cli->stale, any = false;
    cli->stale = true; /* the node we call may be the full one */
    if (cli_call(cli, "node.list", &(struct empty){0}, &nodes, &err) == 0) {
        for (size_t i = 0; i < nodes.nodes_n; i++)
            any = any || nodes.nodes[i].disk_full;
        if (any)
            halt(cli, &nodes, n, words, removing, timeout_ms);
        record_release(&node_list_reply_type, &nodes);
    }
    cli->stale = stale;
}
