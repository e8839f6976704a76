/* SPDX-License-Identifier: Apache-2.0 */
/* `docker stats`. Dashboards keep a stream open for every container, so the streams about one node
 * share a sampler: a forked request (docker_request_fork()) that polls once a second. */
#include "node/frontend/docker/common/docker_stream.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_internal.h"

enum {
    SAMPLE_MS = 1000,
    TOGETHER_MIN = 8, /* from so many streams on, one call asks for all containers of the node */
};

struct watcher {
    struct docker_request *sampler; /* NULL until the stream has begun */
    bool stream, one_shot;
    bool asked, full;
    int64_t cpus;
    int64_t sampled_ms; /* 0: not yet */
    char *before;       /* the last cpu_stats */
};

struct sampler {
    char *node;
    bool asked;
};

static void release_watcher(struct docker_request *q)
{
    struct watcher *w = q->state;
    free(w->before);
}

static struct docker_request *next_watcher(const struct docker_request *fork,
                                           struct docker_request *q)
{
    do
        q = docker_stream_next_of(fork, q, release_watcher);
    while (q && ((const struct watcher *)q->state)->sampler != fork);
    return q;
}

/* Streams are left when the token that they share with it has ended. */
static void release_sampler(struct docker_request *fork)
{
    struct sampler *s = fork->state;
    for (struct docker_request *q = NULL; (q = next_watcher(fork, q));)
        docker_request_after(q, 0, 0, docker_request_abort);
    free(s->node);
}

#define NUMBER(key) "\"" key "\":%" PRId64

/* Clients divide by the growth of system_cpu_usage: the time of all processors, idle or not. */
static char *cpu_text(const struct container_usage *u, int64_t cpus)
{
    /* clang-format off */
    return str_printf(
        "{\"cpu_usage\":{" NUMBER("total_usage") "," NUMBER("usage_in_kernelmode") ","
        NUMBER("usage_in_usermode") "},\"system_cpu_usage\":%" PRIu64 "," NUMBER("online_cpus") ","
        "\"throttling_data\":{" NUMBER("periods") "," NUMBER("throttled_periods") ","
        NUMBER("throttled_time") "}}",
        u->cpu_ns, u->cpu_system_ns, u->cpu_user_ns, (uint64_t)u->time_ns * (uint64_t)cpus, cpus,
        u->periods, u->throttled_periods, u->throttled_ns);
    /* clang-format on */
}

static void put_counters(const struct container_usage *u, struct buf *out)
{
    int64_t limit = u->memory_limit_bytes ? u->memory_limit_bytes : u->machine_memory_bytes;
    int64_t inactive = u->memory_bytes - u->memory_working_bytes;
    /* clang-format off */
    buf_printf(out,
        "\"pids_stats\":{" NUMBER("current") "," NUMBER("limit") "},"
        "\"memory_stats\":{" NUMBER("usage") "," NUMBER("max_usage") "," NUMBER("limit") ","
        "\"stats\":{" NUMBER("file") "," NUMBER("cache") "," NUMBER("anon") "," NUMBER("rss") ","
        NUMBER("active_file") "," NUMBER("inactive_file") "}},"
        "\"blkio_stats\":{\"io_service_bytes_recursive\":["
        "{\"major\":0,\"minor\":0,\"op\":\"read\"," NUMBER("value") "},"
        "{\"major\":0,\"minor\":0,\"op\":\"write\"," NUMBER("value") "}]}",
        u->pids, u->pids_limit, u->memory_bytes, u->memory_peak_bytes, limit, u->memory_file_bytes,
        u->memory_file_bytes, u->memory_anon_bytes, u->memory_anon_bytes,
        u->memory_file_bytes > inactive ? u->memory_file_bytes - inactive : 0, inactive,
        u->read_bytes, u->write_bytes);
    if (u->network_known)
        buf_printf(out,
            ",\"networks\":{\"eth0\":{"
            NUMBER("rx_bytes") "," NUMBER("rx_packets") "," NUMBER("rx_dropped") ","
            NUMBER("tx_bytes") "," NUMBER("tx_packets") "," NUMBER("tx_dropped") ","
            NUMBER("rx_errors") "," NUMBER("tx_errors") "}}",
            u->rx_bytes, u->rx_packets, u->rx_dropped, u->tx_bytes, u->tx_packets, u->tx_dropped,
            u->rx_errors, u->tx_errors);
    /* clang-format on */
}

/* Printed, since a tree of JSON would cost more than the sample. @u is NULL if it does not run. */
static void put_sample(struct docker_request *q, const struct container_usage *u, struct buf *out)
{
    static const struct container_usage none;
    struct watcher *w = q->state;
    char now[40], earlier[40] = "0001-01-01T00:00:00Z";
    cleanup_free char *name = str_printf("/%s", q->container->name);
    cleanup_free char *before = w->before ? w->before : cpu_text(&none, 0);
    if (w->sampled_ms)
        clock_format(w->sampled_ms, earlier, sizeof(earlier));
    w->sampled_ms = clock_wall_ms();
    w->before = cpu_text(u ? u : &none, w->cpus);
    clock_format(w->sampled_ms, now, sizeof(now));
    buf_printf(out, "{\"id\":\"%s\",\"name\":", q->container->id);
    buf_put_json(out, name);
    buf_printf(out, ",\"read\":\"%s\",\"preread\":\"%s\",\"cpu_stats\":%s,\"precpu_stats\":%s,",
               now, earlier, w->before, before);
    put_counters(u ? u : &none, out);
    buf_puts(out, "}\n");
}

