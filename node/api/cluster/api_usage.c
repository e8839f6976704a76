/* SPDX-License-Identifier: Apache-2.0 */
/* usage.history, which adds up what all nodes have recorded, and usage.list, which asks one. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/monitor/usage/usage_chart.h"
#include "node/monitor/usage/usage_marks.h"
#include "node/monitor/usage/usage_recorder.h"
#include "store/level.h"

enum {
    USAGE_HISTORY_LEVEL = 12,
    USAGE_ANSWER_MS = 5000,
    LISTED_STEPS = 360,
    LISTED_DAY_STEP_MS = 4 * USAGE_MINUTE_MS,
};

/* A call that waits for what nodes have recorded. */
struct inquiry {
    struct api_call *call;
    char *name; /* a stack or service; "": everything */
    struct usage_choice choice;
    struct usage_block block;
    struct usage_history_reply reply;
    size_t waiting;
    int64_t since_ms; /* of usage.list */
};

static bool is_part_of(const char *name, const char *whole)
{
    return str_starts(name, whole) && (!name[strlen(whole)] || name[strlen(whole)] == '.');
}

/* A stack's deploys also concern each of its services. Lines are chosen by size later, so those of
 * other stacks must go before that. */
static bool wants_usage_of(const void *arg, const char *name)
{
    const struct inquiry *q = arg;
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    if (!*name)
        return !*q->name;
    return caller_sees(&q->call->caller, stack) &&
           (!*q->name || is_part_of(name, q->name) || is_part_of(q->name, name));
}

static struct inquiry *inquiry_new(struct api_call *c, const char *name)
{
    struct inquiry *q = mem_alloc(1, sizeof(*q));
    *q = (struct inquiry){c, str_copy(str_or_empty(name)),
                          .choice = {.wants = wants_usage_of, .arg = q}};
    return q;
}

static void inquiry_free(struct inquiry *q)
{
    record_release(&usage_block_type, &q->block);
    record_release(&usage_history_reply_type, &q->reply);
    free(q->name);
    free(q);
}

static bool refuse_while_stopping(struct api_call *c)
{
    if (c->daemon->stopping)
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
    return c->daemon->stopping;
}

/* --- usage.history ---------------------------------------------------------------------------- */

struct asked_node {
    struct inquiry *inquiry;
    char *name;
};

/* What has been removed may still have a history. */
static bool is_name_unknown(const struct inquiry *q)
{
    struct daemon *d = q->call->daemon;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(service) struct service service = {0};
    return *q->name && q->block.series_n == 0 && !d->stopping &&
           store_find(d->store, TABLE_STACK, q->name, &stack) < 0 &&
           store_find(d->store, TABLE_SERVICE, q->name, &service) < 0;
}

static void count_node(struct inquiry *q)
{
    if (--q->waiting > 0)
        return;
    usage_chart_describe(&q->block, daemon_now_ms(q->call->daemon), &q->reply);
    if (is_name_unknown(q))
        api_fail_reason(q->call, ERR_NOTFOUND, REASON_NO_SUCH_STACK_OR_SERVICE, q->name,
                        "no such stack or service: %.130s (see 'wherry ls')", q->name);
    else
        api_reply(q->call, &q->reply);
    inquiry_free(q);
}

static void warn_of_node(struct inquiry *q, const char *node, const char *why)
{
    LIST_ADD(q->reply.warnings) = str_printf("what node %s has recorded is missing: %s", node, why);
}

static void on_own_block(void *arg, const struct usage_block *block)
{
    struct inquiry *q = arg;
    usage_block_add(&q->block, block, &(struct usage_choice){0});
    count_node(q);
}

static void on_node_block(void *arg, const struct err *failed, const struct reply *reply)
{
    cleanup_free struct asked_node *asked = arg;
    cleanup_free char *node = asked->name;
    cleanup_of(usage_history_reply) struct usage_history_reply theirs = {0};
    cleanup_of(usage_block) struct usage_block block = {0};
    struct inquiry *q = asked->inquiry;
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0 &&
        record_decode(&usage_history_reply_type, reply->body.data, reply->body.len, false, &theirs,
                      &err) == 0 &&
        usage_block_decode(theirs.block.data, theirs.block.len, &block, &err) == 0)
        usage_block_add(&q->block, &block, &q->choice);
    else
        warn_of_node(q, node, err.msg);
    count_node(q);
}

static void ask_node(struct inquiry *q, const struct node *node)
{
    struct daemon *d = q->call->daemon;
    const struct usage_history_request request = {.name = q->name,
                                                  .since_ms = q->block.start_ms,
                                                  .steps = q->block.steps,
                                                  .step_ms = q->block.step_ms};
    if (node->id == d->id) {
        q->waiting++;
        usage_recorder_query(d, &q->block, &q->choice, on_own_block, q);
    } else if (node->status != NODE_UP) {
        warn_of_node(q, node->name, "it is down");
    } else if (level_of(node->level) < USAGE_HISTORY_LEVEL) {
        warn_of_node(q, node->name, "it runs an older version");
    } else {
        q->waiting++;
        call_also_ask(
            q->call, node->id, &request, USAGE_ANSWER_MS, on_node_block,
            mem_copy(&(struct asked_node){q, str_copy(node->name)}, sizeof(struct asked_node)));
    }
}

