/* SPDX-License-Identifier: Apache-2.0 */
#include "node/own_address.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "cluster/address.h"
#include "cluster/bus/bus.h"
#include "cluster/rpc/server.h"
#include "node/common/daemon.h"
#include "runtime/net/claims.h"
#include "runtime/net/host_address.h"

#include <errno.h>
#include <unistd.h>

enum {
    BUS_PORT = CLAIM_BUS_PORT,
};

/* --- options ---------------------------------------------------------------------------------- */

struct choices {
    struct hostport_choice four, six;             /* --address */
    struct hostport_choice outer_four, outer_six; /* --advertise */
};

static int check_advertised(const struct hostport_choice *outer,
                            const struct hostport_choice *inner, const char *family,
                            struct err *err)
{
    if (outer->wanted && netip_is_none(&outer->ip))
        return err_set(err, ERR_INVALID, "invalid --advertise: expected IP or IP:PORT");
    if (outer->wanted && !inner->wanted)
        return err_set(err, ERR_INVALID,
                       "--advertise has an %s address, so --address must have one too", family);
    return 0;
}

static int read_choices(const struct node_options *o, struct choices *ret, struct err *err)
{
    *ret = (struct choices){.four.wanted = true, .six.wanted = true};
    if ((o->address &&
         hostport_parse_choices("--address", o->address, &ret->four, &ret->six, err) < 0) ||
        (o->advertise && hostport_parse_choices("--advertise", o->advertise, &ret->outer_four,
                                                &ret->outer_six, err) < 0) ||
        check_advertised(&ret->outer_four, &ret->four, "IPv4", err) < 0 ||
        check_advertised(&ret->outer_six, &ret->six, "IPv6", err) < 0)
        return err->code;
    if (ret->four.port && ret->six.port && ret->four.port != ret->six.port)
        return err_set(err, ERR_INVALID,
                       "invalid --address '%.100s': both addresses must have the same port",
                       o->address);
    return 0;
}

/* Of options that were checked. */
static struct choices choices_of(const struct daemon *d)
{
    struct choices c;
    check(read_choices(&d->options, &c, &(struct err){0}) == 0);
    return c;
}

int own_address_check(struct daemon *d, struct err *err)
{
    struct choices c;
    if (read_choices(&d->options, &c, err) < 0)
        return err->code;
    d->port = c.four.port ? c.four.port : c.six.port ? c.six.port : BUS_PORT;
    return 0;
}

bool own_address_finds_ipv6(const struct daemon *d)
{
    const struct choices c = choices_of(d);
    return c.six.wanted && netip_is_none(&c.six.ip);
}

/* --- finding ---------------------------------------------------------------------------------- */

/* Whether this machine can listen on @ip. It cannot while the kernel checks an IPv6 address for
 * duplicates. */
static int check_is_here(const struct in6_addr *ip, struct err *err)
{
    union socket_address at = {.v6 = {.sin6_family = AF_INET6, .sin6_addr = *ip}};
    char text[INET6_ADDRSTRLEN];
    if (netip_is4(ip))
        at.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = netip_to4(ip)};
    cleanup_close int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, &at.any, sizeof(at)) == 0 || errno != EADDRNOTAVAIL)
        return 0;
    return err_set(err, ERR_UNAVAILABLE,
                   "no network interface on this node has the address %s (--address)",
                   netip_text(ip, text));
}

static int find_four(const struct hostport_choice *choice, struct in_addr *ret, struct err *err)
{
    if (netip_is_none(&choice->ip))
        return choice->wanted ? host_address_find4(ret, err) : 0;
    *ret = netip_to4(&choice->ip);
    return check_is_here(&choice->ip, err);
}

static int find_six(const struct hostport_choice *choice, struct in_addr beside,
                    const struct in6_addr *current, struct in6_addr *ret, struct err *err)
{
    if (netip_is_none(&choice->ip))
        return choice->wanted ? host_address_find6(beside, current, ret, err) : 0;
    *ret = choice->ip;
    return check_is_here(&choice->ip, err);
}

