/* SPDX-License-Identifier: Apache-2.0 */
/* What goes wrong for a while. A step's <node> is the victim. */
#include "guarantees.h"

#include "census.h"
#include "outage.h"
#include "shutdown.h"

#include <signal.h>
#include <sys/param.h>

enum {
    FAILING_PERMILLE = 200,
    BLACKOUT_MS = 1000,
    BEHIND_MS = 10000, /* for which a second copy misses writes */
    AWAY_MAX_MS = 45000,
};

static struct machine *victim(const struct step *s)
{
    return &world->machines[s->about.node];
}

/* --- machines --------------------------------------------------------------------------------- */

static void start_again(const struct step *s)
{
    machine_start(s->about.node);
}

static void kill_daemon(const struct step *s)
{
    daemon_signal(s->about.node, SIGKILL);
}

static void stop_daemon(const struct step *s)
{
    daemon_signal(s->about.node, SIGTERM);
}

static void cut_power(const struct step *s)
{
    machine_cut_power(s->about.node);
}

/* The victim is the last to come back. */
static void black_out(const struct step *s)
{
    for (int machine = 0; machine < NODES; machine++)
        machine_cut_power(machine);
    pass_time(BLACKOUT_MS);
    for (int i = 1; i < NODES; i++)
        machine_start((s->about.node + i) % NODES);
}

static void shut_down(const struct step *s)
{
    machine_begin_shutdown(s->about.node);
    machine_finish_shutdown(s->about.node);
}

static void set_clock_forward(const struct step *s)
{
    victim(s)->skew_ms = INT64_C(1000) << (4 * s->about.number + 1);
}

static void set_clock_back(const struct step *s)
{
    victim(s)->skew_ms = -(INT64_C(1000) << (4 * s->about.number + 1));
}

static void set_clock_right(const struct step *s)
{
    victim(s)->skew_ms = 0;
}

static void take_port(const struct step *s)
{
    victim(s)->taken_port = (uint16_t)stack_port(s->about.stack, 0);
    replay("take_ports %d %d 1", s->about.node + 1, victim(s)->taken_port);
}

static void free_port(const struct step *s)
{
    victim(s)->taken_port = 0;
    replay("take_ports %d 0 0", s->about.node + 1);
}

/* --- disks ------------------------------------------------------------------------------------ */

static void lose_disk(const struct step *s)
{
    cut_power(s);
    machine_remove_volumes_disk(s->about.node);
    start_again(s);
}

static void find_disk(const struct step *s)
{
    machine_return_volumes_disk(s->about.node);
}

static void fill_disk(const struct step *s)
{
    victim(s)->disk_full = true;
    replay("fill_disk %d 1", s->about.node + 1);
}

static void free_disk(const struct step *s)
{
    victim(s)->disk_full = false;
    replay("fill_disk %d 0", s->about.node + 1);
}

static const int syncs_ms[REPLICAS_MAX + 1] = {2000, 50, 300, 1000};

static void slow_disk_down(const struct step *s)
{
    victim(s)->sync_ms += syncs_ms[s->about.number];
}

static void speed_disk_up(const struct step *s)
{
    victim(s)->sync_ms -= syncs_ms[s->about.number];
}

static void damage_copies(const struct step *s)
{
    mirrors_damage(s->about.node);
}

/* The second copy comes back behind, just when the first one goes. */
static void fail_in_turn(const struct step *s)
{
    const struct volume_info *volume = census_volume(s->about.stack, s->about.service);
    struct step *second = mem_copy(s, sizeof(*s));
    if (volume && census_machine(volume->copies.second_node) >= 0)
        second->about.node = census_machine(volume->copies.second_node);
    outage_begin(second); /* which keeps it */
    cut_power(second);
    pass_time(BEHIND_MS);
    cut_power(s);
    start_again(second);
    outage_end(second);
}

/* --- the network, and what is beyond it ------------------------------------------------------- */

/* A wire stays cut until the last fault that cuts it has ended. */
static void count_cut(int from, int to, bool begins)
{
    static int cuts[MACHINES][MACHINES];
    cuts[from][to] += begins ? 1 : -1;
    wire_cut(from, to, cuts[from][to] > 0);
}

static void set_cut_off(const struct step *s, bool cut)
{
    for (int other = 0; other < MACHINES; other++) {
        count_cut(s->about.node, other, cut);
        count_cut(other, s->about.node, cut);
    }
}

static void cut_off(const struct step *s)
{
    set_cut_off(s, true);
}

static void cut_one_way(const struct step *s)
{
    count_cut(s->about.node, (s->about.node + 1) % NODES, true);
}

static void reconnect_one_way(const struct step *s)
{
    count_cut(s->about.node, (s->about.node + 1) % NODES, false);
}

static void reconnect(const struct step *s)
{
    set_cut_off(s, false);
}

