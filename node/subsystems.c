/* SPDX-License-Identifier: Apache-2.0 */
#include "node/subsystems.h"

#include "base/base.h"
#include "node/api/api.h"
#include "node/api/audit/audit_queue.h"
#include "node/api/callers.h"
#include "node/api/cluster/docker_copies.h"
#include "node/automation/autoscale/autoscaler.h"
#include "node/automation/git/gitops.h"
#include "node/automation/update/updater.h"
#include "node/backup/offsite/offsite.h"
#include "node/backup/restore/restores.h"
#include "node/backup/state/backup.h"
#include "node/backup/state/backup_schedule.h"
#include "node/cluster/discovery/announcer.h"
#include "node/cluster/leader/hold_expiry.h"
#include "node/cluster/member/pool_watch.h"
#include "node/cluster/member/space.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/core.h"
#include "node/frontend/docker/docker.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/session/session.h"
#include "node/frontend/session/tunnel.h"
#include "node/frontend/web/published.h"
#include "node/image/builds/builds.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/image/local/imagecare.h"
#include "node/image/registry/pushed_copies.h"
#include "node/monitor/notify/notify.h"
#include "node/monitor/usage/usage_recorder.h"
#include "node/network/acme/sites.h"
#include "node/network/dns/dns.h"
#include "node/network/ingress/floating_ip.h"
#include "node/network/ingress/ingress.h"
#include "node/network/mesh/mesh.h"
#include "node/network/probe/prober.h"
#include "node/security/trust/certs.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/registries.h"
#include "node/storage/copies/copies.h"
#include "node/storage/swap/swap.h"
#include "node/storage/usage/disk_watch.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/lease.h"
#include "node/task/history/task_history.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "node/task/standalone/standalone.h"
#include "node/task/storage/file_conflicts.h"
#include "node/task/storage/kept_files.h"
#include "node/task/storage/storage_watch.h"
#include "node/task/storage/watch_mounts.h"
#include "node/task/storage/watch_paths.h"
#include "node/task/storage/watch_records.h"
#include "node/task/storage/watch_servers.h"

/* --- what connects parts that may not include each other -------------------------------------- */

/* The address of the name server exists now, and other nodes may be reached. */
static void on_networks(struct daemon *d)
{
    dns_listen(d->dns);
    dns_on_change(d->dns, TABLE_BIT(TABLE_NODE));
    ingress_on_change(d->ingress, 0);
    prober_on_network(d);
}

static void start_network(struct daemon *d)
{
    d->task->netsync = netsync_new(d, on_networks);
}

static void on_mesh(struct daemon *d)
{
    netsync_request(d->task->netsync);
}

static void start_mesh(struct daemon *d)
{
    d->mesh = mesh_new(d, d->witness ? NULL : on_mesh);
}

static void on_merge_failed(struct daemon *d, struct err *err)
{
    file_conflicts_resolve(d, err);
}

static void start_imagecare(struct daemon *d)
{
    imagecare_start(d, on_merge_failed);
}

static void start_notify(struct daemon *d)
{
    d->notify = notify_new(d, api_verb("cluster.health"));
}

/* --- parts with an interface of their own ----------------------------------------------------- */

static void start_swap(struct daemon *d)
{
    swap_start(d->swap);
}

static void start_blobs(struct daemon *d)
{
    d->images->blobs = blobs_new(d);
    d->image_peers = blobs_peers(d->images->blobs);
}

static void share_blobs(struct daemon *d)
{
    blobs_on_member(d->images->blobs);
}

static void start_container_waiters(struct daemon *d)
{
    d->session->asking = waiters_new(d);
}

static void start_waiters(struct daemon *d)
{
    d->waiters = waiters_new(d);
}

static void wake_waiters(struct daemon *d, uint64_t tables)
{
    (void)tables;
    waiters_wake(d->waiters);
}

static void start_dns(struct daemon *d)
{
    d->dns = dns_new(d);
}

static void tell_dns(struct daemon *d, uint64_t tables)
{
    if (d->dns) /* entries are still applied while the daemon stops */
        dns_on_change(d->dns, tables);
}

static void stop_dns(struct daemon *d)
{
    if (d->dns)
        dns_free(steal(&d->dns));
}

static void tell_docker(struct daemon *d, uint64_t tables)
{
    docker_on_change(d->docker, tables);
}

static void stop_docker(struct daemon *d)
{
    docker_free(steal(&d->docker));
}

static void tell_announcer(struct daemon *d, uint64_t tables)
{
    if (tables & TABLE_BIT(TABLE_TOKEN))
        announcer_refresh(d);
}

static void tell_registries(struct daemon *d, uint64_t tables)
{
    if (tables & TABLE_BIT(TABLE_REGISTRY))
        registries_on_change(d->trust->registries);
}

static void start_replication(struct daemon *d)
{
    pushed_copies_on_change(d, TABLE_BIT(TABLE_PUSHED));
}

static void start_restores(struct daemon *d)
{
    restores_on_change(d, TABLE_BIT(TABLE_OFFSITE_RESTORE));
}

/* --- the table -------------------------------------------------------------------------------- */

enum {
    ALL_NODES,
    NO_WITNESS,
};

