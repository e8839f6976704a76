/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blobs_get - what the files share that get blobs from other members.
 *
 *     blobs_get.c       who has a blob, who is getting it, is it for us to get
 *     blob_fetch_once_per_site.c       one node of a site fetches from far away, and the others
 * wait for it blob_transfer.c   a blob from those that have it, in pieces, checked blob_patch.c
 * before that: what a similar blob here has of it
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_BLOBS_GET_H
#define WHERRY_NODE_IMAGE_LOCAL_BLOBS_GET_H

#include "node/cluster/peers/exchange.h"
#include "node/image/local/blob_plan.h"
#include "runtime/common/peers.h"

struct blobs;

enum {
    BLOB_SMALL = 16 << 10, /* blobs that are not worth a word about who gets them */
};

/* A member that has a blob whole. */
struct blob_holder {
    int64_t id;
    int64_t size;
    bool far;
    char name[EXCHANGE_NAME_MAX];
};

/* Where a blob is. */
struct blob_search {
    const char *digest;
    int64_t size; /* -1: unknown */
    int64_t self;
    /* What the members said last. */
    struct blob_holder holders[BLOB_PEERS_MAX]; /* near ones first */
    size_t holders_n;
    size_t near_holders_n;
    bool has_sites;                   /* as in struct blob_traffic */
    uint64_t activity;                /* changes while a fetcher receives anything */
    int64_t fetchers[BLOB_PEERS_MAX]; /* near nodes that get it from the registry or from afar */
    size_t fetchers_n;
    int64_t fetched;    /* bytes that the farthest of them has */
    size_t claimants_n; /* that are about to, and are before us */
    /* Kept from one time to the next. */
    int64_t left_out[BLOB_PEERS_MAX]; /* as fetchers: they do not get on */
    size_t left_out_n;
    int64_t banned[BLOB_PEERS_MAX]; /* as holders: what they sent was wrong, or did not come */
    size_t banned_n;
};

/* Ask all members where @s->digest is; @claims: we are about to get it. */
void blob_search_ask(struct blobs *blobs, struct blob_search *s, bool claims);

/* Claim the blob, which must be wanted (blob_wants.h), among the near nodes. True: it is ours to
 * fetch. False: a node has it or is before us, which @s says. With @from_afar, far holders are no
 * obstacle. */
bool blob_search_claim(struct blobs *blobs, struct blob_search *s, bool from_afar);

/* The progress of those who fetch a blob. Zeroed at first. */
struct blob_waiting {
    int64_t bytes;
    uint64_t activity;
    int64_t since_ms; /* when these last grew */
};

/* True while a near node fetches the blob and makes progress. Those that stall count no more. */
bool blob_search_is_under_way(struct blob_search *s, struct blob_waiting *w, int64_t now_ms);

/* Report @bytes and wait until it is time to ask again. False: the pull was canceled. */
bool blob_search_pause(peers_progress_cb progress, void *arg, int64_t bytes);

/* runtime_peers.take_turn, for these @blobs. */
int blob_take_turn(void *blobs, const struct peers_turn *turn, bool *ret_ours, struct err *err);

/* A holder that is not asked for this blob any more. */
bool blob_search_is_banned(const struct blob_search *s, int64_t id);
void blob_search_ban(struct blob_search *s, int64_t id);

/* Write the blob to @fd from the holders of @s, and from who becomes one meanwhile. On failure @fd
 * holds the start of the blob or nothing, and holders that are of no use are banned. ERR_NOTFOUND:
 * it did not come whole. ERR_CORRUPT: what came is wrong. ERR_CANCELED. */
int blob_transfer(struct blobs *blobs, struct blob_search *s, int fd, peers_progress_cb progress,
                  void *progress_arg, struct err *err);

/* runtime_peers.patch, for these @blobs. */
void blob_patch(void *blobs, const struct peers_patch *job);

#endif
