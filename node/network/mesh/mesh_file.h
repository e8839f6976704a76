/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh_file - DATA/identity/mesh: this node's WireGuard key, and which pairs are encrypted.
 *
 * It is local because an encrypted pair must stay so from the first packet after a reboot, when the
 * state is old or missing.
 *
 *     "WHM1" | SHA-256 of the record | the record (msgpack)
 *
 * Blocking, small input and output; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_FILE_H
#define WHERRY_NODE_NETWORK_MESH_MESH_FILE_H

#include "node/network/mesh/peer_encryption_state.h"

struct err;

/* What peer_path.h has found out about a peer, where NAT is involved. */
struct saved_path {
    int64_t peer;
    bool indirect;
    bool apart;
    bool translates;
    bool behind_nat;
    bool asked;
    bool asks;
    int64_t relay;
    char *endpoint; /* the last direct one that worked */
} RECORD(saved_path);

struct mesh_file {
    char *cluster; /* the key belongs to this node of this cluster, and to no later one */
    int64_t node_id;
    struct bytes private_key FIELD(.secret = true);
    int64_t key_generation;  /* of the cluster key when this one was made */
    enum encryption setting; /* the newest that was seen */
    int64_t setting_ms;
    struct pair_state *pairs; /* those that are not plain, or are exempt */
    size_t pairs_n;
    struct saved_path *paths;
    size_t paths_n;
} RECORD(mesh_file);

/* Read it from @data_dir. ERR_NOTFOUND; ERR_CORRUPT. */
int mesh_file_load(const char *data_dir, struct mesh_file *ret, struct err *err);

/* Replace it, durably. */
int mesh_file_save(const char *data_dir, const struct mesh_file *file, struct err *err);

/* Give @file a new key. */
void mesh_file_renew_key(struct mesh_file *file);

/* Wipe the key, and free the rest. */
void mesh_file_release(struct mesh_file *file);

#endif