static const struct part {
    enum part_stage stage;
    int nodes;
    void (*start)(struct daemon *d);
    /* These two are for a part that is no controller, or has one only while it is in use. Its
     * stop() is also called if it has not started. */
    void (*on_change)(struct daemon *d, uint64_t tables);
    void (*stop)(struct daemon *d);
} parts[] = {
    {STAGE_MACHINE, NO_WITNESS, .start = start_swap},
    {STAGE_MACHINE, NO_WITNESS, .start = start_blobs},
    {STAGE_MACHINE, NO_WITNESS, .start = builds_sweep},
    {STAGE_MACHINE, NO_WITNESS, .start = sessions_start},
    {STAGE_MACHINE, NO_WITNESS, .start = tunnels_start},
    {STAGE_MACHINE, NO_WITNESS, .start = start_container_waiters},
    {STAGE_MACHINE, NO_WITNESS, .start = standalone_start},
    {STAGE_MACHINE, NO_WITNESS, .start = storage_watch_start},
    {STAGE_MACHINE, NO_WITNESS, .start = watch_servers_start},
    /* Before the core, where proposals end that read the catalog of pushed images. */
    {STAGE_NODE, NO_WITNESS, .start = start_replication, .on_change = pushed_copies_on_change},
    {STAGE_NODE, ALL_NODES, .start = core_start, .on_change = core_on_watch},
    {STAGE_NODE, ALL_NODES, .start = space_start},
    {STAGE_NODE, ALL_NODES, .start = audit_queue_start},
    {STAGE_NODE, ALL_NODES, .start = keys_start},
    {STAGE_NODE, ALL_NODES, .start = certs_start},
    {STAGE_NODE, ALL_NODES, .on_change = tell_announcer},
    {STAGE_NODE, ALL_NODES, .on_change = tell_registries},
    {STAGE_NODE, NO_WITNESS, .start = sites_start},
    {STAGE_NODE, NO_WITNESS, .start = pool_watch_start},
    {STAGE_NODE, NO_WITNESS, .start = start_network},
    {STAGE_NODE, NO_WITNESS, .start = start_imagecare},
    {STAGE_NODE, NO_WITNESS, .start = hold_expiry_start},
    {STAGE_NODE, NO_WITNESS, .start = updater_start},
    {STAGE_NODE, NO_WITNESS, .start = autoscaler_start},
    {STAGE_NODE, NO_WITNESS, .start = gitops_start},
    {STAGE_NODE, NO_WITNESS, .start = start_notify},
    {STAGE_NODE, NO_WITNESS, .start = start_dns, .on_change = tell_dns, .stop = stop_dns},
    {STAGE_NODE, NO_WITNESS, .start = ingress_start},
    {STAGE_NODE, NO_WITNESS, .start = published_start},
    {STAGE_NODE, NO_WITNESS, .start = floating_ip_start},
    {STAGE_NODE, NO_WITNESS, .start = task_history_start},
    {STAGE_NODE, NO_WITNESS, .start = reconcile_start},
    {STAGE_NODE, NO_WITNESS, .start = watch_records_start},
    {STAGE_NODE, NO_WITNESS, .start = watch_mounts_start},
    {STAGE_NODE, NO_WITNESS, .start = kept_files_count},
    {STAGE_NODE, NO_WITNESS, .start = watch_paths_start},
    {STAGE_NODE, NO_WITNESS, .start = docker_copies_start},
    {STAGE_NODE, NO_WITNESS, .start = lease_start},
    {STAGE_NODE, NO_WITNESS, .start = copies_start},
    {STAGE_NODE, NO_WITNESS, .start = disk_watch_start},
    {STAGE_NODE, NO_WITNESS, .start = start_restores, .on_change = restores_on_change},
    {STAGE_NODE, ALL_NODES, .start = usage_recorder_start},
    {STAGE_NODE, ALL_NODES, .start = start_mesh},
    {STAGE_NODE, NO_WITNESS, .start = prober_start},
    {STAGE_NODE, ALL_NODES, .start = backups_start},
    {STAGE_NODE, NO_WITNESS, .start = backup_schedule_start},
    {STAGE_NODE, ALL_NODES, .start = offsite_start, .on_change = offsite_on_change,
     .stop = offsite_stop},
    {STAGE_NODE, ALL_NODES, .on_change = tell_docker, .stop = stop_docker},
    /* After all that its callers may wait for. */
    {STAGE_NODE, ALL_NODES, .start = start_waiters, .on_change = wake_waiters},
    {STAGE_NODE, ALL_NODES, .start = callers_start},
    {STAGE_NODE, ALL_NODES, .start = share_blobs},
};

static bool is_here(const struct daemon *d, const struct part *part)
{
    return part->nodes == ALL_NODES || !d->witness;
}

void subsystems_start(struct daemon *d, enum part_stage stage)
{
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        if (parts[i].stage == stage && parts[i].start && is_here(d, &parts[i]))
            parts[i].start(d);
}

void subsystems_on_change(struct daemon *d, uint64_t tables)
{
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        if (parts[i].on_change && is_here(d, &parts[i]))
            parts[i].on_change(d, tables);
}

void subsystems_stop(struct daemon *d)
{
    for (size_t i = ARRAY_SIZE(parts); i-- > 0;)
        if (parts[i].stop && is_here(d, &parts[i]))
            parts[i].stop(d);
    controllers_stop(d);
}
