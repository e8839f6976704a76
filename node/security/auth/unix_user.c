/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/unix_user.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <sys/socket.h>

enum {
    PASSWD_MAX = 1 << 20,
    USER_NAME_SIZE = 33,
};

static void name_of(unsigned long uid, char out[USER_NAME_SIZE])
{
    cleanup_buf struct buf users = BUF_INIT;
    struct err ignored;
    if (uid == 0) {
        str_fill(out, USER_NAME_SIZE, "root");
        return;
    }
    snprintf(out, USER_NAME_SIZE, "%lu", uid);
    if (file_read("/etc/passwd", PASSWD_MAX, &users, &ignored) < 0)
        return;
    for (char *rest = users.data, *line; (line = strsep(&rest, "\n"));) {
        const char *name = strsep(&line, ":");
        strsep(&line, ":");
        if (*name && str_equal(str_or_empty(strsep(&line, ":")), out)) {
            str_fill(out, USER_NAME_SIZE, name);
            return;
        }
    }
}

/* The user who logged in, which sudo and su do not change (audit_setloginuid(3)); 0: none. */
static unsigned long login_uid_of(pid_t pid)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err ignored;
    char path[48];
    snprintf(path, sizeof(path), "/proc/%d/loginuid", (int)pid);
    if (file_read(path, 32, &text, &ignored) < 0)
        return 0;
    unsigned long uid = strtoul(str_or_empty(text.data), NULL, 10);
    return uid == (uid_t)-1 ? 0 : uid;
}

void unix_user_describe(int fd, const char *node, char *out, size_t size)
{
    struct ucred peer;
    socklen_t len = sizeof(peer);
    char user[USER_NAME_SIZE];
    if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0) {
        snprintf(out, size, "a user on %.63s", str_or_empty(node));
        return;
    }
    /* Any process may set a login uid that is still unset, so only root's is believed. */
    unsigned long login = peer.uid == 0 ? login_uid_of(peer.pid) : 0;
    name_of(login ? login : peer.uid, user);
    if (login)
        snprintf(out, size, "user root (%s) on %.63s", user, str_or_empty(node));
    else
        snprintf(out, size, "user %s on %.63s", user, str_or_empty(node));
}
