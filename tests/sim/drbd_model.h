/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_model - two DRBD 8.4 devices with fencing=resource-and-stonith, and the writes they hold.
 *
 * It follows Linux's drivers/block/drbd, including the ways in which a primary goes on without
 * asking: after a link to an inconsistent peer breaks, and when a rebooted peer connects to a
 * frozen one. Each side notices a broken link in its own time. A write that the peer has
 * acknowledged may still be in its disk's cache. A copy can be damaged so that its file system does
 * not mount. DRBD does not notice that, and a resync passes the damage on. Nor does it notice
 * that a disk has gone back to a snapshot. Only a comparison finds either.
 */
#ifndef WHERRY_TESTS_SIM_DRBD_MODEL_H
#define WHERRY_TESTS_SIM_DRBD_MODEL_H

#include "runtime/drbd/drbd_status.h"

/* One bit for each write. */
struct writes {
    uint64_t bits[4];
};

enum {
    WRITES_MAX = 256,
};

struct device {
    struct drbd_status status;
    bool permit;
    bool yields; /* --discard-my-data */
    struct writes data, pending;
    /* What survives a power cut. */
    struct writes durable;
    bool inconsistent;
    bool unmountable;
    bool diverged;        /* it has a data generation that the peer has not seen */
    struct writes missed; /* lost with a snapshot, so no resync sends them */
    bool repairs;         /* a comparison has marked the blocks that differ */
    int64_t slice_kib;    /* of the comparison under way */
};

struct pair_of_devices {
    struct device devices[2];
    bool cut;     /* the network between them */
    bool session; /* their connection works */
    struct writes acknowledged;
    int writes_n;
};

static inline void writes_add(struct writes *to, const struct writes *from)
{
    for (int i = 0; i < 4; i++)
        to->bits[i] |= from->bits[i];
}

static inline void writes_remove(struct writes *from, const struct writes *some)
{
    for (int i = 0; i < 4; i++)
        from->bits[i] &= ~some->bits[i];
}

static inline bool writes_contain(const struct writes *all, const struct writes *some)
{
    uint64_t missing = 0;
    for (int i = 0; i < 4; i++)
        missing |= some->bits[i] & ~all->bits[i];
    return missing == 0;
}

static inline bool model_is_linked(const struct device *d)
{
    return d->status.link >= DRBD_RESYNCING;
}

static inline void model_acknowledge(struct pair_of_devices *p, struct device *d)
{
    writes_add(&p->acknowledged, &d->pending);
    d->pending = (struct writes){0};
}

/* A write with a flush, by a program on side @side. */
static inline void model_write(struct pair_of_devices *p, int side)
{
    struct device *d = &p->devices[side];
    struct writes write = {0};
    if (!d->status.primary || d->status.frozen || p->writes_n == WRITES_MAX)
        return;
    write.bits[p->writes_n / 64] = 1ULL << p->writes_n % 64;
    p->writes_n++;
    writes_add(&d->data, &write);
    writes_add(&d->pending, &write);
    d->durable = d->data;
    if (model_is_linked(d) && !p->session)
        return;
    if (model_is_linked(d))
        writes_add(&p->devices[!side].data, &write);
    model_acknowledge(p, d);
}

static inline void model_go_alone(struct pair_of_devices *p, struct device *d)
{
    d->status.frozen = false;
    d->diverged = true;
    model_acknowledge(p, d);
}

/* Side @side gives up its connection, and is in @link afterwards. */
static inline void model_unlink(struct pair_of_devices *p, int side, enum drbd_link link)
{
    struct device *d = &p->devices[side];
    bool was_linked = model_is_linked(d);
    d->status.link = link;
    d->status.verifying = false;
    if (!was_linked)
        return;
    p->session = false;
    if (d->status.peer_disk > DRBD_OUTDATED)
        d->status.peer_disk = DRBD_UNKNOWN;
    if (d->status.primary && d->status.peer_disk == DRBD_UNKNOWN)
        d->status.frozen = true;
    else if (d->status.primary)
        model_go_alone(p, d);
}

/* The helper has said that the peer is fenced. */
static inline void model_fence(struct pair_of_devices *p, int side)
{
    p->devices[side].status.peer_disk = DRBD_OUTDATED;
    model_go_alone(p, &p->devices[side]);
}

static inline void model_attach(struct device *d)
{
    d->status = (struct drbd_status){.exists = true,
                                     .disk = d->inconsistent ? DRBD_INCONSISTENT : DRBD_CONSISTENT};
}

