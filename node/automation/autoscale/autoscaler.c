/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/autoscale/autoscaler.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "node/automation/autoscale/load_meter.h"
#include "node/cluster/member/controller_propose.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "store/quota/quota_demand.h"

#include <sys/param.h>

enum {
    SOON_MS = 1000,
    ANSWER_MS = 2000,
};

struct watched {
    int64_t service_id;
    int64_t revision;
    struct autoscale_input input;
    struct load_meter meter;
    struct autoscale_history history;
    struct autoscale_decision decision; /* the latest */
    int64_t due_ms;
    bool asked; /* in this round */
};

struct autoscaler {
    struct daemon *daemon;
    struct controller *controller;
    bool stale;      /* the state has changed since @services and @nodes were read */
    bool new_leader; /* their samples are from an earlier term */
    size_t waiting;  /* answers and proposals of this round; the lists stay as they are meanwhile */
    struct watched **services;
    size_t services_n;
    struct load_node *nodes;
    size_t nodes_n;
};

/* A question on its way. */
struct asking {
    struct autoscaler *autoscaler;
    struct load_node *node;
};

/* --- what is watched -------------------------------------------------------------------------- */

static void forget_all(struct autoscaler *a)
{
    for (size_t i = 0; i < a->services_n; i++) {
        if (a->services[i])
            load_meter_release(&a->services[i]->meter);
        free(a->services[i]);
    }
    for (size_t i = 0; i < a->nodes_n; i++)
        record_release(&load_reading_type, &a->nodes[i].reading);
    free(steal(&a->services));
    free(steal(&a->nodes));
    a->services_n = a->nodes_n = 0;
}

/* Take the service out of a->services, or make a new one. */
static struct watched *take_watched(struct autoscaler *a, int64_t service_id)
{
    for (size_t i = 0; i < a->services_n; i++)
        if (a->services[i] && a->services[i]->service_id == service_id)
            return steal(&a->services[i]);
    struct watched *w = mem_alloc(1, sizeof(*w));
    w->service_id = service_id;
    return w;
}

static void read_service(struct daemon *d, const struct service *s, struct watched *w)
{
    struct task *tasks;
    size_t n;
    if (w->revision != s->revision)
        memset(&w->history, 0, sizeof(w->history));
    w->revision = s->revision;
    w->input = (struct autoscale_input){
        .settings = s->spec.autoscale,
        .cpu_limit_milli = s->spec.limits.cpu_milli,
        .count = s->spec.replicas,
        .updating = s->rollout != ROLLOUT_NONE && s->rollout != ROLLOUT_DONE &&
                    s->rollout != ROLLOUT_ROLLED_BACK,
        .problem = s->autoscale.problem,
        .quota_max = w->input.quota_max,
    };
    w->meter.stops_to_sleep = s->spec.sleep.after_ms > 0 && s->spec.sleep.mode == SLEEP_STOP;
    store_list(d->store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &n);
    load_meter_set_tasks(&w->meter, tasks, n, clock_boot_ms(), daemon_now_ms(d));
    record_free_list(&task_type, tasks, n);
}

static void read_nodes(struct autoscaler *a)
{
    struct node *nodes;
    size_t n;
    store_list(a->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    a->nodes = mem_alloc(n, sizeof(*a->nodes));
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].witness || nodes[i].status != NODE_UP)
            continue;
        struct load_node *node = &a->nodes[a->nodes_n++];
        node->id = nodes[i].id;
        str_fill(node->name, sizeof(node->name), str_or_empty(nodes[i].name));
    }
    record_free_list(&node_type, nodes, n);
}

static void read_state(struct autoscaler *a)
{
    struct service *rows;
    struct watched **list = NULL;
    size_t rows_n, n = 0;
    store_list(a->daemon->store, TABLE_SERVICE, BY_NONE, 0, &rows, &rows_n);
    for (size_t i = 0; i < rows_n; i++) {
        if (rows[i].spec.autoscale.max == 0 || rows[i].removed || rows[i].stopped)
            continue;
        struct watched *w = take_watched(a, rows[i].id);
        read_service(a->daemon, &rows[i], w);
        ARRAY_ADD(list, n) = w;
    }
    record_free_list(&service_type, rows, rows_n);
    forget_all(a);
    a->services = list;
    a->services_n = n;
    if (n > 0)
        read_nodes(a);
    a->stale = false;
}

static int64_t shortest_period_ms(const struct autoscaler *a)
{
    int64_t ms = AUTOSCALE_PERIOD_MAX_MS;
    for (size_t i = 0; i < a->services_n; i++)
        ms = MIN(ms, autoscale_period_ms(&a->services[i]->input.settings));
    return ms;
}

/* --- a round ---------------------------------------------------------------------------------- */

static void end_round(struct autoscaler *a)
{
    if (--a->waiting == 0)
        controller_tick(a->controller, shortest_period_ms(a));
}

static void on_proposed(void *arg, const struct change_result *result)
{
    const int code = result->err.code;
    if (code != 0 && code != ERR_CONFLICT && code != ERR_NOTLEADER)
        log_warn("autoscale", "%s", result->err.msg);
    end_round(arg);
}

static int64_t quota_max(struct store *store, const struct watched *w)
{
    cleanup_of(service) struct service service = {0};
    if (store_get(store, TABLE_SERVICE, w->service_id, &service) < 0)
        return 0;
    const int64_t left = quota_tasks_left(store, &service, NULL);
    return left >= w->input.settings.max ? 0 : service.spec.replicas + MAX(left, 0);
}

