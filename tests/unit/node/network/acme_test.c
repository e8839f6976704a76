/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates as users have them, the rules of renewal, settings, and the zone of DNS-01. */
#include "tests/unit/store/world.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/base64.h"
#include "node/network/acme/acme_settings.h"
#include "node/network/acme/acme_zone.h"
#include "node/network/acme/dns_credentials.h"
#include "node/network/acme/lego_dialect.h"
#include "node/network/acme/renewal.h"
#include "node/network/acme/site_cert.h"
#include "node/network/acme/wanted_certs.h"
#include "store/level.h"

#include <ldns/ldns.h>
#include <sys/mman.h>

static const int64_t now = 1798761600000; /* 2027-01-01 */
static const int64_t minute = 60000;
static const int64_t day = 86400000;

static char *issue(const char *host, struct site_cert *ret)
{
    cleanup_free char *key = site_cert_new_key();
    char *ca = site_cert_new_ca(key, now);
    assert_int_equal(site_cert_issue(ca, key, host, now, ret, NULL), 0);
    return ca;
}

static char *with_line_ends(const char *text, const char *end)
{
    struct buf out = BUF_INIT;
    for (; *text; text++)
        buf_append(&out, *text == '\n' ? end : text, *text == '\n' ? strlen(end) : 1);
    return buf_take(&out);
}

static void files_read_the_same_however_they_were_joined(void **state)
{
    cleanup_site_cert struct site_cert made = {0};
    cleanup_free char *ca = issue("*.shop.org", &made);
    cleanup_free char *chain = str_printf("%s%s", made.chain, ca);
    cleanup_free char *plain = str_printf("%s%s", chain, made.key);
    char *forms[] = {
        with_line_ends(plain, "\r\n"),
        with_line_ends(plain, " \n\n    "),
        str_printf("\xef\xbb\xbf%s\xef\xbb\xbf%s", made.key, chain),
        str_printf("Bag Attributes\n%s%ssubject=x\n%s", ca, made.key, made.chain),
        str_printf("%.*s%s", (int)strlen(chain) - 1, chain, made.key),
        str_printf("%s%s", made.chain, plain),
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        cleanup_site_cert struct site_cert cert = {0};
        const char *host = i % 2 ? "www.shop.org" : "*.shop.org";
        assert_int_equal(site_cert_read(forms[i], host, now, &cert, NULL), 0);
        assert_string_equal(cert.chain, chain);
        assert_string_equal(cert.key, made.key);
        assert_int_equal(cert.until_ms, now + 90 * day);
        free(forms[i]);
    }
}

static void unusable(const char *first, const char *second, const char *host, int64_t at_ms,
                     const char *words)
{
    cleanup_free char *pem = str_printf("%s%s", first, second);
    struct site_cert cert;
    struct err err;
    assert_int_equal(site_cert_read(pem, host, at_ms, &cert, &err), ERR_INVALID);
    if (!strstr(err.msg, words))
        fail_msg("%s", err.msg);
}

static void unusable_certificates_say_why(void **state)
{
    cleanup_site_cert struct site_cert a = {0};
    cleanup_site_cert struct site_cert b = {0};
    cleanup_free char *ca = issue("a.shop.org", &a);
    cleanup_free char *other_ca = issue("*.shop.org", &b);
    cleanup_free char *both = str_printf("%s%s", a.key, a.chain);
    (void)state;
    unusable(a.key, "", "a.shop.org", now, "no PEM certificate");
    unusable(a.chain, "", "a.shop.org", now, "no private key");
    unusable(a.chain, b.key, "a.shop.org", now, "does not match the certificate");
    unusable(both, other_ca, "a.shop.org", now, "is not signed by");
    unusable(both, "", "*.shop.org", now, "not among");
    unusable(b.chain, b.key, "shop.org", now, "not among");
    unusable(both, "", "a.shop.org", now + 91 * day, "expired on 2027-04-01");
    unusable(both, "", "a.shop.org", now - 2 * day, "not valid before");
    ca[strlen(ca) / 2] = '\0';
    unusable(both, ca, "a.shop.org", now, "is corrupt");
}

static void a_trusted_certificate_is_kept_until_its_last_day(void **state)
{
    cleanup_site_cert struct site_cert good = {0};
    cleanup_site_cert struct site_cert bad = {0};
    cleanup_free char *ca = issue("shop.org", &good);
    cleanup_close int fd = memfd_create("roots", 0);
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    (void)state;
    free(issue("shop.org", &bad));
    assert_int_equal(fd_write_all(fd, ca, strlen(ca)), 0);
    setenv("SSL_CERT_FILE", path, 1);
    assert_true(site_cert_loses_trust(good.chain, bad.chain, now));
    assert_false(site_cert_loses_trust(good.chain, bad.chain, now + 89 * day + minute));
    assert_false(site_cert_loses_trust(good.chain, good.chain, now));
    assert_false(site_cert_loses_trust(bad.chain, bad.chain, now));
}

