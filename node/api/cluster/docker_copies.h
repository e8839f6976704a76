/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_copies - report services of the cluster that this machine's Docker runs or will start too.
 *
 * Both copies would write to the same host paths. Releases up to 0.11.0 left the restart policies
 * of imported containers on, and no import is recorded, so a copy is known by the names of its
 * Compose project and service. Docker's files are read only when someone asks. Loop thread.
 */
#ifndef WHERRY_NODE_API_CLUSTER_DOCKER_COPIES_H
#define WHERRY_NODE_API_CLUSTER_DOCKER_COPIES_H

struct daemon;
struct health_reply;

/* Prepare for docker_copies_diagnose(), which finds nothing on a node that did not call this. */
void docker_copies_start(struct daemon *d);

/* Add the findings to @reply and then call @done, possibly inside this call. If Docker's files
 * cannot be read within a moment, the findings come from the last time that they were read. */
void docker_copies_diagnose(struct daemon *d, struct health_reply *reply, void (*done)(void *arg),
                            void *arg);

#endif
