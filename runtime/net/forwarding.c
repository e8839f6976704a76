/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/forwarding.h"

#include "base/base.h"
#include "runtime/net/netdev.h"
#include "runtime/net/sysctl.h"

#include <dirent.h>
#include <errno.h>

#define ACCEPT_REDIRECTS "ipv4/conf/all/accept_redirects"

static const char *const forwarding_names[] = {"ipv4/ip_forward", "ipv6/conf/all/forwarding"};

struct forwarding forwarding_read(bool six, const struct netdevs *devs)
{
    const long value = sysctl_get("%s", forwarding_names[six]);
    struct forwarding now = {.is_on = value > 0,
                             .is_shared = value > 0 && value != CLAIM_FORWARDING};
    /* NetworkManager and systemd-networkd can turn it on for single links. */
    for (size_t i = 0; i < devs->n && !six; i++)
        now.is_shared |=
            devs->list[i].forwarding == 1 && !str_equal(devs->list[i].name, NETNAME_MESH);
    return now;
}

/* A machine that forwards ignores router advertisements (RFC 4861, section 6.2.2) unless each link
 * says otherwise, so it would lose its default route. */
static int keep_advertised_routes(struct err *err)
{
    DIR *dir = opendir("/proc/sys/net/ipv6/conf");
    int rc = 0;
    if (!dir)
        return err_errno(err, errno, "read IPv6 settings");
    for (const struct dirent *entry; rc == 0 && (entry = readdir(dir));) {
        cleanup_free char *name = str_printf("ipv6/conf/%s/accept_ra", entry->d_name);
        if (entry->d_name[0] != '.' && !str_equal(entry->d_name, "all") &&
            sysctl_get("%s", name) == 1)
            rc = sysctl_set(name, 2, err);
    }
    closedir(dir);
    return rc;
}

/* The kernel resets accept_redirects whenever ip_forward changes. */
static int set_forwarding(bool six, long value, struct err *err)
{
    const long redirects = six ? -1 : sysctl_get(ACCEPT_REDIRECTS);
    const int rc = sysctl_set(forwarding_names[six], value, err);
    return rc < 0 || redirects < 0 ? rc : sysctl_set(ACCEPT_REDIRECTS, redirects, err);
}

int forwarding_enable(bool six, struct forwarding now, struct err *err)
{
    struct err refused;
    if (now.is_on || sysctl_get("%s", forwarding_names[six]) > 0) /* Docker may be starting too */
        return 0;
    if (six && keep_advertised_routes(err) < 0)
        return err->code;
    if (!now.is_shared && set_forwarding(six, CLAIM_FORWARDING, &refused) == 0)
        return 0;
    return set_forwarding(six, 1, err);
}

int forwarding_restore(bool six, struct forwarding now, struct err *err)
{
    return now.is_on && !now.is_shared ? set_forwarding(six, 0, err) : 0;
}

int forwarding_normalize(struct err *err)
{
    if (sysctl_get("%s", forwarding_names[0]) != CLAIM_FORWARDING)
        return 0;
    return sysctl_set(forwarding_names[0], 1, err);
}
