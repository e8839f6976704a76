/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/addresses.h"

#include "base/base.h"
#include "base/list.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/identity.h"
#include "node/cluster/peers/book.h"
#include "node/cluster/peers/node_label.h"
#include "node/cluster/peers/peers.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"

struct addresses {
    struct daemon *daemon;
    char *dir;               /* of the identity */
    struct peers peers;      /* the members as the file is to have them */
    struct peers stored;     /* as it has them */
    struct peers dialled;    /* those the bus knows: also some that leave */
    struct peers introduced; /* and some that our table does not have yet (introduce.h) */
    struct book_page early;  /* unchecked records of nodes that our table does not have yet */
    struct tunnel_card card; /* ours */
    void (*on_change)(void *arg);
    void *arg;
    bool writing;
    int64_t warn_ms; /* boot time of the next complaint at the earliest */
};

/* --- the file --------------------------------------------------------------------------------- */

struct write_job {
    struct addresses *addresses;
    char *dir;
    struct peers peers;
    struct err err;
};

static void write_work(void *arg)
{
    struct write_job *job = arg;
    job->err.code = 0;
    peers_save(job->dir, &job->peers, &job->err);
}

static void write_if_changed(struct addresses *a);

static void write_done(void *arg)
{
    struct write_job *job = arg;
    struct addresses *a = job->addresses;
    a->writing = false;
    if (job->err.code == 0) {
        record_release(&peers_type, &a->stored);
        a->stored = job->peers;
        write_if_changed(a);
    } else {
        /* The next change of the table tries again. */
        log_warn("cluster", "cannot write the node list: %s", job->err.msg);
        record_release(&peers_type, &job->peers);
    }
    free(job->dir);
    free(job);
}

static void write_if_changed(struct addresses *a)
{
    struct daemon *d = a->daemon;
    if (a->writing || d->stopping || record_equal(&peers_type, &a->peers, &a->stored))
        return;
    struct write_job *job = mem_alloc(1, sizeof(*job));
    job->addresses = a;
    job->dir = str_copy(a->dir);
    record_copy(&peers_type, &a->peers, &job->peers);
    a->writing = true;
    daemon_job(d, POOL_GENERAL, write_work, write_done, job);
}

static void changed(struct addresses *a)
{
    write_if_changed(a);
    if (a->on_change)
        a->on_change(a->arg);
}

const struct peers *addresses_peers(const struct addresses *a)
{
    return &a->peers;
}

const struct peers *addresses_introduced(const struct addresses *a)
{
    return &a->introduced;
}

void addresses_watch(struct addresses *a, void (*on_change)(void *arg), void *arg)
{
    a->on_change = on_change;
    a->arg = arg;
}

/* --- the bus ---------------------------------------------------------------------------------- */

enum {
    PAGE_MAX = 1 << 20, /* bytes of a BUS_BOOK */
    WARN_EVERY_MS = 10000,
    EARLY_MAX = 64,
};

/* What the bus is told of one member. */
struct dialled {
    char *address[BOOK_ADDRESSES_MAX + 1];
    size_t n;
};

static int64_t highest_id(const struct peers *peers, int64_t self_id)
{
    int64_t id = self_id;
    for (size_t i = 0; i < peers->members_n; i++)
        id = id < peers->members[i].id ? peers->members[i].id : id;
    return id;
}

static void give_to_bus(struct addresses *a, const struct peers *members)
{
    struct daemon *d = a->daemon;
    size_t max = members->members_n + a->introduced.members_n;
    cleanup_free struct known_peer *all = mem_alloc(max, sizeof(*all)); /* shallow */
    struct peers together = {.members = all};
    const struct peers *known = &together;
    for (size_t i = 0; i < members->members_n && !d->is_copy; i++) /* a copy speaks to none */
        all[together.members_n++] = members->members[i];
    int64_t highest = highest_id(members, d->id);
    for (size_t i = 0; i < a->introduced.members_n && !d->is_copy && !d->removed; i++)
        if (a->introduced.members[i].id > highest)
            all[together.members_n++] = a->introduced.members[i];
    cleanup_free struct bus_peer *peers = mem_alloc(known->members_n + 1, sizeof(*peers));
    cleanup_free struct dialled *dialled = mem_alloc(known->members_n + 1, sizeof(*dialled));
    for (size_t i = 0; i < known->members_n; i++) {
        struct dialled *to = &dialled[i];
        book_addresses(&known->members[i], to->address, &to->n);
        peers[i] = (struct bus_peer){.id = known->members[i].id,
                                     .address = to->n ? to->address[0] : "",
                                     .more = (const char *const *)&to->address[1],
                                     .more_n = to->n ? to->n - 1 : 0,
                                     .public_key = known->members[i].public_key};
    }
    bus_set_peers(d->bus, d->id, peers, known->members_n);
    for (size_t i = 0; i < known->members_n; i++)
        for (size_t k = 0; k < dialled[i].n; k++)
            free(dialled[i].address[k]);
}

