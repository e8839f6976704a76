/* SPDX-License-Identifier: Apache-2.0 */
/* wake_guard - wake a sleeping container while no daemon is there to do it (protocol.h). */
#include "runtime/shim/shim.h"

#include "runtime/shim/protocol.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

static void thaw(const struct shim *shim)
{
    char recipe[SHIM_PATH_MAX];
    int fd = openat(shim->state_fd, SHIM_FILE_ASLEEP, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    const ssize_t n = read(fd, recipe, sizeof(recipe) - 1);
    close(fd);
    recipe[n > 0 ? n : 0] = '\0';
    const char *path = strchr(recipe, '/');
    fd = path ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    if (write(fd, recipe, (size_t)(path - recipe)) > 0)
        unlinkat(shim->state_fd, SHIM_FILE_ASLEEP, 0);
    close(fd);
    fd = openat(shim->exits_fd, shim->argv[SHIM_ARG_ID],
                O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0)
        close(fd);
}

static bool is_asleep(const struct shim *shim)
{
    return !shim->exec && faccessat(shim->state_fd, SHIM_FILE_ASLEEP, F_OK, 0) == 0;
}

void shim_wake(const struct shim *shim)
{
    if (!is_asleep(shim))
        return;
    flock(shim->state_fd, LOCK_EX);
    thaw(shim);
    flock(shim->state_fd, LOCK_UN);
}

static void close_all(struct shim_guard *guard)
{
    while (guard->fds_n > 0)
        close(guard->fds[--guard->fds_n]);
    guard->client = NULL;
}

void shim_guard_take(struct shim *shim, const struct shim_client *client, const int *fds, size_t n)
{
    close_all(&shim->guard);
    memcpy(shim->guard.fds, fds, n * sizeof(*fds));
    shim->guard.fds_n = n;
    shim->guard.client = client;
}

int shim_guard_fd(struct shim *shim)
{
    struct shim_guard *guard = &shim->guard;
    if (guard->fds_n == 0 || (guard->client && guard->client->fd >= 0))
        return -1;
    guard->client = NULL;
    if (is_asleep(shim))
        return guard->fds[0];
    close_all(guard);
    return -1;
}

void shim_guard_on_traffic(struct shim *shim)
{
    shim_wake(shim);
    close_all(&shim->guard);
}
