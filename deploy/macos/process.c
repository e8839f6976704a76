/* SPDX-License-Identifier: Apache-2.0 */
/* process_start() of base/os/process.h by posix_spawn(), for the foreground children that are all
 * that the client starts. */
#include "base/os/process.h"

#include "base/base.h"
#include "deploy/macos/compat.h"

#include <errno.h>
#include <spawn.h>

enum {
    STREAMS = 3,
};

/* The descriptors are copied first, because one may have the number that another is to get. Returns
 * 0 or an errno value. */
static int connect_streams(const struct process *p, posix_spawn_file_actions_t *actions,
                           int copies[STREAMS])
{
    int rv = 0;
    for (int i = 0; i < STREAMS && rv == 0; i++) {
        const int fd = p->stdio ? p->stdio[i] : PROCESS_NULL;
        if (fd == PROCESS_NULL) {
            rv = posix_spawn_file_actions_addopen(actions, i, "/dev/null", O_RDWR, 0);
        } else if (fd != PROCESS_INHERIT) {
            copies[i] = fcntl(fd, F_DUPFD_CLOEXEC, STREAMS);
            rv = copies[i] < 0 ? errno : posix_spawn_file_actions_adddup2(actions, copies[i], i);
        }
    }
    return rv;
}

pid_t process_start(const struct process *p, int detached, struct err *err)
{
    check(p->foreground && !detached && !p->hide && p->keep_n == 0 && p->join_n == 0);
    posix_spawn_file_actions_t actions;
    int copies[STREAMS] = {-1, -1, -1};
    pid_t pid = 0;
    check(posix_spawn_file_actions_init(&actions) == 0);
    int rv = connect_streams(p, &actions, copies);
    if (rv == 0) {
        pthread_rwlock_wrlock(&compat_descriptors);
        rv = posix_spawnp(&pid, p->program ? p->program : p->argv[0], &actions, NULL,
                          (char *const *)(uintptr_t)p->argv,
                          p->environment ? (char *const *)(uintptr_t)p->environment : environ);
        pthread_rwlock_unlock(&compat_descriptors);
    }
    posix_spawn_file_actions_destroy(&actions);
    for (int i = 0; i < STREAMS; i++)
        cleanup_close_fn(&copies[i]);
    return rv ? err_errno(err, rv, "start %s", p->argv[0]) : pid;
}
