/* SPDX-License-Identifier: Apache-2.0 */
/* In place of what needs a kernel of one's own: cgroups, mounts, networks and HAProxy. */
#include "world.h"

#include "base/fs/file.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/unreachable.h"
#include "node/cluster/peers/portcheck.h"
#include "node/common/daemon.h"
#include "node/network/dns/dns.h"
#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/haproxy_config.h"
#include "node/network/ingress/haproxy_sync.h"
#include "node/network/probe/prober.h"
#include "node/task/health/port_check.h"
#include "node/task/health/task_sockets.h"
#include "node/task/network/netpaths.h"
#include "node/task/network/netstate.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/oci/oci.h"
#include "runtime/net/fastpath/fastpath.h"
#include "runtime/net/host_address.h"
#include "runtime/net/host_survey.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netns.h"
#include "runtime/net/netwatch.h"
#include "runtime/net/network.h"
#include "runtime/net/tcp_connections.h"
#include "runtime/net/wireguard/wireguard.h"
#include "runtime/volume/volume.h"

#include <errno.h>
#include <ifaddrs.h>
#include <sys/eventfd.h>
#include <sys/mount.h>
#include <unistd.h>

int boundary_may_fail(const char *what, struct err *err)
{
    if (world->machines[me->machine].disk_full && !str_equal(what, "remove"))
        return err_errno(err, ENOSPC, "%s", what);
    if (world->failing_permille == 0 || world_below(1000) >= world->failing_permille)
        return 0;
    return err_set(err, ERR_IO, "%s: simulated failure", what);
}

/* --- cgroups and the OCI runtime -------------------------------------------------------------- */

int cgroup_probe(struct runtime *rt, struct err *err)
{
    (void)err;
    rt->cgroup_mode = CGROUP_V2;
    return 0;
}

int cgroup_make(const struct runtime *rt, const char *group, struct err *err)
{
    (void)rt, (void)group, (void)err;
    return 0;
}

int oci_open(struct runtime *rt, const char *wanted, const char *const *more, struct err *err)
{
    (void)rt, (void)wanted, (void)more, (void)err;
    return 0;
}

void oci_close(struct runtime *rt)
{
    (void)rt;
}

const char *runtime_oci_version(const struct runtime *rt)
{
    (void)rt;
    return "crun 1.8.1";
}

bool runtime_oci_all_tried(const struct runtime *rt)
{
    (void)rt;
    return true;
}

void runtime_oci_list(const struct runtime *rt, struct runtime_oci **ret_list, size_t *ret_n)
{
    const struct runtime_oci crun = {.name = str_copy("crun"),
                                     .path = str_copy("/usr/bin/crun"),
                                     .version = str_copy(runtime_oci_version(rt)),
                                     .reason = str_copy(""),
                                     .works = true,
                                     .is_default = true};
    *ret_list = mem_copy(&crun, sizeof(crun));
    *ret_n = 1;
}

/* --- mounts ----------------------------------------------------------------------------------- */

/* No file system hangs. */
int mount_probe(const char *path, struct err *err)
{
    (void)path, (void)err;
    return 0;
}

/* Every machine has the file server's directory at /server. */
int volume_mount(const char *path, const struct volume_mount *m, struct err *err)
{
    const char *colon = strchr(m->device, ':');
    cleanup_free char *share = colon ? str_printf("/server%s", colon + 1) : str_copy(m->device);
    if (volume_is_mounted(path))
        return 0;
    if (boundary_may_fail("mount", err) < 0 || file_mkdirs(share, 0755, err) < 0)
        return err->code;
    return mount(share, path, NULL, MS_BIND, NULL) < 0 ? err_errno(err, errno, "mount") : 0;
}

/* --- networks --------------------------------------------------------------------------------- */

static void forget_ways(bool of_ingress)
{
    struct machine *m = &world->machines[me->machine];
    size_t kept = 0;
    for (size_t i = 0; i < m->ways_n; i++)
        if ((m->ways[i].kind == WAY_INGRESS) != of_ingress)
            m->ways[kept++] = m->ways[i];
    m->ways_n = kept;
}

