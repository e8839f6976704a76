/* SPDX-License-Identifier: Apache-2.0 */
#include "node/volume/copies.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/tick.h"
#include "node/member/heartbeat.h"
#include "node/task/daemon_parts.h"
#include "node/volume/local_copy.h"
#include "node/volume/standby_images.h"

#include <link.h>
#include <sys/mman.h>

enum {
    POLL_MS = 250,
};

struct copies {
    struct daemon *daemon;
    uv_timer_t timer;
    int references; /* the timer and the scan */
    struct local_copy *list;
    struct standby_images *images;
    bool scanned, dirty, acting, stopped;
    struct replica *found; /* by the scan */
    size_t found_n;
};

static void release(struct copies *copies)
{
    if (--copies->references > 0)
        return;
    free(copies->found);
    free(copies);
}

static int lock_segments(struct dl_phdr_info *object, size_t size, void *arg)
{
    (void)size, (void)arg;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        /* Only the dynamic linker reads the symbol tables at the start of a file. */
        bool is_symbols = segment->p_offset == 0 && !(segment->p_flags & PF_X);
        if (segment->p_type == PT_LOAD && !(segment->p_flags & PF_W) && !is_symbols)
            mlock2((void *)(object->dlpi_addr + segment->p_vaddr), segment->p_memsz, MLOCK_ONFAULT);
    }
    return 0;
}

/* A frozen volume fills the memory with dirty pages, and only this daemon can unfreeze it. So the
 * code that it has used must not be evicted. Without the right to lock memory, it goes without. */
static void keep_code_in_memory(void)
{
    dl_iterate_phdr(lock_segments, NULL);
}

static void add(struct copies *copies, const struct replica *replica)
{
    for (const struct local_copy *copy = copies->list; copy; copy = copy->next)
        if (copy->replica.id == replica->id && str_equal(copy->replica.volume, replica->volume))
            return;
    if (!copies->list)
        keep_code_in_memory();
    struct local_copy *copy = local_copy_new(copies->daemon, replica);
    copy->next = copies->list;
    copies->list = copy;
}

static void on_volume(void *arg, const void *row)
{
    struct copies *copies = arg;
    const struct volume *volume = row;
    const struct replication *r = &volume->replication;
    struct replica replica = {.minor = (int)r->minor};
    if (volume->home_node_id == copies->daemon->id)
        replica.id = r->primary.id;
    else if (r->second_node_id == copies->daemon->id)
        replica.id = r->second.id;
    if (replica.id != 0 && str_fill(replica.volume, sizeof(replica.volume), volume->name))
        add(copies, &replica);
}

static void on_timer(uv_timer_t *timer)
{
    struct copies *copies = timer->data;
    struct daemon *d = copies->daemon;
    cleanup_buf struct buf proc = BUF_INIT;
    bool dirty = copies->dirty;
    copies->dirty = false;
    copies->acting = (copies->acting || daemon_is_synced(d) || d->removed) && !d->is_copy;
    if (dirty && !d->removed)
        store_each(d->store, TABLE_VOLUME, on_volume, copies);
    if (copies->list && !dirty)
        drbd_status_read(&proc);
    for (struct local_copy **link = &copies->list; *link;) {
        struct local_copy *copy = *link;
        copy->acting = copies->acting;
        if (dirty)
            local_copy_step(copy);
        else
            local_copy_poll(copy, str_or_empty(proc.data));
        if (copies->acting && local_copy_is_gone(copy)) {
            *link = copy->next;
            local_copy_free(copy);
        } else {
            link = &copy->next;
        }
    }
    if (!copies->list)
        return;
    standby_images_step(copies->images);
    tick_next(timer, on_timer, POLL_MS);
}

static void wake(struct copies *copies)
{
    copies->dirty = true;
    if (copies->scanned && !copies->stopped)
        uv_timer_start(&copies->timer, on_timer, 0, 0);
}

/* Devices come first, since they know their minors. */
static void work_scan(void *arg)
{
    struct copies *copies = arg;
    const struct runtime *rt = copies->daemon->runtime;
    cleanup_free struct replica *on_disk = NULL;
    size_t n;
    struct err err;
    drbd_list(rt, &copies->found, &copies->found_n);
    /* An upgrade may have moved the helper. */
    if (copies->found_n > 0 && drbd_prepare(rt, &err) < 0)
        log_warn("volume", "%s", err.msg);
    replica_list(rt, &on_disk, &n);
    for (size_t i = 0; i < n; i++) {
        on_disk[i].minor = -1;
        LIST_ADD(copies->found) = on_disk[i];
    }
}

static void done_scan(void *arg)
{
    struct copies *copies = arg;
    for (size_t i = 0; i < copies->found_n && !copies->stopped; i++)
        add(copies, &copies->found[i]);
    copies->scanned = true;
    wake(copies);
    release(copies);
}

static bool is_mounted(const struct copies *copies, const struct volume *volume)
{
    for (const struct local_copy *copy = copies ? copies->list : NULL; copy; copy = copy->next)
        if (copy->replica.id == volume->replication.primary.id &&
            str_equal(copy->replica.volume, volume->name))
            return copy->facts.mounted;
    return false;
}

struct copies *copies_new(struct daemon *d)
{
    struct copies *copies = mem_alloc(1, sizeof(*copies));
    *copies = (struct copies){.daemon = d, .references = 2, .images = standby_images_new(d)};
    uv_timer_init(&d->loop, &copies->timer);
    copies->timer.data = copies;
    d->task->copy_is_mounted = is_mounted;
    daemon_job(d, POOL_GENERAL, work_scan, done_scan, copies);
    return copies;
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void copies_free(struct copies *copies)
{
    if (!copies)
        return;
    copies->stopped = true;
    while (copies->list) {
        struct local_copy *copy = copies->list;
        copies->list = copy->next;
        local_copy_free(copy);
    }
    standby_images_free(copies->images);
    uv_close((uv_handle_t *)&copies->timer, on_closed);
}

void copies_on_change(struct copies *copies, uint64_t tables)
{
    if (!copies)
        return;
    if (tables & (TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SERVICE)))
        standby_images_on_change(copies->images);
    if (tables & TABLE_BIT(TABLE_VOLUME) || (copies->list && tables & TABLE_BIT(TABLE_NODE)))
        wake(copies);
}
