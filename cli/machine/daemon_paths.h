/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_paths - find the directories and the cgroup of this machine's daemon, for commands that
 * work without the daemon.
 *
 * The options in /etc/default/wherry are read by remote.sh, as they are for 'wherry machine'.
 */
#ifndef WHERRY_CLI_MACHINE_DAEMON_PATHS_H
#define WHERRY_CLI_MACHINE_DAEMON_PATHS_H

struct err;

/* A field that is NULL has the daemon's default. The data directory is always set. */
struct daemon_paths {
    char *data_dir, *run_dir, *cgroup_parent;
};

/* Fill *@ret from the daemon's options. A @data_dir that is not NULL is the user's choice and may
 * be another daemon's, so the options are then not read. */
int daemon_paths_find(const char *data_dir, struct daemon_paths *ret, struct err *err);

/* Free what @paths holds. */
void daemon_paths_release(struct daemon_paths *paths);

#define cleanup_daemon_paths __attribute__((cleanup(daemon_paths_release)))

#endif
