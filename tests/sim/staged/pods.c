/* SPDX-License-Identifier: Apache-2.0 */
/* While a task waits to be replaced, it is reached at its own ports and keeps its sidecars. */
#include "stage.h"

#define DEPLOY "deploy -f app/compose.yaml"
#define READY  "readinessProbe: {exec: {command: [check]}}"
#define CHECK  "healthcheck: {test: [CMD, check], interval: 1s, start_period: 20s}"

enum {
    REQUEST_MS = 100,
    CALM_MS = 30000,
};

/* --- a client --------------------------------------------------------------------------------- */

static struct {
    enum way_kind kind;
    int port;
} doors[3]; /* that it calls */
static size_t doors_n;

static void call(enum way_kind kind, int port)
{
    doors[doors_n].kind = kind;
    doors[doors_n++].port = port;
}

static bool is_answered(int machine, const struct way *way)
{
    for (const struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (*b->id && b->machine == machine && b->serves && b->does.port == way->target &&
            str_equal(basename(b->netns), way->task))
            return true;
    return false;
}

/* True if a request through @door is answered, whichever task it is passed to. */
static bool is_served(size_t door)
{
    int answers = 0;
    for (int i = 0; i < MACHINES; i++) {
        const struct machine *m = &world->machines[i];
        for (const struct way *w = m->ways; m->powered && w < m->ways + m->ways_n; w++) {
            if (w->kind != doors[door].kind || w->port != doors[door].port)
                continue;
            if (!is_answered(i, w))
                return false;
            answers++;
        }
    }
    return answers > 0;
}

/* Make requests until @command, which may be NULL, has ended, and for @ms more. None may fail. */
static void make_requests(const struct user_command *command, int64_t ms)
{
    int made = 0, failed = 0;
    for (; ms > 0; ms -= command && command->process ? 0 : REQUEST_MS) {
        for (size_t i = 0; i < doors_n; i++, made++)
            failed += !is_served(i);
        pass_time(REQUEST_MS);
    }
    if (failed > 0 || made == 0)
        stage_fail("%d of %d requests failed", failed, made);
}

static void under_load(int status, const char *line)
{
    struct user_command *command = wherry_start(N1, "%s", line);
    make_requests(command, CALM_MS);
    expect(wherry_await(command)->status == status);
}

static int of_release(const char *service, int release)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));)
        n += b->does.release == release;
    return n;
}

/* --- ports ------------------------------------------------------------------------------------ */

static void write_site(int release, int published, int port, const char *does)
{
    compose("app",
            "services: {web: {image: web, " CHECK ", ports: ['%d:%d'],"
            " environment: {SERVICE: web, RELEASE: %d, PORT: %d, STARTS_MS: 3000, DOES: '%s'},"
            " deploy: {replicas: 2, update_config: {order: start-first},"
            " rollback_config: {order: start-first}},"
            " x-wherry: {ingress: {host: web.test, port: %d, certificate: none}, service-ports: "
            "'80:%d',"
            " names: [{name: own.test, ports: ['80:%d']}]}}}",
            published, port, release, port, does, port, port, port);
}

static void move_port(enum way_kind kind, int port)
{
    form_cluster_of(1);
    call(kind, port);
    write_site(1, 8080, 80, "");
    succeeds(N1, DEPLOY);
    write_site(2, 8080, 3000, "");
    under_load(0, DEPLOY);
    expect(of_release("web", 2) == 2);
    under_load(0, "rollback app");
    expect(of_release("web", 1) == 2);
    write_site(3, 8080, 4000, "fail");
    under_load(1, DEPLOY);
    expect(lines(transcript(), "paused") && of_release("web", 1) == 2);
}

STAGED_RUN(ports_that_are_published_lead_to_each_tasks_own_target)
{
    move_port(WAY_PUBLISHED, 8080);
}

STAGED_RUN(ports_of_a_service_lead_to_each_tasks_own_target)
{
    move_port(WAY_SERVICE, 80);
}

STAGED_RUN(ports_of_a_site_are_each_tasks_own)
{
    move_port(WAY_INGRESS, 80);
}

STAGED_RUN(ports_stay_published_until_their_last_task_is_replaced)
{
    form_cluster_of(1);
    call(WAY_PUBLISHED, 8080);
    write_site(1, 8080, 80, "");
    succeeds(N1, DEPLOY);
    write_site(2, 9090, 3000, "fail");
    under_load(1, DEPLOY);
    write_site(3, 9090, 3000, "");
    succeeds(N1, DEPLOY);
    call(WAY_PUBLISHED, 9090);
    within(5, !is_served(0) && is_served(1));
}

/* --- pods ------------------------------------------------------------------------------------- */

struct container {
    int release; /* 0: the pod does not have it */
    int port, starts_ms;
    const char *does;
    bool has_probe;
};

static const char *container(const char *name, struct container c)
{
    return !c.release
               ? ""
               : str_printf("{name: %s, image: 'program:1', env: [{name: SERVICE, value: %s},"
                            " {name: RELEASE, value: '%d'}, {name: PORT, value: '%d'},"
                            " {name: STARTS_MS, value: '%d'}, {name: DOES, value: '%s'}],"
                            " %s},",
                            name, name, c.release, c.port, c.starts_ms, str_or_empty(c.does),
                            c.has_probe ? READY : "");
}

