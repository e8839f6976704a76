/* SPDX-License-Identifier: Apache-2.0 */
/* What status, plans and metrics say about off-site backups, and who may request one. */
#include "tests/unit/node/placement.h"

#include "node/frontend/web/metrics_offsite.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_lost.h"
#include "node/monitor/status/diagnose_offsite.h"
#include "node/monitor/status/offsite_report.h"
#include "node/plan/backup_plan.h"
#include "node/security/auth/rights.h"
#include "store/offsite/dump_loader.h"
#include "store/offsite/offsite_advice.h"

#define HOUR_MS (3600 * 1000LL)
#define DAY_MS  (24 * HOUR_MS)

#define POSTGRES(...)                                                                              \
    {                                                                                              \
        .name = "db", .spec = {                                                                    \
            .image = "postgres:16",                                                                \
            .replicas = 1,                                                                         \
            .environment = (char *[]){"POSTGRES_USER=shop"},                                       \
            .environment_n = 1,                                                                    \
            MOUNTS({.source = "app_a", .target = "/var/lib/postgresql/data"}),                     \
            __VA_ARGS__                                                                            \
        }                                                                                          \
    }
#define DUMP(command) .backup = {.dump = (char *[]){"/bin/sh", "-c", command}, .dump_n = 3}

static const struct caller admin = {.trusted = true};
static struct buf text;
static struct offsite_damage damage; /* that jobs report */

static void set_target(char *schedule, struct bytes access)
{
    change(CHANGE_OFFSITE_SET,
           &(struct change_offsite_set){{.name = "vault",
                                         .url = "/mnt/vault",
                                         .repository_id = "r1",
                                         .access = {.data = access},
                                         .settings = {.schedule = schedule, .keep.daily = 7}}});
}

static void run_job(enum offsite_kind kind, char *item, struct offsite_run run)
{
    cleanup_of(offsite_job) struct offsite_job job = {0};
    struct offsite_job_key key = {kind, item};
    change(
        CHANGE_OFFSITE_BEGIN,
        &(struct change_offsite_begin){
            .target = "vault", .jobs = &key, .jobs_n = 1, .node_id = 1, .seen_index = INT64_MAX});
    assert_int_equal(offsite_job_find(lab.store, "vault", kind, item, &job), 0);
    run.index = job.running.index;
    run.node_id = 1;
    change(CHANGE_OFFSITE_END,
           &(struct change_offsite_end){.target = "vault",
                                        .job = key,
                                        .run = run,
                                        .damage = damage,
                                        .found_damage = str_equal(run.reason, "backup_damaged")});
}

static void save(char *volume, enum offsite_method method)
{
    run_job(*volume ? OFFSITE_VOLUME : OFFSITE_STATE, volume,
            (struct offsite_run){.snapshot = "5a", .method = method, .files = 1, .bytes = 100});
}

static void fail_job(enum offsite_kind kind, char *item, char *reason)
{
    run_job(kind, item, (struct offsite_run){.reason = reason, .error = "the cause"});
}

/* app_a is on n2 and app_b on n3. */
static int setup(void **state)
{
    cluster_setup(state);
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a")), ON("n2")),
           SERVICE("b", MOUNTS(VOLUME("app_b")), ON("n3")));
    set_target("@every 24h", BYTES("sealed"));
    return 0;
}

static int teardown(void **state)
{
    buf_release(&text);
    damage = (struct offsite_damage){0};
    return cluster_teardown(state);
}

static void save_all(void)
{
    save("", OFFSITE_NONE);
    save("app_a", OFFSITE_LIVE);
    save("app_b", OFFSITE_LIVE);
    run_job(OFFSITE_DRILL, "", (struct offsite_run){0});
}

/* The findings @later_ms from now, as "REASON ABOUT; ...". Their sentences go to @text. */
static const char *findings_for(const struct caller *caller, int64_t later_ms)
{
    static char list[512];
    cleanup_of(health_reply) struct health_reply health = {0};
    cleanup_buf struct buf out = BUF_INIT;
    diagnose_offsite(lab.store, caller, store_time_ms(lab.store) + later_ms, &health);
    diagnose_end(&health);
    buf_reset(&text);
    for (size_t i = 0; i < health.findings_n; i++) {
        const struct health_finding *f = &health.findings[i];
        assert_string_not_equal(f->advice, "");
        buf_printf(&out, "%s%s %s", i > 0 ? "; " : "", f->reason, f->about);
        buf_printf(&text, "%s -> %s\n", f->text, f->advice);
    }
    str_fill(list, sizeof(list), str_or_empty(out.data));
    return list;
}

