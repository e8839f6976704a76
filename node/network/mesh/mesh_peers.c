/* SPDX-License-Identifier: Apache-2.0 */
/* What the mesh knows of the other nodes, from the address book and from the state. */
#include "node/network/mesh/mesh_internal.h"

#include "base/base.h"
#include "base/list.h"
#include "base/net/hostport.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/common/daemon.h"

struct mesh_peer *mesh_find(const struct mesh *m, int64_t id)
{
    for (size_t i = 0; m && i < m->peers_n; i++)
        if (m->peers[i].id == id)
            return &m->peers[i];
    return NULL;
}

static void release_peer(struct mesh_peer *peer)
{
    mesh_knock_forget(peer);
    free(peer->name);
    free(peer->route.routes);
    record_release(&tunnel_card_type, &peer->card);
}

void mesh_peers_release(struct mesh *m)
{
    for (size_t i = 0; i < m->peers_n; i++)
        release_peer(&m->peers[i]);
    free(steal(&m->peers));
    m->peers_n = 0;
}

static struct mesh_peer *ensure_peer(struct mesh *m, int64_t id, const char *name)
{
    struct mesh_peer *peer = mesh_find(m, id);
    if (!peer) {
        peer = &LIST_ADD(m->peers);
        *peer = (struct mesh_peer){.id = id, .pair = {.peer = id}};
        for (size_t i = 0; i < m->file.pairs_n; i++)
            if (m->file.pairs[i].peer == id)
                peer->pair = m->file.pairs[i];
        peer->live = peer->pair.stage;
        m->generation += peer->live != PAIR_PLAIN;
    }
    free(peer->name);
    peer->name = str_copy(str_or_empty(name));
    peer->present = true;
    return peer;
}

static bool has_address(const struct tunnel_card *card, struct in_addr address)
{
    const struct in6_addr wanted = netip_from4(address);
    struct in6_addr ip;
    for (size_t i = 0; i < card->endpoints_n; i++)
        if (hostport_parse(card->endpoints[i], &ip, NULL) && netip_equal(&ip, &wanted))
            return true;
    return false;
}

static void read_card(struct mesh *m, struct mesh_peer *peer, const struct bytes *record)
{
    cleanup_of(whereabouts) struct whereabouts w = {0};
    struct err err;
    if (record->len == 0 || book_read(record, &w, &err) < 0 || w.tunnel.public_key.len == 0)
        return;
    if (peer->card.public_key.len > 0 &&
        memcmp(peer->card.public_key.data, w.tunnel.public_key.data, BOOK_KEY_BYTES) != 0)
        peer->listed_ms = m->changed_ms = clock_boot_ms();
    const bool twin = has_address(&w.tunnel, m->daemon->ip);
    m->generation += twin != peer->twin;
    peer->twin = twin;
    record_release(&tunnel_card_type, &peer->card);
    peer->card = w.tunnel;
    w.tunnel = (struct tunnel_card){0};
}

/* The only relay to the leader may be a node that joined while this one was cut off. */
static void read_introduced(struct mesh *m, const struct peers *book)
{
    const struct peers *introduced = addresses_introduced(m->daemon->reach->addresses);
    for (size_t i = 0; i < introduced->members_n; i++) {
        const struct known_peer *known = &introduced->members[i];
        if (known->record.len == 0 || peers_find(book, known->id))
            continue;
        cleanup_free char *id = str_printf("n%" PRId64, known->id);
        read_card(m, ensure_peer(m, known->id, *str_or_empty(known->name) ? known->name : id),
                  &known->record);
    }
}

static bool is_on(const struct network_prefix *lan, const char *address)
{
    struct in6_addr ip;
    return hostport_parse(address, &ip, NULL) && netprefix_contains(lan, &ip);
}

/* After a move, this node uses its new address before its row has it. */
static bool share_link(const struct daemon *d, const struct node *self, const struct node *other)
{
    struct network_prefix lan;
    return str_equal(self->lan, other->lan) && netprefix_parse(str_or_empty(self->lan), &lan) &&
           is_on(&lan, self->address) && is_on(&lan, d->address) && is_on(&lan, other->address);
}

