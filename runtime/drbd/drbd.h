/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd - drive the kernel's DRBD 8.4 with drbdsetup and drbdmeta. No other file runs them.
 *
 * DRBD mirrors a replicated volume between two nodes. Each node's replica is called a "copy", and
 * only the primary copy accepts writes. A primary that loses its peer freezes its I/O, and the
 * kernel runs our helper (runtime/shim/shim_fence.c). The helper lets the primary continue only
 * while the device has a "permit" to write alone (drbd_grant()). Never disconnect cleanly, because
 * the primary would then continue without running the helper.
 *
 * A "device" is the block device /dev/drbdN through which a copy is used, and @minor is that N. The
 * "peer" is the node with the other copy.
 *
 * Version 9 would take four things. drbd_status.c and the helper must stop reading /proc/drbd,
 * which no longer lists devices. drbd.c needs node IDs, new-peer and new-path, and must turn auto-
 * promote off. Existing v08 metadata must be converted, one copy at a time. Finally, the model of
 * when a primary goes on alone (tests/sim/drbd_model.h) must be checked against that version, also
 * for a mixed pair.
 *
 * What a restarted daemon must know of a device is in RUN_DIR/drbd. Functions that change a device
 * block, and run one at a time, even if a killed daemon has left one of these tools running. Any
 * thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_H
#define WHERRY_RUNTIME_DRBD_DRBD_H

#include "runtime/drbd/drbd_copy.h"

#include <netinet/in.h>

/* How to connect to the peer. */
struct drbd_peer {
    struct in_addr local, remote; /* the addresses of this node and of the peer */
    int port;
    char secret[64]; /* the shared secret with which the two nodes authenticate */
    bool can_verify; /* Enables drbd_verify(). DRBD refuses a peer on which this setting differs. */
};

/* Return 0 if this machine can hold copies, or else ERR_UNSUPPORTED with a message that says what
 * is missing. The records in @run_dir distinguish our devices from those of other programs. Changes
 * nothing. Only the first call may run a program. */
int drbd_check(const char *run_dir, struct err *err);

/* Load the kernel modules, register wherry-shim as DRBD's helper, and start the process that
 * releases the copies at shutdown (drbd_guard.h). */
int drbd_prepare(const struct runtime *rt, struct err *err);

/* If device @minor was set up for a copy, store that copy in *@ret and return true. Does not block.
 */
bool drbd_owner(const struct runtime *rt, int minor, struct drbd_copy *ret);

/* List the copies for which a device has been set up. The caller frees *@ret. */
void drbd_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n);

/* Write new metadata to the block device @meta. */
int drbd_create_metadata(const struct runtime *rt, int minor, const char *meta, struct err *err);

/* Create the device of @copy on the block devices @data and @meta. */
int drbd_attach(const struct runtime *rt, const struct drbd_copy *copy, const char *data,
                const char *meta, struct err *err);

/* Start connecting to @peer, and add a firewall rule that drops packets to DRBD's port from any
 * other host. With @yield, this copy's data is overwritten if both copies have changed. */
int drbd_connect(const struct runtime *rt, int minor, const struct drbd_peer *peer, bool yield,
                 struct err *err);

/* Restore the firewall rule of drbd_connect() if another program has removed it. */
int drbd_restore_firewall(const struct runtime *rt, int minor, struct err *err);

/* Begin to compare the bytes from @from up to @to with the peer's. Blocks that differ count as out
 * of sync, and are sent at the next connection. */
int drbd_verify(const struct runtime *rt, int minor, int64_t from, int64_t to, struct err *err);

/* True when the last drbd_connect() was to @peer. Does not block. */
bool drbd_has_peer(const struct runtime *rt, int minor, const struct drbd_peer *peer);

/* Drop the connection as if the network had failed, and stop trying. */
int drbd_disconnect(const struct runtime *rt, int minor, struct err *err);

/* Declare two new, connected copies equal, so that they need no first resync. */
int drbd_skip_first_sync(const struct runtime *rt, int minor, struct err *err);

/* Give the device a permit to write without its peer. Does not block. */
int drbd_grant(const struct runtime *rt, int minor, struct err *err);

/* Revoke the device's permit to write without its peer. */
int drbd_revoke(const struct runtime *rt, int minor, struct err *err);

/* True while the device has a permit to write without its peer. Does not block. */
bool drbd_has_permit(const struct runtime *rt, int minor);

/* Make the device the primary. Only with @force can an outdated disk become the primary. */
int drbd_set_primary(const struct runtime *rt, int minor, bool force, struct err *err);

/* Make the device a secondary. The device must not be mounted. */
int drbd_set_secondary(const struct runtime *rt, int minor, struct err *err);

/* Unfreeze a device that has a permit, in case the helper did not. */
int drbd_resume(const struct runtime *rt, int minor, struct err *err);

/* Grow the device to the size of its backing disks. Set @connected if the peer's disk has grown
 * too, and the new part is all zeros on both nodes. */
int drbd_resize(const struct runtime *rt, int minor, bool connected, struct err *err);

/* Disconnect the peer and detach the disk by force, so that all further I/O fails. Pending writes
 * may still succeed, so first kill the processes that are waiting for them. */
int drbd_abandon(const struct runtime *rt, int minor, struct err *err);

/* Remove the device. It must not be mounted. */
int drbd_remove(const struct runtime *rt, int minor, struct err *err);

#endif
