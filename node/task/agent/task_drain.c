/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/task_drain.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/network/open_requests.h"
#include "node/task/reconcile.h"
#include "runtime/net/tcp_connections.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

enum {
    LEVEL_ANSWERS = 10,  /* nodes below it ignore the question */
    ANSWER_MS = 3000,    /* a node that is silent for so long counts as down */
    SENDING_MS = 15000,  /* the limit for a node that answers, but is slow to stop sending */
    FOLLOWERS_MS = 3000, /* Traefik applies changes at most every two seconds */
    POLL_MIN_MS = 20,
    POLL_MAX_MS = 200,
    REPORT_AFTER_MS = 1000, /* a shorter wait is not worth a change of the state */
};

/* A node that may send to the task. */
struct sender {
    int64_t id;
    int64_t until_ms; /* boot time until which its next answer is waited for */
    bool stopped;     /* it sends nothing new */
    int64_t requests;
};

struct drain {
    int64_t began_ms;
    int64_t index;
    int64_t fixed_ms,
        fixed_until_ms;         /* the service's drain time, and its end once it has started */
    int64_t followers_until_ms; /* until then a proxy that follows Docker's events may still send */
    struct sender *senders;
    size_t senders_n;
    uint8_t stream_ports[(UINT16_MAX + 1) / 8];
    struct open_requests open;
    bool blind; /* the task's connections cannot be seen */
    bool over, reported;

    /* The job's, while it runs. */
    struct tcp_connection *connections;
    size_t connections_n;
    struct err err;
};

/* --- questions and answers ------------------------------------------------------------------- */

static void send_message(struct daemon *d, int64_t to, const struct drain_message *message)
{
    cleanup_buf struct buf data = BUF_INIT;
    record_encode(&drain_message_type, message, &data);
    if (to == d->id)
        task_drain_on_message(d, to, data.data, data.len);
    else /* a lost one is asked again */
        bus_send(d->bus, to, BUS_DRAIN, false, data.data, data.len);
}

static void on_question(struct daemon *d, int64_t from, const struct drain_message *question)
{
    cleanup_of(drain_message) struct drain_message answer = {.is_answer = true,
                                                             .task_id = question->task_id};
    answer.sending = netsync_applied_index(d->task->netsync) < question->index ||
                     !d->task->ask_ingress(d, question, &answer);
    answer.has_followers = d->task->event_followers > 0;
    send_message(d, from, &answer);
}

bool task_drain_hands_over(struct store *store, const struct task *task)
{
    cleanup_of(service) struct service service = {0};
    struct task *tasks;
    size_t n;
    bool found = false;
    if (task->state != TASK_RUNNING || task_serving_takes_requests(task) ||
        store_get(store, TABLE_SERVICE, task->service_id, &service) < 0 || service.removed ||
        service.stopped)
        return false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service.id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= task_serving_takes_requests(&tasks[i]);
    record_free_list(&task_type, tasks, n);
    return found;
}

static void on_answer(const struct agent_view *a, int64_t from, const struct drain_message *answer)
{
    struct drain *drain = a->drain;
    const int64_t now = clock_boot_ms();
    for (size_t i = 0; i < drain->senders_n; i++) {
        struct sender *sender = &drain->senders[i];
        if (sender->id != from)
            continue;
        if (!answer->sending && !sender->stopped && answer->has_followers &&
            task_drain_hands_over(a->daemon->store, &a->task))
            drain->followers_until_ms = now + FOLLOWERS_MS;
        if (!answer->sending)
            *sender = (struct sender){from, now + ANSWER_MS, true, answer->requests};
        else if (now + ANSWER_MS <= drain->began_ms + SENDING_MS)
            sender->until_ms = now + ANSWER_MS;
    }
    for (size_t i = 0; i + 1 < answer->stream_ports.len; i += 2) {
        const unsigned port =
            (unsigned)answer->stream_ports.data[i] << 8 | answer->stream_ports.data[i + 1];
        drain->stream_ports[port / 8] |= (uint8_t)(1U << port % 8);
    }
}

