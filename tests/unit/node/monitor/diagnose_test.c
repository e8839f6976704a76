/* SPDX-License-Identifier: Apache-2.0 */
/* What is found to be amiss, and in which words. */
#include "node/monitor/status/diagnose.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/fs/file.h"
#include "base/mem.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/monitor/status/diagnose_encryption.h"
#include "node/monitor/status/diagnose_kernel.h"
#include "scheduler/lookup.h"
#include "store/storage/cluster_data.h"
#include "store/storage/datasets.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define NOW 1790000000000

enum {
    MINUTE = 60000,
    MIB = 1 << 20,
};

static const int64_t day = 86400000;

/* The findings as lines "level kind about: text -> advice [action]", and how it is, must be
 * @expected. */
static void assert_found(struct health_reply *reply, const char *health, const char *expected)
{
    cleanup_buf struct buf out = BUF_INIT;
    diagnose_end(reply);
    for (size_t i = 0; i < reply->findings_n; i++) {
        const struct health_finding *f = &reply->findings[i];
        buf_printf(&out, "%s %s %s: %s", f->level, f->kind, f->about, f->text);
        buf_printf(&out, *str_or_empty(f->advice) ? " -> %s" : "", f->advice);
        for (const struct finding_action *a = f->actions; a && a < f->actions + f->actions_n; a++)
            buf_printf(&out, " [%s %s%s%s%s]", a->kind, str_or_empty(a->name),
                       str_or_empty(a->volume), *str_or_empty(a->volume) ? " " : "",
                       str_or_empty(a->node));
        buf_putc(&out, '\n');
    }
    assert_string_equal(str_or_empty(out.data), expected);
    assert_string_equal(reply->health, health);
    record_release(&health_reply_type, reply);
}

/* --- a member --------------------------------------------------------------------------------- */

static void test_pushed_images_that_fill_a_disk(void **state)
{
    struct health_reply reply = {0};
    struct diagnose_self self = {
        .name = "n1", .data_dir = "/w", .images_short = true, .disk_free_bytes = 100LL * MIB};
    (void)state;
    diagnose_member(&self, &reply);
    assert_found(&reply, "warning",
                 "warning member n1: its disk is nearly full: 100 MiB free in /w, and no unused "
                 "images are left to remove -> free disk space on that node\n");
    self.pushed_bytes = 5000LL * MIB;
    for (int is_full = 0; is_full <= 1; is_full++) {
        cleanup_of(health_reply) struct health_reply said = {0};
        self.disk_full = is_full;
        diagnose_member(&self, &said);
        assert_int_equal(said.findings_n, 1);
        assert_non_null(strstr(said.findings->text, "pushed to the registry take 5000 MiB"));
        assert_non_null(strstr(said.findings->advice, "'wherry image prune --pushed --node n1'"));
    }
}

static void test_member(void **state)
{
    struct health_reply reply = {0};
    struct diagnose_self self = {.name = "n1",
                                 .data_dir = "/var/lib/wherry",
                                 .key = "held",
                                 .disk_free_bytes = 100LL * MIB,
                                 .disk_needed_bytes = 40LL * MIB,
                                 .now_ms = NOW,
                                 .cert_from_ms = NOW - 60 * day,
                                 .cert_until_ms = NOW + 30 * day};
    (void)state;
    diagnose_member(&self, &reply);
    assert_found(&reply, "well", "");

    self.disk_full = true;
    self.disk_free_bytes = 12LL * MIB;
    self.key = "locked";
    self.cert_until_ms = NOW + 5 * day;
    self.backup = "there is no folder /nas";
    self.network = "port 80 is held by nginx (pid 7)";
    diagnose_member(&self, &reply);
    assert_found(
        &reply, "warning",
        "warning member n1: it failed to back up the cluster state: there is no folder "
        "/nas -> it will be retried; see 'wherry cluster backup schedule' for the time and "
        "location\n"
        "warning member n1: its certificate was not renewed and expires on 2026-09-26 ->"
        " check its log for the reason; run 'wherry cluster ca inspect' to see the "
        "certificates\n"
        "warning member n1: its disk is full: 12 MiB free in /var/lib/wherry, 40 MiB "
        "needed; it accepts no changes until space is freed -> free disk space on that "
        "node\n"
        "warning member n1: locked since it started: it cannot decrypt secrets -> run "
        "'wherry node unlock' on that node\n"
        "warning network n1: port 80 is held by nginx (pid 7)\n");

    self = (struct diagnose_self){.name = "n1", .outside = "this disk is a copy"};
    diagnose_member(&self, &reply);
    assert_found(&reply, "broken", "broken member n1: this disk is a copy\n");
}

