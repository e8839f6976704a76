/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/shim_answer.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/container/oci/oci.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

enum {
    ANSWER_MAX = 1024,
    EXTRA_MS = 10000, /* the shim itself gives up at the limit */
};

/* crun and runc report why a command did not start only as text. */
static int classify(const char *output)
{
    if (strstr(output, "not found") || strstr(output, "open executable: No such file"))
        return REASON_COMMAND_NOT_FOUND;
    if (strstr(output, "o such file"))
        return REASON_NO_SUCH_FILE;
    if (strstr(output, "ermission denied") || strstr(output, "open executable"))
        return REASON_COMMAND_NOT_EXECUTABLE;
    return REASON_NONE;
}

int shim_answer_read(int fd, int limit_ms, const char *oci_log, struct err *err)
{
    cleanup_buf struct buf answer = BUF_INIT;
    int64_t deadline = clock_boot_ms() + limit_ms + EXTRA_MS;
    for (;;) {
        int64_t left = deadline - clock_boot_ms();
        struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
        if (left <= 0)
            return err_set(err, ERR_TIMEOUT, "its shim is not responding");
        if (poll(&poll_fd, 1, (int)left) <= 0)
            continue;
        ssize_t n = read(fd, buf_reserve(&answer, 256), 256);
        if (n == 0)
            break;
        if (n > 0 && answer.len < ANSWER_MAX)
            answer.len += (size_t)n;
    }
    buf_append(&answer, "", 0);
    answer.data[strcspn(answer.data, "\n")] = '\0';
    if (answer.data[0] == 'S')
        return 0;
    if (answer.data[0] != 'F')
        return err_set(err, ERR_FAILED, "its shim was killed during startup");
    /* A shim's answer ends with the C library's text for the call that failed. */
    int reason = str_ends(answer.data, strerror(ENOENT)) ? REASON_NO_SUCH_FILE : REASON_NONE;
    if (answer.len > 2 && answer.data[1] == ' ' && answer.data[2])
        return err_set_reason(err, ERR_FAILED, reason, NULL, "%s", answer.data + 2);
    struct err logged;
    oci_log_error(oci_log, "", &logged);
    if (!*logged.msg)
        return err_set(err, ERR_FAILED, "the OCI runtime failed; check the container's logs");
    return err_set_reason(err, ERR_FAILED, classify(logged.msg), NULL, "%s", logged.msg);
}
