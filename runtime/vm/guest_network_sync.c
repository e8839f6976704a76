/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies the settings of the task's network namespace to the guest. The links have the same indexes
 * there, so the entries of a netlink dump serve as the requests that make them.
 */
#include "base/fs/file.h"
#include "runtime/net/netlink.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

#define BIT(n) (UINT64_C(1) << (n))

/* Each says whether an entry was made by the daemon, and clears what only describes its state. */
static bool take_address(void *header)
{
    struct ifaddrmsg *a = header;
    a->ifa_flags = a->ifa_family == AF_INET6 ? IFA_F_NODAD : 0;
    return a->ifa_scope != RT_SCOPE_HOST;
}

static bool take_neighbour(void *header)
{
    return ((struct ndmsg *)header)->ndm_state == NUD_PERMANENT;
}

static bool take_route(struct rtmsg *r)
{
    r->rtm_flags &= RTNH_F_ONLINK;
    return r->rtm_protocol > RTPROT_KERNEL;
}

static bool take_near_route(void *header)
{
    return take_route(header) && ((struct rtmsg *)header)->rtm_scope != RT_SCOPE_UNIVERSE;
}

static bool take_far_route(void *header)
{
    return take_route(header) && !take_near_route(header);
}

static bool take_rule(void *header)
{
    return ((struct fib_rule_hdr *)header)->table < RT_TABLE_DEFAULT;
}

/* In the order they depend on each other. */
static const struct table {
    uint16_t get;
    size_t header_len;
    bool (*take)(void *header);
    uint64_t dropped; /* attributes that change by themselves */
} tables[] = {
    {RTM_GETADDR, sizeof(struct ifaddrmsg), take_address, BIT(IFA_CACHEINFO)},
    {RTM_GETNEIGH, sizeof(struct ndmsg), take_neighbour, BIT(NDA_CACHEINFO) | BIT(NDA_PROBES)},
    {RTM_GETROUTE, sizeof(struct rtmsg), take_near_route, BIT(RTA_CACHEINFO)},
    {RTM_GETROUTE, sizeof(struct rtmsg), take_far_route, BIT(RTA_CACHEINFO)},
    {RTM_GETRULE, sizeof(struct fib_rule_hdr), take_rule, 0},
};

struct dump {
    const struct table *table;
    struct buf *requests;
    size_t begin;
};

static void on_entry(const struct nlmsghdr *msg, void *arg)
{
    struct dump *d = arg;
    const struct nlattr *attrs[64];
    if (!msg) {
        d->requests->len = d->begin;
        return;
    }
    cleanup_free char *space = mem_alloc(1, NLMSG_ALIGN(msg->nlmsg_len));
    struct nlmsghdr *request = mnl_nlmsg_put_header(space);
    request->nlmsg_type = msg->nlmsg_type;
    request->nlmsg_flags =
        NLM_F_CREATE | (msg->nlmsg_type == RTM_NEWRULE ? NLM_F_EXCL : NLM_F_REPLACE);
    void *header = mnl_nlmsg_put_extra_header(request, d->table->header_len);
    memcpy(header, mnl_nlmsg_get_payload(msg), d->table->header_len);
    if (!d->table->take(header))
        return;
    netlink_attributes(msg, d->table->header_len, attrs, ARRAY_SIZE(attrs) - 1);
    for (size_t i = 0; i < ARRAY_SIZE(attrs); i++)
        if (attrs[i] && !(d->table->dropped & BIT(i)))
            mnl_attr_put(request, attrs[i]->nla_type, mnl_attr_get_payload_len(attrs[i]),
                         mnl_attr_get_payload(attrs[i]));
    buf_append(d->requests, request, request->nlmsg_len);
}

static void send_sysctl(int stream, const char *folder, const char *name)
{
    cleanup_free char *path = str_printf("/proc/sys/net/%s/%s", folder, name);
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s=", path);
    if (file_read(path, 4096, &text, NULL) == 0)
        vm_frame_send(stream, VM_SYSCTL, 0, text.data, text.len);
}

/* Sysctls are copied once, because the spec's own come after them. */
static void send_links(const struct vm_network *net, int stream, bool first)
{
    static const char *const of_link[] = {"route_localnet", "rp_filter", "arp_notify"};
    if (first) {
        send_sysctl(stream, "ipv4", "ip_unprivileged_port_start");
        send_sysctl(stream, "ipv4", "ping_group_range");
    }
    for (size_t i = 0; i < net->n; i++) {
        cleanup_free char *folder = str_printf("ipv4/conf/%s", net->links[i].name);
        vm_frame_send(stream, VM_LINK, (uint32_t)i, &net->links[i], sizeof(net->links[i]));
        for (size_t k = 0; first && k < ARRAY_SIZE(of_link); k++)
            send_sysctl(stream, folder, of_link[k]);
    }
}

static struct nlmsghdr *next_request(struct buf *requests, size_t *at)
{
    if (*at >= requests->len)
        return NULL;
    struct nlmsghdr *msg = (void *)(requests->data + *at);
    *at += msg->nlmsg_len;
    return msg;
}

int vm_network_send(struct vm_network *net, int stream, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_buf struct buf now = BUF_INIT;
    const char zeros[32] = {0};
    struct nlmsghdr *msg;
    while (recv(net->watch_fd, NULL, 0, MSG_TRUNC) > 0 || errno == ENOBUFS)
        ;
    if (netlink_open(NETLINK_ROUTE, &nl, err) < 0 || vm_network_refresh(net, nl, err) < 0)
        return err->code;
    buf_append(&now, "", 0);
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
        netlink_dump(nl, tables[i].get, zeros, tables[i].header_len);
        if (netlink_dump_run(nl, on_entry, &(struct dump){&tables[i], &now, now.len}, err) < 0)
            return err->code;
    }
    send_links(net, stream, !net->sent.data);
    for (size_t at = 0; (msg = next_request(&net->sent, &at));) {
        if (memmem(now.data, now.len, msg, msg->nlmsg_len))
            continue;
        msg->nlmsg_type++; /* each RTM_DEL follows its RTM_NEW */
        msg->nlmsg_flags = 0;
        vm_frame_send(stream, VM_NETLINK, 0, msg, msg->nlmsg_len);
    }
    /* All of them: a deleted address takes routes with it. */
    for (size_t at = 0; (msg = next_request(&now, &at));)
        vm_frame_send(stream, VM_NETLINK, 0, msg, msg->nlmsg_len);
    buf_reset(&net->sent);
    buf_append(&net->sent, now.data, now.len);
    return 0;
}
