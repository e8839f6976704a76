/* SPDX-License-Identifier: Apache-2.0 */
/* The DNS provider "rfc2136": sets ACME's TXT records with dynamic updates (RFC 2136), signed with
 * TSIG (RFC 8945). Queries are signed too, because a server with several views chooses among them
 * by the key. */
#include "node/network/acme/dns_provider.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/text/base64.h"
#include "node/network/acme/dns_credentials.h"

#include <ldns/ldns.h>
#include <strings.h>

enum {
    DNS_PORT = 53,
    TIMEOUT_S = 10,
    FUDGE_S = 300,
    TTL_S = 60,
    NAME_SERVERS_MAX = 8,
    TSIG_ERROR_FIELD = 5,
    TSIG_BADTIME = 18,
};

struct server {
    const struct order *order;
    ldns_resolver *resolver;
};

static const char *setting(const struct site_secrets *secrets, const char *name)
{
    cleanup_free char *full = str_printf("RFC2136_%s", name);
    return dns_credentials_get(secrets, full);
}

/* ldns's name for it; NULL: it is not supported. */
static const char *algorithm_of(const struct site_secrets *secrets)
{
    static const char *const names[] = {"hmac-sha256.", "hmac-sha512.", "hmac-sha1.",
                                        "hmac-md5.sig-alg.reg.int."};
    const char *given = setting(secrets, "TSIG_ALGORITHM");
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (!given || strncasecmp(given, names[i], strcspn(given, ".")) == 0)
            return !given || names[i][strcspn(given, ".")] == '.' ? names[i] : NULL;
    return NULL;
}

static int check_credentials(const struct site_secrets *secrets, struct err *err)
{
    cleanup_secret struct buf key = BUF_INIT;
    const char *address = setting(secrets, "NAMESERVER"), *name = setting(secrets, "TSIG_KEY");
    const char *secret = setting(secrets, "TSIG_SECRET");
    if (!address || !name || !secret)
        return err_set(
            err, ERR_INVALID,
            "the DNS provider rfc2136 requires --dns-credentials with RFC2136_NAMESERVER, "
            "RFC2136_TSIG_KEY and "
            "RFC2136_TSIG_SECRET");
    if (hostport_port(address) < 0 || strpbrk(address, " /"))
        return err_set(err, ERR_INVALID, "RFC2136_NAMESERVER must be HOST or HOST:PORT");
    ldns_rdf *parsed = ldns_dname_new_frm_str(name);
    if (!parsed)
        return err_set(err, ERR_INVALID, "RFC2136_TSIG_KEY must be the name of the key");
    ldns_rdf_deep_free(parsed);
    if (!base64_decode(secret, &key) || key.len == 0 || strlen(secret) % 4 != 0)
        return err_set(err, ERR_INVALID, "RFC2136_TSIG_SECRET must be the key in base64");
    if (!algorithm_of(secrets))
        return err_set(err, ERR_INVALID,
                       "RFC2136_TSIG_ALGORITHM must be hmac-sha256, hmac-sha512, hmac-sha1 or "
                       "hmac-md5");
    return 0;
}

/* --- messages --------------------------------------------------------------------------------- */

static int open_resolver(struct server *server, struct err *err)
{
    const struct order *o = server->order;
    const struct site_secrets *secrets = &o->keys.secrets;
    const char *given = setting(secrets, "NAMESERVER");
    char host[HOSTPORT_HOST_MAX];
    struct lookup found = {0};
    struct in6_addr ip;
    if (check_credentials(secrets, err) < 0)
        return err->code;
    if (netip_parse(hostport_host(given, host), &ip))
        netip_text(&ip, found.values[found.n++]);
    else
        dns_lookup_addresses(o->keys.issuer.acme.resolver, host, &found);
    if (found.n == 0)
        return err_set(err, ERR_FAILED, "cannot resolve the host in RFC2136_NAMESERVER");
    server->resolver = dns_lookup_resolver(found.values[0]);
    check(server->resolver);
    ldns_resolver_set_port(server->resolver,
                           (uint16_t)(hostport_port(given) ? hostport_port(given) : DNS_PORT));
    ldns_resolver_set_usevc(server->resolver, true);
    ldns_resolver_set_timeout(server->resolver, (struct timeval){.tv_sec = TIMEOUT_S});
    ldns_resolver_set_retry(server->resolver, 1);
    /* For ldns to verify the responses. */
    ldns_resolver_set_tsig_keyname(server->resolver, setting(secrets, "TSIG_KEY"));
    ldns_resolver_set_tsig_keydata(server->resolver, setting(secrets, "TSIG_SECRET"));
    ldns_resolver_set_tsig_algorithm(server->resolver, algorithm_of(secrets));
    return 0;
}

static int judge(const ldns_pkt *answer, ldns_status status, struct err *err)
{
    if (!answer)
        return err_set(err, ERR_FAILED,
                       "the name server is not responding on TCP: check RFC2136_NAMESERVER");
    const ldns_rr *tsig = ldns_pkt_tsig(answer);
    const ldns_rdf *error = tsig ? ldns_rr_rdf(tsig, TSIG_ERROR_FIELD) : NULL;
    const int code = error && ldns_rdf_size(error) == 2 ? ldns_rdf2native_int16(error) : 0;
    if (code == TSIG_BADTIME)
        return err_set(
            err, ERR_FAILED,
            "the clocks of the name server and the leader differ by more than 5 minutes");
    if (code != 0 || status != LDNS_STATUS_OK)
        return err_set(err, ERR_FAILED,
                       "the name server does not accept the TSIG key: check its name, secret and "
                       "algorithm");
    return 0;
}

