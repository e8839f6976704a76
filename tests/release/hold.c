/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The only program in the image that a stored cluster runs: small, as it is in the archive of each
 * release. It does what its words say, one after the other:
 *
 *     hold say TEXT | cat FILE | write FILE TEXT | serve FILE | wait
 *
 * "wait" is until SIGTERM. "serve" answers each HTTP request on port 80 with the file. A file that
 * cannot be read or written ends it with 1.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void put(int fd, const char *text, size_t len)
{
    if (write(fd, text, len) != (ssize_t)len)
        _exit(1);
}

static void cat(const char *path, int to)
{
    char piece[4096];
    ssize_t n;
    int fd = open(path, O_RDONLY);
    while ((n = read(fd, piece, sizeof(piece))) > 0)
        put(to, piece, (size_t)n);
    if (n < 0)
        _exit(1);
    close(fd);
}

static void write_file(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    put(fd, text, strlen(text));
    if (fsync(fd) < 0 || close(fd) < 0)
        _exit(1);
}

static void serve(const char *path)
{
    static const char head[] = "HTTP/1.0 200 OK\r\n\r\n";
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
        listen(listener, 16) < 0)
        _exit(1);
    signal(SIGCHLD, SIG_IGN);
    for (;;) {
        char request[4096];
        int client = accept(listener, NULL, NULL);
        if (client >= 0 && fork() == 0) {
            if (read(client, request, sizeof(request)) > 0) {
                put(client, head, strlen(head));
                cat(path, client);
            }
            _exit(0);
        }
        close(client);
    }
}

static void wait_for_end(void)
{
    sigset_t end;
    int number;
    sigemptyset(&end);
    sigaddset(&end, SIGTERM);
    sigprocmask(SIG_BLOCK, &end, NULL);
    sigwait(&end, &number);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "wait") == 0) {
            wait_for_end();
        } else if (strcmp(argv[i], "say") == 0 && i + 1 < argc) {
            i++;
            put(1, argv[i], strlen(argv[i]));
            put(1, "\n", 1);
        } else if (strcmp(argv[i], "cat") == 0 && i + 1 < argc) {
            cat(argv[++i], 1);
        } else if (strcmp(argv[i], "serve") == 0 && i + 1 < argc) {
            serve(argv[++i]);
        } else if (strcmp(argv[i], "write") == 0 && i + 2 < argc) {
            write_file(argv[i + 1], argv[i + 2]);
            i += 2;
        } else {
            return 2;
        }
    }
    return 0;
}
