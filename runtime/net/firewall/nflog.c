/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/nflog.h"

#include "base/base.h"
#include "runtime/net/netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nfnetlink_log.h>

enum {
    NFLOG_QUEUE_BYTES = 1 << 20, /* the kernel doubles it; about a thousand small packets */
    NFLOG_MESSAGE_MAX = UINT16_MAX + 4096,
};

static int subscribe(int fd, uint16_t group, struct err *err)
{
    alignas(struct nlmsghdr) char buffer[256] = {0};
    const struct nfulnl_msg_config_cmd command = {.command = NFULNL_CFG_CMD_BIND};
    const struct nfulnl_msg_config_mode mode = {.copy_range = htonl(UINT16_MAX),
                                                .copy_mode = NFULNL_COPY_PACKET};
    const int bytes = NFLOG_QUEUE_BYTES, one = 1;
    struct nlmsghdr *msg = mnl_nlmsg_put_header(buffer);
    msg->nlmsg_type = NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_CONFIG;
    msg->nlmsg_flags = NLM_F_REQUEST;
    struct nfgenmsg *header = mnl_nlmsg_put_extra_header(msg, sizeof(*header));
    header->res_id = htons(group);
    mnl_attr_put(msg, NFULA_CFG_CMD, sizeof(command), &command);
    mnl_attr_put(msg, NFULA_CFG_MODE, sizeof(mode), &mode);
    mnl_attr_put_u32(msg, NFULA_CFG_QTHRESH, htonl(1));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
    setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &one, sizeof(one));
    if (send(fd, msg, msg->nlmsg_len, 0) < 0)
        return err_errno(err, errno, "subscribe to nfnetlink_log");
    /* The kernel answers within the send, and only if it refuses. */
    const ssize_t n = recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT | MSG_PEEK);
    if (n < (ssize_t)NLMSG_LENGTH(sizeof(struct nlmsgerr)) || msg->nlmsg_type != NLMSG_ERROR)
        return 0;
    const struct nlmsgerr *answer = mnl_nlmsg_get_payload(msg);
    return err_errno(err, -answer->error, "subscribe to nfnetlink_log");
}

int nflog_open(uint16_t group, struct err *err)
{
    cleanup_close int fd =
        socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER);
    if (fd < 0)
        return err_errno(err, errno, "open a netfilter socket");
    const int rv = subscribe(fd, group, err);
    return rv < 0 ? rv : steal_fd(&fd);
}

void nflog_read(int fd, nflog_cb cb, void *arg)
{
    cleanup_free struct nlmsghdr *buffer = mem_resize(NULL, 1, NFLOG_MESSAGE_MAX);
    for (ssize_t n; (n = recv(fd, buffer, NFLOG_MESSAGE_MAX, MSG_DONTWAIT)) > 0;) {
        int rest = (int)n;
        for (const struct nlmsghdr *msg = buffer; mnl_nlmsg_ok(msg, rest);
             msg = mnl_nlmsg_next(msg, &rest)) {
            const struct nlattr *attrs[NFULA_PAYLOAD + 1];
            if (msg->nlmsg_type != (NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_PACKET))
                continue;
            netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, NFULA_PAYLOAD);
            if (attrs[NFULA_PAYLOAD])
                cb(arg, &(struct nflog_packet){mnl_attr_get_payload(attrs[NFULA_PAYLOAD]),
                                               mnl_attr_get_payload_len(attrs[NFULA_PAYLOAD]),
                                               ntohl(netlink_u32(attrs[NFULA_IFINDEX_INDEV])),
                                               ntohl(netlink_u32(attrs[NFULA_IFINDEX_OUTDEV]))});
        }
    }
}