/* Sign, send and free @request. The caller frees the answer; NULL after a failure. */
static ldns_pkt *exchange(const struct server *server, ldns_pkt *request, struct err *err)
{
    const struct site_secrets *secrets = &server->order->keys.secrets;
    ldns_pkt *answer = NULL;
    ldns_pkt_set_random_id(request);
    ldns_status status =
        ldns_pkt_tsig_sign(request, setting(secrets, "TSIG_KEY"), setting(secrets, "TSIG_SECRET"),
                           FUDGE_S, algorithm_of(secrets), NULL);
    if (status == LDNS_STATUS_OK && !server->order->cancel)
        status = ldns_send(&answer, server->resolver, request);
    ldns_pkt_free(request);
    if (judge(answer, status, err) == 0)
        return answer;
    ldns_pkt_free(answer);
    return NULL;
}

/* Append the records of @type that @name itself has: not those behind a CNAME. */
static int query(const struct server *server, const char *name, ldns_rr_type type,
                 struct lookup *out, struct err *err)
{
    ldns_pkt *request = NULL;
    if (ldns_pkt_query_new_frm_str(&request, name, type, LDNS_RR_CLASS_IN, 0) != LDNS_STATUS_OK)
        return err_set(err, ERR_FAILED, "invalid DNS name '%.100s'", name);
    ldns_pkt *answer = exchange(server, request, err);
    if (!answer)
        return err->code;
    for (size_t i = 0; ldns_pkt_aa(answer) && i < ldns_rr_list_rr_count(ldns_pkt_answer(answer));
         i++) {
        ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(answer), i);
        if (ldns_rr_get_type(record) != type)
            break;
        dns_lookup_take(record, out);
    }
    ldns_pkt_free(answer);
    return 0;
}

/* The longest end of @name that has an SOA record; NULL after a failure. */
static const char *find_zone(const struct server *server, const char *name, struct err *err)
{
    for (const char *zone = name; *zone; zone += strcspn(zone, "."), zone += *zone == '.') {
        struct lookup found = {0};
        if (query(server, zone, LDNS_RR_TYPE_SOA, &found, err) < 0)
            return NULL;
        if (found.n > 0)
            return zone;
    }
    err_set(err, ERR_FAILED, "the name server has no zone for %.100s", name);
    return NULL;
}

static int update(const struct server *server, const char *zone, const char *name, bool add,
                  struct err *err)
{
    cleanup_free char *text =
        str_printf("%s. %d IN TXT \"%s\"", name, add ? TTL_S : 0, server->order->row.txt);
    ldns_pkt *request = NULL;
    ldns_rr *record = NULL;
    if (ldns_rr_new_frm_str(&record, text, 0, NULL, NULL) != LDNS_STATUS_OK)
        return err_set(err, ERR_FAILED, "invalid DNS name '%.100s'", name);
    if (!add) { /* section 2.5.4: delete one record of a set */
        ldns_rr_set_class(record, LDNS_RR_CLASS_NONE);
        ldns_rr_set_ttl(record, 0);
    }
    check(ldns_pkt_query_new_frm_str(&request, zone, LDNS_RR_TYPE_SOA, LDNS_RR_CLASS_IN, 0) ==
          LDNS_STATUS_OK);
    ldns_pkt_set_opcode(request, LDNS_PACKET_UPDATE);
    check(ldns_pkt_push_rr(request, LDNS_SECTION_AUTHORITY, record));
    ldns_pkt *answer = exchange(server, request, err);
    if (!answer)
        return err->code;
    const ldns_pkt_rcode code = ldns_pkt_get_rcode(answer);
    cleanup_free char *word = ldns_pkt_rcode2str(code);
    ldns_pkt_free(answer);
    if (code == LDNS_RCODE_NOERROR)
        return 0;
    return err_set(
        err, ERR_FAILED,
        "the name server refused the update (%s): allow the key to update the TXT record %.100s",
        word, name);
}

/* --- records ---------------------------------------------------------------------------------- */

static void find_name_servers(const struct server *server, const char *zone, struct lookup *out)
{
    struct lookup names = {0};
    struct err ignored;
    query(server, zone, LDNS_RR_TYPE_NS, &names, &ignored);
    for (size_t i = 0; i < names.n && i < NAME_SERVERS_MAX; i++) {
        const size_t before = out->n;
        query(server, names.values[i], LDNS_RR_TYPE_A, out, &ignored);
        if (out->n == before)
            dns_lookup_addresses(server->order->keys.issuer.acme.resolver, names.values[i], out);
    }
}

/* Adds if there are @servers to find, else removes. */
static int change(const struct order *o, const char *name, struct lookup *servers, struct err *err)
{
    struct server server = {.order = o};
    if (open_resolver(&server, err) < 0)
        return err->code;
    const char *zone = find_zone(&server, name, err);
    int rv = zone ? update(&server, zone, name, servers != NULL, err) : err->code;
    if (rv == 0 && zone && servers)
        find_name_servers(&server, zone, servers);
    ldns_resolver_deep_free(server.resolver);
    return rv;
}

static int remove_record(const struct order *o, const char *name, struct err *err)
{
    return change(o, name, NULL, err);
}

const struct dns_provider dns_rfc2136 = {"rfc2136", check_credentials, change, remove_record};
