/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/space.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "cluster/raft/consensus.h"
#include "node/common/daemon.h"
#include "node/common/tick.h"
#include "node/member/daemon_parts.h"
#include "node/member/heartbeat.h"
#include "node/member/members.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    LOOK_MS = 250,
    LOOK_ROOMY_MS = 1000, /* while ROOMY_MIB more than needed are free */
    ROOMY_MIB = 2048,
    TRANSFER_MS = 500, /* between two attempts to hand leadership on */
    TRANSFERS = 6,     /* then changes are refused */
    HEARD_MS = 1500,   /* in which all that are up have sent a heartbeat */
    MIB = 1 << 20,
    SPARE_LEAVES_BYTES = 288 * MIB, /* enough for the reserve, and to load images */
};

struct space {
    struct daemon *daemon;
    uv_timer_t timer;
    int64_t free_bytes;      /* for us, who are root … */
    int64_t available_bytes; /* … and as df says it */
    bool is_short;
    int64_t spare_bytes; /* that the spare file was last asked to have */
    int transfers;       /* attempts since we are short and lead */
    int64_t transfer_ms;
    int64_t leading_ms; /* since when both holds, 0: it does not */
    int64_t heir;       /* who was asked last */
};

/* --- looking ---------------------------------------------------------------------------------- */

/* -1: it cannot be told. The daemon is root, so what is kept for root counts; @ret_available, which
 * may be NULL, is without that. */
static int64_t look(const struct daemon *d, int64_t *ret_available)
{
    cleanup_free char *raft = str_printf("%s/raft", d->data_dir);
    struct statvfs fs;
    if (statvfs(raft, &fs) < 0 && statvfs(d->data_dir, &fs) < 0)
        return -1;
    if (ret_available)
        *ret_available = (int64_t)(fs.f_bavail * fs.f_frsize);
    return (int64_t)(fs.f_bfree * fs.f_frsize);
}

static int64_t needed(const struct daemon *d)
{
    return SPACE_MIN_BYTES + 2 * consensus_snapshot_bytes(d->consensus);
}

static char *reserve_path(const struct daemon *d)
{
    return str_printf("%s/reserve", d->data_dir);
}

static void give_up_reserve(const struct daemon *d, int64_t free_bytes)
{
    cleanup_free char *path = reserve_path(d);
    if (unlink(path) == 0)
        log_warn("space", "%s has %" PRId64 " MiB free: releasing the %d MiB reserve", d->data_dir,
                 free_bytes / MIB, SPACE_RESERVE_BYTES / MIB);
}

/* Where the file system cannot allocate without writing there is none. */
static void make_reserve(const struct daemon *d)
{
    cleanup_free char *path = reserve_path(d);
    if (file_exists(path))
        return;
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0 && fallocate(fd, 0, 0, SPACE_RESERVE_BYTES) < 0 && errno == ENOSPC)
        unlink(path);
}

static char *spare_path(const struct daemon *d)
{
    return str_printf("%s/spare", d->data_dir);
}

/* It grows with the state, and only while that leaves plenty. A witness has no tasks to end. */
static void make_spare(struct space *s, int64_t free_bytes)
{
    int64_t size = (needed(s->daemon) / SPACE_MORE_BYTES + 3) * SPACE_MORE_BYTES;
    if (s->daemon->witness || size <= s->spare_bytes || free_bytes < size + SPARE_LEAVES_BYTES)
        return;
    s->spare_bytes = size;
    cleanup_free char *path = spare_path(s->daemon);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || fallocate(fd, 0, 0, size) < 0)
        log_info("space", "cannot reserve spare disk space in %s: %s", path, strerror(errno));
}

void space_make_room(const struct daemon *d)
{
    int64_t free_bytes = look(d, NULL);
    if (free_bytes >= 0 && free_bytes < SPACE_LAST_BYTES)
        give_up_reserve(d, free_bytes);
}

/* --- acting ----------------------------------------------------------------------------------- */

/* A voter that has room, another one than the last if there is; 0: none. */
static int64_t find_heir(const struct space *s)
{
    struct daemon *d = s->daemon;
    struct standings all;
    int64_t heir = 0;
    standings_read(d, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct standing *m = &all.all[i];
        if (m->id == d->id || !m->in_raft || m->role != ROLE_VOTER || !m->up || m->witness ||
            !heartbeat_has_room(d->member->heartbeat, m->id))
            continue;
        if (heir == 0 || heir == s->heir)
            heir = m->id;
    }
    standings_release(&all);
    return heir;
}

