/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wg_kernel.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>
#include <linux/wireguard.h>

enum {
    ALLOWED_PER_REQUEST = 60, /* 28 bytes each, within NETLINK_REQUEST_MAX */
};

static const struct genlmsghdr get_family = {.cmd = CTRL_CMD_GETFAMILY, .version = 1};

struct connection {
    struct netlink *nl;
    uint16_t family; /* the message type that the kernel gave WireGuard */
};

static void disconnect(struct connection *c)
{
    netlink_close_secret(c->nl);
}

bool wg_kernel_available(void)
{
    cleanup_netlink struct netlink *nl = NULL;
    if (netlink_open(NETLINK_GENERIC, &nl, NULL) < 0)
        return false;
    struct nlmsghdr *msg =
        netlink_request(nl, GENL_ID_CTRL, 0, &get_family, sizeof(get_family), "find WireGuard");
    mnl_attr_put_strz(msg, CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
    return netlink_flush(nl, NULL) == 0;
}

static void on_family(const struct nlmsghdr *msg, void *arg)
{
    struct connection *c = arg;
    const struct nlattr *attrs[CTRL_ATTR_FAMILY_NAME + 1];
    char name[sizeof(WG_GENL_NAME)];
    if (!msg)
        return;
    netlink_attributes(msg, sizeof(struct genlmsghdr), attrs, CTRL_ATTR_FAMILY_NAME);
    if (netlink_bytes(attrs[CTRL_ATTR_FAMILY_NAME], name, sizeof(name)) &&
        memcmp(name, WG_GENL_NAME, sizeof(name)) == 0)
        netlink_bytes(attrs[CTRL_ATTR_FAMILY_ID], &c->family, sizeof(c->family));
}

static int connect_family(struct connection *c, struct err *err)
{
    int rc = netlink_open(NETLINK_GENERIC, &c->nl, err);
    if (rc < 0)
        return rc;
    netlink_dump(c->nl, GENL_ID_CTRL, &get_family, sizeof(get_family));
    rc = netlink_dump_run(c->nl, on_family, c, err);
    if (rc == 0 && !c->family)
        return err_set(err, ERR_UNSUPPORTED, "the kernel has no WireGuard");
    return rc;
}

static int on_allowed(const struct nlattr *nest, void *arg)
{
    struct wg_peer *peer = arg;
    const struct nlattr *attrs[WGALLOWEDIP_A_CIDR_MASK + 1];
    struct network_prefix prefix = {0};
    struct in_addr four;
    uint8_t bits = 0;
    netlink_nested(nest, attrs, WGALLOWEDIP_A_CIDR_MASK);
    netlink_bytes(attrs[WGALLOWEDIP_A_CIDR_MASK], &bits, sizeof(bits));
    if (netlink_bytes(attrs[WGALLOWEDIP_A_IPADDR], &four, sizeof(four)))
        prefix = (struct network_prefix){.address = netip_from4(four),
                                         .length = (uint8_t)(NETIP_4_BITS + bits)};
    else if (netlink_bytes(attrs[WGALLOWEDIP_A_IPADDR], &prefix.address, sizeof(prefix.address)))
        prefix.length = bits;
    wg_peer_allow(peer, &prefix);
    return MNL_CB_OK;
}

static void read_endpoint(const struct nlattr *attr, struct wireguard_endpoint *endpoint)
{
    struct sockaddr_in four;
    struct sockaddr_in6 six;
    if (netlink_bytes(attr, &four, sizeof(four)))
        *endpoint = (struct wireguard_endpoint){.address = netip_from4(four.sin_addr),
                                                .port = ntohs(four.sin_port)};
    else if (netlink_bytes(attr, &six, sizeof(six)))
        *endpoint =
            (struct wireguard_endpoint){.address = six.sin6_addr, .port = ntohs(six.sin6_port)};
}

static int on_peer(const struct nlattr *nest, void *arg)
{
    struct wg_device *device = arg;
    const struct nlattr *attrs[WGPEER_A_ALLOWEDIPS + 1];
    struct wireguard_key key;
    int64_t time[2]; /* seconds, nanoseconds */
    netlink_nested(nest, attrs, WGPEER_A_ALLOWEDIPS);
    if (!netlink_bytes(attrs[WGPEER_A_PUBLIC_KEY], &key, sizeof(key)))
        return MNL_CB_OK;
    /* A peer whose addresses did not fit continues in the next message. */
    struct wg_peer *peer = device->peers_n ? &device->peers[device->peers_n - 1] : NULL;
    if (!peer || memcmp(&peer->status.public_key, &key, sizeof(key)) != 0)
        peer = wg_device_add_peer(device, &key);
    struct wireguard_peer_status *status = &peer->status;
    read_endpoint(attrs[WGPEER_A_ENDPOINT], &status->endpoint);
    if (netlink_bytes(attrs[WGPEER_A_LAST_HANDSHAKE_TIME], time, sizeof(time)))
        status->handshake_ms = time[0] * 1000 + time[1] / 1000000;
    netlink_bytes(attrs[WGPEER_A_RX_BYTES], &status->received_bytes, sizeof(uint64_t));
    netlink_bytes(attrs[WGPEER_A_TX_BYTES], &status->sent_bytes, sizeof(uint64_t));
    netlink_bytes(attrs[WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL], &peer->keepalive_s,
                  sizeof(peer->keepalive_s));
    if (attrs[WGPEER_A_ALLOWEDIPS])
        mnl_attr_parse_nested(attrs[WGPEER_A_ALLOWEDIPS], on_allowed, peer);
    return MNL_CB_OK;
}

static void on_device(const struct nlmsghdr *msg, void *arg)
{
    struct wg_device *device = arg;
    const struct nlattr *attrs[WGDEVICE_A_PEERS + 1];
    if (!msg) {
        wg_device_release(device);
        return;
    }
    netlink_attributes(msg, sizeof(struct genlmsghdr), attrs, WGDEVICE_A_PEERS);
    netlink_bytes(attrs[WGDEVICE_A_PRIVATE_KEY], &device->private_key, WIREGUARD_KEY_BYTES);
    netlink_bytes(attrs[WGDEVICE_A_LISTEN_PORT], &device->port, sizeof(device->port));
    if (attrs[WGDEVICE_A_PEERS])
        mnl_attr_parse_nested(attrs[WGDEVICE_A_PEERS], on_peer, device);
}

int wg_kernel_read(struct wg_device *device, struct err *err)
{
    __attribute__((cleanup(disconnect))) struct connection c = {0};
    const struct genlmsghdr header = {.cmd = WG_CMD_GET_DEVICE, .version = WG_GENL_VERSION};
    int rc = connect_family(&c, err);
    if (rc < 0)
        return rc;
    struct nlmsghdr *msg = netlink_dump(c.nl, c.family, &header, sizeof(header));
    mnl_attr_put_strz(msg, WGDEVICE_A_IFNAME, NETNAME_MESH);
    return netlink_dump_run(c.nl, on_device, device, err);
}

static struct nlmsghdr *set_request(const struct connection *c, const char *what)
{
    const struct genlmsghdr header = {.cmd = WG_CMD_SET_DEVICE, .version = WG_GENL_VERSION};
    struct nlmsghdr *msg = netlink_request(c->nl, c->family, 0, &header, sizeof(header),
                                           "set %s of " NETNAME_MESH, what);
    mnl_attr_put_strz(msg, WGDEVICE_A_IFNAME, NETNAME_MESH);
    return msg;
}

static void put_endpoint(struct nlmsghdr *msg, const struct wireguard_endpoint *endpoint)
{
    if (netip_is4(&endpoint->address)) {
        const struct sockaddr_in four = {.sin_family = AF_INET,
                                         .sin_port = htons(endpoint->port),
                                         .sin_addr = netip_to4(&endpoint->address)};
        mnl_attr_put(msg, WGPEER_A_ENDPOINT, sizeof(four), &four);
    } else {
        const struct sockaddr_in6 six = {.sin6_family = AF_INET6,
                                         .sin6_port = htons(endpoint->port),
                                         .sin6_addr = endpoint->address};
        mnl_attr_put(msg, WGPEER_A_ENDPOINT, sizeof(six), &six);
    }
}

static void put_prefix(struct nlmsghdr *msg, uint16_t family, const void *address, uint8_t bits)
{
    struct nlattr *item = mnl_attr_nest_start(msg, 0);
    mnl_attr_put_u16(msg, WGALLOWEDIP_A_FAMILY, family);
    mnl_attr_put(msg, WGALLOWEDIP_A_IPADDR,
                 family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr), address);
    mnl_attr_put_u8(msg, WGALLOWEDIP_A_CIDR_MASK, bits);
    mnl_attr_nest_end(msg, item);
}

