/* SPDX-License-Identifier: Apache-2.0 */
/* Which values of a deploy's secrets give way to stored ones. */
#include "node/security/trust/kept_secrets.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OLD  "fxShtbtT7N"
#define NEW  "L0JmdfXeR3"
#define OLD2 "6ew1erUgcsqusMzO"
#define NEW2 "OAAAmedntZKKYLrE"

struct row {
    enum kept_rule rule;
    const char *stored, *given, *want;
};

/* @keys may be NULL. */
static int merge_keys(const struct row *rows, const char *const *keys, size_t n)
{
    cleanup_free struct kept_secret *secrets = mem_alloc(n, sizeof(*secrets));
    struct err err;
    for (size_t i = 0; i < n; i++) {
        secrets[i].rule = rows[i].rule;
        secrets[i].key = keys ? keys[i] : NULL;
        buf_puts(&secrets[i].stored, rows[i].stored);
        buf_puts(&secrets[i].given, rows[i].given);
    }
    const int rv = kept_secrets_merge(secrets, n, &err);
    for (size_t i = 0; i < n; i++) {
        if (rv == 0)
            assert_string_equal(secrets[i].result.data, rows[i].want);
        buf_release(&secrets[i].stored);
        buf_release(&secrets[i].given);
        buf_release(&secrets[i].result);
    }
    return rv;
}

static int merge(const struct row *rows, size_t n)
{
    return merge_keys(rows, NULL, n);
}

static void check_key(const char *key, const char *stored, const char *given, const char *want)
{
    assert_int_equal(merge_keys(&(struct row){KEPT_STAYS, stored, given, want}, &key, 1), 0);
}

#define CHECK(...)                                                                                 \
    do {                                                                                           \
        const struct row rows[] = {__VA_ARGS__};                                                   \
        assert_int_equal(merge(rows, ARRAY_SIZE(rows)), 0);                                        \
    } while (0)

static void a_single_value_stays(void **state)
{
    (void)state;
    CHECK({KEPT_STAYS, OLD, NEW, OLD});
    CHECK({KEPT_STAYS, "changeme", "my new one", "changeme"});
    CHECK({KEPT_STAYS, "-----BEGIN KEY-----\na\n", "-----BEGIN KEY-----\nbb\n",
           "-----BEGIN KEY-----\na\n"});
    CHECK({KEPT_STAYS, "\1a\nb", "\2c\nd", "\1a\nb"});
    CHECK({KEPT_STAYS, "", NEW, NEW});
    CHECK({KEPT_FOLLOWS, OLD, NEW, NEW});
}

static void other_secrets_agree_with_it(void **state)
{
    (void)state;
    CHECK({KEPT_STAYS, OLD "\n", NEW "\n", OLD "\n"},
          {KEPT_STAYS, "", NEW, OLD}, /* new in this version of the chart */
          {KEPT_FOLLOWS, "", "u:" NEW ",v:" NEW ",x" NEW, "u:" OLD ",v:" OLD ",x" NEW},
          {KEPT_STAYS, "pg://u:" OLD "@db/a", "pg://u:" NEW "@other/a", "pg://u:" OLD "@other/a"});
}

static void a_password_that_is_an_ordinary_word_changes_only_where_it_is_the_password(void **state)
{
    (void)state;
    CHECK({KEPT_STAYS, OLD2, "database", OLD2},
          {KEPT_FOLLOWS, "[database]\nport=1\n", "[database]\nport=2\n", "[database]\nport=2\n"},
          {KEPT_FOLLOWS, "a=1\npw=" OLD2 "\n", "a=2\npw=database\n", "a=2\npw=" OLD2 "\n"});
}