static void add_way(enum way_kind kind, int port, const char *task, int target)
{
    struct machine *m = &world->machines[me->machine];
    if (m->ways_n == ARRAY_SIZE(m->ways))
        return;
    m->ways[m->ways_n] = (struct way){.kind = kind, .port = port, .target = target};
    str_fill(m->ways[m->ways_n++].task, sizeof(m->ways->task), task);
}

static void add_backend(const struct network_state *state, enum way_kind kind, int port,
                        struct network_backend to)
{
    for (size_t i = 0; i < state->endpoints_n; i++)
        if (netip_equal(&state->endpoints[i].addresses[0].address, &to.address))
            add_way(kind, port, state->endpoints[i].id, to.port);
}

static void add_publish(const struct network_state *state, enum way_kind kind,
                        const struct network_publish *p)
{
    for (size_t i = 0; i < p->backends_n; i++)
        add_backend(state, kind, p->port, p->backends[i]);
}

static void add_service(const struct network_state *state, const struct network_service *s)
{
    uint16_t target = 80;
    for (size_t i = 0; i < s->splits_n; i++)
        if (s->splits[i].port == 80) {
            add_publish(state, WAY_SERVICE, &s->splits[i]);
            return;
        }
    for (size_t i = 0; i < s->ports_n; i++)
        target = s->ports[i].port == 80 ? s->ports[i].target : target;
    for (size_t i = 0; i < s->backends_n; i++)
        add_backend(state, WAY_SERVICE, 80, (struct network_backend){s->backends[i], target});
}

static void describe_publish(const struct network_publish *p, struct buf *out)
{
    buf_printf(out, "port %u/%u:", p->port, p->protocol);
    for (size_t i = 0; i < p->backends_n; i++) {
        buf_append(out, &p->backends[i].address, sizeof(struct in6_addr));
        buf_printf(out, "%u,", p->backends[i].port);
    }
}

static void describe_egress(const struct egress_service *service, struct buf *out)
{
    for (size_t layer = 0; layer < EGRESS_LAYERS; layer++)
        buf_printf(out, "egress %s,", str_or_empty(service->rules[layer].text));
    for (size_t i = 0; i < service->containers_n; i++)
        buf_printf(out, "of %s,", service->containers[i]);
}

/* Appends where @state sends packets. */
static void describe_network(const struct network_state *state, struct buf *out)
{
    buf_printf(out, "%zu networks, %zu peers", state->networks_n, state->peers_n);
    for (size_t i = 0; i < state->endpoints_n; i++)
        buf_printf(out, "%s has %zu", state->endpoints[i].id, state->endpoints[i].addresses_n);
    buf_append(out, state->remotes, state->remotes_n * sizeof(*state->remotes));
    buf_append(out, state->identities, state->identities_n * sizeof(*state->identities));
    buf_append(out, state->gateways, state->gateways_n * sizeof(*state->gateways));
    for (size_t i = 0; state->egress && i < state->egress->services_n; i++)
        describe_egress(&state->egress->services[i], out);
    for (size_t i = 0; i < state->publishes_n; i++)
        describe_publish(&state->publishes[i], out);
    for (size_t i = 0; i < state->services_n; i++) {
        const struct network_service *s = &state->services[i];
        buf_append(out, &s->address, sizeof(s->address));
        buf_append(out, s->backends, s->backends_n * sizeof(*s->backends));
        for (size_t k = 0; k < s->splits_n; k++)
            describe_publish(&s->splits[k], out);
    }
}

static struct buf applied_network;
static bool has_applied; /* since the last call of prober_on_network() */

/* This follows each step of netsync. If that has left the kernel alone, the kernel must have what
 * is worked out again from the whole state. */
void prober_on_network(struct daemon *d)
{
    cleanup_buf struct buf wanted = BUF_INIT;
    struct netstate net;
    if (!has_applied && netstate_init(&net, d, NULL)) {
        describe_network(&net.state, &wanted);
        netstate_release(&net);
        check(wanted.len == applied_network.len &&
              memcmp(wanted.data, applied_network.data, wanted.len) == 0);
    }
    has_applied = false;
}