/* Both ends of a way tell of it, each with what it saw. */
static void test_ways(void **state)
{
    struct network_way of_n2[] = {
        {.from = "n2", .to = "n1", .lost_percent = 100},
        {.from = "n2", .to = "n3", .up = true, .lost_percent = 12, .since_ms = NOW - day}};
    struct network_way of_n1[] = {
        {.from = "n1", .to = "n2", .lost_percent = 40, .since_ms = NOW - MINUTE},
        {.from = "n1", .to = "n3"}, /* not tried yet */
        {.from = "n1", .to = "n4", .up = true, .lost_percent = 40, .since_ms = NOW - 5000},
        {.from = "n1", .to = "n5", .plain = true, .lost_percent = 100, .plain_lost_percent = 3}};
    struct diagnose_self n1 = {.name = "n1", .ways = of_n1, .ways_n = 4, .now_ms = NOW};
    struct diagnose_self n2 = {.name = "n2", .ways = of_n2, .ways_n = 2, .now_ms = NOW};
    struct health_reply reply = {0};
    (void)state;
    diagnose_member(&n1, &reply);
    diagnose_member(&n2, &reply);
    diagnose_closed("n4", &reply);
    diagnose_closed("n4", &reply); /* as another member says it */
    reply.members = mem_alloc(1, sizeof(*reply.members));
    reply.members[reply.members_n++] =
        (struct health_member){.name = str_copy("n4"), .firewall = str_copy("ufw allow 7400/tcp")};
    diagnose_ports(&reply);
    assert_found(
        &reply, "broken",
        "broken network n1, n2: containers on one node cannot reach containers on the "
        "other -> make sure 4789/udp is open, and that both nodes answer pings on wherry0; "
        "see 'wherry network status' for all paths\n"
        "broken network n1, n5: published ports on one node do not reach containers on "
        "the other -> open 4789/udp in both directions; run 'wherry machine check' on both "
        "nodes to check their firewalls\n"
        "warning member n4: other nodes cannot connect to it, so it may be cut off when "
        "they restart -> run on that node: ufw allow 7400/tcp\n"
        "warning network n2, n3: 12% packet loss between them -> make sure 4789/udp is "
        "open, and that both nodes answer pings on wherry0; see 'wherry network status' for "
        "all paths\n");
}

/* --- the cluster ------------------------------------------------------------------------------ */

enum {
    MEMBERS = 3,
};

struct cluster_facts {
    struct node nodes[MEMBERS];
    struct health_member members[MEMBERS];
    struct diagnose_cluster c;
};

/* Three members, all well. */
static void make_cluster(struct cluster_facts *f)
{
    static char *const names[] = {"n1", "n2", "n3"};
    *f = (struct cluster_facts){.c = {.now_ms = NOW,
                                      .asked = "n1",
                                      .led = true,
                                      .strength = {.voters = 3, .up = 3, .quorum = 2, .losable = 1},
                                      .voters_reached = 3,
                                      .nodes = f->nodes,
                                      .members = f->members,
                                      .members_n = MEMBERS,
                                      .ca_until_ms = NOW + 3000 * day}};
    for (int i = 0; i < MEMBERS; i++) {
        f->nodes[i].id = i + 1;
        f->members[i] = (struct health_member){.name = names[i],
                                               .status = "up",
                                               .availability = "active",
                                               .role = "voter",
                                               .version = "0.8.0",
                                               .since_ms = NOW - day};
    }
}

static void test_cluster(void **state)
{
    struct cluster_facts f;
    struct health_reply reply = {0};
    (void)state;
    make_cluster(&f);
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "well", "");

    static const struct volume row = {.name = "f"};
#define VOLUME_ON(volume_name, i)                                                                  \
    {                                                                                              \
        .name = (volume_name), .place = {.node = &f.nodes[i], .node_name = f.members[i].name }     \
    }
    const struct data_entry data[] = {
        VOLUME_ON("a", 2), VOLUME_ON("b", 0),
        VOLUME_ON("c", 2), VOLUME_ON("d", 2),
        VOLUME_ON("e", 2), {.name = "f", .place.node_name = "old", .volume = &row}};
    f.c.data = data;
    f.c.data_n = ARRAY_SIZE(data);
    f.c.strength = (struct shape_strength){.voters = 3, .up = 2, .quorum = 2};
    f.members[1].availability = "drain";
    f.members[1].clock_offset_ms = -3 * day;
    f.members[2].status = "down";
    f.members[2].since_ms = NOW - 12 * MINUTE;
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "warning",
                 "warning cluster : 2 of 3 voters are up: one more failure would block all "
                 "changes\n"
                 "warning member n2: the clock of n2 is 3 days behind; until it is corrected, n2 "
                 "cannot be the leader -> correct its clock, preferably with NTP\n"
                 "warning member n3: down for 12 minutes; it holds volumes a, c, d and 1 "
                 "more -> start its daemon, or run 'wherry node rm n3' if it is "
                 "permanently lost [remove-node n3]\n"
                 "warning volume f: its data was on old, which was removed or has not joined since "
                 "a restore -> join that node again; if the data is gone and no service "
                 "needs it, run 'wherry volume rm f' [forget-volume f ]\n"
                 "note member n2: drained: its tasks are moved to other nodes -> run 'wherry node"
                 " activate n2' [activate-node n2]\n");
}

