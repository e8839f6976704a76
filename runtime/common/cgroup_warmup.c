/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/cgroup_warmup.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/thread.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <unistd.h>

enum {
    WARM_MS = 30,
    MOVE_EVERY_US = 3000, /* less than a grace period */
    TEXT_MAX = 1 << 20,
};

/* Of the process, as the kernel's lock is of the machine. */
static _Atomic int64_t until_ms;
static atomic_bool warming;

static bool lists_us(const char *procs)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *line = str_printf("\n%d\n", (int)getpid());
    buf_putc(&text, '\n');
    return file_read(procs, TEXT_MAX, &text, NULL) == 0 && strstr(text.data, line);
}

/* Lines are "4:cpu,cpuacct:/path", and "0::/path" for version 2. */
char *cgroup_warmup_own_procs(const struct cgroup_mount *mount, const char *groups)
{
    cleanup_free char *copy = str_copy(groups);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        strsep(&line, ":");
        const char *controllers = strsep(&line, ":");
        if (!line)
            continue;
        cleanup_free char *wanted = str_printf(",%s,", controllers);
        if (mount->v2 ? *controllers != '\0' : !strstr(mount->controllers, wanted))
            continue;
        cleanup_free char *procs = str_printf("%s%s/cgroup.procs", mount->path, line);
        return lists_us(procs) ? steal(&procs) : NULL;
    }
    return NULL;
}

static void *keep_warm(void *arg)
{
    cleanup_free char *procs = arg;
    cleanup_close int fd = open(procs, O_WRONLY | O_CLOEXEC);
    while (fd >= 0 && write(fd, "0", 1) == 1 && clock_boot_ms() < atomic_load(&until_ms))
        usleep(MOVE_EVERY_US);
    atomic_store(&warming, false);
    return NULL;
}

void cgroup_warmup_run(const struct runtime *rt)
{
    atomic_store(&until_ms, clock_boot_ms() + WARM_MS);
    if (rt->cgroup_mounts_n == 0 || atomic_exchange(&warming, true))
        return;
    cleanup_buf struct buf groups = BUF_INIT;
    char *procs = NULL;
    if (file_read("/proc/self/cgroup", TEXT_MAX, &groups, NULL) == 0)
        procs = cgroup_warmup_own_procs(&rt->cgroup_mounts[0], groups.data);
    if (!procs || !thread_start(keep_warm, procs)) {
        free(procs);
        atomic_store(&warming, false);
    }
}