void task_drain_on_message(struct daemon *d, int64_t from, const void *data, size_t len)
{
    cleanup_of(drain_message) struct drain_message message = {0};
    struct err err;
    if (d->witness || d->stopping ||
        record_decode(&drain_message_type, data, len, false, &message, &err) < 0)
        return;
    if (!message.is_answer) {
        on_question(d, from, &message);
        return;
    }
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next)
        if (a->task_id == message.task_id && a->drain)
            on_answer(a, from, &message);
}

/* Ask those whose answer is not final. Returns true if all have stopped sending. */
static bool ask_senders(const struct agent_view *a, int64_t now)
{
    const struct drain_message question = {.task_id = a->task_id, .index = a->drain->index};
    bool stopped = true;
    for (size_t i = 0; i < a->drain->senders_n; i++) {
        struct sender *sender = &a->drain->senders[i];
        if (!sender->stopped || sender->requests > 0)
            send_message(a->daemon, sender->id, &question);
        if (now >= sender->until_ms)
            *sender = (struct sender){.id = sender->id, .stopped = true};
        stopped &= sender->stopped;
    }
    return stopped && now >= a->drain->followers_until_ms;
}

/* --- how long it may take --------------------------------------------------------------------- */

static bool keeps_its_tasks(struct store *store, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(store, TABLE_NODE, node_id, &node) == 0 && node.status == NODE_UP &&
           node.availability != AVAILABLE_DRAIN;
}

/* True if every slot of @service is served and can stay so. That of @old may be waiting for it. */
static bool serves_without(struct store *store, const struct service *service,
                           const struct task *old)
{
    int64_t serving = 0, waiting = 0;
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        if (t->move_to != 0 || !keeps_its_tasks(store, t->node_id))
            continue;
        serving += t->desired == DESIRED_RUN && task_is_healthy(t);
        waiting += t->desired == DESIRED_READY && t->slot == old->slot;
    }
    record_free_list(&task_type, tasks, n);
    return serving > 0 && serving + waiting >= service->spec.replicas;
}

/* True if Wherry removes the task unasked, and nothing waits for that. A slot gets no further task
 * until this one is over. A task in another's network is judged by that one. */
static bool may_take_long(const struct agent_view *a)
{
    struct store *store = a->daemon->store;
    const struct agent_view *host = agent_view_host(a);
    const struct task *task = host ? &host->task : &a->task;
    cleanup_of(service) struct service service = {0};
    if (a->row_gone || a->halted || a->stop.verdict != GATE_GO || task->desired != DESIRED_END ||
        store_get(store, TABLE_SERVICE, task->service_id, &service) < 0 || service.removed ||
        service.stopped || task_standing_is_outdated(&service, task) ||
        !keeps_its_tasks(store, task->node_id))
        return false;
    if (task->slot > service.spec.replicas)
        return service.spec.autoscale.max > 0;
    return task->move_is_optional && serves_without(store, &service, task);
}

static int drain_limit_ms(const struct drain *drain)
{
    return drain->open.is_patient ? DRAIN_PATIENT_MS : OPEN_REQUEST_MS;
}

/* --- the task's connections ------------------------------------------------------------------ */

static void poll_later(struct agent *a, int64_t now)
{
    const int64_t delay = POLL_MIN_MS + (now - a->view.drain->began_ms) / 4;
    a->view.due_ms = now + (delay < POLL_MAX_MS ? delay : POLL_MAX_MS);
}

static void decide(struct agent *a, size_t busy_connections)
{
    struct drain *drain = a->view.drain;
    const int64_t now = clock_boot_ms(), elapsed = now - drain->began_ms;
    bool busy = busy_connections > 0;
    for (size_t i = 0; i < drain->senders_n; i++)
        busy |= drain->senders[i].requests > 0;
    drain->over = !busy && (!drain->blind || elapsed >= DRAIN_BLIND_MS);
    if (!drain->over)
        poll_later(a, now);
    if (busy && !drain->reported && elapsed >= REPORT_AFTER_MS) {
        cleanup_free char *text =
            str_printf("finishing its requests, for up to %ds", drain_limit_ms(drain) / 1000);
        drain->reported = true;
        log_info("node", "%s: %s", a->view.id, text);
        agent_say(a, TASK_RUNNING, REASON_STOPPING, text);
    }
}