static void test_no_leader(void **state)
{
    struct cluster_facts f;
    struct health_reply reply = {0};
    (void)state;
    make_cluster(&f);
    f.c.led = false;
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "broken",
                 "broken cluster : no leader right now, so no changes are possible; running "
                 "containers are not affected -> a new leader should be elected in about a "
                 "second\n");

    f.c.voters_reached = 1;
    f.members[1].silence = f.members[2].silence = "it cannot be reached";
    f.members[2].since_ms = NOW - 1000; /* it came a moment ago */
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "broken",
                 "broken cluster : no leader, so no changes are possible; running containers are "
                 "not affected. n1 can reach 1 of 3 voters, and a quorum is 2 -> bring the other "
                 "nodes back; see 'wherry help node connect' if addresses changed, or 'wherry help "
                 "cluster recover' if voters are permanently lost\n"
                 "warning member n2: it does not respond to n1: it cannot be reached -> check "
                 "its daemon, and that 7400/tcp is open between the nodes\n");

    f.c.strength = (struct shape_strength){.quorum = 1};
    f.c.voters_reached = f.c.members_n = 0; /* it joined a moment ago, and has no rows yet */
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "warning",
                 "warning cluster : n1 has joined and is waiting for the cluster state -> if this"
                 " persists, open 7400/tcp between nodes, in both directions\n");
}

static void test_credentials(void **state)
{
    struct cluster_facts f;
    struct health_reply reply = {0};
    struct token tokens[] = {
        {.id = 4,
         .name = "ci",
         .kind = TOKEN_CALL,
         .created_ms = NOW - 27 * day,
         .expires_ms = NOW + 3 * day},
        {.id = 5, .kind = TOKEN_CALL, .created_ms = NOW - 27 * day, .expires_ms = NOW + 3 * day},
        {.id = 6, .kind = TOKEN_CALL, .created_ms = NOW, .expires_ms = NOW + day}, /* meant so */
        {.id = 7, .kind = TOKEN_JOIN, .created_ms = NOW - 27 * day, .expires_ms = NOW + day},
        {.id = 8, .kind = TOKEN_CALL, .created_ms = NOW}};
    (void)state;
    make_cluster(&f);
    f.c.tokens = tokens;
    f.c.tokens_n = ARRAY_SIZE(tokens);
    f.c.ca_until_ms = NOW + 10 * day;
    f.c.ca_changing = true;
    f.members[2].version = "0.7.0";
    diagnose_cluster(&f.c, &reply);
    assert_found(
        &reply, "warning",
        "warning cluster : the cluster's CA certificate expires on 2026-10-01 -> run "
        "'wherry cluster ca rotate' to create a new one\n"
        "note cluster : CA rotation in progress: the previous CA is still trusted -> run"
        " 'wherry cluster ca rotate --finish' once no tokens from before the rotation are in "
        "use\n"
        "note cluster : n1 has version 0.8.0, n3 has 0.7.0 -> upgrade the other nodes: "
        "new features are enabled once all nodes are upgraded\n"
        "note token 5: it expires on 2026-09-24 -> run 'wherry token create' to create a"
        " new one\n"
        "note token ci: it expires on 2026-09-24 -> run 'wherry token create' to create "
        "a new one\n");
}

/* --- services --------------------------------------------------------------------------------- */

static bool sees(const void *arg, const char *stack)
{
    return !arg || strcmp(arg, stack) == 0;
}

static struct task task_of(int64_t service_id, int64_t slot, int64_t node_id, enum task_state state)
{
    return (struct task){.id = 10 * service_id + slot,
                         .service_id = service_id,
                         .slot = slot,
                         .node_id = node_id,
                         .state = state,
                         .run = 1};
}

static void diagnose_all(const struct view *view, struct plan plan, const char *stack,
                         struct health_reply *to)
{
    plan.data = lookup_index_data(view);
    diagnose_services(view, &plan, sees, stack, to);
    data_index_free(plan.data);
}

