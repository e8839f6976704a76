/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/daemon.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/net/hostport.h"

#include <unistd.h>

int daemon_start_member(struct daemon *d, bool bootstrap, struct err *err)
{
    return d->ops->start_member(d, bootstrap, err);
}

int daemon_start_bus(struct daemon *d, struct err *err)
{
    return d->ops->start_bus(d, err);
}

int daemon_find_address(struct daemon *d, struct err *err)
{
    return d->ops->find_address(d, err);
}

void daemon_describe(const struct daemon *d, struct node *ret_node)
{
    d->ops->describe(d, ret_node);
}

bool daemon_has_only_ipv6(const struct daemon *d)
{
    return !d->ip.s_addr && !netip_is_none(&d->ip6);
}

struct in6_addr daemon_ip(const struct daemon *d)
{
    return daemon_has_only_ipv6(d) ? d->ip6 : netip_from4(d->ip);
}

char *daemon_address_for(const struct daemon *d, const char *listen)
{
    if (str_starts(listen, "0.0.0.0:") || str_starts(listen, "[::]:"))
        return hostport_with_port(d->address, hostport_port(listen));
    return str_copy(listen);
}

void daemon_stop(struct daemon *d, int code, const struct err *err)
{
    d->ops->stop(d, code, err);
}

void daemon_on_removed(struct daemon *d)
{
    d->ops->on_removed(d);
}

void daemon_node_name(const struct daemon *d, int64_t id, char *out, size_t size)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0) {
        snprintf(out, size, "n%lld", (long long)id);
        return;
    }
    str_fill(out, size, node.name);
    record_release(&node_type, &node);
}

char *daemon_program_dir(void)
{
    char path[4096];
    ssize_t n = readlink("/proc/self/exe", path, sizeof(path) - 1);
    check(n > 0);
    path[n] = '\0';
    *strrchr(path, '/') = '\0';
    return str_copy(path);
}

char *daemon_cgroup_parent(const char *data_dir, const char *chosen)
{
    unsigned char hash[DIGEST_BYTES];
    char hex[2 * 4 + 1];
    if (chosen)
        return str_copy(chosen);
    cleanup_free char *real = realpath(data_dir, NULL);
    const char *dir = real ? real : data_dir;
    if (strcmp(dir, NODE_DATA_DIR) == 0)
        return str_copy("/wherry");
    digest_of(dir, strlen(dir), hash);
    hex_encode(hash, 4, hex);
    return str_printf("/wherry-%s", hex);
}
