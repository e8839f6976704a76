/* SPDX-License-Identifier: Apache-2.0 */
/* compose_pid_ipc - read 'pid' and 'ipc' values that name another service or container. */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PID_IPC_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PID_IPC_H

struct reader;

/* Record in each service's spec its "partners": the services or containers whose PID and IPC
 * namespaces it joins. Call it once all services and their network_mode are read. A value that
 * cannot be honored is ignored with a warning, never an error, because released versions accept any
 * name. */
void compose_pid_ipc_settle(struct reader *r);

#endif
