/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_network - converts the cluster's networks, and the labels of networks and volumes, to and
 * from Docker's JSON. The caller owns all JSON that is returned. Loop thread.
 *
 * A "row" is the record of a network or volume in the cluster's state. A "note" is a hidden label
 * of a row (NOTE_PREFIX).
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_DOCKER_NETWORK_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_DOCKER_NETWORK_H

#include "node/frontend/docker/common/docker_request.h"

/* Labels with this prefix store a client's settings for which the network's or volume's row has no
 * field. They are kept because Docker Compose compares the settings with its file. Clients do not
 * see them as labels. */
#define NOTE_PREFIX          "wherry.docker."
#define NOTE_NO_IPAM_OPTIONS NOTE_PREFIX "no-ipam-options" /* Docker then shows null, not {} */
#define NOTE_CREATED         NOTE_PREFIX "created"         /* wall time in milliseconds */

/* Return the @n @labels of a network or volume as a new JSON object. @stack is the stack that the
 * network or volume belongs to, or NULL. */
json_t *docker_row_labels(const struct pair *labels, size_t n, const char *stack);

/* Return the wall time at which the network or volume with these @labels was created. Without a
 * valid NOTE_CREATED, return the creation time of the stack @stack_id, or else of the cluster. */
int64_t docker_row_created_ms(struct daemon *d, const struct pair *labels, size_t n,
                              int64_t stack_id);

/* Replace the allocated list *@labels of *@n pairs by the Labels of q->body, the members of the
 * object @notes (which may be NULL), and NOTE_CREATED. A value of the wrong type sets @err. */
void docker_row_read_labels(struct docker_request *q, json_t *notes, struct pair **labels,
                            size_t *n, struct err *err);

/* Return the driver name (borrowed) that clients are shown for @network. */
const char *docker_network_driver(const struct network *network);

/* If @text is the name of a built-in network or at least 12 digits of its id, return the network's
 * name: "bridge", "host" or "none". Otherwise return NULL. */
const char *docker_network_builtin(struct daemon *d, const char *text);

/* Return @network as a new JSON object, without its containers. */
json_t *docker_network_json(struct daemon *d, const struct network *network);

/* Return @address with the prefix length of the subnet @prefix, such as "10.0.0.5/24", as a JSON
 * string. The string is "" if @address or @prefix is missing. */
json_t *docker_address_json(const char *address, const char *prefix);

/* True for "bridge", "host" and "none". */
bool docker_network_is_builtin(const char *name);

#endif
