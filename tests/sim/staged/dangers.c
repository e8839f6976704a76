/* SPDX-License-Identifier: Apache-2.0 */
/* Dangerous findings of deploys and rollbacks, for scripts and for git. */
#include "stage.h"

#include "base/fs/file.h"

#define DEPLOY "deploy -f app/compose.yaml"
#define DATABASE(name, volume, keys)                                                               \
    "services: {" name ": {image: db, environment: {SERVICE: db, DOES: serve-deaf},"               \
    " stop_grace_period: 5s, volumes: ['" volume ":/data']" keys "}}\n"                            \
    "volumes: {" volume ": {}}\n"
#define SITE(rules, keys)                                                                          \
    "services: {web: {image: web, environment: {SERVICE: web, PORT: 80}" keys ","                  \
    " x-wherry: {ingress: {host: web.test, port: 80, certificate: cluster" rules "}}}}\n"
#define ALLOW ", allow: [10.9.0.0/24]"
#define CACHE                                                                                      \
    "services: {cache: {image: cache, environment: {SERVICE: cache},"                              \
    " command: [--requirepass, '${PW}', --user, '${OPTIONAL:-nobody}']}}\n"

enum {
    DANGEROUS = 13,
};

static void push(const char *text)
{
    git_push("app", NULL, text);
}

static void write_file(const char *name, const char *text)
{
    expect(file_write_fast(machine_path(N1, str_printf("/root/app/%s", name)), text, strlen(text),
                           0644, NULL) == 0);
}

static void begin_by_hand(const char *text)
{
    form_cluster_of(1);
    compose("app", "%s", text);
    succeeds(N1, DEPLOY " --strict");
}

static void begin_from_git(const char *text, const char *options)
{
    form_cluster_of(1);
    push(text);
    succeeds(N1, "git add%s app https://git.test/app", options);
}

static void has_one_writer(void)
{
    expect(running("db") <= 1);
}

/* The newest commit is held for what matches @why, and everybody says so. */
static void expect_held(const char *why)
{
    expect(lines(exits(1, N1, "git sync app"), "%s.*'wherry git sync --force app'", why));
    expect(lines(succeeds(N1, "git ls"), "^app .* held "));
    expect(lines(exits(1, N1, "status"), "is held back from deployment: .*%s", why));
    expect(lines(wherry(N1, "status --json")->output, "git_commit_held"));
}

/* --- second writers --------------------------------------------------------------------------- */

STAGED_RUN(dangers_a_script_cannot_start_a_renamed_service_beside_the_old_one)
{
    begin_by_hand(DATABASE("db", "data", ""));
    programs_on_change = has_one_writer;
    compose("app", DATABASE("postgres", "data", ""));
    expect(lines(exits(2, N1, "plan -f app/compose.yaml"), "would write to volume app_data"));
    expect(lines(exits(2, N1, DEPLOY " --yes"), "while app.db still does.*--prune"));
    exits(DANGEROUS, N1, DEPLOY " --strict");
    succeeds(N1, DEPLOY " --prune --strict");
    expect(serving("db") == 1 && lines(succeeds(N1, "ls"), "^app.postgres "));
}

STAGED_RUN(dangers_a_renamed_service_waits_for_its_old_task_on_another_node)
{
    static const char file[] =
        "services: {%s: {image: db, environment: {SERVICE: db, DOES: serve-deaf},"
        " volumes: ['data:/data'], deploy: {placement: {constraints: [node.hostname == %s]}}}}\n"
        "volumes: {data: {driver_opts: {type: nfs, o: addr=10.0.0.9, device: ':/data'}}}\n";
    form_cluster_of(2);
    compose("app", file, "db", "n1");
    succeeds(N1, DEPLOY);
    programs_on_change = has_one_writer;
    compose("app", file, "postgres", "n2");
    succeeds(N1, DEPLOY " --prune");
    expect(next_running("db", NULL)->machine == N2);
}

STAGED_RUN(dangers_a_service_can_be_renamed_together_with_what_needs_it)
{
    static const char file[] =
        "services:\n"
        "  %s: {image: db, environment: {SERVICE: db, DOES: serve-deaf}, volumes: ['data:/data']}\n"
        "  web: {image: web, environment: {SERVICE: web, DB: %s}, depends_on: [%s]}\n"
        "volumes: {data: {}}\n";
    begin_by_hand(str_printf(file, "db", "db", "db"));
    programs_on_change = has_one_writer;
    compose("app", file, "postgres", "postgres", "postgres");
    succeeds(N1, DEPLOY " --prune --timeout 40s");
    expect(serving("db") == 1 && serving("web") == 1);
}

