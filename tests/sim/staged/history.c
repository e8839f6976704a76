/* SPDX-License-Identifier: Apache-2.0 */
/* A task's log and the way it ended outlive the task. */
#include "stage.h"

#include "base/fs/file.h"
#include "base/time/clock.h"
#include "tests/sim/system/disk.h"

#include <glob.h>
#include <limits.h>
#include <unistd.h>

#define KEPT_DIR "/var/lib/wherry/stopped"

static int filler_lines;

/* Simulated programs write nothing, so this gives each run a log. */
static void write_log(struct box *box)
{
    cleanup_free char *containers = machine_path(box->machine, "/var/lib/wherry/containers");
    cleanup_free char *dir = str_printf("%s/%s/log", containers, box->id);
    cleanup_free char *path = str_printf("%s/%" PRId64 ".log", dir, box->run);
    cleanup_buf struct buf log = BUF_INIT;
    char time[40];
    clock_format(EPOCH_MS + world->now_ms, time, sizeof(time));
    for (int i = 0; i < filler_lines; i++)
        buf_printf(&log, "%s stdout F %01000d\n", time, i);
    buf_printf(&log, "%s stdout F on n%d\n%s stdout F release %" PRId64 "\n", time,
               box->machine + 1, time, box->does.release);
    expect(file_mkdirs(dir, 0700, NULL) == 0 &&
           file_write_fast(path, log.data, log.len, 0600, NULL) == 0);
}

static void deploy_release(int status, const char *stack, int release, const char *does)
{
    programs_on_start = write_log;
    compose(stack,
            "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: '%s',"
            " EXIT: 7}, deploy: {update_config: {failure_action: rollback},"
            " restart_policy: {condition: none}}}}",
            release, does);
    exits(status, N1, "deploy -f %s/compose.yaml", stack);
    pass_time(3000);
}

static void reboot_machine(int machine)
{
    machine_cut_power(machine);
    machine_start(machine);
    pass_time(15000);
}

/* The @file of the first earlier task on N1, or NULL if there is none. */
static const char *kept_file(const char *file)
{
    static char path[PATH_MAX];
    cleanup_free char *dir = machine_path(N1, KEPT_DIR);
    cleanup_free char *pattern = str_printf("%s/t*/%s", dir, file);
    glob_t found;
    if (glob(pattern, 0, NULL, &found) != 0)
        return NULL;
    str_fill(path, sizeof(path), found.gl_pathv[0]);
    globfree(&found);
    return path;
}

STAGED_RUN(history_has_the_log_of_a_release_that_was_rolled_back)
{
    form_cluster_of(3);
    deploy_release(0, "app", 1, "");
    pass_time(120000);
    deploy_release(0, "app", 2, "");
    pass_time(30000); /* until its rollout is no longer monitored */
    deploy_release(1, "app", 3, "fail");
    within(60, serving("web") == 1);
    deploy_release(0, "app", 4, "");
    const char *log = succeeds(N2, "logs app.web");
    expect(lines(log, "release [134]") == 3 && strstr(log, "release 1") < strstr(log, "release 3"));
    expect(lines(succeeds(N2, "logs --no-history app.web"), "release") == 1);
    expect(str_equal(succeeds(N2, "logs --tail 1 app.web.1"), "release 4\n"));
    expect(lines(succeeds(N2, "logs --tail 5 app.web.1"), ".") == 5);
    log = succeeds(N2, "logs --since 100s app");
    expect(!strstr(log, "release 1") && strstr(log, "release 3"));
    expect(lines(succeeds(N3, "ps -a"), "^app.web.1 +n. +failed .* 3 +exited with code 7") == 1);
    expect(lines(succeeds(N3, "ps"), "^app.web.1") == 1);
}

static void fail_in_second_slot(struct box *box)
{
    box->does.fails = box->does.release > 1 && box->slot == 2;
    box->does.release = box->does.release * 10 + box->slot;
    write_log(box);
}

STAGED_RUN(a_deploy_that_is_rolled_back_shows_the_log_of_the_task_that_failed)
{
    form_cluster_of(3);
    programs_on_start = fail_in_second_slot;
    for (int release = 1; release <= 7; release++) {
        compose("app",
                "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d}, deploy:"
                " {replicas: 3, update_config: {failure_action: rollback, parallelism: 3},"
                " restart_policy: {condition: %s}}}}",
                release, release % 2 ? "any" : "none");
        const char *output = exits(release > 1, release % 3, "deploy -f app/compose.yaml");
        expect(release == 1 || lines(output, "app.web [|] release %d2$", release) == 1);
        pass_time(30000);
    }
}

