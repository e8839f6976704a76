/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests behave over time as they do in Kubernetes and under Helm. */
#include "stage.h"
#include "tests/sim/system/shutdown.h"

#define DEPLOY "deploy -f app/compose.yaml"
#define READY  "readinessProbe: {exec: {command: [check]}}"

enum {
    CALM_MS = 30000,
    HOOK_MS = 5000,
};

static struct buf file;
static struct buf starts; /* "SERVICE:RELEASE " for each start of a program */
static int early_starts;  /* of a program before the one that it needs serves */

/* A program exits if what it needs does not serve. */
static void note_start(struct box *box)
{
    const bool is_early = *box->does.needs && serving(box->does.needs) == 0;
    buf_printf(&starts, "%s:%" PRId64 " ", box->step ? "init" : box->does.service,
               box->does.release);
    early_starts += is_early;
    box->does.fails |= is_early;
}

/* True if exactly these programs have started since the last call, in this order. */
static bool started(const char *expected)
{
    cleanup_free char *seen = buf_take(&starts);
    if (!str_equal(str_or_empty(seen), expected))
        stage_fail("started: %s, and not: %s", str_or_empty(seen), expected);
    return true;
}

struct program {
    const char *name;
    int release;
    int starts_ms;
    const char *does, *needs;
    const char *keys; /* of its container */
};

static const char *container(struct program p)
{
    return str_printf("{name: %s, image: program, imagePullPolicy: IfNotPresent, env: ["
                      "{name: SERVICE, value: %s}, {name: RELEASE, value: '%d'}, "
                      "{name: STARTS_MS, value: '%d'}, {name: DOES, value: '%s'}, "
                      "{name: NEEDS, value: '%s'}], %s}",
                      p.name, p.name, p.release, p.starts_ms, str_or_empty(p.does),
                      str_or_empty(p.needs), str_or_empty(p.keys));
}

#define CONTAINER(...) container((struct program){.name = __VA_ARGS__})

static void add_pod(const char *kind, const char *name, const char *keys, const char *init,
                    const char *containers)
{
    buf_printf(&file,
               "---\napiVersion: apps/v1\nkind: %s\nmetadata: {name: %s}\n"
               "spec: {template: {spec: {initContainers: [%s], containers: [%s]}}, %s}\n",
               kind, name, init, containers, keys);
}

static void add_job(const char *name, const char *hook, int weight, int retries,
                    const char *containers)
{
    buf_printf(
        &file,
        "---\napiVersion: batch/v1\nkind: Job\nmetadata: {name: %s, annotations: "
        "{helm.sh/hook: '%s', helm.sh/hook-weight: '%d'}}\n"
        "spec: {backoffLimit: %d, template: {spec: {restartPolicy: Never, containers: [%s]}}}\n",
        name, hook, weight, retries, containers);
}

static void write_file(void)
{
    cleanup_free char *text = buf_take(&file);
    programs_on_start = note_start;
    compose("app", "%s", text);
}

static int serving_release(const char *service, int release)
{
    int n = 0;
    for (const struct box *b = next_running(service, NULL); b; b = next_running(service, b))
        n += b->serves && b->does.release == release;
    return n;
}

/* --- patience --------------------------------------------------------------------------------- */

static void add_database(int release, int starts_ms)
{
    add_pod("StatefulSet", "db", "", "", CONTAINER("db", release, starts_ms, .keys = READY));
}

STAGED_RUN(manifests_wait_for_a_slow_database)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        add_database(release, 45000);
        add_pod("Deployment", "web", "replicas: 2", "", CONTAINER("web", release, .needs = "db"));
        write_file();
        early_starts = 0;
        succeeds(N1, DEPLOY);
        expect(early_starts > 0 && serving_release("web", release) == 2);
    }
}

static void write_web(int release, const char *does)
{
    add_pod("Deployment", "web", "replicas: 2, progressDeadlineSeconds: 90", "",
            CONTAINER("web", release, .does = does));
    write_file();
}

STAGED_RUN(manifests_fail_at_their_progress_deadline)
{
    form_cluster_of(1);
    write_web(1, "fail");
    expect(lines(exits(1, N1, DEPLOY), "no progress for 90 s"));
    write_web(2, "");
    succeeds(N1, DEPLOY);
    write_web(3, "fail");
    expect(lines(exits(1, N1, DEPLOY), "paused: no progress for 90 s"));
    expect(serving_release("web", 2) == 2);
}

STAGED_RUN(manifests_retry_a_job_after_growing_delays)
{
    form_cluster_of(1);
    add_database(1, 55000);
    add_job("job", "", 0, 3, CONTAINER("job", 1, .does = "once", .needs = "db"));
    write_file();
    succeeds(N1, DEPLOY);
    expect(early_starts == 3);
}

STAGED_RUN(a_deploy_does_not_give_up_while_another_service_is_starting)
{
    form_cluster_of(1);
    programs_on_start = note_start;
    compose("app", "services:\n"
                   "  db: {image: db, environment: {SERVICE: db, STARTS_MS: 80000},"
                   " healthcheck: {test: [CMD, check], start_period: 2m}}\n"
                   "  web: {image: web, environment: {SERVICE: web, NEEDS: db}}\n");
    succeeds(N1, DEPLOY);
}

