/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A deploy ends when its work is done, for every kind of service: the first deploy, one that
 * replaces the tasks, one that changes nothing, and one that changes only a limit.
 */
#include "stage.h"

#include <jansson.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define DEPLOY "deploy --timeout 2m -f app/compose.yaml app"

enum {
    KINDS_MAX = 32,
    ANSWER_BYTES = 16384,
};

struct kind {
    const char *name;
    enum {
        RUNS,  /* on every change */
        WAITS, /* for a command or its schedule */
    } on_change;
    enum {
        STAYS,
        EXITS
    } program;
    const char *state;   /* a pattern for its state after a deploy */
    const char *command; /* for after the first deploy, or NULL */
    const char *text;    /* Compose keys, or a manifest up to the spec of its pod */
};

#define JOB    "deploy: {mode: replicated-job}"
#define YEARLY JOB ", x-wherry: {schedule: '@every 8760h'}"

static const struct kind services[] = {
    {"replicated", RUNS, STAYS, "running", NULL,
     "deploy: {replicas: 2, update_config: {parallelism: 2, monitor: 1ms}}"},
    {"overlapping", RUNS, STAYS, "running", NULL,
     "deploy: {update_config: {order: start-first, monitor: 1ms}}"},
    {"global", RUNS, STAYS, "running", NULL, "deploy: {mode: global}"},
    {"single", RUNS, STAYS, "running", NULL, "x-wherry: {single: true}"},
    {"stateful", RUNS, STAYS, "running", NULL, "x-wherry: {stateful: true}"},
    {"sleeping", RUNS, STAYS, "running", NULL, "x-wherry: {sleep: 100ms}, expose: [80]"},
    {"autoscaled", RUNS, STAYS, "running", NULL,
     "x-wherry: {autoscale: {max: 2, cpu: 90}}, cpus: 1"},
    {"init", RUNS, STAYS, "running", NULL, "pre_start: [{command: ['true']}]"},
    {"sidecar", RUNS, STAYS, "running", NULL,
     "x-wherry: {sidecar: true}, network_mode: 'service:init'"},
    {"zero", WAITS, STAYS, "running", NULL, "deploy: {replicas: 0}"},
    {"stopped", WAITS, STAYS, "stopped", "stop", "labels: {}"},
    {"one-shot", RUNS, EXITS, "running", NULL, "restart: 'no'"},
    {"job", RUNS, EXITS, "complete", NULL, JOB},
    {"global-job", RUNS, EXITS, "complete", NULL, "deploy: {mode: global-job}"},
    {"rerun-job", RUNS, EXITS, "complete", "job run", JOB},
    {"stopped-job", WAITS, EXITS, "stopped", "stop", JOB},
    {"never-run", WAITS, EXITS, "scheduled", NULL, YEARLY},
    {"has-run", WAITS, EXITS, "scheduled", "job run", YEARLY},
    {"in-progress", WAITS, STAYS, "[a-z]*ing", "job run -d", YEARLY},
    {"dependent", RUNS, STAYS, "running", NULL,
     "depends_on: {job: &done {condition: service_completed_successfully}, one-shot: *done}"},
    {0},
};

#define MANIFEST(api, kind) "apiVersion: " api "\nkind: " kind "\nspec:"
#define CONTROLLER(kind)                                                                           \
    MANIFEST("apps/v1", kind)                                                                      \
    "\n selector: {matchLabels: {app: " kind "}}"                                                  \
    "\n template:\n  metadata: {labels: {app: " kind "}}\n  spec:"
#define ONCE           "\n   template:\n    spec:\n     restartPolicy: Never"
#define CRON_JOB(keys) MANIFEST("batch/v1", "CronJob") keys "\n jobTemplate:\n  spec:" ONCE

static const struct kind manifests[] = {
    {"deployment", RUNS, STAYS, "running", NULL, CONTROLLER("Deployment")},
    {"replicaset", RUNS, STAYS, "running", NULL, CONTROLLER("ReplicaSet")},
    {"statefulset", RUNS, STAYS, "running", NULL, CONTROLLER("StatefulSet")},
    {"daemonset", RUNS, STAYS, "running", NULL, CONTROLLER("DaemonSet")},
    {"pod", RUNS, STAYS, "running", NULL, MANIFEST("v1", "Pod")},
    {"job", RUNS, EXITS, "complete", NULL, MANIFEST("batch/v1", "Job") ONCE},
    {"cronjob", WAITS, EXITS, "scheduled", "job run", CRON_JOB("\n schedule: '0 3 29 2 *'")},
    {"suspended", WAITS, EXITS, "scheduled", "job run",
     CRON_JOB("\n schedule: '0 3 * * *'\n suspend: true")},
    {0},
};

static const struct kind *kinds; /* one of those tables */
static int release, limit_mib;
static int64_t release_started[KINDS_MAX];

static void print_service(struct buf *file, const struct kind *kind)
{
    buf_printf(file,
               "%s  %s: {image: program, pull_policy: never, init: true, mem_limit: %dm,"
               " environment: {SERVICE: %s, RELEASE: %d, DOES: '%s'}, %s}\n",
               file->len ? "" : "services:\n", kind->name, limit_mib, kind->name, release,
               kind->program == EXITS ? "once" : "", kind->text);
}

