/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/builds/build_job.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/cluster/peers/exchange.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/builds/build_network.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/security/auth/image_rights.h"
#include "runtime/builder/builder.h"
#include "runtime/swap/swap_out.h"
#include "store/network/egress.h"
#include "store/network/outside_use.h"

#include <pthread.h>
#include <unistd.h>
#include <utlist.h>

enum {
    PLACES = 32,             /* for jobs that wait, run, or have a result that was not read yet */
    KEPT = 4,                /* further jobs, whose last reply may have been lost */
    MEMORY_EACH = 1 << 30,   /* bytes that should be available for each build that runs */
    MEMORY_WAIT_MS = 300000, /* after that a build starts anyway, since the others may hang */
    OUTPUT_MAX = 512 << 10,  /* bytes that the caller has not read yet */
    AGENT_LOOK_US = 5000,
    COPY_MS = 5000,
};

enum phase {
    WAITING,
    RUNNING,
    DONE,
};

struct build_job {
    struct build_job *prev, *next;
    struct daemon *daemon; /* the worker uses only its runtime and giving_up */
    struct exchanges *exchanges;
    char id[33];
    char stack[64];
    char *name;
    struct build_order order;
    struct network_prefix *closed;
    size_t closed_n;
    struct network_prefix joined; /* the subnet of the order's network */
    bool has_joined;
    struct egress_rule egress; /* an admin's */
    struct image_rights images;
    struct network_prefix *nodes;
    size_t nodes_n;
    int64_t now_ms;
    int64_t second; /* the node that gets a copy of the image; 0: none */
    struct tenant tenant;
    const char *obstacle; /* what it was last told to wait for */
    int64_t since_ms;     /* when it entered @phase */
    bool is_collected;    /* its caller has the result, or has canceled it and wants none */
    enum phase phase;     /* loop only; once it is DONE the loop reads the next two */
    struct build_result result;
    struct err err;
    pthread_mutex_t lock; /* for the rest */
    struct buf output;
    int64_t offset; /* of its first byte */
    int64_t until_ms;
    bool canceled;
    int64_t agent_number;
    struct buf *agent_message; /* the worker's, while it waits for the answer */
};

/* Oldest first. Of this process: one daemon a process. */
static struct build_job *jobs;

/* --- on the worker ---------------------------------------------------------------------------- */

static void forget_output(struct build_job *job, size_t n)
{
    buf_consume(&job->output, n);
    job->offset += (int64_t)n;
}

static void on_line(void *arg, const char *line)
{
    struct build_job *job = arg;
    pthread_mutex_lock(&job->lock);
    if (job->output.len > OUTPUT_MAX)
        forget_output(job, OUTPUT_MAX / 2);
    buf_printf(&job->output, "%s\n", line);
    pthread_mutex_unlock(&job->lock);
}

static bool is_wanted(void *arg)
{
    struct build_job *job = arg;
    pthread_mutex_lock(&job->lock);
    bool wanted = !job->canceled && clock_boot_ms() < job->until_ms;
    pthread_mutex_unlock(&job->lock);
    return wanted && !atomic_load(&job->daemon->giving_up);
}

static bool ask_agent(void *arg, struct buf *message)
{
    struct build_job *job = arg;
    int64_t end_ms = clock_boot_ms() + BUILD_SILENT_MS;
    pthread_mutex_lock(&job->lock);
    job->agent_number++;
    job->agent_message = message;
    for (bool wanted = true; job->agent_message && wanted;) {
        pthread_mutex_unlock(&job->lock);
        usleep(AGENT_LOOK_US);
        wanted = is_wanted(job) && clock_boot_ms() < end_ms;
        pthread_mutex_lock(&job->lock);
    }
    bool answered = steal(&job->agent_message) == NULL;
    pthread_mutex_unlock(&job->lock);
    return answered;
}