#define SWITCH(name, variable, value)                                                              \
    static void name##_begins(const struct step *s)                                                \
    {                                                                                              \
        (void)s;                                                                                   \
        world->variable = (value);                                                                 \
        replay(#variable " 1");                                                                    \
    }                                                                                              \
    static void name##_ends(const struct step *s)                                                  \
    {                                                                                              \
        (void)s;                                                                                   \
        world->variable = 0;                                                                       \
        replay(#variable " 0");                                                                    \
    }

SWITCH(registry_outage, registry_away, true)
SWITCH(target_outage, target_away, true)
SWITCH(target_damage, target_damaged, true)
SWITCH(failing, failing_permille, FAILING_PERMILLE)

/* --- programs --------------------------------------------------------------------------------- */

static void begin_crashes(const struct step *s)
{
    programs_break(s->about.stack, s->about.service, true);
}

static void end_crashes(const struct step *s)
{
    programs_break(s->about.stack, s->about.service, false);
}

static void begin_load(const struct step *s)
{
    programs_load(s->about.stack, s->about.service, true);
}

static void end_load(const struct step *s)
{
    programs_load(s->about.stack, s->about.service, false);
}

static void stay_away(const struct step *s)
{
    pass_time(MIN(s->lasts_ms, AWAY_MAX_MS));
}

#define ROW(effects_, text_, begin_, end_, ...)                                                    \
    {                                                                                              \
        .group = FAULTS, .effects = (effects_), .text = (text_), .begin = (begin_), .end = (end_), \
        __VA_ARGS__                                                                                \
    }

const struct action faults[] = {
    ROW(OUTAGE | DAEMON_ONLY, "the daemon of <node> is killed", kill_daemon, start_again),
    ROW(OUTAGE | ORDERLY | DAEMON_ONLY, "the daemon of <node> is stopped", stop_daemon,
        start_again),
    ROW(OUTAGE, "<node> loses power", cut_power, start_again),
    ROW(OUTAGE, "<node> loses power", cut_power, start_again),
    ROW(OUTAGE | ORDERLY, "<node> is shut down", shut_down, start_again),
    ROW(OUTAGE | ALL_NODES | ORDERLY, "all nodes lose power, and <node> stays off", black_out,
        start_again, .needs = ITS_NODE | NO_OUTAGE),
    ROW(ONLY_SIMULATED, "the clock of <node> is ahead", set_clock_forward, set_clock_right),
    ROW(ONLY_SIMULATED, "the clock of <node> is behind", set_clock_back, set_clock_right),
    ROW(0, "another program listens on the ports of <stack> on <node>", take_port, free_port),
    ROW(OUTAGE, "<node> reboots, and the disk with its volumes is missing", lose_disk, find_disk),
    ROW(OUTAGE, "the disk of <node> is full", fill_disk, free_disk),
    ROW(OUTAGE | ONLY_SIMULATED, "the disk of <node> is slow", slow_disk_down, speed_disk_up),
    ROW(ONLY_SIMULATED | DAMAGES, "the second copies on <node> are damaged", damage_copies, NULL),
    ROW(OUTAGE, "<node> is cut off", cut_off, reconnect),
    ROW(OUTAGE, "<node> is cut off", cut_off, reconnect),
    ROW(OUTAGE | TWO_NODES, "nothing from <node> reaches the next node", cut_one_way,
        reconnect_one_way),
    ROW(OUTAGE | ONLY_SIMULATED, "the two copies of <volume> fail in turn, the last on <node>",
        fail_in_turn, start_again, .needs = TWO_COPIES | ITS_NODE | NO_OUTAGE),
    ROW(OUTAGE, "the single <service> is cut off with <node>", cut_off, reconnect,
        .needs = RUNNING | ITS_NODE | NO_OUTAGE, .storage = SHARED, .feature = "single:"),
    ROW(OUTAGE, "a task of <service> is cut off with <node>", cut_off, reconnect,
        .needs = MOVABLE | RUNNING | ITS_NODE | NO_OUTAGE),
    ROW(OUTAGE, "the job <service> is cut off with <node>", cut_off, reconnect,
        .needs = A_JOB | RUNNING | ITS_NODE | NO_OUTAGE, .after = {"job run --detach"}),
    ROW(OUTAGE, "the restore of <volume> is cut off with <node>", cut_off, reconnect,
        .needs = AN_OPERATION | ITS_NODE | NO_OUTAGE, .storage = NAMED, .thing = "target",
        .after = {"backup now --", "volume restore <volume> --at latest --detach"}),
    ROW(ONLY_SIMULATED, "<service> keeps crashing", begin_crashes, end_crashes,
        .needs = A_SERVICE | RUNNING),
    ROW(ONLY_SIMULATED, "<service>, which has few restarts, keeps crashing", begin_crashes,
        end_crashes, .needs = A_SERVICE | RUNNING, .feature = "restart_policy:"),
    ROW(0, "the registry is away", registry_outage_begins, registry_outage_ends),
    ROW(0, "the backup target is away", target_outage_begins, target_outage_ends),
    /* What is found damaged is saved again. */
    ROW(ONLY_SIMULATED | BACKS_UP, "the backup target returns damaged data", target_damage_begins,
        target_damage_ends),
    ROW(ONLY_SIMULATED, "some calls to the machine fail", failing_begins, failing_ends),
    {.group = MANAGING,
     .effects = ONLY_SIMULATED,
     .text = "<service> is under load",
     .needs = RUNNING,
     .feature = "autoscale:",
     .begin = begin_load,
     .end = end_load},
    {.group = MANAGING, .text = "nobody does anything for a while", .begin = stay_away},
    {0},
};
