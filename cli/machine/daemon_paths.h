/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_paths - find the directories and the cgroup of this machine's daemon, for commands that
 * work without the daemon.
 *
 * The paths come from the daemon's options in /etc/default/wherry. The built-in script remote.sh
 * parses that file, as it does for 'wherry machine'.
 */
#ifndef WHERRY_CLI_MACHINE_DAEMON_PATHS_H
#define WHERRY_CLI_MACHINE_DAEMON_PATHS_H

struct err;

/* A NULL field means that the daemon uses its default. @data_dir is never NULL. */
struct daemon_paths {
    char *data_dir, *run_dir, *cgroup_parent;
};

/* Fill *@ret from the daemon's options. If @data_dir is not NULL, it is used and the options are
 * not read, because the user may have chosen the directory of another daemon. */
int daemon_paths_find(const char *data_dir, struct daemon_paths *ret, struct err *err);

/* Free what @paths holds. */
void daemon_paths_release(struct daemon_paths *paths);

#define cleanup_daemon_paths __attribute__((cleanup(daemon_paths_release)))

#endif