static void on_block_for_node(void *arg, const struct usage_block *block)
{
    struct inquiry *q = arg;
    cleanup_buf struct buf bytes = BUF_INIT;
    record_encode(&usage_block_type, block, &bytes);
    api_reply(q->call,
              &(struct usage_history_reply){.block = {(unsigned char *)bytes.data, bytes.len}});
    inquiry_free(q);
}

static void answer_node(struct api_call *c, const struct usage_history_request *r)
{
    if (r->step_ms <= 0 || r->step_ms > USAGE_DAY_MS || r->step_ms % USAGE_SAMPLE_MS != 0 ||
        r->steps <= 0 || r->steps > USAGE_STEPS_MAX || r->since_ms < 0 ||
        r->since_ms > INT64_MAX / 2) {
        api_fail_with(c, ERR_INVALID, "invalid steps");
        return;
    }
    struct inquiry *q = inquiry_new(c, r->name);
    q->block = usage_block_new(r->since_ms, r->step_ms, r->steps);
    usage_recorder_query(c->daemon, &q->block, &q->choice, on_block_for_node, q);
}

static void add_deploy_mark(void *arg, const struct usage_mark *mark)
{
    usage_block_add_mark(arg, mark);
}

/* A deploy that has placed no task is marked on no node. */
static void add_what_state_knows(struct inquiry *q)
{
    struct store *store = q->call->daemon->store;
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(q->name, "."), q->name);
    if (*stack)
        usage_marks_of_stack(store, stack, add_deploy_mark, &q->block);
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) == 0 && cluster.no_usage_history)
        LIST_ADD(q->reply.warnings) =
            str_copy("usage is recorded only while somebody looks, and is "
                     "not saved; to keep it, an admin can run "
                     "'wherry cluster set usage_history=on'");
}

void api_usage_history(struct api_call *c, const void *request)
{
    const struct usage_history_request *r = request;
    cleanup_of(node) struct node only = {0};
    struct daemon *d = c->daemon;
    struct usage_block grid;
    struct node *nodes;
    struct err err;
    size_t n;
    if (refuse_while_stopping(c))
        return;
    if (c->from != 0) {
        answer_node(c, r);
        return;
    }
    if (*str_or_empty(r->node) && store_find(d->store, TABLE_NODE, r->node, &only) < 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NODE, r->node,
                        "no such node: %.63s (see 'wherry node ls')", r->node);
        return;
    }
    if (usage_chart_init(r, daemon_now_ms(d), &grid, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct inquiry *q = inquiry_new(c, r->name);
    q->block = grid;
    q->waiting = 1;
    add_what_state_knows(q);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (only.id ? nodes[i].id == only.id : !nodes[i].witness || !*q->name)
            ask_node(q, &nodes[i]);
    record_free_list(&node_type, nodes, n);
    count_node(q);
}

/* --- usage.list ------------------------------------------------------------------------------- */

static void add_point(struct usage_point *sum, const struct usage_point *point)
{
    sum->cpu_micro += point->cpu_micro;
    sum->memory_bytes += point->memory_bytes;
    sum->rx_bytes += point->rx_bytes;
    sum->tx_bytes += point->tx_bytes;
    sum->disk_bytes += point->disk_bytes;
    sum->load_milli += point->load_milli;
    sum->restarts += point->restarts;
}

static void list_points(const struct inquiry *q, const struct usage_block *block,
                        struct usage_reply *reply)
{
    const int64_t now_ms = daemon_now_ms(q->call->daemon);
    for (int64_t step = 0; step < block->steps; step++) {
        struct usage_point sum = {.at_ms = block->start_ms + step * block->step_ms}, point;
        bool has_any = false;
        for (size_t i = 0; i < block->series_n && sum.at_ms >= q->since_ms; i++) {
            if (block->series[i].kind != (*q->name ? USAGE_SERVICE : USAGE_NODE) ||
                !usage_block_point(block, &block->series[i], step, now_ms, &point))
                continue;
            add_point(&sum, &point);
            has_any = true;
        }
        if (has_any)
            LIST_ADD(reply->points) = sum;
    }
}

static void on_block_to_list(void *arg, const struct usage_block *block)
{
    struct inquiry *q = arg;
    cleanup_of(usage_reply) struct usage_reply reply = {.step_ms = block->step_ms};
    list_points(q, block, &reply);
    usage_recorder_describe_now(q->call->daemon, &q->choice, &reply);
    api_reply(q->call, &reply);
    inquiry_free(q);
}

void api_usage_list(struct api_call *c, const void *request)
{
    const struct usage_request *r = request;
    const int64_t step_ms = r->day ? LISTED_DAY_STEP_MS : USAGE_SAMPLE_MS;
    if (call_elsewhere(c, r->node, r, 0) || refuse_while_stopping(c))
        return;
    if (r->since_ms < 0) {
        struct usage_reply reply = {.step_ms = step_ms};
        usage_recorder_describe_now(c->daemon, NULL, &reply);
        api_reply(c, &reply);
        return;
    }
    struct inquiry *q = inquiry_new(c, r->name);
    const int64_t last = daemon_now_ms(c->daemon) / step_ms;
    q->since_ms = r->since_ms;
    q->block = usage_block_new((last >= LISTED_STEPS ? last - LISTED_STEPS + 1 : 0) * step_ms,
                               step_ms, LISTED_STEPS);
    usage_recorder_query(c->daemon, &q->block, &q->choice, on_block_to_list, q);
}
