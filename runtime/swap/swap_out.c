/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/swap/swap_out.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/swap/swap_limits.h"
#include "runtime/swap/working_set.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef sigev_notify_thread_id
#define sigev_notify_thread_id _sigev_un._tid
#endif

enum {
    FILE_MAX = 16384,
    SLICE_NS = 10000000,
    STEP_MIN_BYTES = 64 << 10, /* that a slice must free to count as progress */
    STALLS_MAX = 6,
    STALL_US = 25000, /* for the disk: a page is free only once it is written */
    REST_BYTES = 1 << 20,
    KEPT_BYTES = 7800000,        /* that a sleeper may hold with its working set */
    KEPT_PART = 20,              /* or this part of its memory, if that is more */
    SPARE_PART = 4,              /* of the node's memory, which must be available for that */
    WHOLE_BYTES_MAX = 128 << 20, /* beyond it, reading all takes longer than the page faults */
};

/* --- how much there is ------------------------------------------------------------------------ */

/* The number behind @key in @text, or 0. */
static int64_t value_of(const char *text, const char *key)
{
    const char *at = strstr(str_or_empty(text), key);
    return at ? strtoll(at + strlen(key), NULL, 10) : 0;
}

static int64_t read_value(const struct runtime *rt, const char *group, const char *name,
                          const char *key)
{
    cleanup_free char *path = cgroup_file(rt, "memory", group, name);
    cleanup_buf struct buf text = BUF_INIT;
    return path && file_read(path, FILE_MAX, &text, NULL) == 0 ? value_of(text.data, key) : 0;
}

static int64_t usage_of(const struct runtime *rt, const char *group)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    return read_value(rt, group, v2 ? "memory.current" : "memory.usage_in_bytes", "");
}

static void narrow_to_group(const struct runtime *rt, const char *group, struct memory_room *room)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    const int64_t limit = read_value(rt, group, v2 ? "memory.max" : "memory.limit_in_bytes", "");
    if (limit <= 0 || limit > room->total_bytes)
        return;
    const int64_t cache =
        read_value(rt, group, "memory.stat", v2 ? "\ninactive_file " : "\ntotal_inactive_file ") +
        read_value(rt, group, "memory.stat", v2 ? "\nactive_file " : "\ntotal_active_file ");
    const int64_t available = limit - usage_of(rt, group) + cache;
    room->total_bytes = limit;
    if (available < room->available_bytes)
        room->available_bytes = available;
}

static int64_t swap_left(const struct runtime *rt, int64_t free_bytes)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    const struct swap_limits limits = swap_limits_read(rt);
    if (limits.unusable)
        return 0;
    if (limits.swap_bytes == INT64_MAX)
        return free_bytes;
    const int64_t left = limits.swap_bytes - read_value(rt, rt->cgroup_parent,
                                                        v2 ? "memory.swap.current" : "memory.stat",
                                                        v2 ? "" : "\ntotal_swap ");
    return left < free_bytes ? left : free_bytes;
}

struct memory_room swap_out_read_room(const struct runtime *rt)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *group = str_copy(rt->cgroup_parent);
    file_read("/proc/meminfo", FILE_MAX, &text, NULL);
    struct memory_room room = {.total_bytes = value_of(text.data, "MemTotal:") * 1024,
                               .available_bytes = value_of(text.data, "MemAvailable:") * 1024,
                               .swap_free_bytes = value_of(text.data, "SwapFree:") * 1024};
    if (room.swap_free_bytes > 0)
        room.swap_free_bytes = swap_left(rt, room.swap_free_bytes);
    for (char *end = group + strlen(group); end; end = strrchr(group, '/')) {
        *end = '\0';
        narrow_to_group(rt, group, &room);
    }
    return room;
}

/* --- taking it back --------------------------------------------------------------------------- */

static void on_alarm(int number)
{
    (void)number;
}