static void put_allowed(struct nlmsghdr *msg, const struct wireguard_peer *peer, size_t from)
{
    struct nlattr *list = mnl_attr_nest_start(msg, WGPEER_A_ALLOWEDIPS);
    for (size_t i = from; i < peer->routes_n && i < from + ALLOWED_PER_REQUEST; i++)
        put_prefix(msg, AF_INET, &peer->routes[i].address, 32);
    if (from == 0 && peer->prefix6.length)
        put_prefix(msg, AF_INET6, &peer->prefix6.address, peer->prefix6.length);
    mnl_attr_nest_end(msg, list);
}

/* One request of @change, with the peer's addresses from number @from on. */
static void put_peer(const struct connection *c, const struct wg_peer_change *change, size_t from)
{
    const struct wireguard_peer *wanted = change->wanted;
    struct nlmsghdr *msg = set_request(c, "a peer");
    struct nlattr *list = mnl_attr_nest_start(msg, WGDEVICE_A_PEERS);
    struct nlattr *item = mnl_attr_nest_start(msg, 0);
    mnl_attr_put(msg, WGPEER_A_PUBLIC_KEY, WIREGUARD_KEY_BYTES, &change->public_key);
    if (!wanted) {
        mnl_attr_put_u32(msg, WGPEER_A_FLAGS, WGPEER_F_REMOVE_ME);
    } else if (from == 0) {
        if (change->replace_allowed)
            mnl_attr_put_u32(msg, WGPEER_A_FLAGS, WGPEER_F_REPLACE_ALLOWEDIPS);
        if (wanted->endpoint.port)
            put_endpoint(msg, &wanted->endpoint);
        mnl_attr_put_u16(msg, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, wanted->keepalive_s);
    }
    if (wanted && change->add_allowed)
        put_allowed(msg, wanted, from);
    mnl_attr_nest_end(msg, item);
    mnl_attr_nest_end(msg, list);
}

int wg_kernel_write(const struct wg_changes *changes, struct err *err)
{
    __attribute__((cleanup(disconnect))) struct connection c = {0};
    int rc = connect_family(&c, err);
    if (rc < 0)
        return rc;
    if (changes->port)
        mnl_attr_put_u16(set_request(&c, "the port"), WGDEVICE_A_LISTEN_PORT, changes->port);
    if (changes->private_key)
        mnl_attr_put(set_request(&c, "the key"), WGDEVICE_A_PRIVATE_KEY, WIREGUARD_KEY_BYTES,
                     changes->private_key);
    for (size_t i = 0; i < changes->peers_n; i++) {
        const struct wg_peer_change *change = &changes->peers[i];
        const size_t n = change->wanted && change->add_allowed ? change->wanted->routes_n : 0;
        for (size_t from = 0; from == 0 || from < n; from += ALLOWED_PER_REQUEST)
            put_peer(&c, change, from);
    }
    return netlink_flush(c.nl, err);
}
