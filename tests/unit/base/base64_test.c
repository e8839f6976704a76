/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/base64.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

/* RFC 4648, section 10, and the two digits in which the alphabets differ. */
static const struct {
    const char *plain, *standard, *url_safe;
} vectors[] = {
    {"", "", ""},
    {"f", "Zg==", "Zg"},
    {"fo", "Zm8=", "Zm8"},
    {"foo", "Zm9v", "Zm9v"},
    {"foob", "Zm9vYg==", "Zm9vYg"},
    {"fooba", "Zm9vYmE=", "Zm9vYmE"},
    {"foobar", "Zm9vYmFy", "Zm9vYmFy"},
    {"\xfb\xff", "+/8=", "-_8"},
};

static void assert_decodes(const char *text, const char *plain)
{
    cleanup_buf struct buf out = BUF_INIT;
    assert_true(base64_decode(text, &out));
    assert_int_equal(out.len, strlen(plain));
    assert_string_equal(out.data, plain);
}

static void both_forms_match_the_rfc(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(vectors); i++) {
        const char *plain = vectors[i].plain;
        cleanup_free char *standard = base64_encode(plain, strlen(plain));
        cleanup_free char *url_safe = base64url_encode(plain, strlen(plain));
        assert_string_equal(standard, vectors[i].standard);
        assert_string_equal(url_safe, vectors[i].url_safe);
        assert_decodes(standard, plain);
        assert_decodes(url_safe, plain);
    }
}

static void every_byte_survives_a_round_trip(void **state)
{
    (void)state;
    unsigned char bytes[256];
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (unsigned char)i;
    cleanup_free char *text = base64_encode(bytes, sizeof(bytes));
    cleanup_buf struct buf out = BUF_INIT;
    assert_true(base64_decode(text, &out));
    assert_int_equal(out.len, sizeof(bytes));
    assert_memory_equal(out.data, bytes, sizeof(bytes));
}

static void trailing_white_space_is_ignored(void **state)
{
    (void)state;
    assert_decodes("Zm8= \r\n", "fo");
}

static void invalid_text_appends_nothing(void **state)
{
    (void)state;
    static const char *const invalid[] = {"Z",     "Zm9vY",       "Zg==Zg==", "Zm9v Zm9v",
                                          " Zm9v", "Zm9vZm9\xff", "Zm9v!"};
    cleanup_buf struct buf out = BUF_INIT;
    buf_puts(&out, "kept");
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++) {
        assert_false(base64_decode(invalid[i], &out));
        assert_string_equal(out.data, "kept");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_forms_match_the_rfc),
        cmocka_unit_test(every_byte_survives_a_round_trip),
        cmocka_unit_test(trailing_white_space_is_ignored),
        cmocka_unit_test(invalid_text_appends_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
