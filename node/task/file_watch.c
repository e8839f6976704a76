/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/file_watch.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/member/controller_propose.h"
#include "node/task/agent.h"
#include "runtime/volume/files_copy.h"
#include "store/level.h"
#include "store/written_file.h"

#include <errno.h>
#include <sys/inotify.h>
#include <unistd.h>

enum {
    GAP_MS = 1000, /* the least time between two checks that a file's writes cause */
    UNWATCHED_MS = 10000,
};

struct entry {
    struct entry *next;
    struct file_watch *watch;
    struct change_file_written file;
    int64_t due_ms; /* of the next check; 0: none */
    int64_t triggered_ms;
    bool busy;     /* with a check or a report */
    bool reported; /* so that a home that the user removed is not added again */
    struct files_copy_check check;
};

struct file_watch {
    struct daemon *daemon;
    struct controller *controller;
    int fd; /* inotify; -1 until a file needs it */
    struct entry *entries;
};

static void entry_free(struct entry *entry)
{
    record_release(&change_file_written_type, &entry->file);
    free(entry);
}

static void entry_remove(struct file_watch *w, struct entry *entry)
{
    struct entry **at = &w->entries;
    while (*at != entry)
        at = &(*at)->next;
    *at = entry->next;
    entry_free(entry);
}

static void arm(struct file_watch *w)
{
    int64_t next_ms = INT64_MAX, now_ms = clock_boot_ms();
    for (const struct entry *e = w->entries; e; e = e->next)
        if (!e->busy && e->due_ms != 0 && e->due_ms < next_ms)
            next_ms = e->due_ms;
    if (next_ms != INT64_MAX)
        controller_wake_in(w->controller, next_ms - now_ms);
}

static void check_at(struct entry *entry, int64_t at_ms)
{
    if (entry->due_ms == 0 || at_ms < entry->due_ms)
        entry->due_ms = at_ms;
}

/* --- checks and reports ----------------------------------------------------------------------- */

static void on_reported(void *arg, const struct change_result *result)
{
    struct entry *entry = arg;
    struct file_watch *w = entry->watch;
    entry->busy = false;
    entry->reported = result->err.code == 0;
    if (!entry->reported) {
        log_debug("node", "cannot report the change to %s: %s", entry->file.source,
                  result->err.msg);
        check_at(entry, clock_boot_ms() + GAP_MS);
    }
    arm(w);
}

static void report(struct entry *entry)
{
    struct daemon *d = entry->watch->daemon;
    cleanup_of(host_path) struct host_path row = {0};
    cleanup_free char *name = written_file_name(entry->file.stack, entry->file.source);
    if (store_level(d->store) < HOST_PATH_LEVEL) {
        check_at(entry, clock_boot_ms() + GAP_MS);
    } else if (store_find(d->store, TABLE_HOST_PATH, name, &row) == 0 &&
               written_file_has_home(&row, entry->file.digest, d->name)) {
        entry->reported = true;
    } else {
        entry->busy = true;
        controller_propose(entry->watch->controller, CHANGE_FILE_WRITTEN, &entry->file, on_reported,
                           entry);
    }
}

static void work_check(void *arg)
{
    struct entry *entry = arg;
    const struct files_copy copy = {
        .stack = entry->file.stack, .source = entry->file.source, .digest = entry->file.digest};
    files_copy_check(entry->watch->daemon->runtime, &copy, &entry->check);
}

static void done_check(void *arg)
{
    struct entry *entry = arg;
    struct file_watch *w = entry->watch;
    entry->busy = false;
    if (controller_is_stopped(w->controller))
        return;
    if (entry->check.written)
        report(entry);
    else if (!entry->check.exists && entry->due_ms == 0)
        entry_remove(w, entry);
    else if (!entry->check.watched)
        check_at(entry, clock_boot_ms() + UNWATCHED_MS);
    arm(w);
}

