/* SPDX-License-Identifier: Apache-2.0 */
/*
 * remote_command - one session of exec or attach, in Kubernetes' "channel.k8s.io" protocols.
 *
 * There is a stream each for stdin, stdout, stderr and the terminal's size, and an error stream on
 * which the session ends with its result. Over SPDY the client opens them; over WebSocket they are
 * fixed channels.
 *
 * When the client ends stdin, or disconnects, the effect depends on the kind of session:
 *
 * - exec: The command's stdin is closed. After a disconnect, the command has CLIENT_GRACE_MS to
 *   finish, and is then terminated. A command without stdin is terminated at once on a disconnect.
 * - exec with a tty: The end of stdin has no effect. A disconnect terminates the command.
 * - attach: The session ends in both cases.
 * - attach with stdin_once: The container's stdin is closed, unless it is a tty. A disconnect also
 *   ends the session.
 *
 * The grace period is for clients that can end stdin only by disconnecting, such as WebSocket
 * clients before protocol version 5 when they upload a file.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_REMOTE_COMMAND_H
#define WHERRY_RUNTIME_CRI_STREAM_REMOTE_COMMAND_H

struct client;
struct runtime;
struct ticket;

/* Run the exec or attach request @ticket (tickets.h) for @client. Returns when the session
 * is over.
 */
void remote_command_serve(struct client *client, const struct ticket *ticket, struct runtime *rt);

#endif
