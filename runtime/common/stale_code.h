/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_code - tells whether a process still runs a program or library that has been replaced.
 *
 * A package manager renames the new file over the old one, and the kernel then marks the old one as
 * deleted in /proc/PID/maps (proc_pid_maps(5)). The device numbers in that file are not used,
 * because they differ from those of stat(2) on btrfs and overlayfs. A process that has ended, or
 * that may not be inspected, counts as current. Any thread may call these functions.
 */
#ifndef WHERRY_RUNTIME_COMMON_STALE_CODE_H
#define WHERRY_RUNTIME_COMMON_STALE_CODE_H

#include <sys/types.h>

/* Return the path of the first program or library of process @pid that has been replaced or
 * deleted, or NULL. The caller frees it. This touches no disk. */
char *stale_code_find(pid_t pid);

/* Return true if @program exists and is not the file that process @pid runs. This also notices an
 * old file that was kept, as when a symbolic link is switched. It blocks. */
bool stale_code_differs(pid_t pid, const char *program);

#endif
