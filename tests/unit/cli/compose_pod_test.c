/* SPDX-License-Identifier: Apache-2.0 */
/* pre_start, scratch directories and the owner of a mount, and what each container gets of them. */
#include "cli/compose/compose.h"

#include "base/base.h"
#include "store/spec/pre_start.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "compose_forms.h"

#define STEP(wherry)  "pre_start: [{command: x, x-wherry: {" wherry "}}]"
#define SCRATCH(keys) "x-wherry: {scratch: [{name: a, " keys "}]}"

static void the_keys_are_read(void **state)
{
    static const struct form forms[] = {
        {"volumes: [{type: volume, target: /a, x-wherry: {uid: 0, gid: 7, mode: '2770'}}]",
         "\"uid\": \"0\", \"gid\": \"7\", \"mode\": 1528, \"step\": 0"},
        {SCRATCH("target: /a/./b/, memory: true, size: 1k"),
         "\"target\": \"/a/b\", \"subpath\": \"\", \"read_only\": false, \"memory\": true, "
         "\"size_bytes\": 1024"},
        {"pre_start: [{command: a 'b c'}]", "\"command\": [\"a\", \"b c\"]"},
        {STEP("mem_limit: 8m, cpus: 0.5"), "\"cpu_milli\": 500, \"memory_bytes\": 8388608"},
        {"pre_start:", "\"pre_start\": []"},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
}

static void mistakes_are_named(void **state)
{
    static const struct form faults[] = {
        {"volumes: [{type: bind, source: /a, target: /a, x-wherry: {uid: 1}}]", "type volume"},
        {"volumes: [{type: volume, target: /a, x-wherry: {uid: app}}]", "uid"},
        {"pre_start: x", "a list of init containers"},
        {"pre_start: [{user: x}]", "requires command: or image:"},
        {"pre_start: [{image: Busy}]", "must be lowercase"},
        {STEP("name: a b"), "invalid name"},
        {STEP("volumes: [/a]"), "anonymous volume"},
        {STEP("volumes: ['nowhere:/a']"), "undefined volume"},
        {STEP("volumes: [{type: tmpfs, target: /a}]"), "cannot mount a tmpfs"},
        {STEP("volumes: ['/var/run/docker.sock:/s']"), "Docker socket"},
        {STEP("secrets: [nowhere]"), "undefined secret"},
        {"runtime: vm\n    pre_start: [{command: x, privileged: true}]", "privileged"},
        {"x-wherry: {scratch: [{name: ../a, target: /a}]}", "invalid name"},
        {SCRATCH(""), "requires name: and target:"},
        {SCRATCH("target: a"), "target 'a'"},
        {SCRATCH("target: /a, subpath: ../b"), "subpath"},
        {SCRATCH("target: /a, size: 1m"), "requires 'memory: true'"},
        {SCRATCH("target: /a}, {name: a, target: /b, memory: true"),
         "all mounts of this scratch directory"},
        {"volumes: [/a]\n    " SCRATCH("target: /a"), "duplicate mount point"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
        cleanup_free char *text = whole_file(faults[i].body);
        struct compose_project project = {0};
        struct compose_errors errs = {0};
        assert_int_not_equal(parse(text, strlen(text), &project, &errs), 0);
        if (!strstr(errs.items[0].text, faults[i].want))
            fail_msg("%s gives %s", faults[i].body, errs.items[0].text);
        compose_project_release(&project);
        compose_errors_release(&errs);
    }
}

static const char file[] =
    "services:\n"
    "  app:\n"
    "    image: app\n"
    "    user: web\n"
    "    entrypoint: [serve]\n"
    "    cap_add: [NET_ADMIN]\n"
    "    environment: {A: a, B: b}\n"
    "    volumes: ['one:/data', 'one:/more']\n"
    "    pre_start:\n"
    "      - {command: x, environment: {B: c}, x-wherry: {volumes: ['two:/data']}}\n"
    "      - {image: tool, x-wherry: {inherit: false, scratch: [{name: a, target: /a}]}}\n"
    "      - {image: app, per_replica: true}\n"
    "volumes: {one: , two: }\n";

/* Image, user, variables, number of capabilities and mounts. */
static void assert_step(const struct spec *spec, int64_t step, const char *want)
{
    cleanup_of(spec) struct spec own = {0};
    cleanup_buf struct buf text = BUF_INIT;
    if (step != 0)
        pre_start_spec(spec, step, &own);
    const struct spec *s = step != 0 ? &own : spec;
    assert_int_equal(s->entrypoint_set, step == 0);
    buf_printf(&text, "%s user=%s caps=%zu", s->image, str_or_empty(s->user), s->options.cap_add_n);
    for (size_t i = 0; i < s->environment_n; i++)
        buf_printf(&text, " %s", s->environment[i]);
    for (size_t i = 0; i < s->mounts_n; i++)
        if (pre_start_has(s, step, s->mounts[i].step, s->mounts[i].target))
            buf_printf(&text, " %s:%s", strchr(s->mounts[i].source, '_') + 1, s->mounts[i].target);
    assert_string_equal(text.data, want);
}

static void each_container_gets_what_is_its_own(void **state)
{
    cleanup_of(compose_project) struct compose_project project = {0};
    struct compose_errors errs = {0};
    (void)state;
    assert_int_equal(parse(file, strlen(file), &project, &errs), 0);
    compose_errors_release(&errs);
    struct spec *spec = &project.services[0].spec;
    assert_step(spec, 0, "app user=web caps=1 A=a B=b one:/data one:/more");
    assert_step(spec, 1, "app user=web caps=1 A=a B=c one:/more two:/data");
    assert_step(spec, 2, "tool user= caps=0");
    assert_step(spec, 3, "app user= caps=1 A=a B=b one:/data one:/more");
    assert_true(pre_start_is_shared(spec, 1));
    assert_false(pre_start_is_shared(spec, 2) || pre_start_is_shared(spec, 3));
    assert_string_equal(pre_start_image(spec, 2).image, "tool");
    assert_null(pre_start_image(spec, 3).image);
    pre_start_drop(spec);
    assert_true(spec->mounts_n == 2 && spec->scratch_n == 0 && spec->pre_start_n == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_keys_are_read),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(each_container_gets_what_is_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
