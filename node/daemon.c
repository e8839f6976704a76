/* SPDX-License-Identifier: Apache-2.0 */
/* The life of the daemon: it opens its parts from the bottom up and closes them top down. */
#include "node/common/daemon.h"
#include "node/api/daemon_state_for_api.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/task/daemon_state_for_tasks.h"
#include "store/level.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/fd_release.h"
#include "base/os/sd_notify.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/keyring.h"
#include "cluster/raft/consensus.h"
#include "cluster/rpc/server.h"
#include "node/address_watch.h"
#include "node/again.h"
#include "node/api/api.h"
#include "node/automation/update/outdated.h"
#include "node/await_address.h"
#include "node/backup/state/restore.h"
#include "node/cluster/discovery/announcer.h"
#include "node/cluster/join/join.h"
#include "node/cluster/join/leave.h"
#include "node/cluster/join/repair.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/farewell.h"
#include "node/cluster/member/handover.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/introduce.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/space.h"
#include "node/cluster/member/witness.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/job_pools.h"
#include "node/common/stalls.h"
#include "node/core.h"
#include "node/describe_node.h"
#include "node/frontend/docker/docker.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/frontend/ui/login_links.h"
#include "node/frontend/web/web.h"
#include "node/image/local/blobs.h"
#include "node/network/ingress/floating_ip.h"
#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/ingress.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/routing.h"
#include "node/own_address.h"
#include "node/security/trust/certs.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/registries.h"
#include "node/storage/disk/copy.h"
#include "node/storage/disk/data_dir.h"
#include "node/storage/swap/swap.h"
#include "node/subsystems.h"
#include "node/task/agent/task_drain.h"
#include "node/task/peer_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/shutdown.h"
#include "node/task/sleep/sleep_status.h"
#include "node/tidy.h"
#include "node/watchdog.h"
#include "runtime/common/registry.h"
#include "runtime/drbd/drbd_shutdown.h"
#include "runtime/runtime.h"
#include "store/apply/state_check.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOOP_NICE = -10,
    STOP_JOBS_MS = 15000,
};

/* Runs while the stop waits for jobs. */
static uv_timer_t stop_timer;
static bool jobs_abandoned;
static bool signalled; /* then it must end, even if it was about to restart itself */

/* --- for others ------------------------------------------------------------------------------- */

static void on_removed(struct daemon *d)
{
    mesh_check(d->mesh);
    if (!d->witness)
        reconcile_on_change(d->task->reconcile, TABLE_BIT(TABLE_TASK));
    ingress_on_change(d->ingress, 0);
    announcer_refresh(d);
}

/* --- what happens in the cluster -------------------------------------------------------------- */

static void on_watch(void *arg, uint64_t tables)
{
    struct daemon *d = arg;
    if (!d->waiters)
        return; /* still loading */
    /* After a large entry timers would be due at once, and make a long turn longer. */
    uv_update_time(&d->loop);
    subsystems_on_change(d, tables);
}

static int on_raft_send(void *arg, int64_t to, bool bulk, const void *data, size_t len)
{
    struct daemon *d = arg;
    return d->bus ? bus_send(d->bus, to, BUS_RAFT, bulk, data, len) : ERR_UNAVAILABLE;
}

static void on_leader(void *arg, int64_t leader_id, bool ready)
{
    struct daemon *d = arg;
    if (d->waiters)
        core_on_leader(d, leader_id, ready);
}

static int64_t on_raft_stamp(void *arg)
{
    struct daemon *d = arg;
    return d->member->clocks ? clocks_batch_ms(d->member->clocks) : daemon_now_ms(d);
}

static void on_raft_fatal(void *arg, const struct err *err)
{
    struct daemon *d = arg;
    daemon_stop(d, err->code == ERR_UNSUPPORTED ? ERR_UNSUPPORTED : ERR_IO, err);
}

/* With another log we may take part again: it is asked for at the next start (repair.h). */
static void on_cut_off(void *arg)
{
    struct daemon *d = arg;
    d->join->again = true;
    daemon_stop(d, 0, NULL);
}

static void on_rollback_noted(void *arg, const struct change_result *result)
{
    (void)arg, (void)result; /* the log has it too */
}

