/* SPDX-License-Identifier: Apache-2.0 */
/* wherry.conf as people write it. */
#include "base/base.h"
#include "cli/os/seed_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TOKEN "wherry1-j-00112233445566778899-aabbccdd"
#define KEY   "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA a@b"

static const char clean[] = "NAME=attic\nADDRESS=192.0.2.7/24\nGATEWAY=192.0.2.1\nDNS=192.0.2.1\n"
                            "DNS=2001:db8::1\nSSH_KEY=" KEY "\nJOIN=[2001:db8::2]:7400\n"
                            "TOKEN=" TOKEN "\nREPLACE=yes\n";

static const char untidy[] = "# mine\r\n  name = \"attic\"\t\r\n\r\nAddress=192.0.2.7/24\r\n"
                             "gateway= 192.0.2.1\r\n; DNS=9.9.9.9\r\ndns=192.0.2.1, 2001:db8::1\r\n"
                             "NTP=\r\nINIT=No\r\nssh-key='" KEY "'\r\nreplace=TRUE\r\n"
                             "Join=[2001:db8::2]:7400\r\ntoken=" TOKEN " ";

static void assert_is_clean(const char *text, size_t len)
{
    cleanup_seed_file struct seed_file seed = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    if (seed_file_parse("wherry.conf", text, len, &seed, &err) < 0)
        fail_msg("%s", err.msg);
    seed_file_format(&seed, &out);
    assert_string_equal(out.data + strcspn(out.data, "\n") + 1, clean);
}

static void the_editor_makes_no_difference(void **state)
{
    cleanup_buf struct buf marked = BUF_INIT;
    cleanup_buf struct buf wide = BUF_INIT;
    (void)state;
    assert_is_clean(clean, strlen(clean));
    assert_is_clean(untidy, strlen(untidy));
    buf_printf(&marked, "\xef\xbb\xbf%s", clean);
    assert_is_clean(marked.data, marked.len);
    buf_puts(&wide, "\xff\xfe");
    for (const char *c = untidy; *c; c++)
        buf_append(&wide, (char[]){*c, 0}, 2);
    assert_is_clean(wide.data, wide.len);
}

static void comments_and_marks_are_not_part_of_a_value(void **state)
{
    static const struct {
        const char *line;
        enum seed_key key;
        const char *value;
    } cases[] = {
        {"NAME=attic  # it's Bob's", SEED_NAME, "attic"},
        {"NAME='attic'\t# note", SEED_NAME, "attic"},
        {"NAME= # none", SEED_NAME, ""},
        {"OPTIONS=--label zone=a#1 --witness  # top shelf", SEED_OPTIONS,
         "--label zone=a#1 --witness"},
        {"SSH_KEY=command=\"a # b\" " KEY " # mine", SEED_SSH_KEY, "command=\"a # b\" " KEY},
        {"SSH_KEY=\xef\xbb\xbf" KEY, SEED_SSH_KEY, KEY},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_seed_file struct seed_file seed = {0};
        struct err err;
        if (seed_file_parse("f", cases[i].line, strlen(cases[i].line), &seed, &err) < 0)
            fail_msg("%s", err.msg);
        assert_string_equal(str_or_empty(seed.values[cases[i].key]), cases[i].value);
    }
}

