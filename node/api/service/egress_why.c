/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/service/egress_why.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "node/api/api.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/dns/dns_refusals.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "runtime/net/egress/egress_filter.h"
#include "store/network/egress.h"

enum {
    WAIT_MS = 5000,
    SHOWN_EACH_MAX = 10, /* destinations of one service on one node */
    ITEMS_MAX = 1000,
};

typedef void (*blocked_cb)(void *arg, const struct err *err, struct why_reply *reply);

/* --- this node -------------------------------------------------------------------------------- */

struct subject {
    char *title;  /* "shop.web" */
    char *policy; /* as in struct egress_rules */
};

struct survey {
    struct daemon *daemon;
    struct egress_filter *filter;
    struct egress_state state;
    struct subject *subjects; /* in step with state.services */
    size_t subjects_n;
    struct egress_block *blocks;
    size_t blocks_n;
    struct why_reply reply;
    struct err err;
    blocked_cb cb;
    void *arg;
};

static char *advice_for(const struct subject *subject, enum egress_layer layer, const char *entry)
{
    if (layer == EGRESS_OWN)
        return str_printf("to allow it, add %s to x-wherry.egress and deploy", entry);
    const bool of_stack = str_starts(subject->policy, EGRESS_FOR_STACK);
    return str_printf("to allow it, an admin must add %s with 'wherry network egress set %s%s'",
                      entry, of_stack ? "" : "--role ", strchr(subject->policy, ':') + 1);
}

static void add_item(struct survey *s, size_t at, enum egress_layer layer, const char *what,
                     const char *entry)
{
    const struct subject *subject = &s->subjects[at];
    cleanup_free char *policy = egress_policy_title(subject->policy);
    LIST_ADD(s->reply.items) = (struct why_item){
        .object = str_copy(subject->title),
        .node = str_copy(s->daemon->name),
        .state = str_copy("blocked"),
        .cause = layer == EGRESS_OWN ? str_printf("%s, by its own egress rule", what)
                                     : str_printf("%s, by the egress rule for %s", what, policy),
        .advice = advice_for(subject, layer, entry),
        .reason = str_copy(reason_name(REASON_EGRESS_BLOCKED))};
}

/* True if @rule has an entry for the name and port of @block. */
static bool lists_block(const struct egress_rule *rule, const struct egress_block *block)
{
    for (size_t i = 0; i < rule->entries_n; i++) {
        const struct egress_entry *e = &rule->entries[i];
        if (egress_entry_matches(e, block->name) &&
            (!e->protocol || e->protocol == block->protocol) &&
            (!e->first_port || (block->port >= e->first_port && block->port <= e->last_port)))
            return true;
    }
    return false;
}

static void add_block(struct survey *s, size_t at, const struct egress_block *block)
{
    char address[INET6_ADDRSTRLEN];
    netip_text(&block->address, address);
    cleanup_free char *numeric = egress_entry_format(address, block->protocol, block->port);
    cleanup_free char *named = egress_entry_format(block->name, block->protocol, block->port);
    const bool by_name = block->name[0] && !egress_is_metadata(&block->address);
    const bool is_ping = block->protocol == IPPROTO_ICMP || block->protocol == IPPROTO_ICMPV6;
    cleanup_free char *what =
        str_printf("%" PRIu64 " %spacket%s to %s%s%s%s", block->packets, is_ping ? "ICMP " : "",
                   plural((int64_t)block->packets), numeric, block->name[0] ? " (" : "",
                   block->name, block->name[0] ? ")" : "");
    add_item(s, at, block->layer, what, by_name ? named : numeric);
    if (by_name && lists_block(&s->state.services[at].rules[block->layer], block)) {
        struct why_item *item = &s->reply.items[s->reply.items_n - 1];
        free(item->advice);
        item->advice = str_printf("%s is allowed now that it has been looked up again", named);
    }
}

/* A lookup that the present rules allow is history. */
static void add_refusal(struct survey *s, size_t at, const struct dns_refusal *refusal)
{
    cleanup_free char *what = str_printf("%" PRId64 " DNS lookup%s of %s", refusal->count,
                                         plural(refusal->count), refusal->name);
    for (enum egress_layer layer = EGRESS_ADMIN; layer < EGRESS_LAYERS; layer++)
        if (!egress_rule_resolves(&s->state.services[at].rules[layer], refusal->name)) {
            add_item(s, at, layer, what, refusal->name);
            return;
        }
}

static int compare_blocks(const void *a, const void *b)
{
    const struct egress_block *x = a, *y = b;
    if (x->packets != y->packets)
        return x->packets > y->packets ? -1 : 1;
    return netip_compare(&x->address, &y->address) ?: x->port - y->port;
}

static void describe_service(struct survey *s, size_t at)
{
    const int64_t id = s->state.services[at].id;
    size_t n, found = 0;
    const struct dns_refusal *refusals = dns_refusals(s->daemon->dns, clock_boot_ms(), &n);
    for (size_t i = 0; i < n; i++)
        if (refusals[i].service_id == id)
            add_refusal(s, at, &refusals[i]);
    for (size_t i = 0; i < s->blocks_n; i++)
        if (s->blocks[i].service_id == id && found++ < SHOWN_EACH_MAX)
            add_block(s, at, &s->blocks[i]);
    if (found > SHOWN_EACH_MAX)
        LIST_ADD(s->reply.items) = (struct why_item){
            .object = str_copy(s->subjects[at].title),
            .node = str_copy(s->daemon->name),
            .state = str_copy("blocked"),
            .cause = str_printf("packets to at least %zu more", found - SHOWN_EACH_MAX),
            .reason = str_copy(reason_name(REASON_EGRESS_BLOCKED))};
}

