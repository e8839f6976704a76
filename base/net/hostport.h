/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hostport - a host with an optional port, as text: "10.0.0.1:7400", "[fd00::1]:7400", "fd00::1",
 * "box.lan". An IPv6 address needs its brackets only before a port (RFC 3986). Pure.
 */
#ifndef WHERRY_BASE_NET_HOSTPORT_H
#define WHERRY_BASE_NET_HOSTPORT_H

#include "base/net/netip.h"

struct err;

enum {
    HOSTPORT_HOST_MAX = 256, /* with the terminating 0 */
};

/* Copy the host of @text to @out, without brackets and port. If @text is NULL, the host is "".
 * Returns @out. */
const char *hostport_host(const char *text, char out[HOSTPORT_HOST_MAX]);

/* Return the port of @text, 0 if there is no port, or -1 if the port is invalid. */
int hostport_port(const char *text);

/* Parse @text, whose host must be an IP address. *@ret_port is 0 without a port; @ret_port may be
 * NULL. Returns false if @text is invalid or NULL. */
bool hostport_parse(const char *text, struct in6_addr *ret_ip, int *ret_port);

/* True if the host of @text, which may be NULL, is an address in @range. */
bool hostport_is_in(const char *text, const struct network_prefix *range);

/* Format @ip and @port as "10.0.0.1:7400" or "[fd00::1]:7400". The caller frees the result. */
char *hostport_format(const struct in6_addr *ip, int port);

/* Return the host of @text joined with @port. The caller frees the result. */
char *hostport_with_port(const char *text, int port);

/* What --address or --advertise says about one address family. */
struct hostport_choice {
    bool wanted;        /* the option names this family */
    struct in6_addr ip; /* "::" means that the node detects its own address */
    int port;           /* 0: not given */
};

/* Parse @text, the value of --address or --advertise: one or two of IP[:PORT], "ipv4" and "ipv6",
 * separated by a comma, at most one for each family. Fails with ERR_INVALID and a message that
 * names @option. */
int hostport_parse_choices(const char *option, const char *text, struct hostport_choice *ret_four,
                           struct hostport_choice *ret_six, struct err *err);

#endif
