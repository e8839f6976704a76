/* SPDX-License-Identifier: Apache-2.0 */
/* What Docker Compose takes is taken here, and means the same. */
#include "base/text/text_decode.h"
#include "cli/compose/compose_reader.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "compose_forms.h"

static void values_are_read_as_docker_compose_does(void **state)
{
    (void)state;
    static const struct form rows[] = {
        {"user: ^a$ $1 $(b)", "\"user\": \"^a$ $1 $(b)\""},
        {"user: ${NONE:-[{a}]}${SET:-[{a}]}${NONE:+{a}}|", "\"user\": \"[{a}]value|\""},
        {"user: ${NONE:-{}", "\"user\": \"{\""},
        {"user: $COMPOSE_PROJECT_NAME", "\"user\": \"app\""},
        {"command: [\n      a\n    ]", "\"command\": [\"a\"]"},
        {"hostname: my_app", "\"hostname\": \"my_app\""},
        {"network_mode: $EMPTY\n    dns: $EMPTY\n    platform: $EMPTY", "\"network\": \"default\""},
        {"read_only: Y", "\"read_only\": true"},
        {"cpus: 0.3333", "\"cpu_milli\": 334"},
        {"tmpfs: /x:mode=292", "\"mode\": 292"},
        {"volumes: ['v:/x']\nvolumes: {v: {driver_opts: {type: $EMPTY}}}",
         "\"volumes\": [\"app_v\"]"},
        {"command: [\u00e9, -, \"a\\'\"]#c", "\"-\", \"a'\"]"},
        {"scale: 1_0", "\"replicas\": 10"},
        {"pids_limit: -1", "\"pids\": 4194304"},
        {"platform: arm64", "\"linux/arm64\""},
        {"stop_grace_period: 1d", "\"stop_grace_ms\": 86400000"},
        {"restart: no\n    deploy: {restart_policy: {condition: always}}",
         "\"condition\": \"any\""},
        {"dns: [1.1.1.1, 1.1.1.1]", "\"dns\": [\"1.1.1.1\"]"},
        {"healthcheck: {disable: false}", "\"on_unhealthy\": \"keep\", \"image_check\": \"on\""},
        {"healthcheck: {retries: 1}\n    x-wherry: {on-unhealthy: restart}",
         "\"restart\", \"image_check\": \"on\""},
        {"healthcheck: {test: [NONE]}", "\"image_check\": \"off\""},
        {"depends_on: {gone: {required: false}}", "\"depends_on\": []"},
        {"services: {web: {image: i, user: a}}\n---\nservices: {web: {user: b}}\n---",
         "\"user\": \"b\""},
    };
    check_forms(rows, ARRAY_SIZE(rows));
}

static void ports_have_addresses_or_no_number(void **state)
{
    (void)state;
    static const struct form rows[] = {
        {"ports: ['127.0.0.1:1:2/TCP']", "\"host_ip\": \"127.0.0.1\", \"pick_from\": 0"},
        {"ports: ['[FD00:0::1]::2']", "\"host_ip\": \"fd00::1\", \"pick_from\": 30000"},
        {"ports: ['$EMPTY:1:2', '[::]:1:2']", "\"host_ip\": \"\", \"pick_from\": 0"},
        {"ports: ['10.0.0.1:1:2', '10.0.0.2:1:3']", "\"host_ip\": \"10.0.0.2\""},
        {"ports: [80, '0:81', {target: 82}]", "\"published\": 0, \"target\": 82"},
        {"ports: ['5-9:80']", "\"pick_from\": 5, \"pick_to\": 9"},
    };
    check_forms(rows, ARRAY_SIZE(rows));
}

static void names_keep_their_meaning(void **state)
{
    (void)state;
    static const struct form rows[] = {
        {"services: {My.App: {image: i}}", "\"aliases\": [\"My.App\"]"},
        {"services: {My.App: {image: i}, b: {image: i, links: [My.App]}}",
         "\"service\": \"my-app\""},
        {"services: {My.App: {image: i}, my-app: {image: i}}", "\"name\": \"my-app-"},
        {"services: {V: {image: i}, b: {image: i, network_mode: 'service:V'}}",
         "\"network_of\": \"v\""},
        {"networks: [A.b]\nnetworks: {A.b: }", "\"own_networks\": [{\"name\": \"A.b\""},
        {"volumes: ['A.b:/x']\nvolumes: {A.b: }", "\"app_A.b\""},
        {"services: {a: {image: i, volumes_from: ['b:ro']}, b: {image: i, volumes_from: [c]}, c: "
         "{image: i, volumes: [/x]}}",
         "\"target\": \"/x\", \"read_only\": true"},
        {"services: {a: {image: i, volumes_from: [b]}, b: {image: i, volumes: [/x]}}",
         "\"volumes\": [\"app_b-"},
        {"external_links: ['a:b']", "\"links\": [{\"key\": \"b\", \"value\": \"a\"}]"},
    };
    check_forms(rows, ARRAY_SIZE(rows));
}

