/* SPDX-License-Identifier: Apache-2.0 */
/* Anonymous volumes through drains, moves and recoveries. The guarantees check the rows of shop.db
 * at each of its starts, and that it has one writer. */
#include "stage.h"

#include "base/file.h"

#include <glob.h>
#include <sys/mount.h>

#define PINNED_VOLUME "volumes: [/pinned], x-wherry: {failover: never}"
#define PLAIN_VOLUME  "volumes: [/anonymous]"

static const char *deploy_output;

static int db_machine(void)
{
    expect(running("shop.db") == 1);
    return next_running("shop.db", NULL)->machine;
}

static void deploy_db(int via, const char *keys)
{
    compose("shop", "services: {db: {image: db, environment: {SERVICE: shop.db}, %s}}", keys);
    deploy_output = succeeds(via, "deploy -f shop/compose.yaml");
    pass_time(3000);
}

/* Returns the machine of the task. */
static int begin_with_db(const char *keys)
{
    form_cluster_of(3);
    deploy_db(N1, keys);
    return db_machine();
}

static void declare(unsigned effects)
{
    static struct action action = {.group = FAULTS, .text = "<stack>"};
    static const struct step step = {.action = &action};
    action.effects = effects;
    guarantees_on_step(&step);
}

static void isolate(int machine, bool cut)
{
    declare(FAULT);
    for (int other = N1; other <= N3; other++) {
        wire_cut(machine, other, cut && other != machine);
        wire_cut(other, machine, cut && other != machine);
    }
}

STAGED_RUN(slot_volumes_with_failover_never_outlast_a_drain_of_their_lost_node)
{
    const int home = begin_with_db(PINNED_VOLUME), via = (home + 1) % 3;
    isolate(home, true);
    pass_time(15000);
    expect(lines(succeeds(via, "node drain --dry-run n%d", home + 1), "wait .*shop.db.1"));
    expect(lines(exits(12, via, "node drain n%d", home + 1), "volume renew shop.db.1"));
    succeeds(via, "node drain -d --yes n%d", home + 1);
    pass_time(15000);
    expect(db_machine() == home);
    isolate(home, false);
    within(40, serving("shop.db") == 1 && db_machine() != home);
}

STAGED_RUN(slot_volumes_with_failover_never_are_awaited_on_a_drained_node_until_renewed)
{
    const int home = begin_with_db(PINNED_VOLUME), via = (home + 1) % 3;
    succeeds(via, "stop shop.db");
    succeeds(via, "node drain n%d", home + 1);
    machine_cut_power(home);
    pass_time(15000);
    succeeds(via, "start -d shop.db");
    pass_time(10000);
    expect(running("shop.db") == 0);
    declare(GIVES_UP);
    succeeds(via, "volume renew shop.db.1");
    within(20, serving("shop.db") == 1);
}

STAGED_RUN(slot_volumes_are_left_behind_by_a_drain_only_after_asking)
{
    const int home = begin_with_db(PLAIN_VOLUME ", x-wherry: {failover: 1h}"), via = (home + 1) % 3;
    declare(FAULT);
    machine_cut_power(home);
    pass_time(15000);
    expect(lines(exits(12, via, "node drain -d n%d", home + 1), "shop.db.1 .*without its data"));
    expect(lines(succeeds(via, "node drain --dry-run n%d", home + 1), "move .*without its data"));
    succeeds(via, "node drain -d --yes n%d", home + 1);
    within(20, serving("shop.db") == 1);
}

STAGED_RUN(slot_volumes_get_a_warning_only_if_a_task_may_start_without_them)
{
    begin_with_db(PINNED_VOLUME);
    expect(!lines(deploy_output, "starts empty"));
    compose("app", "services: {cache: {image: db, volumes: [/data]}}");
    expect(lines(succeeds(N1, "deploy -f app/compose.yaml"), "starts empty"));
}

