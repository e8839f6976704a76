/* SPDX-License-Identifier: Apache-2.0 */
/*
 * peer_encryption_state - whether the container traffic between this node and one peer is
 * encrypted.
 *
 * Both nodes run this state machine, and send each other a report at every change.
 *
 *     PLAIN     -> ENCRYPTED   wanted, and the peer has answered through the tunnel or left PLAIN
 *     ENCRYPTED -> SEALED      wanted, and the peer has left PLAIN
 *     SEALED    -> ENCRYPTED   not wanted
 *     ENCRYPTED -> PLAIN       neither node wants it, and the peer has left SEALED
 *
 * The two nodes are never more than one stage apart, so each accepts what the other sends. The
 * exception is a pair that must never be plain: it goes straight to SEALED.
 *
 * A handshake does not show that the tunnel works. The peer may have lost the session since, and
 * after two handshakes have crossed, wireguard-go may have one that carries nothing for 15 s. So a
 * node knocks through the tunnel once the peer has reported that it is ready under this setting.
 *
 * A pair that is encrypted under auto, on or wan is locked. Only a later off, or a later wan if the
 * nodes share a link, unlocks it. Pure.
 *
 * A pair is "sealed" when it also refuses plain text. A "knock" is a TCP connection through the
 * tunnel: any answer proves that packets cross it both ways. The "setting" is the cluster's
 * encryption setting, of which auto, on, wan and off are values.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_PEER_ENCRYPTION_STATE_H
#define WHERRY_NODE_NETWORK_MESH_PEER_ENCRYPTION_STATE_H

#include "store/model.h"

enum pair_stage {
    PAIR_PLAIN,     /* sends plain text, accepts both */
    PAIR_ENCRYPTED, /* sends through the tunnel, accepts both */
    PAIR_SEALED,    /* sends through the tunnel, accepts nothing else */
} WORDS(pair_stage);

/* Kept on disk. A zeroed one is a new pair. */
struct pair_state {
    int64_t peer;
    enum pair_stage stage;
    bool locked;
    int64_t setting_ms; /* of the last setting that was weighed against the lock */
    bool exempt;        /* under that setting, wan, the nodes have shared a link */
} RECORD(pair_state);

/* A BUS_MESH. It describes what the sender's kernel already does. */
struct pair_report {
    int64_t setting_ms; /* of the setting that the sender follows */
    enum pair_stage stage;
    bool wants; /* for a reason of its own, not because the receiver does */
    bool ready; /* its device and firewall accept the receiver's packets */
    bool probe; /* no report, but a request to check again whether WireGuard is installed */
} RECORD(pair_report);

struct pair_facts {
    enum encryption setting;
    int64_t setting_ms; /* when it was made */
    bool known;         /* the state has arrived, so the next two are valid */
    bool same_link;
    bool predates;  /* both nodes joined before the setting was made */
    bool witness;   /* one of them is, so there is no container traffic */
    bool kernels;   /* both kernels have WireGuard */
    bool needed;    /* there is no direct IPv4 path */
    bool handshake; /* the tunnel has a session */
    bool answered;  /* a knock that was sent after the peer's last report has been answered */
};

/* True if the setting forbids plain text between these nodes. */
bool pair_is_required(const struct pair_facts *facts);

/* True if the pair may not stay plain until its tunnel works: the setting was already in force
 * when one of the nodes joined, or left their common link. */
bool pair_seals_at_once(const struct pair_state *pair, const struct pair_facts *facts);

/* True if this node has a reason of its own to encrypt. */
bool pair_wants(const struct pair_state *pair, const struct pair_facts *facts);

/* True while a plain pair lacks only the answer to a knock. An answer counts only if this has been
 * true since the knock was sent. @report is as for pair_step(). */
bool pair_awaits_answer(const struct pair_state *pair, const struct pair_facts *facts,
                        const struct pair_report *report);

/* Take one step. @report is the peer's last, or NULL. */
void pair_step(struct pair_state *pair, const struct pair_facts *facts,
               const struct pair_report *report);

/* True if the pair uses the tunnel, or is about to. */
bool pair_uses_tunnel(const struct pair_state *pair, const struct pair_facts *facts,
                      const struct pair_report *report);

#endif
