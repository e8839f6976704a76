/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_forward - use the tunnel of 'wherry service port-forward' to reach a node's web UI instead
 * of a task.
 *
 *     port_forward_check_web_ui() ─► port_listen() ─► port_forward_web_ui()
 *
 * Call these functions in that order, from the main thread.
 */
#ifndef WHERRY_CLI_CONTAINER_PORT_FORWARD_H
#define WHERRY_CLI_CONTAINER_PORT_FORWARD_H

struct cli;
struct err;
struct port_listener;

/* Check that the node that @cli calls can open a tunnel to its web UI, and return 0 if it can.
 * Nodes older than release 0.10.0 cannot. */
int port_forward_check_web_ui(struct cli *cli, struct err *err);

/* Forward connections from @listener to the web UI of whichever node @cli calls, until a signal
 * arrives. Then exit with status 0. */
[[noreturn]] void port_forward_web_ui(struct cli *cli, struct port_listener *listener);

#endif
