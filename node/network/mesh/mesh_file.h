/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh_file - the file identity/mesh in the data directory, which holds this node's WireGuard
 * key and says to which peers traffic is encrypted.
 *
 * This is a local file because encrypted traffic must stay encrypted from the first packet after a
 * reboot, when the node's copy of the cluster's state is old or missing. The format is:
 *
 *     "WHM1" | SHA-256 of the record | the record (msgpack)
 *
 * Loading and saving block, but the file is small. Any thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_FILE_H
#define WHERRY_NODE_NETWORK_MESH_MESH_FILE_H

#include "node/network/mesh/peer_pair.h"

struct err;

/* What this node has learned about the path to a peer, if NAT is involved. The fields are copied
 * from struct path (path.h). */
struct saved_path {
    int64_t peer;
    bool indirect;   /* NAT keeps at least one of the two nodes from being dialed */
    bool apart;      /* neither node can dial the other */
    bool translates; /* the peer sees this node at an address that NAT has translated */
    bool behind_nat; /* the peer is behind NAT */
    bool asked;      /* this node wants to use the peer as a relay */
    bool asks;       /* the peer wants to use this node as a relay */
    int64_t relay;   /* the id of the node that relays the tunnel, or 0 */
    char *endpoint;  /* the last direct endpoint that worked */
} RECORD(saved_path);

struct mesh_file {
    /* The key is used only while @cluster and @node_id match this node's identity. */
    char *cluster;
    int64_t node_id;
    struct bytes private_key FIELD(.secret = true);
    int64_t key_generation;  /* the cluster key's generation when @private_key was made */
    enum encryption setting; /* the newest encryption setting that this node has seen */
    int64_t setting_ms;      /* when that setting was made */
    /* The peers whose traffic is encrypted, or is exempt from encryption (peer_pair.h).
     */
    struct pair_state *pairs;
    size_t pairs_n;
    struct saved_path *paths;
    size_t paths_n;
} RECORD(mesh_file);

/* Read the file from @data_dir into @ret. Returns ERR_NOTFOUND if the file is missing, or
 * ERR_CORRUPT if it is damaged. */
int mesh_file_load(const char *data_dir, struct mesh_file *ret, struct err *err);

/* Replace the file in @data_dir with @file, durably. */
int mesh_file_save(const char *data_dir, const struct mesh_file *file, struct err *err);

/* Generate a new WireGuard private key in @file, in memory only. */
void mesh_file_renew_key(struct mesh_file *file);

/* Wipe the private key, and free what @file owns. */
void mesh_file_release(struct mesh_file *file);

#endif
