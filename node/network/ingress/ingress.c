/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/ingress.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "cluster/pki/seal.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/acme/sites.h"
#include "node/network/ingress/haproxy_sync.h"
#include "node/task/agent/task_drain.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "store/network/route.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

static const uint64_t OF_SITES =
    TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_CERTIFICATE) | TABLE_BIT(TABLE_ISSUER);

enum {
    GATHER_MS = 5,
    RESTART_MS = 100,
    RETRY_MS = 2000,
    UPDATE_CHECK_MS = 60000,
    /* For so long after a sync of all routes, HAProxy is told only what changes. */
    TRUST_MS = NETSYNC_MEND_MS / 2,
    TRUST_PER_ROUTE_MS = 50,
};

/* Which certificate each host got in one sync, sorted by host as the routes are. */
struct served {
    struct served_host {
        char *host;
        int64_t id, modified_index; /* of the certificate's row */
    } * hosts;
    size_t hosts_n;
};

struct ingress {
    struct daemon *daemon;
    struct controller *controller;
    struct haproxy_memory memory;
    pid_t watched_pid; /* of the HAProxy whose end @pid_fd tells; 0: none */
    int pid_fd;
    struct buf challenges; /* lines "HOST THUMBPRINT" */
    bool in_use;           /* there are routes, or a HAProxy to end */
    bool sites_due;        /* certificates are to be read again */
    struct served served;  /* what the running HAProxy is known to have */
    struct routes synced;  /* the routes of the last sync; empty if that has failed */
    int64_t trusted_ms;    /* until then HAProxy is taken to have them, by the boot clock */
    bool due, running;
    int64_t index;              /* of the state at the last sync */
    struct haproxy_usage usage; /* … and what it found */
    struct err problem;
    struct controller *update_checker;
    struct haproxy_memory checked; /* the job of @update_checker owns it while it runs */
    pid_t stale_pid;               /* of the HAProxy that the last check found outdated; 0: none */
    bool replacement_due;
    ingress_ui_cb on_ui;
    void *ui_arg;
};

struct ingress_job {
    struct ingress *ingress;
    struct routes routes;
    struct haproxy_memory memory;
    struct haproxy_certificate *certificates; /* NULL: they stay as they are */
    size_t certificates_n;
    struct served served;
    int64_t index;
    struct haproxy_usage usage;
    unsigned uid; /* of HAProxy, if it serves the web UI */
    struct err err;
};

static void sync_within(struct ingress *ingress, int64_t ms)
{
    ingress->due = true;
    controller_wake_in(ingress->controller, ms);
}

/* --- watching the process -------------------------------------------------------------------- */

static void unwatch(struct ingress *ingress)
{
    if (!ingress->watched_pid)
        return;
    ingress->watched_pid = 0;
    controller_unwatch_fd(ingress->controller, ingress->pid_fd);
    close(ingress->pid_fd);
}

static void on_ended(void *arg)
{
    struct ingress *ingress = arg;
    if (!ingress->running) { /* else it may be a reload */
        log_warn("ingress", "HAProxy exited; restarting it");
        ingress->memory.pid = 0;
    }
    ingress->trusted_ms = 0;
    unwatch(ingress);
    sync_within(ingress, RESTART_MS);
}

static void watch_process(struct ingress *ingress, pid_t pid)
{
    if (ingress->watched_pid == pid)
        return;
    unwatch(ingress);
    ingress->pid_fd = pid ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
    if (ingress->pid_fd < 0)
        return;
    ingress->watched_pid = pid;
    controller_watch_fd(ingress->controller, ingress->pid_fd, on_ended, ingress);
    ingress_check_for_update(ingress);
}

/* --- noticing an update of HAProxy ----------------------------------------------------------- */

static void work_update_check(void *arg)
{
    struct ingress *ingress = arg;
    ingress->checked.is_stale = haproxy_sync_is_stale(&ingress->checked);
}

