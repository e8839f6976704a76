/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd - drive the kernel's DRBD 8.4 with drbdsetup and drbdmeta. No other file runs them.
 *
 * A primary that loses its peer freezes, and the kernel runs our helper
 * (runtime/shim/drbd_fence.c). The helper lets it continue only while the device has a permit
 * (drbd_grant()). Never disconnect cleanly, because the primary would then continue without running
 * the helper.
 *
 * What a restarted daemon must know of a device is in RUN_DIR/drbd. Functions that change a device
 * block, and run one at a time, even if a killed daemon has left one of these tools running. Any
 * thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_H
#define WHERRY_RUNTIME_DRBD_DRBD_H

#include "runtime/drbd/drbd_copy.h"

#include <netinet/in.h>

struct drbd_peer {
    struct in_addr local, remote;
    int port;
    char secret[64];
    bool can_verify; /* DRBD refuses a peer whose setting differs */
};

/* 0 when this machine can hold copies; otherwise ERR_UNSUPPORTED says what is missing. @run_dir
 * tells our devices from others'. It changes nothing. Only the first call may run a program. */
int drbd_check(const char *run_dir, struct err *err);

/* Load the modules, make wherry-shim its helper, and start the guard (drbd_shutdown_guard.h). */
int drbd_prepare(const struct runtime *rt, struct err *err);

/* True when device @minor was set up for a copy, which is then in *@ret. Does not block. */
bool drbd_owner(const struct runtime *rt, int minor, struct drbd_copy *ret);

/* The copies that devices were set up for. The caller frees *@ret. */
void drbd_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n);

/* Write new metadata to the block device @meta. */
int drbd_create_metadata(const struct runtime *rt, int minor, const char *meta, struct err *err);

/* Create the device of @copy on the block devices @data and @meta. */
int drbd_attach(const struct runtime *rt, const struct drbd_copy *copy, const char *data,
                const char *meta, struct err *err);

/* Begin to connect, and drop packets to the port that do not come from the peer. With @yield, this
 * copy is overwritten if both have changed. */
int drbd_connect(const struct runtime *rt, int minor, const struct drbd_peer *peer, bool yield,
                 struct err *err);

/* Put that firewall rule back if somebody has removed it. */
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

/* Give the device the permit to write without its peer. Does not block. */
int drbd_grant(const struct runtime *rt, int minor, struct err *err);

/* Revoke that permit. */
int drbd_revoke(const struct runtime *rt, int minor, struct err *err);

/* True while the device has that permit. Does not block. */
bool drbd_has_permit(const struct runtime *rt, int minor);

/* Make it the primary. Only with @force can an outdated disk become the primary. */
int drbd_set_primary(const struct runtime *rt, int minor, bool force, struct err *err);

/* Make it a secondary. It must not be mounted. */
int drbd_set_secondary(const struct runtime *rt, int minor, struct err *err);

/* Unfreeze a device that has a permit, in case the helper did not. */
int drbd_resume(const struct runtime *rt, int minor, struct err *err);

/* Grow to the size of the disks. @connected: the peer's has grown too, and the new part is zeros on
 * both. */
int drbd_resize(const struct runtime *rt, int minor, bool connected, struct err *err);

/* Take the peer and the disk away, and fail all further I/O. Writes that were pending may still
 * succeed, so kill whoever waits for them first. */
int drbd_abandon(const struct runtime *rt, int minor, struct err *err);

/* Remove the device, which is not mounted. */
int drbd_remove(const struct runtime *rt, int minor, struct err *err);

#endif
