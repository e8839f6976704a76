/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/watcher.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/container/container.h"
#include "runtime/cri/container/status.h"
#include "runtime/cri/pod/sandbox.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/table.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

enum {
    SCAN_MS = 3000,
    RETRY_MS = 20,
};

struct watcher {
    struct cri_pods *pods;
    int exits_fd, stop_fd;
    atomic_bool stopping;
    pthread_t threads[2];
    size_t threads_n;
};

/* Mark the containers that have a new exit file. True if events were lost. */
static bool read_exits(struct watcher *w)
{
    char events[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
    ssize_t len = read(w->exits_fd, events, sizeof(events));
    bool lost = false;
    for (ssize_t at = 0; at < len;) {
        const struct inotify_event *event = (const void *)(events + at);
        cleanup_container struct cri_container *container = NULL;
        lost |= (event->mask & IN_Q_OVERFLOW) != 0;
        if (event->len > 0 && cri_container_find(w->pods, event->name, &container, NULL) == 0)
            container_entry_of(container)->stale = true;
        at += (ssize_t)(sizeof(*event) + event->len);
    }
    return lost;
}

/* True if one of them must be looked at again soon. */
static bool sync_containers(struct watcher *w, bool all_running)
{
    struct cri_container **list = cri_container_list(w->pods, NULL);
    bool again = false;
    for (size_t i = 0; list[i]; i++) {
        struct container_entry *entry = container_entry_of(list[i]);
        if (!entry->stale && !(all_running && cri_container_status(list[i]).state == CRI_RUNNING))
            continue;
        if (pthread_mutex_trylock(&entry->syncing) == 0) {
            status_sync(entry);
            pthread_mutex_unlock(&entry->syncing);
        }
        again |= entry->stale;
    }
    cri_container_list_free(list);
    return again;
}

static void check_sandboxes(struct watcher *w)
{
    struct cri_sandbox **list = table_sandboxes_in(w->pods, SANDBOX_READY);
    for (size_t i = 0; list[i]; i++) {
        struct sandbox_entry *entry = sandbox_entry_of(list[i]);
        if (!(sandbox_shares_pid(entry) || entry->guest) ||
            pthread_mutex_trylock(&entry->busy) != 0)
            continue;
        if (sandbox_phase(entry) == SANDBOX_READY && !sandbox_files_are_ready(entry)) {
            log_warn("cri", "sandbox %.12s has lost its %s", list[i]->id,
                     entry->guest ? "gVisor sandbox or virtual machine" : "PID namespace");
            sandbox_set_phase(entry, SANDBOX_NOT_READY);
        }
        pthread_mutex_unlock(&entry->busy);
    }
    cri_sandbox_list_free(list);
}

static void *watch(void *arg)
{
    struct watcher *w = arg;
    struct pollfd fds[] = {{.fd = w->exits_fd, .events = POLLIN},
                           {.fd = w->stop_fd, .events = POLLIN}};
    int64_t scan_at_ms = 0; /* at once: exits between loading and now made no event */
    while (!w->stopping) {
        bool scan = read_exits(w) || clock_boot_ms() >= scan_at_ms;
        bool again = sync_containers(w, scan);
        if (scan) {
            check_sandboxes(w);
            scan_at_ms = clock_boot_ms() + SCAN_MS;
        }
        int64_t wait_ms = again ? RETRY_MS : scan_at_ms - clock_boot_ms();
        poll(fds, ARRAY_SIZE(fds), wait_ms > 0 ? (int)wait_ms : 0);
    }
    return NULL;
}

static void *clean_up(void *arg)
{
    struct watcher *w = arg;
    struct cri_sandbox **list = table_sandboxes_in(w->pods, SANDBOX_ABANDONED);
    for (size_t i = 0; list[i] && !w->stopping; i++) {
        struct sandbox_entry *entry = sandbox_entry_of(list[i]);
        SCOPED_LOCK(&entry->busy);
        if (sandbox_phase(entry) != SANDBOX_ABANDONED)
            continue;
        log_info("cri", "removing the unfinished sandbox %.12s", list[i]->id);
        sandbox_clean_up(entry);
    }
    cri_sandbox_list_free(list);
    return NULL;
}

static int start_threads(struct watcher *w, struct err *err)
{
    void *(*const mains[])(void *) = {watch, clean_up};
    sigset_t all, before;
    int errnum = 0;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    while (w->threads_n < ARRAY_SIZE(mains) &&
           (errnum = pthread_create(&w->threads[w->threads_n], NULL, mains[w->threads_n], w)) == 0)
        w->threads_n++;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return errnum != 0 ? err_errno(err, errnum, "create thread") : 0;
}

int watcher_start(struct cri_pods *pods, struct watcher **ret_watcher, struct err *err)
{
    const char *exits = container_exits_dir(pods->rt);
    struct watcher *w = mem_alloc(1, sizeof(*w));
    w->pods = pods;
    w->stop_fd = eventfd(0, EFD_CLOEXEC);
    w->exits_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    int rv =
        w->stop_fd < 0 || w->exits_fd < 0 || inotify_add_watch(w->exits_fd, exits, IN_MOVED_TO) < 0
            ? err_errno(err, errno, "watch %s (see the sysctls fs.inotify.*)", exits)
            : start_threads(w, err);
    if (rv < 0)
        watcher_stop(w);
    else
        *ret_watcher = w;
    return rv;
}

void watcher_stop(struct watcher *w)
{
    if (!w)
        return;
    w->stopping = true;
    eventfd_write(w->stop_fd, 1);
    for (size_t i = 0; i < w->threads_n; i++)
        pthread_join(w->threads[i], NULL);
    cleanup_close_fn(&w->exits_fd);
    cleanup_close_fn(&w->stop_fd);
    free(w);
}