static void done_update_check(void *arg)
{
    struct ingress *ingress = arg;
    ingress->stale_pid = ingress->checked.is_stale ? ingress->checked.pid : 0;
    ingress->replacement_due = ingress->stale_pid && clock_boot_ms() >= ingress->memory.retry_ms;
    if (ingress->replacement_due && !controller_is_stopped(ingress->controller))
        sync_within(ingress, GATHER_MS);
}

static void step_update_check(void *self)
{
    struct ingress *ingress = self;
    if (!ingress_serves(ingress))
        return;
    ingress->checked = ingress->memory;
    controller_job(ingress->update_checker, POOL_INGRESS, work_update_check, done_update_check,
                   ingress);
    controller_tick(ingress->update_checker, UPDATE_CHECK_MS);
}

static const struct controller_ops update_check_ops = {.flags = CONTROLLER_SERIAL,
                                                       .step = step_update_check};

void ingress_check_for_update(struct ingress *ingress)
{
    if (ingress_serves(ingress))
        controller_wake(ingress->update_checker);
}

const char *ingress_update_problem(const struct ingress *ingress)
{
    const bool is_stale = ingress_serves(ingress) && ingress->stale_pid == ingress->memory.pid;
    return is_stale ? ingress->memory.refusal.msg : "";
}

/* --- one sync -------------------------------------------------------------------------------- */

static void served_release(struct served *served)
{
    for (size_t i = 0; i < served->hosts_n; i++)
        free(served->hosts[i].host);
    free(served->hosts);
    *served = (struct served){0};
}

static int compare_host(const void *host, const void *entry)
{
    return strcmp(host, ((const struct served_host *)entry)->host);
}

static bool is_served(const struct served *served, const char *host, const struct certificate *row)
{
    const struct served_host *entry =
        served->hosts_n > 0
            ? bsearch(host, served->hosts, served->hosts_n, sizeof(*entry), compare_host)
            : NULL;
    return entry && entry->id == row->id && entry->modified_index == row->modified_index;
}

/* Only the keys of certificates that HAProxy lacks are decrypted. */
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
        if (!*str_or_empty(row.chain))
            continue;
        if (is_served(&ingress->served, spec->host, &row) ||
            sites_pem(ingress->daemon, &row, &to->pem, &job->err) == 0)
            LIST_ADD(job->served.hosts) =
                (struct served_host){str_copy(spec->host), row.id, row.modified_index};
        else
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
    if (job->routes.has_ui)
        job->uid = haproxy_machine().uid;
    if (job->memory.pid && job->certificates)
        haproxy_sync_certificates(rt, job->certificates, job->certificates_n, &job->err);
}

/* Egress rules open the sites only while it is the ingress that answers at their ports. */
static void tell_network(const struct ingress *ingress)
{
    struct task_parts *parts = ingress->daemon->task;
    if (parts->has_ingress == ingress_serves(ingress))
        return;
    parts->has_ingress = ingress_serves(ingress);
    if (parts->netsync && !ingress->daemon->stopping)
        netsync_request(parts->netsync);
}

static void tell_ui(struct ingress *ingress, struct ingress_job *job)
{
    struct err err;
    cleanup_free char *path = job->routes.has_ui && job->memory.pid
                                  ? haproxy_path(ingress->daemon->runtime, "jail/" ROUTES_UI_SOCKET)
                                  : NULL;
    if (ingress->on_ui && ingress->on_ui(ingress->ui_arg, path, job->uid, &err) < 0 &&
        job->err.code == 0)
        job->err = err;
}

/* A new process reads the certificates from files, which may have been lost. */
static void note_served(struct ingress *ingress, struct ingress_job *job)
{
    const bool is_unknown = job->err.code != 0 || job->memory.pid != ingress->memory.pid;
    if (!is_unknown && !job->certificates)
        return;
    const bool had_any = ingress->served.hosts_n > 0;
    served_release(&ingress->served);
    if (!is_unknown || (!had_any && job->err.code == 0)) {
        ingress->served = job->served;
        job->served = (struct served){0};
    } else if (had_any && job->routes.n > 0) {
        ingress->sites_due = ingress->due = true;
    }
}