static void work_survey(void *arg)
{
    struct survey *s = arg;
    if (egress_filter_blocked(s->filter, &s->state, &s->blocks, &s->blocks_n, &s->err) == 0 &&
        s->blocks_n > 0)
        qsort(s->blocks, s->blocks_n, sizeof(*s->blocks), compare_blocks);
}

static void done_survey(void *arg)
{
    cleanup_free struct survey *s = arg;
    for (size_t i = 0; i < s->subjects_n; i++) {
        if (s->reply.items_n < ITEMS_MAX)
            describe_service(s, i);
        else
            s->reply.cut = true;
        free(s->subjects[i].title);
        free(s->subjects[i].policy);
    }
    s->cb(s->arg, &s->err, &s->reply);
    record_release(&why_reply_type, &s->reply);
    egress_state_release(&s->state);
    free(s->subjects);
    free(s->blocks);
}

static void survey_node(struct daemon *d, const struct egress_blocked_request *request,
                        blocked_cb cb, void *arg)
{
    struct survey *s = mem_alloc(1, sizeof(*s));
    *s = (struct survey){.daemon = d, .cb = cb, .arg = arg};
    if (d->stopping || !d->task->netsync) {
        done_survey(s);
        return;
    }
    for (size_t i = 0; i < request->services_n; i++) {
        cleanup_of(service) struct service service = {0};
        struct egress_rules rules; /* taken apart below */
        if (store_find(d->store, TABLE_SERVICE, str_or_empty(request->services[i]), &service) < 0)
            continue;
        egress_rules_init(&rules, d->store, service.stack, &service.spec, false);
        LIST_ADD(s->state.services) = (struct egress_service){
            .id = service.id, .rules = {[EGRESS_ADMIN] = rules.admin, [EGRESS_OWN] = rules.own}};
        LIST_ADD(s->subjects) = (struct subject){str_copy(request->services[i]), rules.policy};
    }
    s->filter = netsync_egress(d->task->netsync);
    daemon_job(d, POOL_NETWORK, work_survey, done_survey, s);
}

static void answer_call(void *arg, const struct err *err, struct why_reply *reply)
{
    if (err->code != 0)
        api_fail(arg, err);
    else
        api_reply(arg, reply);
}

void api_egress_blocked(struct api_call *c, const void *request)
{
    survey_node(c->daemon, request, answer_call, c);
}

/* --- all nodes -------------------------------------------------------------------------------- */

struct question {
    struct gathering *gathering;
    char node[64];
    struct why_reply reply;
};

struct gathering {
    struct api_call *call;
    struct why_reply reply;
    struct question *questions;
    size_t questions_n, waiting;
};

/* The items are in the order of the nodes, whichever answers first. */
static void count_answer(struct gathering *g)
{
    if (--g->waiting > 0)
        return;
    for (size_t i = 0; i < g->questions_n; i++) {
        struct why_reply *part = &g->questions[i].reply;
        for (size_t k = 0; k < part->items_n; k++)
            LIST_ADD(g->reply.items) = part->items[k];
        g->reply.cut |= part->cut;
        free(part->items);
    }
    api_reply(g->call, &g->reply);
    record_release(&why_reply_type, &g->reply);
    free(g->questions);
    free(g);
}

static void on_answer(void *arg, const struct err *err, struct why_reply *reply)
{
    struct question *q = arg;
    q->reply = *reply;
    *reply = (struct why_reply){0};
    if (err->code != 0)
        LIST_ADD(q->reply.items) = (struct why_item){
            .object = str_copy("egress"),
            .node = str_copy(q->node),
            .state = str_copy("unknown"),
            .cause = str_printf("cannot read what this node has blocked: %s", err->msg),
            .reason = str_copy(reason_name(REASON_NODE_UNREACHABLE))};
    count_answer(q->gathering);
}

static void on_reply(void *arg, const struct err *failed, const struct reply *reply)
{
    struct why_reply items = {0};
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0)
        record_decode(&why_reply_type, reply->body.data, reply->body.len, false, &items, &err);
    on_answer(arg, &err, &items);
}

void egress_why_want(struct store *store, const struct service *service,
                     struct egress_blocked_request *wanted)
{
    cleanup_egress_rules struct egress_rules rules;
    egress_rules_init(&rules, store, service->stack, &service->spec, false);
    if (egress_rules_restrict(&rules))
        LIST_ADD(wanted->services) = str_printf("%s.%s", service->stack, service->name);
}

void egress_why_reply(struct api_call *c, const struct egress_blocked_request *wanted,
                      struct why_reply *reply)
{
    struct daemon *d = c->daemon;
    cleanup_buf struct buf body = BUF_INIT;
    struct node *nodes = NULL;
    size_t n = 0;
    if (wanted->services_n > 0 && !d->stopping)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    struct gathering *g = mem_alloc(1, sizeof(*g));
    *g = (struct gathering){.call = c,
                            .reply = *reply,
                            .questions = mem_alloc(n + 1, sizeof(*g->questions)),
                            .waiting = 1};
    *reply = (struct why_reply){0};
    record_encode(&egress_blocked_request_type, wanted, &body);
    const struct call call = {.verb = (char *)(uintptr_t) "egress.blocked",
                              .body = {(unsigned char *)body.data, body.len}};
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].witness || nodes[i].status != NODE_UP)
            continue;
        struct question *q = &g->questions[g->questions_n++];
        q->gathering = g;
        str_fill(q->node, sizeof(q->node), nodes[i].name);
        g->waiting++;
        if (nodes[i].id == d->id)
            survey_node(d, wanted, on_answer, q);
        else
            forward_call(d->reach->forward, nodes[i].id, &call, WAIT_MS, on_reply, q);
    }
    record_free_list(&node_type, nodes, n);
    count_answer(g);
}