/* Take over into @to what members of the same id and key signed. */
static void keep_records(const struct peers *from, struct peers *to)
{
    for (size_t i = 0; i < to->members_n; i++) {
        struct known_peer *p = &to->members[i];
        const struct known_peer *old = peers_find(from, p->id);
        if (!old || old->public_key.len != p->public_key.len ||
            memcmp(old->public_key.data, p->public_key.data, p->public_key.len) != 0)
            continue;
        bytes_set(&p->record, old->record.data, old->record.len);
        bytes_set(&p->signature, old->signature.data, old->signature.len);
    }
}

void addresses_set_members(struct addresses *a, const struct node *nodes, size_t n)
{
    struct peers peers;
    peers_from_nodes(nodes, n, a->daemon->id, &peers);
    keep_records(&a->peers, &peers);
    give_to_bus(a, &peers);
    record_release(&peers_type, &a->dialled);
    a->dialled = peers;
}

static void offer_early(struct addresses *a);

void addresses_keep(struct addresses *a, const struct node *nodes, size_t n)
{
    struct peers peers;
    peers_from_nodes(nodes, n, a->daemon->id, &peers);
    keep_records(&a->peers, &peers);
    record_copy(&known_peer_type, &a->peers.self, &peers.self);
    const bool same = record_equal(&peers_type, &a->peers, &peers);
    record_release(&peers_type, &a->peers);
    a->peers = peers;
    if (same) {
        write_if_changed(a);
        return;
    }
    offer_early(a);
    changed(a);
}

size_t addresses_introduce(struct addresses *a, const struct peers *members)
{
    struct peers introduced = {0};
    size_t n = members && members->members_n <= PEERS_MAX ? members->members_n : 0;
    size_t before = a->introduced.members_n;
    int64_t highest = highest_id(&a->dialled, a->daemon->id);
    introduced.members = mem_alloc(n, sizeof(*introduced.members));
    for (size_t i = 0; i < n; i++) {
        struct known_peer peer = members->members[i];
        peer.record = peer.signature = (struct bytes){0}; /* only offer() checks those */
        if (peer.id > highest && peer.public_key.len > 0)
            record_copy(&known_peer_type, &peer, &introduced.members[introduced.members_n++]);
    }
    keep_records(&a->introduced, &introduced);
    if (introduced.members_n == 0)
        free(steal(&introduced.members));
    bool same = record_equal(&peers_type, &a->introduced, &introduced);
    record_release(&peers_type, &a->introduced);
    a->introduced = introduced;
    if (!same) {
        offer_early(a);
        give_to_bus(a, &a->dialled);
        changed(a);
    }
    return introduced.members_n > before ? introduced.members_n - before : 0;
}

size_t addresses_ids(const struct addresses *a, int64_t *ids, size_t max)
{
    size_t n = a->dialled.members_n < max ? a->dialled.members_n : max;
    for (size_t i = 0; i < n; i++)
        ids[i] = a->dialled.members[i].id;
    return n;
}

char *addresses_of(const struct addresses *a, int64_t id, const char *fallback)
{
    const struct known_peer *p = peers_find(&a->peers, id);
    char *best = p ? book_best_address(p, daemon_has_only_ipv6(a->daemon)) : NULL;
    return best ? best : str_copy(str_or_empty(fallback));
}

/* --- what members send each other ------------------------------------------------------------- */

static void add_record(struct book_page *page, const struct known_peer *p)
{
    if (p->record.len > 0)
        page->records[page->records_n++] =
            (struct signed_record){.record = p->record, .signature = p->signature};
}