/* While the log is replayed the state is older than the file. Returns whether it is not. */
static bool read_setting(struct mesh *m)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(m->daemon->store, TABLE_CLUSTER, 1, &cluster) < 0 ||
        cluster.encryption_ms < m->file.setting_ms)
        return false;
    m->file.setting = cluster.encryption;
    m->file.setting_ms = cluster.encryption_ms;
    /* A new node replays rotations from before it joined, which do not concern its key. */
    cleanup_of(node) struct node self = {0};
    if (store_get(m->daemon->store, TABLE_NODE, m->daemon->id, &self) == 0)
        m->key_generation = cluster.keys.generation;
    return true;
}

static void read_nodes(struct mesh *m)
{
    struct daemon *d = m->daemon;
    cleanup_of(node) struct node self = {0};
    struct node *rows;
    size_t n;
    const bool known = read_setting(m) && store_get(d->store, TABLE_NODE, d->id, &self) == 0;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (rows[i].id == d->id)
            continue;
        struct mesh_peer *peer = ensure_peer(m, rows[i].id, rows[i].name);
        peer->facts.witness = peer->is_witness = rows[i].witness;
        peer->facts.known = known;
        peer->facts.same_link = known && !peer->route.through_nat && share_link(d, &self, &rows[i]);
        peer->facts.predates =
            self.joined_ms < m->file.setting_ms && rows[i].joined_ms < m->file.setting_ms;
    }
    record_free_list(&node_type, rows, n);
}

static int compare_ids(const void *a, const void *b)
{
    const struct mesh_peer *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

static void drop_absent(struct mesh *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->peers_n; i++)
        if (m->peers[i].present)
            m->peers[kept++] = m->peers[i];
        else
            release_peer(&m->peers[i]);
    m->peers_n = kept;
    if (kept == 0)
        return;
    qsort(m->peers, m->peers_n, sizeof(*m->peers), compare_ids);
    /* A node above the highest ID may only be missing because the state is old. */
    const int64_t highest = m->peers[kept - 1].id;
    kept = 0;
    for (size_t i = 0; i < m->file.pairs_n; i++)
        if (m->file.pairs[i].peer > highest || mesh_find(m, m->file.pairs[i].peer))
            m->file.pairs[kept++] = m->file.pairs[i];
    m->file.pairs_n = kept;
}

/* Without the file, a pair counts as encrypted until the peer reports otherwise. */
static void assume_encrypted(struct mesh *m)
{
    for (size_t i = 0; i < m->peers_n; i++)
        if (m->peers[i].card.support != TUNNEL_NONE && !m->peers[i].facts.witness)
            m->peers[i].live = m->peers[i].pair.stage = PAIR_ENCRYPTED;
    m->generation++;
}

void mesh_peers_refresh(struct mesh *m)
{
    const struct daemon *d = m->daemon;
    const struct peers *book = addresses_peers(d->reach->addresses);
    if (!m->stale)
        return;
    m->stale = false;
    for (size_t i = 0; i < m->peers_n; i++)
        m->peers[i].present = false;
    for (size_t i = 0; i < book->members_n; i++) {
        const struct known_peer *known = &book->members[i];
        read_card(m, ensure_peer(m, known->id, known->name), &known->record);
    }
    read_introduced(m, book);
    read_nodes(m);
    drop_absent(m);
    for (size_t i = 0; i < m->peers_n; i++) {
        struct pair_facts *facts = &m->peers[i].facts;
        facts->setting = m->file.setting;
        facts->setting_ms = m->file.setting_ms;
        facts->witness |= d->witness;
    }
    if (m->damaged)
        assume_encrypted(m);
    m->damaged = false;
}

static void add_endpoint(struct tunnel_card *card, const char *endpoint)
{
    for (size_t i = 0; i < card->endpoints_n; i++)
        if (str_equal(card->endpoints[i], endpoint))
            return;
    if (endpoint && hostport_parse(endpoint, &(struct in6_addr){0}, NULL))
        LIST_ADD(card->endpoints) = str_copy(endpoint);
}

void mesh_publish_card(struct mesh *m)
{
    const struct daemon *d = m->daemon;
    cleanup_of(tunnel_card) struct tunnel_card card = {.key_generation = m->file.key_generation,
                                                       .support = m->support};
    bytes_set(&card.public_key, m->public_key.bytes, sizeof(m->public_key.bytes));
    add_endpoint(&card, d->address);
    add_endpoint(&card, d->address6);
    add_endpoint(&card, d->listen);
    add_endpoint(&card, d->listen6);
    addresses_set_card(d->reach->addresses, &card);
}
