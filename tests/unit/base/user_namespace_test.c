/* SPDX-License-Identifier: Apache-2.0 */
/* ID maps as Proxmox and Incus write them. */
#include "base/os/user_namespace.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* User 1005 is the host's own, as people set it up to share a directory. */
static const char shared[] = "1006 101006 64530\n   0 100000 1005\n1005 1005 1\n";

static void ids_count_from_0_to_the_first_gap(void **state)
{
    (void)state;
    assert_int_equal(id_map_count("         0          0 4294967295\n"), UINT32_MAX);
    assert_int_equal(id_map_count("0 100000 65536\n"), 65536);
    assert_int_equal(id_map_count(shared), 65536);
    assert_int_equal(id_map_count("0 1000 1\n2 100000 65536\n"), 1);
    assert_int_equal(id_map_count(""), 0);
}

static void an_inner_map_lacks_root_and_keeps_to_the_outer_lines(void **state)
{
    cleanup_free char *plain = id_map_inner("0 1000000 1000000000\n");
    cleanup_free char *split = id_map_inner(shared);
    (void)state;
    assert_string_equal(plain, "0 65533 1\n1 1 65532\n65534 65534 999934466\n");
    assert_string_equal(split,
                        "0 65533 1\n1006 1006 64527\n65534 65534 2\n1 1 1004\n1005 1005 1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_count_from_0_to_the_first_gap),
        cmocka_unit_test(an_inner_map_lacks_root_and_keeps_to_the_outer_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
