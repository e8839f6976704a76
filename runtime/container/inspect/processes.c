/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/inspect/processes.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/container_root.h"
#include "runtime/container/oci/vm_guest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    DEPTH_MAX = 32,
    TEXT_MAX = 16384,
    THREADS_MAX = 256, /* of one process that are examined */
};

struct list {
    struct container_process *items;
    size_t n;
    pid_t *pids;
    size_t pids_n;
};

/* At most @max bytes of @name in @dir_fd; what is longer is cut. */
static bool read_at(int dir_fd, const char *name, size_t max, struct buf *out)
{
    cleanup_close int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
    buf_reset(out);
    buf_append(out, "", 0);
    while (fd >= 0 && out->len < max) {
        ssize_t n = read(fd, buf_reserve(out, max - out->len), max - out->len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return false;
        if (n == 0)
            break;
        out->len += (size_t)n;
        out->data[out->len] = '\0';
    }
    return fd >= 0;
}

/* --- pids ------------------------------------------------------------------------------------- */

static void add_pids(struct list *list, const char *text)
{
    char *end;
    for (const char *p = text; *p && list->pids_n < PROCESSES_MAX; p = end) {
        long pid = strtol(p, &end, 10);
        if (end == p)
            return;
        end += *end == '\n';
        if (pid > 0)
            list->pids[list->pids_n++] = (pid_t)pid;
    }
}

static void walk(int parent_fd, const char *path, struct list *list, int depth)
{
    cleanup_buf struct buf text = BUF_INIT;
    int fd = openat(parent_fd, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (!dir) {
        if (fd >= 0)
            close(fd);
        return;
    }
    if (read_at(fd, "cgroup.procs", PROCESSES_MAX * 8, &text))
        add_pids(list, text.data);
    for (struct dirent *e; depth < DEPTH_MAX && (e = readdir(dir));) {
        if (e->d_type == DT_DIR && e->d_name[0] != '.')
            walk(fd, e->d_name, list, depth + 1);
    }
    closedir(dir);
}

static int compare_pids(const void *a, const void *b)
{
    const pid_t *x = a, *y = b;
    return *x < *y ? -1 : *x > *y;
}

/* --- one process ------------------------------------------------------------------------------ */

/* What follows "\nKEY:" in a status file. */
static const char *status_of(const char *status, const char *key)
{
    const char *at = strstr(status, key);
    return at ? at + strlen(key) : "";
}

int processes_parse(const char *stat, const char *status, int64_t boot_ms,
                    struct container_process *p)
{
    /* The name stands in parentheses and may have some in it. */
    const char *rest = strrchr(stat, ')');
    char state;
    long long parent, user, system, threads, start, rss;
    if (!rest || sscanf(rest,
                        ") %c %lld %*d %*d %*d %*d %*u %*u %*u %*u %*u %lld %lld %*d %*d %*d %*d "
                        "%lld %*d %lld %*u %lld",
                        &state, &parent, &user, &system, &threads, &start, &rss) != 7)
        return -1;
    /* A virtual machine can say anything. */
    if ((unsigned long long)(user | system | start | rss) >> 46 || state < 'A' || state > 'z')
        return -1;
    long tick = sysconf(_SC_CLK_TCK);
    p->pid = strtoll(stat, NULL, 10);
    p->parent_pid = parent;
    p->state = state;
    p->threads = threads;
    p->cpu_ms = (user + system) * 1000 / tick;
    p->started_ms = boot_ms + start * 1000 / tick;
    p->rss_bytes = rss * sysconf(_SC_PAGESIZE);
    p->uid = strtoll(status_of(status, "\nUid:"), NULL, 10);
    /* One number for each namespace, the innermost last. */
    const char *line = status_of(status, "\nNSpid:");
    p->inside_pid = p->pid;
    for (char *end; *line && *line != '\n'; line = end) {
        long long pid = strtoll(line, &end, 10);
        if (end == line)
            break;
        p->inside_pid = pid;
    }
    return 0;
}

char *processes_command(struct buf *cmdline, const char *stat)
{
    const char *open = strchr(stat, '('), *close = strrchr(stat, ')');
    while (cmdline->len > 0 && cmdline->data[cmdline->len - 1] == '\0')
        cmdline->len--;
    if (cmdline->len == 0) {
        if (!open || !close || close < open)
            return str_copy("");
        buf_printf(cmdline, "[%.*s]", (int)(close - open - 1), open + 1);
    }
    for (size_t i = 0; i < cmdline->len; i++)
        if ((unsigned char)cmdline->data[i] < ' ' || cmdline->data[i] == 0x7f)
            cmdline->data[i] = cmdline->data[i] ? '?' : ' ';
    cmdline->data[cmdline->len] = '\0';
    return buf_take(cmdline);
}

/* Through one descriptor of its folder, which stays that process's when the number is given to
 * another. */
static void add_process(struct list *list, const char *group, pid_t pid, int root_fd,
                        int64_t boot_ms)
{
    cleanup_free char *path = str_printf("/proc/%d", (int)pid);
    cleanup_close int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_buf struct buf text = BUF_INIT, status = BUF_INIT, cmdline = BUF_INIT;
    struct container_process p = {0};
    if (fd < 0 || !cgroup_contains(group, pid) || !read_at(fd, "stat", TEXT_MAX, &text) ||
        !read_at(fd, "status", TEXT_MAX, &status) ||
        !read_at(fd, "cmdline", PROCESS_COMMAND_MAX, &cmdline) ||
        processes_parse(text.data, status.data, boot_ms, &p) < 0)
        return;
    rootfs_user_name(root_fd, p.uid, p.user, sizeof(p.user));
    p.command = processes_command(&cmdline, text.data);
    list->items[list->n++] = p;
}

pid_t *container_pids(struct runtime *rt, const char *id, size_t *ret_n)
{
    cleanup_free char *group = container_group(rt, id);
    struct list list = {.pids = mem_alloc(PROCESSES_MAX, sizeof(pid_t))};
    /* Version 2, or any hierarchy of version 1: it is in the same group on all of them. */
    const char *controller = rt->cgroup_mode == CGROUP_V2 ? NULL : "pids";
    cleanup_free char *dir = controller ? cgroup_file(rt, controller, group, "")
                                        : str_printf("%s%s", rt->cgroup_mounts[0].path, group);
    if (!dir)
        dir = str_printf("%s%s", rt->cgroup_mounts[0].path, group);
    walk(AT_FDCWD, dir, &list, 0);
    qsort(list.pids, list.pids_n, sizeof(pid_t), compare_pids);
    *ret_n = list.pids_n;
    return list.pids;
}

int container_processes(struct runtime *rt, const char *id, struct container_process **ret,
                        size_t *ret_n, struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    if (state.status != CONTAINER_RUNNING || state.pid <= 0)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    cleanup_free char *group = container_group(rt, id);
    struct container_root root = CONTAINER_ROOT_NONE; /* without it users have no names */
    container_root_find(rt, id, &root, NULL);
    cleanup_free char *guest = vm_guest_dir(rt, id);
    if (guest) {
        rv = vm_guest_processes(guest, root.fd, ret, ret_n, err);
        container_root_release(&root);
        return rv;
    }
    struct list list = {0};
    list.pids = container_pids(rt, id, &list.pids_n);
    list.items = mem_alloc(list.pids_n, sizeof(*list.items));
    int64_t boot_ms = clock_wall_ms() - clock_boot_ms();
    for (size_t i = 0; i < list.pids_n; i++)
        add_process(&list, group, list.pids[i], root.fd, boot_ms);
    container_root_release(&root);
    free(list.pids);
    *ret = list.items;
    *ret_n = list.n;
    return 0;
}

void container_processes_free(struct container_process *processes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(processes[i].command);
    free(processes);
}

bool process_is_working(pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/task", (int)pid);
    cleanup_buf struct buf stat = BUF_INIT;
    DIR *dir = opendir(path);
    bool working = false;
    const struct dirent *entry;
    for (int n = 0; dir && !working && n < THREADS_MAX && (entry = readdir(dir)); n++) {
        cleanup_free char *name = str_printf("%s/stat", entry->d_name);
        struct container_process thread = {0};
        working = entry->d_name[0] != '.' && read_at(dirfd(dir), name, TEXT_MAX, &stat) &&
                  processes_parse(stat.data, "", 0, &thread) == 0 &&
                  (thread.state == 'R' || thread.state == 'D');
    }
    if (dir)
        closedir(dir);
    return working;
}

bool container_is_working(struct runtime *rt, const char *id)
{
    size_t n = 0;
    cleanup_free pid_t *pids = container_pids(rt, id, &n);
    for (size_t i = 0; i < n; i++)
        if (process_is_working(pids[i]))
            return true;
    return false;
}