static void renewal_follows_the_ca_within_reason(void **state)
{
    struct certificate c = {.chain = "x", .got_ms = now, .until_ms = now + 90 * day, .renew_ms = 7};
    (void)state;
    assert_int_equal(renewal_by_lifetime(now, now + 90 * day, now), now + 60 * day);
    assert_int_equal(renewal_by_lifetime(now - 87 * day, now + 3 * day, now), now + day);
    assert_in_range(renewal_in_window(&c, "2027-01-11T02:00:00.5+02:00", "2027-01-11T00:01:00Z"),
                    now + 10 * day, now + 10 * day + minute);
    assert_int_equal(renewal_in_window(&c, "2001-01-01T00:00:00Z", "2001-01-02T00:00:00Z"),
                     now + 60 * minute);
    assert_int_equal(renewal_in_window(&c, "2030-01-01T00:00:00Z", "2030-01-02T00:00:00Z"),
                     now + 81 * day);
    assert_int_equal(renewal_in_window(&c, "2027-01-11T00:00:00Z", "2027-01-11T00:00:00Z"), 7);
    assert_int_equal(renewal_in_window(&c, "soon", "2027-01-11T00:00:00Z"), 7);
}

static void failures_stay_below_five_an_hour(void **state)
{
    int64_t failures = 0;
    (void)state;
    for (int64_t ms = 0; ms <= 60 * minute;)
        ms += renewal_backoff_ms(++failures);
    assert_int_equal(failures, 4);
    assert_int_equal(renewal_backoff_ms(INT64_MAX), day / 4);
    assert_int_equal(renewal_retry_after_ms("120", now), 2 * minute);
    assert_int_equal(renewal_retry_after_ms("Fri, 01 Jan 2027 00:03:00 GMT", now), 3 * minute);
    assert_int_equal(renewal_retry_after_ms("99999999999999999999999", now), day);
    assert_int_equal(renewal_retry_after_ms("-5", now), 0);
}

static void chores_follow_from_route_and_row(void **state)
{
    struct want want = {.origin = ORIGIN_ACME, .source = "ca"};
    struct certificate row = {0};
    int64_t next;
    (void)state;
    assert_int_equal(want_chore(&want, &row, 1, 10, &next), CHORE_STAND_IN);
    row = (struct certificate){
        .origin = ORIGIN_ACME, .source = "ca", .key.generation = 1, .renew_ms = 60, .until_ms = 90};
    assert_int_equal(want_chore(&want, &row, 1, 10, &next), CHORE_ASK);
    assert_int_equal(next, 60);
    assert_int_equal(want_chore(&want, &row, 1, 60, &next), CHORE_ORDER);
    assert_int_equal(want_chore(&want, &row, 2, 10, &next), CHORE_ORDER);
    assert_int_equal(want_chore(NULL, &row, 1, 70, &next), CHORE_NONE);
    assert_int_equal(want_chore(NULL, &row, 1, 90, &next), CHORE_REMOVE);
    want.source = "another CA";
    assert_int_equal(want_chore(&want, &row, 1, 10, &next), CHORE_ORDER);
    row.retry_ms = 20;
    assert_int_equal(want_chore(&want, &row, 1, 10, &next), CHORE_NONE);
    assert_int_equal(next, 20);
}

