/* SPDX-License-Identifier: Apache-2.0 */
/* The mesh's job: store the file, configure the device, and read it. */
#include "node/network/mesh/mesh_internal.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/mesh/routing.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/other_firewalls.h"
#include "runtime/net/host_routes.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <linux/netlink.h>

enum {
    /* After a new key, a busy tunnel starts a handshake at once, and so does the peer when it
     * learns the key. If the two cross, both wait 5 s. The delay lets ours fail first. */
    PUBLISH_DELAY_MS = 100,
};

struct device_job {
    struct mesh *mesh;
    const char *data_dir; /* the daemon's, which outlives its jobs */
    struct mesh_file file;
    bool save, probe;
    bool configure; /* else the device is only read */
    bool create;    /* it may be created */
    bool forward;   /* a witness relays, but does not forward on its other interfaces */
    struct in6_addr own_address;
    struct wireguard_config config;
    struct in_addr addresses[2];
    struct wireguard_peer *peers;
    struct wireguard_endpoint *last_endpoints; /* in step with peers */
    char *cgroup_parent;
    uint32_t opened_generation; /* as in struct mesh */

    enum wireguard_kind support;
    struct wireguard_key public_key;
    struct wireguard_status status;
    struct err save_err, err;
};

enum tunnel_support mesh_support_of(enum wireguard_kind kind)
{
    return kind == WIREGUARD_KERNEL      ? TUNNEL_KERNEL
           : kind == WIREGUARD_USERSPACE ? TUNNEL_USERSPACE
                                         : TUNNEL_NONE;
}

static const struct wireguard_peer_status *find_status(const struct wireguard_status *status,
                                                       const void *key)
{
    for (size_t i = 0; i < status->peers_n; i++)
        if (memcmp(status->peers[i].public_key.bytes, key, WIREGUARD_KEY_BYTES) == 0)
            return &status->peers[i];
    return NULL;
}

static void configure(struct device_job *job)
{
    struct wireguard_status before = {0};
    struct err unread;
    if (job->config.peers_n == 0) {
        wireguard_remove(job->config.run_dir, &job->err);
        return;
    }
    wireguard_read(job->config.run_dir, &before, &unread);
    /* After a new key, or on a new device, a peer is most likely where it was. */
    for (size_t i = 0; i < job->config.peers_n; i++)
        if (job->peers[i].endpoint.port == 0 &&
            !find_status(&before, job->peers[i].public_key.bytes))
            job->peers[i].endpoint = job->last_endpoints[i];
    if (job->create || before.kind != WIREGUARD_NONE)
        wireguard_apply(&job->config, &job->err);
    wireguard_status_release(&before);
}

/* On other nodes, the container network does this. */
static void open_firewalls(struct device_job *job)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct foreign foreign;
    struct err unread; /* without nftables, there is nothing to open */
    char advice[FOREIGN_TEXT];
    uint32_t generation;
    if (netlink_open(NETLINK_NETFILTER, &nl, &unread) < 0 ||
        nft_generation(nl, &generation, &unread) < 0 || generation == job->opened_generation ||
        other_firewalls_scan(nl, true, &foreign, &unread) < 0)
        return;
    other_firewalls_set_mesh(&foreign, job->config.port, advice);
    job->opened_generation = generation;
}

static void work(void *arg)
{
    struct device_job *job = arg;
    struct err unread;
    if (job->save)
        mesh_file_save(job->data_dir, &job->file, &job->save_err);
    if (job->probe)
        job->support = wireguard_support();
    wireguard_key_public(&job->config.private_key, &job->public_key);
    const uint32_t link_mtu = host_routes_mtu(&job->own_address);
    job->config.mtu =
        (uint16_t)((link_mtu < MESH_LINK_MTU_MIN || link_mtu > MESH_LINK_MTU_MAX ? MESH_LINK_MTU
                                                                                 : link_mtu) -
                   WIREGUARD_OVERHEAD6);
    if (job->configure)
        configure(job);
    if (job->config.peers_n > 0 || !job->configure)
        wireguard_read(job->config.run_dir, &job->status, &unread);
    if (job->forward && job->status.kind != WIREGUARD_NONE && job->err.code == 0) {
        file_write_kernel("/proc/sys/net/ipv4/conf/" NETNAME_MESH "/forwarding", "1", &job->err);
        open_firewalls(job);
    }
}

