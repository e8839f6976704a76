/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/dns_lookup.h"

#include "base/base.h"

#include <ldns/ldns.h>

enum {
    TIMEOUT_S = 2,
    TRIES = 2,
    AUTHORITIES_MAX = 8,
};

ldns_resolver *dns_lookup_resolver(const char *server)
{
    ldns_resolver *resolver = NULL;
    if (*server) {
        ldns_rdf *address = ldns_rdf_new_frm_str(
            strchr(server, ':') ? LDNS_RDF_TYPE_AAAA : LDNS_RDF_TYPE_A, server);
        if (!address)
            return NULL;
        resolver = ldns_resolver_new();
        check(resolver && ldns_resolver_push_nameserver(resolver, address) == LDNS_STATUS_OK);
        ldns_rdf_deep_free(address);
    } else if (ldns_resolver_new_frm_file(&resolver, NULL) != LDNS_STATUS_OK) {
        return NULL;
    }
    ldns_resolver_set_timeout(resolver, (struct timeval){.tv_sec = TIMEOUT_S});
    ldns_resolver_set_retry(resolver, TRIES);
    ldns_resolver_set_random(resolver, false);
    return resolver;
}

void dns_lookup_take(ldns_rr *record, struct lookup *out)
{
    if (out->n == LOOKUP_MAX || ldns_rr_rd_count(record) == 0)
        return;
    ldns_rr2canonical(record);
    cleanup_free char *text = ldns_rdf2str(ldns_rr_rdf(record, 0));
    if (!text)
        return;
    if (str_ends(text, "\"") || str_ends(text, "."))
        text[strlen(text) - 1] = '\0';
    str_fill(out->values[out->n++], sizeof(out->values[0]), text + (*text == '"'));
}

static int take_answer(const ldns_pkt *answer, const char *name, ldns_rr_type type,
                       struct lookup *out, struct err *err)
{
    ldns_pkt_rcode code = ldns_pkt_get_rcode(answer);
    if (code != LDNS_RCODE_NOERROR && code != LDNS_RCODE_NXDOMAIN) {
        cleanup_free char *word = ldns_pkt_rcode2str(code);
        return err_set(err, ERR_UNAVAILABLE, "DNS returned %s for %.100s", word, name);
    }
    for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_answer(answer)); i++) {
        ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(answer), i);
        if (ldns_rr_get_type(record) == type)
            dns_lookup_take(record, out);
    }
    return 0;
}

int dns_lookup_records(const char *server, const char *name, const char *type, struct lookup *out,
                       struct err *err)
{
    ldns_resolver *resolver = dns_lookup_resolver(str_or_empty(server));
    ldns_rdf *owner = ldns_dname_new_frm_str(name);
    ldns_rr_type number = ldns_get_rr_type_by_name(type);
    ldns_pkt *answer = NULL;
    if (resolver && owner)
        ldns_resolver_send(&answer, resolver, owner, number, LDNS_RR_CLASS_IN, LDNS_RD);
    int rv = answer
                 ? take_answer(answer, name, number, out, err)
                 : err_set(err, ERR_UNAVAILABLE, "no response from the resolver for %.100s", name);
    ldns_pkt_free(answer);
    ldns_rdf_deep_free(owner);
    ldns_resolver_deep_free(resolver);
    return rv;
}

void dns_lookup_addresses(const char *server, const char *name, struct lookup *out)
{
    const size_t before = out->n;
    if (dns_lookup_records(server, name, "A", out, NULL) == 0 && out->n == before)
        dns_lookup_records(server, name, "AAAA", out, NULL);
}

void dns_lookup_authorities(const char *server, const char *name, struct lookup *out)
{
    struct lookup names = {0};
    for (const char *zone = name; *zone && names.n == 0; zone += *zone == '.') {
        struct lookup alias = {0}; /* would answer with the servers of its target */
        if (dns_lookup_records(server, zone, "CNAME", &alias, NULL) < 0 ||
            (alias.n == 0 && dns_lookup_records(server, zone, "NS", &names, NULL) < 0))
            return;
        zone += strcspn(zone, ".");
    }
    for (size_t i = 0; i < names.n && out->n < AUTHORITIES_MAX; i++)
        dns_lookup_records(server, names.values[i], "A", out, NULL);
}

bool dns_lookup_has(const struct lookup *lookup, const char *value)
{
    for (size_t i = 0; i < lookup->n; i++)
        if (str_equal(lookup->values[i], value))
            return true;
    return false;
}