static void send_page(struct addresses *a, int64_t to, const struct book_page *page)
{
    cleanup_buf struct buf message = BUF_INIT;
    if (page->records_n == 0)
        return;
    record_encode(&book_page_type, page, &message);
    bus_send(a->daemon->bus, to, BUS_BOOK, false, message.data, message.len);
}

void addresses_on_up(struct addresses *a, int64_t id)
{
    cleanup_free struct signed_record *records =
        mem_alloc(a->peers.members_n + 1, sizeof(*records));
    struct book_page page = {.records = records};
    add_record(&page, &a->peers.self);
    for (size_t i = 0; i < a->peers.members_n; i++)
        add_record(&page, &a->peers.members[i]);
    send_page(a, id, &page);
}

/* To all but @but, who has it. */
static void pass_on(struct addresses *a, int64_t but, const struct book_page *page)
{
    for (size_t i = 0; i < a->peers.members_n; i++)
        if (a->peers.members[i].id != but)
            send_page(a, a->peers.members[i].id, page);
}

/* Our record as it should be. It borrows from @a and from @addresses. */
static struct whereabouts own_record(const struct addresses *a, int64_t sequence,
                                     char *addresses[BOOK_ADDRESSES_MAX])
{
    const struct daemon *d = a->daemon;
    addresses[0] = d->address;
    addresses[1] = d->address6;
    return (struct whereabouts){.cluster = (char *)(uintptr_t)identity_cluster(d->identity),
                                .node_id = d->id,
                                .sequence = sequence,
                                .addresses = addresses,
                                .addresses_n = d->address6 ? 2 : 1,
                                .tunnel = a->card};
}

static bool is_own(const struct addresses *a)
{
    cleanup_of(whereabouts) struct whereabouts held = {0};
    char *addresses[BOOK_ADDRESSES_MAX];
    struct err err;
    if (a->peers.self.record.len == 0 || book_read(&a->peers.self.record, &held, &err) < 0)
        return false;
    const struct whereabouts own = own_record(a, held.sequence, addresses);
    return record_equal(&whereabouts_type, &held, &own);
}

static int64_t own_sequence(const struct addresses *a)
{
    struct whereabouts w;
    struct err err;
    if (a->peers.self.record.len == 0 || book_read(&a->peers.self.record, &w, &err) < 0)
        return 0;
    int64_t sequence = w.sequence;
    record_release(&whereabouts_type, &w);
    return sequence;
}

/* Sign where we are, as newer than @sequence, and tell all. */
static void sign_own(struct addresses *a, int64_t sequence)
{
    struct daemon *d = a->daemon;
    struct signed_record own;
    char *addresses[BOOK_ADDRESSES_MAX];
    const struct whereabouts w = own_record(a, sequence + 1, addresses);
    a->peers.self.id = d->id;
    book_write(d->identity, &w, &a->peers.self);
    own.record = a->peers.self.record;
    own.signature = a->peers.self.signature;
    pass_on(a, 0, &(struct book_page){.records = &own, .records_n = 1});
    changed(a);
}

void addresses_refresh(struct addresses *a)
{
    if (!is_own(a))
        sign_own(a, own_sequence(a));
}

void addresses_set_card(struct addresses *a, const struct tunnel_card *card)
{
    if (record_equal(&tunnel_card_type, &a->card, card))
        return;
    record_release(&tunnel_card_type, &a->card);
    record_copy(&tunnel_card_type, card, &a->card);
    addresses_refresh(a);
}

/* A record of ours came back. We have none, or an older one, when our list was lost: the next we
 * sign must be newer than what the others hold. */
static int offer_own(struct addresses *a, const struct signed_record *offered, struct err *err)
{
    a->peers.self.id = a->daemon->id;
    const struct bytes *key = identity_public_key(a->daemon->identity);
    bytes_set(&a->peers.self.public_key, key->data, key->len);
    int rv = book_offer(&a->peers.self, identity_cluster(a->daemon->identity), offered, err);
    bytes_set(&a->peers.self.public_key, NULL, 0);
    if (rv == 1 && !is_own(a))
        sign_own(a, own_sequence(a));
    return rv < 0 ? rv : 0;
}

