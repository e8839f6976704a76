/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.yaml, and the daemon's options that follow from it. */
#include "base/base.h"
#include "cli/machine/node_flags.h"

#include <setjmp.h>

#include <cmocka.h>

static void parse(const char *text, struct definition *ret)
{
    struct err err;
    if (cluster_file_parse("f", text, strlen(text), ret, &err) < 0)
        fail_msg("%s", err.msg);
}

static void a_written_file_reads_the_same(void **state)
{
    cleanup_of(definition) struct definition first = {0};
    cleanup_of(definition) struct definition second = {0};
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    parse("\xef\xbb\xbfmachines:\r\n  a:\r\n  b: {role: Witness, labels: [k=, n=null, 'c=#:']}\r\n"
          "settings: {rebalance: NO, safe_deploys: Yes, backup: {schedule: '@daily', keep: 2}}\r\n"
          "registries: {'https://Index.Docker.io/v1/': {mirrors: 'http://m'}}\r\n"
          "notifiers: {n: {to: ['!r: \"x\"'], wake: true}}\r\n",
          &first);
    cluster_file_write(&first, &text);
    parse(text.data, &second);
    assert_true(record_equal(&definition_type, &first, &second));
    assert_non_null(strstr(text.data, "  a:\n    host: a\n"));
    assert_non_null(strstr(text.data, "role: witness\n"));
    assert_non_null(strstr(text.data, "rebalance: off\n"));
    assert_non_null(strstr(text.data, "safe_deploys: on\n"));
    assert_non_null(strstr(text.data, "  docker.io:\n"));
}

static void mistakes_have_a_place_and_a_cause(void **state)
{
    static const char *const cases[][2] = {
        {"", "f:1:1: expected a single YAML document"},
        {"machine: {}", "f:1:1: unknown key 'machine' (did you mean 'machines'?)"},
        {"machines: [a]", "f:1:11: machines must be a mapping by name"},
        {"machines:\n  a: -v", "f:2:6: invalid host '-v': expected [USER@]HOST"},
        {"machines: {a: h, b: h}", "f:1:18: b has the same host as a"},
        {"machines: {a: {pool: p}}", "f:1:12: pool 'p' of a is not defined"},
        {"machines: {a: {role: boss}}", "f:1:22: role must be member or witness"},
        {"machines: {a: {labels: {k: $HOME}}}", "f:1:25: 'k=$HOME' must be"},
        {"machines: {a: {address: 10.0.0.1:1 x}}", "f:1:25: address must be an IP address"},
        {"registries: {r.example: {password: x}}", "f:1:26: secrets are not allowed"},
        {"machines: {a: {swap: 8}}", "f:1:22: invalid swap size '8'"},
        {"machines: {a: {swap: 8 g}}", "f:1:22: invalid swap size '8 g'"},
        {"settings: {sleep_reservation: 101%}", "f:1:31: invalid sleep_reservation '101%'"},
        {"settings: {backup: {keep: few}}", "f:1:27: keep must be a positive integer"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct definition d;
        struct err err = {0};
        assert_int_equal(cluster_file_parse("f", cases[i][0], strlen(cases[i][0]), &d, &err),
                         ERR_INVALID);
        if (!str_starts(err.msg, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.msg);
    }
}

static void options_follow_the_machine_then_its_pool(void **state)
{
    cleanup_of(definition) struct definition d = {0};
    cleanup_buf struct buf changes = BUF_INIT;
    cleanup_free char *options = NULL;
    cleanup_free char *again = NULL;
    struct err err;
    (void)state;
    parse("pools: {p: {runtime: runc, labels: {zone: x}}}\n"
          "machines: {a: {pool: p, labels: {zone: y}}}",
          &d);
    assert_int_equal(
        node_flags_change("--name=a --label old=1 --oci-runtime r=/r  --address 10.0.0.1",
                          d.machines, false, &options, &changes, &err),
        0);
    assert_string_equal(options, "--oci-runtime r=/r --name a --address 10.0.0.1 --oci-runtime "
                                 "runc --label zone=y --label pool=p");
    assert_int_equal(node_flags_change(options, d.machines, false, &again, &changes, &err), 0);
    assert_string_equal(again, options);
    assert_string_equal(changes.data, "oci-runtime runc, label zone=y, label pool=p, no label old");
    assert_int_equal(node_flags_change("--data '/a b'", d.machines, false, &again, NULL, &err),
                     ERR_UNSUPPORTED);
}

static void swap_that_leaves_the_file_is_turned_off(void **state)
{
    static const struct {
        const char *file, *was, *now;
        bool keep;
    } cases[] = {
        {"pools: {p: {swap: 8g}}\nmachines: {a: {pool: p}}", "--name a --swap=4g",
         "--name a --swap 8g --label pool=p", false},
        {"machines: {a: }", "--name a --swap 4g", "--name a --swap off", false},
        {"machines: {a: }", "--name a --swap 4g", "--name a --swap 4g", true},
        {"machines: {a: }", "--name a", "--name a", false},
        {"machines: {a: {swap: 8g, role: witness}}", "", "--name a --swap off --witness", false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_of(definition) struct definition d = {0};
        cleanup_free char *options = NULL;
        struct err err;
        parse(cases[i].file, &d);
        assert_int_equal(
            node_flags_change(cases[i].was, d.machines, cases[i].keep, &options, NULL, &err), 0);
        assert_string_equal(options, cases[i].now);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_written_file_reads_the_same),
        cmocka_unit_test(mistakes_have_a_place_and_a_cause),
        cmocka_unit_test(options_follow_the_machine_then_its_pool),
        cmocka_unit_test(swap_that_leaves_the_file_is_turned_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
