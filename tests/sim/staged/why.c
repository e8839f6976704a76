/* SPDX-License-Identifier: Apache-2.0 */
/* 'wherry why' has a line for each cause for which something waits, fails or is stopped. */
#include "stage.h"

static void deploy(const char *services)
{
    compose("app", "services: {%s}", services);
    succeeds(N1, "deploy -d -f app/compose.yaml");
}

/* True if a line OBJECT:NODE:STATE:CAUSE begins with @pattern. */
static bool because(const char *pattern)
{
    return lines(succeeds(N1, "why --format {object}:{node}:{state}:{cause} app"), "^%s", pattern);
}

STAGED_RUN(why_says_what_keeps_a_task_from_each_node)
{
    form_cluster_of(3);
    deploy("big: {image: web, deploy: {resources: {reservations: {memory: 1000000g}}}},"
           "far: {image: web, deploy: {placement: {constraints: [node.labels.zone == moon]}}},"
           "other: {image: web, runtime: runsc},"
           "late: {image: web, depends_on: [big]}");
    within(20, because("app.big.1:n2:no:.*MiB of memory unreserved, 1024000000 MiB requested"));
    expect(because("app.far.1:n1:no:does not meet constraint node.labels.zone == moon"));
    within(20, because("app.other.1:n1:no:has no working OCI runtime runsc, only crun$"));
    expect(because("app.late.1::waits:waits for app.big to be started"));
    expect(lines(succeeds(N1, "why"), "^app.big.1 +n3 +unsuitable "));
}

STAGED_RUN(why_names_a_crash_loop)
{
    form_cluster_of(3);
    deploy("crash: {image: web, environment: {DOES: fail, EXIT: 7}}");
    within(30, because("app.crash.1:n.:waiting:.*exited with code 7; restarted"));
}

STAGED_RUN(why_tells_a_stopped_service_from_a_running_and_a_missing_one)
{
    form_cluster_of(3);
    deploy("good: {image: web, environment: {SERVICE: good}}, idle: {image: web}");
    succeeds(N1, "stop app.idle");
    expect(because("app.idle::stopped:.*by hand"));
    expect(lines(succeeds(N1, "why app.idle"), "wherry start app.idle"));
    within(20, serving("good") && str_equal(succeeds(N1, "why app.good"), "No problems found.\n"));
    expect(lines(exits(3, N1, "why app.none"), "no such stack or service: app.none"));
}

static struct box *program;

static void fail_at_first(struct box *box)
{
    box->does.fails = box->starts == 1;
    program = box;
}

static bool task_is(const char *format, const char *line)
{
    return lines(succeeds(N1, "ps --format %s app.once", format), "^%s$", line);
}

/* The message of its first health check replaces the one of its exit. */
STAGED_RUN(why_names_the_last_failure_of_a_task_until_it_has_recovered)
{
    static const char both[] =
        "health check exited with code 1.*; last failure: exited with code 9";
    form_cluster_of(3);
    programs_on_start = fail_at_first;
    deploy("once: {image: web, environment: {DOES: hang, EXIT: 9}, volumes: [/data],"
           " healthcheck: {test: [CMD, check], start_period: 1h}}");
    within(30, task_is("{run}:{reason}", "2:health_check_pending"));
    expect(lines(succeeds(N1, "why app.once"), "%s; restarted 1 time", both));
    expect(lines(succeeds(N1, "ps app.once"), "%s", both));
    expect(lines(wherry(N1, "status")->output, "app.once.*last failure: exited with code 9"));

    program->serves = true;
    within(30, task_is("{run}:{health}:{last_failure}:{summary}", "2:healthy::"));
}

STAGED_RUN(a_failed_pull_is_reported_at_once_and_with_its_cause)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    world->registry_away = true;
    compose("app", "services: {web: {image: 'registry.of-a-company.test:5999/a-team/web:2'}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(10, lines(succeeds(N1, "ps app"), "pull registry"));
    for (int i = 0; i < 20; i++) {
        expect(lines(wherry(N1, "status")->output, "app.web.1 on n1 is failing: .*pull"));
        const char *texts[] = {succeeds(N1, "ls"), succeeds(N1, "ps app"), succeeds(N1, "events")};
        for (size_t k = 0; k < ARRAY_SIZE(texts); k++)
            expect(lines(texts[k], "pull registry") == lines(texts[k], "does not answer"));
        pass_time(2000);
    }
}

STAGED_RUN(why_says_that_an_update_waits_for_a_successor_to_listen)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose("app",
                "services: {web: {image: web, ports: ['8000:80'], environment: {SERVICE: web, "
                "PORT: 80, STARTS_MS: 8000, RELEASE: %d}, deploy: {update_config: {order: "
                "start-first}}}}",
                release);
        succeeds(N1, "deploy -d -f app/compose.yaml");
        pass_time(release == 1 ? 15000 : 4000);
    }
    expect(lines(wherry(N1, "why app")->output, "does not listen"));
}
