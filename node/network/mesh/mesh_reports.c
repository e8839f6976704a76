/* SPDX-License-Identifier: Apache-2.0 */
/* What the mesh tells others: its peers in BUS_MESH messages, and users in 'network status'. */
#include "node/network/mesh/mesh_internal.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cluster/api/api.h"
#include "cluster/bus/bus.h"
#include "node/common/daemon.h"

enum {
    REPORT_MAX = 1024, /* bytes */
};

static bool send_report(const struct mesh *m, int64_t to, const struct pair_report *report)
{
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&pair_report_type, report, &message);
    return bus_send(m->daemon->bus, to, BUS_MESH, false, message.data, message.len) == 0;
}

void mesh_send_reports(struct mesh *m)
{
    if (m->applied_generation != m->generation)
        return;
    for (size_t i = 0; i < m->peers_n; i++) {
        struct mesh_peer *peer = &m->peers[i];
        const struct pair_report report = {.setting_ms = peer->facts.setting_ms,
                                           .stage = peer->live,
                                           .wants = peer_pair_wants(&peer->pair, &peer->facts),
                                           .ready = peer->listed && peer->installed &&
                                                    mesh_admits(m, peer)};
        if (peer->card.public_key.len == 0 || /* an older release */
            (peer->has_told && record_equal(&pair_report_type, &report, &peer->told)))
            continue;
        peer->has_told = send_report(m, peer->id, &report);
        peer->told = report;
    }
}

void mesh_on_message(struct mesh *m, int64_t from, const void *data, size_t len)
{
    struct mesh_peer *peer = mesh_find(m, from);
    struct pair_report report;
    struct err err;
    if (!peer || len > REPORT_MAX ||
        record_decode(&pair_report_type, data, len, false, &report, &err) < 0)
        return;
    if (report.probe) {
        m->probe = true;
    } else {
        /* It may have missed ours, because it did not know this node yet. */
        peer->has_told &= peer->reported;
        if (report.ready && (!mesh_has_session(peer) || peer->live == PAIR_PLAIN))
            m->changed_ms = clock_boot_ms();
        peer->report = report;
        peer->reported = true;
        mesh_knock_forget(peer);
    }
    mesh_wake(m);
}

void mesh_list_unable(const struct mesh *m, struct buf *names)
{
    if (!m)
        return;
    if (m->support == TUNNEL_NONE && !m->daemon->witness)
        buf_printf(names, "%s", m->daemon->name);
    for (size_t i = 0; i < m->peers_n; i++)
        if (m->peers[i].card.support == TUNNEL_NONE && !m->peers[i].is_witness)
            buf_printf(names, "%s%s", names->len ? ", " : "", m->peers[i].name);
}

void mesh_probe_all(struct mesh *m)
{
    if (!m)
        return;
    m->probe = true;
    for (size_t i = 0; i < m->peers_n; i++)
        send_report(m, m->peers[i].id, &(struct pair_report){.probe = true});
    mesh_wake(m);
}

static const char *wireguard_word(const struct mesh *m)
{
    const enum tunnel_support support =
        m->kind == WIREGUARD_NONE ? m->support : mesh_support_of(m->kind);
    return support == TUNNEL_NONE ? "" : tunnel_support_names[support];
}

static void describe_way(const struct mesh *m, const struct mesh_peer *peer,
                         struct network_way *way)
{
    const struct mesh_peer *relay = mesh_find(m, peer->route.relay);
    const struct wireguard_endpoint *endpoint = &peer->status.endpoint;
    way->encrypted = peer->live != PAIR_PLAIN;
    way->required = peer_pair_is_required(&peer->facts);
    way->switching =
        peer->live != peer->pair.stage || peer->live == PAIR_ENCRYPTED ||
        m->applied_generation != m->generation ||
        (!way->encrypted && peer->listed && peer_pair_wants(&peer->pair, &peer->facts));
    way->wireguard = way->encrypted ? str_copy(wireguard_word(m)) : NULL;
    way->handshake_ms = peer->status.handshake_ms;
    way->relay = relay ? str_copy(relay->name) : NULL;
    way->endpoint = endpoint->port ? hostport_format(&endpoint->address, endpoint->port) : NULL;
}

void mesh_describe(const struct mesh *m, struct network_status_reply *reply)
{
    if (!m)
        return;
    reply->encryption = m->file.setting;
    reply->wireguard = str_copy(wireguard_word(m));
    reply->wireguard_firewall = str_copy(m->firewall);
    reply->wireguard_error = str_copy(m->error);
    for (size_t i = 0; i < reply->ways_n; i++)
        for (size_t k = 0; k < m->peers_n; k++)
            if (str_equal(reply->ways[i].to, m->peers[k].name))
                describe_way(m, &m->peers[k], &reply->ways[i]);
}