/* --- hooks ------------------------------------------------------------------------------------ */

/* The program @failing fails. The hook "backup" never changes. */
static void write_chart(int release, const char *failing)
{
    static const struct {
        const char *name, *hook;
        int weight;
    } hooks[] = {{"prepare", "pre-install", 0},
                 {"migrate", "post-install,pre-upgrade", -1},
                 {"seed", "post-install", 0},
                 {"backup", "pre-upgrade", -2},
                 {"notify", "post-upgrade", 0}};
    for (size_t i = 0; i < ARRAY_SIZE(hooks); i++)
        add_job(hooks[i].name, hooks[i].hook, hooks[i].weight, 0,
                CONTAINER(hooks[i].name, str_equal(hooks[i].name, "backup") ? 0 : release, HOOK_MS,
                          .does = str_equal(hooks[i].name, failing) ? "once fail" : "once",
                          .needs = i > 0 ? "web" : ""));
    add_pod("Deployment", "web", "progressDeadlineSeconds: 30", "",
            CONTAINER("web", release, HOOK_MS, .does = str_equal(failing, "web") ? "hang" : "",
                      .keys = READY));
    write_file();
}

static void install_chart(void)
{
    form_cluster_of(1);
    write_chart(1, "");
    succeeds(N1, DEPLOY);
    expect(started("prepare:1 web:1 migrate:1 seed:1 "));
}

STAGED_RUN(manifests_run_each_hook_at_its_moment)
{
    install_chart();
    for (int release = 2; release <= 3; release++) {
        expect(lines(succeeds(N1, DEPLOY), "Nothing to do") && started(""));
        succeeds(N1, "status");
        write_chart(release, "");
        const char *plan = succeeds(N1, "plan -f app/compose.yaml");
        expect(lines(plan, "hook +app.migrate +pre-upgrade") &&
               lines(plan, "app.seed +does not run"));
        succeeds(N1, DEPLOY);
        expect(started(
            str_printf("backup:0 migrate:%d web:%d notify:%d ", release, release, release)));
    }
}

static void fail_seed(struct box *box)
{
    note_start(box);
    box->does.fails |= str_equal(box->does.service, "seed");
}

STAGED_RUN(manifests_retry_a_failed_install)
{
    form_cluster_of(1);
    write_chart(1, "prepare");
    exits(1, N1, DEPLOY);
    expect(started("prepare:1 "));
    write_chart(1, "");
    programs_on_start = fail_seed;
    exits(1, N1, DEPLOY);
    expect(started("prepare:1 web:1 migrate:1 seed:1 "));
    programs_on_start = note_start;
    succeeds(N1, DEPLOY);
    expect(started("seed:1 "));
}

STAGED_RUN(manifests_run_no_hook_at_a_rollback)
{
    install_chart();
    write_chart(2, "migrate");
    exits(1, N1, DEPLOY);
    pass_time(INT64_C(2) * CALM_MS);
    expect(started("backup:0 migrate:2 "));
    write_chart(2, "web");
    exits(1, N1, DEPLOY);
    succeeds(N1, "rollback app");
    pass_time(CALM_MS);
    expect(started("backup:0 migrate:2 web:2 ") && serving_release("web", 1) == 1);
    succeeds(N1, "status");
}

STAGED_RUN(manifests_run_a_post_hook_when_all_ordered_replicas_are_ready)
{
    form_cluster_of(1);
    add_pod("StatefulSet", "db", "replicas: 3", "", CONTAINER("db", 1, 4000, .keys = READY));
    add_job("seed", "post-install", 0, 0, CONTAINER("seed", 1, .does = "once"));
    write_file();
    succeeds(N1, DEPLOY " -d");
    within(60, lines(str_or_empty(starts.data), "seed:1"));
    expect(serving("db") == 3);
}

STAGED_RUN(manifests_run_a_hook_that_their_pods_wait_for)
{
    form_cluster_of(1);
    write_chart(1, "web");
    succeeds(N1, DEPLOY " -d");
    within(180, lines(str_or_empty(starts.data), "migrate:1"));
}

/* --- sidecars --------------------------------------------------------------------------------- */

static void expect_a_proxy(void)
{
    expect(serving("proxy") > 0);
}

static void write_proxied(int release, int proxy_release)
{
    add_pod("Deployment", "web", "", "",
            str_printf("%s, %s", CONTAINER("web", release, .keys = READY),
                       CONTAINER("proxy", proxy_release, 10000, .keys = READY)));
    write_file();
}