#define assert_findings(later_ms, list) assert_string_equal(findings_for(&admin, later_ms), list)

static void assert_text_has(const char *part)
{
    if (!strstr(str_or_empty(text.data), part))
        fail_msg("no '%s' in: %s", part, str_or_empty(text.data));
}

/* --- status ----------------------------------------------------------------------------------- */

static void a_backup_is_overdue_only_after_a_grace_period(void **state)
{
    (void)state;
    save_all();
    assert_findings(DAY_MS + HOUR_MS, "");
    assert_findings(DAY_MS + 4 * HOUR_MS, "offsite_backup_overdue n1; offsite_backup_overdue n2; "
                                          "offsite_backup_overdue n3");
    assert_text_has("the backup of app_a to vault is overdue (last good run: 28h ago)");
}

static void a_first_backup_that_does_not_start_becomes_overdue(void **state)
{
    (void)state;
    save("", OFFSITE_NONE);
    save("app_a", OFFSITE_LIVE);
    assert_findings(0, "");
    assert_findings(2 * HOUR_MS, "offsite_backup_overdue n3");
}

static void a_first_backup_that_is_at_work_may_take_two_days(void **state)
{
    struct change_offsite_begin begin = {.target = "vault",
                                         .jobs = &(struct offsite_job_key){OFFSITE_VOLUME, "app_b"},
                                         .jobs_n = 1,
                                         .node_id = 3};
    struct err err;
    (void)state;
    set_target("@every 1000h", BYTES("sealed"));
    save("", OFFSITE_NONE);
    save("app_a", OFFSITE_LIVE);
    assert_int_equal(foresee_apply(lab.store, store_time_ms(lab.store) + 3 * DAY_MS,
                                   CHANGE_OFFSITE_BEGIN, &begin, &err),
                     0);
    assert_findings(DAY_MS, "");
    assert_findings(3 * DAY_MS, "offsite_backup_overdue n3");
}

static void a_volume_without_a_backup_is_reported_as_soon_as_its_node_is_down(void **state)
{
    (void)state;
    save("app_a", OFFSITE_LIVE);
    set_status(2, NODE_DOWN);
    set_status(3, NODE_DOWN);
    assert_findings(0, "offsite_backup_overdue n3");
    assert_text_has("(last good run: never): its node n3 is down");
}

/* The advice about all services an hour from now goes to @text. */
static void read_advice(void)
{
    cleanup_of(health_reply) struct health_reply health = {0};
    struct view view;
    struct plan plan = {0};
    view_read(lab.store, store_time_ms(lab.store), &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < view.services_n; i++)
        diagnose_service(&view, &plan, &view.services[i], &health);
    diagnose_lost(lab.store, view.now_ms + HOUR_MS, &health);
    buf_reset(&text);
    for (const struct health_finding *f = health.findings;
         f && f < health.findings + health.findings_n; f++) {
        buf_printf(&text, "%s: %s\n", f->about, f->advice);
        for (size_t i = 0; i < f->actions_n; i++)
            buf_printf(&text, "[%s %s %s]", f->actions[i].kind, str_or_empty(f->actions[i].volume),
                       str_or_empty(f->actions[i].node));
    }
    plan_release(&plan);
    view_release(&view);
}

static void a_lost_volume_with_a_backup_gets_its_restore_command(void **state)
{
    (void)state;
    save("app_a", OFFSITE_LIVE);
    set_status(2, NODE_DOWN);
    set_status(3, NODE_DOWN);
    read_advice();
    assert_text_has("app_a was backed up 1h ago: restore it with 'wherry volume restore app_a --at "
                    "latest --node NODE'\n");
    assert_text_has("[restore app_a n2][remove-node  n2]");
    assert_null(strstr(text.data, "[restore app_b"));
    assert_text_has("app.b: it resumes when n3 is back");
    assert_null(strstr(text.data, "app_b was"));
}

static void nothing_is_overdue_at_a_target_without_a_schedule(void **state)
{
    (void)state;
    set_target(OFFSITE_OFF, BYTES("sealed"));
    assert_findings(100 * DAY_MS, "");
}