STAGED_RUN(history_shows_the_attempt_of_a_job_on_a_node_that_was_down)
{
    form_cluster_of(3);
    programs_on_start = write_log;
    compose("app",
            "services: {job: {image: job, deploy: {mode: replicated-job}, x-wherry: {history: 1},"
            " environment: {SERVICE: job, DOES: once, STARTS_MS: 15000}}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(20, running("job") == 1);
    const int lost = next_running("job", NULL)->machine, other = lost == N1 ? N2 : N1;
    machine_cut_power(lost);
    pass_time(90000);
    const char *runs = succeeds(other, "job runs app.job");
    expect(lines(runs, "^1 +app.job.1 +1 +n%d +lost", lost + 1) == 1);
    expect(lines(runs, "earlier tasks on n%d are not shown", lost + 1) == 1);
    machine_start(lost);
    pass_time(30000);
    runs = succeeds(other, "job runs app.job");
    expect(lines(runs, "^1 +app.job.1 +1 +n%d +ended .*rebooted", lost + 1) == 1);
    expect(lines(runs, "^1 +app.job.1 +2 +n. +complete") == 1);
    expect(lines(succeeds(other, "logs app.job"), "on n") == 2);
    succeeds(other, "job run app.job");
    pass_time(3000);
    expect(lines(succeeds(other, "logs app.job"), "on n") == 1);
}

STAGED_RUN(history_has_a_task_that_was_forgotten_while_its_node_was_down)
{
    form_cluster_of(3);
    succeeds(N1, "node drain n1");
    deploy_release(1, "app", 1, "fail");
    const int lost = succeeds(N1, "ps --format {node} app.web")[1] - '1';
    disk_store_all(lost); /* logs are not synced */
    machine_cut_power(lost);
    pass_time(30000);
    deploy_release(0, "app", 2, "");
    machine_start(lost);
    pass_time(30000);
    expect(strstr(transcript(), "no longer belongs to a task"));
    expect(strstr(succeeds(N1, "logs app.web"), "release 1"));
}

STAGED_RUN(history_survives_a_lost_record_but_not_its_service)
{
    form_cluster_of(1);
    deploy_release(0, "app", 1, "");
    succeeds(N1, "stop app.web");
    pass_time(35000); /* the history is not synced, so the disk must write it back */
    reboot_machine(N1);
    expect(str_equal(succeeds(N1, "ps -a --format {revision} app"), "1\n"));
    expect(kept_file("task") && unlink(kept_file("task")) == 0); /* as release 0.10.0 left it */
    reboot_machine(N1);
    expect(strstr(succeeds(N1, "logs app.web"), "release 1"));
    succeeds(N1, "rm app");
    deploy_release(0, "app", 2, "");
    expect(!strstr(succeeds(N1, "logs app.web"), "release 1") && !kept_file("."));
}

STAGED_RUN(history_keeps_to_its_budget_and_gives_way_on_a_full_disk)
{
    form_cluster_of(1);
    deploy_release(0, "quiet", 1, "");
    deploy_release(0, "quiet", 2, "");
    succeeds(N1, "cluster set log_history=4m");
    filler_lines = 1500;
    for (int release = 1; release <= 4; release++)
        deploy_release(0, "loud", release, "");
    expect(str_equal(succeeds(N1, "ps -a --format {revision} loud"), "4\n3\n2\n"));
    world->machines[N1].disk_full = true;
    pass_time(15000);
    world->machines[N1].disk_full = false;
    pass_time(5000);
    expect(str_equal(succeeds(N1, "ps -a --format {revision} loud"), "4\n3\n"));
    expect(strstr(succeeds(N1, "logs quiet"), "release 1"));
    succeeds(N1, "stop quiet.web");
    exits(2, N1, "cluster set log_history=much");
    succeeds(N1, "cluster set log_history=off");
    pass_time(3000);
    expect(str_equal(succeeds(N1, "ps -a --format {revision}"), "4\n2\n"));
}
