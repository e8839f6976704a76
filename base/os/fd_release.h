/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fd_release - release the descriptors of a process that exits while threads hang in the
 * kernel. Those threads would keep its locks and sockets open, so the next process could not start.
 */
#ifndef WHERRY_BASE_OS_FD_RELEASE_H
#define WHERRY_BASE_OS_FD_RELEASE_H

/* Replace every descriptor above 2 by one on which all I/O fails. */
void fd_release_all(void);

#endif
