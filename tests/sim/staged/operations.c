/* SPDX-License-Identifier: Apache-2.0 */
/* Moves and restores of volumes. The guarantees check the rows of shop.db at each of its starts. */
#include "stage.h"

#include "base/fs/file.h"
#include "runtime/container/container.h"

#include <glob.h>
#include <signal.h>

#define DATABASE                                                                                   \
    "db: {image: db, stop_grace_period: 500ms, environment: {SERVICE: shop.db, DOES: deaf},"

static void deploy_database(const char *more_keys, const char *more_services)
{
    form_cluster_of(3);
    compose("app",
            "services: {" DATABASE " volumes: ['data:/named', 'logs:/logs'], %s}, %s}\n"
            "volumes: {data: {}, logs: {}}",
            more_keys, more_services);
    succeeds(N1, "deploy -f app/compose.yaml");
    pass_time(3000);
}

static int home(void)
{
    return next_running("shop.db", NULL)->machine;
}

static bool is_calm(void)
{
    const struct user_command *status = wherry(N1, "status");
    return status->status == 0 && !lines(status->output, "under way") &&
           lines(status->output, "1 healthy, 1 task running$") &&
           lines(wherry(N1, "ps app")->output, "^app.db") == 1;
}

enum victim {
    CLIENT,
    SOURCE,
    TARGET,
    LEADER,
    VICTIMS,
};

/* In turn, a node loses its daemon, its power or its network, for a moment or for long. */
static void strike(int machine, int round)
{
    for (int other = N1; other <= N3 && round % 3 == 2; other++) {
        wire_cut(machine, other, other != machine);
        wire_cut(other, machine, other != machine);
    }
    if (round % 3 == 0)
        daemon_signal(machine, SIGKILL);
    else if (round % 3 == 1)
        machine_cut_power(machine);
    pass_time(world_below(2) ? 100 : 8000);
    for (int other = N1; other <= N3; other++) {
        wire_cut(machine, other, false);
        wire_cut(other, machine, false);
    }
    machine_start(machine);
}

/* Strike while @command prepares, while the task stops, or just after that. */
static void disturb(const char *command, const char *service, int to, int round)
{
    const struct box *box = next_running(service, NULL);
    const int machines[] = {[SOURCE] = box->machine, [TARGET] = to, [LEADER] = leading_machine(N1)};
    const int victim = round % VICTIMS, phase = round / VICTIMS;
    struct user_command *running = wherry_start(to, "%s", command);
    for (int ms = 0; ms < 10000 && phase > 0 && box->status == CONTAINER_RUNNING &&
                     (phase > 1 || box->stop_due_ms <= world->now_ms);
         ms += 5)
        pass_time(5);
    pass_time(1 + world_below(phase == 0 ? 400 : 120));
    if (victim == CLIENT)
        running->dies_ms = world->now_ms + 1;
    else
        strike(machines[victim], (int)world_below(3));
    wherry_await(running);
    within(90, is_calm() && serving(service) == 1);
}

STAGED_RUN(a_move_keeps_the_service_and_its_data_whoever_fails_in_whichever_phase)
{
    deploy_database("", "");
    for (int round = 0; round < 3 * VICTIMS; round++) {
        const int to = (home() + 1) % 3;
        disturb(str_printf("volume move app_data n%d", to + 1), "shop.db", to, round);
        expect(round % VICTIMS != CLIENT || round == 0 || home() == to);
        pass_time(1000 + world_below(2000));
    }
}

static void disturb_slot_moves(const char *keys, const char *volumes)
{
    form_cluster_of(3);
    compose("app", "services: {" DATABASE " %s}}\nvolumes: {%s}", keys, volumes);
    succeeds(N1, "deploy -f app/compose.yaml");
    pass_time(3000);
    for (int round = 0; round < 3 * VICTIMS; round++) {
        const int to = (home() + 1) % 3;
        disturb(str_printf("move app.db.1 n%d", to + 1), "shop.db", to, round);
        expect(round % VICTIMS != CLIENT || round == 0 || home() == to);
        pass_time(1000 + world_below(2000));
        within(90, is_calm() && serving("shop.db") == 1); /* it may have begun only now */
    }
    expect(!lines(succeeds(N1, "events"), "without its data"));
    for (int machine = N1; machine <= N3; machine++)
        expect(glob(machine_path(machine, DATA_DIR "/volumes/.moves/*"), 0, NULL, &(glob_t){0}) ==
               GLOB_NOMATCH);
}

STAGED_RUN(a_move_of_anonymous_volumes_keeps_their_data_whoever_fails_in_whichever_phase)
{
    disturb_slot_moves("volumes: [/pinned, /logs], x-wherry: {failover: never}", "");
}

STAGED_RUN(a_move_of_a_replica_keeps_its_data_whoever_fails_in_whichever_phase)
{
    disturb_slot_moves("volumes: ['data:/per-replica'], x-wherry: {stateful: true}",
                       "data: {x-wherry: {per-replica: true}}");
}