static void take_status(struct mesh *m, const struct wireguard_status *status)
{
    m->kind = status->kind;
    for (size_t i = 0; i < m->peers_n; i++) {
        struct mesh_peer *peer = &m->peers[i];
        const struct wireguard_peer_status *found =
            peer->card.public_key.len > 0 ? find_status(status, peer->card.public_key.data) : NULL;
        peer->installed = found != NULL;
        /* The daemon may have stopped while the peer still sent through this tunnel. */
        if (found && !m->probed)
            peer->drained_ms = INT64_MAX;
        peer->status = found ? *found : (struct wireguard_peer_status){0};
        if (peer->status.endpoint.port != 0)
            peer->last_endpoint = peer->status.endpoint;
    }
}

static void note_error(struct mesh *m, const struct err *err)
{
    if (err->code != 0 && strcmp(m->error, err->msg) != 0)
        log_warn("network", "WireGuard: %s", err->msg);
    str_fill(m->error, sizeof(m->error), err->code ? err->msg : "");
}

static void free_job(struct device_job *job)
{
    for (size_t i = 0; i < job->config.peers_n; i++)
        free((void *)(uintptr_t)job->peers[i].routes);
    explicit_bzero(&job->config.private_key, sizeof(job->config.private_key));
    mesh_file_release(&job->file);
    wireguard_status_release(&job->status);
    free(job->peers);
    free(job->last_endpoints);
    free(job->cgroup_parent);
    free(job);
}

static void done(void *arg)
{
    struct device_job *job = arg;
    struct mesh *m = job->mesh;
    m->running = false;
    if (job->save && job->save_err.code == 0) {
        mesh_file_release(&m->stored);
        record_copy(&mesh_file_type, &job->file, &m->stored);
    }
    if (job->probe)
        m->support = mesh_support_of(job->support);
    if (m->probed && memcmp(&m->public_key, &job->public_key, sizeof(m->public_key)) != 0)
        m->publish_ms = clock_boot_ms() + PUBLISH_DELAY_MS;
    m->public_key = job->public_key;
    m->mtu = job->config.mtu;
    m->opened_generation = job->opened_generation;
    take_status(m, &job->status);
    m->probed = true;
    note_error(m, job->err.code ? &job->err : &job->save_err);
    if (!controller_is_stopped(m->controller))
        routing_observe(m->routing);
    free_job(job);
    mesh_wake(m);
}

static struct wireguard_peer device_peer(const struct mesh *m, const struct mesh_peer *peer)
{
    const struct mesh_route *route = &peer->route;
    const struct wireguard_route direct = {.address = netname_mesh_address((uint32_t)peer->id),
                                           .source = netname_mesh_address((uint32_t)m->daemon->id)};
    struct wireguard_peer p = {.endpoint = route->endpoint,
                               .keepalive_s =
                                   route->keepalive_s ? route->keepalive_s : MESH_KEEPALIVE_S,
                               .routes_n = route->routes_n ? route->routes_n : 1,
                               .prefix6 = netname_mesh_prefix((uint32_t)peer->id)};
    p.routes = mem_copy(route->routes_n ? route->routes : &direct, p.routes_n * sizeof(direct));
    memcpy(p.public_key.bytes, peer->card.public_key.data, WIREGUARD_KEY_BYTES);
    return p;
}