static void test_volumes_of_one_service_on_different_nodes_are_named(void **state)
{
    struct health_reply reply = {0};
    struct node nodes[] = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}};
    struct mount_spec mounts[] = {{.kind = MOUNT_VOLUME, .source = "app_a", .target = "/a"},
                                  {.kind = MOUNT_VOLUME, .source = "app_b", .target = "/b"}};
    struct volume volumes[] = {{.id = 40, .name = "app_a", .home_node_id = 1},
                               {.id = 41, .name = "app_b", .home_node_id = 2}};
    struct service service = {.id = 3,
                              .stack = "app",
                              .name = "web",
                              .spec = {.replicas = 1, .mounts = mounts, .mounts_n = 2}};
    struct unplaced unplaced = {.service_id = 3, .slot = 1, .nodes = 2};
    struct plan plan = {.unplaced = &unplaced, .unplaced_n = 1};
    struct view view = {.nodes = nodes,
                        .nodes_n = ARRAY_SIZE(nodes),
                        .services = &service,
                        .services_n = 1,
                        .volumes = volumes,
                        .volumes_n = ARRAY_SIZE(volumes)};
    (void)state;
    diagnose_all(&view, plan, "app", &reply);
    assert_found(&reply, "broken",
                 "broken service app.web: no tasks running: its volumes are on different nodes: "
                 "app_a on n1, and app_b on n2 -> put them on one node with 'wherry volume move "
                 "VOLUME NODE' [move-volume app_b n1]\n");
}

static void test_services(void **state)
{
    struct health_reply reply = {0};
    struct node nodes[] = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2", .status = NODE_DOWN}};
    struct mount_spec mount = {.kind = MOUNT_VOLUME, .source = "app_data", .target = "/data"};
    struct volume volume = {.id = 40, .name = "app_data", .home_node_id = 2};
    struct service services[] = {
        {.id = 1, .stack = "app", .name = "fine", .spec.replicas = 2},
        {.id = 2, .stack = "app", .name = "fails", .spec.replicas = 2},
        {.id = 3,
         .stack = "app",
         .name = "waits",
         .spec = {.replicas = 1, .mounts = &mount, .mounts_n = 1}},
        {.id = 4, .stack = "app", .name = "starts", .spec.replicas = 1},
        {.id = 5, .stack = "app", .name = "off", .stopped = true, .spec.replicas = 1},
        {.id = 6,
         .stack = "app",
         .name = "stuck",
         .spec.replicas = 0,
         .rollout = ROLLOUT_PAUSED,
         .rollout_message = "app.stuck.1 failed"},
        {.id = 7, .stack = "app", .name = "job", .spec.mode = MODE_REPLICATED_JOB},
        {.id = 8, .stack = "other", .name = "web", .spec.replicas = 1},
    };
    struct task tasks[] = {task_of(1, 1, 1, TASK_RUNNING), task_of(1, 2, 1, TASK_COMPLETE),
                           task_of(2, 1, 1, TASK_RUNNING), task_of(2, 2, 1, TASK_WAITING),
                           task_of(3, 1, 2, TASK_RUNNING), task_of(4, 1, 1, TASK_FETCHING)};
    tasks[3].stack = "app";
    tasks[3].service = "fails";
    tasks[3].attempts = 5;
    tasks[3].exit_code = 3;
    tasks[3].message = "exited with 3";
    struct job_run runs[] = {
        {.service_id = 7, .number = 2, .state = JOB_FAILED, .message = "it took too long"},
        {.service_id = 7, .number = 1, .state = JOB_SUCCEEDED},
        {.service_id = 7, .number = 3, .state = JOB_RUNNING}};
    struct unplaced unplaced = {.service_id = 3, .slot = 1, .nodes = 2};
    struct plan plan = {.unplaced = &unplaced, .unplaced_n = 1};
    struct view view = {.nodes = nodes,
                        .nodes_n = ARRAY_SIZE(nodes),
                        .services = services,
                        .services_n = ARRAY_SIZE(services),
                        .tasks = tasks,
                        .tasks_n = ARRAY_SIZE(tasks),
                        .volumes = &volume,
                        .volumes_n = 1,
                        .runs = runs,
                        .runs_n = ARRAY_SIZE(runs)};
    (void)state;
    diagnose_all(&view, plan, "app", &reply);
    assert_int_equal(reply.services_wanted, 6);
    assert_int_equal(reply.services_well, 2); /* "stuck" has all its tasks */
    assert_found(
        &reply, "broken",
        "broken service app.waits: no tasks running: its volume app_data is on n2, which"
        " is down -> it resumes when n2 is back; if it is permanently lost, run "
        "'wherry node rm n2' and restore the volume from a backup [remove-node n2]\n"
        "warning service app.fails: 1 of 2 tasks running: app.fails.2 on n1 is failing: "
        "exited with 3 (tried 5 times) -> see 'wherry logs app.fails.2'\n"
        "warning service app.job: its last run failed: it took too long -> see 'wherry "
        "logs app.job', and run it again with 'wherry job run app.job' [run-job app.job]\n"
        "warning service app.stuck: its rollout is paused: app.stuck.1 failed -> run "
        "'wherry service rollout resume app.stuck' to continue, or 'wherry rollback app.stuck' "
        "to roll back [resume-rollout app.stuck] [rollback app.stuck]\n"
        "note service app.off: stopped manually -> run 'wherry start app.off' [start app.off]\n"
        "note service app.starts: starting\n");

    diagnose_all(&view, plan, "none", &reply);
    assert_int_equal(reply.services_wanted, 0);
    assert_found(&reply, "well", "");
}