/* No registry has the image: without a second copy it would be lost with this machine. */
static void begin_copy(struct build_job *job)
{
    struct image_pull_request pull = {
        .name = job->result.image, .platform = job->result.platform, .members_only = true};
    struct exchange *x = exchange_open(job->exchanges);
    exchange_ask(x, job->second, 0, "image.pull", &image_pull_request_type, &pull, COPY_MS);
    struct exchange_answer *answer = exchange_next(x, COPY_MS);
    if (!answer || answer->err.code != 0)
        on_line(job, "warning: the image was not copied to a second node");
    if (answer)
        exchange_answer_free(answer);
    exchange_close(x);
}

static int check_image(void *arg, const char *image, struct err *err)
{
    return image_rights_check(&((const struct build_job *)arg)->images, image, err);
}

static void work(void *arg)
{
    struct build_job *job = arg;
    struct build_host host = {.name = job->name,
                              .closed = job->closed,
                              .egress = &job->egress,
                              .nodes = job->nodes,
                              .nodes_n = job->nodes_n,
                              .closed_n = job->closed_n,
                              .joined = job->has_joined ? &job->joined : NULL,
                              .now_ms = job->now_ms,
                              .on_line = on_line,
                              .is_wanted = is_wanted,
                              .check_image = check_image,
                              .ask_agent = ask_agent,
                              .arg = job};
    struct err err;
    if (!is_wanted(job))
        err_set(&job->err, ERR_CANCELED, "the build was canceled");
    else if (builder_run(job->daemon->runtime, &job->order, &host, &job->result, &err) < 0)
        job->err = err;
    else if (job->second && is_wanted(job))
        begin_copy(job);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void job_free(struct build_job *job)
{
    pthread_mutex_destroy(&job->lock);
    build_result_cleanup(&job->result);
    buf_release(&job->output);
    egress_rule_release(&job->egress);
    record_release(&image_rights_type, &job->images);
    free(job->nodes);
    free(job->closed);
    free(job->name);
    free(job);
}

/* Only the loop writes until_ms. */
static bool has_place(const struct build_job *job)
{
    return job->phase != DONE || (!job->is_collected && clock_boot_ms() < job->until_ms);
}

static void forget_old(void)
{
    struct build_job *job, *next;
    size_t old = 0;
    DL_FOREACH(jobs, job)
    old += !has_place(job);
    DL_FOREACH_SAFE(jobs, job, next)
    {
        if (old <= KEPT || has_place(job))
            continue;
        old--;
        DL_DELETE(jobs, job);
        job_free(job);
    }
}

static void finish(struct build_job *job)
{
    log_info("build", "%.100s: %s", job->name, job->err.code ? job->err.msg : job->result.image);
    job->phase = DONE;
    build_order_cleanup(&job->order);
}

/* Return what keeps the waiting @job from running, or NULL. */
static const char *find_obstacle(const struct build_job *job)
{
    size_t running = 0, held = 0;
    for (const struct build_job *other = jobs; other; other = other->next) {
        if (other->phase != RUNNING)
            continue;
        if (str_equal(other->stack, job->stack))
            return "an earlier build of the same stack";
        running++;
        held += str_equal(other->tenant.name, job->tenant.name);
    }
    if (!fair_share_allows(BUILDER_LANES, running, held))
        return held > 0 ? "other builds of the same source or token, which have used up its share"
                        : "other builds, which have taken all places";
    if (running == 0 || clock_boot_ms() - job->since_ms >= MEMORY_WAIT_MS)
        return NULL;
    /* Those that run may not have taken their memory yet. */
    const int64_t needed = (int64_t)(running + 1) * MEMORY_EACH;
    return swap_out_read_room(job->daemon->runtime).available_bytes < needed
               ? "memory, which other builds may need, but for at most five minutes"
               : NULL;
}

static void on_done(void *arg);

/* Start or end the jobs that need not wait any longer. Their callers read all the time, so this
 * needs no timer. */
static void step(struct daemon *d)
{
    static_assert((int)BUILDER_LANES == POOL_BUILDS_THREADS, "no job waits for a thread");
    for (struct build_job *job = jobs; job; job = job->next) {
        if (job->phase != WAITING)
            continue;
        if (d->stopping || !is_wanted(job)) {
            err_set(&job->err, ERR_CANCELED, "the build was canceled");
            finish(job);
            continue;
        }
        const char *obstacle = find_obstacle(job);
        if (!obstacle) {
            job->phase = RUNNING;
            job->since_ms = clock_boot_ms();
            daemon_job(d, POOL_BUILDS, work, on_done, job);
        } else if (obstacle != job->obstacle) {
            buf_printf(&job->output, "waiting on %s for %s\n", d->name, obstacle);
        }
        job->obstacle = obstacle;
    }
}

static void on_done(void *arg)
{
    struct build_job *job = arg;
    finish(job);
    step(job->daemon);
    forget_old();
}

static void close_prefix(struct build_job *job, const char *text)
{
    job->closed = mem_resize(job->closed, job->closed_n + 1, sizeof(*job->closed));
    job->closed_n += netprefix_parse(str_or_empty(text), &job->closed[job->closed_n]);
}

/* Close the blocks of the pool that a network has, or may get during the build. The others may have
 * the LAN's package mirror. */
static void close_pool(struct build_job *job, const struct cluster *cluster,
                       const struct network *networks, size_t networks_n)
{
    const unsigned shift = NETIP_BITS - NETIP_4_BITS - POOL_BLOCK_BITS;
    struct network_prefix pool, subnet;
    size_t n;
    cleanup_free bool *is_open = outside_uses_blocks(cluster, &n);
    check(netprefix_parse(cluster->pool, &pool));
    for (size_t i = 0; i < networks_n; i++)
        if (!networks[i].own_range && netprefix_parse(networks[i].prefix, &subnet))
            is_open[(ntohl(netip_to4(&subnet.address).s_addr) >> shift) & (n - 1)] = false;
    for (size_t block = 0, size; block < n; block += size) {
        subnet.address = netip_plus(&pool.address, (uint32_t)block << shift);
        subnet.length = NETIP_4_BITS + POOL_BLOCK_BITS;
        for (size = 1;
             size < n && block % (2 * size) == 0 && !memchr(&is_open[block], true, 2 * size);
             size *= 2)
            subnet.length--;
        if (!is_open[block])
            LIST_ADD(job->closed) = subnet;
    }
}

static void close_networks(struct build_job *job, struct store *store)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct network *networks;
    size_t n;
    store_list(store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) == 0)
        close_pool(job, &cluster, networks, n);
    for (size_t i = 0; i < n; i++) {
        const struct network *network = &networks[i];
        /* The rest of a macvlan network's prefix belongs to other machines. */
        bool part = network->lan.on && *str_or_empty(network->ip_range);
        if (network->own_range)
            close_prefix(job, part ? network->ip_range : network->prefix);
    }
    record_free_list(&network_type, networks, n);
}

