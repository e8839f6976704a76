/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the parts of HAProxy's configuration that all routes share: the process settings, the
 * frontends and the maps. */
#include "node/network/ingress/haproxy_config.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "node/network/ingress/haproxy_answer.h"
#include "node/network/ingress/haproxy_forward_auth.h"
#include "node/network/ingress/haproxy_relay.h"
#include "store/network/route.h"

#include <sys/param.h>

enum {
    REWRITE_BYTES = 1024, /* HAProxy keeps these free in a buffer, for the headers that it adds */
    HEADERS_MIN = 500,
    BYTES_PER_HEADER = 64,
};

static const char global[] =
    "    noreuseport\n" /* never share the ports with another server */
    "    hard-stop-after 24h\n"
    "    tune.ssl.cachesize 1000\n"             /* the default takes 4 MB when idle */
    "    tune.h2.initial-window-size 1048576\n" /* with the default, uploads from afar crawl */
    "    ssl-default-bind-curves X25519:P-256:P-384\n"
    "    ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20\n"
    "    ssl-default-bind-options ssl-min-ver TLSv1.2\n"
    "\n"
    "ring access\n"
    "    format raw\n"
    "    maxlen 4096\n"
    "    size 262144\n"
    "\n"
    "defaults\n"
    "    mode http\n"
    "    balance roundrobin\n"
    "    timeout connect 1s\n"
    "    timeout client 10m\n"
    "    timeout server 10m\n"
    "    timeout tunnel 24h\n"
    /* A phone that vanishes closes nothing. Probes of servers would wake sleeping tasks. */
    "    option clitcpka\n"
    "    clitcpka-idle 60s\n"
    "    clitcpka-intvl 15s\n"
    "    clitcpka-cnt 4\n"
    "    timeout client-fin 30s\n"
    "    timeout http-request 20s\n"
    "    timeout http-keep-alive 60s\n"
    "    retries 4\n"
    "    option redispatch 1\n"
    "    retry-on conn-failure\n"
    "    http-error status 502 content-type text/plain string \"" HAPROXY_BAD_GATEWAY "\\n\"\n"
    "    http-error status 503 content-type text/plain hdr Retry-After 5"
    " string \"This site is running, but does not accept connections right now.\\n\"\n";

static const char shared_backends[] =
    "\n"
    "backend redirect\n"
    "    acl secure so_name -m str https\n"
    "    acl secure var(txn.scheme) -m str https\n"
    "    acl to_secure var(txn.to),field(3,|) -m beg https:\n"
    "    acl has_port req.fhdr(host) -m reg :[0-9]+$\n"
    "    acl usual_port req.fhdr(host) -m end :80 :443\n"
    /* A router may forward another port. It says nothing about the other scheme's. */
    "    http-request redirect prefix %[var(txn.to),field(3,|)]:%[req.fhdr(host),field(-1,:)]"
    " code 308 if has_port !usual_port secure to_secure || has_port !usual_port !secure "
    "!to_secure\n"
    "    http-request redirect prefix %[var(txn.to),field(3,|)] code 308\n"
    "backend paused\n"
    "    http-request return status 503 content-type 'text/plain; charset=utf-8'"
    " hdr Retry-After 60 lf-string \"%[var(txn.to),field(3,|),b64dec]\\n\"\n"
    "backend logins\n"
    "    stick-table type binary len 32 size 10k expire 10m\n"
    "backend failures\n"
    "    stick-table type ipv6 size 100k expire 2m store http_req_rate(1m)\n";

/* Captures 0 to 2 hold the backend, the declared host and the host that was asked for. They cost a
 * third of what variables do. */
static const char frontend[] =
    "    option http-ignore-probes\n"
    "    option idle-close-on-response\n" /* a reload must not race with the next request */
    "    log ring@access len 4096 local0\n"
    "    declare capture request len 16\n"
    "    declare capture request len 255\n"
    "    declare capture request len 255\n";

/* After a reload the old process hears of no changes. When an idle connection of HTTP/1 brings it
 * one more request, it passes that on to the new process. Clients of HTTP/2 were sent away. */
static const char hand_over[] = "    http-request allow if { stopping } { fc_http_major 1 }"
                                " { so_name,regsub(^,next-),capture-req(0) -m found }\n";

