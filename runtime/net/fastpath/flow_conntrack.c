/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_conntrack.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/net/netlink.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

static const struct nfgenmsg header = {.nfgen_family = AF_INET, .version = NFNETLINK_V0};

struct entry {
    struct flow_key keys[2];
    uint32_t timeout_s;
    bool ordinary;
    bool unacknowledged;
};

uint32_t flow_conntrack_idle_s(void)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err ignored;
    if (file_read("/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established", 64, &text,
                  &ignored) < 0 ||
        !text.len)
        return 0;
    return (uint32_t)strtoul(text.data, NULL, 10);
}

static void put_key(struct nlmsghdr *msg, const struct flow_key *key)
{
    struct nlattr *tuple = mnl_attr_nest_start(msg, CTA_TUPLE_ORIG);
    struct nlattr *part = mnl_attr_nest_start(msg, CTA_TUPLE_IP);
    mnl_attr_put_u32(msg, CTA_IP_V4_SRC, key->source);
    mnl_attr_put_u32(msg, CTA_IP_V4_DST, key->destination);
    mnl_attr_nest_end(msg, part);
    part = mnl_attr_nest_start(msg, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(msg, CTA_PROTO_NUM, IPPROTO_TCP);
    mnl_attr_put_u16(msg, CTA_PROTO_SRC_PORT, key->source_port);
    mnl_attr_put_u16(msg, CTA_PROTO_DST_PORT, key->destination_port);
    mnl_attr_nest_end(msg, part);
    mnl_attr_nest_end(msg, tuple);
}

static bool read_key(const struct nlattr *tuple, struct flow_key *key)
{
    const struct nlattr *parts[CTA_TUPLE_MAX + 1], *ip[CTA_IP_MAX + 1], *proto[CTA_PROTO_MAX + 1];
    netlink_nested(tuple, parts, CTA_TUPLE_MAX);
    netlink_nested(parts[CTA_TUPLE_IP], ip, CTA_IP_MAX);
    netlink_nested(parts[CTA_TUPLE_PROTO], proto, CTA_PROTO_MAX);
    return netlink_bytes(ip[CTA_IP_V4_SRC], &key->source, sizeof(uint32_t)) &&
           netlink_bytes(ip[CTA_IP_V4_DST], &key->destination, sizeof(uint32_t)) &&
           netlink_bytes(proto[CTA_PROTO_SRC_PORT], &key->source_port, sizeof(uint16_t)) &&
           netlink_bytes(proto[CTA_PROTO_DST_PORT], &key->destination_port, sizeof(uint16_t));
}

static void on_entry(const struct nlmsghdr *msg, void *arg)
{
    struct entry *entry = arg;
    const struct nlattr *attrs[CTA_MAX + 1], *info[CTA_PROTOINFO_MAX + 1];
    const struct nlattr *tcp[CTA_PROTOINFO_TCP_MAX + 1];
    struct nf_ct_tcp_flags original = {0}, reply = {0};
    uint8_t state = TCP_CONNTRACK_NONE;
    if (!msg)
        return;
    netlink_attributes(msg, sizeof(header), attrs, CTA_MAX);
    netlink_nested(attrs[CTA_PROTOINFO], info, CTA_PROTOINFO_MAX);
    netlink_nested(info[CTA_PROTOINFO_TCP], tcp, CTA_PROTOINFO_TCP_MAX);
    netlink_bytes(tcp[CTA_PROTOINFO_TCP_STATE], &state, sizeof(state));
    netlink_bytes(tcp[CTA_PROTOINFO_TCP_FLAGS_ORIGINAL], &original, sizeof(original));
    netlink_bytes(tcp[CTA_PROTOINFO_TCP_FLAGS_REPLY], &reply, sizeof(reply));
    const uint32_t status = ntohl(netlink_u32(attrs[CTA_STATUS]));
    entry->timeout_s = ntohl(netlink_u32(attrs[CTA_TIMEOUT]));
    entry->unacknowledged = (original.flags | reply.flags) & IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED;
    entry->ordinary = state == TCP_CONNTRACK_ESTABLISHED && (status & IPS_ASSURED) &&
                      !(status & (IPS_SEQ_ADJUST | IPS_OFFLOAD)) && !attrs[CTA_HELP] &&
                      !netlink_u32(attrs[CTA_MARK]) &&
                      read_key(attrs[CTA_TUPLE_ORIG], &entry->keys[0]) &&
                      read_key(attrs[CTA_TUPLE_REPLY], &entry->keys[1]);
}

bool flow_conntrack_find(struct netlink *nl, const struct flow_key *key, uint32_t idle_s,
                         struct flow_key ret_keys[2])
{
    struct entry entry = {0};
    struct err ignored;
    struct nlmsghdr *msg =
        netlink_dump(nl, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, &header, sizeof(header));
    msg->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK; /* one entry, not all */
    put_key(msg, key);
    if (netlink_dump_run(nl, on_entry, &entry, &ignored) < 0 || !entry.ordinary)
        return false;
    /* A closed window or retransmissions shorten the timeout too. Netlink cannot reset those, and
     * an entry that misses the packets which would do so keeps the short timeout for good. */
    if (!entry.unacknowledged && entry.timeout_s < idle_s / 2)
        return false;
    memcpy(ret_keys, entry.keys, sizeof(entry.keys));
    return true;
}

static bool update(struct netlink *nl, const struct flow_key *key, struct nf_ct_tcp_flags flags,
                   uint32_t idle_s)
{
    struct err ignored;
    struct nlmsghdr *msg = netlink_request(nl, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_NEW, 0,
                                           &header, sizeof(header), "update conntrack entry");
    put_key(msg, key);
    if (idle_s)
        mnl_attr_put_u32(msg, CTA_TIMEOUT, htonl(idle_s));
    struct nlattr *info = mnl_attr_nest_start(msg, CTA_PROTOINFO);
    struct nlattr *tcp = mnl_attr_nest_start(msg, CTA_PROTOINFO_TCP);
    mnl_attr_put(msg, CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, sizeof(flags), &flags);
    mnl_attr_put(msg, CTA_PROTOINFO_TCP_FLAGS_REPLY, sizeof(flags), &flags);
    mnl_attr_nest_end(msg, tcp);
    mnl_attr_nest_end(msg, info);
    return netlink_flush(nl, &ignored) == 0;
}

bool flow_conntrack_loosen(struct netlink *nl, const struct flow_key *key)
{
    const struct nf_ct_tcp_flags flags = {.flags = IP_CT_TCP_FLAG_BE_LIBERAL,
                                          .mask = IP_CT_TCP_FLAG_BE_LIBERAL};
    return update(nl, key, flags, 0);
}

bool flow_conntrack_settle(struct netlink *nl, const struct flow_key *key, uint32_t idle_s)
{
    /* With MAXACK_SET, a reset would be compared with an acknowledgement of long ago. */
    const struct nf_ct_tcp_flags flags = {.mask = IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED |
                                                  IP_CT_TCP_FLAG_MAXACK_SET};
    return update(nl, key, flags, idle_s);
}
