/* SPDX-License-Identifier: Apache-2.0 */
/* The packets of discovery. */
#include "node/cluster/discovery/mdns.h"

#include "base/base.h"

#include <ldns/ldns.h>
#include <setjmp.h>

#include <cmocka.h>

#define INSTANCE   "wherry-0a._wherry-new._tcp.local."
#define SRV        INSTANCE " 120 IN SRV 0 0 7400 box.local."
#define ADDRESS    "box.local. 120 IN A 10.0.0.4"
#define LINES(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct mdns_service service(enum mdns_kind kind)
{
    struct mdns_service s = {.kind = kind, .instance = "wherry-0a", .port = 7400};
    assert_true(netip_parse("10.0.0.4", &s.four) && netip_parse("fd00::4", &s.six));
    if (kind == MDNS_NODE) {
        memset(s.hints[0], 0x11, MDNS_HINT_BYTES);
        memset(s.hints[1], 0xee, MDNS_HINT_BYTES);
        s.hints_n = 2;
    } else {
        str_fill(s.name, sizeof(s.name), "pi-4.lan");
        str_fill(s.version, sizeof(s.version), "0.10.0");
        str_fill(s.arch, sizeof(s.arch), "arm64");
    }
    return s;
}

/* A query with @question or, if that is NULL, a response; both with @answers. */
static struct buf packet(const char *question, const char *const *answers)
{
    ldns_pkt *p = ldns_pkt_new();
    struct buf out = BUF_INIT;
    ldns_rr *rr;
    uint8_t *bytes;
    size_t len;
    ldns_pkt_set_qr(p, !question);
    ldns_pkt_set_id(p, 0x1234);
    if (question) {
        assert_int_equal(ldns_rr_new_question_frm_str(&rr, question, NULL, NULL), LDNS_STATUS_OK);
        ldns_pkt_push_rr(p, LDNS_SECTION_QUESTION, rr);
    }
    for (; answers && *answers; answers++) {
        assert_int_equal(ldns_rr_new_frm_str(&rr, *answers, 0, NULL, NULL), LDNS_STATUS_OK);
        ldns_pkt_push_rr(p, LDNS_SECTION_ANSWER, rr);
    }
    assert_int_equal(ldns_pkt2wire(&bytes, p, &len), LDNS_STATUS_OK);
    buf_append(&out, bytes, len);
    free(bytes);
    ldns_pkt_free(p);
    return out;
}

static bool is_answered(const char *question, const char *const *known)
{
    const struct mdns_service own = service(MDNS_WAITING);
    cleanup_buf struct buf query = packet(question, known), response = BUF_INIT;
    return mdns_write_response(&own, query.data, query.len, false, &response);
}

static size_t services_in(const char *const *records, struct mdns_service *ret)
{
    cleanup_buf struct buf response = packet(NULL, records);
    return mdns_read_response(MDNS_WAITING, response.data, response.len, ret, 1);
}

static void a_response_says_what_was_announced(void **state)
{
    (void)state;
    for (enum mdns_kind kind = MDNS_NODE; kind <= MDNS_WAITING; kind++) {
        const struct mdns_service own = service(kind);
        const enum mdns_kind other = kind == MDNS_NODE ? MDNS_WAITING : MDNS_NODE;
        cleanup_buf struct buf query = BUF_INIT, response = BUF_INIT;
        struct mdns_service got[2];
        mdns_write_query(kind, &query);
        assert_true(mdns_write_response(&own, query.data, query.len, false, &response));
        assert_int_equal(mdns_read_response(kind, response.data, response.len, got, 2), 1);
        assert_true(netip_equal(&got->four, &own.four) && netip_equal(&got->six, &own.six));
        assert_int_equal(got->port, own.port);
        assert_string_equal(got->name, own.name);
        assert_string_equal(got->version, own.version);
        assert_string_equal(got->arch, own.arch);
        assert_int_equal(mdns_has_hint(got, own.hints[1]), kind == MDNS_NODE);
        assert_false(mdns_has_hint(got, (const unsigned char *)"elsewhere"));
        assert_int_equal(mdns_read_response(other, response.data, response.len, got, 2), 0);
        for (size_t len = 0; len < response.len; len++)
            assert_int_equal(mdns_read_response(kind, response.data, len, got, 2), 0);
        assert_false(mdns_write_response(&own, response.data, response.len, false, &query));
    }
}