static void read_connections(void *arg)
{
    const struct agent *a = arg;
    struct drain *drain = a->view.drain;
    drain->connections_n = 0;
    tcp_connections_read(a->view.netns, &drain->connections, &drain->connections_n, &drain->err);
}

static void on_connections(void *arg)
{
    struct agent *a = arg;
    struct drain *drain = a->view.drain;
    cleanup_free struct tcp_connection *connections = steal(&drain->connections);
    size_t n = 0;
    if (a->view.daemon->stopping)
        return;
    if (drain->err.code != 0) {
        log_warn("node", "%s: cannot list its connections: %s", a->view.id, drain->err.msg);
        drain->blind = true;
    }
    for (size_t i = 0; i < drain->connections_n; i++) {
        const uint16_t port = connections[i].client_port;
        if (!(drain->stream_ports[port / 8] & 1U << port % 8))
            connections[n++] = connections[i];
    }
    decide(a,
           open_requests_update(&drain->open, connections, n, clock_boot_ms() - drain->began_ms));
}

/* --- for the agent --------------------------------------------------------------------------- */

void task_drain_begin(struct agent *a)
{
    struct drain *drain = a->view.drain = mem_alloc(1, sizeof(*drain));
    struct node *nodes;
    size_t n;
    drain->began_ms = clock_boot_ms();
    drain->index = a->view.task.modified_index;
    drain->fixed_ms = a->view.spec.drain_ms;
    drain->blind = a->view.spec.options.network_host || vm_options_are_set(&a->view.spec.options);
    store_list(a->view.daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        const int64_t patience = (nodes[i].level >= LEVEL_ANSWERS ? ANSWER_MS : DRAIN_BLIND_MS) +
                                 bus_link(a->view.daemon->bus, nodes[i].id).slack_ms;
        if (!nodes[i].witness && nodes[i].status == NODE_UP)
            LIST_ADD(drain->senders) =
                (struct sender){.id = nodes[i].id, .until_ms = drain->began_ms + patience};
    }
    record_free_list(&node_type, nodes, n);
}

static bool step_fixed(struct agent *a, int64_t now)
{
    struct drain *drain = a->view.drain;
    if (!drain->fixed_until_ms && !ask_senders(&a->view, now)) {
        poll_later(a, now);
        return false;
    }
    if (!drain->fixed_until_ms)
        a->view.due_ms = drain->fixed_until_ms = now + drain->fixed_ms;
    return now >= drain->fixed_until_ms;
}

bool task_drain_step(struct agent *a)
{
    const struct drain *drain = a->view.drain;
    const int64_t now = clock_boot_ms();
    if (!drain)
        return true;
    if (drain->fixed_ms > 0)
        return step_fixed(a, now);
    a->view.drain->open.is_patient = may_take_long(&a->view);
    if (!drain->over && now - drain->began_ms >= drain_limit_ms(drain)) {
        log_info("node", "%s: stopping it with requests under way, after %" PRId64 "s", a->view.id,
                 (now - drain->began_ms) / 1000);
        a->view.drain->over = true;
    }
    if (drain->over)
        return true;
    if (!ask_senders(&a->view, now)) {
        poll_later(a, now);
    } else if (a->health.view.status == HEALTH_UNHEALTHY) { /* it may never respond */
        a->view.drain->over = true;
    } else if (drain->blind) {
        decide(a, 0);
    } else {
        agent_run_job(a, POOL_GENERAL, read_connections, on_connections, a);
    }
    return drain->over;
}

void task_drain_release(struct agent *a)
{
    if (!a->view.drain)
        return;
    open_requests_release(&a->view.drain->open);
    free(a->view.drain->senders);
    free(steal(&a->view.drain));
}