static void a_failure_stops_counting_once_the_volume_is_left_out(void **state)
{
    (void)state;
    fail_job(OFFSITE_VOLUME, "app_a", "dump_failed");
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a")), .backup.schedule = OFFSITE_OFF));
    assert_findings(0, "");
}

static void a_backup_that_a_restore_put_off_is_only_a_note(void **state)
{
    (void)state;
    fail_job(OFFSITE_VOLUME, "app_a", "restoring");
    assert_findings(0, "restoring app_a");
    assert_text_has("put off by a restore");
}

static void a_dead_target_is_one_finding(void **state)
{
    (void)state;
    fail_job(OFFSITE_STATE, "", "target_unreachable");
    fail_job(OFFSITE_VOLUME, "app_a", "timeout");
    fail_job(OFFSITE_VOLUME, "app_b", "target_unreachable");
    fail_job(OFFSITE_DRILL, "", "target_unreachable");
    assert_findings(0, "offsite_backup_failed vault");
    assert_text_has("fails for state, app_a, app_b and 1 more");
    save_all();
    assert_findings(0, "");
}

static void each_failure_of_another_cause_has_its_own_finding(void **state)
{
    (void)state;
    fail_job(OFFSITE_VOLUME, "app_a", "dump_failed");
    fail_job(OFFSITE_VOLUME, "app_b", "storage_missing");
    fail_job(OFFSITE_DRILL, "", "failed");
    fail_job(OFFSITE_PRUNE, "", "failed");
    assert_findings(0, "dump_failed app_a; offsite_backup_failed app_b; prune_failed vault; "
                       "drill_failed vault");
}

static void damage_is_reported_once_and_outlasts_the_failed_drill(void **state)
{
    (void)state;
    fail_job(OFFSITE_DRILL, "", "backup_damaged");
    assert_findings(0, "backup_damaged vault");
    save_all();
    assert_findings(0, "backup_damaged vault");
}

static void a_limited_token_sees_only_its_own_damaged_backups(void **state)
{
    const struct caller own = {
        .token = {.role = TOKEN_DEPLOYER, .stacks = (char *[]){"app"}, .stacks_n = 1}};
    struct offsite_affected backups[] = {{.snapshot = "1b", .name = "bank_db", .stack = "bank"},
                                         {.snapshot = "2a", .name = "app_a", .stack = "app"}};
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    (void)state;
    damage = (struct offsite_damage){
        .error = "of bank_db", .backups = backups, .backups_n = 2, .backups_total = 2};
    fail_job(OFFSITE_DRILL, "", "backup_damaged");
    assert_findings(0, "backup_damaged vault");
    assert_non_null(strstr(text.data, "affected backups: bank_db 1b, app_a 2a"));
    offsite_report(lab.store, &own, 0, &report);
    assert_int_equal(report.targets->damage.backups_total, 1);
    assert_string_equal(report.targets->damage.backups->name, "app_a");
    assert_string_equal(str_or_empty(report.targets->damage.error), "");
}

static void a_drill_is_overdue_after_eight_days(void **state)
{
    (void)state;
    set_target("@every 1000h", BYTES("sealed"));
    save_all();
    assert_findings(7 * DAY_MS + HOUR_MS, "");
    assert_findings(8 * DAY_MS + HOUR_MS, "drill_failed vault");
}

static void a_target_without_credentials_is_one_finding(void **state)
{
    (void)state;
    set_target("@daily", (struct bytes){0});
    assert_findings(3 * DAY_MS, "offsite_backup_failed vault");
    assert_text_has("target set --name vault --key-file");
}

static void a_database_that_was_copied_live_is_reported_until_it_is_dumped(void **state)
{
    (void)state;
    DEPLOY("app", POSTGRES());
    save_all();
    assert_findings(0, "backup_inconsistent app_a");
    assert_text_has("add to service db: x-wherry: {backup: {dump: 'pg_dumpall -U shop'}}");
    DEPLOY("app", POSTGRES(DUMP("pg_dumpall -U shop")));
    assert_findings(0, "backup_inconsistent app_a");
    assert_text_has("run 'wherry backup now app_a'");
    save("app_a", OFFSITE_DUMP);
    assert_findings(0, "");
}