/* One service with one task on n1; n2 is down. */
struct one {
    struct node nodes[2];
    struct service service;
    struct task tasks[2];
    struct view view;
};

static void one_init(struct one *o)
{
    *o = (struct one){.nodes = {{.id = 1, .name = "n1", .address = "10.0.0.1:7400"},
                                {.id = 2, .name = "n2", .status = NODE_DOWN}},
                      .service = {.id = 1, .stack = "app", .name = "web", .spec.replicas = 1},
                      .tasks = {task_of(1, 1, 1, TASK_RUNNING), task_of(1, 2, 2, TASK_RUNNING)}};
    o->tasks[0].stack = "app";
    o->tasks[0].service = "web";
    o->view = (struct view){.now_ms = NOW,
                            .nodes = o->nodes,
                            .nodes_n = 2,
                            .services = &o->service,
                            .services_n = 1,
                            .tasks = o->tasks,
                            .tasks_n = 1};
}

static void diagnose_one(const struct view *view, struct unplaced *waits,
                         const struct service *service, struct health_reply *to)
{
    const struct plan plan = {
        .unplaced = waits, .unplaced_n = waits != NULL, .data = lookup_index_data(view)};
    diagnose_service(view, &plan, service, to);
    data_index_free(plan.data);
}

static void assert_one(const struct one *o, const char *health, const char *expected)
{
    struct health_reply reply = {0};
    diagnose_one(&o->view, NULL, &o->service, &reply);
    assert_found(&reply, health, expected);
}

static void a_global_service_expects_no_task_on_a_node_that_is_down(void **state)
{
    struct one o;
    (void)state;
    one_init(&o);
    o.service.spec.mode = MODE_GLOBAL;
    o.view.tasks_n = 2;
    assert_one(&o, "well", "");
}

static void a_crash_loop_is_reported_while_its_task_runs(void **state)
{
    struct one o;
    (void)state;
    one_init(&o);
    o.tasks[0].problem =
        (struct task_problem){.reason = "exited", .message = "exited with code 1", .crashes = 3};
    assert_one(&o, "broken",
               "broken service app.web: app.web.1 on n1 is failing: exited with code 1 (3 times "
               "recently) -> see 'wherry logs app.web.1'\n");
}

static void a_task_that_moves_keeps_the_cause_of_its_failure(void **state)
{
    struct one o;
    struct task *task = &o.tasks[0];
    (void)state;
    one_init(&o);
    task->state = TASK_WAITING;
    task->run = 0;
    task->reason = "ready";
    task->message = "ready; waiting for its turn";
    task->problem =
        (struct task_problem){.reason = "exited", .message = "exited with code 1", .crashes = 3};
    const char *failing = "broken service app.web: no tasks running: app.web.1 on n1 is failing: "
                          "exited with code 1 (3 times recently) -> see 'wherry logs app.web.1'\n";
    assert_one(&o, "broken", failing);
    task->last_failure = "exited with code 1";
    assert_one(&o, "broken", failing);
    task->reason = "waiting_for_lease";
    task->message = "waits for its lease";
    assert_one(&o, "broken",
               "broken service app.web: no tasks running: app.web.1 on n1 is failing: waits for "
               "its lease; last failure: exited with code 1 -> see 'wherry logs app.web.1'\n");
}

static void a_task_whose_only_network_is_disabled_is_failing(void **state)
{
    struct network networks[] = {
        {.id = 5, .name = "app_lan", .prefix = "10.0.0.0/24", .own_range = true},
        {.id = 6, .name = "app_default", .prefix = "10.192.0.0/20"}};
    struct task_address addresses[] = {{.network_id = 5}, {.network_id = 6}};
    struct one o;
    (void)state;
    one_init(&o);
    o.view.networks = networks;
    o.view.networks_n = 2;
    o.tasks[0].addresses = addresses;
    o.tasks[0].addresses_n = 2;
    assert_one(&o, "well", "");
    o.tasks[0].addresses_n = 1;
    assert_one(&o, "broken",
               "broken service app.web: app.web.1 on n1 is failing: its network app_lan is "
               "disabled: subnet 10.0.0.0/24 contains the address of node n1 -> remove the "
               "network, or its stack, and choose another subnet\n");
}