static void on_rolled_back(void *arg, int64_t id)
{
    struct daemon *d = arg;
    if (!d->stopping && store_level(d->store) >= change_kind_level(CHANGE_NODE_ROLLED_BACK))
        propose_change(d->member->propose, CHANGE_NODE_ROLLED_BACK,
                       &(struct change_node_rolled_back){id}, NULL, PROPOSE_TIMEOUT_MS,
                       on_rollback_noted, NULL);
}

static void on_bus_message(void *arg, int64_t from, enum bus_kind kind, const void *data,
                           size_t len)
{
    struct daemon *d = arg;
    if (!d->waiters)
        return;
    if (kind != BUS_RAFT && members_is_locked_out(d->member->members, from))
        return;
    /* Also while we stop: jobs may take a while to end, and what we lead is to go on. */
    switch (kind) {
    case BUS_RAFT:
        consensus_receive(d->consensus, from, data, len);
        break;
    case BUS_HEARTBEAT:
        heartbeat_on_message(d->member->heartbeat, from, data, len);
        break;
    case BUS_CALL:
        api_on_member_call(d, from, data, len);
        break;
    case BUS_REPLY:
        forward_on_reply(d->reach->forward, from, data, len);
        break;
    case BUS_BOOK:
        addresses_on_message(d->reach->addresses, from, data, len);
        break;
    case BUS_FLOATING:
        floating_ip_on_message(d->floating, from, data, len);
        break;
    case BUS_DRAIN:
        task_drain_on_message(d, from, data, len);
        break;
    case BUS_SLEEP:
        sleep_status_on_message(d, from, data, len);
        break;
    case BUS_TASKS:
        peer_tasks_on_message(d, from, data, len);
        break;
    case BUS_MESH:
        mesh_on_message(d->mesh, from, data, len);
        break;
    case BUS_ENDPOINTS:
        routing_on_message(d->mesh, from, data, len);
        break;
    case BUS_CLOCK:
        clocks_on_message(d->member->clocks, from, data, len);
        break;
    }
}

static void on_bus_peer(void *arg, int64_t id, bool up)
{
    struct daemon *d = arg;
    if (!d->waiters)
        return;
    core_on_peer(d, id, up);
    mesh_on_peer(d->mesh, id, up);
    sleep_status_on_peer(d, id, up);
    peer_tasks_on_peer(d, id);
}

static void on_bus_stranger(void *arg, struct bus_stranger *stranger,
                            const struct bytes *public_key, const void *data, size_t len)
{
    join_on_stranger(arg, stranger, public_key, data, len);
}

static void on_bus_unknown(void *arg, int64_t id, const struct bytes *public_key)
{
    introduce_on_hello(arg, id, public_key);
}

static void on_bus_refused(void *arg, int64_t by, const char *host)
{
    struct daemon *d = arg;
    copy_on_refused(d, by, host);
    mesh_check(d->mesh);
}

static int start_bus(struct daemon *d, struct err *err)
{
    if (d->bus)
        return 0;
    if (daemon_find_address(d, err) < 0)
        return err->code;
    struct bus_config config = {.loop = &d->loop,
                                .identity = d->identity,
                                .listen = d->listen,
                                .on_message = on_bus_message,
                                .on_peer = on_bus_peer,
                                .on_stranger = on_bus_stranger,
                                .on_unknown = on_bus_unknown,
                                .on_refused = on_bus_refused,
                                .arg = d};
    return bus_start(&config, &d->bus, err);
}

