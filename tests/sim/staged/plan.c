/* SPDX-License-Identifier: Apache-2.0 */
/* What a plan foresees is what then happens, for deploys, scaling and draining. */
#include "stage.h"

#include <stdio.h>

#define APP   "-f app/compose.yaml"
#define STEPS "--format '{action} {object} {node}'"

enum {
    SLOTS_MAX = 7,
    CALM_MS = 5000,
};

static void write_app(int release)
{
    compose("app",
            "services:\n"
            "  web:\n"
            "    image: web\n"
            "    environment: {RELEASE: %d}\n"
            "    deploy: {replicas: 4, update_config: {parallelism: 2, monitor: 1s}}\n"
            "  db: {image: db, volumes: ['data:/d']}\n"
            "  far: {image: far, deploy: {placement: {constraints: [node.labels.zone == moon]}}}\n"
            "volumes: {data: {}}\n",
            release);
}

static const char *tasks(void)
{
    return succeeds(N1, "ps -f desired=run -f state=running --format '{name} {node} {id}'");
}

/* True if @n tasks run, and none is still ending, which the next plan would count. */
static bool is_up(int n)
{
    const char *states = succeeds(N1, "ps --format '{desired} {state}'");
    return lines(states, "^run running$") == n && !lines(states, "^end running$");
}

static void prepare(void)
{
    form_cluster_of(3);
    succeeds(N1, "cluster set rebalance=off");
    write_app(1);
}

static void deploy_app(void)
{
    prepare();
    succeeds(N1, "deploy -d " APP);
    within(30, is_up(5));
}

struct placed {
    int node; /* 1 for n1; 0: the task does not run */
    long id;
};

static struct placed find_task(const char *list, const char *name)
{
    cleanup_free char *start = str_printf("%s n", name);
    const char *line = strstr(list, start);
    if (!line)
        return (struct placed){0};
    line += strlen(start);
    return (struct placed){.node = *line - '0', .id = strtol(line + 1, NULL, 10)};
}

static int node_of(const char *name)
{
    return find_task(tasks(), name).node;
}

static int other_than(int node)
{
    return node == 1 ? 2 : 1;
}

/* If the task @name has changed, @plan must have foreseen how. Returns whether it has changed. */
static bool expect_foreseen(const char *plan, const char *name, const char *before, const char *now)
{
    const struct placed old = find_task(before, name), new = find_task(now, name);
    if (old.id == new.id)
        return false;
    const char *action = !old.node              ? "place"
                         : !new.node            ? "stop"
                         : old.node == new.node ? "replace"
                                                : "move";
    if (lines(plan, "^%s %s n%d$", action, name, new.node ?: old.node) != 1)
        stage_fail("the plan lacks '%s %s n%d'", action, name, new.node ?: old.node);
    return true;
}

/* All that @plan has foreseen has happened to the tasks of @before, and nothing else. Returns how
 * many have changed. */
static int expect_as_planned(const char *plan, const char *before)
{
    const char *now = tasks();
    int changed = expect_foreseen(plan, "app.db.1", before, now);
    changed += expect_foreseen(plan, "app.far.1", before, now);
    for (int slot = 1; slot <= SLOTS_MAX; slot++) {
        cleanup_free char *name = str_printf("app.web.%d", slot);
        changed += expect_foreseen(plan, name, before, now);
    }
    expect(lines(plan, "^(place|replace|move|stop) ") == changed);
    return changed;
}

/* --- what becomes of tasks -------------------------------------------------------------------- */

STAGED_RUN(a_first_deploy_goes_as_planned)
{
    prepare();
    const char *plan = succeeds(N1, "plan " APP " " STEPS);
    expect(lines(plan, "^wait ") == 1);
    expect(lines(succeeds(N1, "plan " APP " --format '{action} {object} {detail}'"),
                 "^wait app.far.1 .*not meet"));
    succeeds(N1, "deploy -d " APP);
    within(30, is_up(5));
    expect(expect_as_planned(plan, "") == 5);
    succeeds(N1, "plan --exit-code " APP);
}

STAGED_RUN(an_update_goes_as_planned)
{
    deploy_app();
    const char *before = tasks();
    write_app(2);
    expect(lines(succeeds(N1, "deploy --dry-run " APP), "^update"));
    const char *plan = succeeds(N1, "plan " APP " " STEPS);
    succeeds(N1, "deploy -d " APP);
    within(60, lines(succeeds(N1, "ls --format {rollout} app.web"), "^done$") && is_up(5));
    expect(expect_as_planned(plan, before) == 4);
}