int network_apply_each(struct network_memory *memory, const struct network_state *state,
                       bool *ret_connected, struct err *err)
{
    (void)memory;
    fiber_sleep(world_below(5));
    const int rv = boundary_may_fail("configure the network", err);
    for (size_t i = 0; i < state->endpoints_n; i++)
        ret_connected[i] = rv == 0 && file_exists(state->endpoints[i].netns);
    has_applied = true;
    if (rv < 0)
        return rv;
    buf_reset(&applied_network);
    describe_network(state, &applied_network);
    struct machine *m = &world->machines[me->machine];
    m->backends = m->served_ports = 0;
    forget_ways(false);
    for (size_t i = 0; i < state->services_n; i++)
        add_service(state, &state->services[i]);
    for (size_t i = 0; i < state->publishes_n; i++) {
        const struct network_publish *p = &state->publishes[i];
        add_publish(state, WAY_PUBLISHED, p);
        m->backends += p->backends_n;
        if (p->backends_n > 0 && p->port >= FIRST_PORT && p->port < FIRST_PORT + 64)
            m->served_ports |= UINT64_C(1) << (p->port - FIRST_PORT);
    }
    return 0;
}

/* The machines share a network namespace without addresses, and asking it is slow. */
int getifaddrs(struct ifaddrs **ret)
{
    *ret = NULL;
    return 0;
}

int netaddresses_query(struct netaddresses *ret, struct err *err)
{
    (void)err;
    *ret = (struct netaddresses){0};
    return 0;
}

int network_netns_create(const char *path, struct err *err)
{
    return file_write_fast(path, "", 0, 0600, err);
}

int network_netns_remove(const char *path, struct err *err)
{
    (void)err;
    unlink(path);
    return 0;
}

bool network_has_ipv6(void)
{
    return true;
}

int netwatch_open(int bus, struct err *err)
{
    (void)bus, (void)err;
    return eventfd(0, EFD_CLOEXEC); /* nobody else changes the network */
}

int host_survey_init(struct host_survey *survey, const struct network_prefix *ranges, size_t n,
                     struct err *err)
{
    (void)ranges, (void)n, (void)err;
    *survey = (struct host_survey){0};
    return 0;
}

int host_address_find6(struct in_addr beside, const struct in6_addr *current, struct in6_addr *ret,
                       struct err *err)
{
    (void)beside, (void)current, (void)ret;
    return err_set(err, ERR_NOTFOUND, "no IPv6 address");
}

static const char *entered; /* the network namespace; NULL: the machine's */

int netns_enter(const char *path, int *ret_home, struct err *err)
{
    (void)err;
    entered = path;
    *ret_home = -1;
    return 0;
}

void netns_leave(int home)
{
    (void)home;
    entered = NULL;
}

/* The port that the program in @netns listens on; 0: none. */
static uint16_t port_in(const char *netns)
{
    const struct box *b = box_in(netns);
    return b && b->serves ? (uint16_t)b->does.port : 0;
}

int listeners_read(struct listener **ret, size_t *ret_n, struct err *err)
{
    const uint16_t first = entered ? port_in(entered) : world->machines[me->machine].taken_port;
    (void)err;
    *ret = NULL;
    *ret_n = 0;
    for (int i = 0; first && i < (entered ? 1 : 5); i++)
        ARRAY_ADD(*ret, *ret_n) =
            (struct listener){.protocol = IPPROTO_TCP, .port = (uint16_t)(first + i), .six = true};
    return 0;
}

void port_check_run(struct port_check *ports, struct runtime *rt, const char *id)
{
    const struct listener only = {
        .protocol = IPPROTO_TCP, .port = port_in(ports->netns), .six = true};
    (void)rt, (void)id;
    port_check_evaluate(ports, &only, only.port != 0);
}

void task_sockets_read(struct task_sockets *sockets, struct runtime *rt, const char *id)
{
    struct err err;
    const struct box *b = box_running(id, &err);
    (void)rt;
    if (!b)
        return;
    sockets->is_visible = true;
    sockets->runs_script = sockets->listens_inside = b->does.initializes && !b->serves;
    if (b->serves && b->does.port)
        sockets->open = str_printf("%" PRId64 "/tcp", b->does.port);
}