static void dates_from_the_future_are_not_waited_for(void **state)
{
    const int64_t today_ms = INT64_C(1800000000000), ahead_ms = today_ms + INT64_C(365) * 86400000;
    cleanup_free char *ca_key = site_cert_new_key();
    cleanup_free char *ca = site_cert_new_ca(ca_key, ahead_ms);
    cleanup_site_cert struct site_cert early = {0}, valid = {0};
    int64_t next;
    (void)state;
    assert_int_equal(site_cert_future_start_ms(ca, today_ms), 0);
    assert_int_equal(site_cert_issue(ca, ca_key, "a.test", ahead_ms, &early, NULL), 0);
    assert_int_equal(site_cert_issue(ca, ca_key, "a.test", today_ms, &valid, NULL), 0);
    const struct {
        enum certificate_origin origin;
        enum chore chore;
        char *chain;
        int64_t failures, retry_ms;
    } cases[] = {
        {ORIGIN_CLUSTER, CHORE_SIGN, early.chain, 0, 0},
        {ORIGIN_SECRET, CHORE_NONE, early.chain, 0, 0},
        {ORIGIN_ACME, CHORE_ASK, valid.chain, 0, 0},
        {ORIGIN_ACME, CHORE_ORDER, early.chain, 0, 0},
        {ORIGIN_ACME, CHORE_NONE, early.chain, 1, today_ms + 60000},
        {ORIGIN_ACME, CHORE_ORDER, early.chain, 1, ahead_ms},
        {ORIGIN_ACME, CHORE_NONE, early.chain, 2, 0},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct want want = {.origin = cases[i].origin, .source = "ca"};
        const struct certificate row = {.origin = want.origin,
                                        .source = "ca",
                                        .chain = cases[i].chain,
                                        .got_ms = ahead_ms,
                                        .renew_ms = ahead_ms,
                                        .problem = cases[i].failures ? "refused" : NULL,
                                        .failures = cases[i].failures,
                                        .retry_ms = cases[i].retry_ms};
        assert_int_equal(want_chore(&want, &row, 0, today_ms, &next), cases[i].chore);
    }
}

static void private_names_never_go_to_the_public_ca(void **state)
{
    struct acme_settings settings = {0};
    struct route_spec route = {.host = "myexample.com"};
    char *const hosts[] = {"nas", "*.lan", "a.home.arpa", "example.com", "shop.test"};
    (void)state;
    assert_int_equal(want_origin(&route, &settings), ORIGIN_ACME);
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        route.host = hosts[i];
        assert_int_equal(want_origin(&route, &settings), ORIGIN_CLUSTER);
    }
    settings.url = "https://ca.lan/";
    assert_int_equal(want_origin(&route, &settings), ORIGIN_ACME);
}

static void settings_are_checked(void **state)
{
    static const char *const bad[][2] = {{"acme", "http://ca.lan"},
                                         {"email", "a@b.org,c@d.org"},
                                         {"email", "a@b.org\nx"},
                                         {"eab", "id:c2hvcnQ"},
                                         {"eab", "id:!!!!!!!!!!!!!!!!!!!!!!!!"},
                                         {"dns-zone", "*.a.org"},
                                         {"dns-resolver", "dns.lan"},
                                         {"dns-hook", "echo"},
                                         {"wildcard", "a.org"},
                                         {"wildcard", "*.*.a.org"},
                                         {"dns-credentials", "bare-token"},
                                         {"dns-credentials", "A=\"open"},
                                         {"dns-credentials", "LD_PRELOAD=x"},
                                         {"dns-credentials", "A_FILE=/x"},
                                         {"acme-ca", "x"},
                                         {"dns-check", "maybe"}};
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_int_equal(acme_settings_put(&keys, bad[i][0], bad[i][1], &err), ERR_INVALID);
    assert_int_equal(acme_settings_put(&keys, "eab", "id:+/+/AAAAAAAAAAAAAAAAAQ==", &err), 0);
    cleanup_free char *key = base64url_encode(keys.secrets.eab_key.data, keys.secrets.eab_key.len);
    assert_string_equal(key, "-_-_AAAAAAAAAAAAAAAAAQ");
    assert_int_equal(acme_settings_put(&keys, "acme", "https://ca.lan/", &err), 0);
    assert_null(keys.issuer.acme.eab_id);
}

#define TSIG "RFC2136_NAMESERVER=ns.a.org\nRFC2136_TSIG_KEY=k\nRFC2136_TSIG_SECRET=c2VjcmV0\n"

