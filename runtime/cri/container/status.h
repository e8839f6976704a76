/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status - keep a container's CRI status (pod/table.h) in sync with the runtime core.
 *
 * It only moves forward: CREATED → RUNNING → EXITED. An exit that a shim recorded is durable in the
 * core; one that is decided here is written to the container's record.
 *
 * Blocking. The caller holds the container's lock for syncing.
 *
 * The "core" is Wherry's own container runtime (runtime/container). The "lock for syncing" is
 * container_entry.syncing.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_STATUS_H
#define WHERRY_RUNTIME_CRI_CONTAINER_STATUS_H

#include <stdbool.h>
#include <stdint.h>

struct container_entry;
struct container_state;
struct cri_container_status;

/* Read the core's state. False if a start from before a crash is still under way;
 * the entry is then marked as stale. */
bool status_sync(struct container_entry *entry);

/* The same for an entry that was just loaded. */
void status_recover(struct container_entry *entry);

/* Let a container that is still CREATED exit: because its start failed with @message, or because
 * its sandbox is not ready any more. */
void status_fail_start(struct container_entry *entry, const char *message);
void status_abandon(struct container_entry *entry);

/* Move @status on to what the core's @state says, at the wall clock @now_ms. Pure. */
void status_advance(struct cri_container_status *status, const struct container_state *state,
                    int64_t now_ms);

#endif