STAGED_RUN(manifests_keep_a_pod_until_all_containers_of_the_next_are_ready)
{
    static const int releases[][2] = {{2, 1}, {3, 2}, {3, 3}};
    form_cluster_of(1);
    write_proxied(1, 1);
    succeeds(N1, DEPLOY);
    programs_on_change = expect_a_proxy;
    for (size_t i = 0; i < ARRAY_SIZE(releases); i++) {
        write_proxied(releases[i][0], releases[i][1]);
        struct user_command *deploy = wherry_start(N1, DEPLOY);
        within(30, running("proxy") == 2);
        pass_time(HOOK_MS);
        /* Connections go to every healthy task. */
        expect(lines(succeeds(N1, "ps --format '{name} {health}' app"), "^app.web.1 healthy") == 1);
        expect(wherry_await(deploy)->status == 0);
        pass_time(CALM_MS);
        expect(running("proxy") == 1 && serving_release("proxy", releases[i][1]) == 1);
    }
    succeeds(N1, "rollback app");
    within(30, serving_release("proxy", 2) == 1);
}

STAGED_RUN(manifests_keep_the_old_pod_when_a_failed_sidecar_is_rolled_back)
{
    form_cluster_of(1);
    write_proxied(1, 1);
    succeeds(N1, DEPLOY);
    add_pod("Deployment", "web", "", "",
            str_printf("%s, %s", CONTAINER("web", 1, .keys = READY),
                       CONTAINER("proxy", 2, .does = "hang", .keys = READY)));
    write_file();
    exits(8, N1, DEPLOY " --timeout 20s");
    expect(started("web:1 proxy:1 web:1 proxy:2 "));
    succeeds(N1, "rollback app");
    pass_time(CALM_MS);
    expect(started("") && running("proxy") == 1);
}

STAGED_RUN(manifests_stop_the_containers_of_a_pod_together_at_a_shutdown)
{
    form_cluster_of(1);
    add_pod("Deployment", "web", "", "",
            str_printf("%s, %s", CONTAINER("web"), CONTAINER("proxy", .does = "deaf")));
    write_file();
    succeeds(N1, DEPLOY);
    machine_begin_shutdown(N1);
    within(5, running("web") == 0);
    expect(running("proxy") == 1);
}

#define NATIVE "restartPolicy: Always, startupProbe: {exec: {command: [check]}}"

static void expect_sidecars_around(void)
{
    expect(running("web") <= running("proxy") && running("proxy") <= running("vpn"));
    /* The network and the scratch directories are removed with the host's container. */
    for (const struct box *b = NULL; (b = next_running("proxy", b));)
        expect(box_find(b->machine, strrchr(b->netns, '/') + 1));
}

static void write_native(int release)
{
    add_pod("Deployment", "web", "",
            str_printf("%s, %s, %s, %s", CONTAINER("first"),
                       CONTAINER("vpn", 1, 12000, .keys = NATIVE), CONTAINER("second"),
                       CONTAINER("proxy", 1, 6000, "deaf", "vpn", NATIVE)),
            CONTAINER("web", release, .does = "deaf", .needs = "proxy"));
    write_file();
}

STAGED_RUN(manifests_start_native_sidecars_first_and_stop_them_last)
{
    form_cluster_of(1);
    write_native(1);
    succeeds(N1, DEPLOY);
    expect(started("init:0 vpn:1 init:0 proxy:1 web:1 "));
    machine_cut_power(N1);
    machine_start(N1);
    within(90, serving("web") == 1);
    expect(started("init:0 vpn:1 init:0 proxy:1 web:1 "));
    programs_on_change = expect_sidecars_around;
    write_native(2);
    succeeds(N1, DEPLOY);
    expect(started("init:0 vpn:1 init:0 proxy:1 web:2 ") && early_starts == 0);
    succeeds(N1, "stop app");
}

/* --- false alarms ----------------------------------------------------------------------------- */

static void fail_first_steps(struct box *box)
{
    box->does.fails = box->step != 0 && early_starts++ < 3;
    box->does.exit_code = 1;
}

STAGED_RUN(manifests_are_not_failing_once_an_init_container_has_passed)
{
    form_cluster_of(1);
    add_pod("Deployment", "web", "", CONTAINER("wait"), CONTAINER("web", 1));
    write_file();
    programs_on_start = fail_first_steps;
    succeeds(N1, DEPLOY " --detach");
    within(90, serving("web") == 1);
    within(5, lines(succeeds(N1, "ls"), "1/1"));
    expect(early_starts > 3 && !lines(succeeds(N1, "ls"), "failing"));
}

STAGED_RUN(manifests_may_reorder_containers_that_each_have_a_claim)
{
    const char *both[] = {CONTAINER("a", 1, .keys = "volumeMounts: [{name: a, mountPath: /data}]"),
                          CONTAINER("b", 1, .keys = "volumeMounts: [{name: b, mountPath: /data}]")};
    form_cluster_of(1);
    for (int i = 0; i < 2; i++) {
        add_pod("StatefulSet", "db",
                "volumeClaimTemplates: [{metadata: {name: a}}, {metadata: {name: b}}]", "",
                str_printf("%s, %s", both[i], both[1 - i]));
        write_file();
        succeeds(N1, DEPLOY);
    }
    expect(!lines(transcript(), "instead of per-replica volume"));
}