static void a_dns_provider_is_checked_with_its_credentials(void **state)
{
    static const char *const cases[][3] = {
        {"Cloudflare", "\xef\xbb\xbf# mine\r\nexport CF_DNS_API_TOKEN = 'c2VjcmV0' # new\r\n", ""},
        {"cloudflare", "CF_DNS_API_TOKEN=", "requires --dns-credentials"},
        {"cloudflare", "CF_DNS_API_TOKEN=c2VjcmV0\nCLOUDFLARE_BASE_URL=http://a.org", "https URL"},
        {"rfc2136", TSIG "RFC2136_TSIG_ALGORITHM=HMAC-SHA512.", ""},
        {"rfc2136", TSIG "RFC2136_TSIG_ALGORITHM=hmac-sha", "must be hmac-sha256"},
        {"rfc2136", TSIG "RFC2136_TSIG_SECRET=c2VjcmV0!", "in base64"},
        {"rfc2136", TSIG "RFC2136_NAMESERVER=a.org:x", "HOST:PORT"},
        {"lego:exec", "EXEC_PATH=/bin/sh", "use --dns-hook"},
        {"--help", "A=b", "expected cloudflare"},
        {"desec", "", "requires --dns-credentials"},
        {"none", "A=b", "requires --dns-provider"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_site_keys struct site_keys keys = {0};
        struct err err = {0};
        assert_int_equal(acme_settings_put(&keys, "dns-provider", cases[i][0], &err), 0);
        assert_int_equal(acme_settings_put(&keys, "dns-credentials", cases[i][1], &err), 0);
        assert_int_equal(acme_settings_check(&keys, &err), *cases[i][2] ? ERR_INVALID : 0);
        assert_non_null(strstr(err.msg, cases[i][2]));
        assert_null(strstr(err.msg, "c2VjcmV0"));
    }
}

#define LEGO_COMMON                                                                                \
    " --accept-tos --path=/lego --email wherry --server https://ca.lan/ --csr=/tmp/request.pem "   \
    "--dns desec"

static void each_version_of_lego_gets_its_own_flags(void **state)
{
    static const char four[] =
        "/bin/lego" LEGO_COMMON " --filename=site --dns.disable-cp run --profile short";
    static const char five[] =
        "/bin/lego run" LEGO_COMMON " --cert.name=site --dns.propagation.disable-rns "
        "--dns.propagation.disable-ans --profile short";
    static const char *const cases[][2] = {
        {"lego version dev linux/amd64\n", four},
        {"lego version 4.35.2 linux/amd64\n", four},
        {"lego version 5.0.0 linux/arm64\n", five},
        {"lego version v5.3.1+dev-detach linux/amd64\n", five},
    };
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    (void)state;
    assert_int_equal(acme_settings_put(&keys, "acme", "https://ca.lan/", &err), 0);
    assert_int_equal(acme_settings_put(&keys, "dns-provider", "desec", &err), 0);
    keys.issuer.acme.profile = str_copy("short");
    keys.issuer.acme.no_check = true;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_buf struct buf line = BUF_INIT;
        const char *argv[LEGO_ARGS_MAX];
        lego_dialect_command(lego_dialect_of(cases[i][0]), &keys.issuer.acme, argv);
        for (size_t k = 0; argv[k]; k++)
            buf_printf(&line, "%s%s", k ? " " : "", argv[k]);
        assert_string_equal(line.data, cases[i][1]);
    }
}

static void credentials_stay_with_their_provider(void **state)
{
    cleanup_site_keys struct site_keys keys = {0};
    char said[] = "key c2VjcmV0 refused";
    struct err err;
    (void)state;
    assert_int_equal(acme_settings_put(&keys, "wildcard", "*.a.org", &err), 0);
    assert_int_equal(acme_settings_check(&keys, &err), ERR_INVALID);
    assert_int_equal(acme_settings_put(&keys, "dns-provider", "rfc2136", &err), 0);
    assert_int_equal(acme_settings_put(&keys, "dns-credentials", TSIG, &err), 0);
    assert_int_equal(acme_settings_put(&keys, "dns-provider", "rfc2136", &err), 0);
    assert_int_equal(acme_settings_check(&keys, &err), 0);
    assert_int_equal(record_level(&issuer_type, &keys.issuer), 10);
    dns_credentials_hide(&keys.secrets, said);
    assert_string_equal(said, "key ******** refused");
    assert_int_equal(acme_settings_put(&keys, "dns-provider", "desec", &err), 0);
    assert_int_equal(keys.secrets.dns_credentials_n, 0);
}

static void a_new_cluster_key_must_bring_the_site_key(void **state)
{
    struct world *w = *state;
    struct sealed sealed = {.generation = 1, .data = BYTES("sealed")};
    struct change_key_set rotation = {.keys = {.generation = 1, .check = HASH_A, .ca_key = sealed}};
    struct change_issuer_set first = {.issuer.key.data = BYTES("old")};
    init_cluster(w);
    must(w, CHANGE_ISSUER_SET, &first);
    rotation.issuer_index = store_index(w->store);
    refused(w, CHANGE_ISSUER_SET, &first, ERR_CONFLICT, "concurrently");
    refused(w, CHANGE_KEY_SET, &rotation, ERR_CONFLICT, "concurrently");
    rotation.site_key = sealed;
    must(w, CHANGE_KEY_SET, &rotation);
    first.issuer.modified_index = store_index(w->store);
    refused(w, CHANGE_ISSUER_SET, &first, ERR_CONFLICT, "concurrently");
}