/* Printing an address is slow, so it is done once for each connection. */
static const char no_proxies[] = "    http-request del-header x-forwarded- -m beg\n"
                                 "    http-request add-header X-Forwarded-For %[var(sess.client)]\n"
                                 "    http-request set-header X-Real-IP %[var(sess.client)]\n";

/* The client is the rightmost address that is not a trusted proxy's, up to three proxies deep. */
static const char behind_proxies[] =
    "    http-request set-var(txn.scheme) so_name\n"
    "    http-request set-var(txn.scheme) str(https) if trusted"
    " { req.hdr(x-forwarded-proto) -i https }\n"
    "    http-request del-header x-forwarded- -m beg unless trusted\n"
    "    http-request set-src req.hdr_ip(x-forwarded-for,-1) if trusted\n"
    "    http-request set-src req.hdr_ip(x-forwarded-for,-2) if trusted\n"
    "    http-request set-src req.hdr_ip(x-forwarded-for,-3) if trusted\n"
    "    http-request set-header X-Forwarded-For %ci\n"
    "    http-request set-header X-Real-IP %ci\n"
    "    http-request set-header X-Forwarded-Proto %[var(txn.scheme)]\n";

/* Headers that a trusted proxy has set stay. The others were deleted before. */
static void put_forwarded_host(bool trusts_proxies, bool secure, struct buf *out)
{
    const char *no_host = trusts_proxies ? " unless { req.fhdr(x-forwarded-host) -m found }" : "";
    const char *no_port = trusts_proxies ? " unless { req.fhdr(x-forwarded-port) -m found }" : "";
    buf_printf(out, "    http-request add-header X-Forwarded-Host %%[req.fhdr(host)]%s\n", no_host);
    if (trusts_proxies && !secure)
        buf_puts(out,
                 "    http-request add-header X-Forwarded-Port"
                 " %[req.fhdr(host),concat(:443),field(2,:),add(0)]"
                 " if { var(txn.scheme) -m str https } !{ req.fhdr(x-forwarded-port) -m found }\n");
    buf_printf(out,
               "    http-request add-header X-Forwarded-Port"
               " %%[req.fhdr(host),concat(:%d),field(2,:),add(0)]%s\n",
               secure ? 443 : 80, no_port);
}

static const char find_site[] =
    "    http-request capture req.fhdr(host),field(1,:),rtrim(.),lower,capture-req(2),"
    "map(hosts.map) id 1\n"
    "    acl declared capture.req.hdr(1) -m found\n"
    "    http-request capture 'capture.req.hdr(2),regsub(\"^[a-z0-9_-]+\",*),map(hosts.map)' id 1"
    " unless declared\n"
    "    http-request set-var(txn.path) path\n"
    "    http-request return status 200 content-type text/plain"
    " lf-string %[path,field(4,/)].%[capture.req.hdr(2),map(acme.map)]"
    " if { capture.req.hdr(2),map(acme.map) -m found }"
    " { path -m reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]+$' }\n";

static const char find_route[] =
    "    http-request return status 404 content-type text/plain"
    " string \"There is no site at this address.\\n\" unless"
    " { capture.req.hdr(1),concat(,txn.path,/?),map_beg(routes.map),set-var(txn.to),"
    "field(1,|),capture-req(0) -m found }\n";

static const char to_syslog[] = "    log /dev/log len 4096 daemon\n    log-tag wherry-ingress\n";

static const char to_https[] =
    "    http-request redirect prefix https://%[capture.req.hdr(2)] code 308"
    " if !{ var(txn.scheme) -m str https } { var(txn.to),field(2,|) -m str https }\n";

void haproxy_config_mark(const void *data, size_t len, char out[HAPROXY_MARK])
{
    unsigned char digest[DIGEST_BYTES];
    digest_of(data, len, digest);
    hex_encode(digest, HAPROXY_MARK / 2, out);
}

static bool needs_apr1(const struct routes *routes)
{
    for (size_t i = 0; i < routes->n; i++)
        if (strstr(str_or_empty(routes->items[i].users.data), ":$apr1$"))
            return true;
    return false;
}

/* Other nodes see a container with its node's address. txn.node makes "allow" treat it the same on
 * its own node, unless it is a proxy that passes on somebody else's request. */
