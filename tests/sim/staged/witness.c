/* SPDX-License-Identifier: Apache-2.0 */
/* A witness votes, runs nothing and has no keys. With two other nodes, any one may be lost. */
#include "stage.h"

#include <glob.h>
#include <signal.h>

enum {
    WITNESS = N3,
    BOOT_MS = 500,
};

static void boot(int machine, const char *options)
{
    world->machines[machine].options = options;
    machine_start(machine);
    pass_time(BOOT_MS);
}

static void stop(int machine, int signal)
{
    daemon_signal(machine, signal);
    within(20, !world->processes[machine].pid);
}

static const char *join(int status, int machine, int via, const char *token)
{
    return exits(status, machine, "join 10.0.0.%d --token %.*s", via + 1, (int)strcspn(token, "\n"),
                 token);
}

static int voters_up(int asked)
{
    return lines(wherry(asked, "node ls --format {status}:{votes}")->output, "^up:true$");
}

static void form_cluster(void)
{
    form_cluster_of(2);
    expect(lines(succeeds(N1, "status"), "voters .*1: no fault tolerance"));
    boot(WITNESS, "--witness");
    join(0, WITNESS, N1, succeeds(N1, "token create --join --witness -q"));
    within(20, voters_up(N1) == 3 && voters_up(WITNESS) == 3);
}

static void deploy(void)
{
    compose("app", "services: {web: {image: web, deploy: {replicas: 4}},"
                   "           everywhere: {image: web, deploy: {mode: global}}}");
    succeeds(WITNESS, "deploy -f app/compose.yaml");
}

static int tasks_running(const char *service, int machine)
{
    return lines(succeeds(WITNESS, "ps --format {node}:{state}:{desired} %s", service),
                 "^n%d:running:run$", machine + 1);
}

static bool is_shown_as_witness(void)
{
    return lines(succeeds(N1, "node ls"), "n3 +up +witness ");
}

/* --- joining and leaving ---------------------------------------------------------------------- */

STAGED_RUN(a_witness_gives_two_nodes_fault_tolerance_until_it_leaves)
{
    form_cluster();
    expect(is_shown_as_witness());
    expect(lines(succeeds(WITNESS, "status"), "voters .*3: survives the loss of any one"));

    succeeds(WITNESS, "leave --yes");
    within(20, lines(succeeds(N1, "node ls --format {votes}"), "^true$") == 1);
}

STAGED_RUN(a_witness_cannot_create_a_cluster)
{
    boot(WITNESS, "--witness");
    expect(lines(exits(2, WITNESS, "init"), "a witness cannot be the first node"));
}

STAGED_RUN(neither_a_witness_nor_its_token_admits_a_full_node)
{
    form_cluster();
    boot(N4, NULL);
    expect(lines(join(6, N4, N1, succeeds(N1, "token create --join --witness -q")),
                 "is for a witness"));
    expect(lines(join(7, N4, WITNESS, succeeds(N1, "token -q")), "is a witness.*use another node"));
}

STAGED_RUN(a_node_stays_a_witness_or_a_full_node_as_it_joined)
{
    form_cluster();
    stop(WITNESS, SIGKILL);
    boot(WITNESS, NULL);
    within(30, voters_up(WITNESS) == 3);
    expect(is_shown_as_witness());
    expect(lines(exits(2, WITNESS, "image ls"), "is a witness"));

    stop(N2, SIGTERM);
    expect(lines(exits(2, N2, "node --name n2 --address 10.0.0.2 --witness"),
                 "joined its cluster as a full node"));
    daemon_start(N2);
    within(30, voters_up(N2) == 3);
}

/* --- what it lacks ---------------------------------------------------------------------------- */

STAGED_RUN(a_witness_has_no_tasks_and_no_images)
{
    form_cluster();
    deploy();
    expect(!lines(succeeds(N1, "ps --format {node}"), "^n3$"));
    expect(tasks_running("app.everywhere", N1) == 1 && tasks_running("app.everywhere", N2) == 1);
    expect(lines(exits(2, WITNESS, "image ls"), "is a witness and has no images"));
}

static bool has_identity_file(int machine, const char *pattern)
{
    cleanup_free char *directory = machine_path(machine, DATA_DIR "/identity");
    cleanup_free char *path = str_printf("%s/%s", directory, pattern);
    glob_t found = {0};
    const bool exists = glob(path, 0, NULL, &found) == 0;
    globfree(&found);
    return exists;
}

STAGED_RUN(a_witness_has_no_keys_to_recover_a_cluster_with)
{
    form_cluster();
    deploy();
    expect(has_identity_file(N2, "cluster*") && has_identity_file(WITNESS, "node*"));
    expect(!has_identity_file(WITNESS, "cluster*") && !has_identity_file(WITNESS, "ca.key*"));

    stop(WITNESS, SIGTERM);
    expect(lines(exits(2, WITNESS, "recover --yes"), "cannot recover from a witness"));
    daemon_start(WITNESS);
    within(30, voters_up(WITNESS) == 3);
}

/* --- losses ----------------------------------------------------------------------------------- */

static bool leader_is(const char *name)
{
    return lines(wherry(WITNESS, "status --format leader={leader}")->output, "^leader=%s$", name);
}

STAGED_RUN(a_witness_that_wins_an_election_hands_over_to_a_full_node)
{
    form_cluster();
    deploy();
    expect(leader_is("n1"));
    /* N2 misses a change, so only the witness can win once N1 is gone. */
    wires_cut_off(N2, true);
    succeeds(N1, "scale --detach app.web=5");
    wires_cut_off(N1, true);
    within(20, leader_is(""));
    wire_cut(N2, WITNESS, false);
    wire_cut(WITNESS, N2, false);
    within(30, leader_is("n2"));

    wires_cut_off(N1, false);
    within(20, voters_up(N1) == 3);
    succeeds(WITNESS, "scale --detach app.web=3");
}

STAGED_RUN(a_witness_lets_the_other_node_take_over_from_a_lost_leader)
{
    form_cluster();
    deploy();
    expect(leader_is("n1"));
    machine_cut_power(N1);
    within(30, leader_is("n2"));
    succeeds(WITNESS, "scale --detach app.web=5");
    within(30, tasks_running("app.web", N2) == 5);
    machine_start(N1);
    within(30, voters_up(N1) == 3);
}

STAGED_RUN(changes_go_on_without_the_witness)
{
    form_cluster();
    deploy();
    stop(WITNESS, SIGKILL);
    succeeds(N1, "scale --detach app.web=3");
}
