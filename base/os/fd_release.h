/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fd_release - for a process that exits while some of its threads hang in the kernel. They would
 * keep its locks and sockets, and its successor could not start.
 */
#ifndef WHERRY_BASE_OS_FD_RELEASE_H
#define WHERRY_BASE_OS_FD_RELEASE_H

/* Replace every descriptor above 2 by one on which all I/O fails. */
void fd_release_all(void);

#endif
