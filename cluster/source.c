/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/source.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cluster/address.h"

enum {
    MILLI = 1000,
    IPV6_SUBNET_BITS = 64,
};

typedef int (*get_name_cb)(const uv_tcp_t *tcp, struct sockaddr *name, int *len);

static bool get_end(const uv_tcp_t *tcp, get_name_cb get, struct in6_addr *ret_ip, int *ret_port)
{
    union socket_address at;
    int len = sizeof(at);
    if (get(tcp, &at.any, &len) != 0)
        return false;
    *ret_ip = at.any.sa_family == AF_INET ? netip_from4(at.v4.sin_addr) : at.v6.sin6_addr;
    *ret_port = ntohs(at.v4.sin_port); /* at the same place in both families */
    return true;
}

void sources_name_of(const struct in6_addr *from, const struct in6_addr *local, char *out)
{
    char text[INET6_ADDRSTRLEN];
    const struct network_prefix subnet = netprefix_around(from, IPV6_SUBNET_BITS);
    if (netip_is4(from) || netprefix_contains(&subnet, local))
        netip_text(from, out);
    else
        snprintf(out, SOURCE_TEXT, "%.40s/%d", netip_text(&subnet.address, text), IPV6_SUBNET_BITS);
}

void sources_name(const uv_tcp_t *tcp, char *out)
{
    struct in6_addr from, local;
    int port;
    if (get_end(tcp, uv_tcp_getpeername, &from, &port) &&
        get_end(tcp, uv_tcp_getsockname, &local, &port))
        sources_name_of(&from, &local, out);
    else
        str_fill(out, SOURCE_TEXT, "?");
}

void sources_remote(const uv_tcp_t *tcp, char *out, size_t size)
{
    struct in6_addr from;
    int port;
    cleanup_free char *text =
        get_end(tcp, uv_tcp_getpeername, &from, &port) ? hostport_format(&from, port) : NULL;
    str_fill(out, size, text ? text : "?:0");
}

/* The entry of @name: the one there is, a free one, or that of the source unheard of for longest.
 */
static struct source *find(struct sources *s, const char *name, int64_t full, int64_t now_ms)
{
    struct source *oldest = &s->all[0];
    for (size_t i = 0; i < s->n; i++) {
        if (strcmp(s->all[i].name, name) == 0)
            return &s->all[i];
        if (s->all[i].at_ms < oldest->at_ms)
            oldest = &s->all[i];
    }
    if (s->n < SOURCES_MAX)
        oldest = &s->all[s->n++];
    *oldest = (struct source){.left_milli = full, .at_ms = now_ms};
    str_fill(oldest->name, sizeof(oldest->name), name);
    return oldest;
}

bool sources_admit(struct sources *sources, const char *name, int64_t now_ms)
{
    return sources_take(sources, name, SOURCE_BURST, SOURCE_PER_SECOND, now_ms);
}

bool sources_take(struct sources *sources, const char *name, int burst, int per_second,
                  int64_t now_ms)
{
    int64_t full = (int64_t)burst * MILLI;
    struct source *source = find(sources, name, full, now_ms);
    int64_t passed = now_ms > source->at_ms ? now_ms - source->at_ms : 0;
    /* A second gives @per_second, so a millisecond as many thousandths. */
    source->left_milli += passed > full ? full : passed * per_second;
    if (source->left_milli > full)
        source->left_milli = full;
    source->at_ms = now_ms;
    if (source->left_milli < MILLI)
        return false;
    source->left_milli -= MILLI;
    return true;
}
