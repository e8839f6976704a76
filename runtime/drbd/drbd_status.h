/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_status - the state of a DRBD 8.4 device, as /proc/drbd shows it.
 *
 * Nothing here blocks, also not while a device is frozen. Any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_STATUS_H
#define WHERRY_RUNTIME_DRBD_DRBD_STATUS_H

#include <stdbool.h>
#include <stdint.h>

struct buf;

enum {
    DRBD_MAJOR = 147,
};

enum drbd_link {
    DRBD_STANDALONE, /* it does not try to connect */
    DRBD_CONNECTING,
    DRBD_RESYNCING,
    DRBD_CONNECTED,
};

/* From worst to best. */
enum drbd_disk {
    DRBD_UNKNOWN, /* of a peer that is not connected, or about to change */
    DRBD_DISKLESS,
    DRBD_INCONSISTENT,
    DRBD_OUTDATED,
    DRBD_CONSISTENT, /* it may be up to date, but has not seen its peer since it was attached */
    DRBD_UP_TO_DATE,
};

struct drbd_status {
    bool exists;
    bool primary;
    bool frozen;
    bool verifying; /* it is connected, and compares its blocks with the peer's */
    enum drbd_link link;
    enum drbd_disk disk, peer_disk;
    int64_t out_of_sync_kib;
    int64_t read_kib, written_kib; /* counters of its own disk, which may wrap */
    int resync_percent;
    int64_t bytes; /* only drbd_status_get() sets it */
};

/* Append /proc/drbd to @out. False when the module is not loaded. */
bool drbd_status_read(struct buf *out);

/* The state of device @minor in @text, which is /proc/drbd. */
struct drbd_status drbd_status_parse(const char *text, int minor);

/* Its state now. */
struct drbd_status drbd_status_get(int minor);

#endif