static void join_network(struct build_job *job, struct store *store)
{
    cleanup_of(network) struct network network = {0};
    const char *name = str_or_empty(job->order.recipe.network);
    if (!*name || store_find(store, TABLE_NETWORK, name, &network) < 0)
        return;
    job->has_joined = netprefix_parse(network.prefix, &job->joined);
    build_network_add_hosts(store, &network, &job->order.recipe);
    if (network.internal)
        close_prefix(job, "0.0.0.0/0");
}

static void look_at_members(struct build_job *job, struct daemon *d)
{
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        const struct node *node = &nodes[i];
        const char *address = str_or_empty(node->address);
        cleanup_free char *prefix = str_printf("%.*s/32", (int)strcspn(address, ":"), address);
        close_prefix(job, prefix);
        if (!job->second && node->id != d->id && !node->witness && node->status == NODE_UP &&
            node->availability == AVAILABLE_ACTIVE)
            job->second = node->id;
    }
    record_free_list(&node_type, nodes, n);
}

static void apply_egress_rule(struct build_job *job, struct store *store,
                              const struct egress_rule *rule)
{
    if (!rule->restricts)
        return;
    job->has_joined = false;
    egress_rule_copy(rule, &job->egress);
    job->nodes = egress_node_ranges(store, &job->nodes_n);
    buf_printf(&job->output, "under an admin's egress rule, this build %s%s\n",
               rule->entries_n > 0 ? "reaches only: " : "has no network",
               rule->entries_n > 0 ? rule->text : "");
}

