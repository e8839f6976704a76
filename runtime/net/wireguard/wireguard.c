/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wireguard.h"

#include "base/base.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netroute.h"
#include "runtime/net/wireguard/wg_kernel.h"
#include "runtime/net/wireguard/wg_link.h"
#include "runtime/net/wireguard/wg_uapi.h"
#include "runtime/net/wireguard/wg_userspace.h"

#include <errno.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <sys/socket.h>

enum wireguard_kind wireguard_support(void)
{
    const char *limit = getenv("WHERRY_WIREGUARD");
    if (str_equal(limit, "none"))
        return WIREGUARD_NONE;
    if (!str_equal(limit, "userspace") && wg_kernel_available())
        return WIREGUARD_KERNEL;
    return wg_userspace_available() ? WIREGUARD_USERSPACE : WIREGUARD_NONE;
}

static bool is_kernel(const struct netdev *dev)
{
    return dev && str_equal(dev->kind, "wireguard");
}

static bool is_tun(const struct netdev *dev)
{
    return dev && str_equal(dev->kind, "tun");
}

static int read_links(struct netlink *nl, struct netdevs *devs, struct err *err)
{
    netdevs_release(devs);
    return netdevs_read(nl, devs, err);
}

static int create_device(struct netlink *nl, const struct wireguard_config *config, struct err *err)
{
    const enum wireguard_kind kind = wireguard_support();
    if (kind == WIREGUARD_KERNEL)
        return wg_link_create(nl, err);
    if (kind == WIREGUARD_NONE)
        return err_set(err, ERR_UNSUPPORTED,
                       "the kernel has no WireGuard: install its module, or wireguard-go");
    if (!config->allow_userspace)
        return err_set(err, ERR_UNSUPPORTED, "the kernel has no WireGuard");
    const int rc = wg_userspace_stop(config->run_dir, err);
    return rc < 0 ? rc : wg_userspace_start(config->run_dir, config->cgroup_parent, err);
}

/* Leave a working device in @devs. One that exists is kept, whatever kind the machine offers now.
 */
static int ensure_device(struct netlink *nl, struct netdevs *devs,
                         const struct wireguard_config *config, struct err *err)
{
    int rc = read_links(nl, devs, err);
    const struct netdev *dev = rc < 0 ? NULL : netdevs_by_name(devs, NETNAME_MESH);
    if (rc < 0 || is_kernel(dev))
        return rc;
    if (dev && !is_tun(dev))
        return err_set(err, ERR_EXISTS,
                       "link " NETNAME_MESH " is not a WireGuard device: rename or delete it");
    if (dev) {
        struct err why;
        cleanup_close int fd = wg_userspace_connect(config->run_dir, &why);
        if (fd != ERR_NOTFOUND)
            return fd >= 0 ? 0 : err_set(err, why.code, "%s", why.msg);
        netdev_delete(nl, dev); /* a wireguard-go that lost its socket ends with its device */
        if ((rc = netlink_flush(nl, err)) < 0 || (rc = read_links(nl, devs, err)) < 0)
            return rc;
    }
    if ((rc = wg_link_sync(nl, devs, config, err)) < 0 || (rc = create_device(nl, config, err)) < 0)
        return rc;
    return read_links(nl, devs, err);
}

static bool port_in_use(int family, uint16_t port)
{
    const struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
    const struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    cleanup_close int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    const int rc = family == AF_INET ? bind(fd, (const struct sockaddr *)&four, sizeof(four))
                                     : bind(fd, (const struct sockaddr *)&six, sizeof(six));
    return rc < 0 && errno == EADDRINUSE;
}

/* Bring keys, port and peers to @config; @fd is wireguard-go's socket, or -1 for the kernel. */
static int configure(int fd, const struct wireguard_config *config, struct err *err)
{
    cleanup_wg_device struct wg_device device = {0};
    cleanup_wg_changes struct wg_changes changes = {0};
    const int rc = fd < 0 ? wg_kernel_read(&device, err) : wg_uapi_read(fd, &device, err);
    if (rc < 0)
        return rc;
    wg_changes_find(&device, config, &changes);
    if (wg_changes_empty(&changes))
        return 0;
    /* Checked first: wireguard-go may accept a port and fail to bind it later, without a word. */
    if (changes.port && (port_in_use(AF_INET, changes.port) || port_in_use(AF_INET6, changes.port)))
        return err_set(
            err, ERR_BUSY,
            "port %u/udp is in use, and WireGuard needs it: stop the program that has it",
            changes.port);
    return fd < 0 ? wg_kernel_write(&changes, err) : wg_uapi_write(fd, &changes, err);
}

int wireguard_apply(const struct wireguard_config *config, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    int rc = netlink_open(NETLINK_ROUTE, &nl, err);
    if (rc == 0)
        rc = ensure_device(nl, &devs, config, err);
    /* Routes before peers: a relayed peer's first handshake needs one. */
    if (rc == 0)
        rc = wg_link_sync(nl, &devs, config, err);
    if (rc < 0)
        return rc;
    if (is_kernel(netdevs_by_name(&devs, NETNAME_MESH)))
        return configure(-1, config, err);
    cleanup_close int fd = wg_userspace_connect(config->run_dir, err);
    return fd < 0 ? fd : configure(fd, config, err);
}

/* Returns the kind of the device, or an error. It is polled, so it does not list all links. */
static int read_device(const char *run_dir, struct wg_device *device, struct err *err)
{
    struct err why;
    if (if_nametoindex(NETNAME_MESH) == 0)
        return WIREGUARD_NONE;
    cleanup_close int fd = wg_userspace_connect(run_dir, NULL);
    if ((fd < 0 ? wg_kernel_read(device, &why) : wg_uapi_read(fd, device, &why)) == 0)
        return fd < 0 ? WIREGUARD_KERNEL : WIREGUARD_USERSPACE;
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    int rc = netlink_open(NETLINK_ROUTE, &nl, err);
    if (rc < 0 || (rc = netdevs_read(nl, &devs, err)) < 0)
        return rc;
    const struct netdev *dev = netdevs_by_name(&devs, NETNAME_MESH);
    if (fd < 0 ? is_kernel(dev) : is_tun(dev))
        return err_set(err, why.code, "read " NETNAME_MESH ": %s", why.msg);
    wg_device_release(device); /* it went away meanwhile, or nobody serves it */
    return WIREGUARD_NONE;
}

int wireguard_read(const char *run_dir, struct wireguard_status *ret, struct err *err)
{
    cleanup_wg_device struct wg_device device = {0};
    const int kind = read_device(run_dir, &device, err);
    if (kind < 0)
        return kind;
    *ret = (struct wireguard_status){.kind = (enum wireguard_kind)kind};
    for (size_t i = 0; i < device.peers_n; i++)
        LIST_ADD(ret->peers) = device.peers[i].status;
    return 0;
}

void wireguard_status_release(struct wireguard_status *status)
{
    free(status->peers);
    *status = (struct wireguard_status){0};
}

int wireguard_remove(const char *run_dir, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    int rc = run_dir ? wg_userspace_stop(run_dir, err) : 0;
    if (rc < 0 || (rc = netlink_open(NETLINK_ROUTE, &nl, err)) < 0 ||
        (rc = netdevs_read(nl, &devs, err)) < 0)
        return rc;
    const struct netdev *dev = netdevs_by_name(&devs, NETNAME_MESH);
    if (is_kernel(dev) || is_tun(dev))
        netdev_delete(nl, dev);
    rc = netlink_flush(nl, err);
    return rc < 0 ? rc : netroute_sync_mesh(nl, &devs, NULL, 0, err);
}
