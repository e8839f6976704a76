/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/inspect/pod_log.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    ANSWER_MS = 20000,
};

int pod_log_prepare(const struct container_spec *spec, const char *state_dir, struct err *err)
{
    const char *log = str_or_empty(spec->pod.log_path);
    if (!*log)
        return 0;
    cleanup_free char *dir = str_printf("%.*s/", (int)(strrchr(log, '/') - log), log);
    int rv = file_mkdirs(dir, 0755, err);
    if (rv < 0)
        return rv;
    struct stat st;
    cleanup_close int fd =
        open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0640);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "open log %s", log);
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "log %s is not a regular file", log);
    cleanup_free char *note = str_printf("%s/" SHIM_FILE_LOG_PATH, state_dir);
    return file_write_fast(note, log, strlen(log), 0600, err);
}

/* Returns the shim's answer, 0 or an errno; -1 without one. */
static int ask_shim(int dir_fd)
{
    /* Through the descriptor, because the directory's path may not fit in an address. */
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/" SHIM_SOCKET_REOPEN,
             dir_fd);
    cleanup_close int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    unsigned char answer;
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        TEMP_FAILURE_RETRY(poll(&ready, 1, ANSWER_MS)) <= 0 || read(fd, &answer, 1) != 1)
        return -1;
    return answer;
}

static int check_running(struct runtime *rt, const char *id, struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv == 0 && state.status != CONTAINER_RUNNING)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    return rv;
}

int container_reopen_log(struct runtime *rt, const char *id, struct err *err)
{
    int rv = check_running(rt, id, err);
    if (rv < 0)
        return rv;
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_close int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return err_errno(err, errno, "open %s", dir);
    if (faccessat(dir_fd, SHIM_FILE_LOG_PATH, F_OK, 0) < 0)
        return err_set(err, ERR_INVALID, "cannot reopen the log: container %s has no log path", id);
    const int answer = ask_shim(dir_fd);
    if (answer > 0) /* never ERR_NOTFOUND, which is about the container */
        return err_set(err, ERR_IO, "cannot reopen the log of container %s: %s", id,
                       strerror(answer));
    if (answer < 0 && (rv = check_running(rt, id, err)) == 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot reopen the log: the process that supervises container %s (its shim) "
                       "is not responding",
                       id);
    return rv;
}
