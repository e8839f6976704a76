/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_files - the namespaces and files of a pod sandbox, which last until a reboot.
 *
 * A sandbox needs no process, because its namespaces are bind-mounted on files. All but the network
 * namespace are in RUN_DIR/sandboxes/ID/.
 *
 * Blocking. The caller holds the sandbox's lock, except for the functions that only read.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_FILES_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_FILES_H

#include <stdbool.h>

struct err;
struct sandbox_entry;

#define SANDBOX_IPC        "ipc"
#define SANDBOX_UTS        "uts"
#define SANDBOX_SHM        "shm"
#define SANDBOX_PID_HOLDER "pid-holder"
#define SANDBOX_CNI_LOCK   "cni.lock"

/* Whether its containers share these. With a kernel of their own they cannot. */
bool sandbox_shares_ipc(const struct sandbox_entry *entry);
bool sandbox_shares_uts(const struct sandbox_entry *entry);
bool sandbox_shares_pid(const struct sandbox_entry *entry);

/* The path of its resolv.conf, for the caller to free. Containers can write to it, so it is in the
 * data directory, where they cannot fill the node's /run. */
char *sandbox_resolv_conf(const struct sandbox_entry *entry);

/* Create its directory, its namespaces, /dev/shm and resolv.conf. */
int sandbox_files_create(const struct sandbox_entry *entry, struct err *err);

/* Once it has its network interface: set its sysctls, start the holder of its PID namespace, and
 * mark it as ready. */
int sandbox_files_finish(const struct sandbox_entry *entry, struct err *err);

/* True if it was marked as ready in this boot, and its namespaces are still there. */
bool sandbox_files_are_ready(const struct sandbox_entry *entry);

/* Remove that mark. */
int sandbox_files_unmark(const struct sandbox_entry *entry, struct err *err);

/*
 * Stop the holder of its PID namespace, and remove its namespaces and files. Missing ones are fine.
 */
int sandbox_files_remove(const struct sandbox_entry *entry, struct err *err);

/* Make @dir a shared mount, as ip-netns(8) does, so that network add-ons in containers see the
 * namespaces that are mounted there later. */
int sandbox_files_share_netns_dir(const char *dir, struct err *err);

#endif