static void mistakes_are_named_without_the_token(void **state)
{
    static const char *const cases[][2] = {
        {"NAME=a\r\n\r\nADRESS=1\r\n", "f:3: unknown key 'ADRESS' (did you mean ADDRESS?)"},
        {"NAME=a b", "f:1: invalid NAME 'a b'"},
        {"NAME=a\nname=b", "f:2: NAME is set twice"},
        {"ADDRESS=192.0.2.7", "f:1: invalid ADDRESS '192.0.2.7': expected an address with its"},
        {"ADDRESS=192.0.2.7/24", "f: a static ADDRESS requires a GATEWAY"},
        {"ADDRESS=dhcp\nGATEWAY=192.0.2.1", "f: a GATEWAY requires a static ADDRESS"},
        {"DNS=192.0.2.1 example.com", "f:1: invalid DNS 'example.com'"},
        {"INTERFACE=en*", "f:1: invalid INTERFACE"},
        {"JOIN=--replace", "f:1: invalid JOIN"},
        {"JOIN=192.0.2.1:70000", "f:1: invalid JOIN"},
        {"OPTIONS=--label a=\"$b\"", "f:1: invalid OPTIONS"},
        {"OPTIONS=--label a=\033[2J", "f:1: OPTIONS has a control character"},
        {"SSH_KEY=ssh-ed25519 AAAAC3Nz", "f:1: invalid SSH_KEY"},
        {"SSH_KEY=x" KEY, "f:1: invalid SSH_KEY"},
        {"SSH_KEY=\"" KEY, "f:1: invalid SSH_KEY"},
        {"OPTIONS=--lable a=b", "f:1: invalid OPTIONS: unknown option --lable (did you mean"},
        {"OPTIONS=--label zone", "f:1: invalid OPTIONS: invalid label 'zone'"},
        {"OPTIONS=--label zone=top shelf", "f:1: invalid OPTIONS: 'shelf' is not an option"},
        {"INIT=maybe", "f:1: invalid INIT 'maybe'"},
        {"INIT=yes\nTOKEN=" TOKEN, "f: INIT creates a new cluster"},
        {"TOKEN=" TOKEN "!", "f:1: invalid TOKEN: expected"},
        {"TOKEN=wherry1-c-00112233445566778899-aabbccdd", "f:1: invalid TOKEN: expected a join"},
        {"TOKEN=\n" TOKEN, "f:2: expected KEY=VALUE"},
        {"#cloud-config\nhostname: a", "f:1: this system has no cloud-init"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_seed_file struct seed_file seed = {0};
        struct err err = {0};
        int rv = seed_file_parse("f", cases[i][0], strlen(cases[i][0]), &seed, &err);
        if (rv != ERR_INVALID || !str_starts(err.msg, cases[i][1]) || strstr(err.msg, "aabbccdd"))
            fail_msg("%s: got '%s'", cases[i][1], err.msg);
    }
}

static void a_value_cannot_add_a_line(void **state)
{
    cleanup_seed_file struct seed_file seed = {0};
    struct err err;
    (void)state;
    assert_int_equal(seed_file_set(&seed, SEED_SSH_KEY, KEY "\nINIT=yes", &err), ERR_INVALID);
    assert_int_equal(seed_file_parse("f", "NAME=a\n\0INIT=yes", 16, &seed, &err), ERR_INVALID);
}

static void assert_network(const char *text, const char *expected)
{
    cleanup_seed_file struct seed_file seed = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    assert_int_equal(seed_file_parse("f", text, strlen(text), &seed, &err), 0);
    seed_file_network(&seed, &out);
    if (!strstr(out.data, expected))
        fail_msg("no '%s' in:\n%s", expected, out.data);
}

static void the_network_follows_the_settings(void **state)
{
    (void)state;
    assert_network("", "DHCP=yes\n");
    assert_network("", "UseDNS=yes\n");
    assert_network("DNS=192.0.2.1", "UseDNS=no\n");
    assert_network(clean, "DHCP=no\nAddress=192.0.2.7/24\nGateway=192.0.2.1\nDNS=192.0.2.1\n");
    assert_network("INTERFACE=enp1s0", "\nName=enp1s0\n");
    assert_network("INTERFACE=52-54-00-AB-00-01", "\nMACAddress=52-54-00-AB-00-01\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_editor_makes_no_difference),
        cmocka_unit_test(comments_and_marks_are_not_part_of_a_value),
        cmocka_unit_test(mistakes_are_named_without_the_token),
        cmocka_unit_test(a_value_cannot_add_a_line),
        cmocka_unit_test(the_network_follows_the_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