static void an_empty_volume_is_no_live_database(void **state)
{
    (void)state;
    DEPLOY("app", POSTGRES());
    run_job(OFFSITE_VOLUME, "app_a",
            (struct offsite_run){.snapshot = "ab", .method = OFFSITE_LIVE});
    assert_findings(0, "");
}

static void the_summary_has_the_oldest_good_backup_and_counts_the_missing(void **state)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    int64_t first_ms = store_time_ms(lab.store);
    struct err err;
    (void)state;
    save("app_a", OFFSITE_LIVE);
    assert_int_equal(foresee_apply(lab.store, first_ms + HOUR_MS, CHANGE_SERVICE_RESTART,
                                   &(struct change_service_restart){"app", "a", NULL, 0}, &err),
                     0);
    save("", OFFSITE_NONE);
    offsite_report(lab.store, &admin, first_ms + HOUR_MS, &report);
    const struct offsite_summary *summary = &report.targets[0].summary;
    assert_int_equal(summary->oldest_ms, first_ms);
    assert_int_equal(summary->newest_ms, first_ms + HOUR_MS);
    assert_int_equal(summary->items, 3);
    assert_int_equal(summary->missing, 1);
    metrics_offsite(&report, &text);
    assert_text_has(
        "wherry_offsite_last_success_timestamp_seconds{target=\"vault\",kind=\"volume\","
        "stack=\"app\",name=\"app_a\"} 1700000001\n");
    assert_null(strstr(text.data, "seconds{target=\"vault\",kind=\"volume\",stack=\"app\","
                                  "name=\"app_b\""));
}

static void change_restore(enum offsite_restore_operation operation, struct data_operation *row)
{
    int64_t node_id = operation == RESTORE_OP_CREATE ? 0 : 2;
    change(CHANGE_OFFSITE_RESTORE, &(struct change_offsite_restore){operation, node_id, row, 1});
}

static void report_restore(enum offsite_restore_operation operation,
                           enum offsite_restore_phase phase, const char *error)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    assert_int_equal(store_find(lab.store, TABLE_OFFSITE_RESTORE, "volume/app_a", &row), 0);
    row.phase = phase;
    free(row.error);
    row.error = str_copy(error);
    change_restore(operation, &row);
}

static void a_restore_is_reported_while_it_fails_or_is_stuck_but_not_once_canceled(void **state)
{
    struct data_operation row = {.kind = OFFSITE_VOLUME,
                                 .destination = "app_a",
                                 .source = "app_a",
                                 .target = "vault",
                                 .snapshot = "5a",
                                 .phase = RESTORE_FETCHING};
    (void)state;
    save_all();
    change_restore(RESTORE_OP_CREATE, &row);
    report_restore(RESTORE_OP_CLAIM, RESTORE_FETCHING, "");
    assert_findings(0, "restoring app_a");
    assert_findings(HOUR_MS, "restore_failed app_a");
    assert_text_has("makes no progress");
    report_restore(RESTORE_OP_REPORT, RESTORE_FETCHING, "the cause");
    assert_findings(0, "restore_failed app_a");
    report_restore(RESTORE_OP_CANCEL, RESTORE_FETCHING, "");
    assert_findings(0, "");

    change_restore(RESTORE_OP_CREATE, &row);
    report_restore(RESTORE_OP_CLAIM, RESTORE_FETCHING, "");
    report_restore(RESTORE_OP_REPORT, RESTORE_FAILED, "the cause");
    assert_findings(HOUR_MS, "restore_failed app_a");
    assert_findings(DAY_MS + HOUR_MS, "");
}

/* --- roles ------------------------------------------------------------------------------------ */

static int request_as(const struct caller *caller, enum offsite_kind kind, const char *name)
{
    cleanup_free char *item = str_copy(name);
    struct change_offsite_request request = {
        .target = "vault", .jobs = &(struct offsite_job_key){kind, item}, .jobs_n = 1};
    struct err err;
    return rights_check_change(lab.store, caller, CHANGE_OFFSITE_REQUEST, &request, &err);
}