STAGED_RUN(slot_volumes_are_not_recovered_beside_a_task_that_may_still_run)
{
    const int old = begin_with_db(PINNED_VOLUME), next = (old + 1) % 3;
    declare(GIVES_UP);
    succeeds(old, "volume renew shop.db.1");
    pass_time(5000);
    succeeds(old, "move shop.db.1 n%d", next + 1);
    isolate(next, true);
    succeeds(old, "volume recover shop.db.1");
    pass_time(20000);
    expect(db_machine() == next);
    isolate(next, false);
    within(40, serving("shop.db") == 1 && db_machine() == old);
}

/* The task fails over, and its node joins again. Returns that machine. */
static int lose_and_rejoin(bool keeps_volumes)
{
    const int old = begin_with_db(PLAIN_VOLUME), via = (old + 1) % 3;
    declare(FAULT);
    machine_cut_power(old);
    within(30, serving("shop.db") == 1);
    succeeds(via, "node rm --yes n%d", old + 1);
    expect(file_remove_tree(machine_path(old, DATA_DIR "/identity"), NULL) == 0);
    expect(file_remove_tree(machine_path(old, DATA_DIR "/raft"), NULL) == 0);
    if (!keeps_volumes)
        machine_wipe(old);
    start_and_join(old, via);
    pass_time(5000);
    return old;
}

STAGED_RUN(slot_volumes_are_not_recovered_from_a_new_machine_of_the_same_name)
{
    const int old = lose_and_rejoin(false);
    const struct box *box = next_running("shop.db", NULL);
    const int64_t started_ms = box->started_ms;
    expect(lines(wherry(N1, "status")->output, "earlier machine named n%d", old + 1));
    for (int via = N1; via <= N3; via++) {
        const struct user_command *recover = wherry(via, "volume recover shop.db");
        expect(recover->status != 0 && lines(recover->output, "earlier machine"));
    }
    pass_time(5000);
    expect(next_running("shop.db", NULL) == box && box->started_ms == started_ms);
}

STAGED_RUN(slot_volumes_are_recovered_from_an_old_disk_that_has_joined_again)
{
    const int old = lose_and_rejoin(true);
    succeeds((old + 1) % 3, "volume recover shop.db");
    within(20, serving("shop.db") == 1 && db_machine() == old);
    pass_time(3000);
    expect(!lines(wherry(N1, "status")->output, "without its data"));
}

/* Give the task more data than the other machines have room for. */
static void outgrow_other_disks(int home)
{
    glob_t found = {0};
    expect(glob(machine_path(home, DATA_DIR "/volumes/_shop*"), 0, NULL, &found) == 0);
    FILE *file = fopen(str_printf("%s/large", found.gl_pathv[0]), "we");
    expect(file && fprintf(file, "%200000d", 1) > 0 && fclose(file) == 0);
    globfree(&found);
    for (int other = N1; other <= N3; other++)
        expect(other == home || mount("tmpfs", machine_path(other, DATA_DIR "/volumes"), "tmpfs", 0,
                                      "size=64k") == 0);
}

static void fail_to_copy(const char *keys)
{
    const int home = begin_with_db(keys);
    outgrow_other_disks(home);
    expect(lines(exits(1, N1, "move --timeout 60s shop.db.1"), "runs on n%d again", home + 1));
    const struct user_command *drain = wherry(N1, "node drain --timeout 60s n%d", home + 1);
    expect(drain->status != 0 && lines(drain->output, "was canceled"));
    within(20, serving("shop.db") == 1 && db_machine() == home);
    expect(lines(succeeds(N1, "events"), "drain canceled: shop.db.1: .*No space"));
}

STAGED_RUN(slot_volumes_that_cannot_be_copied_get_their_task_back)
{
    fail_to_copy(PLAIN_VOLUME);
}

STAGED_RUN(slot_volumes_that_cannot_be_copied_get_their_stateful_replica_back)
{
    fail_to_copy(PLAIN_VOLUME ", x-wherry: {stateful: true}");
}