static int start_member(struct daemon *d, bool bootstrap, struct err *err)
{
    cleanup_free char *raft_dir = str_printf("%s/raft", d->data_dir);
    d->id = identity_node_id(d->identity);
    if (daemon_start_bus(d, err) < 0)
        return err->code;
    if (!d->serving && own_address_serve(d, err) < 0)
        return err->code;
    d->serving = true;
    d->join->log_damaged = false;
    int64_t raft_id;
    bool expected;
    if (repair_log(d, &raft_id, &expected, err) < 0)
        return err->code;
    d->store = store_new();
    store_watch(d->store, on_watch, d);
    if (restore_adopt(d, err) < 0)
        return err->code;
    struct consensus_config config = {.loop = &d->loop,
                                      .dir = raft_dir,
                                      .id = d->id,
                                      .raft_id = raft_id,
                                      .expect_log = expected,
                                      .ret_damaged = &d->join->log_damaged,
                                      .store = d->store,
                                      .bootstrap = bootstrap,
                                      .send = on_raft_send,
                                      .on_leader = on_leader,
                                      .on_cut_off = on_cut_off,
                                      .on_rolled_back = on_rolled_back,
                                      .on_fatal = on_raft_fatal,
                                      .now_ms = on_raft_stamp,
                                      .snapshot_threshold = d->options.snapshot_entries,
                                      .snapshot_trailing = d->options.snapshot_entries / 4,
                                      .arg = d};
    if (consensus_start(&config, &d->consensus, err) < 0) {
        if (d->join->log_damaged) /* nothing was started */
            store_free(steal(&d->store));
        return d->join->log_damaged ? err->code : err_wrap(err, "start from %s", raft_dir);
    }
    copy_load(d);
    if (!expected && repair_log_started(d, raft_id, err) < 0)
        return err->code;
    subsystems_start(d, STAGE_NODE);
    members_on_change(d->member->members);
    keys_on_change(d->trust->keys);
    certs_on_change(d->trust->certs);
    on_leader(d, consensus_leader(d->consensus), consensus_is_ready(d->consensus));
    log_info("node", "%s is node n%lld of cluster %.8s at %s, state index %lld", d->name,
             (long long)d->id, identity_cluster(d->identity), d->address,
             (long long)store_index(d->store));
    address_watch_start(d);
    announcer_refresh(d);
    farewell_resume(d);
    return 0;
}

/* --- the end ------------------------------------------------------------------------------------
 */

/* Last, so that whoever still waited was answered. */
static void stop_carriers(struct daemon *d)
{
    controllers_close(d);
    d->waiters = d->session->asking = NULL;
    sleep_status_release(d);
    peer_tasks_release(d);
    if (d->bus)
        bus_stop(d->bus, NULL, NULL);
    d->bus = NULL;
    if (d->server)
        server_stop(d->server, NULL, NULL);
    d->server = NULL;
    if (d->web)
        web_free(steal(&d->web));
    login_links_free(steal(&d->page->links));
    stalls_free(d->stalls);
    d->stalls = NULL;
    blobs_free(steal(&d->images->blobs));
}

static void on_consensus_stopped(void *arg)
{
    struct daemon *d = arg;
    d->consensus = NULL;
    space_reclaim(d);
    stop_carriers(d);
}

/* What the jobs might still have used is next. */
static void on_jobs_stopped(struct daemon *d)
{
    uv_close((uv_handle_t *)&stop_timer, NULL);
    if (d->consensus)
        consensus_stop(d->consensus, on_consensus_stopped, d);
    else
        stop_carriers(d);
}

/* A thread cannot be canceled, but the process can end at any moment without losing anything. */
static void on_stop_timeout(uv_timer_t *timer)
{
    log_warn("node", "some operations still hang after %d s: exiting without them",
             STOP_JOBS_MS / 1000);
    jobs_abandoned = true;
    uv_stop(timer->loop);
}

static void stop_parts(struct daemon *d)
{
    uv_timer_init(&d->loop, &stop_timer);
    uv_timer_start(&stop_timer, on_stop_timeout, STOP_JOBS_MS, 0);
    /* No new work; what runs is finished first, what is long gives up. */
    atomic_store(&d->giving_up, true);
    subsystems_stop(d);
    job_pools_stop(d, on_jobs_stopped);
}

static void stop_daemon(struct daemon *d, int code, const struct err *err)
{
    if (d->stopping)
        return;
    farewell_end(d);
    if (code == 0 && signalled && shutdown_begin(d))
        return;
    d->stopping = true;
    announcer_refresh(d);
    d->exit_code = code;
    if (err)
        d->fatal = *err;
    log_info("node", "shutting down%s",
             shutdown_is_under_way(d) ? "" : "; containers keep running");
    if (code == 0)
        heartbeat_announce_stop(d->member->heartbeat);
    if (code == 0)
        handover(d, stop_parts);
    else
        stop_parts(d);
}

