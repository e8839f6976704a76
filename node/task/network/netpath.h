/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netpath - what is known of the way from this member to another one, from which pings were
 * answered.
 *
 * Pings by plain routes are large until those are taken, and every NETPATH_SIZE_EVERY rounds after:
 * they must carry all that containers send. A plain route counts as usable after
 * NETPATH_PLAIN_AFTER answers in a row, and until NETPATH_PLAIN_UNTIL were missing in a row; the
 * tunnel as broken after NETPATH_DOWN_AFTER. When packets as large as they may be are lost while
 * small ones get through, smaller ones are tried until one is answered; the largest is tried again
 * now and then. While the plain route is taken and nothing is lost, the tunnel is asked only every
 * NETPATH_SPARE_EVERY rounds. A steady path may be left out of some rounds altogether. Pure.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETPATH_H
#define WHERRY_NODE_TASK_NETWORK_NETPATH_H

#include "runtime/net/netprobe.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node;

enum {
    NETPATH_ROUND_MS = 1000,
    NETPATH_PLAIN_AFTER = 3,
    NETPATH_PLAIN_UNTIL = 2,
    NETPATH_DOWN_AFTER = 3,
    NETPATH_SPARE_EVERY = 5,
    NETPATH_STEADY_AFTER = 5, /* answers in a row through the tunnel */
    NETPATH_PER_ROUND = 16,   /* steady paths that a node asks in one round, at most */
    NETPATH_UNUSED_EVERY = 5, /* rounds between two pings while the cluster has no task */
    NETPATH_COPIES = 3,
    NETPATH_SIZE_LOST = 3,   /* of one size in a row: it is too large */
    NETPATH_SIZE_EVERY = 10, /* rounds between two large packets while they get through */
    NETPATH_SIZE_RETRY = 60, /* rounds before the largest is tried again */
    NETPATH_HISTORY = 32,    /* rounds that the share of lost ones is of */
};

/* Whether to send to the tasks of a node. */
enum reachability {
    PEER_LOST,   /* the leader has it as down, and it does not answer us */
    PEER_SILENT, /* it does not answer us: only where no other task can serve */
    PEER_REACHABLE,
};

/* One way, or one size. */
struct netpath_way {
    uint16_t number; /* of the ping that is under way */
    bool waiting;
    int64_t sent_ns;
    unsigned answered, lost; /* in a row, until now */
    uint32_t history;        /* a bit per ping, the last one lowest: 1 it was lost */
    unsigned rounds;         /* bits of history that count */
    double rtt_ms;           /* of the last answer */
};

struct netpath {
    uint32_t peer;
    struct netpath_way ways[NETPROBE_KINDS];
    bool up;    /* the tunnel */
    bool plain; /* plain routes can be taken */
    bool ever_answered;
    bool is_down;      /* by the cluster's state; the owner sets it */
    bool is_old;       /* it has only its old hop (netname.h); the owner sets it */
    bool silent;       /* see netpath_judge_silence() */
    int64_t since_ms;  /* that this is so; 0: from the start */
    uint16_t full;     /* what a packet may have in the tunnel by our own link */
    uint16_t mtu;      /* what gets through; 0: full */
    uint16_t trying;   /* the size that is being tried */
    unsigned size_in;  /* rounds until a large packet is due */
    unsigned plain_in; /* … by the plain route */
    unsigned late;   /* rounds by which an answer may be late and still count; the owner sets it */
    unsigned spared; /* rounds in a row in which the tunnel was not asked */
};

/* Start with nothing known. */
void netpath_init(struct netpath *path, uint32_t peer);

/* Our own link lets packets of @mtu into the tunnel. */
void netpath_set_full(struct netpath *path, uint16_t mtu);

/* Plain routes are not to be used any more. */
void netpath_forget_plain(struct netpath *path);

/* A round begins: pings that were not answered are lost. True when something changed that routes
 * depend on. */
bool netpath_round(struct netpath *path, int64_t now_ms);

/* Return true if @path has worked without a loss for a while, and nothing about it is being
 * decided. */
bool netpath_is_steady(const struct netpath *path);

/* Leave the steady @path out of this round. */
void netpath_skip(struct netpath *path);

/* Return how many rounds apart a node asks each of its steady paths, if it has @paths_n paths in
 * all. This keeps a node's work the same in a cluster of any size. */
unsigned netpath_steady_every(size_t paths_n, bool cluster_has_tasks);

/* Is the tunnel to be asked in this round? */
bool netpath_tunnel_due(struct netpath *path);

/* The size of a large packet to be sent in this round; 0: none is due. */
uint16_t netpath_size_due(struct netpath *path);

/* The size of the ping by the plain route in this round; 0: a small one. */
uint16_t netpath_plain_size(struct netpath *path);

/* How many copies of the next ping to send. After a loss there are several until the verdict, so
 * that a lossy link is not taken for a broken or a narrow one, and a broken one is seen as soon. */
unsigned netpath_copies(const struct netpath *path, enum netprobe_kind kind);

/* A ping was sent; returns the number it is to have. */
uint16_t netpath_sent(struct netpath *path, enum netprobe_kind kind, int64_t now_ns);

/* It could not be sent. */
void netpath_not_sent(struct netpath *path, enum netprobe_kind kind);

/* It was answered. True when something changed that routes depend on. */
bool netpath_answered(struct netpath *path, const struct netprobe_answer *answer, int64_t now_ns,
                      int64_t now_ms);

/* True when what runs on @node can be reached: the state has it as up, or it is its daemon alone
 * that is away, and pings are answered. @path may be NULL: nothing is known of the way. */
bool netpath_reaches(const struct netpath *path, const struct node *node);

/* After a round: set path->silent. A peer is silent when neither way works any more. One that has
 * never answered is silent from its first lost ping, unless its daemon is @connected to ours: then
 * a firewall may drop only the pings. Returns true if that changed. */
bool netpath_judge_silence(struct netpath *path, bool connected);

/* Lost ones of the last NETPATH_HISTORY, in percent. */
unsigned netpath_loss(const struct netpath_way *way);

#endif