STAGED_RUN(dangers_two_writers_in_one_file_are_asked_for)
{
    begin_by_hand(DATABASE("db", "data", ""));
    compose("app", DATABASE("db", "data", "}, tool: {image: tool, volumes: ['data:/data']"));
    succeeds(N1, DEPLOY " --strict --service tool");
}

STAGED_RUN(dangers_a_partial_deploy_cannot_take_a_volume_from_another_service)
{
    static const char file[] =
        "services: {a: {image: a, environment: {SERVICE: db}, volumes: [%s]},"
        " b: {image: b, volumes: [%s]}}\nvolumes: {data: {}, other: {}}\n";
    begin_by_hand(str_printf(file, "'data:/data'", ""));
    compose("app", file, "'other:/data'", "'data:/data'");
    static const char *const options[] = {"", " --yes --prune", " --strict"};
    for (size_t i = 0; i < ARRAY_SIZE(options); i++)
        expect(lines(exits(2, N1, DEPLOY " --service b%s", options[i]),
                     "app.b would write to volume app_data while app.a .* deploy both"));
    expect(serving("db") == 1);
    succeeds(N1, DEPLOY " --service a");
    succeeds(N1, DEPLOY " --service b --strict");
}

STAGED_RUN(no_deps_leaves_a_changed_dependency_as_it_is)
{
    static const char file[] =
        "services: {My_DB: {image: db, environment: {SERVICE: db, RELEASE: %d}},"
        " cache: {image: cache}, web: {image: web, environment: {SERVICE: web, RELEASE: %d},"
        " depends_on: {My_DB: {condition: service_started},"
        " cache: {condition: service_started, required: false}}}}\n";
    form_cluster_of(1);
    compose("app", file, 1, 1);
    expect(lines(exits(2, N1, DEPLOY " --no-deps"), "requires --service"));
    expect(lines(exits(2, N1, DEPLOY " --service web --no-deps"), "which is not in the stack"));
    succeeds(N1, DEPLOY);
    compose("app", file, 2, 2);
    succeeds(N1, DEPLOY " --service web --no-deps --prune");
    expect(next_running("web", NULL)->does.release == 2);
    expect(next_running("db", NULL)->does.release == 1);
    compose("app", file, 1, 2);
    succeeds(N1, "plan --exit-code -f app/compose.yaml");
}

STAGED_RUN(dangers_git_removes_a_writer_whose_profile_is_off_once_that_is_accepted)
{
    begin_from_git(DATABASE("db", "data", ""), " --prune");
    programs_on_change = has_one_writer;
    push(DATABASE("pg", "data", "}, db: {image: db, profiles: [old], volumes: ['data:/data']"));
    expect_held("would write to volume app_data");
    succeeds(N1, "git sync --force app");
    expect(serving("db") == 1 && lines(succeeds(N1, "ls"), "^app.db ") == 0);
}

STAGED_RUN(dangers_a_database_that_starts_first_has_two_writers)
{
    static const char file[] =
        "services: {db: {image: mysql, volumes: ['data:/var/lib/mysql']%s}}\n"
        "volumes: {data: {}}\n";
    begin_by_hand(str_printf(file, ""));
    compose("app", file, ", deploy: {update_config: {order: start-first}}");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "up to 2 mysql servers"));
}

STAGED_RUN(dangers_git_holds_a_renamed_service_and_then_replaces_the_old_one)
{
    begin_from_git(DATABASE("db", "data", ", ports: ['5432:5432']"), "");
    programs_on_change = has_one_writer;
    push(DATABASE("postgres", "data", ", ports: ['5432:5432']"));
    expect_held("would write to volume app_data");
    expect(lines(succeeds(N1, "ls"), "^app.postgres ") == 0);
    succeeds(N1, "git sync --force app");
    expect(serving("db") == 1 && lines(succeeds(N1, "ls"), "^app.db ") == 0);
    succeeds(N1, "status");
}

STAGED_RUN(dangers_the_port_of_a_renamed_service_names_the_way_out)
{
    begin_by_hand("services: {web: {image: web, ports: ['8005:80']}}");
    compose("app", "services: {www: {image: web, ports: ['8005:80']}}");
    expect(lines(exits(4, N1, DEPLOY), "published by app.web.*--prune"));
}

/* --- data ------------------------------------------------------------------------------------- */

STAGED_RUN(dangers_other_storage_is_a_warning_for_a_script_unless_it_is_strict)
{
    begin_by_hand(DATABASE("db", "data", ""));
    compose("app", DATABASE("db", "other", ""));
    expect(lines(succeeds(N1, "plan --json -f app/compose.yaml"), "storage_changed") == 1);
    exits(DANGEROUS, N1, DEPLOY " --strict --dry-run");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "instead of volume app_data") == 1);
    expect(lines(succeeds(N1, "volume ls"), "app_other") == 0);
    expect(lines(succeeds(N1, DEPLOY), "instead of volume app_data") == 1);
}