static void print_manifest(struct buf *file, const struct kind *kind)
{
    buf_printf(file,
               "---\nmetadata: {name: %s}\n%s\n"
               "     terminationGracePeriodSeconds: 0\n"
               "     containers:\n"
               "     - name: main\n"
               "       image: program\n"
               "       imagePullPolicy: Never\n"
               "       resources: {limits: {memory: %dMi}}\n"
               "       env: [{name: SERVICE, value: %s}, {name: RELEASE, value: '%d'},"
               " {name: DOES, value: '%s'}]\n",
               kind->name, kind->text, limit_mib, kind->name, release,
               kind->program == EXITS ? "once" : "");
}

static void note_release(struct box *box)
{
    for (const struct kind *kind = kinds; kind->name; kind++)
        if (str_equal(kind->name, box->does.service))
            release_started[kind - kinds] = box->does.release;
}

/* The list is taken right after the deploy, so it waits for nothing that the deploy should have. */
static void deploy_all(void)
{
    cleanup_buf struct buf file = BUF_INIT;
    for (const struct kind *kind = kinds; kind->name; kind++)
        (kinds == services ? print_service : print_manifest)(&file, kind);
    compose("app", "%s", file.data);
    succeeds(N1, DEPLOY);

    const char *list = succeeds(N1, "ls --format '{name} {state} {updated}/{replicas}' app");
    for (const struct kind *kind = kinds; kind->name; kind++) {
        if (release == 1 && kind->command)
            continue; /* Its state comes from that command. */
        if (!lines(list, "^app.%s %s %s", kind->name, kind->state,
                   kind->on_change == RUNS ? "(0/0|1/1|2/2)$" : ""))
            stage_fail("app.%s is not %s, or not updated", kind->name, kind->state);
        if (kind->on_change == RUNS && release_started[kind - kinds] != release)
            stage_fail("release %d of app.%s has not run", release, kind->name);
    }
}

static void deploy_in_every_way(const struct kind *table)
{
    kinds = table;
    programs_on_start = note_release;
    form_cluster_of(1);
    succeeds(N1, "image pull program");
    release = 1;
    limit_mib = 64;
    deploy_all();
    for (const struct kind *kind = kinds; kind->name; kind++)
        if (kind->command)
            succeeds(N1, "%s app.%s", kind->command, kind->name);

    release = 2;
    deploy_all();

    const char *ids = succeeds(N1, "ps -f desired=run --format {id} app");
    deploy_all();
    expect(*ids && str_equal(succeeds(N1, "ps -f desired=run --format {id} app"), ids));

    limit_mib = 80;
    deploy_all();
}

/* The simulation's "docker" command prints only the start of an answer. */
static json_t *docker_get(const char *path)
{
    static char answer[ANSWER_BYTES];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    cleanup_free char *socket_path = machine_path(N1, RUN_DIR "/docker.sock");
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    check(str_fill(address.sun_path, sizeof(address.sun_path), socket_path));
    expect(connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0);
    check(dprintf(fd, "GET %s HTTP/1.1\r\nHost: docker\r\nConnection: close\r\n\r\n", path) > 0);
    world->processes[N1].poked = true;
    within(10, read(fd, answer, sizeof(answer) - 1) > 0);
    const char *body = strstr(answer, "\r\n\r\n");
    expect(body && str_starts(answer, "HTTP/1.1 200"));
    return json_loads(body, 0, NULL);
}

STAGED_RUN(a_deploy_of_a_compose_file_ends_when_its_work_is_done)
{
    deploy_in_every_way(services);

    /* The new limit has not run the job again, and the task of its last run is up to date. */
    const char *job = succeeds(N1, "job ls --json app.job");
    expect(lines(job, "\"number\": 2,") && !lines(job, "\"number\": 3,"));
    json_t *tasks =
        docker_get("/tasks?filters={\"service\":[\"app_job\"],\"_up-to-date\":[\"true\"]}");
    int run;
    expect(json_unpack(tasks, "[{s:{s:i}}!]", "JobIteration", "Index", &run) == 0 && run == 2);
    json_decref(tasks);
}

STAGED_RUN(a_deploy_of_manifests_ends_when_its_work_is_done)
{
    deploy_in_every_way(manifests);
}

/* --- runs that did not succeed ---------------------------------------------------------------- */

static void deploy_job(int status, const char *does, const char *pattern)
{
    compose("app",
            "services: {job: {image: program, network_mode: none, volumes: ['data:/data'],"
            " environment: {DOES: '%s', EXIT: 3},"
            " deploy: {mode: replicated-job, restart_policy: {condition: none}}}}\n"
            "volumes: {data: {}}",
            does);
    expect(lines(exits(status, N1, DEPLOY), "%s", pattern));
}

static void succeed_this_time(struct box *box)
{
    box->does.fails = false;
}

static void never_end(struct box *box)
{
    box->does.runs_once = false;
}

STAGED_RUN(a_failed_run_fails_deploys_until_a_later_one_succeeds)
{
    form_cluster_of(1);
    deploy_job(1, "once fail", "exited with code 3");
    programs_on_start = succeed_this_time;
    succeeds(N1, "job run app.job");
    succeeds(N1, DEPLOY);
    expect(str_equal(succeeds(N1, "why app"), "No problems found.\n"));
}

STAGED_RUN(a_canceled_run_fails_a_deploy_instead_of_blocking_it)
{
    form_cluster_of(1);
    deploy_job(0, "once", "complete");
    programs_on_start = never_end;
    succeeds(N1, "job run -d app.job");
    succeeds(N1, "job stop app.job");
    expect(lines(exits(1, N1, DEPLOY), "its run was canceled"));
    expect(lines(wherry(N1, "why app")->output, "wherry job run app.job"));
}
