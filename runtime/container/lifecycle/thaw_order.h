/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thaw_order - thaw the workers of a pre-fork server before their master.
 *
 * The master of Gunicorn, Puma and others kills a worker whose last heartbeat is too old, and after
 * a sleep every heartbeat is. So each process that has a child with a listening socket is held
 * until the others have run. The child can answer a request without it.
 *
 * They are held by ptrace(2), from a thread of their own. Neither they nor their parents see that,
 * and the kernel releases them when the thread ends, even if this process is killed. Where ptrace
 * is forbidden, all processes thaw together.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_THAW_ORDER_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_THAW_ORDER_H

struct runtime;

/* Thaw @group like freeze_thaw(). Its masters follow when its other processes are idle or have had
 * 250 ms of CPU time, and after 10 s at the latest. Does not wait for that. Any thread. */
void thaw_workers_first(const struct runtime *rt, const char *group);

#endif
