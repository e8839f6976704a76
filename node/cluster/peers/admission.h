/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admission - what strangers and members say to each other on the bus port: one request, one reply,
 * each a record.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_ADMISSION_H
#define WHERRY_NODE_CLUSTER_PEERS_ADMISSION_H

#include "store/model.h"

struct bus_stranger;
struct err;

/* What a machine without a pinned key sends. */
struct admission {
    char *token FIELD(.secret = true);
    struct node node;   /* its description; the key is taken from the connection */
    bool replace;       /* in the place of a member of its name that is down */
    bool ask;           /* it does not want in: is node.id a member still? No token is needed */
    struct bytes renew; /* node.id lost its log and asks for a raft id; of 16 bytes, a request id */
    bool can_encrypt;   /* it has the kernel's WireGuard or wireguard-go */
    struct outside_use *uses; /* the addresses that it needs outside the cluster */
    size_t uses_n;
} RECORD(admission);

/* What it gets. */
struct welcome {
    int64_t code; /* wire number of an error, 0: welcome */
    char *message;
    char *cluster;
    int64_t node_id;
    char *chain;            /* its certificate (cluster/pki/authority.h) */
    int64_t key_generation; /* the cluster key, unless it is a witness */
    struct bytes key;
    bool locked;        /* … which is to be in memory only */
    int64_t raft_id;    /* to one that asked to be renewed */
    struct node *nodes; /* where the members are */
    size_t nodes_n;
    char *reason; /* with a code: as in struct err */
    char *object;
} RECORD(welcome);

/* Answer @stranger, who is gone then. */
void admission_answer(struct bus_stranger *stranger, const struct welcome *welcome);

/* Answer @stranger with an error. */
void admission_refuse(struct bus_stranger *stranger, const struct err *err);

#endif
