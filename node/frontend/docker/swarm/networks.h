/* SPDX-License-Identifier: Apache-2.0 */
/*
 * networks - converts the cluster's networks, and the labels of networks and volumes, to and from
 * Docker's JSON. The caller owns all JSON that is returned. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_NETWORKS_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_NETWORKS_H

#include "node/frontend/docker/common/request.h"

/* Labels of networks and volumes that hold settings from a client for which the row has no field.
 * Compose compares these with its file. Docker's clients do not see them as labels. */
#define NOTE_PREFIX          "wherry.docker."
#define NOTE_NO_IPAM_OPTIONS NOTE_PREFIX "no-ipam-options" /* Docker then shows null, not {} */
#define NOTE_CREATED         NOTE_PREFIX "created"         /* wall time in milliseconds */

/* The labels of a network or volume of @stack (NULL: none) as a new object. */
json_t *docker_row_labels(const struct pair *labels, size_t n, const char *stack);

/* Return the wall time at which the network or volume with these @labels was created. Without a
 * valid NOTE_CREATED, return that of the stack @stack_id, or else of the cluster. */
int64_t docker_row_created_ms(struct daemon *d, const struct pair *labels, size_t n,
                              int64_t stack_id);

/* Replace the allocated list *@labels of *@n pairs by the Labels of q->body, the members of the
 * object @notes (which may be NULL), and NOTE_CREATED. A value of the wrong type sets @err. */
void docker_row_read_labels(struct docker_request *q, json_t *notes, struct pair **labels,
                            size_t *n, struct err *err);

/* The driver that clients are shown. Borrowed. */
const char *docker_network_driver(const struct network *network);

/* "bridge", "host" or "none" if @text is that name, or 12 or more digits of its id; else NULL. */
const char *docker_network_builtin(struct daemon *d, const char *text);

/* @network as a new object, without its containers. */
json_t *docker_network_json(struct daemon *d, const struct network *network);

/* Return @address with the prefix length of the subnet @prefix, such as "10.0.0.5/24", as a JSON
 * string. It is "" if either is missing. */
json_t *docker_address_json(const char *address, const char *prefix);

/* True for "bridge", "host" and "none". */
bool docker_network_is_builtin(const char *name);

#endif
