/* SPDX-License-Identifier: Apache-2.0 */
/* node.discover: every node searches its own LAN, and the node that was called merges the
 * answers. */
#include "cluster/api/api_discover_machines.h"
#include "base/base.h"
#include "base/list.h"
#include "node/api/api.h"
#include "node/cluster/discovery/browse.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"

enum {
    BROWSE_MS = 1800, /* two queries, and their answers */
    ANSWER_MS = 8000,
    MACHINES_MAX = 500,
};

struct gathering {
    struct api_call *call;
    struct discover_reply reply;
    size_t waiting;
};

/* A call to another node. */
struct question {
    struct gathering *gathering;
    char *node;
};

static int compare_machines(const void *left, const void *right)
{
    const struct waiting_machine *a = left, *b = right;
    int order = strcmp(a->name, b->name);
    return order ? order : strcmp(a->address, b->address);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void on_part_done(void *arg)
{
    struct gathering *g = arg;
    struct discover_reply *reply = &g->reply;
    if (--g->waiting > 0)
        return;
    if (reply->machines_n > 0)
        qsort(reply->machines, reply->machines_n, sizeof(*reply->machines), compare_machines);
    for (size_t i = 0; i < reply->machines_n; i++)
        qsort(reply->machines[i].seen_by, reply->machines[i].seen_by_n, sizeof(char *),
              compare_names);
    api_reply(g->call, reply);
    record_release(&discover_reply_type, reply);
    free(g);
}

static bool has_address(const struct waiting_machine *m, const char *address)
{
    return *str_or_empty(address) &&
           (str_equal(m->address, address) || str_equal(m->address6, address));
}

/* A node with one address family sees only that address of a machine that has both. */
static void add_machine(struct discover_reply *reply, const struct waiting_machine *seen,
                        const char *node)
{
    struct waiting_machine *m = NULL;
    for (size_t i = 0; i < reply->machines_n && !m; i++)
        if (str_equal(reply->machines[i].name, seen->name) &&
            (has_address(&reply->machines[i], seen->address) ||
             has_address(&reply->machines[i], seen->address6)))
            m = &reply->machines[i];
    if (!m && (reply->machines_n == MACHINES_MAX || !seen->name || !seen->address))
        return;
    if (!m) {
        m = &LIST_ADD(reply->machines);
        *m = (struct waiting_machine){.name = str_copy(seen->name),
                                      .version = str_copy(seen->version),
                                      .arch = str_copy(seen->arch)};
    }
    if (!m->address || *str_or_empty(seen->address6)) {
        free(m->address);
        free(m->address6);
        m->address = str_copy(str_or_empty(seen->address));
        m->address6 = str_copy(seen->address6);
    }
    for (size_t i = 0; i < m->seen_by_n; i++)
        if (str_equal(m->seen_by[i], node))
            return;
    LIST_ADD(m->seen_by) = str_copy(node);
}

static void on_found(void *arg, const struct mdns_service *service)
{
    struct gathering *g = arg;
    struct mdns_service s = *service;
    char first[INET6_ADDRSTRLEN], second[INET6_ADDRSTRLEN] = "";
    netip_text(netip_is_none(&s.four) ? &s.six : &s.four, first);
    if (!netip_is_none(&s.four) && !netip_is_none(&s.six))
        netip_text(&s.six, second);
    const struct waiting_machine seen = {
        .name = s.name, .address = first, .address6 = second, .version = s.version, .arch = s.arch};
    add_machine(&g->reply, &seen, g->call->daemon->name);
}

static void on_answer(void *arg, const struct err *failed, const struct reply *reply)
{
    struct question *q = arg;
    struct gathering *g = q->gathering;
    cleanup_of(discover_reply) struct discover_reply theirs = {0};
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0)
        record_decode(&discover_reply_type, reply->body.data, reply->body.len, false, &theirs,
                      &err);
    if (err.code != 0)
        LIST_ADD(g->reply.problems) = str_printf("%s: %s", q->node, err.msg);
    for (size_t i = 0; i < theirs.machines_n; i++)
        add_machine(&g->reply, &theirs.machines[i], q->node);
    free(q->node);
    free(q);
    on_part_done(g);
}

static void ask_others(struct gathering *g)
{
    struct api_call *c = g->call;
    const struct call call = {.verb = (char *)(uintptr_t)c->verb->name, .token = c->caller.secret};
    struct node *nodes;
    size_t n;
    store_list(c->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].id == c->daemon->id)
            continue;
        struct question *q = mem_alloc(1, sizeof(*q));
        *q = (struct question){.gathering = g, .node = str_copy(nodes[i].name)};
        g->waiting++;
        forward_call(c->daemon->reach->forward, nodes[i].id, &call, ANSWER_MS, on_answer, q);
    }
    record_free_list(&node_type, nodes, n);
}

void api_node_discover(struct api_call *c, const void *request)
{
    struct gathering *g = mem_alloc(1, sizeof(*g));
    const struct browse_config config = {.kind = MDNS_WAITING,
                                         .duration_ms = BROWSE_MS,
                                         .on_found = on_found,
                                         .on_end = on_part_done,
                                         .arg = g};
    struct browse *browse;
    struct err err;
    (void)request;
    *g = (struct gathering){.call = c, .waiting = 1};
    if (browse_start(c->daemon, &config, &browse, &err) == 0) {
        g->waiting++;
    } else if (c->from == 0) {
        LIST_ADD(g->reply.problems) = str_printf("%s: %s", c->daemon->name, err.msg);
    } else {
        api_fail(c, &err);
        free(g);
        return;
    }
    if (c->from == 0)
        ask_others(g);
    on_part_done(g);
}