static void scale_as_planned(int replicas)
{
    const char *before = tasks();
    const char *plan = succeeds(N1, "scale --dry-run " STEPS " app.web=%d", replicas);
    pass_time(CALM_MS);
    expect(str_equal(tasks(), before));
    succeeds(N1, "scale -d app.web=%d", replicas);
    within(30, is_up(replicas + 1));
    expect_as_planned(plan, before);
}

STAGED_RUN(scaling_goes_as_planned)
{
    deploy_app();
    scale_as_planned(SLOTS_MAX);
    scale_as_planned(2);
}

STAGED_RUN(draining_goes_as_planned)
{
    deploy_app();
    succeeds(N1, "scale app.web=5");
    const char *before = tasks();
    const int home = node_of("app.db.1"), other = other_than(home);
    const char *plan = succeeds(N1, "node drain --dry-run " STEPS " n%d", other);
    succeeds(N1, "node drain n%d", other);
    within(30, is_up(6));
    expect(expect_as_planned(plan, before) > 0);

    succeeds(N1, "node activate n%d", other);
    expect(lines(succeeds(N1, "node drain --dry-run " STEPS " n%d", home), "^wait app.db.1 "));
    expect(lines(exits(3, N1, "node drain --dry-run mars"), "no such node: mars"));
}

/* --- the loss of a node ----------------------------------------------------------------------- */

STAGED_RUN(a_plan_says_whether_a_stack_survives_the_loss_of_a_node)
{
    deploy_app();
    expect(lines(succeeds(N2, "plan " APP),
                 "^Stack app does not survive the loss of a node: only n%d has volume app_data\\.$",
                 node_of("app.db.1")));

    compose("web", "services: {a: {image: web}}");
    const char *token = succeeds(N1, "token create -q --role viewer --stack web looker");
    const char *actions =
        succeeds(N1, "-H 10.0.0.2 --token %.*s plan --format {action} -f web/compose.yaml web",
                 (int)strcspn(token, "\n"), token);
    expect(str_ends(actions, "\nsurvives\n"));
}

static void write_volume(const char *keys)
{
    compose("two", "{services: {a: {image: web, volumes: ['v:/v']}}, volumes: {v: {%s}}}", keys);
}

STAGED_RUN(copies_that_cannot_be_made_are_refused)
{
    form_cluster_of(3);
    write_volume("x-wherry: {copies: 3}");
    expect(lines(exits(2, N1, "plan -f two/compose.yaml"), "must be 1 or 2"));
    write_volume("x-wherry: {copies: 2}, driver_opts: {type: none, o: bind, device: /srv}");
    expect(lines(exits(2, N1, "deploy -f two/compose.yaml"), "cannot be combined with a type"));
}

/* --- more than one file ----------------------------------------------------------------------- */

static const char *in_project(const char *arguments)
{
    const struct user_command *command =
        wherry_await(user_command_start(N1, "/root/app", arguments));
    expect(command->status == 0);
    return command->output;
}

STAGED_RUN(a_plan_merges_a_second_file_or_an_override)
{
    deploy_app();
    compose("production", "services: {web: {environment: {RELEASE: 9}}, db: {volumes: !reset []}}");
    const char *merged = succeeds(N1, "plan " APP " -f production/compose.yaml");
    expect(lines(merged, "^update *app.web .*environment"));
    expect(lines(merged, "^update *app.db .*volumes"));
    expect(lines(merged, "^update") == 2);

    cleanup_free char *from = machine_path(N1, "/root/production/compose.yaml");
    cleanup_free char *to = machine_path(N1, "/root/app/compose.override.yaml");
    cleanup_free char *announced = str_printf("Also using compose.override.yaml, found next to the "
                                              "Compose file; pass -f FILE to skip it.\n%s",
                                              merged);
    check(rename(from, to) == 0);
    expect(str_equal(in_project("plan"), announced));
    expect(lines(in_project("plan -f compose.yaml"), "^No changes"));
}

/* --- commands for one service or task --------------------------------------------------------- */

