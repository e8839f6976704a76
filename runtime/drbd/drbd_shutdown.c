/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_shutdown.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/drbd/drbd.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/drbd/drbd_stamp.h"
#include "runtime/drbd/drbd_status.h"

#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

enum {
    UNMOUNT_MS = 5000, /* for killed containers to let go */
    POLL_NS = 100000000,
};

struct release {
    struct runtime *runtime;
    struct drbd_copy drbd;
    pthread_t thread;
    atomic_bool unmounted;
    bool started, abandoned;
};

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
}

/* On a thread of its own, since it hangs if the device freezes meanwhile. */
static void *unmount(void *arg)
{
    struct release *r = arg;
    struct err err;
    drbd_copy_fs_kill_users(r->runtime, &r->drbd, &err);
    const int64_t deadline = clock_boot_ms() + UNMOUNT_MS;
    while (drbd_copy_fs_unmount(r->runtime, &r->drbd, &err) < 0 && clock_boot_ms() < deadline)
        pause_briefly();
    atomic_store(&r->unmounted, true);
    return NULL;
}

/* Without the daemon, nothing would unfreeze it. Returns true when its thread is done. */
static bool watch(struct release *r)
{
    struct err err;
    if (!r->abandoned && drbd_status_get(r->drbd.minor).frozen) {
        r->abandoned = true;
        if (drbd_copy_fs_kill_users(r->runtime, &r->drbd, &err) < 0 ||
            drbd_abandon(r->runtime, r->drbd.minor, &err) < 0)
            log_warn("volume", "%s: %s", r->drbd.volume, err.msg);
    }
    return !r->started || atomic_load(&r->unmounted);
}

static void remove_device(const struct release *r)
{
    struct err err;
    if (r->started)
        pthread_join(r->thread, NULL);
    int rv = drbd_remove(r->runtime, r->drbd.minor, &err);
    /* If something else has it open, failing its I/O is better than a shutdown that hangs. */
    if (rv == 0)
        rv = drbd_stamp_seal(r->runtime, &r->drbd, &err);
    else if (drbd_copy_fs_kill_users(r->runtime, &r->drbd, &err) == 0)
        rv = drbd_abandon(r->runtime, r->drbd.minor, &err);
    if (rv < 0)
        log_warn("volume", "%s: %s", r->drbd.volume, err.msg);
}

void drbd_shutdown_release(struct runtime *rt)
{
    cleanup_free struct drbd_copy *copies = NULL;
    size_t n;
    drbd_list(rt, &copies, &n);
    cleanup_free struct release *releases = mem_alloc(n + 1, sizeof(*releases));
    for (size_t i = 0; i < n; i++) {
        struct release *r = &releases[i];
        *r = (struct release){.runtime = rt, .drbd = copies[i]};
        log_info("volume", "%s: detaching, since the machine is shutting down", r->drbd.volume);
        r->started = drbd_status_get(r->drbd.minor).primary &&
                     pthread_create(&r->thread, NULL, unmount, r) == 0;
    }
    for (size_t done = 0; done < n; pause_briefly()) {
        done = 0;
        for (size_t i = 0; i < n; i++)
            done += watch(&releases[i]);
    }
    for (size_t i = 0; i < n; i++)
        remove_device(&releases[i]);
}
