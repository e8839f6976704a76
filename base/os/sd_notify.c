/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/sd_notify.h"

#include "base/base.h"

#include <stddef.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static const char *const names[] = {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"};
enum {
    SOCKET,
    TIMEOUT,
    PID
};
static char *values[ARRAY_SIZE(names)];

void sd_notify_take(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        free(values[i]);
        values[i] = str_copy(getenv(names[i]));
        unsetenv(names[i]);
    }
}

void sd_notify_give_back(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (values[i])
            setenv(names[i], values[i], 1);
}

bool sd_notify_listens(void)
{
    return values[SOCKET] && values[SOCKET][0];
}

int64_t sd_notify_watchdog_ms(void)
{
    if (!sd_notify_listens() || !values[TIMEOUT] ||
        (values[PID] && strtoll(values[PID], NULL, 10) != getpid()))
        return 0;
    long long us = strtoll(values[TIMEOUT], NULL, 10);
    return us > 0 ? us / 1000 : 0;
}

bool sd_notify_send(const char *lines)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    size_t len = sd_notify_listens() ? strlen(values[SOCKET]) : 0;
    if (len == 0 || len >= sizeof(to.sun_path))
        return false;
    memcpy(to.sun_path, values[SOCKET], len);
    if (to.sun_path[0] == '@')
        to.sun_path[0] = '\0'; /* an abstract one, without a file */
    cleanup_close int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return fd >= 0 && sendto(fd, lines, strlen(lines), MSG_DONTWAIT | MSG_NOSIGNAL,
                             (const struct sockaddr *)&to,
                             (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) >= 0;
}