static bool may_run_again(const struct docker_request *q)
{
    cleanup_of(task) struct task task = {0};
    return q->daemon->waiters &&
           store_get(q->daemon->store, TABLE_TASK, q->container->task.id, &task) == 0 &&
           task.state != TASK_ENDED;
}

static void ask(struct docker_request *q);
static struct docker_request *sampler_for(const struct docker_request *q);

static void on_sample(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_stats_reply *r = reply;
    const struct container_usage *u = NULL;
    struct watcher *w = arg;
    cleanup_buf struct buf out = BUF_INIT;
    bool first = !w->sampled_ms, failed = err && err->code != ERR_NOTFOUND;
    w->asked = false;
    for (size_t i = 0; !err && !u && i < r->containers_n; i++)
        u = str_equal(r->containers[i].id, q->container->local) ? &r->containers[i] : NULL;
    if (failed && !w->sampler)
        return docker_request_fail(q, err);
    if (w->sampler && !u && (!may_run_again(q) || (failed && !docker_stream_may_pass(err))))
        return docker_request_end(q);
    if (failed || w->full) /* a gap is truer than zeros */
        return;
    put_sample(q, u, &out);
    if (!w->stream && first && u && !w->one_shot)
        return docker_request_after(q, 0, SAMPLE_MS, ask);
    if (!w->stream)
        return docker_request_answer_bytes(q, 200, "application/json", &out);
    if (first) {
        http_stream(q->http, 200, "application/json");
        w->sampler = sampler_for(q);
    }
    w->full = !http_write(q->http, out.data, out.len);
}

static void ask(struct docker_request *q)
{
    struct container_request request = {q->container->node, q->container->local};
    struct watcher *w = q->state;
    if (!w->asked)
        docker_request_call(q, "container.stats", &request, on_sample, w);
    w->asked = true;
}

static void on_samples(struct docker_request *fork, const struct err *err, const void *reply,
                       void *arg)
{
    struct sampler *s = arg;
    s->asked = false;
    for (struct docker_request *q = next_watcher(fork, NULL), *next; q; q = next) {
        next = next_watcher(fork, q);
        on_sample(q, err, reply, q->state);
    }
}

static void tick(struct docker_request *fork)
{
    struct sampler *s = fork->state;
    size_t n = 0;
    for (struct docker_request *q = NULL; (q = next_watcher(fork, q));)
        n++;
    if (n == 0)
        return docker_request_end(fork);
    for (struct docker_request *q = NULL; n < TOGETHER_MIN && (q = next_watcher(fork, q));)
        ask(q);
    if (n >= TOGETHER_MIN && !s->asked) {
        s->asked = true;
        docker_request_call(fork, "container.stats", &(struct container_request){.node = s->node},
                            on_samples, s);
    }
    docker_request_after(fork, 0, SAMPLE_MS, tick);
}

static struct docker_request *sampler_for(const struct docker_request *q)
{
    struct docker_request *fork = NULL;
    while ((fork = docker_stream_next_of(q, fork, release_sampler))) {
        const struct sampler *s = fork->state;
        if (str_equal(s->node, q->container->node) && docker_stream_same_caller(q, fork))
            return fork;
    }
    fork = docker_request_fork(q);
    struct sampler *s = docker_request_state(fork, sizeof(*s), release_sampler);
    s->node = str_copy(q->container->node);
    docker_request_after(fork, 0, SAMPLE_MS, tick);
    return fork;
}

static void on_room(void *arg)
{
    const struct docker_request *q = arg;
    struct watcher *w = q->state;
    w->full = false;
}

static void stats(struct docker_request *q)
{
    struct watcher *w = docker_request_state(q, sizeof(*w), release_watcher);
    cleanup_of(node) struct node node = {0};
    store_find(q->daemon->store, TABLE_NODE, q->container->node, &node);
    w->cpus = node.cpu_milli > 0 ? (node.cpu_milli + 999) / 1000 : 1;
    w->stream = !http_query(q->http, "stream") || docker_request_flag(q, "stream");
    w->one_shot = docker_request_flag(q, "one-shot");
    if (!w->stream || docker_request_watch(q, &(struct http_events){.on_room = on_room}))
        ask(q);
}

const struct docker_route docker_stats_routes[] = {
    {"GET", "/containers/{}/stats", stats, "container.stats", DOCKER_CONTAINER},
    {"GET", "/containers/{}/top", docker_top, "container.top", DOCKER_CONTAINER},
    {0},
};