static void hand_on(struct space *s)
{
    struct daemon *d = s->daemon;
    int64_t now = clock_boot_ms();
    if (!s->is_short || !consensus_is_ready(d->consensus)) {
        s->transfers = 0;
        s->transfer_ms = s->leading_ms = 0;
        return;
    }
    if (s->leading_ms == 0)
        s->leading_ms = now;
    int64_t pause = s->transfers < TRANSFERS ? TRANSFER_MS : 10 * TRANSFER_MS;
    if (now < s->transfer_ms)
        return;
    s->transfer_ms = now + pause;
    int64_t heir = find_heir(s);
    if (heir == 0) {
        /* Those who lead since a moment have not heard of all yet. */
        if (now - s->leading_ms >= HEARD_MS)
            s->transfers = TRANSFERS;
        return;
    }
    s->heir = heir;
    s->transfers += s->transfers < TRANSFERS;
    log_info("space", "transferring leadership to n%" PRId64 ", which has free disk space", heir);
    consensus_transfer_to(d->consensus, heir);
}

static void on_timer(uv_timer_t *timer)
{
    struct space *s = timer->data;
    struct daemon *d = s->daemon;
    int64_t free_bytes = look(d, &s->available_bytes), need = needed(d);
    bool roomy = free_bytes >= need + (int64_t)ROOMY_MIB * MIB;
    tick_next(timer, on_timer, roomy ? LOOK_ROOMY_MS : LOOK_MS);
    if (free_bytes < 0)
        return;
    s->free_bytes = free_bytes;
    bool is_short = free_bytes < need + (s->is_short ? SPACE_MORE_BYTES : 0);
    if (is_short != s->is_short) {
        s->is_short = is_short;
        consensus_set_no_room(d->consensus, is_short);
        if (is_short)
            log_warn("space",
                     "%s has %" PRId64 " MiB free but needs %" PRId64
                     " MiB: this node accepts no changes until space is freed",
                     d->data_dir, free_bytes / MIB, need / MIB);
        else
            log_info("space", "%s has %" PRId64 " MiB free: this node accepts changes again",
                     d->data_dir, free_bytes / MIB);
        heartbeat_now(d->member->heartbeat);
    }
    if (free_bytes < SPACE_LAST_BYTES)
        give_up_reserve(d, free_bytes);
    else if (free_bytes >= need + SPACE_MORE_BYTES + SPACE_RESERVE_BYTES)
        make_reserve(d);
    make_spare(s, free_bytes);
    hand_on(s);
}

void space_release_spare(struct daemon *d)
{
    struct space *s = d->member->space;
    cleanup_free char *path = spare_path(d);
    if (!s)
        return;
    on_timer(&s->timer);
    /* Truncated, because XFS frees the blocks of a deleted file only later. */
    if (!s->is_short || truncate(path, 0) < 0)
        return;
    unlink(path);
    log_warn("space", "deleted %s so that this node can accept changes", path);
    s->spare_bytes = 0;
    on_timer(&s->timer);
}

struct space *space_new(struct daemon *d)
{
    struct space *s = mem_alloc(1, sizeof(*s));
    s->daemon = d;
    uv_timer_init(&d->loop, &s->timer);
    s->timer.data = s;
    uv_timer_start(&s->timer, on_timer, 0, 0);
    return s;
}

void space_free(struct space *s)
{
    if (s)
        uv_close((uv_handle_t *)&s->timer, free_closed);
}

/* --- saying ----------------------------------------------------------------------------------- */

int space_check(const struct daemon *d, struct err *err)
{
    const struct space *s = d->member->space;
    if (!s || !s->is_short)
        return 0;
    if (s->transfers < TRANSFERS)
        return err_set(err, ERR_BUSY, "a leadership transfer is in progress");
    return err_set(err, ERR_NOSPACE,
                   "cannot accept changes: leader %s has %" PRId64
                   " MiB free in %s but needs %" PRId64
                   " MiB, and no other voter can take over; free disk space there",
                   d->name, s->free_bytes / MIB, d->data_dir, (needed(d) + SPACE_MORE_BYTES) / MIB);
}

int64_t space_needed_bytes(const struct daemon *d)
{
    return needed(d) + (space_is_short(d) ? SPACE_MORE_BYTES : 0);
}

int64_t space_free_bytes(const struct daemon *d)
{
    return d->member->space ? d->member->space->available_bytes : 0;
}

bool space_is_short(const struct daemon *d)
{
    return d->member->space && d->member->space->is_short;
}

void space_explain(struct daemon *d, struct buf *out)
{
    struct node *nodes;
    size_t n;
    if (space_is_short(d))
        buf_printf(out,
                   "The disk of %s is full: %" PRId64 " MiB free in %s, %" PRId64
                   " MiB needed. This node accepts no changes until space is freed.\n",
                   d->name, d->member->space->free_bytes / MIB, d->data_dir,
                   (needed(d) + SPACE_MORE_BYTES) / MIB);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != d->id && heartbeat_is_short(d->member->heartbeat, nodes[i].id))
            buf_printf(out,
                       "The disk of %s is full: %" PRId64
                       " MiB free for its Raft log. It accepts no changes until space is freed.\n",
                       nodes[i].name,
                       heartbeat_free_bytes(d->member->heartbeat, nodes[i].id) / MIB);
    record_free_list(&node_type, nodes, n);
}
