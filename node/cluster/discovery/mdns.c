/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/discovery/mdns.h"

#include "base/base.h"
#include "base/digest.h"

#include <ldns/ldns.h>

enum {
    RECORDS_MAX = 128,   /* in a packet that we read */
    TTL_S = 10,          /* short, so that nothing must be withdrawn */
    CLASS_FLAG = 0x8000, /* in a record: flush the cache; in a question: unicast is welcome */
    HINT_HEX = 2 * MDNS_HINT_BYTES,
};

static const char *const service_types[] = {
    [MDNS_NODE] = "_wherry._tcp.local.",
    [MDNS_WAITING] = "_wherry-new._tcp.local.",
};

/* NULL unless it is a well-formed query or, with @response, response of a size that we accept. */
static ldns_pkt *parse(const uint8_t *bytes, size_t len, bool response)
{
    ldns_pkt *packet = NULL;
    if (len < LDNS_HEADER_SIZE || len > MDNS_PACKET_MAX || (LDNS_QR_WIRE(bytes) != 0) != response ||
        LDNS_OPCODE_WIRE(bytes) != 0 || LDNS_RCODE_WIRE(bytes) != 0 ||
        LDNS_QDCOUNT(bytes) + LDNS_ANCOUNT(bytes) + LDNS_NSCOUNT(bytes) + LDNS_ARCOUNT(bytes) >
            RECORDS_MAX)
        return NULL;
    return ldns_wire2pkt(&packet, bytes, len) == LDNS_STATUS_OK ? packet : NULL;
}

/* Append @packet to @out, and free it. */
static void finish(ldns_pkt *packet, struct buf *out)
{
    uint8_t *bytes = NULL;
    size_t len = 0;
    check(ldns_pkt2wire(&bytes, packet, &len) == LDNS_STATUS_OK);
    buf_append(out, bytes, len);
    free(bytes);
    ldns_pkt_free(packet);
}

static bool is_name(const ldns_rdf *rdf)
{
    return rdf && ldns_rdf_get_type(rdf) == LDNS_RDF_TYPE_DNAME;
}

static bool same_name(const ldns_rdf *a, const ldns_rdf *b)
{
    return is_name(a) && is_name(b) && ldns_dname_compare(a, b) == 0;
}

void mdns_write_query(enum mdns_kind kind, struct buf *out)
{
    ldns_pkt *query = ldns_pkt_query_new(ldns_dname_new_frm_str(service_types[kind]),
                                         LDNS_RR_TYPE_PTR, LDNS_RR_CLASS_IN, 0);
    check(query);
    finish(query, out);
}

bool mdns_has_hint(const struct mdns_service *service, const unsigned char *ca_hash)
{
    for (size_t i = 0; i < service->hints_n; i++)
        if (memcmp(service->hints[i], ca_hash, MDNS_HINT_BYTES) == 0)
            return true;
    return false;
}

/* --- responding ------------------------------------------------------------------------------- */

/* Add the record in @line, which is freed. */
static void add_record(ldns_rr_list *records, char *line)
{
    ldns_rr *record = NULL;
    check(ldns_rr_new_frm_str(&record, line, TTL_S, NULL, NULL) == LDNS_STATUS_OK);
    ldns_rr_list_push_rr(records, record);
    free(line);
}

static ldns_rr_list *records_of(const struct mdns_service *s)
{
    ldns_rr_list *records = ldns_rr_list_new();
    cleanup_free char *name = str_printf("%s.%s", s->instance, service_types[s->kind]);
    cleanup_buf struct buf text = BUF_INIT;
    char word[INET6_ADDRSTRLEN];
    for (size_t i = 0; i < s->hints_n; i++) {
        hex_encode(s->hints[i], MDNS_HINT_BYTES, word);
        buf_printf(&text, "%s%s", i ? "," : " ca=", word);
    }
    if (s->kind == MDNS_WAITING)
        buf_printf(&text, " name=%s version=%s arch=%s", s->name, s->version, s->arch);
    add_record(records, str_printf("%s IN PTR %s", service_types[s->kind], name));
    add_record(records, str_printf("%s IN SRV 0 0 %u %s.local.", name, s->port, s->instance));
    add_record(records, str_printf("%s IN TXT txtvers=1%s", name, str_or_empty(text.data)));
    if (!netip_is_none(&s->four))
        add_record(records,
                   str_printf("%s.local. IN A %s", s->instance, netip_text(&s->four, word)));
    if (!netip_is_none(&s->six))
        add_record(records,
                   str_printf("%s.local. IN AAAA %s", s->instance, netip_text(&s->six, word)));
    return records;
}

