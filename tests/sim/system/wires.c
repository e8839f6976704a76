/* SPDX-License-Identifier: Apache-2.0 */
/* Connections behave like TCP's: a cut one holds its messages back, and breaks after a while. */
#include "coordinator.h"

#include <sys/param.h>

enum {
    TIMEOUT_MS = 5000,
    REDIAL_MS = 1000,
};

/* When each connection, by its lower machine first, breaks although nothing is cut; 0: never. */
static int64_t breaks_ms[MACHINES][MACHINES];

static struct wire *wire_of(int from, int to)
{
    return &world->machines[from].wires[to];
}

static bool accepts(const struct machine *a, const struct machine *b)
{
    for (size_t i = 0; a->listens && i < a->peers_n; i++)
        if (a->peers[i].id == b->node_id && a->peers[i].key == b->key)
            return true;
    return false;
}

static void set_connected(int from, int to, bool connected)
{
    struct wire *wire = wire_of(from, to);
    wire->connected = connected;
    queue_clear(&wire->queue);
    if (connected)
        wire->peer_id = world->machines[from].node_id;
    if (!world->processes[to].pid)
        return;
    struct message *m =
        message_new(connected ? MESSAGE_PEER_UP : MESSAGE_PEER_DOWN, wire->peer_id, NULL, 0);
    m->from = from;
    process_post(&world->processes[to], m);
}

static void set_pair(int a, int b, bool connected)
{
    breaks_ms[a][b] = 0;
    set_connected(a, b, connected);
    set_connected(b, a, connected);
}

/* Returns when it breaks. */
static int64_t step_pair(int a, int b)
{
    const struct wire *there = wire_of(a, b), *back = wire_of(b, a);
    const bool wanted = accepts(&world->machines[a], &world->machines[b]) &&
                        accepts(&world->machines[b], &world->machines[a]);
    int64_t end_ms = breaks_ms[a][b] ? breaks_ms[a][b] : NEVER;
    if (there->cut)
        end_ms = MIN(end_ms, there->cut_ms + TIMEOUT_MS);
    if (back->cut)
        end_ms = MIN(end_ms, back->cut_ms + TIMEOUT_MS);
    /* A machine that is back resets what is left of its old connections. */
    if (there->connected && (end_ms <= world->now_ms || wanted == (breaks_ms[a][b] != 0)))
        set_pair(a, b, false);
    if (!there->connected && wanted && !there->cut && !back->cut) {
        set_pair(a, b, true);
        return NEVER;
    }
    return there->connected ? end_ms : NEVER;
}

/* A node keeps dialing a peer that refuses it, and that peer learns who calls if both have the same
 * CA. Returns when @from dials next. */
static int64_t redial(int from, int to)
{
    static int64_t next_ms[MACHINES][MACHINES];
    const struct machine *caller = &world->machines[from], *called = &world->machines[to];
    if (!accepts(caller, called) || !called->listens || accepts(called, caller) ||
        wire_of(from, to)->cut || wire_of(to, from)->cut ||
        memcmp(caller->ca_hash, called->ca_hash, sizeof(caller->ca_hash)) != 0)
        return NEVER;
    if (next_ms[from][to] <= world->now_ms) {
        next_ms[from][to] = world->now_ms + REDIAL_MS;
        struct message *m = message_new(MESSAGE_UNKNOWN, caller->node_id, caller->public_key,
                                        caller->public_key_len);
        m->from = from;
        process_post(&world->processes[to], m);
    }
    return next_ms[from][to];
}

int64_t wires_step(void)
{
    static int64_t next_step_ms;
    if (world->wires_changed || next_step_ms <= world->now_ms) {
        world->wires_changed = false;
        next_step_ms = NEVER;
        for (int a = 0; a < MACHINES; a++)
            for (int b = a + 1; b < MACHINES; b++) {
                const int64_t end_ms = step_pair(a, b);
                const int64_t there_ms = redial(a, b), back_ms = redial(b, a);
                next_step_ms = MIN(MIN(next_step_ms, end_ms), MIN(there_ms, back_ms));
            }
    }
    return next_step_ms;
}

void wire_cut(int from, int to, bool cut)
{
    struct wire *wire = wire_of(from, to);
    if (cut != wire->cut && from != to && from < NODES && to < NODES)
        replay("cut_wire %d %d %d", from + 1, to + 1, cut);
    if (cut && !wire->cut)
        wire->cut_ms = world->now_ms;
    wire->cut = cut;
    world->wires_changed = true;
}

void wires_cut_off(int machine, bool cut)
{
    for (int other = 0; other < MACHINES; other++) {
        wire_cut(machine, other, cut && other != machine);
        wire_cut(other, machine, cut && other != machine);
    }
}

void wires_on_down(int machine, bool silently)
{
    world->machines[machine].listens = false;
    world->machines[machine].peers_n = 0;
    world->wires_changed = true;
    for (int other = 0; other < MACHINES; other++) {
        const int a = MIN(machine, other), b = MAX(machine, other);
        if (!wire_of(a, b)->connected)
            continue;
        if (silently)
            breaks_ms[a][b] = world->now_ms + TIMEOUT_MS;
        else
            set_pair(a, b, false);
    }
}