static void decide(struct autoscaler *a, struct watched *w, int64_t now_ms)
{
    const struct autoscale_sample sample =
        load_meter_sample(&w->meter, &w->input.settings, a->nodes, a->nodes_n, now_ms);
    /* Adding up a quota reads all of its services, so that is done only when it matters. */
    const bool grows = autoscale_need(&w->input, &sample) > w->input.count;
    w->input.quota_max = grows ? quota_max(a->daemon->store, w) : 0;
    const struct autoscale_decision d = autoscale_decide(&w->input, &sample, &w->history);
    w->decision = d;
    if (d.count == w->input.count && d.problem == w->input.problem)
        return;
    cleanup_buf struct buf cause = BUF_INIT;
    autoscale_explain_decision(&w->input, &d, &cause);
    const struct change_autoscale change = {
        .service_id = w->service_id,
        .revision = w->revision,
        .from = w->input.count,
        .to = d.count,
        .cause = cause.data,
        .problem = d.problem,
        .detail = d.problem == AUTOSCALE_UNMEASURED ? w->meter.missing : cause.data,
    };
    a->waiting++;
    controller_propose_by(a->controller, AUTHOR_AUTOSCALER, CHANGE_AUTOSCALE, &change, on_proposed,
                          a);
}

static void count_answer(struct autoscaler *a)
{
    const int64_t now_ms = clock_boot_ms();
    if (a->waiting == 1 && !a->daemon->stopping && !a->new_leader)
        for (size_t i = 0; i < a->services_n; i++)
            if (a->services[i]->asked)
                decide(a, a->services[i], now_ms);
    end_round(a);
}

static void on_reading(void *arg, const struct load_reading *reading)
{
    cleanup_free struct asking *asking = arg;
    record_copy(&load_reading_type, reading, &asking->node->reading);
    count_answer(asking->autoscaler);
}

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    cleanup_of(load_reading) struct load_reading reading = {0};
    struct err ignored = {0};
    if (err->code == 0 && reply_get_err(reply, &ignored) == 0)
        record_decode(&load_reading_type, reply->body.data, reply->body.len, false, &reading,
                      &ignored);
    on_reading(arg, &reading);
}

static void ask_node(struct autoscaler *a, struct load_node *node)
{
    struct daemon *d = a->daemon;
    record_release(&load_reading_type, &node->reading);
    for (size_t i = 0; i < a->services_n; i++)
        if (a->services[i]->asked)
            load_meter_ask(&a->services[i]->meter, &a->services[i]->input.settings, node);
    cleanup_of(load_reading) struct load_reading question = node->reading;
    node->reading = (struct load_reading){0};
    if (question.cpu_n + question.requests_n == 0)
        return;
    load_reading_sort(&question);
    struct asking *asking = mem_alloc(1, sizeof(*asking));
    *asking = (struct asking){a, node};
    a->waiting++;
    if (node->id == d->id) {
        load_reading_take(d, &question, on_reading, asking);
        return;
    }
    cleanup_buf struct buf body = BUF_INIT;
    record_encode(&load_reading_type, &question, &body);
    const struct call call = {.verb = (char[]){LOAD_METHOD},
                              .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, node->id, &call, ANSWER_MS, on_reply, asking);
}

static void step(void *self)
{
    struct autoscaler *a = self;
    const bool leads = consensus_is_ready(a->daemon->consensus);
    if (a->new_leader || !leads)
        forget_all(a);
    if (leads && (a->stale || a->new_leader))
        read_state(a);
    a->new_leader = !leads;
    if (a->services_n == 0)
        return;
    const int64_t now_ms = clock_boot_ms(), slack_ms = shortest_period_ms(a) / 2;
    for (size_t i = 0; i < a->services_n; i++) {
        struct watched *w = a->services[i];
        const int64_t period_ms = autoscale_period_ms(&w->input.settings);
        w->asked = now_ms + slack_ms >= w->due_ms;
        if (w->asked)
            w->due_ms = MAX(w->due_ms, now_ms - slack_ms) + period_ms;
    }
    a->waiting = 1;
    for (size_t i = 0; i < a->nodes_n; i++)
        ask_node(a, &a->nodes[i]);
    count_answer(a);
}

/* --- from outside ----------------------------------------------------------------------------- */

static void wake(struct autoscaler *a)
{
    if (a->waiting == 0 && controller_due_in_ms(a->controller) < 0 && a->daemon->leads)
        controller_tick(a->controller, SOON_MS);
}

static void on_change(void *self, uint64_t tables)
{
    struct autoscaler *a = self;
    a->stale = true;
    if (tables & TABLE_BIT(TABLE_SERVICE))
        wake(a);
}

static void on_leader(void *self)
{
    struct autoscaler *a = self;
    a->new_leader = true;
    wake(a);
}

bool autoscaler_describe(const struct autoscaler *a, int64_t service_id, struct buf *out)
{
    for (size_t i = 0; a && !a->new_leader && i < a->services_n; i++) {
        const struct watched *w = a->services[i];
        if (w->service_id != service_id || w->history.recent_n < 2)
            continue;
        autoscale_explain_load(&w->input, &w->decision.basis, out);
        if (w->decision.basis.quality == SAMPLE_MISSING)
            buf_printf(out, ", or more: %s", w->meter.missing);
        buf_puts(out, "; ");
        autoscale_explain_outlook(&w->input, &w->decision, &w->history, out);
        return true;
    }
    return false;
}

static void release(void *self)
{
    struct autoscaler *a = self;
    forget_all(a);
    free(a);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_YIELDS,
    .tables = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NODE),
    .step = step,
    .on_change = on_change,
    .on_leader = on_leader,
    .release = release,
};

void autoscaler_start(struct daemon *d)
{
    struct autoscaler *a = d->autoscaler = mem_alloc(1, sizeof(*a));
    a->daemon = d;
    a->controller = controller_new(d, &ops, a);
    on_leader(a);
}
