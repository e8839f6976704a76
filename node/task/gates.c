/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gate.h"

#include <stddef.h>

/* The first closed gate is the one that is reported, and that works to open. */
static const struct gate *const gates[] = {
    &docker_run_gate, /* a container of 'docker run' is created, stopped or restarted */
    &stopped_gate,    /* 'docker stop' of a service's task */
    &turn_gate,       /* a successor waits until the old task is over */
    &init_gate,       /* init containers that another replica runs for all */
    &sleep_gate,      /* it sleeps, or waits for the memory to wake */
    &partner_gate,    /* the task whose namespaces it joins */
    &depends_gate,    /* depends_on */
    &lease_gate,      /* single: true */
    &hold_gate,       /* a backup or restore on this node */
    &restore_gate,    /* a restore from a backup target */
    &volume_gate,     /* a replicated volume is mounted */
    &slot_gate,       /* anonymous and per-replica volumes are here */
    &quota_gate,      /* the cgroup of its quota has memory for it */
    &disk_gate,       /* its stack is within its disk quota */
    &shutdown_gate,   /* its machine is shutting down */
    &stop_order_gate, /* tasks that need it stop first */
    &sidecar_gate,    /* early sidecars; it is last, because they need what the others prepare */
    NULL,
};

const struct gate *const *gates_list(void)
{
    return gates;
}