static void a_limited_token_sees_and_requests_only_the_backups_of_its_stacks(void **state)
{
    const struct caller own = {
        .token = {.role = TOKEN_DEPLOYER, .stacks = (char *[]){"app"}, .stacks_n = 1}};
    const struct caller other = {
        .token = {.role = TOKEN_DEPLOYER, .stacks = (char *[]){"blog"}, .stacks_n = 1}};
    const struct caller deployer = {.token.role = TOKEN_DEPLOYER};
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    (void)state;
    assert_int_equal(request_as(&own, OFFSITE_VOLUME, "app_a"), 0);
    assert_int_equal(request_as(&own, OFFSITE_STATE, ""), ERR_DENIED);
    assert_int_equal(request_as(&other, OFFSITE_VOLUME, "app_a"), ERR_DENIED);
    assert_int_equal(request_as(&deployer, OFFSITE_STATE, ""), 0);
    assert_int_equal(request_as(&deployer, OFFSITE_PRUNE, ""), ERR_DENIED);
    fail_job(OFFSITE_VOLUME, "app_a", "dump_failed");
    assert_string_equal(findings_for(&own, 0), "dump_failed app_a");
    assert_string_equal(findings_for(&other, 0), "");
    offsite_report(lab.store, &deployer, 0, &report);
    assert_string_equal(report.targets[0].url, "");
}

/* --- plans ------------------------------------------------------------------------------------ */

static void plan(struct deploy_service service, bool reflinks)
{
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    struct change_stack_deploy deploy = deploy_change("app", &service, 1);
    struct plan_facts facts = {0};
    plan_facts_add(&facts, 2, &(struct survey_reply){.reflinks = reflinks});
    backup_plan(lab.store, &deploy, &facts, &reply);
    plan_facts_release(&facts);
    buf_reset(&text);
    for (size_t i = 0; i < reply.items_n; i++)
        buf_printf(&text, "%s %s: %s\n", reply.items[i].action, reply.items[i].object,
                   reply.items[i].detail);
}

#define PLAN(reflinks, ...) plan((struct deploy_service)__VA_ARGS__, reflinks)

static void a_plan_needs_no_setting_for_a_database_but_warns_of_redis(void **state)
{
    (void)state;
    PLAN(false, POSTGRES());
    assert_text_has("backup app_a: @every 24h to vault; from a snapshot\n");
    assert_null(strstr(text.data, "backup-risk"));
    PLAN(false,
         {.name = "db",
          .spec = {
              .image = "redis:7", .replicas = 1, MOUNTS({.source = "app_a", .target = "/data"})}});
    assert_text_has(
        "backup-risk app_a: app_a has a redis database, which saves up to an hour late");
    PLAN(true, POSTGRES(DUMP("pg_dumpall -U shop")));
    assert_text_has("backup app_a: @every 24h to vault; from a snapshot\n");
    assert_null(strstr(text.data, "backup-risk"));
    PLAN(false, POSTGRES(DUMP("pg_dumpall -U shop"), .backup.schedule = "@hourly"));
    assert_text_has("backup app_a: @hourly to vault; with the dump of app.db\n");
    assert_null(strstr(text.data, "backup-risk"));
}

static void a_socket_is_not_named_as_left_out(void **state)
{
    (void)state;
    put("/srv/control", "sss");
    DEPLOY("app", SERVICE("c", MOUNTS(RW("/srv/control"))));
    PLAN(false, SERVICE("c", MOUNTS(RW("/srv/control"), RO("/srv/media"))));
    assert_text_has("not backed up: host path /srv/media\n");
    assert_null(strstr(text.data, "/srv/control"));
}

static void a_plan_names_what_is_not_backed_up_or_cannot_be_restored(void **state)
{
    (void)state;
    PLAN(false, SERVICE("a", MOUNTS(VOLUME("app_a"), RW("/srv/media"), RO("/etc/localtime")),
                        .backup.schedule = OFFSITE_OFF));
    assert_text_has("backup app_a: not backed up: it has 'backup: false'\n");
    assert_text_has("backup app.a: not backed up: host path /srv/media\n");
    assert_null(strstr(text.data, "localtime"));
    PLAN(false, POSTGRES(DUMP("my-own-tool")));
    assert_text_has("backup-risk app.db: a restore cannot load the dump of app.db");
    PLAN(false, POSTGRES(DUMP("pg_dump shop")));
    assert_text_has("backup-risk app.db: the dump of app.db does not cover the whole server");
    PLAN(false, SERVICE("db", DUMP("pg_dumpall")));
    assert_text_has("backup-risk app.db: the dump of app.db is not saved");
    change(CHANGE_OFFSITE_REMOVE, &(struct change_offsite_remove){"vault"});
    PLAN(false, POSTGRES());
    assert_int_equal(text.len, 0);
    PLAN(false, POSTGRES(DUMP("pg_dumpall")));
    assert_text_has("backup-risk app: nothing is backed up despite x-wherry.backup");
}

