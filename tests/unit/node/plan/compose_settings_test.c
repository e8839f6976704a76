/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/store/world.h"

#include "node/plan/compose_settings.h"
#include "node/plan/mask_passwords.h"

#define S(text) ((char[]){text})

static void each_field_has_a_compose_key(void **state)
{
    const struct record_type *types[] = {&spec_type, &container_options_type};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        for (const struct field *f = types[i]->fields; f < types[i]->fields + types[i]->fields_n;
             f++)
            if (f->type != &container_options_type && !compose_settings_key(f->name))
                fail_msg("compose_settings.c has no row for %s", f->name);
}

static void assert_changes(const struct spec *from, const struct spec *to, const char *expected)
{
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    cleanup_buf struct buf text = BUF_INIT;
    compose_settings_diff("app", "web", from, to, &plan);
    for (size_t i = 0; i < plan.settings_n; i++)
        buf_printf(&text, "%c %s: %s\n", plan.settings[i].is_added ? '+' : '-',
                   plan.settings[i].key, plan.settings[i].value);
    assert_string_equal(str_or_empty(text.data), expected);
}

static void defaults_do_not_show(void **state)
{
    const struct spec spec = {
        .image = S("i"),
        .image_digest = S("i@sha256:1"),
        .replicas = 1,
        .restarts = 3,
        .networks = &(struct attachment){.network = S("default")},
        .networks_n = 1,
        .restart = {.condition = RESTART_ON_FAILURE, .implicit = true},
        .health = {.image_check = IMAGE_CHECK_ON, .on_unhealthy = UNHEALTHY_KEEP},
        .update.prefers_start_first = true,
        .lifecycle.hook.turn = TURN_SKIPPED};
    (void)state;
    assert_changes(NULL, &spec, "+ image: i\n");
}

static void settings_have_the_keys_and_units_of_compose(void **state)
{
    const struct spec spec = {
        .command = (char *[]){S("sh"), S("-c"), S("a b")},
        .command_n = 3,
        .command_set = true,
        .stop_grace_ms = 90000,
        .ports = &(struct port_spec){.protocol = PROTOCOL_UDP, .published = 53, .target = 5353},
        .ports_n = 1,
        .routes = &(struct route_spec){.host = S("a.test"),
                                       .port = 80,
                                       .rules = {.allow_http = true, .auth = S("app_staff@2")}},
        .routes_n = 1,
        .mounts = &(struct mount_spec){.source = S("app_data"), .target = S("/d"), .read_only = 1},
        .mounts_n = 1,
        .restart.condition = RESTART_NONE,
        .depends_on = &(struct depends_spec){.service = S("db"), .condition = DEPENDS_HEALTHY},
        .depends_on_n = 1,
        .health.start_period_ms = 1500,
        .limits = {.cpu_milli = 500, .memory_bytes = 64 << 20},
        .options.init = INIT_YES,
        .job.time_zone = S("UTC"),
        .no_rebalance = true};
    (void)state;
    assert_changes(NULL, &spec,
                   "+ command: sh -c 'a b'\n"
                   "+ stop_grace_period: 90s\n"
                   "+ ports: 53:5353/udp\n"
                   "+ x-wherry.ingress: a.test:80, allow-http: true, auth: staff\n"
                   "+ volumes: data:/d:ro\n"
                   "+ restart: no\n"
                   "+ depends_on: db, condition: service_healthy\n"
                   "+ healthcheck.start_period: 1500ms\n"
                   "+ deploy.resources.limits.cpus: 0.5\n"
                   "+ deploy.resources.limits.memory: 64M\n"
                   "+ init: true\n"
                   "+ x-wherry.time-zone: UTC\n"
                   "+ x-wherry.rebalance: false\n"
                   "+ deploy.replicas: 0\n");
}

static void a_changed_password_shows_without_its_value(void **state)
{
    const struct spec from = {.environment = (char *[]){S("A=1"), S("DB_PASSWORD=old")},
                              .environment_n = 2};
    const struct spec to = {.environment = (char *[]){S("A=1"), S("DB_PASSWORD=new")},
                            .environment_n = 2};
    (void)state;
    assert_changes(&from, &to,
                   "- environment: DB_PASSWORD=••••\n+ environment: DB_PASSWORD=••••\n");
}

static void passwords_are_masked_in_pairs_and_commands(void **state)
{
    static const struct {
        bool is_pair;
        const char *text, *masked;
    } rows[] = {
        {true, "API_KEY=a b", "API_KEY=••••"},
        {true, "API_KEY=", NULL},
        {true, "ALLOW_EMPTY_PASSWORD=yes", NULL},
        {true, "URL=postgres://u:p@db/x", "URL=••••"},
        {true, "URL=https://a.test:8443/@ann", NULL},
        {true, "DSN=u:p@tcp(db)/x", "DSN=••••"},
        {true, "DB=Host=db;Password=p;Port=1", "DB=Host=db;Password=••••;Port=1"},
        {true, "users=ann:$2y$05$abc", "users=••••"},
        {false, "redis-server --requirepass p --port 1",
         "redis-server --requirepass •••• --port 1"},
        {false, "run --token=t -v", "run --token=•••• -v"},
        {false, "mysqladmin -popen-sesame ping", "mysqladmin -p•••• ping"},
        {false, "nginx:1@sha256:abc", NULL},
    };
    const struct spec spec = {.environment = (char *[]){S("PW=open-sesame")}, .environment_n = 1};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_free char *masked = mask_passwords(&spec, rows[i].text, rows[i].is_pair);
        assert_string_equal(masked, rows[i].masked ?: rows[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_has_a_compose_key),
        cmocka_unit_test(defaults_do_not_show),
        cmocka_unit_test(settings_have_the_keys_and_units_of_compose),
        cmocka_unit_test(a_changed_password_shows_without_its_value),
        cmocka_unit_test(passwords_are_masked_in_pairs_and_commands),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