/* The sender lists it as an answer that it still has (RFC 6762, section 7.1). */
static bool is_known(const ldns_pkt *query, const ldns_rr *record)
{
    for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_answer(query)); i++) {
        const ldns_rr *known = ldns_rr_list_rr(ldns_pkt_answer(query), i);
        if (ldns_rr_get_type(record) == LDNS_RR_TYPE_PTR &&
            ldns_rr_get_type(known) == LDNS_RR_TYPE_PTR && ldns_rr_ttl(known) >= TTL_S / 2 &&
            same_name(ldns_rr_rdf(known, 0), ldns_rr_rdf(record, 0)))
            return true;
    }
    return false;
}

/* The question that @record answers, or NULL. */
static const ldns_rr *question_for(const ldns_pkt *query, const ldns_rr *record)
{
    for (size_t i = 0; i < ldns_rr_list_rr_count(ldns_pkt_question(query)); i++) {
        const ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(query), i);
        const unsigned class = ldns_rr_get_class(question) & (CLASS_FLAG - 1U);
        const ldns_rr_type type = ldns_rr_get_type(question);
        if ((class == LDNS_RR_CLASS_IN || class == LDNS_RR_CLASS_ANY) &&
            (type == ldns_rr_get_type(record) || type == LDNS_RR_TYPE_ANY) &&
            same_name(ldns_rr_owner(question), ldns_rr_owner(record)))
            return is_known(query, record) ? NULL : question;
    }
    return NULL;
}

bool mdns_write_response(const struct mdns_service *own, const void *query, size_t len, bool legacy,
                         struct buf *out)
{
    ldns_pkt *asked = parse(query, len, false);
    if (!asked)
        return false;
    ldns_pkt *response = ldns_pkt_new();
    ldns_rr_list *records = records_of(own);
    ldns_pkt_set_qr(response, true);
    ldns_pkt_set_aa(response, true);
    ldns_pkt_set_id(response, legacy ? ldns_pkt_id(asked) : 0);
    for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
        ldns_rr *record = ldns_rr_list_rr(records, i);
        const ldns_rr *question = question_for(asked, record);
        if (legacy && question && ldns_pkt_qdcount(response) == 0)
            ldns_pkt_push_rr(response, LDNS_SECTION_QUESTION, ldns_rr_clone(question));
        if (!legacy && ldns_rr_get_type(record) != LDNS_RR_TYPE_PTR) /* nobody else has these */
            ldns_rr_set_class(record, (ldns_rr_class)(LDNS_RR_CLASS_IN | CLASS_FLAG));
        ldns_pkt_push_rr(response, question ? LDNS_SECTION_ANSWER : LDNS_SECTION_ADDITIONAL,
                         record);
    }
    ldns_rr_list_free(records);
    ldns_pkt_free(asked);
    const bool is_due = ldns_pkt_ancount(response) > 0;
    if (is_due)
        finish(response, out);
    else
        ldns_pkt_free(response);
    return is_due;
}

/* --- reading a response ----------------------------------------------------------------------- */

/* What we read ends up on terminals. */
static bool read_word(const char *text, size_t len, char out[MDNS_WORD])
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (len == 0 || len >= MDNS_WORD)
        return false;
    for (size_t i = 0; i < len; i++)
        if (!memchr(plain, text[i], sizeof(plain) - 1))
            return false;
    memcpy(out, text, len);
    out[len] = '\0';
    return true;
}

static void read_hints(char *list, struct mdns_service *s)
{
    while (list && s->hints_n < MDNS_HINTS_MAX) {
        const char *hex = strsep(&list, ",");
        if (strlen(hex) == HINT_HEX && hex_decode(hex, s->hints[s->hints_n], MDNS_HINT_BYTES))
            s->hints_n++;
    }
}

