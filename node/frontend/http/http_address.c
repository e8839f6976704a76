/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the value of --http and opens the listening socket. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"
#include "base/log.h"

#include <arpa/inet.h>
#include <errno.h>
#include <grp.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* "127.0.0.1:7480" or "[::1]:7480". */
static int parse_address(const char *listen, struct sockaddr_storage *ret, socklen_t *ret_len,
                         struct err *err)
{
    const char *colon = strrchr(listen, ':');
    char host[64] = "";
    struct sockaddr_in *four = (struct sockaddr_in *)ret;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)ret;
    long port = colon ? strtol(colon + 1, NULL, 10) : 0;
    size_t n = colon ? (size_t)(colon - listen) : sizeof(host);
    if (n > 0 && n < sizeof(host) && port > 0 && port < 65536) {
        bool bracket = listen[0] == '[' && listen[n - 1] == ']';
        memcpy(host, listen + bracket, bracket ? n - 2 : n);
        *ret = (struct sockaddr_storage){0};
        if (inet_pton(AF_INET, host, &four->sin_addr) == 1) {
            four->sin_family = AF_INET;
            four->sin_port = htons((uint16_t)port);
            *ret_len = sizeof(*four);
            return 0;
        }
        if (bracket && inet_pton(AF_INET6, host, &six->sin6_addr) == 1) {
            six->sin6_family = AF_INET6;
            six->sin6_port = htons((uint16_t)port);
            *ret_len = sizeof(*six);
            return 0;
        }
    }
    return err_set(
        err, ERR_INVALID,
        "invalid --http '%.80s': expected ADDRESS:PORT (such as 127.0.0.1:7480), unix:PATH or off",
        listen);
}

static int check_path(const char *path, struct err *err)
{
    struct sockaddr_un address;
    if (path[0] == '/' && strlen(path) < sizeof(address.sun_path))
        return 0;
    return err_set(err, ERR_INVALID,
                   "invalid --http 'unix:%.100s': expected an absolute path of at most %zu bytes",
                   path, sizeof(address.sun_path) - 1);
}

int http_check_address(const char *listen, struct err *err)
{
    struct sockaddr_storage address;
    socklen_t len;
    return str_starts(listen, "unix:") ? check_path(listen + strlen("unix:"), err)
                                       : parse_address(listen, &address, &len, err);
}

bool http_is_local_address(const char *listen)
{
    return str_starts(listen, "unix:") || str_starts(listen, "127.") ||
           str_starts(listen, "[::1]:");
}

static int listen_on(int fd, const struct sockaddr *address, socklen_t len, const char *listen_at,
                     struct err *err)
{
    if (bind(fd, address, len) < 0 || listen(fd, SOMAXCONN) < 0) {
        int rv = err_errno(err, errno, "listen on %.100s", listen_at);
        if (errno == EADDRINUSE)
            rv = err->code = ERR_BUSY;
        return rv;
    }
    return 0;
}

static int open_unix(const char *path, int *ret_fd, struct err *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (check_path(path, err) < 0)
        return err->code;
    memcpy(address.sun_path, path, strlen(path) + 1);
    *ret_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (*ret_fd < 0)
        return err_errno(err, errno, "create a socket");
    unlink(path);
    /* Not by umask, which other threads and their children would get too. */
    if (fchmod(*ret_fd, 0600) < 0)
        return err_errno(err, errno, "set the mode of %s", path);
    int rv = listen_on(*ret_fd, (const struct sockaddr *)&address, sizeof(address), path, err);
    if (rv == 0 && chmod(path, 0660) < 0)
        return err_errno(err, errno, "set the mode of %s", path);
    const struct group *group = getgrnam("wherry");
    if (rv == 0 && group && chown(path, 0, group->gr_gid) < 0)
        log_warn("http", "change the group of %s to wherry: %s", path, strerror(errno));
    return rv;
}

int http_open_socket(const char *listen_at, int *ret_fd, struct err *err)
{
    struct sockaddr_storage address = {0};
    socklen_t len = 0;
    const int on = 1;
    if (str_starts(listen_at, "unix:"))
        return open_unix(listen_at + strlen("unix:"), ret_fd, err);
    if (parse_address(listen_at, &address, &len, err) < 0)
        return err->code;
    *ret_fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (*ret_fd < 0)
        return err_errno(err, errno, "create a socket");
    setsockopt(*ret_fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    return listen_on(*ret_fd, (const struct sockaddr *)&address, len, listen_at, err);
}

char *http_host_of(const char *authority)
{
    bool bracket = *authority == '[';
    const char *host = authority + bracket;
    size_t n = strcspn(host, bracket ? "]" : ":");
    return str_printf("%.*s", (int)(n > 0 && host[n - 1] == '.' ? n - 1 : n), host);
}
