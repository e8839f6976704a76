/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/thaw_guard.h"

#include "base/base.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/container/lifecycle/freeze.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* Its input ends when the daemon does. Each line of $1 is a freeze_thaw_recipe(). */
#define GUARD_SCRIPT                                                                               \
    "read -r _; printf %s \"$1\" | "                                                               \
    "while IFS=/ read -r word file; do echo \"$word\" >\"/$file\"; done; rm -f \"$2\""

int thaw_guard_start(const struct runtime *rt, const char *ids, const char *note,
                     struct thaw_guard *ret, struct err *err)
{
    cleanup_free char *list = str_copy(ids);
    cleanup_buf struct buf recipes = BUF_INIT;
    int ends[2];
    for (char *rest = list; rest && *rest;) {
        cleanup_free char *group = container_group(rt, strsep(&rest, "\n"));
        cleanup_free char *recipe = freeze_thaw_recipe(rt, group);
        buf_printf(&recipes, "%s\n", recipe);
    }
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create a pipe");
    const char *script = GUARD_SCRIPT;
    const struct process guard = {.argv = (const char *[]){"/bin/sh", "-c", script, "wherry-thaw",
                                                           str_or_empty(recipes.data), note, NULL},
                                  .stdio = (int[]){ends[0], PROCESS_NULL, PROCESS_NULL}};
    const pid_t pid = process_start(&guard, false, err);
    close(ends[0]);
    if (pid < 0) {
        close(ends[1]);
        return pid;
    }
    *ret = (struct thaw_guard){.pid = pid, .fd = ends[1]};
    return 0;
}

void thaw_guard_stop(struct thaw_guard *guard)
{
    const struct process shell = {.argv = (const char *[]){"sh", NULL}};
    if (guard->pid == 0)
        return;
    kill(guard->pid, SIGKILL);
    process_wait(&shell, guard->pid, &(struct process_limits){0}, &(struct err){0});
    close(guard->fd);
    *guard = (struct thaw_guard){0};
}