static void a_start_without_progress_is_reported_after_ten_minutes(void **state)
{
    struct one o;
    (void)state;
    one_init(&o);
    o.tasks[0].state = TASK_FETCHING;
    o.tasks[0].run = 0;
    o.tasks[0].state_ms = NOW - 9LL * MINUTE;
    assert_one(&o, "well", "note service app.web: starting\n");
    o.tasks[0].state_ms = NOW - 10LL * MINUTE;
    assert_one(&o, "broken",
               "broken service app.web: no tasks running: app.web.1 on n1 is failing: not started "
               "after 10 minutes: pulling its image -> it is retried until the cause is fixed\n");
}

/* Make the service a job that is due each minute, with @runs. */
static void job_init(struct one *o, struct job_run *runs, size_t n)
{
    one_init(o);
    o->service.spec.mode = MODE_REPLICATED_JOB;
    o->service.spec.job.schedule = "* * * * *";
    o->view.runs = runs;
    o->view.runs_n = n;
    for (size_t i = 0; i < n; i++)
        runs[i].service_id = 1;
}

/* A run that was due and started @ago minutes ago, and took @took minutes if it has ended. */
static struct job_run run_of(int64_t number, enum job_state state, int64_t ago, int64_t took)
{
    int64_t at_ms = NOW - ago * MINUTE;
    return (struct job_run){.number = number,
                            .state = state,
                            .scheduled_ms = at_ms,
                            .started_ms = at_ms,
                            .ended_ms = state == JOB_RUNNING ? 0 : at_ms + took * MINUTE};
}

#define OVERRUN(times)                                                                             \
    "warning service app.web: run 2 is still in progress, so its schedule was skipped " times      \
    " -> see 'wherry logs app.web', or run 'wherry job stop app.web'; 'x-wherry: {deadline: 1h}' " \
    "sets how long a run may take\n"

static void a_hung_run_that_blocks_the_schedule_is_reported(void **state)
{
    struct job_run runs[] = {run_of(1, JOB_SUCCEEDED, 90, 0), run_of(2, JOB_RUNNING, 3, 0),
                             run_of(5, JOB_SKIPPED, 0, 0)};
    struct one o;
    (void)state;
    job_init(&o, runs, ARRAY_SIZE(runs));
    assert_one(&o, "warning", OVERRUN("3 times"));
    runs[2].number = 3;
    assert_one(&o, "well", "");
    runs[1].started_ms = NOW - 60LL * MINUTE;
    assert_one(&o, "warning", OVERRUN("1 time"));
}

static void a_long_run_is_not_reported_if_it_is_usual_or_has_a_deadline(void **state)
{
    struct job_run runs[] = {run_of(1, JOB_SUCCEEDED, 90, 5), run_of(2, JOB_RUNNING, 10, 0),
                             run_of(12, JOB_SKIPPED, 0, 0)};
    struct one o;
    (void)state;
    job_init(&o, runs, ARRAY_SIZE(runs));
    assert_one(&o, "well", "");
    runs[0].ended_ms = runs[0].started_ms + MINUTE;
    assert_one(&o, "warning", OVERRUN("10 times"));
    o.service.spec.job.deadline_ms = day;
    assert_one(&o, "well", "");
}

static void runs_that_are_always_replaced_are_reported(void **state)
{
    struct job_run runs[] = {run_of(1, JOB_CANCELED, 2, 1), run_of(2, JOB_CANCELED, 1, 1),
                             run_of(3, JOB_RUNNING, 0, 0)};
    struct one o;
    (void)state;
    job_init(&o, runs, ARRAY_SIZE(runs));
    o.service.spec.job.concurrency = CONCURRENCY_REPLACE;
    assert_one(&o, "warning",
               "warning service app.web: its runs do not finish: each is stopped when the next one "
               "is due -> see 'wherry logs app.web'; if it needs more time, change its 'schedule' "
               "or 'concurrency'\n");
    runs[0].ended_ms -= 1000; /* stopped by hand */
    assert_one(&o, "well", "");
}

static void a_missed_run_is_reported_until_the_next_one_starts(void **state)
{
    struct job_run runs[] = {run_of(1, JOB_SKIPPED, 5, 0), run_of(2, JOB_RUNNING, 0, 0)};
    struct one o;
    (void)state;
    job_init(&o, runs, ARRAY_SIZE(runs));
    runs[0].scheduled_ms -= 2LL * MINUTE;
    runs[0].message = "too late";
    assert_one(&o, "well", "");
    o.view.runs_n = 1;
    assert_one(&o, "warning",
               "warning service app.web: its last run was skipped: too late -> run 'wherry job run "
               "app.web'; 'x-wherry: {catch-up: 6h}' lets runs start late [run-job app.web]\n");
    o.service.spec.job.catch_up_ms = -1;
    assert_one(&o, "well", "");
}

