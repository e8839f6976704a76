/* SPDX-License-Identifier: Apache-2.0 */
/*
 * system - what the client must do differently on each operating system. system.c is for Linux, and
 * deploy/macos/system.c for macOS. Any thread.
 */
#ifndef WHERRY_BASE_OS_SYSTEM_H
#define WHERRY_BASE_OS_SYSTEM_H

#include <sys/types.h>

/* The assembler's name for the section of constants. */
#ifdef __APPLE__
#define SYSTEM_CONSTANTS "__TEXT,__const"
#else
#define SYSTEM_CONSTANTS ".rodata"
#endif

struct system_download {
    const char *url;
    const char *sha256;
};

/* Return true if this program is for Linux, so that it can be a node and be copied to nodes. */
bool system_is_linux(void);

/* Return where to download the Linux builds of this release. The list ends with an empty entry. It
 * is empty on Linux, and in a client that was built without the download URLs. */
const struct system_download *system_downloads(void);

/* Return a path that runs this program again, or NULL if there is none. It may be a link. The
 * caller frees it. */
char *system_own_binary(void);

/* Return the path of the open file @fd, or NULL if it has none. The caller frees it. */
char *system_path_of(int fd);

/* Return a descriptor that becomes readable when the child @pid exits, or -1 if the system does not
 * support this. */
int system_watch_child(pid_t pid);

/* Return the program that opens a file in the desktop's browser, or NULL without a desktop. */
const char *system_browser(void);

/* Return a directory for short-lived files that only this user can enter, or NULL. */
const char *system_private_directory(void);

#endif
