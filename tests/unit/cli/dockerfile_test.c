/* SPDX-License-Identifier: Apache-2.0 */
/* Dockerfiles, and the files of a context that they get. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"
#include "base/dockerfile/chmod_mode.h"
#include "base/dockerfile/dockerignore.h"
#include "cli/builds/context_filter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>

#include <cmocka.h>

static int load(const char *text, struct dockerfile *file, struct err *err)
{
    struct recipe recipe = {.args = &(struct pair){"GIVEN", "9"}, .args_n = 1};
    int rv = dockerfile_parse("D", text, file, err);
    return rv < 0 ? rv : dockerfile_resolve(file, &recipe, "linux/arm64", err);
}

static void images_and_mistakes_are_found_with_their_lines(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"\xef\xbb\xbf# c\r\nfrom \\ \r\n# c\r\n\r\n a\r\n", "a@2 "},
        {"# escape=`\nFROM `\n a", "a@2 "},
        {"FROM a AS One\nFROM b\nFROM c\nCOPY --from=one x y", "c@3 a@1 "},
        {"FROM a\nFROM scratch\nRUN --mount=from=0,dst=/x --mount=dst=/y,from=b x", "b@3 a@1 "},
        {"ARG GIVEN=1 V=\"2.5\"\nFROM a:$GIVEN-${V%.*}${NO:--$TARGETARCH}${V:+x}",
         "a:9-2-arm64x@2 "},
        {"FROM a\nRUN cat <<-'A' << B\nFROM b\n\tA\nFROM c\nB\nCOPY --from=d x y", "a@1 d@7 "},
        {"FROM a\nRUN echo '<<A' $((1 << 4)) <<<b", "a@1 "},
        {"FROM a\nRUN <<A\nx", "D:2: unterminated here-document: missing 'A'"},
        {"FROM a\n\nRUM x", "D:3: unknown instruction 'RUM'"},
        {"FROM $GIVEN", "D:1: the image name is empty; set its variable in build.args"},
        {"ARG A\nARG B=${A:?}\nFROM a", "D:2: A: the variable must be set"},
        {"ARG GIVEN=${GIVEN:?}\nFROM a:$GIVEN", "a:9@2 "},
        {"FROM a:${A?missing}", "D:1: A: missing"},
        {"RUN x", "D:1: only ARG may come before FROM"},
        {"", "D:1: no FROM instruction"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_of(dockerfile) struct dockerfile file = {0};
        cleanup_buf struct buf found = BUF_INIT;
        struct err err;
        int rv = load(cases[i][0], &file, &err);
        for (size_t k = 0; k < file.inputs_n; k++)
            buf_printf(&found, "%s@%d ", file.inputs[k].name, (int)file.inputs[k].line);
        assert_string_equal(rv < 0 ? err.msg : str_or_empty(found.data), cases[i][1]);
    }
}

static void on_value(void *arg, const char *value, struct buf *out)
{
    (void)arg;
    buf_printf(out, "<%s>", value);
}

static void only_extended_variable_forms_are_replaced(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"$V ${V} ${V:-a} ${V:+b}", "$V ${V} ${V:-a} ${V:+b}"},
        {"${V#*.} ${V##*.} ${V%.*} ${V%%.*}", "<2.3> <3> <v1.2> <v1>"},
        {"${V/./-} ${V//./} ${V/1*2/$V} ${V#\\*}", "<v1-2.3> <v123> <vv1.2.3.3> <v1.2.3>"},
        {"${NO-a} ${EMPTY-a} ${EMPTY+b} ${V:?}", "<a> <> <b> <v1.2.3>"},
        {"${NO:-${V#v}} \"it's ${V#v}\"", "<1.2.3> \"it's <1.2.3>\""},
        {"'${V#v}' \\${V#v}", "'${V#v}' \\${V#v}"},
    };
    struct build_scope scope = {(struct pair[]){{"EMPTY", ""}, {"V", "v1.2.3"}}, 2};
    struct err err;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_buf struct buf out = BUF_INIT;
        dockerfile_simplify(cases[i][0], &scope, on_value, NULL, &out);
        assert_string_equal(out.data, cases[i][1]);
        assert_int_equal(dockerfile_check_variables(cases[i][0], &scope, true, &err), 0);
    }
    static const char *const invalid[] = {"${V", "${V:#v}", "${V/a}", "${V^}", "${EMPTY:?}"};
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(dockerfile_check_variables(invalid[i], &scope, true, &err), ERR_INVALID);
}

static void modes_change_as_with_chmod(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        mode_t before, after; /* 0: invalid */
    } cases[] = {
        {"+x", 0644, 0755},
        {"u=rwx,go=rX", 0600, 0755},
        {"a+X", 0644, 0644},
        {"a+X", S_IFDIR | 0600, S_IFDIR | 0711},
        {"g=u,o-r+t", 0644, 01660},
        {"u+s", 0755, 04755},
        {"0750", 0644, 0750},
        {"17777", 0644, 0},
        {"u", 0644, 0},
        {"+q", 0644, 0},
        {"+x,", 0644, 0},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        mode_t mode = cases[i].before;
        if ((chmod_mode_apply(cases[i].text, &mode) ? mode : 0) != cases[i].after)
            fail_msg("%s gives %o", cases[i].text, mode);
    }
}

