/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/fastpath.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/net/fastpath/flow.h"
#include "runtime/net/fastpath/flow_conntrack.h"
#include "runtime/net/fastpath/flow_mesh.h"
#include "runtime/net/fastpath/flow_programs.h"
#include "runtime/net/fastpath/tc_hooks.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netplan.h"

#include <linux/netlink.h>

enum {
    REPORTS_MAX = 4096, /* taken in one call: more than the ring holds */
    OFFLOADS_MAX = 32,  /* tried in one call; connections that stay busy are reported again */
};

struct fastpath {
    struct flow_programs *programs; /* NULL before the first container */
    struct flow_targets targets;    /* empty while suspended */
    struct netlink *conntrack;      /* NULL before the first report */
    uint32_t idle_s;                /* as flow_conntrack_idle_s() */
    bool taken_over;                /* the programs of an earlier process are detached */
    bool linked;                    /* there have been peers on the node's link */
    bool disabled;                  /* for the life of this process */
    struct err problem;
};

struct fastpath *fastpath_new(void)
{
    struct fastpath *fast = mem_alloc(1, sizeof(*fast));
    fast->disabled = str_equal(str_or_empty(getenv("WHERRY_FAST_PATH")), "off");
    if (fast->disabled)
        err_set(&fast->problem, ERR_FAILED,
                "the environment variable WHERRY_FAST_PATH is set to off");
    return fast;
}

void fastpath_free(struct fastpath *fast)
{
    if (!fast)
        return;
    if (fast->programs)
        flow_programs_flush(fast->programs);
    flow_programs_free(fast->programs);
    flow_targets_release(&fast->targets);
    netlink_close(fast->conntrack);
    free(fast);
}

void fastpath_suspend(struct fastpath *fast, struct netlink *nl)
{
    struct err ignored; /* fastpath_resume() replaces what stays, and its flows expire */
    flow_targets_release(&fast->targets);
    if (fast->programs)
        flow_programs_flush(fast->programs);
    if (!fast->taken_over)
        tc_hooks_clear(nl, !fast->disabled, &ignored);
    fast->taken_over = true;
}

void fastpath_resume(struct fastpath *fast, struct netlink *nl, const struct netplan *plan,
                     const struct netdevs *devs)
{
    cleanup_netdevs struct netdevs hooked = {0};
    if (fast->disabled || (!fast->programs && !plan->ports_n))
        return;
    if (!fast->programs && flow_programs_new(&fast->programs, &fast->problem) < 0) {
        fast->disabled = true;
        return;
    }
    const struct netdev *tunnel = netdevs_by_name(devs, NETNAME_TUNNEL);
    if (tunnel)
        ebpf_map_put(fast->programs->tunnel, &(uint32_t){0}, &tunnel->index);
    /* Once hooked, it stays so, whether plain routes come or go: a change would lose packets. */
    fast->linked |= plan->linked;
    const char *link = fast->linked ? plan->link.dev : "";
    if (tc_hooks_sync(nl, devs, link, fast->programs, &hooked, &fast->problem) < 0)
        return;
    fast->idle_s = flow_conntrack_idle_s();
    if (!fast->idle_s) {
        err_set(&fast->problem, ERR_NOTFOUND,
                "cannot read the timeouts of connection tracking from the kernel");
        return;
    }
    fast->problem = (struct err){0};
    flow_targets_init(&fast->targets, plan, &hooked);
    if (!flow_mesh_is_supported())
        fast->targets.mesh_index = 0;
}

int fastpath_fd(const struct fastpath *fast)
{
    return fast->programs ? fast->programs->reports : -1;
}

static bool offload(struct fastpath *fast, const struct flow_report *report)
{
    /* What the container sends back is one of the two tuples of the connection's entry. */
    const struct flow_key answer = flow_key_invert(&report->key), *key = &answer;
    const uint64_t expires_ns = (uint64_t)clock_mono_ns() + FASTPATH_LEASE_MS * 1000000ULL;
    const int map = fast->programs->flows;
    struct flow_key keys[2], again[2];
    struct flow flows[2];
    if (!flow_conntrack_find(fast->conntrack, key, fast->idle_s, keys) ||
        !flow_pair(&fast->targets, report, keys, expires_ns, flows) ||
        !flow_conntrack_loosen(fast->conntrack, key))
        return false;
    /* Packets kept changing the entry until the flows were there: it may have ended meanwhile. */
    const bool made = ebpf_map_put(map, &keys[0], &flows[0]) &&
                      ebpf_map_put(map, &keys[1], &flows[1]) &&
                      flow_conntrack_find(fast->conntrack, key, fast->idle_s, again) &&
                      memcmp(keys, again, sizeof(keys)) == 0;
    if (flow_conntrack_settle(fast->conntrack, key, made ? fast->idle_s : 0) && made)
        return true;
    ebpf_map_delete(map, &keys[0]);
    ebpf_map_delete(map, &keys[1]);
    return false;
}

/* A busy connection is reported many times, and in both directions, before it has its flows. */
static bool is_among(const struct flow_report *reports, size_t n, const struct flow_key *key)
{
    const struct flow_key inverse = flow_key_invert(key);
    for (size_t i = 0; i < n; i++)
        if (memcmp(&reports[i].key, key, sizeof(*key)) == 0 ||
            memcmp(&reports[i].key, &inverse, sizeof(*key)) == 0)
            return true;
    return false;
}

unsigned fastpath_offload(struct fastpath *fast)
{
    struct flow_report reports[OFFLOADS_MAX], report;
    struct err ignored;
    unsigned n = 0, made = 0;
    for (int i = 0; i < REPORTS_MAX && flow_programs_take_report(fast->programs, &report); i++)
        if (n < OFFLOADS_MAX && flow_report_qualifies(&fast->targets, &report) &&
            !is_among(reports, n, &report.key))
            reports[n++] = report;
    if (n && !fast->conntrack && netlink_open(NETLINK_NETFILTER, &fast->conntrack, &ignored) < 0)
        return 0;
    for (unsigned i = 0; i < n; i++)
        made += offload(fast, &reports[i]);
    return made;
}

const char *fastpath_problem(const struct fastpath *fast)
{
    return fast->problem.code ? fast->problem.msg : "";
}
