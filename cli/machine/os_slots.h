/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_slots - read the state of the two A/B system partitions (slots) of a node that runs
 * Wherry's OS image.
 *
 * The state comes from the node's wherry-slot tool, whose source is in deploy/os/slots/. Any
 * thread.
 *
 * The slots are called "a" and "b", and the node runs from one of them. An update is written to the
 * other slot. Its first boot is a trial: if the node does not become healthy, it falls back to the
 * previous system (os_reboot.h).
 */
#ifndef WHERRY_CLI_MACHINE_OS_SLOTS_H
#define WHERRY_CLI_MACHINE_OS_SLOTS_H

#include "cli/machine/fleet.h"

struct os_slot {
    char *name; /* "a", "b" */
    /* The running slot is "running" or "trial". The other slot is "previous" (it ran before),
     * "installed" (an update that was not tried yet), "next" (the next boot tries it), "failed"
     * (its trial failed) or "empty". */
    char *state;
    char *version;
    char *wherry; /* the version of Wherry in this system */
    int64_t built_ms;
    char *id; /* the SHA-256 of this system's manifest file */
} RECORD(os_slot);

struct os_slots {
    char *node;
    char *boot_id;
    struct os_slot running;
    struct os_slot other;
    bool on_trial;
    char *problem;          /* why the trial has not passed yet; "" if no reason is known */
    char *fallback;         /* why the last trial failed; "" if it did not fail */
    char *fallback_boot_id; /* the failed trial's boot ID, for journalctl; "" if it left no log */
} RECORD(os_slots);

/* Return true if @m runs the OS image, according to m->facts. */
bool os_slots_present(const struct machine *m);

/* Parse @status, the output of 'wherry-slot status' on @node, into *@ret, which the caller frees
 * with record_release(). Fails with ERR_CORRUPT if it names no running slot. */
int os_slots_parse(const struct buf *status, const char *node, struct os_slots *ret,
                   struct err *err);

/* Read the state of the slots of @m over ssh. On success, the old contents of *@slots are freed and
 * replaced. */
int os_slots_read(struct machine *m, struct os_slots *slots, struct err *err);

#endif
