/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/copies/copies.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/storage/copies/local_copy.h"
#include "node/storage/copies/standby_images.h"
#include "node/task/daemon_state_for_tasks.h"
#include "runtime/drbd/drbd_guard.h"
#include "store/offsite/restored_cluster.h"

#include <link.h>
#include <sys/mman.h>

enum {
    POLL_MS = 250,
};

struct copies {
    struct daemon *daemon;
    struct controller *controller;
    struct local_copy *list;
    int64_t list_n;
    struct standby_images *images;
    bool scanned, dirty, acting;
    struct drbd_copy *found; /* by the scan */
    size_t found_n;
};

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

static void add(struct copies *copies, const struct drbd_copy *drbd_copy)
{
    for (const struct local_copy *copy = copies->list; copy; copy = copy->next)
        if (copy->drbd.id == drbd_copy->id && str_equal(copy->drbd.volume, drbd_copy->volume))
            return;
    if (!copies->list)
        keep_code_in_memory();
    struct local_copy *copy = local_copy_new(copies->daemon, drbd_copy);
    copy->next = copies->list;
    copies->list = copy;
    copies->list_n++;
}

static void on_volume(void *arg, const void *row)
{
    struct copies *copies = arg;
    const struct volume *volume = row;
    const struct replication *r = &volume->replication;
    struct drbd_copy drbd_copy = {.minor = (int)r->minor};
    if (volume->home_node_id == copies->daemon->id)
        drbd_copy.id = r->primary.id;
    else if (r->second_node_id == copies->daemon->id)
        drbd_copy.id = r->second.id;
    if (drbd_copy.id != 0 && str_fill(drbd_copy.volume, sizeof(drbd_copy.volume), volume->name))
        add(copies, &drbd_copy);
}

static void step(void *self)
{
    struct copies *copies = self;
    struct daemon *d = copies->daemon;
    cleanup_buf struct buf proc = BUF_INIT;
    bool dirty = copies->dirty;
    copies->dirty = false;
    /* Until a restored cluster is started, its state does not know which copies have survived. */
    const bool knows =
        copies->acting || (daemon_is_synced(d) && !restored_cluster_holds_tasks(d->store));
    copies->acting = (knows || d->removed) && !d->is_copy;
    if (dirty && !d->removed)
        store_each(d->store, TABLE_VOLUME, on_volume, copies);
    if (copies->list && !dirty)
        drbd_status_read(&proc);
    for (struct local_copy **link = &copies->list; *link;) {
        struct local_copy *copy = *link;
        copy->acting = copies->acting;
        copy->copies_here = copies->list_n;
        if (dirty)
            local_copy_step(copy);
        else
            local_copy_poll(copy, str_or_empty(proc.data));
        if (copies->acting && local_copy_is_gone(copy)) {
            *link = copy->next;
            copies->list_n--;
            local_copy_free(copy);
        } else {
            link = &copy->next;
        }
    }
    if (!copies->list)
        return;
    standby_images_step(copies->images);
    controller_tick(copies->controller, POLL_MS);
}

static void wake(struct copies *copies)
{
    copies->dirty = true;
    if (copies->scanned)
        controller_wake(copies->controller);
}

/* Devices come first, since they know their minors. */
static void work_scan(void *arg)
{
    struct copies *copies = arg;
    const struct runtime *rt = copies->daemon->runtime;
    cleanup_free struct drbd_copy *on_disk = NULL;
    size_t n;
    struct err err;
    drbd_list(rt, &copies->found, &copies->found_n);
    /* An upgrade may have moved the helper. */
    if (copies->found_n > 0 && drbd_prepare(rt, &err) < 0)
        log_warn("volume", "%s", err.msg);
    drbd_copy_list(rt, &on_disk, &n);
    for (size_t i = 0; i < n; i++) {
        on_disk[i].minor = -1;
        LIST_ADD(copies->found) = on_disk[i];
    }
}

static void done_scan(void *arg)
{
    struct copies *copies = arg;
    for (size_t i = 0; i < copies->found_n && !controller_is_stopped(copies->controller); i++)
        add(copies, &copies->found[i]);
    copies->scanned = true;
    wake(copies);
}

static bool is_mounted(const struct copies *copies, const struct volume *volume)
{
    for (const struct local_copy *copy = copies ? copies->list : NULL; copy; copy = copy->next)
        if (copy->drbd.id == volume->replication.primary.id &&
            str_equal(copy->drbd.volume, volume->name))
            return copy->facts.mounted;
    return false;
}

static void on_change(void *self, uint64_t tables)
{
    struct copies *copies = self;
    if (tables & (TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SERVICE)))
        standby_images_on_change(copies->images);
    if (tables & TABLE_BIT(TABLE_VOLUME) || (copies->list && tables & TABLE_BIT(TABLE_NODE)))
        wake(copies);
}

static void stop(void *self)
{
    struct copies *copies = self;
    while (copies->list) {
        struct local_copy *copy = copies->list;
        copies->list = copy->next;
        local_copy_free(copy);
    }
    standby_images_free(copies->images);
}

static void release(void *self)
{
    struct copies *copies = self;
    free(copies->found);
    free(copies);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_NODE),
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = release,
};

void copies_start(struct daemon *d)
{
    struct copies *copies = d->task->copies = mem_alloc(1, sizeof(*copies));
    *copies = (struct copies){.daemon = d, .images = standby_images_new(d)};
    copies->controller = controller_new(d, &ops, copies);
    d->task->copy_is_mounted = is_mounted;
    controller_job(copies->controller, POOL_GENERAL, work_scan, done_scan, copies);
}

int copies_guard(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                 struct err *err)
{
    log_open(LOG_FORMAT_TEXT);
    return drbd_guard_run(data_dir, run_dir, cgroup_parent, err);
}