/* Pending writes fail, and what is in the disk's cache stays. */
static inline void model_remove(struct pair_of_devices *p, int side)
{
    struct device *d = &p->devices[side];
    p->session &= !model_is_linked(d);
    d->diverged |= d->status.primary; /* its activity log says what may differ */
    d->status = (struct drbd_status){.disk = DRBD_DISKLESS};
    d->permit = false;
    d->pending = (struct writes){0};
}

static inline void model_power_off(struct pair_of_devices *p, int side)
{
    model_remove(p, side);
    p->devices[side].data = p->devices[side].durable;
}

static inline void model_set_primary(struct pair_of_devices *p, int side, bool fenced)
{
    struct device *d = &p->devices[side];
    if (d->status.disk < DRBD_CONSISTENT)
        return;
    if (model_is_linked(d) ? !p->session || p->devices[!side].status.primary : !fenced)
        return;
    d->status.primary = true;
    d->status.disk = DRBD_UP_TO_DATE;
    if (!model_is_linked(d))
        model_fence(p, side);
}

/* The side that a resync copies from; -1: none is needed; -2: they refuse each other. */
static inline int model_source(const struct pair_of_devices *p)
{
    const struct device *a = &p->devices[0], *b = &p->devices[1];
    int source = -1;
    if (a->inconsistent != b->inconsistent)
        source = a->inconsistent;
    else if (a->diverged && b->diverged)
        source = a->yields == b->yields ? -2 : a->yields;
    else if (a->diverged || b->diverged)
        source = b->diverged;
    bool refused = (a->status.primary && b->status.primary) ||
                   (source >= 0 && p->devices[!source].status.primary);
    return refused ? -2 : source;
}

static inline void model_handshake(struct pair_of_devices *p)
{
    struct device *d = p->devices;
    if (p->cut || d[0].status.link != DRBD_CONNECTING || d[1].status.link != DRBD_CONNECTING)
        return;
    int source = model_source(p);
    if (source == -2) {
        d[0].status.link = d[1].status.link = DRBD_STANDALONE;
        return;
    }
    for (int side = 0; side < 2 && source == -1; side++)
        if (d[side].status.frozen && d[!side].status.disk == DRBD_CONSISTENT) {
            model_go_alone(p, &d[side]); /* "can not thaw IO with an only Consistent peer" */
            return;
        }
    p->session = true;
    for (int side = 0; side < 2; side++) {
        d[side].inconsistent = source == !side;
        d[side].status.link = source < 0 ? DRBD_CONNECTED : DRBD_RESYNCING;
        d[side].status.disk = d[!side].status.peer_disk =
            d[side].inconsistent ? DRBD_INCONSISTENT : DRBD_UP_TO_DATE;
        d[side].status.frozen = d[side].yields = false;
        writes_add(&d[!side].data, &d[side].pending);
        model_acknowledge(p, &d[side]);
    }
}

/* Side @side ends its part of a resync: first the target, later the source. */
static inline void model_finish_resync(struct pair_of_devices *p, int side)
{
    struct device *d = &p->devices[side], *peer = &p->devices[!side];
    if (!p->session || d->status.link != DRBD_RESYNCING || peer->inconsistent)
        return;
    if (d->inconsistent) {
        if (d->repairs) {
            d->missed = peer->missed = (struct writes){0};
            d->unmountable = d->repairs = false;
        }
        d->data = peer->data;
        writes_remove(&d->data, &d->missed);
        d->durable = d->data;
        d->unmountable |= peer->unmountable; /* only the blocks that have changed are sent */
        d->inconsistent = d->diverged = false;
    } else {
        d->diverged = false;
    }
    d->status.link = DRBD_CONNECTED;
    d->status.out_of_sync_kib = 0;
    d->status.disk = d->status.peer_disk = DRBD_UP_TO_DATE;
}

/* Returns false if DRBD refuses to compare @bytes now. */
static inline bool model_begin_verify(struct device *d, int64_t bytes)
{
    if (d->status.link != DRBD_CONNECTED || d->status.verifying)
        return false;
    d->status.verifying = true;
    d->slice_kib = bytes / 1024;
    return true;
}

static inline void model_finish_verify(struct pair_of_devices *p, int side)
{
    struct device *d = &p->devices[side], *peer = &p->devices[!side];
    if (!p->session || !d->status.verifying)
        return;
    d->status.verifying = false;
    d->status.read_kib += d->slice_kib;
    if (peer->unmountable == d->unmountable && writes_contain(&d->missed, &peer->missed))
        return;
    d->status.out_of_sync_kib = 4;
    peer->repairs = true;
}

#endif