STAGED_RUN(dangers_a_volume_that_gets_another_name_while_its_stack_is_removed_is_a_warning)
{
    static const char file[] = "services: {db: {image: db, volumes: ['data:/data']}}\n"
                               "volumes: {data: {name: %s}}\n";
    begin_by_hand(str_printf(file, "pgdata"));
    succeeds(N1, "rm app");
    compose("app", file, "postgres");
    expect(lines(succeeds(N1, DEPLOY " --strict"), "no service mounts volume pgdata") == 1);
}

STAGED_RUN(dangers_git_holds_a_service_that_is_renamed_with_its_volume)
{
    begin_from_git(DATABASE("db", "data", ""), " --prune");
    push(DATABASE("postgres", "other", ""));
    expect_held("no service mounts volume app_data");
    push(DATABASE("db", "data", ", user: '5'"));
    succeeds(N1, "git sync app");
    succeeds(N1, "status");
}

STAGED_RUN(dangers_accepting_a_held_commit_does_not_accept_a_newer_one)
{
    begin_from_git(DATABASE("db", "data", ""), "");
    push(DATABASE("db", "other", ""));
    expect_held("instead of volume app_data");
    push(DATABASE("db", "third", ""));
    exits(1, N1, "git sync --force app");
    succeeds(N1, "git sync --force app");
    expect(lines(succeeds(N1, "git ls"), "^  .*gets volume app_third instead"));
}

STAGED_RUN(dangers_a_commit_can_say_that_it_is_meant)
{
    begin_from_git(DATABASE("db", "data", ", command: ['${PW}']"), " -e PW=secret");
    push(DATABASE("db", "other",
                  ", command: ['${PW}']") "--- MESSAGE\nWherry-Accept: dangerously\n");
    expect_held("instead of volume app_data");
    push(DATABASE("db", "other", ", command: ['${PW}']") "--- MESSAGE\nwherry-accept: dangerous\n");
    succeeds(N1, "git sync app");
    expect(lines(succeeds(N1, "git ls"), "^  .*gets volume app_other instead"));
    expect(lines(exits(1, N1, "git set app -e OTHER=1"), "PW is empty or missing"));
}

STAGED_RUN(dangers_a_new_mount_hides_a_part_of_a_volume)
{
    static const char file[] = "services: {web: {image: 'web:1" WITH_VOLUME "', volumes: "
                               "['data:/data', %s]}}\nvolumes: {data: {}, other: {}}\n";
    begin_by_hand(str_printf(file, ""));
    compose("app", file, "'other:/data/up'");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "instead of volume app_data/up;"));
    compose("app", file, "'other:/cache/up'");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "mount at /cache/up does not get"));
    compose("app", file, "'other:/data/up:ro'");
    succeeds(N1, DEPLOY " --strict");
}

STAGED_RUN(dangers_an_anonymous_volume_is_left_behind_only_once)
{
    begin_by_hand("services: {db: {image: db, volumes: [/data]}}");
    compose("app", "services: {base: {image: db, volumes: [/data]}}");
    expect(
        lines(exits(DANGEROUS, N1, DEPLOY " --strict --prune"), "does not get the data of app.db"));
    compose("app", "services: {db: {image: db}}");
    exits(DANGEROUS, N1, DEPLOY " --strict");
    const char *output = succeeds(N1, DEPLOY);
    expect(lines(output, "no longer has a volume at /data; .* _app.db.1.data-") == 1);
    expect(strstr(output, "no longer has") < strstr(output, " running"));
    expect(lines(succeeds(N1, DEPLOY " --strict"), "no longer has a volume at /data") == 1);
}

STAGED_RUN(dangers_a_renamed_directory_makes_no_second_stack)
{
    begin_by_hand(DATABASE("db", "data", ""));
    expect(rename(machine_path(N1, "/root/app"), machine_path(N1, "/root/moved")) == 0);
    expect(lines(exits(4, N1, "deploy -f moved/compose.yaml"), "'wherry deploy --adopt app'"));
    succeeds(N1, "deploy -f moved/compose.yaml --adopt app");
    exits(4, N1, "deploy -f moved/compose.yaml");
    succeeds(N1, "deploy -f moved/compose.yaml second");
}

/* --- settings and files ----------------------------------------------------------------------- */

STAGED_RUN(dangers_git_holds_a_takeover_without_the_ignored_variables)
{
    form_cluster_of(1);
    compose("app", CACHE);
    write_file(".env", "PW=secret\n");
    succeeds(N1, DEPLOY);
    push(CACHE);
    exits(1, N1, "git add --adopt app https://git.test/app");
    expect_held("PW is empty or missing");
    succeeds(N1, "git set app -e PW=secret");
    expect(lines(exits(1, N1, "git set app -e OPTIONAL=me"), "PW is empty or missing"));
}