/* Only a signal makes the kernel return early. SIGURG is ignored by default, so nobody uses it. */
static bool start_alarms(timer_t *timer)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG};
    const struct itimerspec every = {{0, SLICE_NS}, {0, SLICE_NS}};
    sigset_t set;
    event.sigev_notify_thread_id = (pid_t)syscall(SYS_gettid);
    sigaction(SIGURG, &(struct sigaction){.sa_handler = on_alarm, .sa_flags = SA_RESTART}, NULL);
    sigemptyset(&set);
    sigaddset(&set, SIGURG);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
    if (timer_create(CLOCK_MONOTONIC, &event, timer) < 0)
        return false;
    timer_settime(*timer, 0, &every, NULL);
    return true;
}

/* Returns false if the kernel cannot do it at all. */
static bool reclaim_slice(int fd, bool v2)
{
    /* The first works with vm.swappiness=0 too, but only since Linux 6.11. */
    static const char *const requests[] = {"8M swappiness=200", "8M"};
    for (size_t i = !v2; i < ARRAY_SIZE(requests); i++)
        if (write(fd, requests[i], strlen(requests[i])) >= 0 || errno == EINTR || errno == EAGAIN)
            return true;
    return false;
}

static void reclaim(const struct runtime *rt, const char *group, const atomic_bool *cancel)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    cleanup_free char *path =
        cgroup_file(rt, "memory", group, v2 ? "memory.reclaim" : "memory.force_empty");
    cleanup_close int fd = path ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    int64_t least = usage_of(rt, group);
    timer_t timer;
    for (int stalls = 0; fd >= 0 && stalls < STALLS_MAX && least > REST_BYTES;) {
        if (atomic_load(cancel) || !start_alarms(&timer))
            return;
        const bool works = reclaim_slice(fd, v2);
        timer_delete(timer);
        if (!works)
            return;
        const int64_t usage = usage_of(rt, group);
        if (usage <= least - STEP_MIN_BYTES) {
            least = usage;
            stalls = 0;
        } else {
            usleep((useconds_t)(STALL_US * stalls++));
        }
    }
}

void swap_out_allow(const struct runtime *rt, const char *id)
{
    if (rt->cgroup_mode != CGROUP_V2) /* v1 limits memory and swap together */
        return;
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *path = cgroup_file(rt, "memory", group, "memory.swap.max");
    const int64_t limit = read_value(rt, group, "memory.max", ""); /* "max" reads as 0 */
    cleanup_free char *text = str_printf("%" PRId64, limit);
    cleanup_buf struct buf allowed = BUF_INIT;
    if (path && file_read(path, FILE_MAX, &allowed, NULL) == 0 &&
        !str_starts(str_or_empty(allowed.data), "max") && value_of(allowed.data, "") < limit)
        file_write_kernel(path, text, NULL);
}

void swap_out_container(const struct runtime *rt, const char *id, const atomic_bool *cancel)
{
    cleanup_free char *group = container_group(rt, id);
    const int64_t part = usage_of(rt, group) / KEPT_PART;
    if (atomic_load(cancel))
        return;
    struct cached_programs *programs = cached_programs_read(rt, id);
    swap_out_allow(rt, id); /* an update of its limits may have undone that */
    working_set_page_out(rt, id, cancel);
    reclaim(rt, group, cancel);
    const struct memory_room room = swap_out_read_room(rt);
    cached_programs_restore(programs);
    cached_programs_free(programs);
    if (!atomic_load(cancel) && room.available_bytes > room.total_bytes / SPARE_PART)
        working_set_prefetch(rt, id, (part > KEPT_BYTES ? part : KEPT_BYTES) - usage_of(rt, group));
}

/* --- bringing it back ------------------------------------------------------------------------- */

void swap_out_undo(const struct runtime *rt, const char *id)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    if (working_set_prefetch(rt, id, INT64_MAX))
        return;
    cleanup_free char *group = container_group(rt, id);
    const struct memory_room room = swap_out_read_room(rt);
    const int64_t bytes = read_value(rt, group, v2 ? "memory.swap.current" : "memory.stat",
                                     v2 ? "" : "\ntotal_swap ");
    if (bytes <= WHOLE_BYTES_MAX && room.available_bytes - bytes > room.total_bytes / SPARE_PART)
        working_set_prefetch_all(rt, id);
}
