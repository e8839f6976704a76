/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/device_watch.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/members.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/cdi/cdi.h"

#include <errno.h>
#include <fnmatch.h>
#include <sys/inotify.h>
#include <unistd.h>

enum {
    GATHER_MS = 100, /* a driver makes its files one after the other */
    POLL_MS = 30000,
};

/* Entries of one directory that matter. */
struct interest {
    int wd;
    char *pattern;
};

struct scan {
    struct device_inventory inventory;
    struct interest *interests;
    size_t interests_n;
    bool unwatched; /* some path has no watch */
};

struct device_watch {
    struct daemon *daemon;
    int fd; /* -1: there is no inotify */
    struct controller *controller;
    struct scan last;
    struct scan next; /* the worker's; no events are read meanwhile */
    bool scanned;
};

static void scan_release(struct scan *scan)
{
    record_release(&device_inventory_type, &scan->inventory);
    for (size_t i = 0; i < scan->interests_n; i++)
        free(scan->interests[i].pattern);
    free(scan->interests);
    *scan = (struct scan){0};
}

/* With @name NULL: in the directory itself. */
static bool is_interested(const struct scan *scan, int wd, const char *name)
{
    for (size_t i = 0; i < scan->interests_n; i++)
        if (scan->interests[i].wd == wd && (!name || str_equal(scan->interests[i].pattern, name) ||
                                            fnmatch(scan->interests[i].pattern, name, 0) == 0))
            return true;
    return false;
}

/* --- on the worker ---------------------------------------------------------------------------- */

/* Watch the nearest directory above @path that exists. Writes are asked for only where they
 * matter: every use of /dev/null is one in /dev. */
static void watch_path(void *arg, const char *path, bool content)
{
    struct device_watch *w = arg;
    cleanup_free char *dir = str_copy(path);
    uint32_t mask = IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF | IN_ONLYDIR | IN_MASK_ADD;
    for (char *slash; w->fd >= 0 && (slash = strrchr(dir, '/')); content = false) {
        *slash = '\0';
        int wd = inotify_add_watch(w->fd, *dir ? dir : "/", mask | (content ? IN_CLOSE_WRITE : 0));
        if (wd >= 0) {
            if (!is_interested(&w->next, wd, slash + 1))
                LIST_ADD(w->next.interests) = (struct interest){wd, str_copy(slash + 1)};
            return;
        }
        if (errno != ENOENT && errno != ENOTDIR)
            break;
    }
    w->next.unwatched = true;
}

static void work_scan(void *arg)
{
    struct device_watch *w = arg;
    cdi_inventory(cdi_dirs(w->daemon->runtime), &(struct cdi_observer){watch_path, w},
                  &w->next.inventory);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void on_events(void *arg)
{
    struct device_watch *w = arg;
    char buffer[4096];
    bool changed = false;
    for (ssize_t len; (len = read(w->fd, buffer, sizeof(buffer))) > 0;) {
        struct inotify_event event;
        for (size_t at = 0; at < (size_t)len; at += sizeof(event) + event.len) {
            memcpy(&event, buffer + at, sizeof(event));
            const char *name = event.len > 0 ? buffer + at + sizeof(event) : NULL;
            changed |= (event.mask & IN_Q_OVERFLOW) || is_interested(&w->last, event.wd, name);
        }
    }
    if (!changed)
        return;
    controller_unwatch_fd(w->controller, w->fd);
    controller_wake(w->controller);
}

static const struct node_device *first_unusable(const struct device_inventory *inventory)
{
    for (size_t i = 0; i < inventory->devices_n; i++)
        if (*str_or_empty(inventory->devices[i].error))
            return &inventory->devices[i];
    return NULL;
}

static void log_problems(const struct device_inventory *inventory)
{
    const struct node_device *device = first_unusable(inventory);
    for (size_t i = 0; i < inventory->cdi_errors_n; i++)
        log_warn("node", "invalid CDI file %s", inventory->cdi_errors[i]);
    if (device)
        log_warn("node", "cannot use %s: %s: %s", device->name, device->file, device->error);
}

static void done_scan(void *arg)
{
    struct device_watch *w = arg;
    if (controller_is_stopped(w->controller))
        return;
    bool changed = !record_equal(&device_inventory_type, &w->last.inventory, &w->next.inventory);
    for (size_t i = 0; i < w->last.interests_n; i++)
        if (!is_interested(&w->next, w->last.interests[i].wd, NULL))
            inotify_rm_watch(w->fd, w->last.interests[i].wd);
    scan_release(&w->last);
    w->last = w->next;
    w->next = (struct scan){0};
    if (changed)
        log_problems(&w->last.inventory);
    if (changed || !w->scanned)
        members_describe(w->daemon->member->members);
    w->scanned = true;
    if (w->fd >= 0)
        controller_watch_fd(w->controller, w->fd, on_events, w);
    if (w->last.unwatched || first_unusable(&w->last.inventory))
        controller_wake_in(w->controller, POLL_MS);
}

static void step(void *self)
{
    struct device_watch *w = self;
    controller_unwatch_fd(w->controller, w->fd);
    controller_job(w->controller, POOL_CALLS, work_scan, done_scan, w);
}

static void release(void *self)
{
    struct device_watch *w = self;
    if (w->fd >= 0)
        close(w->fd);
    scan_release(&w->last);
    scan_release(&w->next);
    free(w);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .gather_ms = GATHER_MS,
    .step = step,
    .release = release,
};

struct device_watch *device_watch_new(struct daemon *d)
{
    struct device_watch *w = mem_alloc(1, sizeof(*w));
    *w = (struct device_watch){.daemon = d, .fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC)};
    w->controller = controller_new(d, &ops, w);
    controller_wake_in(w->controller, 0);
    return w;
}

const struct device_inventory *device_watch_inventory(const struct device_watch *w)
{
    return w && w->scanned ? &w->last.inventory : NULL;
}