static void write_pod(struct container app, struct container front)
{
    compose("app",
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"
            "spec: {replicas: 2, progressDeadlineSeconds: 40, template: {metadata: {labels: "
            "{app: web}}, spec: {containers: [%s %s]}}}\n---\n"
            "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n"
            "spec: {selector: {app: web}, ports: [{port: 80}]}\n",
            container("app", app), container("front", front));
}

#define APP(...)   ((struct container){.release = __VA_ARGS__, .has_probe = true})
#define FRONT(...) ((struct container){.release = __VA_ARGS__})
#define NO_FRONT   FRONT(0)

static void deploy_pod(int nodes, struct container app, struct container front)
{
    form_cluster_of(nodes);
    call(WAY_SERVICE, 80);
    write_pod(app, front);
    succeeds(N1, DEPLOY);
    pass_time(CALM_MS);
}

STAGED_RUN(pods_keep_a_container_that_left_the_file_until_they_stop)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80, .has_probe = true));
    write_pod(APP(2, 80, 6000), NO_FRONT);
    under_load(0, DEPLOY);
    expect(of_release("app", 2) == 2 && running("front") == 0);
    expect(!lines(succeeds(N1, "ls"), "front"));
}

STAGED_RUN(pods_go_on_when_a_release_without_their_container_is_undone)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80));
    const struct box *front = next_running("front", NULL);
    const int64_t started_ms = front->started_ms;
    write_pod(APP(2, 80, .does = "fail"), NO_FRONT);
    under_load(1, DEPLOY);
    write_pod(APP(1, 8080), FRONT(1, 80));
    under_load(0, DEPLOY);
    expect(running("front") == 2 && front->serves && front->started_ms == started_ms);
}

STAGED_RUN(pods_get_their_container_back_in_a_rollback)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80, .has_probe = true));
    for (int i = 0; i < 3; i++) {
        write_pod(APP(2, 80, .does = i == 0 ? "fail" : ""), NO_FRONT);
        under_load(i == 0, DEPLOY);
        under_load(0, i < 2 ? "rollback app" : "rollback app.web");
        expect(of_release("app", 1) == 2 && running("app") == 2 && running("front") == 2);
    }
}

STAGED_RUN(pods_lose_an_added_container_in_a_rollback)
{
    deploy_pod(1, APP(1, 80), NO_FRONT);
    for (int i = 0; i < 3; i++) {
        write_pod(i < 2 ? APP(2, 8080) : APP(1, 80), FRONT(1, i < 2 ? 80 : 81, .has_probe = true));
        under_load(0, DEPLOY);
        under_load(0, i == 0 ? "rollback app" : "rollback app.web");
        expect(of_release("app", 1) == 2 && running("app") == 2 && running("front") == 0);
    }
}

STAGED_RUN(pods_are_replaced_when_only_a_container_comes_or_goes)
{
    deploy_pod(1, APP(1, 80), NO_FRONT);
    for (int has_front = 1; has_front >= 0; has_front--) {
        const int64_t before_ms = world->now_ms;
        write_pod(APP(1, 80), FRONT(has_front, 81));
        expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "app.web .*a changed sidecar"));
        under_load(0, DEPLOY);
        for (const struct box *b = NULL; (b = next_running("app", b));)
            expect(b->started_ms > before_ms);
        expect(running("app") == 2 && running("front") == 2 * has_front);
        expect(lines(succeeds(N1, DEPLOY), "Nothing to do"));
    }
}

STAGED_RUN(pods_are_not_ready_while_a_container_without_a_probe_exits)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80));
    const int64_t before_ms = world->now_ms;
    write_pod(APP(1, 8080), FRONT(2, 80, .does = "fail"));
    under_load(1, DEPLOY);
    expect(of_release("front", 1) == 2);
    write_pod(APP(1, 8080), FRONT(1, 80));
    under_load(0, DEPLOY);
    for (const struct box *b = NULL; (b = next_running("app", b));)
        expect(b->started_ms < before_ms);
    write_pod(APP(1, 8080), FRONT(3, 80));
    under_load(0, DEPLOY);
    expect(of_release("front", 3) == 2 && running("front") == 2);
}

STAGED_RUN(pods_are_selected_with_all_their_containers)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80));
    write_pod(APP(2, 8080), FRONT(2, 80));
    under_load(0, DEPLOY " --service web");
    expect(of_release("app", 2) == 2 && of_release("front", 2) == 2);
}

/* The second release has the first one's app again, but its pods differ. */
STAGED_RUN(pods_of_an_earlier_release_are_not_changed_by_a_fix)
{
    deploy_pod(1, APP(1, 8080), FRONT(1, 80, .has_probe = true));
    write_pod(APP(2, 8080, .does = "hang"), FRONT(2, 80, 3000, .has_probe = true));
    under_load(1, DEPLOY);
    write_pod(APP(1, 8080), FRONT(2, 80, 3000, .has_probe = true));
    under_load(0, DEPLOY);
    expect(of_release("front", 2) == 2 && running("front") == 2);
}

