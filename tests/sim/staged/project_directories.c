/* SPDX-License-Identifier: Apache-2.0 */
/* A writable directory beside the Compose file, in restores of the cluster and in deploys that
 * change its files. The guarantees check the rows of shop.db at each of its starts. */
#include "stage.h"

#include "base/fs/file.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>

#define RESTORE   "restore --from /server/backups --key-file /server/key --start"
#define DEPLOY    "deploy -f app/compose.yaml"
#define DIRECTORY "/root/app/db"
#define VOLUME    DATA_DIR "/volumes/app_dir.db"

static void put(const char *path, const char *text)
{
    expect(file_write(machine_path(N1, path), text, strlen(text), 0644, NULL) == 0);
}

static const char *content(const char *path)
{
    struct buf found = BUF_INIT;
    file_read(machine_path(N1, path), ROWS_MAX, &found, NULL);
    return str_or_empty(found.data);
}

/* --- restores of the cluster ------------------------------------------------------------------ */

static void deploy_in_place(void)
{
    form_cluster_of(1);
    compose("app", "services: {db: {image: db, environment: {SERVICE: shop.db},"
                   " volumes: ['./db:/project']}}");
    succeeds(N1, DEPLOY);
    succeeds(N1, "backup target set /server/backups --schedule off --key-out /server/key");
    pass_time(5000);
}

static void back_up(void)
{
    pass_time(5000);
    data_on_backup_begun();
    succeeds(N1, "backup now");
    data_on_backup_done();
    pass_time(5000);
}

static void lose_state(void)
{
    machine_cut_power(N1);
    machine_lose_state(N1);
    machine_start(N1);
    pass_time(3000);
}

static void expect_directory_in_use(void)
{
    within(60, serving("shop.db") == 1);
    pass_time(5000);
    expect(!lines(succeeds(N1, DEPLOY " --yes"), "locally"));
    expect(str_equal(next_running("shop.db", NULL)->mount.source, DIRECTORY));
}

STAGED_RUN(a_project_directory_that_is_as_it_was_backed_up_is_not_restored)
{
    deploy_in_place();
    succeeds(N1, "node drain --yes n1");
    back_up();
    lose_state();
    const char *summary = succeeds(N1, RESTORE);
    expect_directory_in_use();
    expect(lines(summary, "^app_dir.db .* n1 still has the data"));
    expect(!lines(summary, "become volumes"));
}

STAGED_RUN(a_project_directory_from_before_its_backup_is_restored_in_place)
{
    struct stat then;
    deploy_in_place();
    const char *path = machine_path(N1, DIRECTORY "/rows"), *rows = content(DIRECTORY "/rows");
    expect(stat(path, &then) == 0);
    back_up();
    lose_state();
    /* Only the disk with the project goes back to a snapshot. */
    put(DIRECTORY "/rows", rows);
    expect(utimensat(AT_FDCWD, path, (struct timespec[]){then.st_mtim, then.st_mtim}, 0) == 0);
    data_on_lost_cluster();
    const char *summary = succeeds(N1, RESTORE);
    expect_directory_in_use();
    expect(lines(summary, "kept in volume app_dir.db.replaced-"));
    expect(!lines(summary, "become volumes"));
}

STAGED_RUN(a_project_directory_goes_back_to_a_chosen_time_in_place)
{
    deploy_in_place();
    back_up();
    put(DIRECTORY "/journal", "later");
    lose_state();
    data_on_lost_cluster();
    const char *summary = succeeds(N1, RESTORE " --at 1s");
    expect_directory_in_use();
    expect(lines(summary, "kept in volume app_dir.db.replaced-"));
    expect(!*content(DIRECTORY "/journal"));
}

STAGED_RUN(a_project_directory_that_became_a_volume_is_not_sent_into_it_unasked)
{
    deploy_in_place();
    back_up();
    lose_state();
    file_remove_tree(machine_path(N1, DIRECTORY), NULL);
    data_on_lost_cluster();
    expect(lines(succeeds(N1, RESTORE " --at 1s"), "become volumes: app_dir.db"));
    file_mkdirs(machine_path(N1, DIRECTORY), 0755, NULL);
    put(DIRECTORY "/journal", "stale");
    expect(lines(wherry(N1, DEPLOY)->output, "may be outdated"));
    expect(!*content(VOLUME "/journal"));
    succeeds(N1, DEPLOY " --yes");
    expect(*content(VOLUME "/journal"));
}

/* --- files that both a program and a deploy have changed -------------------------------------- */

static const char *from_laptop;
static const char *theirs;
static const char *other_services = "";