static struct device_job *new_job(struct mesh *m)
{
    const struct daemon *d = m->daemon;
    struct device_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct device_job){
        .mesh = m,
        .data_dir = d->data_dir,
        .probe = m->probe,
        .configure = m->probed, /* before that, who is listed is not known */
        .create = m->admitted,
        .forward = d->witness,
        .opened_generation = m->opened_generation,
        .own_address = d->ip.s_addr ? netip_from4(d->ip) : d->ip6,
        .addresses = {netname_mesh_address((uint32_t)d->id),
                      netname_relay_address((uint32_t)d->id)},
        .peers = mem_alloc(m->peers_n, sizeof(*job->peers)),
        .last_endpoints = mem_alloc(m->peers_n, sizeof(*job->last_endpoints)),
        .cgroup_parent = daemon_cgroup_parent(d->data_dir, d->options.cgroup_parent)};
    job->config = (struct wireguard_config){.allow_userspace = true,
                                            .run_dir = d->run_dir,
                                            .cgroup_parent = job->cgroup_parent,
                                            .port = (uint16_t)d->port,
                                            .addresses = job->addresses,
                                            .addresses_n = ARRAY_SIZE(job->addresses),
                                            .peers = job->peers};
    memcpy(job->config.private_key.bytes, m->file.private_key.data, WIREGUARD_KEY_BYTES);
    /* A cloned disk has its original's key, and would draw that node's traffic to itself. */
    for (size_t i = 0; i < m->peers_n && !d->is_copy && !d->removed; i++)
        if (m->peers[i].listed) {
            job->last_endpoints[job->config.peers_n] = m->peers[i].last_endpoint;
            job->peers[job->config.peers_n++] = device_peer(m, &m->peers[i]);
        }
    return job;
}

/* All that lasts of a configuration, but for the key, which is in the file. */
static void fingerprint(const struct device_job *job, struct buf *out)
{
    buf_put_u32(out, job->configure);
    buf_put_u32(out, job->create && job->config.peers_n > 0);
    for (size_t i = 0; i < job->config.peers_n; i++) {
        const struct wireguard_peer *peer = &job->peers[i];
        buf_append(out, peer->public_key.bytes, WIREGUARD_KEY_BYTES);
        buf_put_u32(out, peer->keepalive_s);
        for (size_t k = 0; k < peer->routes_n; k++) {
            buf_put_u32(out, peer->routes[k].address.s_addr);
            buf_put_u32(out, peer->routes[k].source.s_addr);
            buf_put_u32(out, peer->routes[k].mtu);
        }
    }
}

/* Is there an endpoint that the device does not have? Without a device it waits for the next poll.
 */
static bool has_new_endpoint(const struct mesh *m)
{
    for (size_t i = 0; i < m->peers_n; i++)
        if (m->peers[i].listed && m->peers[i].installed && m->peers[i].route.endpoint.port != 0 &&
            !m->error[0])
            return true;
    return false;
}

bool mesh_device_sync(struct mesh *m, bool poll)
{
    struct daemon *d = m->daemon;
    struct device_job *job = new_job(m);
    cleanup_buf struct buf print = BUF_INIT;
    fingerprint(job, &print);
    if (!poll && !m->probe && !has_new_endpoint(m) &&
        record_equal(&mesh_file_type, &m->file, &m->attempted) && print.len == m->applied.len &&
        memcmp(print.data, m->applied.data, print.len) == 0) {
        free_job(job);
        return false;
    }
    buf_release(&m->applied);
    buf_append(&m->applied, print.data, print.len);
    mesh_file_release(&m->attempted);
    record_copy(&mesh_file_type, &m->file, &m->attempted);
    record_copy(&mesh_file_type, &m->file, &job->file);
    job->save = !record_equal(&mesh_file_type, &m->file, &m->stored);
    job->probe |= m->error[0] && m->support != TUNNEL_KERNEL;
    for (size_t i = 0; i < m->peers_n && job->configure; i++)
        if (m->peers[i].listed && (job->create || m->peers[i].installed))
            m->peers[i].route.endpoint = (struct wireguard_endpoint){0};
    m->probe = false;
    m->running = true;
    daemon_job(d, POOL_NETWORK, work, done, job);
    return true;
}
