/* SPDX-License-Identifier: Apache-2.0 */
#include "node/ingress/ingress.h"

#include "base/base.h"
#include "base/file.h"
#include "base/log.h"
#include "cluster/pki/seal.h"
#include "node/acme/sites.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/ingress/haproxy_sync.h"
#include "node/task/task_drain.h"
#include "store/route.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

static const uint64_t OF_SITES = TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_SERVICE) |
                                 TABLE_BIT(TABLE_CERTIFICATE) | TABLE_BIT(TABLE_ISSUER);

enum {
    GATHER_MS = 5,
    RESTART_MS = 100,
    RETRY_MS = 2000,
};

/* Tells when HAProxy ends. */
struct watch {
    uv_poll_t poll;
    struct ingress *ingress;
    pid_t pid;
    int fd;
};

struct ingress {
    struct daemon *daemon;
    uv_timer_t timer;
    struct haproxy_memory memory;
    struct watch *watch;   /* NULL: no HAProxy runs */
    struct buf challenges; /* lines "HOST THUMBPRINT" */
    bool in_use;           /* there are routes, or a HAProxy to end */
    bool sites_due;        /* certificates are to be read again */
    bool due, running, stopping;
    int64_t index;              /* of the state at the last sync */
    struct haproxy_usage usage; /* … and what it found */
    struct err problem;
};

struct ingress_job {
    struct ingress *ingress;
    struct routes routes;
    struct haproxy_memory memory;
    struct haproxy_certificate *certificates; /* NULL: they stay as they are */
    size_t certificates_n;
    int64_t index;
    struct haproxy_usage usage;
    struct err err;
};

static void on_timer(uv_timer_t *timer);

static void sync_within(struct ingress *ingress, uint64_t ms)
{
    ingress->due = true;
    if (!uv_is_active((uv_handle_t *)&ingress->timer) || uv_timer_get_due_in(&ingress->timer) > ms)
        uv_timer_start(&ingress->timer, on_timer, ms, 0);
}

/* --- watching the process -------------------------------------------------------------------- */

static void unwatch(struct ingress *ingress)
{
    struct watch *watch = steal(&ingress->watch);
    if (!watch)
        return;
    uv_close((uv_handle_t *)&watch->poll, free_closed);
    close(watch->fd);
}

static void on_ended(uv_poll_t *poll, int status, int events)
{
    struct ingress *ingress = ((struct watch *)poll->data)->ingress;
    (void)status;
    (void)events;
    if (!ingress->running) { /* else it may be a reload */
        log_warn("ingress", "HAProxy exited; restarting it");
        ingress->memory.pid = 0;
    }
    unwatch(ingress);
    sync_within(ingress, RESTART_MS);
}

static void watch_process(struct ingress *ingress, pid_t pid)
{
    if (ingress->watch && ingress->watch->pid == pid)
        return;
    unwatch(ingress);
    int fd = pid ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
    if (fd < 0)
        return;
    struct watch *watch = ingress->watch = mem_alloc(1, sizeof(*watch));
    *watch = (struct watch){.ingress = ingress, .pid = pid, .fd = fd};
    check(uv_poll_init(&ingress->daemon->loop, &watch->poll, fd) == 0);
    watch->poll.data = watch;
    uv_poll_start(&watch->poll, UV_READABLE, on_ended);
}

/* --- one sync -------------------------------------------------------------------------------- */

static void read_sites(struct ingress *ingress, struct ingress_job *job)
{
    buf_reset(&ingress->challenges);
    job->certificates = mem_alloc(job->routes.n, sizeof(*job->certificates));
    for (size_t i = 0; i < job->routes.n; i++) {
        const struct route_spec *spec = job->routes.items[i].spec;
        cleanup_of(certificate) struct certificate own = {0}, row = {0};
        if (spec->tls == ROUTE_TLS_NONE ||
            (i > 0 && str_equal(job->routes.items[i - 1].spec->host, spec->host)))
            continue;
        struct haproxy_certificate *to = &job->certificates[job->certificates_n++];
        to->host = spec->host;
        if (store_find(ingress->daemon->store, TABLE_CERTIFICATE, spec->host, &own) == 0 &&
            *str_or_empty(own.thumbprint))
            buf_printf(&ingress->challenges, "%s %s\n", spec->host, own.thumbprint);
        sites_served(ingress->daemon, spec, &row);
        if (*str_or_empty(row.chain) && sites_pem(ingress->daemon, &row, &to->pem, &job->err) < 0)
            seal_wipe(&to->pem);
    }
}

static void work(void *arg)
{
    struct ingress_job *job = arg;
    const struct runtime *rt = job->ingress->daemon->runtime;
    setpriority(PRIO_PROCESS, 0, 0); /* this thread began with the loop's, and HAProxy would too */
    if (job->routes.n == 0) {
        job->memory.pid = 0;
        haproxy_remove(rt, &job->err);
        return;
    }
    haproxy_sync(rt, &job->memory, &job->routes, &job->ingress->challenges, &job->usage, &job->err);
    if (job->memory.pid && job->certificates)
        haproxy_sync_certificates(rt, job->certificates, job->certificates_n, &job->err);
}