/* How many volumes on @machine that match @pattern have @text as their rows. */
static int count_volumes(int machine, const char *pattern, const char *text)
{
    glob_t found = {0};
    int n = 0;
    glob(machine_path(machine, str_printf(DATA_DIR "/volumes/%s/rows", pattern)), 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        cleanup_buf struct buf rows = BUF_INIT;
        n += file_read(found.gl_pathv[i], ROWS_MAX, &rows, NULL) == 0 && str_equal(rows.data, text);
    }
    globfree(&found);
    return n;
}

/* Returns the machine of a service whose volume has the rows "saved". */
static int deploy_saved_rows(void)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, stop_grace_period: 500ms, environment: {SERVICE: "
                   "db, DOES: deaf},"
                   " volumes: ['data:/data']}}\nvolumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    const int machine = next_running("db", NULL)->machine;
    file_write_fast(machine_path(machine, DATA_DIR "/volumes/app_data/rows"), "saved", 5, 0644,
                    NULL);
    return machine;
}

/* @restore brings the rows "saved" back. @to is the client's node, which is struck as the target.
 */
static void disturb_restores(const char *restore, int to)
{
    const int machine = next_running("db", NULL)->machine;
    const char *rows = machine_path(machine, DATA_DIR "/volumes/app_data/rows");
    for (int round = 0; round < 3 * VICTIMS; round++) {
        const char *text = str_printf("round %d", round);
        file_write_fast(rows, text, strlen(text), 0644, NULL);
        disturb(restore, "db", to, round);
        expect(count_volumes(machine, "app_data*", text) == 1);
        expect(count_volumes(machine, "app_data", "saved") ||
               (round < VICTIMS && count_volumes(machine, "app_data", text)));
    }
}

STAGED_RUN(a_restore_of_an_archive_keeps_the_old_files_whoever_fails_in_whichever_phase)
{
    const int machine = deploy_saved_rows();
    succeeds(N1, "volume backup app_data /server/data.tar");
    disturb_restores("volume restore --force app_data /server/data.tar", (machine + 1) % 3);
}

STAGED_RUN(a_restore_of_a_backup_keeps_the_old_files_whoever_fails_in_whichever_phase)
{
    const int machine = deploy_saved_rows();
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    succeeds(N1, "backup now");
    disturb_restores("volume restore app_data --at latest", (machine + 1) % 3);
}

STAGED_RUN(a_restore_of_a_snapshot_keeps_the_old_files_whoever_fails_in_whichever_phase)
{
    const int machine = deploy_saved_rows();
    /* The simulated disks have no reflinks, which only the making of a snapshot needs. */
    const char *snapshot = machine_path(machine, DATA_DIR "/volumes/.snapshots/app_data/first");
    expect(file_mkdirs(snapshot, 0755, NULL) == 0);
    file_write_fast(str_printf("%s/rows", snapshot), "saved", 5, 0644, NULL);
    disturb_restores("volume snapshot restore app_data first", (machine + 1) % 3);
}

STAGED_RUN(a_restore_of_old_data_keeps_the_old_files_whoever_fails_in_whichever_phase)
{
    const int machine = deploy_saved_rows();
    succeeds(N1, "volume move app_data n%d", (machine + 1) % 3 + 1);
    disturb_restores(str_printf("volume old restore --node n%d app_data", machine + 1), machine);
    expect(count_volumes(machine, "app_data", "saved") == 1);
}

STAGED_RUN(a_move_back_keeps_the_old_copy_as_old_data)
{
    deploy_database("", "");
    const int from = home(), to = (from + 1) % 3;
    succeeds(N1, "volume move app_data n%d", to + 1);
    succeeds(N1, "volume move app_data n%d", from + 1);
    expect(home() == from);
    expect(lines(succeeds(N1, "volume old ls"), "app_data.replaced-.* n%d ", from + 1) == 1);
}

STAGED_RUN(the_old_home_starts_no_task_when_it_boots_alone_just_after_a_move)
{
    deploy_database("", "");
    const int from = home(), to = (from + 1) % 3;
    const char *arrived = machine_path(to, DATA_DIR "/volumes/app_data/rows");
    wherry_start(to, "volume move app_data n%d", to + 1);
    for (int ms = 0; ms < 10000 && !file_exists(arrived); ms += 2)
        pass_time(2);
    machine_cut_power(from);
    for (int other = N1; other <= N3; other++) {
        wire_cut(from, other, true);
        wire_cut(other, from, true);
    }
    machine_start(from);
    pass_time(60000);
    for (const struct box *box = NULL; (box = next_running("shop.db", box));)
        expect(box->machine == to);
}

static int database_starts;

static void count_starts(struct box *box)
{
    database_starts += str_equal(box->does.service, "shop.db");
}

STAGED_RUN(the_volumes_of_a_service_move_with_one_stop)
{
    deploy_database("", "");
    const int to = (home() + 1) % 3, third = (home() + 2) % 3;
    programs_on_start = count_starts;
    expect(lines(succeeds(N1, "volume move app_logs n%d", to + 1), "^Volume .* is now on") == 2);
    succeeds(N1, "volume move app_data n%d", to + 1);
    expect(home() == to && database_starts == 1);
    succeeds(N1, "volume move app n%d", third + 1);
    expect(home() == third && database_starts == 2);
}

