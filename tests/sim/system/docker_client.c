/* SPDX-License-Identifier: Apache-2.0 */
/* In place of Docker's client: "docker METHOD PATH BODY ..." sends these requests in turn. */
#include "world.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    POLL_MS = 20,
    ANSWER_MAX_MS = 60000,
};

bool docker_send(const char *method, const char *path, const char *body, int timeout_ms)
{
    const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = RUN_DIR "/docker.sock"};
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    cleanup_free char *text =
        str_printf("%s %s HTTP/1.1\r\nHost: docker\r\nConnection: close\r\n"
                   "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
                   method, path, strlen(body), body);
    char answer[1000];
    ssize_t n = -1;
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
        send(fd, text, strlen(text), MSG_NOSIGNAL) < 0)
        return false;
    world->processes[me->machine].poked = true;
    for (int waited_ms = 0; waited_ms < timeout_ms; waited_ms += POLL_MS) {
        fiber_sleep(POLL_MS);
        if ((n = read(fd, answer, sizeof(answer) - 1)) >= 0 || errno != EAGAIN)
            break;
    }
    answer[n > 0 ? n : 0] = '\0';
    const char *content = strstr(answer, "\r\n\r\n");
    printf("%.*s %s\n", (int)strcspn(answer, "\r"), answer, content ? content + 4 : "");
    return str_starts(answer, "HTTP/1.1 2");
}

int docker_main(int argc, char **argv)
{
    for (int i = 1; i + 2 < argc; i += 3)
        if (!docker_send(argv[i], argv[i + 1], str_equal(argv[i + 2], "-") ? "" : argv[i + 2],
                         ANSWER_MAX_MS))
            return 1;
    return 0;
}
