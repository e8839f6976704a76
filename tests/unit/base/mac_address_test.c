/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/mac_address.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

static void each_notation_gives_the_same_address(void **state)
{
    static const char *const forms[] = {"02:42:AC:11:00:0a", "02-42-ac-11-00-0A", "0242.ac11.000a"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        uint8_t mac[MAC_ADDRESS_BYTES];
        char text[MAC_ADDRESS_TEXT];
        assert_true(mac_address_parse(forms[i], mac));
        assert_string_equal(mac_address_text(mac, text), "02:42:ac:11:00:0a");
    }
}

static void what_no_interface_can_have_is_refused(void **state)
{
    static const char *const invalid[] = {NULL,
                                          "",
                                          "02:42:ac:11:00",
                                          "02:42:ac:11:00:0a:",
                                          "02:42-ac:11:00:0a",
                                          "02:42:ac:11:00:0g",
                                          "01:00:5e:00:00:01",
                                          "00:00:00:00:00:00"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++) {
        uint8_t mac[MAC_ADDRESS_BYTES] = {0};
        assert_false(mac_address_parse(invalid[i], mac));
        assert_false(mac_address_is_set(mac));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_notation_gives_the_same_address),
        cmocka_unit_test(what_no_interface_can_have_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
