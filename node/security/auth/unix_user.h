/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unix_user - who is at the other end of a Unix socket, according to the kernel.
 *
 * Names come from /etc/passwd alone, since a directory server could block the loop. Any thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_UNIX_USER_H
#define WHERRY_NODE_SECURITY_AUTH_UNIX_USER_H

#include <stddef.h>

/* Describe the user at the other end of the socket @fd, for the text of events, and write the
 * result to @out. On the @node "n1" that is "user alice on n1", or "user 1234 on n1" if the user
 * has no name. Root in another user's login session, as under sudo, is "user root (alice) on n1".
 * If @fd is -1 or the kernel does not identify the user, the text is "a user on n1". */
void unix_user_describe(int fd, const char *node, char *out, size_t size);

#endif
