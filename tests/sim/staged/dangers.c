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
