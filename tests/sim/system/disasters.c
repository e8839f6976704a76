/* SPDX-License-Identifier: Apache-2.0 */
/* What goes wrong for good, and what the manual tells people to do then. */
#include "coordinator.h"

#include "base/fs/file.h"
#include "data.h"
#include "outage.h"

enum {
    BOOT_MS = 3000,
    DOWN_MS = 5000, /* after which the others count a node as down */
};

static int next_node(const struct step *s)
{
    return (s->about.node + 1) % NODES;
}

static void begin_disaster(const struct step *s)
{
    settle(s);
    guarantees_on_step(s);
    outage_begin(s);
}

static void replace_machine(const struct step *s)
{
    begin_disaster(s);
    machine_cut_power(s->about.node);
    machine_wipe(s->about.node);
    data_on_lost_disk(s->about.node);
    pass_time(s->lasts_ms + DOWN_MS);
    free(must_succeed(play_command(next_node(s), "node rm --yes --force n%d", s->about.node + 1)));
    machine_start(s->about.node);
    pass_time(BOOT_MS);
    admit_node(s->about.node, next_node(s));
    outage_end(s);
    settle(s);
}

static void roll_back_disk(const struct step *s)
{
    begin_disaster(s);
    machine_cut_power(s->about.node);
    machine_save_disk(s->about.node);
    machine_start(s->about.node);
    pass_time(s->lasts_ms + BOOT_MS);
    machine_cut_power(s->about.node);
    machine_roll_back_disk(s->about.node);
    data_on_lost_disk(s->about.node);
    machine_start(s->about.node);
    outage_end(s);
}

/* --- the whole cluster ------------------------------------------------------------------------ */

static void lose_cluster(bool with_disks)
{
    pass_time(DOWN_MS);
    for (int machine = 0; machine < NODES; machine++)
        machine_cut_power(machine);
    for (int machine = 0; machine < NODES; machine++) {
        if (with_disks)
            machine_wipe(machine);
        else
            machine_lose_state(machine);
        machine_start(machine);
    }
    if (with_disks)
        data_on_lost_cluster();
    else
        data_on_lost_state();
    pass_time(BOOT_MS);
}

static void join_others(void)
{
    for (int machine = 1; machine < NODES; machine++)
        admit_node(machine, 0);
    create_tokens();
}

static bool succeeds(struct user_command *command)
{
    const int status = command->status;
    user_command_free(command);
    return status == 0;
}

static void restore_from_file(const struct step *s)
{
    settle(s);
    free(must_succeed(play_command(0, "backup --force /server/state")));
    guarantees_on_step(s);
    lose_cluster(false);
    free(must_succeed(play_command(0, "restore /server/state")));
    pass_time(s->lasts_ms);
    join_others();
}

static void restore_from_target(const struct step *s, bool with_disks)
{
    settle(s);
    guarantees_on_step(s);
    if (!file_exists(ROOTS "/server/key"))
        succeeds(play_command(0, "backup target set /server/backups --key-out /server/key"));
    data_on_backup_begun();
    struct user_command *cluster = user_command_run(0, "cluster inspect --format {cluster}");
    cleanup_free char *id = must_succeed(cluster);
    const bool saves_all = s->about.number > 0;
    if (!succeeds(play_command(0, "backup now --timeout 60s%s%s", saves_all ? "" : " ",
                               saves_all ? "" : stack_names[s->about.stack]))) {
        tell("# without that backup, the cluster is not lost after all");
        return;
    }
    if (saves_all)
        data_on_backup_done();
    lose_cluster(with_disks);
    free(must_succeed(
        play_command(0, "restore --from /server/backups --key-file /server/key --cluster %s", id)));
    join_others();
    succeeds(play_command(0, "restore --start --timeout 40s"));
}

static void restore_on_old_disks(const struct step *s)
{
    restore_from_target(s, false);
}

static void restore_on_new_machines(const struct step *s)
{
    restore_from_target(s, true);
}

#define ROW(effects_, text_, begin_)                                                               \
    {                                                                                              \
        .group = DISASTERS, .effects = (effects_), .text = (text_), .begin = (begin_)              \
    }

#define NEW_CLUSTER (CHANGES | UPDATES | BACKS_UP)

const struct action disasters[] = {
    ROW(OUTAGE | LABELS, "<node> will die, and a new machine take its name", replace_machine),
    ROW(OUTAGE, "the disk of <node> will go back to a snapshot", roll_back_disk),
    ROW(NEW_CLUSTER, "all nodes will lose their state", restore_from_file),
    ROW(NEW_CLUSTER, "all nodes will lose their state", restore_on_old_disks),
    ROW(NEW_CLUSTER, "all machines will be lost", restore_on_new_machines),
    {0},
};
