/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/hostport.h"

#include "base/base.h"

/* Where the parts of a text are. */
struct parts {
    const char *host;
    size_t host_len;
    const char *port; /* NULL: none */
    bool is_valid;
};

static struct parts split(const char *text)
{
    text = str_or_empty(text);
    const char *end = strchr(text, ']'), *colon = strchr(text, ':');
    if (*text == '[' && end)
        return (struct parts){.host = text + 1,
                              .host_len = (size_t)(end - text - 1),
                              .port = end[1] == ':' ? end + 2 : NULL,
                              .is_valid = end[1] == ':' || end[1] == '\0'};
    if (colon && colon == strrchr(text, ':'))
        return (struct parts){
            .host = text, .host_len = (size_t)(colon - text), .port = colon + 1, .is_valid = true};
    return (struct parts){
        .host = text, .host_len = strlen(text), .is_valid = *text != '[' && !strchr(text, '/')};
}

const char *hostport_host(const char *text, char out[HOSTPORT_HOST_MAX])
{
    const struct parts parts = split(text);
    size_t len = parts.host_len < HOSTPORT_HOST_MAX ? parts.host_len : HOSTPORT_HOST_MAX - 1;
    memcpy(out, parts.host, len);
    out[len] = '\0';
    return out;
}

int hostport_port(const char *text)
{
    const struct parts parts = split(text);
    if (!parts.is_valid || !parts.port)
        return parts.is_valid ? 0 : -1;
    if (parts.port[strspn(parts.port, "0123456789")] != '\0')
        return -1;
    long port = strtol(parts.port, NULL, 10);
    return port >= 1 && port <= UINT16_MAX ? (int)port : -1;
}

bool hostport_parse(const char *text, struct in6_addr *ret_ip, int *ret_port)
{
    char host[HOSTPORT_HOST_MAX];
    struct in6_addr ip;
    int port = hostport_port(text);
    if (port < 0 || !netip_parse(hostport_host(text, host), &ip))
        return false;
    *ret_ip = ip;
    if (ret_port)
        *ret_port = port;
    return true;
}

bool hostport_is_in(const char *text, const struct network_prefix *range)
{
    struct in6_addr ip;
    return hostport_parse(text, &ip, NULL) && netprefix_contains(range, &ip);
}

static char *join(const char *host, int port)
{
    return strchr(host, ':') ? str_printf("[%s]:%d", host, port) : str_printf("%s:%d", host, port);
}

char *hostport_format(const struct in6_addr *ip, int port)
{
    char host[INET6_ADDRSTRLEN];
    return join(netip_text(ip, host), port);
}

char *hostport_with_port(const char *text, int port)
{
    char host[HOSTPORT_HOST_MAX];
    return join(hostport_host(text, host), port);
}

/* Returns what was expected instead of @text, or NULL. */
static const char *parse_choice(const char *text, struct hostport_choice *ret, bool *ret_is4)
{
    *ret = (struct hostport_choice){.wanted = true};
    *ret_is4 = str_equal(text, "ipv4");
    if (*ret_is4 || str_equal(text, "ipv6"))
        return NULL;
    /* The API listens on the next port. */
    if (hostport_port(text) < 0 || hostport_port(text) == UINT16_MAX)
        return "IP or IP:PORT, such as 10.0.0.1:7400 or [fd00::1]:7400";
    if (!hostport_parse(text, &ret->ip, &ret->port) || IN6_IS_ADDR_MULTICAST(&ret->ip) ||
        IN6_IS_ADDR_LINKLOCAL(&ret->ip) || (netip_is4(&ret->ip) && !netip_to4(&ret->ip).s_addr))
        return "an IP address that other nodes can reach";
    *ret_is4 = netip_is4(&ret->ip);
    return NULL;
}

int hostport_parse_choices(const char *option, const char *text, struct hostport_choice *ret_four,
                           struct hostport_choice *ret_six, struct err *err)
{
    struct hostport_choice four = {0}, six = {0};
    cleanup_free char *copy = str_copy(text);
    for (char *rest = copy; rest;) {
        struct hostport_choice choice;
        bool is4;
        const char *expected = parse_choice(strsep(&rest, ","), &choice, &is4);
        struct hostport_choice *slot = is4 ? &four : &six;
        if (!expected && slot->wanted)
            expected = "at most one IPv4 and one IPv6 address";
        if (expected)
            return err_set(err, ERR_INVALID, "invalid %s '%.100s': expected %s", option, text,
                           expected);
        *slot = choice;
    }
    *ret_four = four;
    *ret_six = six;
    return 0;
}
