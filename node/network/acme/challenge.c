/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/challenge.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/netip.h"
#include "base/time/clock.h"
#include "node/common/child.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/dns_provider.h"

enum {
    PROBE_MS = 5000,
    STRICT_MISSES = 5, /* for so many tries every address must answer: nodes may be starting */
    HOOK_MISSES = 2,   /* then a hook replaces HTTP-01; before, HAProxy may lack the route */
    MEMBERS_MS = 30000,
    MEMBERS_POLL_MS = 200,
    HOOK_MS = 300000, /* for the hook, and again for its record to show */
    HOOK_POLL_MS = 2000,
    PROVIDER_MS = 120000, /* for the record of a provider to show */
    RESOLVER_PAUSE_MS = 60000,
    HOOK_WORDS_MAX = 160,
};

enum sight {
    SIGHT_NONE, /* no answer at all */
    SIGHT_WRONG,
    SIGHT_RIGHT,
};

static const char *base_name(const struct order *o)
{
    return o->row.host + (o->row.host[0] == '*' ? 2 : 0);
}

static enum sight look_http(const struct order *o, const char *address, const char *path,
                            const char *expected)
{
    /* A proxy in front may redirect to https, and the CA follows without verifying the certificate:
     * there is no valid one yet. */
    for (int tls = 0; tls < 2; tls++) {
        cleanup_free char *url =
            str_printf("%s://%s/.well-known/%s", tls ? "https" : "http", o->row.host, path);
        cleanup_outgoing struct http_client_response answer = {0};
        struct http_client_request request = {.url = url,
                                              .address = address,
                                              .any_certificate = true,
                                              .timeout_ms = PROBE_MS,
                                              .cancel = &o->cancel};
        if (http_client_send(&request, &answer, &(struct err){0}) < 0)
            return tls ? SIGHT_WRONG : SIGHT_NONE;
        if (answer.status == 200 && str_starts(str_or_empty(answer.body.data), expected))
            return SIGHT_RIGHT;
        if (answer.status / 100 != 3)
            break;
    }
    return SIGHT_WRONG;
}

static enum sight look_dns(const char *server, const char *name, const char *type,
                           const char *expected)
{
    struct lookup found = {0};
    if (dns_lookup_records(server, name, type, &found, NULL) < 0)
        return SIGHT_NONE;
    return dns_lookup_has(&found, expected) ? SIGHT_RIGHT : SIGHT_WRONG;
}

/* --- before the order ------------------------------------------------------------------------- */

static bool is_public(const char *text)
{
    static const char *const ranges[] = {
        "0.0.0.0/8",     "10.0.0.0/8",     "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16",
        "172.16.0.0/12", "192.168.0.0/16", "::1/128",       "fc00::/7",    "fe80::/10"};
    struct in6_addr address;
    struct network_prefix range;
    if (!netip_parse(text, &address))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
        if (netprefix_parse(ranges[i], &range) && netprefix_contains(&range, &address))
            return false;
    return true;
}

static bool has_public(const struct lookup *addresses)
{
    for (size_t i = 0; i < addresses->n; i++)
        if (is_public(addresses->values[i]))
            return true;
    return false;
}

static int check_addresses(struct order *o, const struct lookup *addresses, struct err *err)
{
    const char *silent = NULL;
    bool reached = false;
    o->dns_is_wrong = addresses->n == 0 || (!has_public(addresses) && !o->keys.issuer.acme.url);
    if (addresses->n == 0)
        return err_set(
            err, ERR_UNAVAILABLE,
            "no DNS record for %.100s: add an %s record that points to a node, such as %s",
            o->row.host, strchr(o->members.values[0], ':') ? "AAAA" : "A", o->members.values[0]);
    if (!has_public(addresses) && !o->keys.issuer.acme.url)
        return err_set(err, ERR_UNAVAILABLE,
                       "the host name resolves to private address %s, which the CA cannot reach: "
                       "use 'certificate: "
                       "cluster', or 'wherry ingress set' with --dns-provider or --dns-resolver",
                       addresses->values[0]);
    for (size_t i = 0; i < addresses->n; i++) {
        const char *address = addresses->values[i];
        enum sight sight = look_http(o, address, "wherry", o->cluster);
        if (sight == SIGHT_WRONG)
            return err_set(err, ERR_UNAVAILABLE,
                           "the host name resolves to %s, where another server answers on port 80: "
                           "change that %s record",
                           address, strchr(address, ':') ? "AAAA" : "A");
        reached |= sight == SIGHT_RIGHT;
        silent = sight == SIGHT_NONE ? address : silent;
    }
    if (!silent || (reached && o->misses >= STRICT_MISSES))
        return 0;
    if (dns_lookup_has(&o->members, silent))
        return err_set(err, ERR_UNAVAILABLE,
                       "the host name resolves to %s, where port 80 is not responding: open the "
                       "port; if it is "
                       "only reachable from outside, run 'wherry ingress set --dns-check off'",
                       silent);
    /* It may be a router in front, whose node had no route yet at the first try. */
    o->dns_is_wrong = o->misses > 0;
    return err_set(
        err, ERR_UNAVAILABLE,
        "the host name resolves to %s, which is not the address of a running node and does "
        "not respond on port 80: change that record; for a router, forward the port or run 'wherry "
        "ingress set --dns-check off'",
        silent);
}