static void a_new_site_key_ends_orders_and_leaves_other_rows(void **state)
{
    struct world *w = *state;
    struct change_issuer_set set = {0};
    struct change_certificate_set settled = {.certificate = {.host = "a.org", .chain = "x"}};
    struct change_certificate_set ordered = {
        .certificate = {.host = "b.org", .chain = "x", .next_key.data = BYTES("key")}};
    cleanup_of(certificate) struct certificate row = {0};
    init_cluster(w);
    must(w, CHANGE_ISSUER_SET, &set);
    set.issuer.modified_index = store_index(w->store);
    must(w, CHANGE_CERTIFICATE_SET, &ordered);
    must(w, CHANGE_CERTIFICATE_SET, &settled);
    settled.certificate.modified_index = store_index(w->store);
    set.issuer.secrets.generation = 1;
    must(w, CHANGE_ISSUER_SET, &set);
    set.issuer.modified_index = store_index(w->store);
    assert_int_equal(store_find(w->store, TABLE_CERTIFICATE, "b.org", &row), 0);
    assert_int_equal(row.next_key.data.len, 0);
    refused(w, CHANGE_CERTIFICATE_SET, &settled, ERR_CONFLICT, "concurrently");
    settled.era = settled.certificate.key.generation = 1;
    must(w, CHANGE_CERTIFICATE_SET, &settled);
    set.issuer.secrets.generation = 2;
    refused(w, CHANGE_ISSUER_SET, &set, ERR_BUSY, "b.org has not received a new certificate");
}

static void answers(struct world *w, const char *name, const char *words)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_free uint8_t *wire = NULL;
    ldns_pkt *packet;
    size_t len;
    ldns_pkt_query_new_frm_str(&packet, name, LDNS_RR_TYPE_TXT, LDNS_RR_CLASS_IN, 0);
    ldns_pkt2wire(&wire, packet, &len);
    ldns_pkt_free(packet);
    acme_zone_answer(w->store, "acme.test", "c1", wire, len, &out);
    assert_int_equal(ldns_wire2pkt(&packet, (uint8_t *)out.data, out.len), LDNS_STATUS_OK);
    cleanup_free char *text = ldns_pkt2str(packet);
    ldns_pkt_free(packet);
    if (!strstr(text, words) || !strstr(text, name))
        fail_msg("%s", text);
    cleanup_buf struct buf echo = BUF_INIT; /* two servers must not keep each other busy */
    acme_zone_answer(w->store, "acme.test", "c1", out.data, out.len, &echo);
    assert_int_equal(echo.len, 0);
}

static void the_zone_has_proofs_and_nothing_else(void **state)
{
    struct world *w = *state;
    struct change_certificate_set set = {
        .certificate = {.host = "a.org", .chain = "x", .txt = "p"}};
    init_cluster(w);
    must(w, CHANGE_ISSUER_SET, &(struct change_issuer_set){0});
    must(w, CHANGE_CERTIFICATE_SET, &set);
    set.certificate.host = "*.a.org";
    must(w, CHANGE_CERTIFICATE_SET, &set);
    answers(w, "A.oRg.ACme.test", "ANSWER: 2");
    answers(w, "org.acme.test", "ANSWER: 0, AUTHORITY: 1");
    answers(w, "acme.test", "\"c1\"");
    answers(w, "notacme.test", "REFUSED");
    answers(w, ".", "REFUSED");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_read_the_same_however_they_were_joined),
        cmocka_unit_test(unusable_certificates_say_why),
        cmocka_unit_test(a_trusted_certificate_is_kept_until_its_last_day),
        cmocka_unit_test(renewal_follows_the_ca_within_reason),
        cmocka_unit_test(failures_stay_below_five_an_hour),
        cmocka_unit_test(chores_follow_from_route_and_row),
        cmocka_unit_test(dates_from_the_future_are_not_waited_for),
        cmocka_unit_test(private_names_never_go_to_the_public_ca),
        cmocka_unit_test(settings_are_checked),
        cmocka_unit_test(a_dns_provider_is_checked_with_its_credentials),
        cmocka_unit_test(each_version_of_lego_gets_its_own_flags),
        cmocka_unit_test(credentials_stay_with_their_provider),
        cmocka_unit_test_setup_teardown(a_new_cluster_key_must_bring_the_site_key, world_setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(a_new_site_key_ends_orders_and_leaves_other_rows,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(the_zone_has_proofs_and_nothing_else, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
