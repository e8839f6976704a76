/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_pauses.h"

#include "base/err.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum {
    MINUTE = 60000,
    HOUR = 60 * MINUTE,
};

static const struct err busy = {.code = ERR_UNAVAILABLE, .msg = "status 503"};

/* Count the requests of ten tasks that each try twice a minute, for an hour. */
static int requests(struct image_pauses *pauses, int64_t busy_s)
{
    int n = 0;
    for (int64_t now = 0; now < HOUR; now += MINUTE / 20)
        if (image_pauses_check(pauses, "app", now, NULL) == 0) {
            image_pauses_note(pauses, "app", now, busy_s, &busy);
            n++;
        }
    return n;
}

static void the_pause_is_what_was_asked_or_grows_to_minutes(void **state)
{
    static const int64_t cases[][2] = {{3600, 1}, {INT64_MAX, 1}, {600, 6}, {0, 19}, {-1, 1200}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct image_pauses pauses;
        image_pauses_init(&pauses);
        assert_int_equal(requests(&pauses, cases[i][0]), cases[i][1]);
        assert_int_equal(image_pauses_check(&pauses, "app", HOUR + 5 * MINUTE, NULL), 0);
        image_pauses_release(&pauses);
    }
}

static void a_pause_repeats_its_error_until_another_answer_ends_it(void **state)
{
    struct image_pauses pauses;
    struct err err;
    (void)state;
    image_pauses_init(&pauses);
    image_pauses_note(&pauses, "app", 0, 60, &busy);
    assert_int_equal(image_pauses_check(&pauses, "other", 1, &err), 0);
    assert_int_equal(image_pauses_check(&pauses, "app", 1, &err), ERR_UNAVAILABLE);
    assert_string_equal(err.msg, busy.msg);
    image_pauses_note(&pauses, "app", 2, -1, NULL);
    assert_int_equal(image_pauses_check(&pauses, "app", 3, &err), 0);
    image_pauses_release(&pauses);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_pause_is_what_was_asked_or_grows_to_minutes),
        cmocka_unit_test(a_pause_repeats_its_error_until_another_answer_ends_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
