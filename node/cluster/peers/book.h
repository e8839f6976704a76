/* SPDX-License-Identifier: Apache-2.0 */
/*
 * book - where each member says it is: signed with its key, so that anybody may pass it on.
 *
 * The identity of a member is its key; its address may change. A member that has a new address
 * makes a record with the next sequence number and signs it. Members hand each other the newest
 * records outside raft (addresses.h): so it is enough that a member reaches one other to be found
 * by all, also when no two know each other's address any more and there is no leader.
 *
 * What is signed is the msgpack record struct whereabouts under the word "wherry address 1". It
 * holds no time: of two valid ones the higher sequence is the newer, of equal sequence the one that
 * compares higher as bytes, so that all end up with the same one.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_BOOK_H
#define WHERRY_NODE_CLUSTER_PEERS_BOOK_H

#include "node/cluster/peers/peers.h"

struct err;
struct identity;

enum {
    BOOK_RECORD_MAX = 1024, /* bytes of one record */
    BOOK_ADDRESSES_MAX = 4, /* in one record */
    BOOK_ENDPOINTS_MAX = 8, /* in one card */
    BOOK_KEY_BYTES = 32,
};

/* Which WireGuard a node can run. */
enum tunnel_support {
    TUNNEL_NONE,
    TUNNEL_USERSPACE, /* wireguard-go */
    TUNNEL_KERNEL,
} WORDS(tunnel_support);

/* What others need for a WireGuard tunnel to a node. Release 0.9.0 has none, and passes on those of
 * others unread. */
struct tunnel_card {
    struct bytes public_key; /* BOOK_KEY_BYTES, or empty */
    int64_t key_generation;  /* of the cluster key when this one was made */
    enum tunnel_support support;
    char **endpoints; /* "203.0.113.7:7400", "[2001:db8::7]:7400"; the advertised one first */
    size_t endpoints_n;
} RECORD(tunnel_card);

struct whereabouts {
    char *cluster; /* its uuid */
    int64_t node_id;
    int64_t sequence; /* counts the changes, from 1 */
    char **addresses; /* "10.0.0.2:7400", the best one first */
    size_t addresses_n;
    struct tunnel_card tunnel;
} RECORD(whereabouts);

/* A record as it travels. */
struct signed_record {
    struct bytes record;
    struct bytes signature;
} RECORD(signed_record);

/* What members send each other. */
struct book_page {
    struct signed_record *records;
    size_t records_n;
} RECORD(book_page);

/* Decode and check all that can be checked without a key: ERR_CORRUPT, ERR_TOOBIG. */
int book_read(const struct bytes *record, struct whereabouts *ret, struct err *err);

/* Sign @w, and put it into @self. */
void book_write(const struct identity *identity, const struct whereabouts *w,
                struct known_peer *self);

/* A record that claims to be of @peer arrived: take it when it is newer than the one there. 1:
 * taken; 0: not newer; ERR_DENIED: not signed with the peer's key, or of another member or cluster;
 * ERR_CORRUPT, ERR_TOOBIG. */
int book_offer(struct known_peer *peer, const char *cluster, const struct signed_record *offered,
               struct err *err);

/* Where to dial @peer, the best first: what it signed, then what the table of nodes says. The
 * caller frees the @ret_n strings; at most BOOK_ADDRESSES_MAX + 1. */
void book_addresses(const struct known_peer *peer, char *ret[BOOK_ADDRESSES_MAX + 1],
                    size_t *ret_n);

/* The first of those, or with @only_ipv6 the first of that family. NULL: none. Free it. */
char *book_best_address(const struct known_peer *peer, bool only_ipv6);

#endif