static void read_text(const ldns_rr *record, struct mdns_service *s)
{
    for (size_t i = 0; i < ldns_rr_rd_count(record); i++) {
        const ldns_rdf *string = ldns_rr_rdf(record, i); /* a length, then the bytes */
        char pair[UINT8_MAX + 1] = "", *value = pair;
        if (ldns_rdf_size(string) < 1 || ldns_rdf_size(string) > sizeof(pair))
            continue;
        memcpy(pair, ldns_rdf_data(string) + 1, ldns_rdf_size(string) - 1);
        const char *key = strsep(&value, "=");
        char *word = str_equal(key, "name")      ? s->name
                     : str_equal(key, "version") ? s->version
                     : str_equal(key, "arch")    ? s->arch
                                                 : NULL;
        if (value && word)
            read_word(value, strlen(value), word);
        else if (str_equal(key, "ca"))
            read_hints(value, s);
    }
}

static void read_address(const ldns_rr *record, struct mdns_service *s)
{
    const ldns_rdf *data = ldns_rr_rdf(record, 0);
    struct in_addr four;
    struct in6_addr six;
    if (data && ldns_rr_get_type(record) == LDNS_RR_TYPE_A && ldns_rdf_size(data) == sizeof(four)) {
        memcpy(&four, ldns_rdf_data(data), sizeof(four));
        s->four = netip_from4(four);
    }
    if (data && ldns_rr_get_type(record) == LDNS_RR_TYPE_AAAA &&
        ldns_rdf_size(data) == sizeof(six)) {
        memcpy(&six, ldns_rdf_data(data), sizeof(six));
        if (!netip_is4(&six) && !IN6_IS_ADDR_LINKLOCAL(&six))
            s->six = six;
    }
}

/* Fill @s from @srv, which may be any record, and from what @records say about it. */
static bool read_service(const ldns_rr *srv, const ldns_rr_list *records, const ldns_rdf *type,
                         struct mdns_service *s)
{
    const ldns_rdf *owner = ldns_rr_owner(srv);
    if (ldns_rr_get_type(srv) != LDNS_RR_TYPE_SRV || ldns_rr_rd_count(srv) != 4 ||
        ldns_rr_ttl(srv) == 0 ||
        ldns_dname_label_count(owner) != ldns_dname_label_count(type) + 1 ||
        !ldns_dname_is_subdomain(owner, type) ||
        !read_word((const char *)ldns_rdf_data(owner) + 1, ldns_rdf_data(owner)[0], s->instance))
        return false;
    s->port = ldns_rdf2native_int16(ldns_rr_rdf(srv, 2));
    for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
        const ldns_rr *record = ldns_rr_list_rr(records, i);
        if (ldns_rr_get_type(record) == LDNS_RR_TYPE_TXT && same_name(ldns_rr_owner(record), owner))
            read_text(record, s);
        else if (same_name(ldns_rr_owner(record), ldns_rr_rdf(srv, 3)))
            read_address(record, s);
    }
    return s->port != 0 && !(netip_is_none(&s->four) && netip_is_none(&s->six)) &&
           (s->kind == MDNS_NODE ? s->hints_n > 0 : *s->name != '\0');
}

size_t mdns_read_response(enum mdns_kind kind, const void *packet, size_t len,
                          struct mdns_service *ret, size_t max)
{
    ldns_pkt *response = parse(packet, len, true);
    if (!response)
        return 0;
    ldns_rdf *type = ldns_dname_new_frm_str(service_types[kind]);
    ldns_rr_list *records = ldns_rr_list_new(); /* borrows */
    size_t n = 0;
    ldns_rr_list_cat(records, ldns_pkt_answer(response));
    ldns_rr_list_cat(records, ldns_pkt_additional(response));
    for (size_t i = 0; i < ldns_rr_list_rr_count(records) && n < max; i++) {
        struct mdns_service service = {.kind = kind};
        if (read_service(ldns_rr_list_rr(records, i), records, type, &service))
            ret[n++] = service;
    }
    ldns_rr_list_free(records);
    ldns_rdf_deep_free(type);
    ldns_pkt_free(response);
    return n;
}
