/* SPDX-License-Identifier: Apache-2.0 */
/* compose_partner - read 'pid' and 'ipc' values that name another service or container. */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PID_IPC_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PID_IPC_H

struct reader;

/* Put them into the specs, once all services and their network_mode are settled. One that cannot
 * be honored gets a warning, never an error: released versions accept any name. */
void compose_settle_partners(struct reader *r);

#endif