static void only_questions_about_our_names_are_answered(void **state)
{
    (void)state;
    assert_true(is_answered("_WHERRY-new._tcp.local. IN PTR", NULL));
    assert_true(is_answered("_wherry-new._tcp.local. CLASS32769 PTR", NULL));
    assert_true(is_answered(INSTANCE " IN ANY", NULL));
    assert_true(is_answered("wherry-0a.local. IN AAAA", NULL));
    assert_false(is_answered("_wherry._tcp.local. IN PTR", NULL));
    assert_false(is_answered("_wherry-new._tcp.local. CH PTR", NULL));
    assert_false(is_answered("wherry-0b.local. IN A", NULL));
}

static void a_known_answer_is_not_repeated(void **state)
{
    static const char question[] = "_wherry-new._tcp.local. IN PTR";
    (void)state;
    assert_false(is_answered(question, LINES("_wherry-new._tcp.local. 9 IN PTR " INSTANCE)));
    assert_true(is_answered(question, LINES("_wherry-new._tcp.local. 1 IN PTR " INSTANCE)));
    assert_true(is_answered(question, LINES("_wherry-new._tcp.local. 9 IN PTR other.local.")));
}

static void a_plain_dns_client_gets_its_id_and_question_back(void **state)
{
    const struct mdns_service own = service(MDNS_WAITING);
    cleanup_buf struct buf query = packet("wherry-0a.local. IN A", NULL), response = BUF_INIT;
    ldns_pkt *p;
    (void)state;
    assert_true(mdns_write_response(&own, query.data, query.len, true, &response));
    assert_int_equal(ldns_wire2pkt(&p, (uint8_t *)response.data, response.len), LDNS_STATUS_OK);
    assert_true(ldns_pkt_id(p) == 0x1234 && ldns_pkt_qdcount(p) == 1 && ldns_pkt_ancount(p) == 1);
    assert_int_equal(ldns_rr_get_class(ldns_rr_list_rr(ldns_pkt_answer(p), 0)), LDNS_RR_CLASS_IN);
    ldns_pkt_free(p);
}

static void incomplete_or_hostile_services_are_dropped(void **state)
{
    static const char text[] = INSTANCE " 120 IN TXT name=box";
    struct mdns_service got;
    (void)state;
    assert_int_equal(services_in(LINES(SRV, text, ADDRESS), &got), 1);
    assert_int_equal(services_in(LINES(SRV, ADDRESS), &got), 0);
    assert_int_equal(services_in(LINES(SRV, text, "other.local. 120 IN A 10.0.0.4"), &got), 0);
    assert_int_equal(services_in(LINES(SRV, text, "box.local. 120 IN AAAA fe80::1"), &got), 0);
    assert_int_equal(
        services_in(LINES(INSTANCE " 0 IN SRV 0 0 7400 box.local.", text, ADDRESS), &got), 0);
    assert_int_equal(
        services_in(LINES(SRV, INSTANCE " 120 IN TXT \"name=\\027[2J\"", ADDRESS), &got), 0);
    assert_int_equal(
        services_in(LINES(SRV, INSTANCE " 120 IN TXT name=box \"arch=$(x)\"", ADDRESS), &got), 1);
    assert_string_equal(got.arch, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_response_says_what_was_announced),
        cmocka_unit_test(only_questions_about_our_names_are_answered),
        cmocka_unit_test(a_known_answer_is_not_repeated),
        cmocka_unit_test(a_plain_dns_client_gets_its_id_and_question_back),
        cmocka_unit_test(incomplete_or_hostile_services_are_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