STAGED_RUN(a_move_waits_until_it_is_done_or_says_why_it_cannot_be)
{
    deploy_app();
    const int to = other_than(node_of("app.web.1")), home = node_of("app.db.1");
    succeeds(N1, "move app.web.1 n%d", to);
    expect(node_of("app.web.1") == to);
    expect(lines(exits(5, N1, "move app.db.1 n%d", other_than(home)),
                 "stays on n%d.*wherry volume move [a-z_]+ n%d", home, other_than(home)));
}

STAGED_RUN(a_service_without_tasks_takes_no_signal_and_is_removed_alone)
{
    deploy_app();
    expect(lines(exits(5, N1, "kill app.far"), "app.far has no running tasks"));
    expect(lines(succeeds(N1, "rm app.far"), "Service app.far removed"));
    const char *names = succeeds(N1, "ls --format {name} app");
    expect(lines(names, ".") == 2 && lines(names, "^app.(db|web)$") == 2);
}

STAGED_RUN(a_plan_does_not_claim_to_create_a_directory)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web, volumes: ['/srv/none:/in:ro']}}");
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "/srv/none .*it will be an empty dir"));
}

static int deploy_three_databases(const char *stack, const char *peers)
{
    unsigned machines = 0;
    compose(stack,
            "x-db: &db {image: db, environment: {SERVICE: %s, PEERS: '%s'}}\n"
            "services: {e1: {<<: *db, volumes: ['a:/data']}, e2: {<<: *db, volumes: ['b:/data']},"
            " e3: {<<: *db, volumes: ['c:/data']}}\nvolumes: {a: {}, b: {}, c: {}}",
            stack, peers);
    succeeds(N1, "deploy -f %s/compose.yaml", stack);
    for (const struct box *b = NULL; (b = next_running(stack, b));)
        machines |= 1U << b->machine;
    return __builtin_popcount(machines);
}

STAGED_RUN(volumes_of_services_that_name_each_other_are_spread)
{
    form_cluster_of(3);
    expect(deploy_three_databases("plain", "node1,node2,node3") == 1);
    expect(deploy_three_databases("etcd",
                                  "e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380") == 3);
    const char *plan = succeeds(N1, "plan -f etcd/compose.yaml");
    expect(lines(plan, "replicate") && !lines(plan, "DRBD|copies: 2"));
}

STAGED_RUN(volumes_that_hold_a_task_keep_it_from_starting_empty)
{
    form_cluster_of(1);
    compose("app", "services:\n"
                   "  held: {image: db, volumes: ['db:/data/db', /data/configdb]}\n"
                   "  free: {image: db, volumes: ['ram:/data/db', /data/configdb]}\n"
                   "volumes: {db: {}, ram: {driver_opts: {type: tmpfs, device: tmpfs}}}");
    const char *plan = succeeds(N1, "plan -f app/compose.yaml");
    expect(lines(plan, "app.free keeps /data/configdb") && !lines(plan, "app.held keeps"));
}

STAGED_RUN(a_plan_does_not_create_a_service_that_is_still_being_removed)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web}, old: {image: old, stop_grace_period: 60s,"
                   " environment: {SERVICE: old, DOES: deaf}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    compose("app", "services: {web: {image: web}}");
    succeeds(N1, "deploy --detach --prune -f app/compose.yaml");
    expect(!lines(succeeds(N1, "plan --exit-code --prune -f app/compose.yaml"), "^create"));
    expect(running("old") == 1);
}

/* The deadline of that rollout waits too, so a plan must not wait for it. */
STAGED_RUN(a_plan_ends_while_a_task_of_a_rollout_is_kept_stopped)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose(
            "app",
            "volumes: {data: {}}\nservices:\n"
            "  db: {image: 'db:%d', volumes: ['data:/d'], deploy: {update_config: {monitor: 5m}}}\n"
            "  slow: {image: slow, volumes: ['data:/d'], stop_grace_period: 2m, environment: "
            "{DOES: deaf}}\n"
            "  web: {image: web}\n",
            release);
        succeeds(N1, "deploy --yes --detach " APP);
        pass_time(CALM_MS);
    }
    succeeds(N1, "volume export --force app_data data.tar");
    wherry_start(N1, "volume import --force app_data data.tar");
    within(30, lines(succeeds(N1, "ps --format {state} app.db"), "^waiting$"));
    expect(lines(succeeds(N1, "scale --dry-run app.web=2"), "app.web.2"));
}
