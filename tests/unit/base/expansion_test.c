/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/expansion.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#define S(text) ((char *)(uintptr_t)(text))

static void texts_are_expanded_as_in_kubernetes(void **state)
{
    static const struct {
        const char *text, *want;
        bool secret;
    } cases[] = {
        {"", "", false},
        {"--id=$(task.index)$(A)", "--id=0a", false},
        {"$(EARLY)", "<a>", false},
        {"$(UNKNOWN) $(date +%s) $() $A ${A} $", "$(UNKNOWN) $(date +%s) $() $A ${A} $", false},
        {"$$(A) $$$(A) $$$$ $$", "$(A) $a $$ $", false},
        {"$(A $$", "$(A $", false},
        {"$(x $(A))", "$(x $(A))", false},
        {"$(ESCAPED)", "$(A)", false},
        {"$(SELF)", "$(SELF):/x", false},
        {"$(PING)", "$(PING)-pong-ping", false},
        {"$(PW)", "p$$w=$(A)", true},
        {"$(URL)", "u:p$$w=$(A)@a", true},
        {"$(BOTH)", "(hidden)", true},
    };
    char *variables[] = {S("EARLY=<$(A)>"),      S("A=a"),
                         S("ESCAPED=$$(A)"),     S("SELF=$(SELF):/x"),
                         S("PING=$(PONG)-ping"), S("PONG=$(PING)-pong"),
                         S("URL=u:$(PW)@$(A)"),  S("BOTH=($(BOTH))")};
    static const char secrets[] = "PW=earlier\0PW=p$$w=$(A)\0BOTH=hidden";
    const struct expansion_names names = {
        .facts = &(struct pair){S("task.index"), S("0")},
        .facts_n = 1,
        .variables = variables,
        .variables_n = ARRAY_SIZE(variables),
        .secrets = &(struct buf){.data = S(secrets), .len = sizeof(secrets)}};
    struct expansion *x = expansion_new(&names);
    cleanup_buf struct buf entry = BUF_INIT;
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_buf struct buf out = BUF_INIT;
        bool secret = !cases[i].secret;
        assert_int_equal(expansion_text(x, cases[i].text, &out, &secret, &err), 0);
        assert_string_equal(str_or_empty(out.data), cases[i].want);
        assert_int_equal(secret, cases[i].secret);
    }
    assert_int_equal(expansion_variable(x, 0, &entry, &err), 0);
    assert_string_equal(entry.data, "EARLY=<a>");
    expansion_free(x);
}

/* Expand the first of @n variables, each of which is the next one @times over. */
static int expand_chain(int n, int times, const char *last, struct err *err)
{
    cleanup_free char **variables = mem_alloc((size_t)n, sizeof(char *));
    cleanup_buf struct buf out = BUF_INIT;
    for (int i = 0; i < n; i++) {
        struct buf text = BUF_INIT;
        buf_printf(&text, "V%d=%s", i, i == n - 1 ? last : "");
        for (int k = 0; k < times && i < n - 1; k++)
            buf_printf(&text, "$(V%d)", i + 1);
        variables[i] = buf_take(&text);
    }
    struct expansion *x =
        expansion_new(&(struct expansion_names){.variables = variables, .variables_n = (size_t)n});
    const int rv = expansion_variable(x, 0, &out, err);
    expansion_free(x);
    for (int i = 0; i < n; i++)
        free(variables[i]);
    return rv;
}

static void growth_is_limited(void **state)
{
    cleanup_free char *large = str_printf("%100000s", "");
    struct err err;
    (void)state;
    assert_int_equal(expand_chain(EXPANSION_DEPTH_MAX, 100, "", &err), 0);
    assert_int_equal(expand_chain(EXPANSION_DEPTH_MAX + 1, 1, "x", &err), ERR_TOOBIG);
    assert_string_equal(err.msg,
                        "variable V0: $(NAME) references are nested too deeply (limit 32)");
    assert_int_equal(expand_chain(20, 10, "x", &err), ERR_TOOBIG);
    assert_non_null(strstr(err.msg, "limit 128 KiB"));
    assert_int_equal(expand_chain(20, 1, large, &err), 0);
    assert_int_equal(expand_chain(22, 1, large, &err), ERR_TOOBIG);
    assert_non_null(strstr(err.msg, "limit 2 MiB"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_are_expanded_as_in_kubernetes),
        cmocka_unit_test(growth_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