static void note_result(struct ingress *ingress, struct ingress_job *job)
{
    if (job->err.code != 0 && strcmp(job->err.msg, ingress->problem.msg) != 0)
        log_warn("ingress", "%s", job->err.msg);
    else if (job->err.code == 0 && ingress->problem.code != 0)
        log_info("ingress", "working again");
    ingress->problem = job->err;
    ingress->memory = job->memory;
    ingress->index = job->index;
    haproxy_usage_release(&ingress->usage);
    ingress->usage = job->usage;
    job->usage = (struct haproxy_usage){0};
    ingress->in_use = job->routes.n > 0 || job->err.code != 0 || ingress->due;
    ingress->sites_due |= job->err.code != 0;
    watch_process(ingress, job->memory.pid);
    if (ingress->due || job->err.code != 0 || (job->memory.pid && !ingress->watch))
        sync_within(ingress, ingress->due ? GATHER_MS : RETRY_MS);
}

static void done(void *arg)
{
    struct ingress_job *job = arg;
    job->ingress->running = false;
    if (job->ingress->stopping)
        ingress_free(job->ingress);
    else
        note_result(job->ingress, job);
    for (size_t i = 0; i < job->certificates_n; i++)
        seal_wipe(&job->certificates[i].pem);
    free(job->certificates);
    haproxy_usage_release(&job->usage);
    routes_release(&job->routes);
    free(job);
}

static bool is_wanted(struct daemon *d)
{
    cleanup_free char *owner = store_web_port_owner(d->store);
    return !owner && !d->removed && !d->is_copy;
}

static void on_timer(uv_timer_t *timer)
{
    struct ingress *ingress = timer->data;
    struct daemon *d = ingress->daemon;
    if (ingress->running || store_count(d->store, TABLE_CLUSTER) == 0)
        return; /* the job's end, or the state's arrival, wakes us */
    struct ingress_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct ingress_job){
        .ingress = ingress, .memory = ingress->memory, .index = store_index(d->store)};
    if (is_wanted(d))
        routes_init(&job->routes, d);
    if (ingress->sites_due)
        read_sites(ingress, job);
    ingress->due = ingress->sites_due = false;
    ingress->running = true;
    daemon_job(d, POOL_INGRESS, work, done, job);
}

/* --- for others ------------------------------------------------------------------------------ */

void ingress_on_change(struct ingress *ingress, uint64_t tables)
{
    if (!ingress)
        return;
    if (!ingress->in_use && (tables & TABLE_BIT(TABLE_SERVICE)) && is_wanted(ingress->daemon)) {
        struct service *services;
        size_t n;
        store_routed(ingress->daemon->store, &services, &n);
        record_free_list(&service_type, services, n);
        ingress->in_use = n > 0;
    }
    ingress->sites_due |= (tables & OF_SITES) != 0;
    if (ingress->in_use)
        sync_within(ingress, GATHER_MS);
}

struct ingress *ingress_new(struct daemon *d)
{
    struct ingress *ingress = mem_alloc(1, sizeof(*ingress));
    cleanup_free char *folder = haproxy_path(d->runtime, "");
    *ingress = (struct ingress){.daemon = d, .in_use = file_exists(folder)};
    uv_timer_init(&d->loop, &ingress->timer);
    ingress->timer.data = ingress;
    ingress_on_change(ingress, OF_SITES);
    return ingress;
}

void ingress_free(struct ingress *ingress)
{
    ingress->stopping = true;
    unwatch(ingress);
    if (ingress->running)
        return; /* done() calls again */
    haproxy_usage_release(&ingress->usage);
    buf_release(&ingress->challenges);
    uv_close((uv_handle_t *)&ingress->timer, free_closed);
}

bool ingress_answer_drain(struct daemon *d, const struct drain_message *question,
                          struct drain_message *answer)
{
    struct ingress *ingress = d->ingress;
    if (!ingress || !ingress->in_use)
        return true;
    if (ingress->index < question->index)
        return false;
    const struct task_usage *usage = haproxy_usage_find(&ingress->usage, question->task_id);
    if (!usage)
        return true;
    if (usage->requests > 0) /* count again for the next question */
        sync_within(ingress, GATHER_MS);
    answer->requests = usage->requests;
    answer->stream_ports =
        (struct bytes){mem_alloc(usage->stream_ports_n, 2), 2 * usage->stream_ports_n};
    for (size_t i = 0; i < usage->stream_ports_n; i++) {
        answer->stream_ports.data[2 * i] = (unsigned char)(usage->stream_ports[i] >> 8);
        answer->stream_ports.data[2 * i + 1] = (unsigned char)usage->stream_ports[i];
    }
    return true;
}

bool ingress_serves(const struct ingress *ingress)
{
    return ingress && ingress->memory.pid > 0;
}

const char *ingress_problem(const struct ingress *ingress)
{
    return ingress ? ingress->problem.msg : "";
}