STAGED_RUN(pods_without_probes_still_wait_for_their_ports)
{
    deploy_pod(1, FRONT(1, 80), FRONT(1, 81));
    expect(!lines(succeeds(N1, "ps --format '{health}' app"), "healthy"));
    write_pod(FRONT(2, 80, .does = "fail"), FRONT(1, 81));
    exits(1, N1, DEPLOY);
    expect(of_release("app", 1) == 2);
}

STAGED_RUN(pods_do_not_get_a_container_of_a_later_release)
{
    deploy_pod(1, APP(1, 80), NO_FRONT);
    write_pod(APP(2, 8080, .does = "hang"), FRONT(2, 80));
    under_load(1, DEPLOY);
    expect(running("front") == 1 && of_release("app", 1) == 2);
}

static int machine_of_old_pod(void)
{
    for (const struct box *b = NULL; (b = next_running("app", b));)
        if (b->does.release == 1 && b->machine != N1)
            return b->machine;
    stage_fail("all old pods are on n1");
}

static void displace_old_pods(struct container front)
{
    deploy_pod(3, APP(1, 8080), FRONT(1, 80, 2000, .has_probe = true));
    write_pod(APP(2, 80, .does = "hang"), front);
    under_load(1, DEPLOY);
    const int drained = machine_of_old_pod();
    under_load(0, str_printf("node drain --yes n%d", drained + 1));
    expect(of_release("app", 1) == 2 && of_release("front", 1) == 2);
    succeeds(N1, "node activate n%d", drained + 1);
    machine_cut_power(machine_of_old_pod());
    within(400, of_release("app", 1) == 2 && of_release("front", 1) == 2);
    make_requests(NULL, CALM_MS);
    under_load(0, "scale app.web=3 -d");
    expect(of_release("app", 1) == 3 && of_release("front", 1) == 3);
}

STAGED_RUN(pods_that_are_moved_or_lost_get_their_removed_container)
{
    displace_old_pods(NO_FRONT);
}

STAGED_RUN(pods_that_are_moved_or_lost_get_their_earlier_container)
{
    displace_old_pods(FRONT(2, 81, .has_probe = true));
}

/* --- sidecars that are not declared as needed ------------------------------------------------- */

static void write_services(int release, const char *does, int side_release)
{
    const char *side =
        str_printf("side: {image: side, network_mode: 'service:web', x-wherry: {sidecar: true},"
                   " volumes: ['data:/side'], environment: {SERVICE: side, RELEASE: %d}},",
                   side_release);
    compose("app",
            "services: {%s web: {image: web, " CHECK ", volumes: ['data:/data'],"
            " environment: {SERVICE: web, RELEASE: %d, DOES: '%s'},"
            " deploy: {update_config: {order: start-first}}}}\nvolumes: {data: {}}",
            side_release ? side : "", release, does);
}

STAGED_RUN(sidecars_change_by_themselves_but_not_beside_a_task_that_is_to_be_replaced)
{
    form_cluster_of(1);
    for (int side = 1; side <= 4; side++) {
        write_services(1, "", side % 3);
        succeeds(N1, DEPLOY " --yes");
        expect(running("side") == (side != 3) && of_release("side", side % 3) == (side != 3));
    }
    expect(!lines(succeeds(N1, "cluster events app"), "app.web.*updated to revision"));
    succeeds(N1, DEPLOY " --yes --service web");
    expect(running("side") == 1);
    for (int side = 2; side >= 0; side -= 2) {
        write_services(2 + side, "fail", side);
        exits(1, N1, DEPLOY " --yes");
        pass_time(CALM_MS);
        expect(of_release("side", 1) == 1 && of_release("web", 1) == 1);
    }
    write_services(3, "", 0);
    succeeds(N1, DEPLOY " --yes");
    expect(running("side") == 0 && of_release("web", 3) == 1);
}

STAGED_RUN(a_task_keeps_its_sidecar_when_its_replacement_has_failed_for_good)
{
    static const char file[] =
        "services:\n"
        "  web: {image: web, " CHECK ", environment: {SERVICE: web, RELEASE: %d, DOES: '%s'},"
        " deploy: {update_config: {order: start-first}, restart_policy: {max_attempts: 2}}}\n"
        "  side: {image: side, network_mode: 'service:web', x-wherry: {sidecar: true},"
        " environment: {SERVICE: side, RELEASE: %d}}\n";
    form_cluster_of(1);
    compose("app", file, 1, "", 1);
    succeeds(N1, DEPLOY);
    compose("app", file, 2, "fail", 2);
    exits(1, N1, DEPLOY);
    pass_time(CALM_MS);
    expect(lines(succeeds(N1, "ps app.web"), " failed ") && of_release("side", 2) == 1);
    expect(of_release("side", 1) == 1 && of_release("web", 1) == 1);
    succeeds(N1, "rollback app");
    pass_time(CALM_MS);
    expect(running("side") == 1 && of_release("side", 1) == 1 && running("web") == 1);
}
