/* SPDX-License-Identifier: Apache-2.0 */
/*
 * peer_pair - whether the container traffic between this node and one peer is
 * encrypted.
 *
 * The two nodes are a "pair". Both run this state machine, and send each other a report at every
 * change. In the table, "wanted" means that at least one of them wants encryption.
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
 * after two handshakes have crossed, wireguard-go may have a session that carries nothing for 15 s.
 * So a node knocks through the tunnel once the peer has reported that it is ready under this
 * setting.
 *
 * A pair that is encrypted under auto, on or wan is "locked": it stays encrypted until the setting
 * is changed to off, or to wan if the nodes share a link. Pure.
 *
 * A pair is "sealed" when it also refuses plain text. A "knock" is a TCP connection through the
 * tunnel: any answer proves that packets cross it both ways. The "setting" is the cluster's
 * encryption setting:
 *
 *     auto   encrypt between nodes whose kernels have WireGuard
 *     on     encrypt between all nodes
 *     wan    encrypt between nodes that do not share a link (a local network)
 *     off    encrypt only where the tunnel is the only path
 */
#ifndef WHERRY_NODE_NETWORK_MESH_PEER_PAIR_H
#define WHERRY_NODE_NETWORK_MESH_PEER_PAIR_H

#include "store/model.h"

enum pair_stage {
    PAIR_PLAIN,     /* sends plain text, accepts both */
    PAIR_ENCRYPTED, /* sends through the tunnel, accepts both */
    PAIR_SEALED,    /* sends through the tunnel, accepts nothing else */
} WORDS(pair_stage);

/* The state of a pair, which is kept on disk. A zeroed struct is a new pair. */
struct pair_state {
    int64_t peer;
    enum pair_stage stage;
    bool locked;
    int64_t setting_ms; /* time of the last setting that was checked for unlocking the pair */
    bool exempt;        /* that setting is wan, and the nodes have shared a link under it */
} RECORD(pair_state);

/* The body of a BUS_MESH message. It describes what the sender's kernel already does. */
struct pair_report {
    int64_t setting_ms; /* time of the setting that the sender follows */
    enum pair_stage stage;
    bool wants; /* the sender has its own reason to encrypt, whatever the receiver wants */
    bool ready; /* the sender's WireGuard device and firewall accept the receiver's packets */
    bool probe; /* this is not a report, but a request to check again for WireGuard */
} RECORD(pair_report);

/* What this node knows about the pair: the input of the state machine. */
struct pair_facts {
    enum encryption setting;
    int64_t setting_ms; /* when the setting was made */
    bool known;         /* the cluster's state has arrived, so @same_link and @predates are valid */
    bool same_link;     /* both nodes are on the same local network */
    bool predates;      /* both nodes joined before the setting was made */
    bool witness;       /* one of the nodes only votes, so there is no container traffic */
    bool kernels;       /* both kernels have WireGuard */
    bool needed;        /* the tunnel is needed because there is no direct IPv4 path */
    bool handshake;     /* the tunnel has a session */
    bool answered;      /* a knock that was sent after the peer's last report has been answered */
};

/* True if the setting forbids plain text between these nodes. */
bool peer_pair_is_required(const struct pair_facts *facts);

/* Return true if the pair must be sealed at once, instead of staying plain until its tunnel works.
 * That applies if the setting requires encryption, and was already in force when one of the nodes
 * joined or left their common link. */
bool peer_pair_seals_at_once(const struct pair_state *pair, const struct pair_facts *facts);

/* True if this node has a reason of its own to encrypt. */
bool peer_pair_wants(const struct pair_state *pair, const struct pair_facts *facts);

/* Return true if a plain pair needs only the answer to a knock to become encrypted. An answer
 * counts only if this function has returned true ever since the knock was sent. @report is as for
 * peer_pair_step(). */
bool peer_pair_awaits_answer(const struct pair_state *pair, const struct pair_facts *facts,
                             const struct pair_report *report);

/* Advance @pair by one step of the state machine. @report is the peer's last report, or NULL. */
void peer_pair_step(struct pair_state *pair, const struct pair_facts *facts,
                    const struct pair_report *report);

/* True if the pair uses the tunnel, or is about to. */
bool peer_pair_uses_tunnel(const struct pair_state *pair, const struct pair_facts *facts,
                           const struct pair_report *report);

#endif
