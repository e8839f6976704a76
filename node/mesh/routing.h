/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routing - how each peer's tunnel is reached: fills in mesh_peer.route. Loop thread.
 */
#ifndef WHERRY_NODE_MESH_ROUTING_H
#define WHERRY_NODE_MESH_ROUTING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mesh;
struct routing;
struct wireguard_status;

struct routing *routing_new(struct mesh *m);
void routing_free(struct routing *r);

/* Decide the route of every peer. Called at each step of the mesh, never while its job runs.
 * Returns the milliseconds after which the device is to be read and this called again; 0: the
 * mesh's own pace is enough. */
int64_t routing_update(struct routing *r);

/* The device was read, after the last routes were applied. */
void routing_observe(struct routing *r, const struct wireguard_status *status);

#endif
