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

#include "runtime/cri/common/cri_message.h"

struct err;
struct sandbox_entry;

/* The names of the files in a sandbox's directory. */
#define SANDBOX_IPC        "ipc"
#define SANDBOX_UTS        "uts"
#define SANDBOX_USER       "user"
#define SANDBOX_IMAGES     "images" /* mount points for container/image_volumes.h */
#define SANDBOX_SHM        "shm"
#define SANDBOX_PID_HOLDER "pid-holder"
#define SANDBOX_CNI_LOCK   "cni.lock"

/* Return true if the sandbox's containers share its IPC, UTS or PID namespace. Containers in gVisor
 * or a virtual machine never use namespaces of the node's kernel. */
bool sandbox_shares_ipc(const struct sandbox_entry *entry);
bool sandbox_shares_uts(const struct sandbox_entry *entry);
bool sandbox_shares_pid(const struct sandbox_entry *entry);

/* Return the ID mapping of the sandbox's user namespace, or NULL if it has none. */
const CRI(IDMapping) *sandbox_id_mapping(const struct sandbox_entry *entry);

/* Unmount whatever is mounted on the numbered directories in SANDBOX_IMAGES. */
void sandbox_files_unmount_images(const struct sandbox_entry *entry);

/* Return the path of the sandbox's resolv.conf, which the caller frees. Containers can write to
 * this file, so it is kept in the data directory, where they cannot fill up the node's /run. */
char *sandbox_resolv_conf(const struct sandbox_entry *entry);

/* Create the sandbox's directory, namespaces, /dev/shm and resolv.conf. */
int sandbox_files_create(const struct sandbox_entry *entry, struct err *err);

/* Set the sandbox's sysctls, start process 1 of its PID namespace
 * (runtime/container/pid_holder.h), and mark the sandbox as ready. Call this once the
 * sandbox has its network interface. */
int sandbox_files_finish(const struct sandbox_entry *entry, struct err *err);

/* Return true if the sandbox was marked as ready since the machine booted, and its namespaces and
 * its guest still exist. */
bool sandbox_files_are_ready(const struct sandbox_entry *entry);

/* Remove the sandbox's "ready" mark. */
int sandbox_files_unmark(const struct sandbox_entry *entry, struct err *err);

/* Kill process 1 of the sandbox's PID namespace, and remove the sandbox's namespaces and files. It
 * is not an error if some are already gone. */
int sandbox_files_remove(const struct sandbox_entry *entry, struct err *err);

/* Make @dir a shared mount, as ip-netns(8) does, so that network add-ons in containers see the
 * namespaces that are mounted there later. */
int sandbox_files_share_netns_dir(const char *dir, struct err *err);

#endif