static void set_text(const struct in6_addr *ip, int port, const struct hostport_choice *outer,
                     char **ret_listen, char **ret_address)
{
    *ret_listen = hostport_format(ip, port);
    *ret_address = outer->wanted ? hostport_format(&outer->ip, outer->port ? outer->port : BUS_PORT)
                                 : str_copy(*ret_listen);
}

/* Make the texts follow d->ip and d->ip6. */
static void set_texts(struct daemon *d, const struct choices *c)
{
    const struct in6_addr first = daemon_ip(d);
    free(d->listen);
    free(d->address);
    free(steal(&d->listen6));
    free(steal(&d->address6));
    set_text(&first, d->port, d->ip.s_addr ? &c->outer_four : &c->outer_six, &d->listen,
             &d->address);
    if (d->ip.s_addr && !netip_is_none(&d->ip6))
        set_text(&d->ip6, d->port, &c->outer_six, &d->listen6, &d->address6);
    d->advertised_port = hostport_port(d->address);
}

int own_address_find(struct daemon *d, struct err *err)
{
    if (d->bus)
        return 0; /* it listens */
    const struct choices c = choices_of(d);
    struct in_addr four = {0};
    struct in6_addr six = in6addr_any;
    struct err failed;
    /* A family that an option names must be there. IPv6 that is to be found may come later. */
    int rv = find_four(&c.four, &four, &failed);
    if (rv == ERR_NOTFOUND && !d->options.address && !c.outer_four.wanted)
        rv = 0;
    if (rv == 0)
        rv = find_six(&c.six, four, &d->ip6, &six, &failed);
    if (rv == ERR_NOTFOUND && !d->options.address && !four.s_addr && !c.outer_four.wanted)
        return err_set(err, ERR_NOTFOUND, "%s", HOST_ADDRESS_NONE);
    if (rv < 0 && !(rv == ERR_NOTFOUND && four.s_addr))
        return (*err = failed).code;
    d->ip = four;
    d->ip6 = six;
    set_texts(d, &c);
    return 0;
}

/* --- listening -------------------------------------------------------------------------------- */

static int listen_on(struct daemon *d, const struct in6_addr *ip, struct err *err)
{
    cleanup_free char *bus = hostport_format(ip, d->port);
    cleanup_free char *calls = hostport_format(ip, d->port + 1);
    if (bus_listen(d->bus, bus, err) < 0)
        return err->code;
    int rv = server_listen_remote(d->server, calls, d->identity, err);
    if (rv < 0)
        bus_unlisten(d->bus, bus);
    return rv;
}

static void unlisten(struct daemon *d, const struct in6_addr *ip)
{
    cleanup_free char *bus = hostport_format(ip, d->port);
    cleanup_free char *calls = hostport_format(ip, d->port + 1);
    bus_unlisten(d->bus, bus);
    server_unlisten_remote(d->server, calls);
}

int own_address_serve(struct daemon *d, struct err *err)
{
    const struct choices c = choices_of(d);
    struct err failed;
    cleanup_free char *calls = hostport_with_port(d->listen, d->port + 1);
    if (server_listen_remote(d->server, calls, d->identity, err) < 0)
        return err->code;
    if (!d->listen6 || listen_on(d, &d->ip6, &failed) == 0)
        return 0;
    if (!own_address_finds_ipv6(d))
        return (*err = failed).code;
    log_warn("node", "not using IPv6: %s", failed.msg);
    d->ip6 = in6addr_any;
    set_texts(d, &c);
    return 0;
}

bool own_address_follow(struct daemon *d)
{
    const struct choices c = choices_of(d);
    struct in6_addr best = in6addr_any;
    struct err err;
    int rv = find_six(&c.six, d->ip, &d->ip6, &best, &err);
    /* A node cannot do without its only address, which may come back. */
    if ((rv < 0 && (rv != ERR_NOTFOUND || !d->ip.s_addr)) || netip_equal(&best, &d->ip6))
        return false;
    if (!netip_is_none(&best) && listen_on(d, &best, &err) < 0) {
        log_warn("node", "not using a new IPv6 address: %s", err.msg);
        return false;
    }
    if (!netip_is_none(&d->ip6))
        unlisten(d, &d->ip6);
    d->ip6 = best;
    set_texts(d, &c);
    return true;
}