static void what_has_no_meaning_here_is_a_warning(void **state)
{
    (void)state;
    static const struct form rows[] = {
        {"services: {a: &a {image: i, ports: [1:1]}, b: *a}", "'a' also inherits port 1/tcp"},
        {"cgroup_parent: x", "'cgroup_parent' is ignored"},
        {"cpu_period: 20000", "without cpu_quota"},
        {"develop: {watch: []}", "'develop' is ignored"},
        {"logging: {driver: syslog}", "'syslog' is ignored"},
        {"logging: {options: {tag: x}}", "options.tag: is ignored"},
        {"dns: [127.0.0.1, 1.1.1.1]", "'127.0.0.1' is ignored"},
        {"dns: [1.1.1.1, 1.1.1.2, 1.1.1.3, 1.1.1.4]", "only the first 3"},
        {"network_mode: host\n    ports: [80:80]", "'ports' is ignored"},
        {"ports: ['[::1]:80:80']", "publishing the port on 127.0.0.1"},
        {"pid: service:db", "'service:db' is ignored"},
        {"services: {a: {image: i}, w: {image: i, scale: 2, pid: 'service:a'}}", "which has fewer"},
        {"services: {a: {image: i}, w: {image: i, userns_mode: auto, ipc: 'service:a'}}",
         "userns_mode: auto"},
        {"services: {a: {image: i, runtime: vm}, w: {image: i, pid: 'service:a'}}",
         "a virtual machine"},
        {"services: {a: {image: i, pid: 'service:w'}, w: {image: i, pid: 'service:a'}}",
         "itself runs beside another"},
        {"services: {a: {image: i}, b: {image: i}, w: {image: i, pid: 'service:a', ipc: "
         "'service:b'}}",
         "w.ipc: 'service:b' is ignored"},
        {"security_opt: [label=type:x]", "'label' is ignored"},
        {"pull_policy: daily", "'daily' is ignored"},
        {"labels: [a=b, a=c]", "using the last value"},
        {"environment: ['A = b']", "contains a space"},
        {"deploy: {placement: {preferences: [{spread: node.id}]}}", "'node.id' is ignored"},
        {"deploy: {placement: {constraints: [node.role==worker]}}",
         "nodes have no manager or worker role"},
        {"networks: [x]\nnetworks: {x: {driver_opts: {a: b}}}", "'driver_opts' is ignored"},
        {"networks: [x]\nnetworks: {x: {driver_opts: {encrypted: ''}}}", "wherry network encrypt"},
    };
    check_warnings(rows, ARRAY_SIZE(rows));
}

static void mistakes_are_still_refused(void **state)
{
    (void)state;
    static const struct form rows[] = {
        {"ports: ['localhost:1:2']",
         "c.yaml:4:13: services.web.ports: 'localhost' must be an IP address"},
        {"ports: ['127.0.0.1:1:2', '1:2']",
         "c.yaml:4:30: services.web.ports: port 1/tcp is already published"},
        {"links: [a]", "c.yaml:4:13: services.web.depends_on: service 'a' is not defined"},
        {"user: ${1}", "c.yaml:4:11: services.web.user: expected a variable name after '${'"},
        {"scale: 1.5", "c.yaml:4:12: services.web.scale: '1.5' must be an integer"},
        {"services: {a b: {image: i}}", "c.yaml:1:12: services: invalid name 'a b'"},
        {"services:\n  a:\n    image:\u00a0i",
         "c.yaml:3:5: services.a: must be a mapping, but is "
         "a single value; the value contains a no-break space"},
    };
    check_faults(rows, ARRAY_SIZE(rows));
}

static void env_files_are_read_as_written(void **state)
{
    (void)state;
    static const char *const rows[][3] = {{"A=#ff8800", "A", "#ff8800"},
                                          {"A= #none", "A", ""},
                                          {"A='Let\\'s go'", "A", "Let's go"},
                                          {"A='C:\\dir\\'", "A", "C:\\dir\\"},
                                          {"A='a\\'#b\\'c'#note", "A", "a'#b'c"},
                                          {"A='C:\\dir\\'#note", "A", "C:\\dir\\"},
                                          {"A=cost$5$", "A", "cost$5$"},
                                          {"A: b=c", "A", "b=c"},
                                          {"A:B=c", "A:B", "c"}};
    const struct compose_scope scope = {.get = lookup};
    struct compose_env env = {0};
    struct err err;
    int line;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        assert_int_equal(compose_env_parse(rows[i][0], &scope, &env, &line, &err), 0);
        assert_string_equal(compose_env_get(&env, rows[i][1]), rows[i][2]);
    }
    char raw[] = "A=\"$SET\" #x\n#A=1\n";
    compose_env_parse_raw(raw, &scope, &env);
    assert_string_equal(compose_env_get(&env, "A"), "\"$SET\" #x");
    compose_env_release(&env);
}

#define SAVED(text) text, sizeof(text) - 1

static void files_are_read_as_saved(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        size_t len;
        const char *want;
    } rows[] = {
        {SAVED("\ufeffx\r\ny\rz\r"), "x\ny\nz\n"},
        {SAVED("\xff\xfex\0\r\0\n\0\xe9\0\x3d\xd8\x00\xde"), "x\n\u00e9\U0001f600"},
        {SAVED("\xfe\xff\0x\x20\xac"), "x\u20ac"},
        {SAVED("x\0y\0"), "xy"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_buf struct buf out = BUF_INIT;
        text_decode(rows[i].text, rows[i].len, &out);
        assert_string_equal(out.data, rows[i].want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_read_as_docker_compose_does),
        cmocka_unit_test(ports_have_addresses_or_no_number),
        cmocka_unit_test(names_keep_their_meaning),
        cmocka_unit_test(what_has_no_meaning_here_is_a_warning),
        cmocka_unit_test(mistakes_are_still_refused),
        cmocka_unit_test(env_files_are_read_as_written),
        cmocka_unit_test(files_are_read_as_saved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