static void step(void *self)
{
    struct file_watch *w = self;
    int64_t now_ms = clock_boot_ms();
    for (struct entry *e = w->entries; e; e = e->next) {
        if (e->busy || e->due_ms == 0 || e->due_ms > now_ms)
            continue;
        e->due_ms = 0;
        if (e->reported)
            continue;
        e->busy = true;
        e->check = (struct files_copy_check){.inotify_fd = w->fd};
        controller_job(w->controller, POOL_GENERAL, work_check, done_check, e);
    }
    arm(w);
}

/* --- writes ----------------------------------------------------------------------------------- */

/* An entry that is being checked may be about to get this watch descriptor. */
static void on_write(struct file_watch *w, int descriptor)
{
    int64_t now_ms = clock_boot_ms();
    for (struct entry *e = w->entries; e; e = e->next) {
        if (!e->busy && descriptor >= 0 && !files_copy_check_has(&e->check, descriptor))
            continue;
        int64_t at_ms = e->triggered_ms + GAP_MS > now_ms ? e->triggered_ms + GAP_MS : now_ms;
        if (e->due_ms == 0 && !e->busy)
            e->triggered_ms = at_ms;
        check_at(e, at_ms);
    }
}

static void on_event(void *arg)
{
    struct file_watch *w = arg;
    struct inotify_event event; /* those of a file have no name */
    while (read(w->fd, &event, sizeof(event)) == sizeof(event))
        on_write(w, event.wd);
    arm(w);
}

static void open_inotify(struct file_watch *w)
{
    w->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (w->fd < 0) {
        log_warn("volume", "inotify: %s; changes to mounted files will take %d seconds to detect",
                 strerror(errno), UNWATCHED_MS / 1000);
        return;
    }
    controller_watch_fd(w->controller, w->fd, on_event, w);
}

/* --- tasks ------------------------------------------------------------------------------------ */

static struct entry *find(const struct file_watch *w, const char *stack,
                          const struct mount_spec *mount)
{
    struct entry *e = w->entries;
    while (e && !(str_equal(e->file.stack, stack) && str_equal(e->file.source, mount->source) &&
                  str_equal(e->file.digest, mount->digest)))
        e = e->next;
    return e;
}

void file_watch_on_start(struct file_watch *w, const struct agent *a)
{
    for (size_t i = 0; w && i < a->spec.mounts_n; i++) {
        const struct mount_spec *mount = &a->spec.mounts[i];
        if (!written_file_may_have_home(&a->spec, mount))
            continue;
        struct entry *entry = find(w, a->task.stack, mount);
        if (!entry) {
            entry = mem_alloc(1, sizeof(*entry));
            *entry = (struct entry){.next = w->entries,
                                    .watch = w,
                                    .file = {.node_id = w->daemon->id,
                                             .stack = str_copy(a->task.stack),
                                             .source = str_copy(mount->source),
                                             .digest = str_copy(mount->digest)}};
            w->entries = entry;
        }
        if (w->fd < 0)
            open_inotify(w);
        entry->reported = false;
        check_at(entry, clock_boot_ms());
        arm(w);
    }
}

void file_watch_on_removed(struct file_watch *w, const struct agent *a)
{
    for (size_t i = 0; w && i < a->spec.mounts_n; i++) {
        struct entry *entry = find(w, a->task.stack, &a->spec.mounts[i]);
        if (entry && entry->reported && !entry->busy) {
            entry_remove(w, entry);
        } else if (entry) {
            check_at(entry, clock_boot_ms());
            arm(w);
        }
    }
}

static void release(void *self)
{
    struct file_watch *w = self;
    while (w->entries) {
        struct entry *entry = w->entries;
        w->entries = entry->next;
        entry_free(entry);
    }
    if (w->fd >= 0)
        close(w->fd);
    free(w);
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

struct file_watch *file_watch_new(struct daemon *d)
{
    struct file_watch *w = mem_alloc(1, sizeof(*w));
    *w = (struct file_watch){.daemon = d, .fd = -1};
    w->controller = controller_new(d, &ops, w);
    return w;
}