const char *build_job_start(struct daemon *d, const struct caller *caller,
                            const struct build_order *order, const char *name,
                            const struct egress_rule *rule)
{
    unsigned char raw[16];
    const struct tenant tenant = tenant_of_stack(d->store, order->stack);
    size_t taken = 0, held = 0;
    step(d);
    forget_old();
    for (const struct build_job *other = jobs; other; other = other->next) {
        taken += has_place(other);
        held += has_place(other) && str_equal(other->tenant.name, tenant.name);
    }
    if (!fair_share_allows(PLACES, taken, held))
        return NULL;
    struct build_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct build_job){.tenant = tenant,
                              .since_ms = clock_boot_ms(),
                              .daemon = d,
                              .exchanges = blobs_exchanges(d->images->blobs),
                              .name = str_copy(name),
                              .now_ms = daemon_now_ms(d),
                              .until_ms = clock_boot_ms() + BUILD_SILENT_MS};
    DL_APPEND(jobs, job);
    check(pthread_mutex_init(&job->lock, NULL) == 0);
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), job->id);
    str_fill(job->stack, sizeof(job->stack), order->stack);
    record_copy(&build_order_type, order, &job->order);
    image_rights_read(d->store, caller, order->stack, &job->images);
    close_networks(job, d->store);
    join_network(job, d->store);
    look_at_members(job, d);
    apply_egress_rule(job, d->store, rule);
    step(d);
    return job->id;
}

struct build_job *build_job_find(const char *id)
{
    struct build_job *job = jobs;
    while (job && !str_equal(job->id, id))
        job = job->next;
    return job;
}

const char *build_job_stack(const struct build_job *job)
{
    return job->stack;
}

bool build_job_read(struct build_job *job, const struct build_read_request *request,
                    struct build_read_reply *ret)
{
    pthread_mutex_lock(&job->lock);
    job->until_ms = clock_boot_ms() + BUILD_SILENT_MS;
    job->canceled |= request->cancel;
    *ret = (struct build_read_reply){.offset = job->offset + (int64_t)job->output.len};
    if (request->offset > job->offset && request->offset <= ret->offset)
        forget_output(job, (size_t)(request->offset - job->offset));
    ret->lines = str_printf("%s%s", request->offset < job->offset ? "(output skipped)\n" : "",
                            str_or_empty(job->output.data));
    if (job->agent_message && request->agent_number == job->agent_number) {
        struct buf *message = steal(&job->agent_message);
        buf_reset(message);
        buf_append(message, request->agent_answer.data, request->agent_answer.len);
    } else if (job->agent_message) {
        ret->agent_number = job->agent_number;
        bytes_set(&ret->agent_request, job->agent_message->data, job->agent_message->len);
    }
    pthread_mutex_unlock(&job->lock);
    if (job->phase == WAITING)
        step(job->daemon);
    job->is_collected |= request->cancel || job->phase == DONE;
    if (job->phase == DONE) {
        ret->done = true;
        ret->code = -job->err.code;
        ret->message = str_copy(job->err.msg);
        ret->reason = str_copy(reason_name(reason_of_err(&job->err)));
        ret->object = str_copy(job->err.object);
        record_copy(&build_result_type, &job->result, &ret->result);
    }
    return ret->done || *ret->lines || ret->agent_number;
}

size_t build_jobs_cancel(struct daemon *d, const char *stack)
{
    size_t n = 0;
    for (struct build_job *job = jobs; job; job = job->next) {
        if (job->phase == DONE || !str_equal(job->stack, stack))
            continue;
        pthread_mutex_lock(&job->lock);
        n += !job->canceled;
        job->canceled = true;
        pthread_mutex_unlock(&job->lock);
    }
    step(d);
    return n;
}

void build_jobs_each(void (*cb)(void *arg, const struct build_job_view *build), void *arg)
{
    for (struct build_job *job = jobs; job; job = job->next)
        if (job->phase == RUNNING || (job->phase == WAITING && is_wanted(job)))
            cb(arg, &(struct build_job_view){job->stack, job->order.image, job->obstacle,
                                             clock_boot_ms() - job->since_ms});
}