bool port_check_is_reachable(const char *netns)
{
    return port_in(netns) != 0;
}

void listener_holder(const struct listener *listener, char out[LISTENERS_HOLDER])
{
    (void)listener;
    str_fill(out, LISTENERS_HOLDER, "another program");
}

int tcp_connections_read(const char *netns, struct tcp_connection **ret, size_t *ret_n,
                         struct err *err)
{
    const struct tcp_connection download = {
        .id = 1, .port = 80, .segments_in = 1, .segments_out = 99, .received_ago_ms = 20000};
    (void)netns, (void)err;
    *ret = world->downloading ? mem_copy(&download, sizeof(download)) : NULL;
    *ret_n = world->downloading;
    return 0;
}

int tcp_connections_read_all(const char *netns, struct tcp_connection **ret, size_t *ret_n,
                             struct err *err)
{
    return tcp_connections_read(netns, ret, ret_n, err);
}

enum wireguard_kind wireguard_support(void)
{
    return WIREGUARD_NONE;
}

static void report_pings(const void *pings, struct ping_report *ret)
{
    const struct machine *own = pings;
    ret->pings = true;
    for (const struct machine *m = world->machines; m < world->machines + MACHINES; m++)
        if (m->unreachable || own->unreachable)
            LIST_ADD(ret->silent) = (struct silent_peer){m->node_id};
}

struct netpaths *netpaths_new(struct daemon *d, void (*on_change)(void *arg), void *arg)
{
    (void)on_change, (void)arg;
    d->member->report_pings = report_pings;
    d->member->pings = &world->machines[me->machine];
    return NULL;
}

/* No firewall is in the way. */
void portcheck_run(struct daemon *d, const struct node *nodes, size_t n, portcheck_cb cb, void *arg)
{
    (void)d, (void)nodes, (void)n;
    cb(arg, (const char *[]){NULL}, 0);
}

void prober_start(struct daemon *d)
{
    (void)d;
}

/* Programs find each other without a name server. */
void dns_listen(struct dns *dns)
{
    (void)dns;
}

/* --- HAProxy ---------------------------------------------------------------------------------- */

/* Appends all that HAProxy would be told about @route. */
static void describe_route(const struct route *route, struct buf *out)
{
    size_t n;
    cleanup_free struct haproxy_server *servers = haproxy_config_servers(route, &n);
    buf_puts(out, "<");
    haproxy_config_put_route(route, 0, out);
    haproxy_config_put_shortcut(route, 0, false, out);
    haproxy_config_put_shortcut(route, 0, true, out);
    haproxy_config_put_backend(route, 0, true, servers, n, out);
    buf_puts(out, ">");
}

/* Works out everything again, and aborts if that differs in what is marked as unchanged. */
static void check_unchanged_routes(const struct routes *routes)
{
    static struct buf before;
    struct buf now = BUF_INIT;
    const struct route *route;
    for (size_t i = 0; (route = routes_at(routes, i)); i++) {
        const size_t start = now.len;
        describe_route(route, &now);
        check(!route->is_unchanged || strstr(before.data, now.data + start));
    }
    check(!routes->is_unchanged || str_equal(before.data, now.data));
    buf_release(&before);
    before = now;
}

int haproxy_sync(const struct runtime *rt, struct haproxy_memory *memory,
                 const struct routes *routes, const struct buf *challenges,
                 struct haproxy_usage *usage, struct err *err)
{
    (void)rt, (void)memory, (void)challenges, (void)usage;
    check_unchanged_routes(routes);
    forget_ways(true);
    for (size_t i = 0; i < routes->shares_n; i++)
        for (size_t k = 0; k < routes->shares[i].tasks_n; k++) {
            const struct route_task *task = &routes->shares[i].tasks[k];
            cleanup_free char *id = str_printf("t%" PRId64, task->id);
            if (task->node_id == world->machines[me->machine].node_id)
                add_way(WAY_INGRESS, 80, id, (int)task->port);
        }
    return boundary_may_fail("configure HAProxy", err);
}

int haproxy_remove(const struct runtime *rt, struct err *err)
{
    (void)rt, (void)err;
    return 0;
}
