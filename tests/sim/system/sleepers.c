/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of frozen containers, and of the sockets that notice their traffic. Those are named
 * pipes beside the network namespace, and a request is a byte in them (programs.c).
 */
#include "world.h"

#include "runtime/container/container.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/net/packet_hold.h"
#include "runtime/net/traffic_watch.h"
#include "runtime/volume/thaw_guard.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- freezing --------------------------------------------------------------------------------- */

int thaw_guard_start(const struct runtime *rt, const char *ids, const char *note,
                     struct thaw_guard *ret, struct err *err)
{
    static pid_t guards;
    cleanup_free char *list = str_copy(ids);
    (void)rt, (void)note, (void)err;
    *ret = (struct thaw_guard){.pid = ++guards};
    for (char *rest = list; rest && *rest;) {
        struct box *b = box_running(strsep(&rest, "\n"), NULL);
        if (b)
            b->guard = guards;
    }
    return 0;
}

void thaw_guard_stop(struct thaw_guard *guard)
{
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (b->machine == me->machine && b->guard == guard->pid)
            b->guard = 0;
    *guard = (struct thaw_guard){0};
}

static int set_paused(const char *id, bool paused, struct err *err)
{
    struct box *b = box_running(id, err);
    if (!b)
        return ERR_NOTFOUND;
    b->paused = paused;
    b->paused_ms = world->now_ms;
    b->asleep = false;
    return 0;
}

int container_pause(struct runtime *rt, const char *id, struct err *err)
{
    (void)rt;
    return set_paused(id, true, err);
}

int container_resume(struct runtime *rt, const char *id, struct err *err)
{
    if (live_checkpoint_holds(rt, id))
        return err_set(err, ERR_CONFLICT, "container %s is moving to another node", id);
    world->boxes_changed = true;
    return set_paused(id, false, err);
}

int idle_sleep_freeze(struct runtime *rt, const char *id, int64_t idle_ms, struct err *err)
{
    struct box *b = box_running(id, err);
    (void)rt, (void)idle_ms;
    if (!b || boundary_may_fail("freeze", err) < 0)
        return err->code;
    b->asleep = true;
    return 0;
}

void idle_sleep_wake(struct runtime *rt, const char *id)
{
    struct box *b = box_running(id, NULL);
    if (!b || !b->asleep)
        return;
    b->asleep = false;
    cleanup_free char *path = str_printf("%s/%s", container_exits_dir(rt), id);
    close(open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
}

int idle_sleep_use(struct runtime *rt, const char *id, struct err *err)
{
    const int64_t until_ms = world->now_ms + SLEEP_START_MAX_MS;
    idle_sleep_wake(rt, id);
    for (struct box *b; (b = box_find(me->machine, id)) && b->asleep_run; fiber_sleep(100)) {
        b->wanted = true;
        if (world->now_ms > until_ms)
            return err_set(err, ERR_TIMEOUT, "container %s does not wake up", id);
    }
    return 0;
}

/* --- stopped sleepers ------------------------------------------------------------------------- */

int idle_sleep_note_stop(struct runtime *rt, const char *id, int64_t run,
                         const struct held_ports *ports, int64_t idle_ms, struct err *err)
{
    struct box *b = box_running(id, err);
    (void)rt, (void)ports, (void)idle_ms;
    if (!b || boundary_may_fail("note a stop", err) < 0)
        return err->code;
    b->asleep_run = run;
    return 0;
}

bool idle_sleep_has_stop_note(const struct runtime *rt, const char *id, int64_t run,
                              struct held_ports *ret_ports)
{
    const struct box *b = box_find(me->machine, id);
    (void)rt;
    if (!b || run == 0 || b->asleep_run != run)
        return false;
    if (ret_ports)
        *ret_ports = (struct held_ports){.list = {{IPPROTO_TCP, (uint16_t)b->does.port}}, .n = 1};
    return true;
}

bool idle_sleep_is_wanted(const struct runtime *rt, const char *id)
{
    const struct box *b = box_find(me->machine, id);
    (void)rt;
    return b && b->wanted;
}

void idle_sleep_drop_stop_note(const struct runtime *rt, const char *id)
{
    struct box *b = box_find(me->machine, id);
    (void)rt;
    if (b)
        b->asleep_run = b->wanted = false;
}

/* --- traffic ---------------------------------------------------------------------------------- */

struct packet_hold {
    int fd;
};

static int open_pipe(const char *netns, const char *kind)
{
    cleanup_free char *path = str_printf("%s.%s", netns, kind);
    mkfifo(path, 0600);
    const int fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    check(fd >= 0);
    return fd;
}

int traffic_watch_open(const char *netns, const struct traffic_filter *filter,
                       struct traffic_watch **ret, struct err *err)
{
    (void)filter;
    if (boundary_may_fail("watch traffic", err) < 0)
        return err->code;
    *ret = mem_copy(&(struct traffic_watch){.fd = open_pipe(netns, "watch")}, sizeof(**ret));
    return 0;
}

int traffic_watch_set(struct traffic_watch *watch, const struct traffic_filter *filter,
                      struct err *err)
{
    (void)watch, (void)filter, (void)err;
    return 0;
}

bool traffic_watch_take(struct traffic_watch *watch)
{
    char requests[4096];
    return read(watch->fd, requests, sizeof(requests)) > 0;
}

bool traffic_watch_is_whole(const struct traffic_watch *watch)
{
    (void)watch;
    return true;
}

void traffic_watch_free(struct traffic_watch *watch)
{
    if (watch)
        close(watch->fd);
    free(watch);
}

int packet_hold_begin(const char *netns, const struct held_ports *ports, struct packet_hold **ret,
                      struct err *err)
{
    (void)ports;
    if (boundary_may_fail("hold requests", err) < 0)
        return err->code;
    *ret = mem_copy(&(struct packet_hold){open_pipe(netns, "hold")}, sizeof(**ret));
    return 0;
}

int packet_hold_fd(const struct packet_hold *hold)
{
    return hold->fd;
}

bool packet_hold_has_any(const struct packet_hold *hold)
{
    return poll(&(struct pollfd){.fd = hold->fd, .events = POLLIN}, 1, 0) > 0;
}

int packet_hold_release(const char *netns, struct packet_hold *hold, struct err *err)
{
    (void)netns, (void)hold, (void)err;
    return 0;
}

void packet_hold_free(struct packet_hold *hold)
{
    if (hold)
        close(hold->fd);
    free(hold);
}
