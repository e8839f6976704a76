/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unix_user - who is at the other end of a Unix socket, according to the kernel.
 *
 * Names come from /etc/passwd alone, since a directory server could block the loop. Any thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_UNIX_USER_H
#define WHERRY_NODE_SECURITY_AUTH_UNIX_USER_H

#include <stddef.h>

/* Write to @out how events name the peer of the socket @fd on @node: "user alice on n1", or
 * "user 1234 on n1" if it has no name. Root in somebody else's login session, as under sudo, is
 * "user root (alice) on n1". If @fd is -1 or the kernel does not tell, it is "a user on n1". */
void unix_user_describe(int fd, const char *node, char *out, size_t size);

#endif