struct choice {
    const char *text;
    const char *folder;
    enum files_choice choice;
};

static void assert_choice(struct dockerignore *rules, const struct choice *c)
{
    if (dockerignore_choose(rules, c->folder, true) != c->choice)
        fail_msg("'%s' with %s", c->text, c->folder);
    dockerignore_release(rules);
}

static void patterns_count_from_the_top(void **state)
{
    (void)state;
    static const struct choice cases[] = {
        {"*.md", "a.md", FILES_SKIP},       {"*.md", "d/a.md", FILES_TAKE},
        {"**/*.md", "a.md", FILES_SKIP},    {"**.md", "d/e/a.md", FILES_SKIP},
        {" /./d/ \r", "d/e/f", FILES_SKIP}, {"#d\n.", "#d", FILES_TAKE},
        {"d/**", "d", FILES_TAKE},          {"a/**/z", "a/b/c/z", FILES_SKIP},
        {"*\n!d/e", "d", FILES_IF_NEEDED},  {"*\n!d/e", "d/e/f", FILES_TAKE},
        {"*\n!d/e", ".git", FILES_SKIP},    {"!d\n*", "d", FILES_SKIP},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct dockerignore rules = {0};
        dockerignore_parse(&rules, cases[i].text);
        assert_choice(&rules, &cases[i]);
    }
}

static void only_what_a_step_can_see_is_taken(void **state)
{
    (void)state;
    static const struct choice cases[] = {
        {"RUN x", "data", FILES_SKIP},
        {"COPY a ./b* data", "data", FILES_SKIP},
        {"COPY a ./b* data", "bc/d", FILES_TAKE},
        {"ADD [\"a b\", \"c\"]", "a b", FILES_TAKE},
        {"COPY ./ x", "data", FILES_TAKE},
        {"COPY $X x", "data", FILES_TAKE},
        {"COPY --from=b . x", "data", FILES_SKIP},
        {"RUN --mount=target=/x y", "data", FILES_TAKE},
        {"RUN --mount=type=cache,target=/x y", "data", FILES_SKIP},
        {"COPY self x", "data", FILES_TAKE}, /* a link */
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_of(dockerfile) struct dockerfile file = {0};
        cleanup_free char *text = str_printf("FROM a\n%s", cases[i].text);
        struct dockerignore rules = {0};
        struct err err;
        assert_int_equal(load(text, &file, &err), 0);
        context_filter(&file, "/proc", &rules);
        assert_choice(&rules, &cases[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(images_and_mistakes_are_found_with_their_lines),
        cmocka_unit_test(only_extended_variable_forms_are_replaced),
        cmocka_unit_test(modes_change_as_with_chmod),
        cmocka_unit_test(patterns_count_from_the_top),
        cmocka_unit_test(only_what_a_step_can_see_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