/* The writer ignores its stop signal, and writes until it is killed. */
static void deploy_from_laptop(const char *keys)
{
    form_cluster_of(1);
    from_laptop = str_printf("-H 10.0.0.1 --token %s " DEPLOY,
                             must_succeed(user_command_run(N1, "token create -q")));
    compose("app",
            "services: {db: {image: db, environment: {SERVICE: writer, DOES: deaf},"
            " volumes: ['./db:/db'], %s}, %s}",
            keys, other_services);
    file_mkdirs(machine_path(N1, DIRECTORY), 0755, NULL);
    put(DIRECTORY "/settings", "first");
    succeeds(N1, "%s", from_laptop);
}

static void change_both(void)
{
    put(VOLUME "/settings", "theirs");
    put(DIRECTORY "/settings", "ours");
}

/* Write as the writer does for as long as its present run lasts, or for @ms. */
static void write_for(int64_t ms)
{
    const struct box *b = next_running("writer", NULL);
    const int64_t started_ms = b->started_ms, end_ms = world->now_ms + ms;
    while (next_running("writer", NULL) == b && b->started_ms == started_ms &&
           world->now_ms < end_ms) {
        expect(!*content(VOLUME "/settings.kept-1"));
        theirs = str_printf("theirs at %" PRId64, world->now_ms);
        put(VOLUME "/settings", theirs);
        pass_time(100);
    }
}

static void expect_both_versions(void)
{
    expect(str_equal(content(VOLUME "/settings"), "ours"));
    expect(str_equal(content(VOLUME "/settings.kept-1"), theirs));
    expect(!*content(VOLUME "/settings.kept-2"));
}

static void deploy_over_writer(const char *keys)
{
    deploy_from_laptop(keys);
    change_both();
    struct user_command *deploy = wherry_start(N1, "%s --yes", from_laptop);
    write_for(8000);
    expect(deploy->process);
    write_for(60000);
    const struct user_command *ended = wherry_await(deploy);
    expect(ended->status == 0 && lines(ended->output, "write to ./db would restart"));
    expect_both_versions();
    expect(serving("writer") == 1);
}

STAGED_RUN(a_project_file_is_set_aside_only_after_its_writer_has_stopped)
{
    other_services = "web: {image: web, environment: {SERVICE: reader}, volumes: ['./db:/db:ro']}";
    deploy_over_writer("");
    expect(serving("reader") == 1);
}

STAGED_RUN(a_project_file_of_a_global_service_is_set_aside_after_it_has_stopped)
{
    deploy_over_writer("deploy: {mode: global}");
}

STAGED_RUN(a_project_file_of_a_service_that_reloads_is_set_aside_after_it_has_stopped)
{
    deploy_over_writer("x-wherry: {on-change: signal HUP}");
}

STAGED_RUN(a_project_file_without_a_conflict_is_replaced_while_its_service_runs)
{
    deploy_from_laptop("x-wherry: {on-change: signal HUP}");
    const int64_t started_ms = next_running("writer", NULL)->started_ms;
    put(VOLUME "/other", "theirs");
    put(DIRECTORY "/settings", "ours");
    succeeds(N1, "%s", from_laptop);
    expect(str_equal(content(VOLUME "/settings"), "ours"));
    pass_time(20000);
    expect(next_running("writer", NULL)->started_ms == started_ms);
}

STAGED_RUN(a_project_file_is_set_aside_although_the_daemon_restarts_during_the_stop)
{
    deploy_from_laptop("restart: 'no'");
    change_both();
    succeeds(N1, "%s --yes --detach", from_laptop);
    write_for(5000);
    daemon_signal(N1, SIGKILL);
    write_for(1000);
    daemon_start(N1);
    write_for(60000);
    within(90, str_equal(content(VOLUME "/settings"), "ours") && serving("writer") == 1);
    expect_both_versions();
}

STAGED_RUN(a_project_file_that_cannot_be_set_aside_fails_the_deploy_and_its_writer_runs_again)
{
    deploy_from_laptop("restart: 'no'");
    change_both();
    for (int i = 1; i <= 1000; i++)
        put(str_printf(VOLUME "/settings.kept-%d", i), "");
    struct user_command *deploy = wherry_start(N1, "%s --yes", from_laptop);
    const int64_t started_ms = next_running("writer", NULL)->started_ms;
    within(30, serving("writer") == 1 && next_running("writer", NULL)->started_ms > started_ms);
    const struct user_command *ended = wherry_await(deploy);
    expect(ended->status != 0 && lines(ended->output, "too many saved versions"));
    expect(str_equal(content(VOLUME "/settings"), "theirs"));

    file_remove_tree(machine_path(N1, VOLUME "/settings.kept-1"), NULL);
    within(600, str_equal(content(VOLUME "/settings"), "ours") && serving("writer") == 1);
}
