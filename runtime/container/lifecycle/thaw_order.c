/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/thaw_order.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/thread.h"
#include "base/time/clock.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/container/lifecycle/freeze.h"

#include <dirent.h>
#include <fcntl.h>
#include <semaphore.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    TEXT_MAX = 1 << 20,
    MEMBERS_MAX = 128,
    DESCRIPTORS_MAX = 64, /* that are examined: a server opens its listeners early */
    ENOUGH_CPU_MS = 250,
    HOLD_MAX_MS = 10000,
    STEP_MS = 10,
    QUIET_STEPS = 2,
};

struct member {
    pid_t pid, parent;
    int64_t cpu_ms; /* at the thaw */
    bool is_master;
};

struct hold {
    struct member members[MEMBERS_MAX];
    size_t n;
    const struct runtime *runtime; /* these three are valid until @thawed is posted */
    const char *group;
    sem_t *thawed;
};

static bool read_process(pid_t pid, struct container_process *ret)
{
    cleanup_free char *path = str_printf("/proc/%d/stat", (int)pid);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, TEXT_MAX, &text, NULL) == 0 &&
           processes_parse(str_or_empty(text.data), "", 0, ret) == 0;
}

/* --- finding the masters ---------------------------------------------------------------------- */

static bool is_listener(int pidfd, int number)
{
    cleanup_close int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
    int listens = 0;
    socklen_t len = sizeof(listens);
    return fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len) == 0 && listens;
}

static bool has_listener(pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/fd", (int)pid);
    cleanup_close int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    DIR *dir = pidfd >= 0 ? opendir(path) : NULL;
    bool found = false;
    const struct dirent *entry;
    for (int n = 0; dir && !found && n < DESCRIPTORS_MAX && (entry = readdir(dir)); n++) {
        char target[16] = "";
        /* Only sockets are copied, because closing a file may wait for its file system. */
        found = readlinkat(dirfd(dir), entry->d_name, target, sizeof(target) - 1) > 0 &&
                str_starts(target, "socket:") &&
                is_listener(pidfd, (int)strtol(entry->d_name, NULL, 10));
    }
    if (dir)
        closedir(dir);
    return found;
}

static void read_members(struct hold *hold)
{
    cleanup_free char *path = freeze_members_file(hold->runtime, hold->group);
    cleanup_buf struct buf text = BUF_INIT;
    if (!path || file_read(path, TEXT_MAX, &text, NULL) < 0 || text.len == 0)
        return;
    char *rest = text.data;
    for (long pid; hold->n < MEMBERS_MAX && (pid = strtol(rest, &rest, 10)) > 0;)
        hold->members[hold->n++].pid = (pid_t)pid;
    for (size_t i = 0; hold->n > 1 && i < hold->n; i++) {
        struct container_process process = {0};
        read_process(hold->members[i].pid, &process);
        hold->members[i].parent = (pid_t)process.parent_pid;
        hold->members[i].cpu_ms = process.cpu_ms;
    }
}

/* Returns true if there is one. */
static bool mark_masters(struct hold *hold)
{
    bool any = false;
    for (struct member *parent = hold->members; parent < hold->members + hold->n; parent++) {
        for (size_t i = 0; i < hold->n && !parent->is_master; i++)
            parent->is_master =
                hold->members[i].parent == parent->pid && has_listener(hold->members[i].pid);
        any |= parent->is_master;
    }
    return any;
}

/* --- holding them ----------------------------------------------------------------------------- */

static bool is_any_waking(const struct hold *hold)
{
    for (const struct member *m = hold->members; m < hold->members + hold->n; m++) {
        struct container_process process = {0};
        if (!m->is_master && read_process(m->pid, &process) &&
            process.cpu_ms - m->cpu_ms < ENOUGH_CPU_MS && process_is_working(m->pid))
            return true;
    }
    return false;
}

static void *run_hold(void *arg)
{
    cleanup_free struct hold *hold = arg;
    const int64_t begun_ms = clock_boot_ms();
    for (const struct member *m = hold->members; m < hold->members + hold->n; m++)
        if (m->is_master && ptrace(PTRACE_SEIZE, m->pid, NULL, NULL) == 0)
            ptrace(PTRACE_INTERRUPT, m->pid, NULL, NULL);
    freeze_thaw(hold->runtime, hold->group);
    sem_post(hold->thawed);
    for (int64_t quiet = 0, held_ms = 0; quiet < QUIET_STEPS && held_ms < HOLD_MAX_MS;
         held_ms = clock_boot_ms() - begun_ms) {
        usleep((useconds_t)(STEP_MS + held_ms / 10) * 1000);
        quiet = is_any_waking(hold) ? 0 : quiet + 1;
    }
    return NULL;
}

void thaw_order_workers_first(const struct runtime *rt, const char *group)
{
    sem_t thawed;
    struct hold *hold = mem_alloc(1, sizeof(*hold));
    hold->runtime = rt;
    hold->group = group;
    hold->thawed = &thawed;
    sem_init(&thawed, 0, 0);
    read_members(hold);
    if (mark_masters(hold) && thread_start(run_hold, hold)) {
        while (sem_wait(&thawed) < 0)
            ;
    } else {
        freeze_thaw(rt, group);
        free(hold);
    }
    sem_destroy(&thawed);
}