static void on_signal(uv_signal_t *signal, int number)
{
    struct daemon *d = signal->data;
    log_info("node", "received signal %d", number);
    signalled = true;
    if (!farewell_begin(d))
        daemon_stop(d, 0, NULL);
}

/* --- the beginning ------------------------------------------------------------------------------
 */

static int open_runtime(struct daemon *d, struct err *err)
{
    cleanup_free char *programs = daemon_program_dir();
    cleanup_free char *cgroups = daemon_cgroup_parent(d->data_dir, d->options.cgroup_parent);
    size_t n = d->options.plain_http_n;
    cleanup_free const char **plain_http = mem_alloc(n + 1, sizeof(*plain_http));
    for (size_t i = 0; i < n; i++)
        plain_http[i] = d->options.plain_http[i];
    size_t more = d->options.oci_runtimes_n, more_n = 0;
    cleanup_free const char **oci = mem_alloc(more + 1, sizeof(*oci));
    const char *chosen = NULL;
    for (size_t i = 0; i < more; i++) {
        if (strchr(d->options.oci_runtimes[i], '='))
            oci[more_n++] = d->options.oci_runtimes[i];
        else
            chosen = d->options.oci_runtimes[i];
    }
    cleanup_free const char **cdi_dirs = mem_alloc(d->options.cdi_dirs_n + 1, sizeof(*cdi_dirs));
    for (size_t i = 0; i < d->options.cdi_dirs_n; i++)
        cdi_dirs[i] = d->options.cdi_dirs[i];
    struct runtime_config config = {.data_dir = d->data_dir,
                                    .run_dir = d->run_dir,
                                    .cgroup_parent = cgroups,
                                    .program_dir = programs,
                                    .oci_runtime = chosen,
                                    .oci_runtimes = oci,
                                    .seccomp_profile = d->options.seccomp_profile,
                                    .cdi_dirs = cdi_dirs,
                                    .plain_http = plain_http};
    int rv = runtime_open(&config, &d->runtime, err);
    if (rv == 0)
        runtime_on_registry(d->runtime, registries_access, d->trust->registries);
    return rv;
}

static int resume_member(struct daemon *d, struct err *err)
{
    cleanup_free char *founding = str_printf("%s/identity/founding", d->data_dir);
    if (daemon_start_member(d, file_exists(founding), err) < 0)
        return repair_begin(d, err);
    join_resume_founding(d);
    return 0;
}

static int open_parts(struct daemon *d, struct err *err)
{
    if (daemon_parse_options(d, err) < 0 || data_dir_claim(d->data_dir, err) < 0 ||
        file_mkdirs(d->run_dir, 0755, err) < 0)
        return err->code;
    cleanup_free char *identity_dir = str_printf("%s/identity", d->data_dir);
    cleanup_free char *socket = str_printf("%s/wherry.sock", d->run_dir);
    space_open(d);
    d->trust->registries = registries_new(d);
    if (witness_open(d, err) < 0 || (!d->witness && open_runtime(d, err) < 0) ||
        leave_resume(d->data_dir, err) < 0 || identity_open(identity_dir, &d->identity, err) < 0 ||
        keyring_open(identity_dir, &d->keyring, err) < 0)
        return err->code;
    struct server_config config = {
        .loop = &d->loop, .socket_path = socket, .on_call = api_on_call, .arg = d};
    if (server_start(&config, &d->server, err) < 0)
        return err->code;
    if (web_start(d, err) < 0 || docker_start(d, err) < 0)
        return err->code;
    api_clean_uploads(d);
    job_pools_start(d);
    subsystems_start(d, STAGE_MACHINE);
    if (!identity_is_member(d->identity)) {
        restore_clean(d);
        log_info("node",
                 "%s is not part of a cluster yet: run 'wherry cluster init' or 'wherry node join'",
                 d->name);
        address_watch_start(d);
        announcer_refresh(d);
        return 0;
    }
    return await_address(d, resume_member, err);
}