static void a_text_that_the_node_expands_gets_doubled_dollars(void **state)
{
    (void)state;
    struct kept_secret secrets[] = {{.rule = KEPT_STAYS}, {.expands = true}};
    struct err err;
    buf_puts(&secrets[0].stored, "$(" OLD ")");
    buf_puts(&secrets[0].given, "$$" NEW "$");
    buf_puts(&secrets[1].given, "A=$$$$" NEW "$$ $(B)");
    assert_int_equal(kept_secrets_merge(secrets, ARRAY_SIZE(secrets), &err), 0);
    assert_string_equal(secrets[1].result.data, "A=$$(" OLD ") $(B)");
    for (size_t i = 0; i < ARRAY_SIZE(secrets); i++) {
        buf_release(&secrets[i].stored);
        buf_release(&secrets[i].given);
        buf_release(&secrets[i].result);
    }
}

static void a_file_keeps_a_key_of_lower_case_letters(void **state)
{
    (void)state;
    check_key("app.ini", "port=1\nkey=qzkvhwpxmdjrbtfy\n", "port=2\nkey=hbnwcoxlgvsziuke\n",
              "port=2\nkey=qzkvhwpxmdjrbtfy\n");
}

static void a_text_changes_but_keeps_its_random_words(void **state)
{
    (void)state;
    CHECK({KEPT_STAYS, "log: info\nkey: " OLD "\nsalt: " OLD2 "\n",
           "salt: " NEW2 "\nlog: debug\nkey: " NEW "\nmore: 1\n",
           "salt: " OLD2 "\nlog: debug\nkey: " OLD "\nmore: 1\n"});
    CHECK({KEPT_STAYS, "{\"a\":\"" OLD "\",\"b\":\"" OLD2 "\"}\n#",
           "{\"a\":\"" NEW "\",\"b\":\"" NEW2 "\"}\n#",
           "{\"a\":\"" OLD "\",\"b\":\"" OLD2 "\"}\n#"});
    CHECK({KEPT_STAYS, "dir: /srv/App/v1\n#", "dir: /srv/App/v2\n#", "dir: /srv/App/v2\n#"});
    CHECK({KEPT_STAYS, "a: " OLD "\n#", "b: " NEW "\n#", "b: " NEW "\n#"});
    CHECK({KEPT_STAYS, "- " OLD "\n#", "- " NEW "\n- " OLD "\n#", "- " NEW "\n- " OLD "\n#"});
}

static void a_replaced_value_is_replaced_everywhere_and_nothing_else_is(void **state)
{
    (void)state;
    CHECK({KEPT_REPLACED, OLD, NEW, NEW}, {KEPT_STAYS, OLD, NEW, NEW},
          {KEPT_STAYS, "Host=db;Password=" OLD, "Host=db;Password=" NEW, "Host=db;Password=" NEW},
          {KEPT_STAYS, "pw: " OLD "\nkey: " OLD2 "\n", "pw: " NEW "\nkey: " NEW2 "\n",
           "pw: " NEW "\nkey: " OLD2 "\n"});
}

static void too_many_values_are_refused(void **state)
{
    struct row rows[KEPT_VALUES_MAX + 1];
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        rows[i] = (struct row){KEPT_STAYS, OLD, NEW, OLD};
    assert_int_equal(merge(rows, KEPT_VALUES_MAX), 0);
    assert_int_equal(merge(rows, KEPT_VALUES_MAX + 1), ERR_TOOBIG);
}