STAGED_RUN(a_move_that_cannot_succeed_stops_nothing)
{
    deploy_database("deploy: {placement: {constraints: [node.hostname != n3]}}", "");
    const int to = home() == N1 ? N2 : N1;
    programs_on_start = count_starts;
    expect(lines(exits(1, N1, "volume move app_data n3"), "app.db.1 could not run on n3"));
    world->registry_away = true;
    expect(
        lines(wherry(N1, "volume move app_data n%d", to + 1)->output, "not moved.*get the image"));
    world->registry_away = false;
    file_mkdirs(machine_path(to, DATA_DIR "/volumes/app_logs/other"), 0755, NULL);
    expect(lines(exits(4, N1, "volume move app_data n%d", to + 1), "app_logs is not empty"));
    expect(database_starts == 0 && serving("shop.db") == 1);
    expect(lines(succeeds(N1, "status"), "its move failed") == 2);
    succeeds(N1, "volume cancel app_logs");
    expect(lines(succeeds(N1, "status"), "its move failed") == 1);
}

STAGED_RUN(a_move_waits_for_a_job_before_it_stops_the_service_and_can_be_canceled)
{
    deploy_database("",
                    "report: {image: job, volumes: ['logs:/logs'], deploy: {mode: replicated-job},"
                    " environment: {SERVICE: report, DOES: once, STARTS_MS: 30000}}");
    const int to = (home() + 1) % 3;
    within(60, running("report") == 0);
    programs_on_start = count_starts;
    succeeds(N1, "job run --detach app.report");
    within(10, running("report") == 1);
    struct user_command *move = wherry_start(N1, "volume move app_data n%d", to + 1);
    within(10, lines(wherry(N1, "status")->output, "waiting for app.report to finish"));
    succeeds(N1, "volume cancel app_data");
    expect(wherry_await(move)->status == 12 && database_starts == 0 && serving("shop.db") == 1);
    succeeds(N1, "volume move app_data n%d", to + 1);
    expect(home() == to && database_starts == 1 && running("report") == 0);
}

#define SLOW_REPORT                                                                                \
    "report: {image: job, volumes: ['logs:/logs'], deploy: {mode: replicated-job},"                \
    " environment: {SERVICE: report, DOES: once, STARTS_MS: 30000}}"

/* The move waits for a job, before its tasks stop. */
static struct user_command *start_slow_move(int to)
{
    within(60, running("report") == 0);
    succeeds(N1, "job run --detach app.report");
    within(10, running("report") == 1);
    struct user_command *move = wherry_start(N1, "volume move app_data n%d", to + 1);
    within(10, lines(wherry(N1, "status")->output, "waiting for app.report to finish"));
    return move;
}

STAGED_RUN(a_move_is_given_up_if_its_service_can_no_longer_run_on_the_new_node)
{
    deploy_database("", SLOW_REPORT);
    const int from = home(), to = (from + 1) % 3;
    struct user_command *move = start_slow_move(to);
    programs_on_start = count_starts;
    succeeds(N1, "node pause n%d", to + 1);
    expect(
        lines(wherry_await(move)->output, "could no longer run on n%d, which is paused", to + 1));
    expect(move->status != 0 && database_starts == 0);
    succeeds(N1, "node activate n%d", to + 1);

    move = start_slow_move(to);
    compose("app",
            "services: {" DATABASE " volumes: ['data:/named', 'logs:/logs'],"
            " deploy: {placement: {constraints: [node.hostname == n%d]}}}, " SLOW_REPORT "}\n"
            "volumes: {data: {}, logs: {}}",
            from + 1);
    succeeds(N1, "deploy --detach -f app/compose.yaml");
    expect(lines(wherry_await(move)->output, "does not meet constraint node.hostname == n%d",
                 from + 1));
    within(60, serving("shop.db") == 1);
    expect(move->status != 0 && home() == from);
}

STAGED_RUN(a_move_leaves_a_manual_stop_as_it_is)
{
    deploy_database("", "");
    const int to = (home() + 1) % 3;
    succeeds(N1, "stop app.db");
    succeeds(N1, "volume move app.db n%d", to + 1);
    expect(lines(succeeds(N1, "status"), "app.db +stopped manually"));
}

STAGED_RUN(a_move_that_loses_its_node_is_not_called_a_restore)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, volumes: ['data:/data'], stop_grace_period: 60s,"
                   " environment: {SERVICE: db, DOES: deaf}}}\nvolumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    const int home = next_running("db", NULL)->machine, other = home == N1 ? N2 : N1;
    struct user_command *move = wherry_start(other, "volume move app_data n%d", other + 1);
    pass_time(5000);
    machine_cut_power(home);
    expect(lines(wherry_await(move)->output, "went down during the move"));
}
