/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wg_userspace - the wireguard-go process of a node.
 *
 * It runs detached in the cgroup PARENT/wireguard, so it survives a restart of the daemon, as
 * containers do. Its root directory holds only the system's libraries, the TUN device and
 * RUN/wireguard, where its socket is. So several nodes on one machine do not share a socket, and it
 * keeps no volume mounted. It gets none of the daemon's environment and only the network
 * capabilities.
 *
 * Blocking; in the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WG_USERSPACE_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WG_USERSPACE_H

#include <sys/types.h>

struct err;

/* True when wireguard-go is installed. */
bool wg_userspace_installed(void);

/* True when wireguard-go is installed and the kernel offers TUN devices. */
bool wg_userspace_available(void);

/* Connect to wireguard-go's control socket. Returns the descriptor, or ERR_NOTFOUND if wireguard-go
 * is not running. */
int wg_userspace_connect(const char *run_dir, struct err *err);

/* Return the pid of wireguard-go, or 0 if it is not running. This never waits for it. */
pid_t wg_userspace_pid(const char *run_dir);

/* Start wireguard-go, and wait until its device and socket exist. */
int wg_userspace_start(const char *run_dir, const char *cgroup_parent, struct err *err);

/* Kill wireguard-go if it is running, wait until it has exited, and remove its directory. */
int wg_userspace_stop(const char *run_dir, struct err *err);

#endif
