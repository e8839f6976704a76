/* SPDX-License-Identifier: Apache-2.0 */
/*
 * caller - a server that tells each client its address, and the client for it.
 *
 *   caller serve PORT...                 answers TCP and UDP
 *   caller tcp|udp HOST PORT [ROUNDS]    prints the address that the server saw; exits with 1 if it
 *                                        cannot connect
 *
 * A call has several rounds, because firewalls treat the first packet differently. Over TCP, each
 * fills several packets in both directions, so that a wrong MTU shows.
 */
#include <err.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

enum {
    TCP_BYTES = 16000,
    UDP_BYTES = 500,
    ROUNDS = 3,
    TIMEOUT_S = 2
};

static char message[TCP_BYTES];

static void put_address(const struct sockaddr_in6 *peer)
{
    char text[INET6_ADDRSTRLEN] = "";
    getnameinfo((const void *)peer, sizeof(*peer), text, sizeof(text), NULL, 0, NI_NUMERICHOST);
    snprintf(message, sizeof(message), "%s", strchr(text, '.') ? strrchr(text, ':') + 1 : text);
}

static void answer_datagram(int fd)
{
    struct sockaddr_in6 peer;
    socklen_t size = sizeof(peer);
    if (recvfrom(fd, message, UDP_BYTES, 0, (struct sockaddr *)&peer, &size) < 0)
        return;
    put_address(&peer);
    sendto(fd, message, UDP_BYTES, 0, (struct sockaddr *)&peer, size);
}

static void answer_connection(int listener)
{
    struct sockaddr_in6 peer;
    socklen_t size = sizeof(peer);
    int fd = accept(listener, (struct sockaddr *)&peer, &size);
    if (fd < 0)
        return;
    if (fork() == 0) {
        while (recv(fd, message, TCP_BYTES, MSG_WAITALL) == TCP_BYTES) {
            put_address(&peer);
            send(fd, message, TCP_BYTES, 0);
        }
        _exit(0);
    }
    close(fd);
}

static void start_server(int type, const char *port)
{
    const struct sockaddr_in6 any = {.sin6_family = AF_INET6,
                                     .sin6_port = htons((uint16_t)strtol(port, NULL, 10))};
    int fd = socket(AF_INET6, type, 0);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&any, sizeof(any)) < 0 ||
        (type == SOCK_STREAM && listen(fd, SOMAXCONN) < 0))
        err(2, "listen on %s", port);
    if (fork() == 0)
        for (;;)
            (type == SOCK_STREAM ? answer_connection : answer_datagram)(fd);
    close(fd);
}

static void call(bool tcp, const char *host, const char *port, long rounds)
{
    const struct addrinfo hints = {.ai_socktype = tcp ? SOCK_STREAM : SOCK_DGRAM};
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    const size_t size = tcp ? TCP_BYTES : UDP_BYTES;
    struct addrinfo *to;
    if (getaddrinfo(host, port, &hints, &to) != 0)
        errx(2, "no such host: %s", host);
    int fd = socket(to->ai_family, to->ai_socktype, 0);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    if (connect(fd, to->ai_addr, to->ai_addrlen) < 0)
        err(1, "connect");
    for (long round = 1; round <= rounds; round++)
        if (send(fd, message, size, 0) < 0 || recv(fd, message, size, MSG_WAITALL) != (ssize_t)size)
            err(3, "round %ld", round);
    printf("%.*s\n", INET6_ADDRSTRLEN, message);
    freeaddrinfo(to);
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "serve") == 0) {
        signal(SIGCHLD, SIG_IGN);
        for (int i = 2; i < argc; i++) {
            start_server(SOCK_STREAM, argv[i]);
            start_server(SOCK_DGRAM, argv[i]);
        }
        return pause();
    }
    if (argc < 4)
        errx(2, "usage: caller serve PORT... | tcp|udp HOST PORT [ROUNDS]");
    call(strcmp(argv[1], "tcp") == 0, argv[2], argv[3],
         argc > 4 ? strtol(argv[4], NULL, 10) : ROUNDS);
    return 0;
}
