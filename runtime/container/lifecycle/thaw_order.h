/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thaw_order - thaw the workers of a pre-fork server before their master.
 *
 * The master of Gunicorn, Puma and others kills a worker whose last heartbeat is too old, and after
 * a container has been frozen, every heartbeat is too old. So each process that has a child with a
 * listening socket counts as a master, and is kept stopped until the other processes have run. The
 * child can answer a request without its master.
 *
 * A dedicated thread keeps the masters stopped with ptrace(2). Neither the masters nor their
 * parents notice this. The kernel releases the masters when the thread ends, even if this process
 * is killed. Where ptrace is forbidden, all processes thaw together.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_THAW_ORDER_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_THAW_ORDER_H

struct runtime;

/* Thaw the cgroup @group like freeze_thaw(), but delay its masters. They resume when the other
 * processes are idle or have had 250 ms of CPU time, and after 10 s at the latest. Returns without
 * waiting for the masters. Any thread. */
void thaw_order_workers_first(const struct runtime *rt, const char *group);

#endif