STAGED_RUN(dangers_a_plan_and_the_history_name_variables_without_their_values)
{
    begin_by_hand("services: {web: {image: web, environment: {A: kept, B: early, C: gone}}}");
    compose("app", "services: {web: {image: web, environment: {A: kept, B: late, D: added}}}");
    const char *plan = succeeds(N1, "plan -f app/compose.yaml");
    expect(lines(plan, "^update .* environment .B, D, C.$") &&
           !lines(plan, "early|late|gone|added"));
    succeeds(N1, DEPLOY " --strict");
    expect(lines(succeeds(N1, "history app.web"), "environment .B, D, C."));
}

STAGED_RUN(dangers_a_variable_that_never_had_a_value_holds_nothing)
{
    begin_from_git(CACHE, "");
    push(CACHE "x-note: 1\nvolumes: {}\n");
    succeeds(N1, "git set app -e OPTIONAL=me");
    expect(lines(succeeds(N1, "git ls"), "^  .*'PW' is not set"));
    expect(lines(succeeds(N1, "status"), "its last deploy warned: .*'PW' is not set"));
}

STAGED_RUN(dangers_an_optional_env_file_that_is_gone_is_a_lost_setting)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web, env_file: [{path: web.env, required: false}]}}");
    write_file("web.env", "PW=secret\n");
    succeeds(N1, DEPLOY);
    expect(remove(machine_path(N1, "/root/app/web.env")) == 0);
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "web.env is empty or missing"));
}

STAGED_RUN(dangers_git_holds_a_takeover_without_an_ignored_file)
{
    static const char file[] = "services: {web: {image: web, volumes: ['./config.php:/c.php:ro']}}";
    form_cluster_of(1);
    compose("app", file);
    write_file("config.php", "settings");
    succeeds(N1, DEPLOY);
    push(file);
    exits(1, N1, "git add --adopt app https://git.test/app");
    expect_held("config.php no longer exists");
}

STAGED_RUN(dangers_a_mount_that_changes_to_a_missing_file_is_a_lost_file)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web, volumes: ['./a.conf:/web.conf:ro']}}");
    write_file("a.conf", "settings");
    succeeds(N1, DEPLOY);
    compose("app", "services: {web: {image: web, volumes: ['./b.conf:/web.conf:ro']}}");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "b.conf does not exist locally"));
}

/* --- protection ------------------------------------------------------------------------------- */

STAGED_RUN(dangers_a_rollback_says_that_a_site_loses_its_protection)
{
    begin_by_hand(SITE("", ""));
    compose("app", SITE(ALLOW, ""));
    succeeds(N1, DEPLOY " --strict");
    exits(DANGEROUS, N1, "rollback --strict app");
    expect(lines(succeeds(N1, "history app.web"), "rolled back") == 0);
    expect(lines(succeeds(N1, "rollback app.web"), "web.test.* loses its list of allowed") == 1);
}

STAGED_RUN(dangers_a_new_port_bypasses_the_protection_of_a_site)
{
    begin_by_hand(SITE(ALLOW, ""));
    compose("app", SITE(ALLOW, ", ports: ['127.0.0.1:8080:80']"));
    succeeds(N1, DEPLOY " --strict");
    compose("app", SITE(ALLOW, ", ports: ['8080:80']"));
    exits(DANGEROUS, N1, DEPLOY " --strict");
    succeeds(N1, DEPLOY);
    expect(lines(succeeds(N1, DEPLOY " --strict"), "port 8080 of app.web is open to everybody"));
}

STAGED_RUN(dangers_a_first_deploy_warns_of_the_port_of_an_isolated_service)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web, ports: ['8080:80'], networks: [back]}}\n"
                   "networks: {back: {internal: true}}\n");
    expect(lines(succeeds(N1, DEPLOY), "only internal networks, but its port 8080 is open"));
}

STAGED_RUN(dangers_a_change_of_a_network_is_in_the_plan)
{
    static const char file[] = "services: {web: {image: web, ports: ['8080:80'], networks: [%s]}}\n"
                               "networks: {back: {internal: %s}, front: {}}\n";
    begin_by_hand(str_printf(file, "back", "false"));
    compose("app", file, "back", "true");
    const char *plan = exits(2, N1, "plan --exit-code -f app/compose.yaml");
    expect(lines(plan, "^update +app_back .*network: internal$"));
    expect(lines(plan, "only internal networks, but its port 8080 is open"));
    expect(!lines(succeeds(N1, DEPLOY " --strict"), "Nothing to do"));
    succeeds(N1, "plan --exit-code -f app/compose.yaml");
    compose("app", file, "back, front", "true");
    expect(lines(exits(DANGEROUS, N1, DEPLOY " --strict"), "was cut off from outside networks"));
}
