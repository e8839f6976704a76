/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subsystems - starts, notifies and stops the daemon's subsystems ("parts") in
 * order.
 *
 * A new part is one row in subsystems.c. Most parts are controllers
 * (common/controller.h), so their row only starts them. Loop thread.
 *
 *     subsystems_start(STAGE_MACHINE) → subsystems_start(STAGE_NODE)
 *         → subsystems_on_change()* → subsystems_stop()
 */
#ifndef WHERRY_NODE_SUBSYSTEMS_H
#define WHERRY_NODE_SUBSYSTEMS_H

#include <stdint.h>

struct daemon;

enum part_stage {
    STAGE_MACHINE, /* when the daemon starts, even if the machine is not in a cluster */
    STAGE_NODE,    /* once the cluster's state store and Raft consensus exist */
};

/* Start the parts of @stage that this kind of node has, in the order of the table. */
void subsystems_start(struct daemon *d, enum part_stage stage);

/* Tell all parts and controllers that @tables have changed. STAGE_NODE must have started. */
void subsystems_on_change(struct daemon *d, uint64_t tables);

/* Stop the parts and controllers that start new work. Jobs and the consensus still run. */
void subsystems_stop(struct daemon *d);

#endif
