/* SPDX-License-Identifier: Apache-2.0 */
/* Regular expressions in the syntax of Go. */
#include "base/text/regex.h"

#include "base/base.h"

#include <regex.h>
#include <setjmp.h>

#include <cmocka.h>

static bool matches(const char *pattern, const char *text)
{
    struct regex *regex = NULL;
    struct err err;
    if (regex_compile(pattern, &regex, &err) < 0)
        fail_msg("%s", err.msg);
    bool found = regex_search(regex, text);
    regex_free(regex);
    return found;
}

static void test_each_construct_matches_as_in_go(void **state)
{
    static const char *const cases[][3] = {
        /* pattern, a text that matches, one that does not */
        {"(tmp|web|db)-old", "db-old", "web"},
        {"^/(web|db)$", "/db", "/web1"},
        {"web[0-9]", "web1", "web-old"},
        {"web\\d\\D\\w\\W\\s\\S", "web1-_- x", "web1-_-xx"},
        {"^[^a-c\\d]+$", "x\303\244", "x1"},
        {"^[]a-]+$", "]-a", "b"},
        {"^[[:upper:][:^alpha:]]+$", "A-1", "Aa"},
        {"\\bdb\\b", "my-db", "my_db"},
        {"\\Bb", "db", "d-b"},
        {"\\Aa\\z", "a", "a\n"},
        {"(?m)^a$", "b\na\nc", "ba"},
        {"a.b|(?s:c.d)", "c\nd", "a\nb"},
        {"(?i)^W[a-e][^x]", "wEb", "weX"},
        {"(?i:a)b(?i)c(?-i)d", "AbCd", "ABCd"},
        {"^(?P<x>a)(?<y>b)(?:c)$", "abc", "ab"},
        {"^a{2}b{1,}c{0,2}d{0}$", "aabbcc", "aabccc"},
        {"^a{,2}b{x$", "a{,2}b{x", "aab"},
        {"^a+?b*?c??$", "aab", "b"},
        {"^\\Qa.(|\\E+\\x41\\.$", "a.(||A.", "ab(|A."},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (!matches(cases[i][0], cases[i][1]) || matches(cases[i][0], cases[i][2]))
            fail_msg("%s", cases[i][0]);
}

static void test_what_is_not_understood_is_refused(void **state)
{
    static const char *const patterns[] = {
        "(",       "a)",
        "[a",      "[]",
        "[z-a]",   "[[:foo:]]",
        "*a",      "a**",
        "a|+",     "(*)",
        "a{2}{3}", "a{3,2}",
        "a{1001}", "\\",
        "\\1",     "\\pL",
        "\\Z",     "(?=a)",
        "(?!a)",   "(?<=a)",
        "(?x)a",   "(?i-)a",
        "(?",      "\303\244",
        "\\xff",   "((a{99}){99}){99}",
    };
    struct regex *regex = NULL;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        if (regex_compile(patterns[i], &regex, NULL) != ERR_INVALID)
            fail_msg("%s", patterns[i]);
    char deep[1000] = "";
    memset(deep, '(', sizeof(deep) - 1);
    assert_int_equal(regex_compile(deep, &regex, NULL), ERR_INVALID);
}

/* A matcher that backtracks would not finish these. */
static void test_nested_repeats_end(void **state)
{
    char text[500] = "";
    (void)state;
    memset(text, 'a', sizeof(text) - 1);
    assert_false(matches("((a*)*|(a+)+)*b", text));
    assert_true(matches("^(a?){400}a{400}$", text));
    assert_true(matches("(((){1000}){1000}){1000}", text));
}

static unsigned next_random(uint64_t *seed, unsigned limit)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(*seed >> 33) % limit;
}

static void random_pattern(uint64_t *seed, int depth, struct buf *out)
{
    static const char *const atoms[] = {"a", "b", ".", "[ab]", "[^a]"};
    static const char *const repeats[] = {"", "", "", "*", "+", "?", "{2}", "{0,2}", "{2,}"};
    for (unsigned n = 1 + next_random(seed, 3); n > 0; n--) {
        if (depth > 0 && next_random(seed, 3) == 0) {
            buf_puts(out, "(");
            random_pattern(seed, depth - 1, out);
            buf_puts(out, ")");
        } else {
            buf_puts(out, atoms[next_random(seed, ARRAY_SIZE(atoms))]);
        }
        buf_puts(out, repeats[next_random(seed, ARRAY_SIZE(repeats))]);
        buf_puts(out, n > 1 && next_random(seed, 3) == 0 ? "|" : "");
    }
}

static void test_random_patterns_agree_with_regexec(void **state)
{
    uint64_t seed = 1;
    (void)state;
    for (int i = 0; i < 500; i++) {
        cleanup_buf struct buf pattern = BUF_INIT;
        regex_t posix;
        buf_puts(&pattern, "^(");
        random_pattern(&seed, 2, &pattern);
        buf_puts(&pattern, ")$");
        assert_int_equal(regcomp(&posix, pattern.data, REG_EXTENDED | REG_NOSUB), 0);
        for (int k = 0; k < 20; k++) {
            char text[8] = "";
            for (unsigned n = next_random(&seed, sizeof(text)); n > 0; n--)
                text[n - 1] = "abc"[next_random(&seed, 3)];
            if (matches(pattern.data, text) != (regexec(&posix, text, 0, NULL, 0) == 0))
                fail_msg("%s against %s", pattern.data, text);
        }
        regfree(&posix);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_construct_matches_as_in_go),
        cmocka_unit_test(test_what_is_not_understood_is_refused),
        cmocka_unit_test(test_nested_repeats_end),
        cmocka_unit_test(test_random_patterns_agree_with_regexec),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