static void a_dependency_that_will_never_be_met_is_reported(void **state)
{
    static const struct {
        const char *name;
        enum depends_condition condition;
        enum service_mode mode;
        enum job_state run;
        bool stopped;
        const char *cause; /* NULL: it is on its way */
    } rows[] = {
        {"gone", DEPENDS_STARTED, .cause = "app.gone, which is not deployed"},
        {"db", DEPENDS_STARTED, .stopped = true, .cause = "app.db, which is stopped"},
        {"db", DEPENDS_HEALTHY, .cause = "app.db to be healthy, but it has exited"},
        {"db", DEPENDS_COMPLETED, MODE_REPLICATED_JOB, JOB_CANCELED, .cause = "run was canceled"},
        {"db", DEPENDS_COMPLETED, MODE_REPLICATED_JOB, JOB_CANCELED, true, "which is stopped"},
        {"db", DEPENDS_COMPLETED, MODE_REPLICATED_JOB, JOB_SUCCEEDED, true, NULL},
        {"db", DEPENDS_COMPLETED, MODE_REPLICATED_JOB, JOB_RUNNING, false, NULL},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct depends_spec depends = {.service = (char *)(uintptr_t)rows[i].name,
                                       .condition = rows[i].condition};
        struct service services[] = {
            {.id = 1,
             .stack = "app",
             .name = "db",
             .stopped = rows[i].stopped,
             .spec = {.replicas = 1, .mode = rows[i].mode}},
            {.id = 2,
             .stack = "app",
             .name = "web",
             .spec = {.replicas = 1, .depends_on = &depends, .depends_on_n = 1}}};
        struct job_run run = {.service_id = 1, .number = 1, .state = rows[i].run};
        struct unplaced waits = {.service_id = 2, .slot = 1, .waits_for = "app.db"};
        cleanup_of(health_reply) struct health_reply reply = {0};
        struct one o;
        one_init(&o);
        o.tasks[0].state = TASK_COMPLETE;
        o.view.services = services;
        o.view.services_n = ARRAY_SIZE(services);
        o.view.runs = &run;
        o.view.runs_n = mode_is_job(rows[i].mode);
        diagnose_one(&o.view, &waits, &services[1], &reply);
        assert_int_equal(reply.findings_n, 1);
        assert_string_equal(reply.findings[0].level, rows[i].cause ? "broken" : "note");
        assert_true(!rows[i].cause || strstr(reply.findings[0].text, rows[i].cause));
    }
}

static void a_node_whose_family_no_running_node_has_is_not_to_be_removed(void **state)
{
    struct cluster_facts f;
    struct health_reply reply = {0};
    (void)state;
    make_cluster(&f);
    f.nodes[0] = (struct node){.id = 1, .status = NODE_UP, .address = "10.0.0.1:7400"};
    f.nodes[1] = (struct node){.id = 2, .status = NODE_UP, .address = "10.0.0.2:7400"};
    f.nodes[2] = (struct node){.id = 3, .status = NODE_DOWN, .address = "[fd00::3]:7400"};
    f.members[2].status = "down";
    f.members[2].since_ms = NOW - 12 * MINUTE;
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "warning",
                 "warning member n3: down for 12 minutes -> it has only IPv6, which no running "
                 "node has: start or add a node with both IPv4 and IPv6\n");

    f.nodes[1].address6 = "[fd00::2]:7400";
    diagnose_cluster(&f.c, &reply);
    assert_found(&reply, "warning",
                 "warning member n3: down for 12 minutes -> start its daemon, or run 'wherry node "
                 "rm n3' if it is permanently lost [remove-node n3]\n");
}

static void a_broken_wireguard_device_explains_its_missing_handshakes(void **state)
{
    static const char *const pairs[] = {"a, n1", "n1, n2", "n10, n2"};
    struct health_reply reply = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
        diagnose_add(&reply, REASON_NO_HANDSHAKE, FINDING_BROKEN, "network", pairs[i], "",
                     "silent");
    diagnose_add(&reply, REASON_WIREGUARD_FAILED, FINDING_BROKEN, "network", "n1", "", "failed");
    diagnose_encryption_merge(&reply);
    assert_found(&reply, "broken", "broken network n1: failed\nbroken network n10, n2: silent\n");
}

