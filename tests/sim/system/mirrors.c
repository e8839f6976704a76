/* SPDX-License-Identifier: Apache-2.0 */
/* What DRBD does by itself: it connects devices (drbd.c), and keeps their rows the same. */
#include "coordinator.h"

#include "base/fs/file.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    TICK_MS = 300,
    TIMEOUT_MS = 3000,
    RESYNC_MS = 1000,
};

/* Like a loop device, it keeps the image that it was attached to. 0: not open. */
static int images[COPIES];

static char *rows_of(const struct copy *c)
{
    int *image = &images[c - world->copies];
    if (*image <= 0) {
        cleanup_free char *name = str_printf(DATA_DIR "/volumes/.copies/%s.%lld/image",
                                             c->drbd.volume, (long long)c->drbd.id);
        cleanup_free char *path = machine_path(c->machine, name);
        *image = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    }
    return str_printf("/proc/self/fd/%d/rows", *image);
}

static void close_image(const struct copy *c)
{
    int *image = &images[c - world->copies];
    if (*image > 0)
        close(*image);
    *image = 0;
}

/* It writes only what is new, because each write stores the journal of the disk (disk.h). */
static void send_rows(const struct copy *from, struct copy *to)
{
    cleanup_free char *source = rows_of(from), *target = rows_of(to);
    cleanup_buf struct buf rows = BUF_INIT, had = BUF_INIT;
    to->has_file_system = from->has_file_system;
    if (to->device.unmountable || file_read(source, ROWS_MAX, &rows, NULL) < 0)
        unlink(target);
    else if (file_read(target, ROWS_MAX, &had, NULL) < 0 || had.len != rows.len ||
             memcmp(had.data, rows.data, rows.len) != 0)
        file_write_fast(target, str_or_empty(rows.data), rows.len, 0644, NULL);
}

static bool is_cut(const struct copy *a, const struct copy *b)
{
    return world->machines[a->machine].wires[b->machine].cut ||
           world->machines[b->machine].wires[a->machine].cut;
}

static void connect_pair(struct copy *c, struct copy *peer)
{
    struct pair_of_devices pair = copies_pair(c, peer);
    const bool are_new = c->device.inconsistent && peer->device.inconsistent;
    model_handshake(&pair);
    for (int side = 0; side < 2 && are_new && pair.session; side++) {
        pair.devices[side].inconsistent = true;
        pair.devices[side].status.disk = pair.devices[side].status.peer_disk = DRBD_INCONSISTENT;
    }
    copies_keep(c, peer, &pair);
}

static void find_peer(struct copy *c)
{
    for (struct copy *peer = world->copies; peer < world->copies + COPIES; peer++)
        if (peer->device.status.link == DRBD_CONNECTING && peer->machine == c->peer_machine &&
            peer->peer_machine == c->machine && peer->secret == c->secret && !is_cut(c, peer)) {
            connect_pair(c, peer);
            return;
        }
}

static void step_copy(struct copy *c, bool is_tick)
{
    struct copy *peer = c->session;
    struct pair_of_devices pair = copies_pair(c, peer);
    const int64_t age_ms = world->now_ms - c->since_ms;
    if (peer && is_cut(c, peer)) {
        pair.session = false;
    } else if (!peer && model_is_linked(&c->device) && age_ms >= TIMEOUT_MS) {
        model_unlink(&pair, 0, DRBD_CONNECTING);
    } else if (c->device.status.frozen && c->device.permit) {
        model_fence(&pair, 0);
    } else if (peer && c->device.status.link == DRBD_RESYNCING && age_ms >= RESYNC_MS) {
        /* New blocks among those of a snapshot make no file system. */
        pair.devices[0].unmountable |= c->device.inconsistent && c->device.missed.bits[0];
        model_finish_resync(&pair, 0);
        c->device.unmountable = pair.devices[0].unmountable;
        if (c->device.inconsistent)
            send_rows(peer, c);
    } else if (peer && c->device.status.verifying && is_tick) {
        model_finish_verify(&pair, 0);
    } else if (peer && c->device.status.primary && !peer->device.inconsistent) {
        send_rows(c, peer);
    }
    copies_keep(c, peer, &pair);
    if (c->device.status.link == DRBD_CONNECTING)
        find_peer(c);
}

int64_t mirrors_step(void)
{
    static int64_t next_ms = NEVER, tick_ms;
    if (!world->copies_changed && next_ms > world->now_ms)
        return next_ms;
    const bool is_tick = world->now_ms >= tick_ms;
    if (is_tick)
        tick_ms = world->now_ms + TICK_MS;
    next_ms = NEVER;
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (c->device.status.exists) {
            step_copy(c, is_tick);
            next_ms = world->now_ms + TICK_MS;
        } else {
            close_image(c);
        }
    world->copies_changed = false;
    return next_ms;
}

struct copy *mirror_below(const struct box *box)
{
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (c->mounted && c->machine == box->machine &&
            str_equal(strrchr(box->mount.source, '/') + 1, c->drbd.volume))
            return c;
    return NULL;
}

bool mirror_takes_writes(const struct copy *c)
{
    return c->device.status.disk == DRBD_UP_TO_DATE && !c->device.status.frozen &&
           (!model_is_linked(&c->device) || (c->session && !is_cut(c, c->session)));
}

bool mirror_send(struct copy *c)
{
    c->device.status.written_kib += 4;
    if (!c->session || c->session->device.inconsistent)
        return false;
    c->session->device.status.written_kib += 4;
    send_rows(c, c->session);
    return !c->session->device.unmountable;
}

void mirrors_damage(int machine)
{
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++) {
        const struct copy *primary = c->session;
        if (c->machine != machine || !primary || !primary->mounted)
            continue;
        c->device.unmountable = true;
        send_rows(primary, c);
    }
}

void mirror_roll_back(struct copy *c, const struct copy *saved)
{
    struct pair_of_devices pair = copies_pair(saved, NULL);
    model_power_off(&pair, 0);
    *c = *saved;
    c->device = pair.devices[0];
    c->device.missed.bits[0] = 1; /* which rows those are does not matter */
    c->session = NULL;
    c->mounted = false;
}

void mirrors_on_power_cut(int machine)
{
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++) {
        if (c->machine != machine || !c->device.status.exists)
            continue;
        struct pair_of_devices pair = copies_pair(c, c->session);
        model_power_off(&pair, 0);
        copies_keep(c, c->session, &pair);
        c->mounted = false;
        close_image(c);
    }
}
