/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "cluster/api/api_network_check.h"
#include "node/api/network/link_advice.h"

#include <string.h>

static const struct network_check good = {
    .rtt_us = 400, .sent = 200, .bits_per_second = 900000000, .mtu = 1450, .mtu_expected = 1450};

/* @advice is a part of the only advice; NULL: there is none. */
static void expect(struct network_check check, const char *path, const char *result,
                   const char *advice)
{
    check.to = str_copy("n2");
    check.relay = str_copy("n3");
    check.path = str_copy(path);
    link_advice_write(&check, 7500);
    assert_string_equal(check.result, result);
    assert_int_equal(check.advice_n, advice != NULL);
    for (size_t i = 0; i < check.advice_n && advice; i++)
        assert_non_null(strstr(check.advice[i], advice));
    record_release(&network_check_type, &check);
}

static void a_good_link_gets_no_advice(void **state)
{
    (void)state;
    struct network_check check = good;
    expect(check, "plain", "ok", NULL);
    check.lost = 3;
    check.bits_per_second = 0;
    expect(check, "encrypted", "ok", NULL);
    expect(check, "relayed", "ok", "n3 relays");
}

static void silence_names_the_port_of_the_path(void **state)
{
    (void)state;
    const struct network_check silent = {.sent = 200, .lost = 200, .mtu_expected = 1450};
    expect(silent, "tunnel", "broken", "4789/udp");
    expect(silent, "encrypted", "broken", "7500/udp");
    expect(silent, "relayed", "broken", "through n3");
}

static void each_weakness_is_named(void **state)
{
    (void)state;
    struct network_check lossy = good, narrow = good, far = good, slow = good;
    lossy.lost = 4;
    expect(lossy, "tunnel", "weak", "4 of 200");
    lossy.lost = 100;
    expect(lossy, "tunnel", "broken", "100 of 200");
    narrow.mtu = 1279;
    expect(narrow, "tunnel", "weak", "IPv6");
    far.rtt_us = 100000;
    expect(far, "tunnel", "weak", "prefer: site");
    slow.bits_per_second = 2000000;
    expect(slow, "tunnel", "weak", "narrow");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_link_gets_no_advice),
        cmocka_unit_test(silence_names_the_port_of_the_path),
        cmocka_unit_test(each_weakness_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