static void a_setting_of_a_chart_takes_effect(void **state)
{
    static const char *const settings[][3] = {
        {"OAUTH_ENABLED", "false", "true"},
        {"USE_PASSWORD", "false", "true"},
        {"KEYCLOAK_HOSTNAME", "id.example.com", "login.example.org"},
        {"AUTHENTIK_LOG_LEVEL", "info", "debug"},
        {"SMTP_HOST", "email-smtp.eu-west-1.example.com", "email-smtp.us-east-2.example.com"},
        {"DB_HOST", "db.c9akciq32xyz.example.com", "db.x7qzk2w9fjvb.example.com"},
        {"TOKEN_TTL", "31536000000", "86412345678"},
        {"TOKEN_ALGORITHM", "HS256", "RS512"},
        {"username", "administrator", "wordpressuser"},
        {"password", "changeme", "database"},
        {"BUCKET", "backups-2024", "ArchiveOfApp"},
        {"HOOK", "https://example.com/" OLD2, "https://example.com/" NEW2},
        {"DSN", "Host=db;Password=" OLD2, "Host=other;Password=" OLD2},
        {"app.ini", "class = FileSystemStore\n#", "class = PostgresBackend\n#"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
        check_key(settings[i][0], settings[i][1], settings[i][2], settings[i][2]);
}

static void a_switch_is_not_rewritten_in_other_secrets(void **state)
{
    static const struct row file = {KEPT_FOLLOWS, "title = one\nlogin = false\n",
                                    "title = two\nlogin = true\n", "title = two\nlogin = true\n"};
    const struct row of_chart[] = {{KEPT_STAYS, "false", "true", "true"}, file};
    (void)state;
    assert_int_equal(merge_keys(of_chart, (const char *[]){"OAUTH_ENABLED", "app.ini"}, 2), 0);
    CHECK({KEPT_STAYS, "false", "true", "false"}, file);
}

#define HASH_A "$2a$10$N9qo8uLOickgx2ZMRZoMye.jZAgcfl7p92ldGxad68LJZdL17lhWy"
#define HASH_B "$2a$10$vI8aWBnW3fID.ZQ4/zo1G.q1lRps.9cGLcZEiGDMVr5yUP1KUOYTa"
#define PEM_A  "-----BEGIN KEY-----\nMIIEowIBAAKCAQEA" OLD "\nab==\n-----END KEY-----"
#define PEM_B  "-----BEGIN KEY-----\nMIIEowIBAAKCAQEA" NEW "\ncdef\ng===\n-----END KEY-----"

static void what_a_chart_draws_stays(void **state)
{
    static const char *const drawn[][3] = {
        {"value", OLD, NEW},
        {"value", "qzjxkvwpfhgmbdyc", "hwxqtzkjrvnfplgb"},
        {"value", "k{9 ]Q;x=\"~f2$Z", "7&v|:B}e^W #p,Lq"},
        {"value", "app-secret-" OLD, "app-secret-" NEW},
        {"value", OLD2, NEW2 NEW2},
        {"cluster-id", "3f2b8c1e-7a4d-4e9b-b6c2-0d5f8a1e9c73",
         "c9e1a7d4-2b6f-4c38-9a05-e7f3b1d8246a"},
        {"dbPassword", "4820571936", "7391648205"},
        {"password", "fxShtbT7", "L0JmdfXe"},
        {"password", "set by hand", NEW2},
        {"password", OLD2, "changeme"},
        {"auth", "admin:" HASH_A, "admin:" HASH_B},
        {"tls.crt", PEM_A, PEM_B},
        {"url", "jdbc:pg://db/app?password=" OLD, "jdbc:pg://db/app?password=" NEW},
        {"app.ini", "key = qzjxkvwpfhgmbdyc\n#", "key = hwxqtzkjrvnfplgb\n#"},
        {"app.ini", "a: " HASH_A "\nb: |\n" PEM_A "\n#", "a: " HASH_B "\nb: |\n" PEM_B "\n#"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(drawn); i++)
        check_key(drawn[i][0], drawn[i][1], drawn[i][2], drawn[i][1]);
    check_key("DSN", "Host=db;Password=" OLD, "Host=other;Password=" NEW,
              "Host=other;Password=" OLD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_that_the_node_expands_gets_doubled_dollars),
        cmocka_unit_test(a_file_keeps_a_key_of_lower_case_letters),
        cmocka_unit_test(a_single_value_stays),
        cmocka_unit_test(other_secrets_agree_with_it),
        cmocka_unit_test(a_password_that_is_an_ordinary_word_changes_only_where_it_is_the_password),
        cmocka_unit_test(a_text_changes_but_keeps_its_random_words),
        cmocka_unit_test(a_replaced_value_is_replaced_everywhere_and_nothing_else_is),
        cmocka_unit_test(a_setting_of_a_chart_takes_effect),
        cmocka_unit_test(a_switch_is_not_rewritten_in_other_secrets),
        cmocka_unit_test(what_a_chart_draws_stays),
        cmocka_unit_test(too_many_values_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