static void a_node_without_wireguard_is_named_instead_of_a_port(void **state)
{
    struct network_way way = {.required = true};
    struct network_status_reply net = {.encryption = ENCRYPTION_ON, .ways = &way, .ways_n = 1};
    struct health_reply reply = {0};
    (void)state;
    diagnose_encryption_node("n3", &net, &reply);
    net.wireguard = "kernel";
    diagnose_encryption_node("n1", &net, &reply);
    diagnose_encryption_way(&way, "n1, n2", &reply);
    diagnose_encryption_way(&way, "n1, n3", &reply);
    diagnose_encryption_merge(&reply);
    assert_found(&reply, "warning",
                 "warning network n1, n2: container traffic must be encrypted, but is not: no "
                 "WireGuard handshake -> open 7400/udp between them\n"
                 "warning network n3: container traffic must be encrypted, but this node has no "
                 "WireGuard -> install wireguard-go on that node, then run 'wherry network encrypt "
                 "on'\n");
}

static void make_directory(const char *root, const char *path)
{
    cleanup_free char *whole = str_printf("%s/%s", root, path);
    assert_int_equal(file_mkdirs(whole, 0700, NULL), 0);
}

static void a_next_kernel_without_drbd_is_reported_where_drbd_is_used(void **state)
{
    char root[] = "/tmp/wherry-kernel-XXXXXX";
    struct health_reply reply = {0};
    (void)state;
    assert_non_null(mkdtemp(root));
    cleanup_free char *link = str_printf("%s/boot/vmlinuz", root);
    make_directory(root, "boot");
    assert_int_equal(symlink("vmlinuz-6.8.0-52-generic", link), 0);
    diagnose_kernel(root, "unused", &reply);
    make_directory(root, "sys/module/drbd/initstate");
    diagnose_kernel(root, "n1", &reply);
    make_directory(root, "lib/modules/6.8.0-52-generic/kernel/drivers/block/drbd");
    diagnose_kernel(root, "fixed", &reply);
    file_remove_tree(root, NULL);
    assert_found(&reply, "warning",
                 "warning member n1: its next kernel has no drbd module, which volumes with two "
                 "copies need -> before it reboots, install linux-modules-extra-6.8.0-52-generic "
                 "on that node\n");
}

static void a_global_service_does_not_wait_for_the_home_of_its_volume(void **state)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct unplaced waits = {.service_id = 1, .slot = 1, .nodes = 1, .refused[REFUSED_MEMORY] = 1};
    struct mount_spec mount = {.source = "data"};
    struct volume volume = {.name = "data", .home_node_id = 2};
    struct one o;
    (void)state;
    one_init(&o);
    o.service.spec = (struct spec){.mode = MODE_GLOBAL, .mounts = &mount, .mounts_n = 1};
    o.view.volumes = &volume;
    o.view.volumes_n = 1;
    diagnose_one(&o.view, &waits, &o.service, &reply);
    assert_non_null(strstr(reply.findings[0].text, "waiting for a node"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_member),
        cmocka_unit_test(test_pushed_images_that_fill_a_disk),
        cmocka_unit_test(test_ways),
        cmocka_unit_test(a_node_without_wireguard_is_named_instead_of_a_port),
        cmocka_unit_test(a_next_kernel_without_drbd_is_reported_where_drbd_is_used),
        cmocka_unit_test(test_cluster),
        cmocka_unit_test(a_node_whose_family_no_running_node_has_is_not_to_be_removed),
        cmocka_unit_test(a_broken_wireguard_device_explains_its_missing_handshakes),
        cmocka_unit_test(test_no_leader),
        cmocka_unit_test(test_credentials),
        cmocka_unit_test(test_services),
        cmocka_unit_test(test_volumes_of_one_service_on_different_nodes_are_named),
        cmocka_unit_test(a_global_service_expects_no_task_on_a_node_that_is_down),
        cmocka_unit_test(a_crash_loop_is_reported_while_its_task_runs),
        cmocka_unit_test(a_task_that_moves_keeps_the_cause_of_its_failure),
        cmocka_unit_test(a_task_whose_only_network_is_disabled_is_failing),
        cmocka_unit_test(a_start_without_progress_is_reported_after_ten_minutes),
        cmocka_unit_test(a_hung_run_that_blocks_the_schedule_is_reported),
        cmocka_unit_test(a_long_run_is_not_reported_if_it_is_usual_or_has_a_deadline),
        cmocka_unit_test(runs_that_are_always_replaced_are_reported),
        cmocka_unit_test(a_missed_run_is_reported_until_the_next_one_starts),
        cmocka_unit_test(a_dependency_that_will_never_be_met_is_reported),
        cmocka_unit_test(a_global_service_does_not_wait_for_the_home_of_its_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