static int offer(struct addresses *a, const struct signed_record *offered, struct err *err)
{
    struct whereabouts w;
    int rv = book_read(&offered->record, &w, err);
    if (rv < 0)
        return rv;
    int64_t id = w.node_id;
    record_release(&whereabouts_type, &w);
    if (id == a->daemon->id)
        return offer_own(a, offered, err);
    struct known_peer *p = peers_find(&a->peers, id);
    if (p)
        return book_offer(p, identity_cluster(a->daemon->identity), offered, err);
    /* One that joined a moment ago is not in our table yet. Behind NAT it cannot tell us again. */
    if (id > highest_id(&a->peers, 0) && a->early.records_n < EARLY_MAX &&
        offered->signature.len <= BOOK_RECORD_MAX)
        record_copy(&signed_record_type, offered, &LIST_ADD(a->early.records));
    p = peers_find(&a->introduced, id);
    return p ? book_offer(p, identity_cluster(a->daemon->identity), offered, err) : 0;
}

static void offer_early(struct addresses *a)
{
    cleanup_of(book_page) struct book_page early = a->early;
    bool taken = false;
    struct err err;
    a->early = (struct book_page){0};
    for (size_t i = 0; i < early.records_n; i++)
        taken |= offer(a, &early.records[i], &err) == 1;
    if (taken) {
        keep_records(&a->peers, &a->dialled);
        give_to_bus(a, &a->dialled);
    }
}

void addresses_on_message(struct addresses *a, int64_t from, const void *data, size_t len)
{
    struct book_page page = {0};
    struct err err = {0};
    int rv = len > PAGE_MAX ? err_set(&err, ERR_TOOBIG,
                                      "the address list is too large (limit %d bytes)", PAGE_MAX)
                            : record_decode(&book_page_type, data, len, false, &page, &err);
    cleanup_free struct signed_record *fresh = mem_alloc(page.records_n + 1, sizeof(*fresh));
    struct book_page news = {.records = fresh};
    for (size_t i = 0; i < page.records_n; i++) {
        struct err bad;
        int taken = offer(a, &page.records[i], &bad);
        if (taken == 1)
            fresh[news.records_n++] = page.records[i];
        else if (taken < 0 && rv == 0)
            rv = (err = bad).code;
        if (taken < 0)
            break; /* who sends one such may send many: each costs the check of a signature */
    }
    int64_t now = clock_boot_ms();
    if (rv < 0 && now >= a->warn_ms) {
        a->warn_ms = now + WARN_EVERY_MS;
        log_warn("cluster", "rejected addresses sent by %s: %s", node_label(a->daemon, from).text,
                 err.msg);
    }
    if (news.records_n > 0) {
        keep_records(&a->peers, &a->dialled);
        give_to_bus(a, &a->dialled);
        pass_on(a, from, &news);
        changed(a);
    }
    record_release(&book_page_type, &page);
}

/* --- life ------------------------------------------------------------------------------------- */

struct addresses *addresses_new(struct daemon *d)
{
    struct addresses *a = mem_alloc(1, sizeof(*a));
    struct err err;
    a->daemon = d;
    a->dir = str_printf("%s/identity", d->data_dir);
    int rv = peers_load(a->dir, &a->stored, &err);
    if (rv == 0) {
        record_copy(&peers_type, &a->stored, &a->peers);
        record_copy(&peers_type, &a->stored, &a->dialled);
        give_to_bus(a, &a->dialled);
    } else if (rv != ERR_NOTFOUND) {
        log_warn("cluster", "cannot load the node list: %s", err.msg);
    }
    cleanup_of(whereabouts) struct whereabouts last = {0};
    if (a->peers.self.record.len > 0 && book_read(&a->peers.self.record, &last, &err) == 0) {
        record_copy(&tunnel_card_type, &last.tunnel, &a->card);
        if (!str_equal(last.addresses[0], d->address))
            log_info("cluster", "this node has a new address: %s", d->address);
    }
    addresses_refresh(a);
    return a;
}

void addresses_free(struct addresses *a)
{
    if (!a)
        return;
    record_release(&peers_type, &a->peers);
    record_release(&peers_type, &a->stored);
    record_release(&peers_type, &a->dialled);
    record_release(&peers_type, &a->introduced);
    record_release(&book_page_type, &a->early);
    record_release(&tunnel_card_type, &a->card);
    free(a->dir);
    free(a);
}