static void note_result(struct ingress *ingress, struct ingress_job *job)
{
    tell_ui(ingress, job);
    note_served(ingress, job);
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
    routes_release(&ingress->synced);
    if (job->err.code == 0) {
        ingress->synced = job->routes;
        job->routes = (struct routes){0};
    }
    watch_process(ingress, job->memory.pid);
    tell_network(ingress);
    if (ingress->due || job->err.code != 0 || (job->memory.pid && !ingress->watched_pid))
        sync_within(ingress, ingress->due ? GATHER_MS : RETRY_MS);
}

static void done(void *arg)
{
    struct ingress_job *job = arg;
    job->ingress->running = false;
    if (!controller_is_stopped(job->ingress->controller))
        note_result(job->ingress, job);
    for (size_t i = 0; i < job->certificates_n; i++)
        seal_wipe(&job->certificates[i].pem);
    free(job->certificates);
    served_release(&job->served);
    haproxy_usage_release(&job->usage);
    routes_release(&job->routes);
    free(job);
}

static bool is_wanted(struct daemon *d)
{
    cleanup_free char *owner = store_web_port_owner(d->store);
    return !owner && !d->removed && !d->is_copy;
}

static void step(void *self)
{
    struct ingress *ingress = self;
    struct daemon *d = ingress->daemon;
    if (ingress->running || store_count(d->store, TABLE_CLUSTER) == 0)
        return; /* the job's end, or the state's arrival, wakes us */
    struct ingress_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct ingress_job){
        .ingress = ingress, .memory = ingress->memory, .index = store_index(d->store)};
    if (is_wanted(d))
        routes_init(&job->routes, d);
    routes_compare(&job->routes, &ingress->synced);
    if (!job->routes.is_compared || clock_boot_ms() >= ingress->trusted_ms) {
        job->memory.is_trusted = false;
        ingress->trusted_ms =
            clock_boot_ms() + TRUST_MS + TRUST_PER_ROUTE_MS * (int64_t)job->routes.n;
    }
    if (ingress->sites_due || !job->routes.has_same_specs)
        read_sites(ingress, job);
    job->memory.is_stale = ingress->replacement_due && ingress->stale_pid == job->memory.pid;
    ingress->due = ingress->sites_due = ingress->replacement_due = false;
    ingress->running = true;
    controller_job(ingress->controller, POOL_INGRESS, work, done, job);
}

/* --- for others ------------------------------------------------------------------------------ */

void ingress_on_change(struct ingress *ingress, uint64_t tables)
{
    if (!ingress)
        return;
    if (!ingress->in_use && (tables & (TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CLUSTER))) &&
        is_wanted(ingress->daemon)) {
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

void ingress_watch_ui(struct ingress *ingress, ingress_ui_cb cb, void *arg)
{
    ingress->on_ui = cb;
    ingress->ui_arg = arg;
}

static void on_change(void *self, uint64_t tables)
{
    ingress_on_change(self, tables);
}

static void release(void *self)
{
    struct ingress *ingress = self;
    unwatch(ingress);
    haproxy_usage_release(&ingress->usage);
    buf_release(&ingress->challenges);
    served_release(&ingress->served);
    routes_release(&ingress->synced);
    free(ingress);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_YIELDS,
    .tables = ANY_TABLE,
    .step = step,
    .on_change = on_change,
    .release = release,
};

void ingress_start(struct daemon *d)
{
    struct ingress *ingress = d->ingress = mem_alloc(1, sizeof(*ingress));
    cleanup_free char *folder = haproxy_path(d->runtime, "");
    *ingress = (struct ingress){.daemon = d, .in_use = file_exists(folder)};
    ingress->controller = controller_new(d, &ops, ingress);
    ingress->update_checker = controller_new(d, &update_check_ops, ingress);
    d->task->ask_ingress = ingress_answer_drain;
    ingress_on_change(ingress, OF_SITES);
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