/* The command in @line as the Compose reader would store it. */
static char *command_of(const char *line)
{
    cleanup_buf struct buf command = BUF_INIT;
    for (const char *c = strchr(line, '\'') + 1; *c != '\''; c += 1 + str_starts(c, "$$"))
        buf_putc(&command, *c);
    return buf_take(&command);
}

static void every_advised_dump_can_be_loaded_and_shows_no_password(void **state)
{
    static const struct {
        const char *database;
        char *environment[2];
    } cases[] = {
        {"postgres", {"POSTGRES_PASSWORD=hunter2", "A=1"}},
        {"postgres", {"POSTGRES_USER=it's", "A=1"}},
        {"postgres", {"POSTGRES_USER_FILE=/run/secrets/user", "A=1"}},
        {"mysql", {"MYSQL_ROOT_PASSWORD=hunter2", "A=1"}},
        {"mariadb", {"MARIADB_ROOT_PASSWORD_FILE=/run/secrets/root", "A=1"}},
        {"mongo", {"MONGO_INITDB_ROOT_PASSWORD=hunter2", "MONGO_INITDB_ROOT_USERNAME=root"}},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *environment[] = {cases[i].environment[0], cases[i].environment[1]};
        struct spec spec = {.environment = environment, .environment_n = 2};
        cleanup_free char *line = offsite_advice_line(cases[i].database, &spec);
        cleanup_free char *command = command_of(line);
        struct backup_spec backup = {.dump = (char *[]){"/bin/sh", "-c", command}, .dump_n = 3};
        if (strstr(line, "hunter2") || !dump_loader_of(&backup, NULL))
            fail_msg("%s", line);
    }
}

static void the_state_refuses_an_invalid_backup_setting(void **state)
{
    struct deploy_service services[] = {POSTGRES(DUMP("a"), .backup.stop = true),
                                        POSTGRES(.backup.schedule = "nightly"), POSTGRES()};
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(services); i++) {
        struct change_stack_deploy deploy = deploy_change("app", &services[i], 1);
        deploy.own_volumes = &(struct deploy_volume){.name = "app_d", .backup = i == 2 ? "x" : ""};
        assert_int_equal(try_change(CHANGE_STACK_DEPLOY, &deploy, &err), ERR_INVALID);
        assert_non_null(strstr(err.msg, "backup"));
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_backup_is_overdue_only_after_a_grace_period),
        TEST(a_first_backup_that_does_not_start_becomes_overdue),
        TEST(a_first_backup_that_is_at_work_may_take_two_days),
        TEST(a_volume_without_a_backup_is_reported_as_soon_as_its_node_is_down),
        TEST(a_lost_volume_with_a_backup_gets_its_restore_command),
        TEST(nothing_is_overdue_at_a_target_without_a_schedule),
        TEST(a_failure_stops_counting_once_the_volume_is_left_out),
        TEST(a_backup_that_a_restore_put_off_is_only_a_note),
        TEST(a_dead_target_is_one_finding),
        TEST(each_failure_of_another_cause_has_its_own_finding),
        TEST(damage_is_reported_once_and_outlasts_the_failed_drill),
        TEST(a_limited_token_sees_only_its_own_damaged_backups),
        TEST(a_drill_is_overdue_after_eight_days),
        TEST(a_target_without_credentials_is_one_finding),
        TEST(a_database_that_was_copied_live_is_reported_until_it_is_dumped),
        TEST(the_summary_has_the_oldest_good_backup_and_counts_the_missing),
        TEST(a_restore_is_reported_while_it_fails_or_is_stuck_but_not_once_canceled),
        TEST(a_limited_token_sees_and_requests_only_the_backups_of_its_stacks),
        TEST(a_plan_needs_no_setting_for_a_database_but_warns_of_redis),
        TEST(an_empty_volume_is_no_live_database),
        TEST(a_socket_is_not_named_as_left_out),
        TEST(a_plan_names_what_is_not_backed_up_or_cannot_be_restored),
        TEST(every_advised_dump_can_be_loaded_and_shows_no_password),
        TEST(the_state_refuses_an_invalid_backup_setting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