/* ERR_NOTFOUND: this name does not use the zone. */
static int check_zone(const struct order *o, bool no_check, struct err *err)
{
    const struct acme_settings *s = &o->keys.issuer.acme;
    if (!s->zone)
        return err_set(err, ERR_NOTFOUND,
                       "a wildcard certificate requires DNS-01: run 'wherry ingress set' with "
                       "--dns-provider, --dns-zone or --dns-hook, or use your own certificate");
    cleanup_free char *name = str_printf("_acme-challenge.%s", base_name(o));
    cleanup_free char *target = str_printf("%s.%s", base_name(o), s->zone);
    if (look_dns(s->resolver, name, "CNAME", target) != SIGHT_RIGHT)
        return err_set(err, ERR_NOTFOUND,
                       "DNS-01 is not set up; add this DNS record: %s. CNAME %s.", name, target);
    if (!no_check && look_dns(s->resolver, s->zone, "TXT", o->cluster) != SIGHT_RIGHT)
        return err_set(err, ERR_UNAVAILABLE,
                       "DNS queries for %.80s do not reach this cluster: add NS records that point "
                       "to nodes, and open UDP port 53 on them",
                       s->zone);
    return 0;
}

/* Our view of DNS may not be the CA's. Rather than let a certificate expire, let the CA judge. */
static bool is_urgent(const struct order *o)
{
    int64_t left_ms = o->row.until_ms - order_now_ms(o);
    return o->row.origin == ORIGIN_ACME && left_ms > 0 &&
           left_ms < (o->row.until_ms - o->row.got_ms) / 6;
}

int challenge_choose(struct order *o, struct err *err)
{
    const struct acme_settings *s = &o->keys.issuer.acme;
    struct lookup addresses = {0};
    bool wildcard = o->row.host[0] == '*';
    bool no_check = s->no_check || is_urgent(o);
    const bool sets_records = dns_provider_or_hook(s);
    int rv = check_zone(o, no_check, err);
    if (rv != ERR_NOTFOUND || (wildcard && !sets_records))
        return rv;
    rv = wildcard ? 0 : dns_lookup_records(s->resolver, o->row.host, "A", &addresses, err);
    if (rv == 0 && !wildcard)
        rv = dns_lookup_records(s->resolver, o->row.host, "AAAA", &addresses, err);
    if (rv < 0 && !no_check)
        return rv;
    /* Port 80 may be closed only to the CA, and a hook may serve only some zones: after a failed
     * order, try the other challenge. */
    o->row.by_hook = sets_records && (!has_public(&addresses) || o->row.failures % 2 == 1);
    if (o->row.by_hook)
        return 0;
    rv = no_check ? 0 : check_addresses(o, &addresses, err);
    if (rv == 0)
        o->row.thumbprint = acme_thumbprint(&o->keys);
    if (rv == 0 || !sets_records)
        return rv;
    o->dns_is_wrong = false;
    o->row.by_hook = o->misses >= HOOK_MISSES;
    return o->row.by_hook ? 0 : rv;
}

/* --- the proof -------------------------------------------------------------------------------- */

/* Where the hook's record goes: the CA follows a CNAME. */
static char *record_name(const struct order *o)
{
    cleanup_free char *name = str_printf("_acme-challenge.%s", base_name(o));
    struct lookup alias = {0};
    dns_lookup_records(o->keys.issuer.acme.resolver, name, "CNAME", &alias, NULL);
    const char *to = alias.values[0]; /* a stranger's text, on its way to a script */
    bool plain = *to != '-' && to[strspn(to, "abcdefghijklmnopqrstuvwxyz0123456789-_.")] == '\0';
    if (alias.n == 0 || !plain)
        return str_printf("%s.", name);
    /* A CNAME for "*" answers for every name, but only until the hook sets ours. */
    cleanup_free char *other = str_printf("_wherry-none.%s", base_name(o));
    bool for_all = look_dns(o->keys.issuer.acme.resolver, other, "CNAME", to) == SIGHT_RIGHT;
    return str_printf("%s.", for_all ? name : to);
}

bool challenge_is_delegated(const struct order *o)
{
    cleanup_free char *own = str_printf("_acme-challenge.%s.", base_name(o));
    cleanup_free char *name = record_name(o);
    return !str_equal(name, own);
}