static void release(struct daemon *d)
{
    core_free(d);
    store_free(d->store);
    quota_release(&d->verbs->quota);
    keyring_free(d->keyring);
    identity_free(d->identity);
    runtime_close(d->runtime);
    registries_free(d->trust->registries);
    outdated_free(d->outdated);
    if (d->witness)
        close(d->lock_fd);
    record_free_list(&pair_type, d->labels, d->labels_n);
    record_free_list(&resource_type, d->resources, d->resources_n);
    free(d->name);
    free(d->data_dir);
    free(d->run_dir);
    free(d->address);
    free(d->listen);
    free(d->address6);
    free(d->listen6);
}

/* Containers that start by the dozen must not hold up raft and heartbeats. Of this thread alone:
 * the jobs' threads and what they start keep the plain priority. Some kernels weigh sessions
 * before threads; what the jobs start makes one of its own. Where it is not allowed, it goes
 * without. */
static void raise_loop(void)
{
    setpriority(PRIO_PROCESS, 0, LOOP_NICE);
    int fd = getsid(0) == getpid() ? open("/proc/self/autogroup", O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        ssize_t rv = dprintf(fd, "%d", LOOP_NICE);
        (void)rv;
        close(fd);
    }
}

static const struct daemon_ops ops = {.start_member = start_member,
                                      .start_bus = start_bus,
                                      .find_address = own_address_find,
                                      .describe = describe_node,
                                      .stop = stop_daemon,
                                      .on_removed = on_removed};

int node_run(const struct node_options *options, struct err *err)
{
    if (geteuid() != 0)
        return err_set(err, ERR_DENIED, "the daemon must run as root: try 'sudo wherry node'");
    mem_tune();
    log_open(options->log_json ? LOG_FORMAT_JSON : LOG_FORMAT_TEXT);
    log_never_block();
    if (str_equal(getenv("WHERRY_CHECK_STATE"), "1"))
        state_check_enable(true);
    sd_notify_take();
    sd_notify_send("STATUS=Starting: loading stored state\n");
    struct daemon *d = core_new();
    d->ops = &ops;
    d->options = *options;
    d->data_dir = str_copy(options->data_dir ? options->data_dir : NODE_DATA_DIR);
    d->run_dir = str_copy(options->run_dir ? options->run_dir : NODE_RUN_DIR);
    signal(SIGPIPE, SIG_IGN);
    umask(0022);
    check(uv_loop_init(&d->loop) == 0);
    d->stalls = stalls_new(&d->loop);
    tidy_start(d);
    d->swap = swap_new(d);
    if (open_parts(d, err) < 0)
        return err->code; /* the process ends: nothing is unwound */
    raise_loop();
    uv_signal_t signals[2];
    static const int numbers[] = {SIGTERM, SIGINT};
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
        uv_signal_init(&d->loop, &signals[i]);
        signals[i].data = d;
        uv_signal_start(&signals[i], on_signal, numbers[i]);
        uv_unref((uv_handle_t *)&signals[i]);
    }
    watchdog_start(d);
    stalls_started(d->stalls);
    while (uv_run(&d->loop, UV_RUN_DEFAULT) != 0 && !d->stopping) {
    }
    if (shutdown_is_under_way(d))
        drbd_shutdown_release(d->runtime);
    const bool again = (d->join->again || d->join->left) && !signalled;
    if (jobs_abandoned && !again)
        fd_release_all();
    if (jobs_abandoned && d->exit_code == 0)
        return again ? again_run(err) : 0;
    if (jobs_abandoned) {
        *err = d->fatal;
        return d->exit_code;
    }
    int code = d->exit_code;
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        uv_close((uv_handle_t *)&signals[i], NULL);
    uv_run(&d->loop, UV_RUN_DEFAULT);
    controllers_free(d);
    if (uv_loop_close(&d->loop) < 0)
        log_warn("node", "the event loop still has open handles");
    if (code < 0)
        *err = d->fatal;
    struct err failed;
    if (d->join->left && d->runtime && haproxy_remove(d->runtime, &failed) < 0)
        log_warn("ingress", "%s", failed.msg);
    release(d);
    if (code == 0 && d->join->left)
        code = leave_forget(options->data_dir ? options->data_dir : NODE_DATA_DIR, err);
    free(d);
    return again && code == 0 ? again_run(err) : code;
}