static void put_containers(const struct routes *routes, struct buf *out)
{
    if (routes->has_allow)
        buf_printf(out,
                   "    acl container src,map_ip(containers.map) -m found\n"
                   "    http-request set-var(txn.node) dst if container%s"
                   " !{ req.fhdr(x-forwarded-for) -m found } !{ req.fhdr(x-real-ip) -m found }"
                   " !{ req.fhdr(forwarded) -m found }\n",
                   routes->cluster.ingress.proxy_protocol_n > 0 ? " !{ fc_rcvd_proxy }" : "");
}

static void put_clients(const struct ingress_settings *settings, const char *scheme,
                        struct buf *out)
{
    for (size_t i = 0; i < settings->proxy_protocol_n; i++)
        buf_printf(out, "    acl balancer src %s\n", settings->proxy_protocol[i]);
    if (settings->proxy_protocol_n > 0)
        buf_puts(out, "    tcp-request connection expect-proxy layer4 if balancer\n");
    for (size_t i = 0; i < settings->trust_n; i++)
        buf_printf(out, "    acl trusted src %s\n", settings->trust[i]);
    if (settings->trust_n > 0)
        buf_printf(out, "%s%s", hand_over, behind_proxies);
    else
        buf_printf(out,
                   "    tcp-request session set-var-fmt(sess.client) %%ci\n"
                   "%s%s    http-request add-header X-Forwarded-Proto %s\n",
                   hand_over, no_proxies, scheme);
    buf_puts(out, "    http-request del-header Forwarded\n");
    /* traffic_log() reads this. No query: it may hold secrets. */
    buf_printf(out,
               "    log-format '%%lc %%Ts.%%ms %s %%ST %%B %%Ta %%s=%%[var(txn.task)]"
               " %%HM %%HPO %%hrl %%ts'\n",
               settings->trust_n ? "%ci" : "%[var(sess.client)]");
}

/* A socket's name is the scheme of its requests. */
static void put_binds(const struct haproxy_machine *machine, const char *scheme, int port,
                      const char *options, struct buf *out)
{
    buf_printf(out, "    bind :%d name %s %s\n", port, scheme, options);
    if (machine->ipv6) /* apart, or clients of IPv4 appear as ::ffff:… */
        buf_printf(out, "    bind [::]:%d v6only name %s %s\n", port, scheme, options);
    buf_printf(out, "    bind unix@jail/%s name %s accept-proxy uid %u mode 600\n", scheme, scheme,
               machine->uid);
}

static void put_next(const char *scheme, bool jailed, struct buf *out)
{
    buf_printf(out,
               "backend next-%s\n"
               "    http-request set-log-level silent\n"
               "    server next unix@%s/%s send-proxy-v2\n",
               scheme, jailed ? "" : "jail", scheme);
    haproxy_answer_put_filter(out);
}

static void put_frontend(const struct routes *routes, const struct haproxy_machine *machine,
                         bool secure, struct buf *out)
{
    static const char tls[] = "ssl crt-list certs.list strict-sni alpn h2,http/1.1";
    const struct ingress_settings *settings = &routes->cluster.ingress;
    const char *scheme = secure ? "https" : "http";
    buf_printf(out, "\nfrontend %s\n%s", scheme, frontend);
    /* The rest is for the relay: a request must not wait for it until an idle client leaves. */
    buf_printf(out, "    maxconn %d\n", machine->connections - machine->connections / 8);
    if (settings->syslog)
        buf_puts(out, to_syslog);
    put_binds(machine, scheme, secure ? 443 : 80, secure ? tls : "", out);
    put_containers(routes, out);
    put_clients(settings, scheme, out);
    put_forwarded_host(settings->trust_n > 0, secure, out);
    buf_printf(out,
               "    http-request allow if !{ path_beg /.well-known/ }"
               " { req.fhdr(host),capture-req(2),map(%s.map),capture-req(0) -m found }\n",
               scheme);
    buf_puts(out, find_site);
    buf_printf(out,
               "    http-request return status 200 content-type text/plain string %.16s"
               " if { var(txn.path) -m str /.well-known/wherry } declared\n",
               routes->cluster.uuid);
    buf_puts(out, find_route);
    if (!secure)
        buf_puts(out, to_https);
    haproxy_relay_put_sender(out);
    haproxy_answer_put_uploads(out);
    buf_puts(out, "    use_backend %[capture.req.hdr(0)]\n");
    put_next(scheme, !settings->syslog, out);
}

