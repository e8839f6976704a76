/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_status - the state of a DRBD 8.4 device, as /proc/drbd shows it.
 *
 * Nothing here blocks, even while a device's I/O is frozen. Any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_STATUS_H
#define WHERRY_RUNTIME_DRBD_DRBD_STATUS_H

#include <stdint.h>

struct buf;

enum {
    DRBD_MAJOR = 147,
};

enum drbd_link {
    DRBD_STANDALONE, /* the device is not trying to connect */
    DRBD_CONNECTING,
    DRBD_RESYNCING,
    DRBD_CONNECTED,
};

/* The state of a device's data, from worst to best. */
enum drbd_disk {
    DRBD_UNKNOWN, /* the peer is not connected, or the state is about to change */
    DRBD_DISKLESS,
    DRBD_INCONSISTENT,
    DRBD_OUTDATED,
    DRBD_CONSISTENT, /* may be up to date, but has not seen its peer since it was attached */
    DRBD_UP_TO_DATE,
};

struct drbd_status {
    bool exists;
    bool primary;
    bool frozen;    /* I/O is suspended, so reads and writes hang */
    bool verifying; /* the device is connected and is comparing its blocks with the peer's */
    enum drbd_link link;
    enum drbd_disk disk, peer_disk;
    int64_t out_of_sync_kib;
    int64_t read_kib, written_kib; /* I/O on the local disk; these counters may wrap */
    int resync_percent;
    int64_t bytes; /* the device's size; set only by drbd_status_get() */
};

/* Append /proc/drbd to @out. False when the module is not loaded. */
bool drbd_status_read(struct buf *out);

/* Return the state of device @minor according to @text, the content of /proc/drbd. */
struct drbd_status drbd_status_parse(const char *text, int minor);

/* Read and return the current state of device @minor. */
struct drbd_status drbd_status_get(int minor);

#endif
