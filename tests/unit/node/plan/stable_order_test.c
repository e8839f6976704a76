/* SPDX-License-Identifier: Apache-2.0 */
/* Lists that have no order in a Compose file are no change when they stand in another one. */
#include "node/plan/legacy_defaults.h"
#include "node/plan/stable_order.h"

#include "base/buf.h"
#include "base/mem.h"
#include "store/spec/spec_change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define S(text) ((char *)(uintptr_t)(text))

static enum spec_change change_to(struct spec *new, const struct spec *old)
{
    stable_order_spec(new, old);
    return spec_change(old, new);
}

static void another_order_is_no_change(void **state)
{
    (void)state;
    struct attachment networks[][2] = {
        {{.network = S("a")}, {.network = S("b"), .address = S("x")}},
        {{.network = S("b"), .address = S("x")}, {.network = S("a")}}};
    struct depends_spec depends[][2] = {
        {{S("p"), .condition = DEPENDS_STARTED}, {S("q"), .condition = DEPENDS_HEALTHY}},
        {{S("q"), .condition = DEPENDS_HEALTHY}, {S("p"), .condition = DEPENDS_STARTED}}};
    struct ulimit_spec limits[][3] = {{{S("core"), 0, 0}, {S("nofile"), 1, 2}, {S("nproc"), 3, 3}},
                                      {{S("nproc"), 3, 3}, {S("core"), 0, 0}, {S("nofile"), 1, 2}}};
    char *hosts[][3] = {{S("x 10.0.0.1"), S("x 10.0.0.2"), S("y 10.0.0.3")},
                        {S("y 10.0.0.3"), S("x 10.0.0.1"), S("x 10.0.0.2")}};
    struct pair logging[][2] = {{{S("max-size"), S("9")}, {S("max-file"), S("3")}},
                                {{S("max-file"), S("3")}, {S("max-size"), S("9")}}};
    struct spec specs[2];
    for (int i = 0; i < 2; i++)
        specs[i] = (struct spec){.networks = networks[i],
                                 .networks_n = 2,
                                 .depends_on = depends[i],
                                 .depends_on_n = 2,
                                 .options = {.logging = {.options = logging[i], .options_n = 2},
                                             .ulimits = limits[i],
                                             .ulimits_n = 3,
                                             .extra_hosts = hosts[i],
                                             .extra_hosts_n = 3}};
    assert_int_equal(spec_change(&specs[0], &specs[1]), SPEC_REPLACE);
    assert_int_equal(change_to(&specs[1], &specs[0]), SPEC_SAME);
}

/* The first address of a name is the one that programs try first. */
static void the_order_of_one_names_addresses_is_a_change(void **state)
{
    (void)state;
    char *before[] = {S("x 10.0.0.1"), S("x 10.0.0.2")};
    char *after[] = {S("x 10.0.0.2"), S("x 10.0.0.1")};
    struct spec old = {.options = {.extra_hosts = before, .extra_hosts_n = 2}};
    struct spec new = {.options = {.extra_hosts = after, .extra_hosts_n = 2}};
    assert_int_equal(change_to(&new, &old), SPEC_REPLACE);
    assert_string_equal(after[0], "x 10.0.0.2");
}

static void other_items_are_a_change(void **state)
{
    (void)state;
    struct ulimit_spec before[] = {{S("core"), 0, 0}, {S("nofile"), 1, 2}};
    struct ulimit_spec after[] = {{S("nofile"), 1, 3}, {S("core"), 0, 0}};
    struct spec old = {.options = {.ulimits = before, .ulimits_n = 2}};
    struct spec new = {.options = {.ulimits = after, .ulimits_n = 2}};
    assert_int_equal(change_to(&new, &old), SPEC_REPLACE);
    assert_string_equal(after[0].name, "nofile");
    new.options.ulimits_n = 1;
    assert_int_equal(change_to(&new, &old), SPEC_REPLACE);
}

static void only_new_services_and_images_get_the_check_of_their_image(void **state)
{
    (void)state;
    const struct spec released = {.image = S("web:1")};
    struct spec fresh = released, same = released, other = {.image = S("web:2")};
    legacy_defaults_image_check(&fresh, NULL, 8);
    assert_int_equal(spec_change(&released, &fresh), SPEC_SAME);
    legacy_defaults_image_check(&fresh, NULL, 9);
    assert_int_equal(fresh.health.image_check, IMAGE_CHECK_ON);
    assert_int_equal(fresh.health.on_unhealthy, UNHEALTHY_KEEP);
    legacy_defaults_image_check(&other, &released, 9);
    assert_int_equal(other.health.image_check, IMAGE_CHECK_ON);

    legacy_defaults_image_check(&same, &released, 9);
    assert_int_equal(spec_change(&released, &same), SPEC_SAME);
    same.health.image_check = IMAGE_CHECK_OFF;
    legacy_defaults_image_check(&same, &released, 9);
    assert_int_equal(spec_change(&released, &same), SPEC_SAME);
    legacy_defaults_image_check(&same, &fresh, 9);
    assert_int_equal(spec_change(&fresh, &same), SPEC_SAME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_order_is_no_change),
        cmocka_unit_test(the_order_of_one_names_addresses_is_a_change),
        cmocka_unit_test(other_items_are_a_change),
        cmocka_unit_test(only_new_services_and_images_get_the_check_of_their_image),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