/* The rest of the section "global", and the section "defaults". */
static void put_global(const struct ingress_settings *settings, struct buf *out)
{
    int bytes = settings->header_bytes ? (int)settings->header_bytes : INGRESS_HEADER_BYTES_DEFAULT;
    buf_printf(out, "    tune.bufsize %d\n    tune.http.maxhdr %d\n%s", bytes + REWRITE_BYTES,
               MAX(HEADERS_MIN, bytes / BYTES_PER_HEADER), global);
    buf_printf(out,
               "    http-error status 400 content-type text/plain"
               " string \"The request is invalid, or its URL and headers exceed %d kB.\\n\"\n",
               bytes >> 10);
}

void haproxy_config_put_front(const struct routes *routes, const struct haproxy_machine *machine,
                              struct buf *out)
{
    const struct ingress_settings *settings = &routes->cluster.ingress;
    buf_printf(out,
               "# Written by wherry, which sends later changes to the socket 'control'.\n"
               "global\n    uid %u\n    gid %u\n    nbthread %d\n    maxconn %d\n",
               machine->uid, machine->gid, machine->threads, machine->connections);
    if (!settings->syslog) /* /dev/log is outside */
        buf_puts(out, "    chroot jail\n");
    if (needs_apr1(routes))
        buf_puts(out, "    lua-load-per-thread apr1.lua\n");
    if (settings->syslog) /* for the lines that answer.lua writes */
        buf_puts(out, to_syslog);
    haproxy_answer_put_global(out);
    haproxy_forward_auth_put_global(routes, out);
    put_global(settings, out);
    buf_puts(out, shared_backends);
    put_frontend(routes, machine, false, out);
    put_frontend(routes, machine, true, out);
    haproxy_relay_put_frontend(machine, out);
}

static char *target_of(const struct route *route, size_t number)
{
    const struct route_spec *spec = route->spec;
    bool plain = spec->tls == ROUTE_TLS_NONE;
    const char *scheme = plain || spec->rules.allow_http ? "any" : "https";
    bool redirects = *str_or_empty(spec->redirect);
    if (route->paused && (route->page.len == 0 || redirects)) {
        const char *text = *route->paused ? route->paused : "This site is down for maintenance.";
        cleanup_free char *coded = base64_encode(text, strlen(text));
        return str_printf("paused|%s|%s", scheme, coded);
    }
    if (redirects)
        return str_printf("redirect|any|%s://%s", plain ? "http" : "https", spec->redirect);
    return str_printf("r%zu|%s|%s", number, scheme, route->paused ? "paused" : "");
}

/* True if the exact @route also matches its path with a '/' at the end. Many applications treat the
 * two alike, so the second must not get around a restriction. */
static bool covers_slash(const struct route_spec *route)
{
    return !*str_or_empty(route->path) || route->rules.add_slash || route->rules.rate_limit > 0 ||
           route_restricts_access(route);
}

/* A request is looked up as HOST PATH "/?", and the longest prefix wins. So "/api/" is not found
 * for /apis, and a key that ends with "/?" is found for one path only. */
void haproxy_config_put_route(const struct route *route, size_t number, struct buf *out)
{
    const char *host = route->spec->host, *path = str_or_empty(route->spec->path);
    cleanup_free char *target = target_of(route, number);
    if (route->spec->exact)
        buf_printf(out, "%s%s/? %s\n", host, path, target);
    else
        buf_printf(out, "%s%s/ %s\n", host, path, target);
    if (route->spec->exact && covers_slash(route->spec))
        buf_printf(out, "%s%s//? %s\n", host, path, target);
}

void haproxy_config_put_shortcut(const struct route *route, size_t number, bool secure,
                                 struct buf *out)
{
    const struct route_spec *spec = route->spec;
    if (route->whole_host && !route->paused && !*str_or_empty(spec->redirect) &&
        (secure || spec->tls == ROUTE_TLS_NONE || spec->rules.allow_http))
        buf_printf(out, "%s r%zu\n", spec->host, number);
}
