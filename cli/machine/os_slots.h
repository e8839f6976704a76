/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_slots - the two slots of a node that runs the OS image, as its wherry-slot reports them.
 *
 * deploy/os/slots/ has that tool. Any thread.
 *
 * The disk has room for two systems, in the slots "a" and "b". The node runs from one. An update is
 * written to the other, and its first boot is a trial that may fall back (os_reboot.h).
 */
#ifndef WHERRY_CLI_MACHINE_OS_SLOTS_H
#define WHERRY_CLI_MACHINE_OS_SLOTS_H

#include "cli/machine/parallel_fleet.h"

struct os_slot {
    char *name;  /* "a", "b" */
    char *state; /* "running", "trial", "previous", "next", "installed", "failed", "empty" */
    char *version;
    char *wherry; /* the version of its Wherry */
    int64_t built_ms;
    char *id; /* the SHA-256 of its manifest */
} RECORD(os_slot);

struct os_slots {
    char *node;
    char *boot_id;
    struct os_slot running;
    struct os_slot other;
    bool on_trial;
    char *problem;          /* why the trial has not passed yet; "": none is known */
    char *fallback;         /* why the last trial failed; "": it did not */
    char *fallback_boot_id; /* of that trial, for journalctl; "": it left no log */
} RECORD(os_slots);

/* True when the probe found the OS image on @m. */
bool os_slots_present(const struct machine *m);

/* Parse @status, the output of 'wherry-slot status' on @node, into *@ret, which the caller frees
 * with record_release(). Fails with ERR_CORRUPT if it names no running slot. */
int os_slots_parse(const struct buf *status, const char *node, struct os_slots *ret,
                   struct err *err);

/* Read the slots of @m over ssh. What was in *@slots is released and replaced, unless this
 * fails. */
int os_slots_read(struct machine *m, struct os_slots *slots, struct err *err);

#endif