static int run_hook(const struct order *o, const char *action, const char *name, struct err *err)
{
    const char *const argv[] = {"/proc/self/fd/3", action, name, o->row.txt, NULL};
    cleanup_buf struct buf said = BUF_INIT;
    int rv =
        child_run(argv, str_or_empty(o->keys.secrets.hook), HOOK_MS, &o->cancel, &said, &said, err);
    if (rv == ERR_NOTFOUND)
        return err_set(err, ERR_FAILED,
                       "the interpreter in the DNS hook's #! line is not installed on the leader");
    if (rv <= 0)
        return rv < 0 ? err_wrap(err, "DNS hook") : 0;
    /* Its words may hold a token, and viewers see the problem. */
    buf_consume(&said, said.len > HOOK_WORDS_MAX ? said.len - HOOK_WORDS_MAX : 0);
    log_warn("acme", "DNS hook output for '%s %s': %s", action, name, said.data);
    return err_set(err, ERR_FAILED,
                   "the DNS hook exited with status %d; its output is in the leader's log", rv);
}

/* Returns the first of @servers that still lacks the proof in the end, or NULL. A node that does
 * not answer at all is not waited for. */
static const char *await_proof(const struct order *o, const struct lookup *servers,
                               const char *name, int64_t patience_ms, int64_t poll_ms)
{
    cleanup_free char *expected = str_printf("wherry-check.%s", str_or_empty(o->row.thumbprint));
    int64_t end_ms = clock_boot_ms() + patience_ms;
    for (size_t i = 0; i < servers->n && !o->cancel;) {
        const char *server = servers->values[i];
        enum sight sight = o->row.thumbprint
                               ? look_http(o, server, "acme-challenge/wherry-check", expected)
                               : look_dns(server, name, "TXT", o->row.txt);
        if (sight == SIGHT_RIGHT || (sight == SIGHT_NONE && !o->row.by_hook))
            i++;
        else if (clock_boot_ms() > end_ms || !order_sleep(o, poll_ms))
            return server;
    }
    return NULL;
}

static void keep_responding(const struct order *o, const char *name, const struct lookup *all,
                            struct lookup *out)
{
    for (size_t i = 0; i < all->n && !o->cancel; i++)
        if (look_dns(all->values[i], name, "TXT", o->row.txt) != SIGHT_NONE)
            str_fill(out->values[out->n++], sizeof(out->values[0]), all->values[i]);
}

/* The provider has confirmed the record. If it never shows, our view of DNS is not the CA's, as
 * behind a router that answers all queries itself. So in the end the CA is asked anyway. */
static int present_by_provider(const struct order *o, const struct dns_provider *provider,
                               struct err *err)
{
    cleanup_free char *name = record_name(o);
    struct lookup all = {0}, servers = {0};
    struct err why;
    name[strlen(name) - 1] = '\0';
    if (provider->add(o, name, &all, &why) < 0)
        return err_set(err, ERR_FAILED, "%s: %s", provider->name, why.msg);
    keep_responding(o, name, &all, &servers);
    if (servers.n == 0)
        order_sleep(o, RESOLVER_PAUSE_MS);
    const char *late = await_proof(o, &servers, name, PROVIDER_MS, HOOK_POLL_MS);
    if (late && !o->cancel)
        log_warn("acme", "%s does not show the TXT record %s; asking the CA anyway", late, name);
    return 0;
}

static int present_by_hook(const struct order *o, struct err *err)
{
    const struct acme_settings *s = &o->keys.issuer.acme;
    cleanup_free char *name = record_name(o);
    struct lookup all = {0}, servers = {0};
    int rv = run_hook(o, "present", name, err);
    if (rv < 0 || s->no_check)
        return rv;
    dns_lookup_authorities(s->resolver, name, &all);
    keep_responding(o, name, &all, &servers);
    /* A firewall may leave only the resolver. Asked too early, that remembers the record as
     * missing. */
    if (servers.n == 0 && order_sleep(o, RESOLVER_PAUSE_MS))
        str_fill(servers.values[servers.n++], sizeof(servers.values[0]), str_or_empty(s->resolver));
    const char *late = await_proof(o, &servers, name, HOOK_MS, HOOK_POLL_MS);
    if (late)
        return err_set(err, ERR_FAILED,
                       "%d minutes after the DNS hook ran, %s still has no TXT record %s",
                       HOOK_MS / 60000, *late ? late : "the resolver", name);
    return 0;
}

int challenge_present(struct order *o, struct err *err)
{
    const struct dns_provider *provider = dns_provider_built_in(&o->keys.issuer.acme);
    if (o->row.by_hook)
        return provider ? present_by_provider(o, provider, err) : present_by_hook(o, err);
    cleanup_free char *name =
        str_printf("%s.%s", base_name(o), str_or_empty(o->keys.issuer.acme.zone));
    /* A node that never shows it runs another server on that port, and is not in DNS. */
    await_proof(o, &o->members, name, MEMBERS_MS, MEMBERS_POLL_MS);
    return 0;
}

void challenge_clean(struct order *o)
{
    if (!o->row.by_hook || !o->row.txt || o->cancel)
        return;
    cleanup_free char *name = record_name(o);
    const struct dns_provider *provider = dns_provider_built_in(&o->keys.issuer.acme);
    struct err err;
    if (!provider) {
        run_hook(o, "cleanup", name, &err);
        return;
    }
    name[strlen(name) - 1] = '\0';
    if (provider->remove(o, name, &err) < 0)
        log_warn("acme", "remove the TXT record %s: %s", name, err.msg);
}
