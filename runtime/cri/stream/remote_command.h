/* SPDX-License-Identifier: Apache-2.0 */
/*
 * remote_command - one session of exec or attach, in Kubernetes' "channel.k8s.io" protocols.
 *
 * There is a stream each for stdin, stdout, stderr and the terminal's size, and an error stream on
 * which the session ends with its result. Over SPDY the client opens them; over WebSocket they are
 * fixed channels.
 *
 *                  at the end of stdin                       when the client is gone
 *     exec         the command's is closed                   the same, and it may finish for
 *                                                            CLIENT_GRACE_MS; then it is ended
 *     exec, tty    nothing                                   the command is ended
 *     attach       the session ends                          the session ends
 *     attach, once the container's is closed, unless a tty   the same, and the session ends
 *
 * An exec without stdin is ended at once. The grace is for clients that cannot end stdin in any
 * other way, as WebSocket clients before version 5 when they upload a file.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_REMOTE_COMMAND_H
#define WHERRY_RUNTIME_CRI_STREAM_REMOTE_COMMAND_H

struct client;
struct runtime;
struct ticket;

/* Serve @ticket for @client, and return when the session is over. */
void remote_command_serve(struct client *client, const struct ticket *ticket, struct runtime *rt);

#endif
